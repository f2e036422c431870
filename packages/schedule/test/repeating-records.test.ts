/**
 * Tests repeating records against a model. Clients race with the leader's copies, retention deletes as much as it may, and a new
 * leader can take over between any two steps.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectDefined, Prng } from '@jackdaw/base';
import { batchBaseOffset, batchLastOffset, encodeEndTxnMarker, isControlBatch, type Codecs } from '@jackdaw/protocol';
import {
  dueOccurrences,
  encodeDecision,
  encodeMove,
  encodeOccurrences,
  everyInterval,
  plannedBytes,
  SchedulePartition,
  type PlannedRecord,
  type RepeatWork,
  type Work,
} from '../src/index.ts';
import { Log } from './memory-log.ts';

function resultOf<T>(steps: Generator<void, T>): T {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}

/** Appends the copy for `work`, and returns its first offset and its occurrences. */
function appendCopy(log: Log, { kind, record }: RepeatWork, nowMs: number): { offset: number; times: number[] } {
  assert.ok('everyMs' in record.repeat);
  const stored = { offset: record.offset, key: null, value: new Uint8Array(1), headers: [] };
  const source = { record, stored, nowMs, maxBytes: 1 << 20, codecs: {} as Codecs };
  const next = everyInterval(record.repeat.everyMs, record.dueMs);
  const times = resultOf(dueOccurrences(record.dueMs, nowMs, next));
  const { note, batch } = kind === 'moved' ? encodeMove(source) : encodeOccurrences(source, times, next);
  log.append(note);
  const offset = log.append(batch);
  return { offset, times: times.slice(0, log.endOffset - offset) };
}

class Leader {
  readonly state = new SchedulePartition({ recordsPerSecond: 1e6, recordsPerRound: 3 });
  position: number;
  readonly #log: Log;

  constructor(log: Log, startOffset = 0) {
    this.#log = log;
    this.position = startOffset;
    this.catchUp();
  }

  catchUp(endOffset = Infinity): SchedulePartition {
    const { batches } = this.#log;
    for (const batch of batches.slice(batches.findLastIndex((one) => batchBaseOffset(one, 0) < this.position) + 1)) {
      if (batchBaseOffset(batch, 0) >= endOffset) break;
      this.state.replay(batch, 0);
      this.position = batchLastOffset(batch, 0) + 1;
    }
    return this.state;
  }
}

function deliver(log: Log, { route, offsets }: Work & { kind: 'begin' }, atMs: number): void {
  const shipments = [{ partition: 0, baseSequence: 0, offsets }];
  log.note({ kind: 'round', route: route.name, topic: 'orders', topicId: 'T', producerId: 7, atMs, shipments });
  log.note({ kind: 'settled', route: route.name, atMs, refusals: [] });
}

const every = (everyMs: number, nowMs: number, id = 'a'): PlannedRecord => ({
  dueMs: nowMs + everyMs,
  target: 'orders',
  id,
  repeat: { everyMs },
});

test('after a long downtime, only the latest 1,000 occurrences are due', () => {
  const next = everyInterval(60_000, 7);
  const due = (count: number): number[] => resultOf(dueOccurrences(7, 7 + (count - 1) * 60_000 + 5, next));
  for (const count of [1, 120, 1_000, 1_001, 5_000_000]) {
    const kept = Math.min(count, 1_000);
    assert.deepEqual(
      due(count),
      Array.from({ length: kept }, (_, index) => 7 + (count - kept + index) * 60_000),
    );
  }
});

test('occurrences do not pile up behind an undelivered one, unless the record is replaced', () => {
  const log = new Log();
  log.schedule([every(1_000, 0)]);
  const leader = new Leader(log);
  assert.equal(leader.state.repeating.take(999), null);
  appendCopy(log, expectDefined(leader.state.repeating.take(1_000), 'it is due'), 1_000);
  assert.equal(leader.catchUp().repeating.take(9_000), null);
  log.schedule([every(1_000, 8_500)]);
  assert.equal(leader.catchUp().repeating.take(9_000)?.record.dueMs, 2_000);
});

test("occurrences are delivered under the ACLs of the record's latest producer, also after it has moved", () => {
  const log = new Log();
  const bob = { principal: 'User:bob', host: '10.0.0.2' };
  log.schedule([every(1_000, 0)]);
  log.schedule([every(1_000, 0)], -1, bob);
  const { offset } = appendCopy(log, expectDefined(new Leader(log).state.repeating.takeToMove('a'), 'it is pending'), 5);
  const successor = new Leader(log, offset - 1);
  appendCopy(log, expectDefined(successor.state.repeating.take(1_000), 'it is due'), 1_000);
  assert.deepEqual(successor.catchUp().next(1_000)?.route.name, { writer: bob, target: 'orders' });
});

test('delivering a repeating record early delivers its next occurrence, and leaves the later ones', () => {
  const log = new Log();
  const offset = log.schedule([every(60_000, 0)]);
  log.append(encodeDecision('hastened', [offset], 5));
  const leader = new Leader(log);
  assert.deepEqual(appendCopy(log, expectDefined(leader.state.repeating.take(5), 'it is due'), 5).times, [60_000]);
  assert.deepEqual(
    leader
      .catchUp()
      .soonest(9)
      .map(({ dueMs }) => dueMs),
    [5, 120_000],
  );
});

test('an extra occurrence is due at once, is not doubled while it is undelivered, and leaves the schedule alone', () => {
  const log = new Log();
  const offset = log.schedule([every(60_000, 0)]);
  const leader = new Leader(log);
  const { record } = expectDefined(leader.state.repeating.takeExtra(offset), 'it is pending');
  assert.equal(leader.state.repeating.takeExtra(offset), null);
  const stored = { offset, key: null, value: Uint8Array.of(1), headers: [] };
  const source = { record, stored, nowMs: 5, maxBytes: 1 << 20, codecs: {} as Codecs };
  const { note, batch } = encodeOccurrences(source, [5], () => record.dueMs);
  log.append(note);
  log.append(batch);
  for (const state of [leader.catchUp(), new Leader(log).state]) {
    assert.deepEqual(
      state.soonest(9).map(({ dueMs }) => dueMs),
      [5, 60_000],
    );
    assert.equal(state.repeating.takeExtra(offset), null);
    assert.deepEqual([state.offsets(2), state.offsets(1)], [[offset, offset + 2], null]);
  }
});

test('a repeating record uses the memory that was reserved for it, until it is cancelled', () => {
  const log = new Log();
  const record = every(1_000, 0);
  for (let count = 0; count < 50; count++) log.schedule([record]);
  const leader = new Leader(log);
  assert.deepEqual(
    Array.from(leader.state.sizes(), ([, bytes]) => bytes),
    [plannedBytes([record], false)],
  );
  assert.equal(leader.state.undelivered, 1);
  log.schedule([{ dueMs: -1, target: '', id: 'a' }]);
  assert.deepEqual([[...leader.catchUp().sizes()], leader.state.undelivered, leader.state.firstNeeded()], [[], 0, Infinity]);
});

interface Expected {
  offset: number;
  dueMs: number;
  readonly everyMs: number | null;
  readonly occurrences: Set<number>;
}

/** One random run. The model sees every write in log order, and never forgets one. */
class Run {
  readonly counts = { fired: 0, moved: 0, stale: 0, deleted: 0 };
  readonly #prng: Prng;
  readonly #log = new Log();
  readonly #model = new Map<string, Expected>();
  #leader = new Leader(this.#log);
  #startOffset = 0;
  #nowMs = 0;
  #taken: RepeatWork[] = [];
  #transaction: (readonly [offset: number, record: PlannedRecord])[] = [];

  constructor(seed: number) {
    this.#prng = new Prng(seed);
  }

  step(): void {
    const steps = [
      () => void (this.#nowMs += this.#below(1_500)),
      () => this.#produce(),
      () => this.#endTransaction(),
      () => this.#take(),
      () => this.#take(),
      () => this.#append(),
      () => this.#append(),
      () => this.#deliver(),
      () => this.#drop(),
      () => this.#deleteOld(),
      () => void this.#leader.catchUp(this.#leader.position + this.#below(8)),
      () => this.#failOver(),
    ];
    steps[this.#below(steps.length)]?.();
  }

  #below(count: number): number {
    return this.#prng.below(count);
  }

  #produce(): void {
    const id = this.#below(2) === 0 ? 'a' : 'b';
    const others = [every(3_000, this.#nowMs, id), { dueMs: -1, target: '', id }, { dueMs: 1e9, target: 'orders', id }];
    const record = others[this.#below(8)] ?? every(1_000, this.#nowMs, id);
    if (this.#below(5) === 0) this.#transaction.push([this.#log.schedule([record], 9), record]);
    else this.#apply(this.#log.schedule([record]), record);
  }

  #apply(offset: number, { id, dueMs, repeat }: PlannedRecord): void {
    assert.ok(id !== null);
    const everyMs = repeat !== undefined && 'everyMs' in repeat ? repeat.everyMs : null;
    const known = this.#model.get(id);
    if (dueMs < 0) this.#model.delete(id);
    else if (everyMs !== null && known?.everyMs === everyMs) known.offset = offset;
    else this.#model.set(id, { offset, dueMs, everyMs, occurrences: new Set() });
  }

  #endTransaction(): void {
    if (this.#transaction.length === 0) return;
    const isCommit = this.#below(4) > 0;
    this.#log.append(encodeEndTxnMarker({ producerId: 9, producerEpoch: 0, coordinatorEpoch: 0, isCommit, timestamp: 0 }));
    for (const [offset, record] of this.#transaction.splice(0)) if (isCommit) this.#apply(offset, record);
  }

  #take(): void {
    const { repeating } = this.#leader.state;
    const work = repeating.take(this.#nowMs) ?? repeating.takeToMove(this.#below(2) === 0 ? 'a' : 'b');
    if (work !== null) this.#taken.push(work);
  }

  #append(): void {
    const work = this.#taken.shift();
    if (work === undefined) return;
    if (this.#below(10) === 0) return this.#leader.state.repeating.release(work, this.#nowMs, null);
    const { offset, times } = appendCopy(this.#log, work, this.#nowMs);
    const known = this.#model.get(work.record.id);
    if (known?.offset !== work.record.offset) {
      this.counts.stale++;
      return;
    }
    this.counts[work.kind === 'moved' ? 'moved' : 'fired']++;
    if (work.kind === 'moved') return void (known.offset = offset);
    for (const [index, atMs] of times.entries()) {
      assert.equal(atMs, known.dueMs, 'no occurrence is skipped or repeated');
      assert.ok(atMs <= this.#nowMs, 'no occurrence is early');
      known.dueMs += known.everyMs ?? NaN;
      known.occurrences.add(offset + index);
    }
  }

  #deliver(): void {
    const work = this.#leader.catchUp().next(this.#nowMs);
    if (work?.kind !== 'begin') return;
    for (const offset of work.offsets) {
      assert.ok(
        [...this.#model.values()].some(({ occurrences }) => occurrences.delete(offset)),
        `${offset} is pending`,
      );
    }
    deliver(this.#log, work, this.#nowMs);
  }

  #drop(): void {
    const { state } = this.#leader;
    const [listed] = state.soonestRepeating(1);
    if (this.#below(4) > 0 || listed === undefined || state.find(new Set([listed.offset])).get(listed.offset) !== 'waiting')
      return;
    this.#log.append(encodeDecision('cancelled', [listed.offset], this.#nowMs));
    state.cancel([listed.offset]);
    for (const [id, { offset }] of this.#model) if (offset === listed.offset) this.#model.delete(id);
  }

  /** Does what the broker's `alignLogStart` does. */
  #deleteOld(): void {
    const { state, position } = this.#leader;
    let start = Math.min(state.firstNeeded(), position, this.#startOffset + this.#below(40));
    for (let previous = -1; previous !== start;) {
      previous = start;
      const batch = this.#log.batches.findLast((one) => batchBaseOffset(one, 0) <= previous);
      if (batch !== undefined && !isControlBatch(batch, 0) && batchLastOffset(batch, 0) >= start)
        start = batchBaseOffset(batch, 0) - 1;
      start = state.overtaken.roundDown(start, this.#startOffset);
    }
    this.counts.deleted += Math.max(0, start - this.#startOffset);
    this.#startOffset = Math.max(start, this.#startOffset);
  }

  #failOver(): void {
    const successor = new Leader(this.#log, this.#startOffset);
    const expected = [...this.#model].flatMap(([id, { offset, dueMs, occurrences }]) => {
      return [`${id} at ${offset} is due at ${dueMs}`, ...Array.from(occurrences, (one) => `${id} has an occurrence at ${one}`)];
    });
    const found = successor.state.soonest(10_000).map(({ id, offset, dueMs, repeat }) => {
      return repeat === null && dueMs < 1e9 ? `${id} has an occurrence at ${offset}` : `${id} at ${offset} is due at ${dueMs}`;
    });
    assert.deepEqual(found.toSorted(), expected.toSorted());
    if (this.#below(3) > 0) return;
    this.#leader = successor;
    this.#taken = [];
  }
}

test('no occurrence is missed, doubled or resurrected, wherever the log starts', () => {
  const totals = { fired: 0, moved: 0, stale: 0, deleted: 0 };
  for (let seed = 1; seed <= 100; seed++) {
    const run = new Run(seed);
    assert.doesNotThrow(() => {
      for (let step = 0; step < 400; step++) run.step();
    }, `seed ${seed}`);
    for (const name of ['fired', 'moved', 'stale', 'deleted'] as const) totals[name] += run.counts[name];
  }
  assert.ok(
    Object.values(totals).every((count) => count > 200),
    JSON.stringify(totals),
  );
});
