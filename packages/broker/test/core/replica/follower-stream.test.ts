/** Tests how a replication stream prioritizes in-sync partitions over those that are catching up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, type Scheduler } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { catchUpWindowBytes, FollowerStream } from '../../../src/core/replica/follower-stream.ts';
import type { Partition, PartitionListener } from '../../../src/core/replica/partition.ts';
import { fullVisibility } from '../../../src/core/replica/visibility.ts';

const recordBytes = 1_000;
const readBytes = 100_000;

/** A partition with a large log that the follower has not started to replicate. */
class FakePartition {
  readonly partition: number;
  /** Whether a producer may be waiting for this follower. */
  isAwaited = false;
  readonly remote = null;
  readonly highWatermark = 0;
  readonly leader = {
    highWatermark: 0,
    committedIsr: new Set<number>(),
    maximalIsr: new Set([1, 2]),
    checkFetchStart: () => ({ kind: 'accepted' }),
    onFollowerPosition: () => undefined,
    follower: () => undefined,
    isFollowingClosely: () => this.isAwaited,
  };
  readonly log = {
    logStartOffset: 0,
    logEndOffset: 1e6,
  };
  readonly bounds = this.log;
  holds = 0;
  readonly reader = {
    read: (_role: unknown, { fetchOffset, maxBytes }: { fetchOffset: number; maxBytes: number }) => {
      const records = Math.min(Math.max(1, Math.floor(maxBytes / recordBytes)), this.log.logEndOffset - fetchOffset);
      const sizeBytes = records * recordBytes;
      return { kind: 'records', chunks: [new Uint8Array(sizeBytes)], sizeBytes, nextOffset: fetchOffset + records };
    },
  };
  readonly visibility = fullVisibility;
  readonly #listeners = new Set<PartitionListener>();

  constructor(partition: number) {
    this.partition = partition;
  }

  listen(listener: PartitionListener): void {
    this.#listeners.add(listener);
  }

  unlisten(listener: PartitionListener): void {
    this.#listeners.delete(listener);
  }

  holdWrites(): () => void {
    this.holds++;
    return () => {
      this.holds--;
    };
  }

  append(records: number): void {
    this.log.logEndOffset += records;
    for (const listener of this.#listeners) listener.onAppended?.(this as unknown as Partition, records * recordBytes);
  }
}

/** A scheduler whose deferred callbacks and timers the test runs manually. */
function manualScheduler(): Scheduler & { readonly turn: () => void; readonly fire: () => void } {
  const deferred: (() => void)[] = [];
  const timers = new Set<() => void>();
  const turn = (): void => {
    while (deferred.length > 0) deferred.splice(0).forEach((callback) => callback());
  };
  const fire = (): void => {
    for (const callback of [...timers]) {
      timers.delete(callback);
      callback();
    }
    turn();
  };
  return {
    defer: (callback) => void deferred.push(callback),
    setTimer: (_delayMs, callback) => {
      timers.add(callback);
      return { cancel: () => void timers.delete(callback) };
    },
    turn,
    fire,
  };
}

/** Creates a leader's stream with the given number of partitions. The test sends the follower's acknowledgements. */
function newStream(partitions: number, { limit = Number.POSITIVE_INFINITY, msPerOpen = 0 } = {}) {
  const scheduler = manualScheduler();
  /** The bytes sent for each partition. */
  const sent = new Map<number, number>();
  const throttle = { left: limit, recorded: 0 };
  const clock = new ManualClock(0, 0);
  /** The number of fetches opened in each turn. */
  const opened = [0];
  const localReplicas = Array.from({ length: partitions }, (_, partition) => new FakePartition(partition));
  const stream = new FollowerStream({
    clusterId: 'c',
    clock,
    scheduler,
    readBytes,
    pushBytes: 1_000_000,
    hasFollowerReads: false,
    writer: {
      write: (push) => {
        for (const { handle, batches, error } of push) {
          assert.equal(error, ErrorCode.NONE);
          for (const batch of batches) sent.set(handle, (sent.get(handle) ?? 0) + batch.length);
        }
        return true;
      },
      close: () => undefined,
    },
    find: (_topicId, partition) => {
      clock.advance(msPerOpen);
      opened.push((opened.pop() ?? 0) + 1);
      return localReplicas[partition] as unknown as Partition;
    },
    onPosition: () => undefined,
    onResponse: () => undefined,
    onElection: () => undefined,
    onBytesSent: () => undefined,
    recopyCheck: { onOpened: () => undefined, onPosition: () => undefined, mustRecopy: () => false },
    throttle: {
      allowedBytes: () => throttle.left,
      pauseMs: () => 100,
      record: (_partition, bytes, isInSync) => {
        throttle.recorded += bytes;
        if (!isInSync) throttle.left -= bytes;
      },
    },
  });
  const { turn, fire } = scheduler;
  const open = (ids: readonly number[]): void => {
    const start = { topicId: 't', leaderEpoch: 1, fetchOffset: 0, lastFetchedEpoch: -1, durableOffset: 0, logStartOffset: 0 };
    stream.onMessage({
      hello: { clusterId: 'c', brokerId: 2, brokerEpoch: 1 },
      open: ids.map((partition) => ({ ...start, handle: partition, partition })),
    });
    turn();
  };
  const acknowledge = (handle: number): void => {
    const fetchOffset = (sent.get(handle) ?? 0) / recordBytes;
    stream.onMessage({ positions: [{ handle, fetchOffset, durableOffset: fetchOffset, logStartOffset: 0 }] });
    turn();
  };
  const total = (): number => [...sent.values()].reduce((sum, bytes) => sum + bytes, 0);
  return { localReplicas, sent, throttle, turn, fire, open, acknowledge, total, opened };
}

/** Returns a stream whose follower is in sync, and has the whole log. */
function inSyncStream(): ReturnType<typeof newStream> & { readonly replica: FakePartition } {
  const stream = newStream(1);
  const [replica = assert.fail()] = stream.localReplicas;
  replica.isAwaited = true;
  replica.log.logEndOffset = 0;
  stream.open([0]);
  return { ...stream, replica };
}

test('A32: writes are held while the leader is several reads behind a follower that is ready', () => {
  const { replica, turn, total } = inSyncStream();
  replica.append(200);
  assert.equal(replica.holds, 0);
  replica.append(200);
  assert.equal(replica.holds, 1);
  turn();
  assert.deepEqual([replica.holds, total()], [0, 400 * recordBytes]);
});

test('A33: writes are not held for a follower whose window is full', () => {
  const { replica, turn } = inSyncStream();
  replica.append(30_000);
  turn();
  assert.equal(replica.holds, 0);
  replica.append(30_000);
  assert.equal(replica.holds, 0);
});

test('A33: writes are not held for a follower outside the ISR', () => {
  const { replica } = inSyncStream();
  replica.leader.maximalIsr.delete(2);
  replica.append(1_000);
  assert.equal(replica.holds, 0);
});

test('A33: a hold times out while the leader waits for its disk, and does not begin again until it has sent something', () => {
  const { replica, turn, fire } = inSyncStream();
  Object.assign(replica.reader, { read: () => new Promise(() => undefined) });
  replica.append(1_000);
  turn();
  assert.equal(replica.holds, 1);
  fire();
  replica.append(1_000);
  assert.equal(replica.holds, 0);
});

test('lagging partitions share a small window round-robin, leaving the rest to in-sync partitions', () => {
  const { localReplicas, sent, turn, open, acknowledge, total } = newStream(101);
  const inSync = localReplicas[100];
  assert.ok(inSync !== undefined);
  inSync.isAwaited = true;
  inSync.log.logEndOffset = 0;
  open(localReplicas.map(({ partition }) => partition));
  assert.ok(total() >= catchUpWindowBytes && total() < catchUpWindowBytes + readBytes, `${total()} bytes for those behind`);
  const shares = localReplicas.slice(0, 41).map(({ partition }) => sent.get(partition) ?? 0);
  assert.deepEqual(new Set(shares), new Set([readBytes]), 'each had its turn before the first had another');

  inSync.append(1);
  turn();
  assert.equal(sent.get(100), recordBytes, 'a producer waits for this one');
  const before = total();
  acknowledge(0);
  assert.equal(total(), before + readBytes, 'what is acknowledged makes room for as much');
});

test('the throttle delays lagging partitions but not in-sync ones', () => {
  const { localReplicas, sent, throttle, turn, fire, open, acknowledge } = newStream(2, { limit: 50_000 });
  const [behind, inSync] = localReplicas;
  assert.ok(behind !== undefined && inSync !== undefined);
  inSync.isAwaited = true;
  inSync.log.logEndOffset = 0;
  open([0, 1]);
  assert.equal(sent.get(0), 50_000, 'no read is larger than what is left');
  inSync.append(3);
  turn();
  assert.deepEqual([sent.get(0), sent.get(1)], [50_000, 3 * recordBytes]);
  assert.equal(throttle.recorded, 50_000 + 3 * recordBytes, 'all that goes counts');
  acknowledge(0);
  fire();
  assert.equal(sent.get(0), 50_000);
  throttle.left = 20_000;
  fire();
  assert.equal(sent.get(0), 70_000);
  // Producers now wait for this follower, because it may join the ISR at any moment.
  behind.isAwaited = true;
  behind.append(1);
  turn();
  assert.ok((sent.get(0) ?? 0) > 70_000);
});

test('many partitions opened at once are processed in time slices', async () => {
  const { sent, open, turn, opened } = newStream(50, { msPerOpen: 1 });
  open(Array.from({ length: 50 }, (_none, partition) => partition));
  while (opened.reduce((sum, count) => sum + count, 0) < 50) {
    opened.push(0);
    turn();
    // Let the next time slice run.
    await new Promise((resolve) => setImmediate(resolve));
  }
  assert.ok(sent.size > 0);
  assert.ok(Math.max(...opened) <= 9, `fetches in each turn: ${opened.join()}`);
});

test('large batches of many partitions are read from disk one window at a time', async (context) => {
  const { localReplicas, turn, open, acknowledge } = newStream(5);
  const sizeBytes = 20_000 * recordBytes;
  const read: number[] = [];
  for (const replica of localReplicas) {
    replica.isAwaited = true;
    replica.log.logEndOffset = 20_000;
    context.mock.method(replica.reader, 'read', (_role: unknown, { maxFirstBatchBytes = Infinity }) => {
      if (maxFirstBatchBytes < sizeBytes) return Promise.resolve({ kind: 'data', sizeBytes: 0, unreadBatchBytes: sizeBytes });
      read.push(replica.partition);
      return Promise.resolve({ kind: 'data', chunks: [new Uint8Array(sizeBytes)], sizeBytes, nextOffset: 20_000 });
    });
  }
  open([0, 1, 2, 3, 4]);
  for (const { partition } of localReplicas) {
    for (let step = 0; step < 3; step++) await Promise.resolve().then(turn);
    assert.deepEqual(read.splice(0), [partition]);
    acknowledge(partition);
  }
});
