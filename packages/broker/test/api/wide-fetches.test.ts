/** Counts the reads of a fetch that names thousands of partitions, nearly all of which the consumer has read to their end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Ledger, ManualClock, Prng } from '@jackdaw/base';
import type { PartitionLog, ReadOptions } from '@jackdaw/log';
import { ErrorCode, zeroUuid, type FetchRequest, type FetchResponseDraft } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import { fetchHandler } from '../../src/api/01-fetch.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import type { RequestContext } from '../../src/api/dispatch/handler.ts';
import { FetchSessions } from '../../src/core/fetch/fetch-sessions.ts';
import { Partition, type DesiredPartition } from '../../src/core/replica/partition.ts';
import { contextOf } from './test-context.ts';

const count = 2_000;
const all = Array.from({ length: count }, (_, partition) => partition);
const batchBytes = 70;

/** Creates a broker that leads `count` partitions of topic `t`, each with five records. Each read takes `readMs`. */
function wideBroker(readMs = 0) {
  const clock = new ManualClock();
  const host = { clock, onCorrupt: () => undefined, onStorageFailure: () => undefined };
  const work = { reads: 0, fetchRequests: 0, bytesOut: 0 };
  const hosted = all.map((partition) => {
    const state = { highWatermark: 5, leaderEpochStartOffset: 0, logStartOffset: 0, logEndOffset: 5 };
    const replica = new Partition({ topicName: 't', topicId: 'id', partition }, { state: {} } as DesiredPartition, host);
    const checkEpoch = (): ErrorCode => {
      work.reads++;
      clock.advance(readMs);
      return ErrorCode.NONE;
    };
    const read = () => ({
      kind: 'data',
      chunks: [new Uint8Array(batchBytes)],
      sizeBytes: batchBytes,
      nextOffset: state.logEndOffset,
    });
    Object.assign(state, { checkEpoch, read, lastStableOffset: (offset: number) => offset, isCached: () => true });
    replica.open(state as unknown as PartitionLog, 0);
    replica.changeRole({ kind: 'leader', leader: state as unknown as PartitionLeader });
    return { replica, state };
  });
  const topic = { id: 'id', name: 't', partitions: new Map(all.map((partition) => [partition, {}])) };
  const image = { appliedIndex: 1, topicByName: () => topic, topicsById: new Map([['id', topic]]) };
  const timers = new Set<() => void>();
  const broker: unknown = {
    clock,
    scheduler: { defer: setImmediate },
    timers: {
      setTimer: (_delayMs: number, callback: () => void) => {
        timers.add(callback);
        return { cancel: () => timers.delete(callback) };
      },
    },
    image: () => image,
    replicas: { getById: (_topicId: string, partition: number) => hosted[partition]?.replica },
    topicConfigs: { of: () => ({ maxMessageBytes: 1_000 }) },
    config: { view: { number: () => 1 << 20 } },
    lifecycle: { isOutOfTouch: false },
    admission: { limitFetchWait: (waitMs: number) => waitMs },
    responseMemory: { grant: () => ({ bytes: 1 << 20, isOverdue: () => false, release: () => undefined }) },
    readAhead: { read: (log: PartitionLog, options: ReadOptions) => log.read(options) },
    fetchSessions: new FetchSessions({ clock, random: new Prng(1), slots: new Ledger(10) }),
    traffic: { of: () => work },
    features: { usage: { onRead: () => undefined }, lag: { jumps: { onFetch: () => null } } },
    workarounds: {
      recentlyFenced: { shouldRejectFetch: () => false },
      kafkajs: { shouldRejectFetch: () => false, whileFetchWaits: (_connection: unknown, wait: Promise<void>) => wait },
      platformatic: {
        maybeDeclineSession: (request: unknown) => request,
        maybeRedirect: (_requested: unknown, read: unknown) => read,
      },
    },
  };
  const closeListeners = new Set<() => void>();
  const connection = {
    owner: 'alice',
    clientSoftware: '',
    addCloseListener: (listener: () => void) => closeListeners.add(listener),
    removeCloseListener: (listener: () => void) => closeListeners.delete(listener),
  };
  const context = contextOf(11, { connection } as unknown as Partial<RequestContext>);
  return {
    work,
    fetch: async (request: FetchRequest) =>
      (await fetchHandler.handle(broker as BrokerServices, request, context)) as FetchResponseDraft,
    append(partition: number): void {
      const { replica, state } = hosted[partition] ?? assert.fail();
      state.highWatermark = ++state.logEndOffset;
      replica.notifyHighWatermark();
    },
    async whenWaiting(): Promise<void> {
      while (timers.size === 0) await nextTurn();
    },
    timeOut(): void {
      clock.advance(500);
      for (const callback of [...timers]) callback();
    },
    disconnect: (): void => closeListeners.forEach((listener) => listener()),
    hasIdleReaders: (): boolean => hosted.some(({ replica }) => !replica.idleReaders.isEmpty),
  };
}

function requestOf(partitions: readonly number[], fields: Partial<FetchRequest> = {}): FetchRequest {
  const position = { currentLeaderEpoch: -1, fetchOffset: 5, lastFetchedEpoch: -1, logStartOffset: -1, partitionMaxBytes: 1_000 };
  const requested = partitions.map((partition) => ({ partition, ...position, replicaDirectoryId: zeroUuid, highWatermark: -1 }));
  return {
    clusterId: null,
    replicaId: -1,
    replicaState: { replicaId: -1, replicaEpoch: -1 },
    maxWaitMs: 500,
    minBytes: 1,
    maxBytes: 1 << 20,
    isolationLevel: 0,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [{ topic: 't', topicId: zeroUuid, partitions: requested }],
    forgottenTopicsData: [],
    rackId: '',
    withDelayed: false,
    ...fields,
  };
}

function highWatermarksOf({ responses }: FetchResponseDraft): number[][] {
  return responses.flatMap(({ partitions }) => partitions.map((one) => [one.partitionIndex, one.highWatermark]));
}

test('a fetch without a session reads only the changed partition when it wakes, and lists all in their order', async () => {
  const broker = wideBroker();
  const response = broker.fetch(requestOf(all.toReversed()));
  await broker.whenWaiting();
  broker.append(700);
  const expected = all.toReversed().map((partition) => [partition, partition === 700 ? 6 : 5]);
  assert.deepEqual(highWatermarksOf(await response), expected);
  assert.deepEqual(broker.work, { reads: count + 1, fetchRequests: count, bytesOut: batchBytes });
  broker.disconnect();
  assert.equal(broker.hasIdleReaders(), false);
});

test("a connection's next fetch of the same partitions reads only the changed ones, and follows its own order", async () => {
  const broker = wideBroker();
  await broker.fetch(requestOf(all, { maxWaitMs: 0 }));
  broker.append(9);
  const rotated = [...all.slice(500), ...all.slice(0, 500)];
  const request = requestOf(rotated);
  Object.assign(request.topics[0]?.partitions[0] ?? assert.fail(), { fetchOffset: 2 });
  const response = await broker.fetch(request);
  assert.deepEqual(
    highWatermarksOf(response),
    rotated.map((partition) => [partition, partition === 9 ? 6 : 5]),
  );
  assert.deepEqual([broker.work.reads, broker.work.bytesOut], [count + 2, 2 * batchBytes]);
});

test('a fetch of other partitions than the last one lists exactly its own', async () => {
  const broker = wideBroker();
  for (const partitions of [all.slice(1), all.slice(0, -1), all.slice(2), [3, ...all.slice(3)], all]) {
    const response = await broker.fetch(requestOf(partitions, { maxWaitMs: 0 }));
    assert.deepEqual(
      highWatermarksOf(response).map(([partition]) => partition),
      [...new Set(partitions)],
    );
  }
  broker.disconnect();
  assert.equal(broker.hasIdleReaders(), false);
});

test('a fetch that times out reads nothing again, and lists a repeated partition once', async () => {
  const broker = wideBroker();
  const response = broker.fetch(requestOf([...all, 3]));
  await broker.whenWaiting();
  broker.timeOut();
  assert.deepEqual([highWatermarksOf(await response).length, broker.work.reads], [count, count]);
  broker.disconnect();
  assert.equal(broker.hasIdleReaders(), false);
});

test('one append wakes every fetch that waits for the partition', async () => {
  const broker = wideBroker();
  const responses = [[1, 2], [2], [2, 3]].map((partitions) => broker.fetch(requestOf(partitions)));
  await broker.whenWaiting();
  broker.append(2);
  await Promise.all(responses);
  assert.deepEqual([broker.work.bytesOut, broker.hasIdleReaders()], [3 * batchBytes, false]);
});

test('a session remembers the offsets that its first response has listed for idle partitions', async () => {
  const broker = wideBroker();
  const first = await broker.fetch(requestOf(all, { sessionEpoch: 0, maxWaitMs: 0 }));
  assert.equal(highWatermarksOf(first).length, count);
  broker.append(9);
  const second = await broker.fetch(requestOf([8], { sessionId: first.sessionId ?? 0, sessionEpoch: 1 }));
  assert.deepEqual([highWatermarksOf(second), broker.work.reads], [[[9, 6]], count + 2]);
});

test('a wide fetch lets other requests run after every 2 ms of reads', async () => {
  const broker = wideBroker(1 / 16);
  const response = broker.fetch(requestOf(all, { maxWaitMs: 0 }));
  let mostReads = 0;
  for (let before = 0; before < count; before = broker.work.reads) {
    await nextTurn();
    mostReads = Math.max(mostReads, broker.work.reads - before);
  }
  await response;
  assert.ok(mostReads <= 2 * 32, `${mostReads} reads in one turn`);
});
