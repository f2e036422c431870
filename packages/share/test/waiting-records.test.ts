/** Tests records that wait for a backoff or for their key, and members that regain their locks from a new leader. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { limitTable, Prng } from '@jackdaw/base';
import { ErrorCode, shareLockResult } from '@jackdaw/protocol';
import {
  LockHolders,
  SharePartition,
  type LockUpdate,
  type ShareSettings,
  type ShareWrite,
  type StateBatch,
} from '../src/index.ts';
import { accept, ack, reject, release, renew, settings, sharePartition, take, tens } from './share-partition-fixture.ts';

const { applied, complete, lost } = shareLockResult;
const one = { maxRecords: 1, isRecordLimit: true };
const backoff = { releaseBackoffMode: 'fixed', releaseBackoffMs: 60_000 } as const;

function offsetsOf(ranges: readonly { firstOffset: number; lastOffset: number }[]) {
  return ranges.flatMap(({ firstOffset, lastOffset }) =>
    Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => firstOffset + i),
  );
}

/** Delivers the next 1,000 records, and acknowledges each with the given type. Returns null if none can be delivered. */
function runThousand(partition: SharePartition, typeOf: (offset: number) => number, nowMs = 0): ShareWrite | null {
  const log = tens(100, partition.endOffset);
  const offsets = offsetsOf(take(partition, 'a', { maxRecords: 1_000, log, nowMs }));
  const ranges = offsets.map((offset) => ({ firstOffset: offset, lastOffset: offset, type: typeOf(offset) }));
  const write = partition.acknowledge('a', ranges, nowMs);
  assert.ok(typeof write !== 'number');
  if (write !== null) partition.onWritten(write, true);
  return write;
}

function update(partition: SharePartition, memberId: string, updates: LockUpdate[], previousMemberId: string | null = null) {
  const outcome = partition.updateLocks({ memberId, previousMemberId, updates, maxOffset: 100, nowMs: 0 });
  assert.ok(typeof outcome !== 'number');
  if (outcome.write !== null) partition.onWritten(outcome.write, true);
  return outcome.results;
}

describe('records in their backoff', () => {
  it('hold no locks, and keep their due times under a new leader', () => {
    const partition = sharePartition(backoff);
    const batches: StateBatch[] = [];
    for (let round = 0; round < 200; round++) {
      batches.push(...(runThousand(partition, (offset) => (offset % 2 === 0 ? release : accept), round)?.batches ?? []));
    }
    for (const leader of [partition, sharePartition(backoff, { batches })]) {
      assert.deepEqual([leader.waiting.size, leader.runs.length, leader.startOffset], [100_000, 1, 0]);
      assert.equal(leader.position().deliveryCompleteCount, 100_000);
      assert.deepEqual([leader.nextOffset(59_999), leader.nextDueMs], [200_000, 60_000]);
      assert.deepEqual(take(leader, 'b', { ...one, nowMs: 60_000 }), [{ firstOffset: 0, lastOffset: 0, deliveryCount: 2 }]);
      assert.equal(leader.waiting.size, 99_500);
    }
  });

  it('stop new deliveries at their limit, until one of them is due', () => {
    const partition = sharePartition(backoff);
    while (runThousand(partition, () => release) !== null);
    assert.equal(partition.waiting.size, limitTable.waitingShareRecords.value);
    assert.deepEqual([partition.nextOffset(59_999), partition.nextOffset(60_000)], [null, 0]);
  });

  it('end by the wall clock', () => {
    let wallOffsetMs = 1_000_000;
    const state = { stateEpoch: 1, startOffset: 0, batches: [] };
    const partition = new SharePartition({
      state,
      settings: () => ({ ...settings, ...backoff }),
      wallOffsetMs: () => wallOffsetMs,
    });
    take(partition, 'a', one);
    const write = ack(partition, 'a', { first: 0, type: release });
    partition.onWritten(write, true);
    assert.deepEqual([write.batches[0]?.dueMs, partition.nextOffset(0)], [1_060_000, 1]);
    wallOffsetMs += 60_000;
    assert.equal(partition.nextOffset(0), 0);
  });

  it('never wait for longer than the backoff, if a clock is set back or the next leader has an earlier time', () => {
    let wallOffsetMs = 9_000_000;
    const load = (batches: readonly StateBatch[]) =>
      new SharePartition({
        state: { stateEpoch: 1, startOffset: 0, batches },
        settings: () => ({ ...settings, ...backoff }),
        wallOffsetMs: () => wallOffsetMs,
        nowMs: 0,
      });
    const partition = load([]);
    const batches = runThousand(partition, () => release)?.batches ?? [];
    wallOffsetMs = 1_000_000;
    runThousand(partition, () => release);
    for (const leader of [partition, load(batches)]) {
      assert.notEqual(leader.nextOffset(59_999), 0);
      assert.deepEqual([leader.nextOffset(60_000), leader.waiting.size], [0, 0]);
    }
  });

  it('do not let transaction markers behind them fragment the stored state', () => {
    const partition = sharePartition(backoff);
    const log = Array.from({ length: 400 }, (_, offset) => ({
      firstOffset: offset,
      lastOffset: offset,
      isHidden: offset % 2 === 1,
    }));
    const stored = new Set<number>();
    for (let first = 0; first < 400; first += 2) {
      take(partition, 'a', { ...one, log });
      const write = ack(partition, 'a', { first, type: first === 0 ? release : accept });
      partition.onWritten(write, true);
      for (const offset of offsetsOf(write.batches)) stored.add(offset);
    }
    assert.ok(stored.size >= 350, `${stored.size} offsets are stored`);
  });

  it('are dropped by retention', () => {
    const partition = sharePartition(backoff);
    runThousand(partition, () => release);
    partition.onLogStart(990);
    assert.deepEqual([partition.startOffset, partition.waiting.size, partition.nextOffset(60_000)], [990, 10, 990]);
  });
});

it('failures behind a slow record do not use up the locks', () => {
  const partition = sharePartition(backoff);
  take(partition, 'slow', one);
  for (let round = 0; round < 10; round++)
    assert.ok(runThousand(partition, (offset) => [accept, reject, release][offset % 3] ?? 0));
  assert.ok(partition.endOffset > 9_000);
});

it('a paused partition delivers nothing, but accepts acknowledgements', () => {
  const changes: { isPaused?: boolean } = {};
  const partition = sharePartition(changes);
  take(partition, 'a', one);
  changes.isPaused = true;
  assert.equal(partition.nextOffset(0), null);
  const request = { memberId: 'b', fromOffset: 1, batches: tens(1), batchSize: 1, nowMs: 0, ...one };
  assert.deepEqual(partition.acquire(request), []);
  partition.onWritten(ack(partition, 'a', { first: 0, type: accept }), true);
  changes.isPaused = false;
  assert.deepEqual([partition.startOffset, partition.nextOffset(0)], [1, 1]);
});

/** An ordered partition over a log with these keys, and the state that it has persisted. */
class Ordered {
  readonly stored = new Map<number, StateBatch>();
  readonly keys: readonly (string | null)[];
  readonly changes: Partial<ShareSettings>;
  partition: SharePartition;
  nowMs = 0;

  constructor(keys: readonly (string | null)[], changes: Partial<ShareSettings> = {}) {
    this.keys = keys;
    this.changes = changes;
    this.partition = this.failOver();
  }

  failOver() {
    const batches = [...this.stored.values()].toSorted((a, b) => a.firstOffset - b.firstOffset);
    const state = { stateEpoch: 1, startOffset: 0, batches };
    return (this.partition = new SharePartition({ state, settings: () => ({ ...settings, ...this.changes }), isOrdered: true }));
  }

  take(maxRecords = 500) {
    const { partition, keys, nowMs } = this;
    for (let from = partition.nextUnreadKey(); from !== null && from < keys.length; from = partition.nextUnreadKey()) {
      const records = keys.slice(from, from + 37).map((key, i) => ({ offset: from + i, key }));
      partition.addKeys({ fromOffset: from, endOffset: from + records.length, records });
    }
    const log = [{ firstOffset: 0, lastOffset: keys.length - 1, isHidden: false }];
    return offsetsOf(take(partition, 'a', { maxRecords, isRecordLimit: true, log, nowMs }));
  }

  persist(write: ShareWrite | null) {
    if (write === null) return;
    for (const batch of write.batches) {
      for (const offset of offsetsOf([batch])) this.stored.set(offset, { ...batch, firstOffset: offset, lastOffset: offset });
    }
    this.partition.onWritten(write, true);
  }

  finish(first: number, type: number) {
    this.persist(ack(this.partition, 'a', { first, type, nowMs: this.nowMs }));
  }
}

describe('records that are ordered by key', () => {
  it('wait until the completion of the previous one is persisted', () => {
    const queue = new Ordered(['x', 'x', 'y', null, null, 'y']);
    assert.deepEqual(queue.take(), [0, 2, 3, 4]);
    const write = ack(queue.partition, 'a', { first: 0, type: accept });
    assert.deepEqual(queue.take(), []);
    queue.persist(write);
    assert.deepEqual(queue.take(), [1]);
  });

  it('wait until the previous one is in the dead-letter topic', () => {
    const queue = new Ordered(['x', 'x'], { hasDeadLetters: true });
    queue.take();
    queue.finish(0, reject);
    assert.deepEqual(queue.take(), []);
    queue.persist(queue.partition.archive(queue.partition.takeDeadLetters()));
    assert.deepEqual(queue.take(), [1]);
  });

  it('wait until the expiry of the last attempt is persisted', () => {
    const queue = new Ordered(['x', 'x'], { deliveryCountLimit: 1 });
    queue.take();
    const write = queue.partition.tick(30_000);
    assert.deepEqual(queue.take(), []);
    queue.persist(write);
    assert.deepEqual(queue.take(), [1]);
  });

  it('do not delay other keys, even if 10,000 wait for one', () => {
    const queue = new Ordered([...Array.from({ length: 10_001 }, () => 'hot'), 'other']);
    assert.deepEqual([...queue.take(), ...queue.take()], [0, 10_001]);
    assert.equal(queue.partition.waiting.size, 10_000);
  });

  it('continue when retention deletes the previous one', () => {
    const queue = new Ordered(['x', 'x', 'x', 'x']);
    queue.take();
    queue.partition.onLogStart(2);
    assert.deepEqual(queue.take(), [2]);
  });

  it('all complete in order through retries and failovers', () => {
    for (let seed = 0; seed < 20; seed++) {
      const random = new Prng(seed);
      const keys = Array.from({ length: 300 }, () => (random.chance(0.1) ? null : `k${random.below(1 + seed)}`));
      const changes = {
        partitionMaxRecordLocks: 30,
        deliveryCountLimit: 100,
        releaseBackoffMode: 'fixed',
        releaseBackoffMs: 20,
      } as const;
      const queue = new Ordered(keys, changes);
      const done = new Set<number>();
      let held: number[] = [];
      for (let step = 0; done.size < keys.length; step++) {
        assert.ok(step < 20_000, `seed ${seed} is stuck at ${queue.partition.startOffset}`);
        queue.nowMs += random.below(5);
        for (const offset of queue.take(1 + random.below(5))) {
          const first = keys[offset] === null ? offset : keys.findIndex((key, i) => key === keys[offset] && !done.has(i));
          assert.ok(offset === first && !done.has(offset) && !held.includes(offset), `seed ${seed} delivers ${offset}`);
          held.push(offset);
        }
        for (const offset of held.splice(random.below(held.length + 1), 2)) {
          const isAccepted = random.chance(0.7);
          queue.finish(offset, isAccepted ? accept : release);
          if (isAccepted) done.add(offset);
        }
        if (random.chance(0.02) && queue.failOver()) held = [];
      }
      assert.deepEqual([queue.partition.startOffset, queue.partition.maxRuns], [300, 0]);
    }
  });
});

describe('a lock update', () => {
  const at = (offset: number, type: number, deliveryCount = 1) => ({ offset, type, deliveryCount });

  it('regains locks from a new leader, which then delivers only the other records', () => {
    const partition = sharePartition();
    assert.deepEqual(update(partition, 'a', [at(1, renew), at(3, accept), at(100, renew)]), [applied, applied, lost]);
    assert.deepEqual(offsetsOf(take(partition, 'b', { maxRecords: 3, isRecordLimit: true })), [0, 2, 4]);
    assert.deepEqual(update(partition, 'a', [at(0, accept), at(1, accept), at(3, accept)]), [lost, applied, complete]);
  });

  it('regains an expired lock only if the record has not been delivered again', () => {
    const partition = sharePartition();
    take(partition, 'a', { maxRecords: 2, isRecordLimit: true });
    partition.tick(30_000);
    take(partition, 'b', one);
    partition.release('b', 30_000);
    assert.deepEqual(update(partition, 'a', [at(0, accept), at(1, accept)]), [lost, applied]);
  });

  it('regains the lock of a retry whose backoff the new leader has loaded', () => {
    const batches = [{ firstOffset: 0, lastOffset: 0, deliveryState: 0, deliveryCount: 1, dueMs: 5 }];
    const partition = sharePartition({}, { batches });
    assert.deepEqual(update(partition, 'a', [at(0, accept)]), [lost]);
    assert.deepEqual(update(partition, 'a', [at(0, accept, 2)]), [applied]);
    assert.equal(partition.startOffset, 1);
  });

  it('passes locks to another member, whom the end of the first session does not affect', () => {
    const partition = sharePartition();
    take(partition, 'gateway', one);
    assert.deepEqual(update(partition, 'receipt', [at(0, renew)]), [lost]);
    assert.deepEqual(update(partition, 'receipt', [at(0, renew)], 'gateway'), [applied]);
    assert.deepEqual([partition.release('gateway', 0), partition.holdsLocks('receipt')], [null, true]);
  });

  it("sets a record's own backoff, delivery limit and error", () => {
    const partition = sharePartition({ hasDeadLetters: true });
    const retried = { ...at(0, release, 7), deliveryCountLimit: 8, releaseDelayMs: 123 };
    const failed = { ...at(1, release), deliveryCountLimit: 1, errorMessage: 'down' };
    assert.deepEqual(update(partition, 'a', [retried, failed]), [applied, applied]);
    assert.deepEqual([partition.nextDueMs, partition.errorOf(1)], [123, 'down']);
    assert.deepEqual(update(partition, 'a', [retried, failed]), [applied, complete]);
    const write = partition.archive(partition.takeDeadLetters());
    assert.ok(write !== null);
    partition.onWritten(write, true);
    assert.equal(partition.errorOf(1), undefined);
  });

  it('is not confirmed while the write of the same acknowledgement may still fail', () => {
    const partition = sharePartition();
    const request = { memberId: 'a', previousMemberId: null, updates: [at(0, accept)], maxOffset: 100, nowMs: 0 };
    partition.updateLocks(request);
    assert.equal(partition.updateLocks(request), ErrorCode.REQUEST_TIMED_OUT);
  });
});

it('a new leader waits until every lock holder has checked in, or for five seconds', () => {
  const holders = new LockHolders(['a', 'b'], 100);
  assert.deepEqual(
    [holders.checkIn('a'), holders.deadlineMs, holders.checkIn('b'), holders.deadlineMs],
    [false, 5_100, true, null],
  );
  const abandoned = new LockHolders(['a'], 100);
  abandoned.tick(5_099);
  assert.equal(
    abandoned.prune(() => false),
    false,
  );
  abandoned.tick(5_100);
  assert.deepEqual([abandoned.deadlineMs, abandoned.prune(() => false), abandoned.memberIds], [null, true, []]);
});
