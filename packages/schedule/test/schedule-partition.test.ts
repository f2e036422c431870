/**
 * Tests the schedule state machine, including random runs with a leader failover between any two steps. Each record must be
 * delivered exactly once and never early.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { batchCrc, encodeBatch, encodeEndTxnMarker } from '@jackdaw/protocol';
import {
  encodeDecision,
  encodeWritten,
  plannedBytes,
  SchedulePartition,
  type PlannedRecord,
  type RoundNote,
  type Work,
} from '../src/index.ts';
import { Log, writer } from './memory-log.ts';

const options = { recordsPerSecond: 1_000, recordsPerRound: 3 };

class Leader {
  readonly state: SchedulePartition;
  #position = 0;
  readonly #log: Log;

  constructor(log: Log, hasDeadLetterTopic = true) {
    this.state = new SchedulePartition({ ...options, hasDeadLetterTopic: () => hasDeadLetterTopic });
    this.#log = log;
    this.catchUp();
  }

  catchUp(): void {
    for (; this.#position < this.#log.batches.length; this.#position++) {
      this.state.replay(this.#log.batches[this.#position] ?? new Uint8Array(0), 0);
    }
  }

  next(nowMs: number): Work | null {
    this.catchUp();
    return this.state.next(nowMs);
  }
}

const plan = (dueMs: number, more: Partial<PlannedRecord> = {}): PlannedRecord => ({
  dueMs,
  target: 'orders',
  id: null,
  ...more,
});

function roundOf(work: Work & { kind: 'begin' }, nowMs: number, sequence: number): RoundNote {
  const shipment = { partition: 0, baseSequence: sequence, offsets: work.offsets };
  const reasons = work.route.name.target === '' ? { reasons: work.reasons } : {};
  const to = { topic: 'orders', topicId: 'T', producerId: 7 };
  return { kind: 'round', route: work.route.name, ...to, atMs: nowMs, shipments: [{ ...shipment, ...reasons }] };
}

test('records are delivered in due order, and a record replaces an earlier one with the same ID', () => {
  const log = new Log();
  const first = log.schedule([plan(300, { id: 'a' }), plan(100), plan(200, { id: 'b' })]);
  const second = log.schedule([plan(150, { id: 'a' }), plan(-1, { id: 'b' })]);
  const leader = new Leader(log);
  assert.equal(leader.state.waiting, 2);
  assert.equal(leader.next(99), null);
  assert.equal(leader.state.wakeAtMs(99), 100);
  assert.equal(leader.state.firstNeeded(), first + 1);
  const work = leader.next(1_000);
  assert.deepEqual(work?.kind === 'begin' && work.offsets, [first + 1, second]);
});

test('B19: a route in backoff resumes when the clock is set back', () => {
  const hourMs = 3_600_000;
  const log = new Log();
  log.schedule([plan(100)]);
  const leader = new Leader(log);
  const work = leader.next(hourMs);
  assert.ok(work !== null);
  leader.state.release(work.route, hourMs + 200);
  assert.equal(leader.next(hourMs + 199), null);
  assert.equal(leader.next(200)?.kind, 'begin');
});

test('transactional records are scheduled on commit and discarded on abort', () => {
  const log = new Log();
  log.schedule([plan(1)], 5);
  log.schedule([plan(2)], 6);
  const leader = new Leader(log);
  assert.equal(leader.next(10), null);
  assert.notEqual(leader.state.firstNeeded(), Infinity);
  for (const [producerId, isCommit] of [
    [5, false],
    [6, true],
  ] as const) {
    log.append(encodeEndTxnMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit, timestamp: 0 }));
  }
  const work = leader.next(10);
  assert.equal(work?.kind === 'begin' && work.offsets.length, 1);
});

test('the note of a rejected batch is not applied to the next batch', () => {
  const log = new Log();
  const other = encodeBatch({ records: [{ key: null, value: null, timestamp: 1 }] });
  log.append(encodeWritten({ crc: batchCrc(other, 0) + 1, writer, records: [plan(1)] }, 0));
  log.append(other);
  assert.equal(new Leader(log).state.waiting, 0);
});

test('a batch that is written again after a rejection is scheduled once', () => {
  const log = new Log();
  log.schedule([plan(1)]);
  log.batches.pop();
  log.endOffset--;
  log.schedule([plan(1)]);
  assert.equal(new Leader(log).state.waiting, 1);
});

test('B3: if one of the notes of a large batch is lost, the others are not applied to the wrong records', () => {
  const log = new Log();
  log.schedule(Array.from({ length: 501 }, (_, index) => plan(index)));
  assert.equal(new Leader(log).state.waiting, 501);
  log.batches.shift();
  assert.deepEqual(
    new Leader(log).state.soonest(10).map(({ offset, dueMs }) => [offset, dueMs]),
    [[502, 500]],
  );
});

test('a rejected batch is split in half until the failing record becomes a dead letter', () => {
  const log = new Log();
  const first = log.schedule([plan(1), plan(1)]);
  const leader = new Leader(log);
  const letters: number[] = [];
  for (let turn = 0; turn < 20; turn++) {
    const work = leader.next(turn + 10);
    if (work === null) break;
    if (work.kind === 'begin') log.note(roundOf(work, 0, 0));
    else {
      const offsets = work.round.shipments[0]?.offsets ?? [];
      const isLetter = work.route.name.target === '';
      const isRefused = !isLetter && offsets.includes(first);
      if (isLetter) letters.push(...offsets);
      if (isLetter) assert.deepEqual(work.round.shipments[0]?.reasons, ['too large']);
      const refusals = isRefused ? [{ offsets, reason: 'too large', isFinal: true }] : [];
      log.note({ kind: 'settled', route: work.route.name, atMs: 0, refusals });
    }
  }
  assert.deepEqual(letters, [first]);
  assert.equal(leader.state.waiting, 0);
  assert.equal(leader.state.firstNeeded(), Infinity);
});

/** Runs the route's next round at `nowMs`, with the given outcome. `during` runs while the round is in flight. */
function runRound(log: Log, leader: Leader, nowMs: number, isRejected: boolean, during?: () => void): void {
  const work = leader.next(nowMs);
  assert.ok(work?.kind === 'begin');
  log.note(roundOf(work, nowMs, 0));
  during?.();
  const refusals = isRejected ? [{ offsets: work.offsets, reason: 'too large', isFinal: true }] : [];
  log.note({ kind: 'settled', route: work.route.name, atMs: nowMs, refusals });
  leader.catchUp();
}

for (const isRetry of [false, true]) {
  test(`no leader reports that a cancellation had an effect if ${isRetry ? 'a retry' : 'a round'} had picked its record`, () => {
    const log = new Log();
    const first = log.schedule([plan(1, { id: 'late' }), plan(1_000, { id: 'timely' })]);
    const leader = new Leader(log);
    let work = leader.next(10);
    assert.ok(work?.kind === 'begin');
    if (isRetry) {
      log.note(roundOf(work, 10, 0));
      const refusals = [{ offsets: work.offsets, reason: 'a duplicate', isFinal: false }];
      log.note({ kind: 'settled', route: work.route.name, atMs: 10, refusals });
      work = leader.next(10);
      assert.ok(work?.kind === 'begin');
    }
    const late = log.schedule([plan(-1, { id: 'late' })]);
    // Had the leader failed here, the record would not have been delivered.
    assert.equal(new Leader(log).state.cancellations.has(late), true);
    log.note(roundOf(work, 10, 0));
    const timely = log.schedule([plan(-1, { id: 'timely' })]);
    leader.catchUp();
    const successor = new Leader(log);
    const resent = successor.next(10);
    assert.deepEqual(resent?.kind === 'send' && resent.round.shipments[0]?.offsets, [first]);
    assert.deepEqual([leader.state.cancellations.has(late), leader.state.cancellations.has(timely)], [false, true]);
    assert.deepEqual([successor.state.cancellations.has(late), successor.state.cancellations.has(timely)], [null, true]);
    // A drop is decided before its note is appended, and is rejected for a record that a round has picked.
    for (const { state } of [leader, successor])
      assert.deepEqual([state.find(new Set([first])).get(first), state.wasDropped(first)], ['leaving', false]);
  });
}

test('a new leader knows the result of a cancellation that has preceded an ordinary round', () => {
  const log = new Log();
  log.schedule([plan(1, { id: 'cancelled' }), plan(1, { id: 'delivered' })]);
  const cancellation = log.schedule([plan(-1, { id: 'cancelled' })]);
  runRound(log, new Leader(log), 10, false);
  assert.equal(new Leader(log).state.cancellations.has(cancellation), true);
});

test('without a dead-letter topic, a rejected record is retried with a growing backoff, or at once on request', () => {
  const log = new Log();
  const offset = log.schedule([plan(0)]);
  const leader = new Leader(log, false);
  let nowMs = 0;
  for (const backoffSeconds of [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024, 2_048, 3_600, 3_600]) {
    runRound(log, leader, nowMs, true);
    nowMs += backoffSeconds * 1_000;
    assert.equal(leader.next(nowMs - 1), null);
  }
  const expected = [{ offset, dueMs: nowMs, target: 'orders', id: null, stuckReason: 'too large', repeat: null }];
  assert.deepEqual(new Leader(log, false).state.soonest(10), expected);
  log.append(encodeDecision('hastened', [offset], nowMs - 1));
  runRound(log, leader, nowMs - 1, false);
  for (const { state } of [leader, new Leader(log, false), new Leader(log, true)]) {
    assert.deepEqual([state.waiting, state.firstNeeded(), state.stuckReason], [0, Infinity, null]);
  }
});

test('a rejected record returns to its target while the dead-letter topic cannot be written', () => {
  const log = new Log();
  // These records have no retries left, and fill a round of the dead-letter route.
  log.schedule([plan(0, { target: '' }), plan(0, { target: '' }), plan(0, { target: '' })]);
  const offset = log.schedule([plan(0)]);
  log.note({ kind: 'failed', route: { writer, target: 'orders' }, atMs: 5, offsets: [offset], reason: 'denied' });
  const leader = new Leader(log);
  for (const nowMs of [10, 20]) leader.state.releaseDeadLetters(leader.next(nowMs)?.route ?? assert.fail(), 5_000, 'no ACL');
  const expected = { offset, dueMs: 1_005, target: 'orders', id: null, stuckReason: 'denied; no ACL', repeat: null };
  assert.deepEqual(leader.state.soonest(10).at(-1), expected);
  assert.equal(leader.next(1_004), null);
  runRound(log, leader, 1_005, false);
  for (const { state } of [leader, new Leader(log)])
    assert.deepEqual([state.waiting, state.find(new Set([offset])).size], [3, 0]);
});

test('a record that the dead-letter topic rejects returns to its target, at once on request', () => {
  const log = new Log();
  const offset = log.schedule([plan(0)]);
  const leader = new Leader(log);
  runRound(log, leader, 0, true);
  runRound(log, leader, 10, true);
  assert.match(leader.state.stuckReason ?? '', /^1 rejected record is being retried/);
  assert.equal(leader.next(20), null);
  log.append(encodeDecision('hastened', [offset], 20));
  assert.equal(new Leader(log).next(20)?.route.name.target, 'orders');
  runRound(log, leader, 20, false);
  for (const { state } of [leader, new Leader(log)]) assert.deepEqual([state.undelivered, state.stuckReason], [0, null]);
});

test('a dead letter is not sent to its target again after the dead-letter topic has been unset', () => {
  const log = new Log();
  log.schedule([plan(0)]);
  const leader = new Leader(log);
  runRound(log, leader, 0, true);
  runRound(log, leader, 10, false);
  assert.equal(new Leader(log, false).state.firstNeeded(), Infinity);
});

test('a record that is cancelled in flight is neither retried nor dead-lettered', () => {
  for (const hasDeadLetterTopic of [false, true]) {
    const log = new Log();
    log.schedule([plan(0, { id: 'a' })]);
    const leader = new Leader(log, hasDeadLetterTopic);
    runRound(log, leader, 0, true, () => log.schedule([plan(-1, { id: 'a', target: '' })]));
    for (const { state } of [leader, new Leader(log, hasDeadLetterTopic)]) {
      assert.deepEqual([state.waiting, state.firstNeeded(), state.stuckReason], [0, Infinity, null]);
    }
  }
});

test('a new leader counts the pending records correctly after delivered ones have been deleted', () => {
  const log = new Log();
  log.schedule([plan(0), plan(0)]);
  log.schedule([plan(1_000), plan(1_000), plan(1_000)]);
  runRound(log, new Leader(log), 0, false);
  log.batches.splice(0, 2);
  assert.equal(new Leader(log).state.waiting, 3);
});

test('a dead letter keeps its writer', () => {
  const log = new Log();
  const first = log.schedule([plan(1), plan(1, { target: '' })]);
  log.note({ kind: 'failed', route: { writer, target: 'orders' }, atMs: 2, offsets: [first], reason: 'denied' });
  const work = new Leader(log).next(10);
  assert.deepEqual(work?.route.name, { writer, target: '' });
  assert.deepEqual(work.kind === 'begin' && work.offsets, [first + 1, first]);
});

test('a dead letter that release 0.3.0 has delivered without a writer is not delivered again', () => {
  const log = new Log();
  const first = log.schedule([plan(1, { target: '' }), plan(2, { target: '' })]);
  const route = { writer: { principal: '', host: '' }, target: '' };
  const shipments = [{ partition: 0, baseSequence: 0, offsets: [first], reasons: ['retried'] }];
  log.note({ kind: 'round', route, topic: 'dlq.orders', topicId: 'T', producerId: 7, atMs: 1, shipments });
  log.note({ kind: 'settled', route, atMs: 1, refusals: [] });
  const leader = new Leader(log);
  assert.equal(leader.state.waiting, 1);
  const work = leader.next(10);
  assert.deepEqual(work?.kind === 'begin' && work.offsets, [first + 1]);
});

test('a new leader does not redeliver a dead letter, even if an earlier record arrived during its delivery', () => {
  const log = new Log();
  const rejected = log.schedule([plan(50)]);
  const leader = new Leader(log);
  const first = leader.next(100);
  assert.ok(first?.kind === 'begin');
  const earlier = log.schedule([plan(10)]);
  log.note({ kind: 'failed', route: first.route.name, atMs: 100, offsets: [rejected], reason: 'no such topic' });
  const works = [leader.next(200), leader.next(200)];
  for (const work of works.toReversed()) {
    assert.ok(work?.kind === 'begin');
    assert.deepEqual(work.offsets, work.route.name.target === '' ? [rejected] : [earlier]);
    log.note(roundOf(work, 200, 0));
    log.note({ kind: 'settled', route: work.route.name, atMs: 200, refusals: [] });
  }
  assert.equal(leader.next(300), null);
  assert.equal(new Leader(log).next(300), null);
});

test('repeatedly rescheduled records are pending only once, with their latest due time', () => {
  const log = new Log();
  const ids = Array.from({ length: 500 }, (_, number) => `order-${number}`);
  // This record stays at the top of the heap, which prevents the replaced records from being pruned.
  const first = log.schedule([plan(1)]);
  let last = 0;
  for (let time = 0; time < 200; time++) last = log.schedule(ids.map((id) => plan(1_000 + time, { id })));
  const { state } = new Leader(log);
  assert.equal(state.waiting, 1 + ids.length);
  assert.deepEqual(
    state.soonest(1_000).map(({ offset, id }) => [offset, id]),
    [[first, null], ...ids.map((id, index) => [last + index, id])],
  );
});

test('records that become due together are delivered at a limited rate', () => {
  const log = new Log();
  for (let batch = 0; batch < 50; batch++) log.schedule(Array.from({ length: 20 }, () => plan(0)));
  const leader = new Leader(log);
  let nowMs = 5_000;
  let sent = 0;
  const endMs = nowMs + 500;
  while (nowMs < endMs) {
    const work = leader.next(nowMs);
    if (work === null) nowMs = Math.max(nowMs + 1, leader.state.wakeAtMs(nowMs));
    else if (work.kind === 'begin') log.note(roundOf(work, nowMs, (sent += work.offsets.length)));
    else log.note({ kind: 'settled', route: work.route.name, atMs: nowMs, refusals: [] });
  }
  assert.ok(sent >= 450 && sent <= 610, `${sent} records in half a second`);
});

test('pending records can be listed, delivered early and cancelled, and a new leader sees the result', () => {
  const log = new Log();
  const dueMs = [700, 300, 900, 300, 500, 800, 100];
  const first = log.schedule(dueMs.map((due, index) => plan(due, { id: `id-${index}`, target: `t${index % 2}` })));
  const before = new Leader(log);
  const offsetsOf = ({ state }: Leader, limit = 10): number[] => state.soonest(limit).map(({ offset }) => offset - first);
  assert.deepEqual(offsetsOf(before), [6, 1, 3, 4, 0, 5, 2]);
  assert.deepEqual(offsetsOf(before, 2), [6, 1]);
  log.append(encodeDecision('hastened', [first + 2, first + 5], 200));
  log.append(encodeDecision('cancelled', [first + 3, first + 6], 200));
  before.state.cancel([first + 3, first + 6]);
  assert.deepEqual(offsetsOf(before), [1, 4, 0, 5, 2]);
  for (const leader of [before, new Leader(log)]) {
    leader.catchUp();
    assert.deepEqual(offsetsOf(leader), [2, 5, 1, 4, 0]);
    assert.equal(leader.state.waiting, 5);
    assert.deepEqual([...leader.state.find(new Set([first, first + 3, 99]))], [[first, 'waiting']]);
    assert.equal(leader.next(199), null);
    const work = leader.next(200);
    assert.deepEqual(work?.kind === 'begin' && work.offsets, [first + 2]);
    assert.deepEqual([...leader.state.find(new Set([first + 2]))], [[first + 2, 'leaving']]);
  }
});

/** A fake target topic that deduplicates batches by their sequence numbers. */
class Target {
  readonly delivered: { offset: number; atMs: number }[] = [];
  readonly #known = new Set<string>();

  has({ producerId, shipments }: RoundNote): boolean {
    return shipments.some(({ baseSequence, offsets }) => this.#known.has(`${producerId}/${baseSequence}/${offsets.length}`));
  }

  send(round: RoundNote, nowMs: number): void {
    if (this.has(round)) return;
    for (const { baseSequence, offsets } of round.shipments) {
      this.#known.add(`${round.producerId}/${baseSequence}/${offsets.length}`);
      for (const offset of offsets) this.delivered.push({ offset, atMs: nowMs });
    }
  }
}

interface Operated {
  readonly log: Log;
  readonly leader: Leader;
  /** The due time of each record, by offset. */
  readonly expected: Map<number, number>;
  readonly nowMs: number;
}

/** Delivers early or cancels random records. The log may contain notes that the leader has not replayed yet. */
function operate({ log, leader, expected, nowMs }: Operated, random: Prng): void {
  const some = new Set([...expected.keys()].filter(() => random.below(5) === 0));
  const offsets = Array.from(leader.state.find(some)).flatMap(([offset, state]) => (state === 'waiting' ? [offset] : []));
  const kind = random.below(2) === 0 ? 'hastened' : 'cancelled';
  log.append(encodeDecision(kind, offsets, nowMs));
  if (kind === 'cancelled') leader.state.cancel(offsets);
  for (const offset of offsets) {
    if (kind === 'cancelled') expected.delete(offset);
    else expected.set(offset, Math.min(nowMs, expected.get(offset) ?? nowMs));
  }
}

for (let seed = 1; seed <= 20; seed++) {
  test(`each record is delivered or dead-lettered exactly once and never early, despite failovers (seed ${seed})`, () => {
    const random = new Prng(seed);
    const chance = (percent: number): boolean => random.below(100) < percent;
    const log = new Log();
    const target = new Target();
    const expected = new Map<number, number>();
    const idOf = new Map<string, number>();
    let nowMs = 1_000;
    let sequence = 0;
    /** Records in a round that has not been rejected, and those of them that have since been replaced or cancelled. */
    const [sent, withdrawn] = [new Set<number>(), new Set<number>()];
    let leader = new Leader(log);
    const step = (): void => {
      const work = leader.next(nowMs);
      if (work === null) return;
      if (work.kind === 'begin' && work.route.name.target === '' && chance(30))
        leader.state.releaseDeadLetters(work.route, nowMs + random.below(20), 'no ACL');
      else if (chance(10)) leader.state.release(work.route, nowMs + random.below(20));
      else if (work.kind === 'begin') {
        const kept = work.offsets.slice(0, 1 + random.below(work.offsets.length));
        log.note(roundOf({ ...work, offsets: kept }, nowMs, (sequence += 10)));
        for (const offset of kept) sent.add(offset);
      } else if (work.route.name.target !== '' && !target.has(work.round) && chance(15)) {
        const offsets = work.round.shipments.flatMap((shipment) => shipment.offsets);
        for (const offset of offsets) if (sent.delete(offset) && withdrawn.has(offset)) expected.delete(offset);
        const refusals = [{ offsets, reason: 'not now', isFinal: chance(50) }];
        log.note({ kind: 'settled', route: work.route.name, atMs: nowMs, refusals });
      } else {
        target.send(work.round, nowMs);
        // Sometimes the response is lost, or the leader fails before it records the outcome.
        if (chance(70)) log.note({ kind: 'settled', route: work.route.name, atMs: nowMs, refusals: [] });
        else leader = new Leader(log, chance(50));
      }
    };
    for (let turn = 0; turn < 400; turn++) {
      nowMs += random.below(10);
      if (chance(5)) operate({ log, leader, expected, nowMs }, random);
      if (chance(5)) leader = new Leader(log, chance(50));
      if (chance(40)) {
        const records = Array.from({ length: 1 + random.below(4) }, () => {
          const id = chance(30) ? `id-${random.below(5)}` : null;
          const isCancel = id !== null && chance(30);
          return plan(isCancel ? -1 : nowMs + random.below(300), { id, target: `t${random.below(3)}` });
        });
        leader.catchUp();
        const first = log.schedule(records);
        for (const [index, { id, dueMs }] of records.entries()) {
          const replaced = id === null ? -1 : (idOf.get(id) ?? -1);
          if (sent.has(replaced)) withdrawn.add(replaced);
          else expected.delete(replaced);
          if (id !== null) idOf.delete(id);
          if (dueMs < 0) continue;
          expected.set(first + index, dueMs);
          if (id !== null) idOf.set(id, first + index);
        }
      }
      step();
    }
    nowMs += 1_000;
    for (let turn = 0; leader.state.firstNeeded() < Infinity; turn++, nowMs += 5) {
      assert.ok(turn < 10_000, 'all is delivered in the end');
      step();
    }
    assert.deepEqual(
      target.delivered.map(({ offset }) => offset).toSorted((a, b) => a - b),
      [...expected.keys()].toSorted((a, b) => a - b),
    );
    for (const { offset, atMs } of target.delivered)
      assert.ok(atMs >= (expected.get(offset) ?? Infinity), `${offset} came early`);
    assert.equal(new Leader(log).state.waiting, 0);
    assert.equal(leader.state.waiting, 0);
  });
}

test('the memory reserved for a batch covers the routes to its targets, also in an open transaction', () => {
  const records = Array.from({ length: 50 }, (_, index) => ({ dueMs: 1_000, target: `topic-${index}`, id: null }));
  const usedBytes = (log: Log): number => [...new Leader(log).state.sizes()].reduce((sum, [, bytes]) => sum + bytes, 0);
  const plain = new Log();
  plain.schedule(records);
  assert.equal(usedBytes(plain) - plannedBytes(records, false), 2_000, 'only the first route is not reserved');
  const open = new Log();
  open.schedule(records, 7);
  assert.ok(usedBytes(open) >= usedBytes(plain));
  open.schedule(records, 7);
  assert.ok(usedBytes(open) < 1.5 * usedBytes(plain), 'a transaction counts each target once');
  assert.equal(plannedBytes([{ dueMs: -1, target: '', id: 'cancelled' }], false), 0);
});

test("a queue's authorized writers share one round at a time, in due order, and a new leader agrees", () => {
  const log = new Log();
  const queue = { jobTopic: 'orders', idWindowMs: 0, mayWrite: ({ host }: typeof writer) => host !== 'banned' };
  const newState = () => new SchedulePartition({ ...options, queue: () => queue });
  const state = newState();
  const a = log.schedule([plan(10), plan(30), plan(60)]);
  const b = log.schedule([plan(20), plan(40)], -1, { ...writer, host: 'other' });
  const banned = log.schedule([plan(50)], -1, { ...writer, host: 'banned' });
  for (const batch of log.batches) state.replay(batch, 0);
  const append = (note: Parameters<Log['note']>[0]) => {
    log.note(note);
    state.replay(log.batches.at(-1) ?? assert.fail(), 0);
  };
  for (const expected of [[a, b, a + 1], [b + 1, a + 2], [banned]]) {
    const work = state.next(100);
    assert.ok(work?.kind === 'begin');
    assert.deepEqual(work.offsets, expected);
    append(roundOf(work, 100, 0));
    assert.equal(state.next(100)?.kind, 'send');
    assert.deepEqual([state.next(100), state.wakeAtMs(100)], [null, Infinity]);
    append({ kind: 'settled', route: work.route.name, atMs: 100, refusals: [] });
    const successor = newState();
    for (const batch of log.batches) successor.replay(batch, 0);
    assert.deepEqual([successor.soonest(9), [...successor.sizes()]], [state.soonest(9), [...state.sizes()]]);
  }
  assert.deepEqual([...state.sizes()], []);
});
