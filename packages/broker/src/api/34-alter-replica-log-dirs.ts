/**
 * AlterReplicaLogDirs v1–2: moves this broker's replicas between log directories (KIP-113).
 *
 * The response is sent once the copy has started; DescribeLogDirs shows its progress. If the replica is not on this broker yet,
 * the directory is remembered and REPLICA_NOT_AVAILABLE is returned. Tools use that to choose a directory before a
 * reassignment. Error codes follow Kafka's `ReplicaManager.alterReplicaLogDirs`.
 */
import { resolve } from 'node:path';
import { hasRoomForFuture, StorageError, type LogDirectory } from '@jackdaw/log';
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { cordonedPaths } from '../runtime/config/cordoned-log-dirs.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

export const alterReplicaLogDirsHandler = defineHandler({
  api: apis.alterReplicaLogDirs,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, { dirs }) => {
    const responses = replicasIn(dirs).map(async (requested) => ({ requested, errorCode: await alter(broker, requested) }));
    return toResponse(await Promise.all(responses));
  },
  errorResponse: ({ dirs }, { errorCode }) => toResponse(replicasIn(dirs).map((requested) => ({ requested, errorCode }))),
});

interface RequestedMove {
  readonly path: string;
  readonly name: string;
  readonly index: number;
}

interface Dir {
  readonly path: string;
  readonly topics: readonly { readonly name: string; readonly partitions: readonly number[] }[];
}

function replicasIn(dirs: readonly Dir[]): RequestedMove[] {
  return dirs.flatMap(({ path, topics }) =>
    topics.flatMap(({ name, partitions }) => partitions.map((index) => ({ path, name, index }))),
  );
}

function toResponse(outcomes: readonly { readonly requested: RequestedMove; readonly errorCode: ErrorCode }[]) {
  const results = new Map<string, { partitionIndex: number; errorCode: ErrorCode }[]>();
  for (const { requested, errorCode } of outcomes) {
    const { name, index: partitionIndex } = requested;
    const ofTopic = results.get(name) ?? [];
    results.set(name, ofTopic);
    ofTopic.push({ partitionIndex, errorCode });
  }
  return { throttleTimeMs: 0, results: Array.from(results, ([topicName, partitions]) => ({ topicName, partitions })) };
}

async function alter(broker: BrokerServices, requested: RequestedMove): Promise<ErrorCode> {
  const directory = findDirectory(broker, requested);
  if (isError(directory)) return directory;
  const { logManager, directoryMoves } = broker;
  const { name, index } = requested;
  const topic = broker.image().topicByName(name);
  if (topic?.partitions.has(index) !== true) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const replica = broker.replicas.getById(topic.id, index);
  if (replica !== undefined && replica.storageFailure !== null) return ErrorCode.KAFKA_STORAGE_ERROR;
  const isThere = replica !== undefined && directoryMoves.directoryOf(replica) === directory;
  if (!isThere && isCordoned(broker, directory)) return ErrorCode.INVALID_REPLICA_ASSIGNMENT;
  if (replica?.isOpen !== true) {
    logManager.prefer(name, index, directory);
    return ErrorCode.REPLICA_NOT_AVAILABLE;
  }
  try {
    await directoryMoves.begin(replica, directory);
    return ErrorCode.NONE;
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }
}

function findDirectory({ config, logManager }: BrokerServices, { path, name, index }: RequestedMove): LogDirectory | ErrorCode {
  if (!hasRoomForFuture(name, index)) return ErrorCode.INVALID_TOPIC_EXCEPTION;
  const requested = resolve(path);
  if (!config.logDirs.includes(requested)) return ErrorCode.LOG_DIR_NOT_FOUND;
  const directory = logManager.directories.find((one) => one.path === requested);
  return directory === undefined || directory.isOffline ? ErrorCode.KAFKA_STORAGE_ERROR : directory;
}

function isCordoned({ config }: BrokerServices, { path }: LogDirectory): boolean {
  return cordonedPaths(config.view, config.logDirs).includes(path);
}
