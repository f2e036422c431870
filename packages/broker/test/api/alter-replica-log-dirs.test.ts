/** Tests the error codes of AlterReplicaLogDirs, on a broker with two in-memory log directories (KIP-113). */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { defaultLogConfig, MemoryFs } from '@jackdaw/log';
import { ConfigView } from '@jackdaw/metadata';
import { errorName, type AlterReplicaLogDirsResponse } from '@jackdaw/protocol';
import { alterReplicaLogDirsHandler } from '../../src/api/34-alter-replica-log-dirs.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { DirectoryMoves, type DirectoryMoveEvents } from '../../src/core/replica/directory-moves.ts';
import { imageOfTopics } from '../test-images.ts';
import { openTestLogs } from '../test-logs.ts';
import { ManualTimers } from '../runtime/time/manual-timers.ts';
import { contextOf } from './test-context.ts';

const topicId = 'AAAAAAAAAAAAAAAAAAAAZA';
const [one, two] = [resolve('/one'), resolve('/two')];

/** Creates a broker that has orders-0 in the first directory, and no replica of orders-1 yet. Moves begin but copy nothing. */
async function newBroker(settings: Record<string, string> = {}) {
  const fs = new MemoryFs();
  const timers = new ManualTimers();
  const { clock } = timers;
  const logDirs = [one, two];
  const logManager = await openTestLogs({ fs, clock }, { directories: logDirs });
  const createLog = (partition: number) => logManager.getOrCreate({ topicName: 'orders', topicId, partition }, defaultLogConfig);
  const log = await createLog(0);
  assert.equal(logManager.directoryOf(log)?.path, one);
  const replica = { log, isOpen: true, storageFailure: null as Error | null };
  const view = new ConfigView(new Map(Object.entries(settings)));
  const directoryMoves = new DirectoryMoves({
    clock,
    timers,
    view,
    logManager,
    replicaOf: () => undefined,
    onMoved: () => undefined,
    onCorrupt: () => undefined,
    events: { onMoveBegun: () => undefined } as unknown as DirectoryMoveEvents,
  });
  const broker = {
    config: { logDirs, view },
    logManager,
    directoryMoves,
    image: () => imageOfTopics([{ name: 'orders', topicId, partitions: 2, replicas: [1] }]),
    replicas: { getById: (_topicId: string, partition: number) => (partition === 0 ? replica : undefined) },
  } as unknown as BrokerServices;
  const move = async (path: string, partitions = [0], name = 'orders'): Promise<string[]> => {
    const request = { dirs: [{ path, topics: [{ name, partitions }] }] };
    const { results } = (await alterReplicaLogDirsHandler.handle(broker, request, contextOf(2))) as AlterReplicaLogDirsResponse;
    return results.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorName(errorCode)));
  };
  const destination = (): string | null => logManager.moves.of(log)?.to.path ?? null;
  return { fs, logManager, replica, createLog, move, destination };
}

test('an unknown directory or partition, or a name with no room for the future suffix, starts no move', async () => {
  const { move, destination } = await newBroker();
  assert.deepEqual(await move('/three'), ['LOG_DIR_NOT_FOUND']);
  assert.deepEqual(await move(two, [2]), ['UNKNOWN_TOPIC_OR_PARTITION']);
  assert.deepEqual(await move(two, [0], 'payments'), ['UNKNOWN_TOPIC_OR_PARTITION']);
  assert.deepEqual(await move(two, [0], 'x'.repeat(249)), ['INVALID_TOPIC_EXCEPTION']);
  assert.equal(destination(), null);
});

test('a replica that is not on the broker yet gets REPLICA_NOT_AVAILABLE, and is later created in that directory', async () => {
  const { move, createLog, logManager } = await newBroker();
  assert.deepEqual(await move(one, [1, 0]), ['REPLICA_NOT_AVAILABLE', 'NONE']);
  // Without the request, the empty directory would be chosen.
  assert.equal(logManager.directoryOf(await createLog(1))?.path, one);
});

test('KIP-1066: a cordoned directory accepts no replica, but a move out of it can be cancelled', async () => {
  const { move, destination } = await newBroker({ 'cordoned.log.dirs': one });
  assert.deepEqual(await move(one, [1]), ['INVALID_REPLICA_ASSIGNMENT']);
  assert.deepEqual([await move(two), destination()], [['NONE'], two]);
  assert.deepEqual([await move(one), destination()], [['NONE'], null]);
});

test('B9: a move to a failed disk gets KAFKA_STORAGE_ERROR, and leaves the replica online', async () => {
  const { fs, move, destination, replica } = await newBroker();
  fs.deadPaths.add(two);
  assert.deepEqual(await move(two), ['KAFKA_STORAGE_ERROR']);
  assert.deepEqual(await move(two, [0, 1]), ['KAFKA_STORAGE_ERROR', 'KAFKA_STORAGE_ERROR']);
  assert.deepEqual([destination(), replica.log.isOffline], [null, false]);
});

test('an offline replica cannot be moved', async () => {
  const { move, destination, replica } = await newBroker();
  replica.storageFailure = new Error('EIO');
  assert.deepEqual([await move(two), destination()], [['KAFKA_STORAGE_ERROR'], null]);
});
