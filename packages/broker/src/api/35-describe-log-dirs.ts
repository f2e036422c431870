/**
 * DescribeLogDirs v1–5: returns this broker's log directories, their disk space and the size of each partition.
 *
 * A failed directory gets its own KAFKA_STORAGE_ERROR. As in Kafka, a replica's lag is the distance from its log end offset to
 * its high watermark, and a future replica's lag is its distance from the current replica.
 */
import { Slices } from '@jackdaw/base';
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { DescribeLogDirsRequest, DescribeLogDirsResponseDraft } from '@jackdaw/protocol';
import { StorageError, type LogManager } from '@jackdaw/log';
import type { BrokerServices } from './dispatch/broker-services.ts';
import type { Partition } from '../core/replica/partition.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';

type Directory = LogManager['directories'][number];
type Result = DescribeLogDirsResponseDraft['results'][number];
type TopicResult = Result['topics'][number];

interface Described {
  readonly sizeBytes: number;
  readonly offsetLag: number;
  readonly isFutureKey: boolean;
}

export const describeLogDirsHandler = defineHandler({
  api: apis.describeLogDirs,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  cost: { pool: 'listings' },
  handle: (broker, request) => describeLogDirs(broker, request),
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, results: [] }),
});

async function describeLogDirs(broker: BrokerServices, request: DescribeLogDirsRequest): Promise<DescribeLogDirsResponseDraft> {
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    results: await Promise.all(broker.config.logDirs.map((path) => describe(broker, path, request))),
    ...(request.wantsMoveRate && { moveRate: broker.reassignmentThrottle().bytesPerSecond ?? -1 }),
  };
}

async function describe(broker: BrokerServices, logDir: string, request: DescribeLogDirsRequest): Promise<Result> {
  const failed = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, logDir, topics: [] };
  const directory = broker.logManager.directories.find(({ path }) => path === logDir);
  if (directory === undefined || directory.isOffline) return failed;
  try {
    const { freeBytes, totalBytes } = broker.fs.space(logDir);
    const cordoned = broker.image().brokers.get(broker.nodeId)?.cordonedLogDirs ?? [];
    return {
      errorCode: ErrorCode.NONE,
      logDir,
      topics: await topicsIn(broker, directory, request),
      totalBytes,
      usableBytes: freeBytes,
      isCordoned: cordoned.includes(directory.directoryId),
    };
  } catch (error) {
    if (error instanceof StorageError) return failed;
    throw error;
  }
}

async function topicsIn(
  broker: BrokerServices,
  directory: Directory,
  { topics: requested }: DescribeLogDirsRequest,
): Promise<TopicResult[]> {
  const requestedPartitions =
    requested === null ? null : new Map(requested.map(({ topic, partitions }) => [topic, new Set(partitions)]));
  const byTopic = new Map<string, TopicResult['partitions'][number][]>();
  const add = (replica: Partition, { sizeBytes, offsetLag, isFutureKey }: Described): void => {
    const { topicName, partition } = replica;
    if (requestedPartitions !== null && requestedPartitions.get(topicName)?.has(partition) !== true) return;
    const ofTopic = byTopic.get(topicName) ?? [];
    ofTopic.push({ partitionIndex: partition, partitionSize: sizeBytes, offsetLag, isFutureKey });
    byTopic.set(topicName, ofTopic);
  };
  const slices = new Slices('DescribeLogDirs', broker);
  for (const replica of broker.replicas.partitions()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const { size, bounds } = replica;
    if (size === null || broker.directoryMoves.directoryOf(replica) !== directory) continue;
    add(replica, {
      sizeBytes: size.sizeBytes,
      offsetLag: Math.max(0, bounds.highWatermark - bounds.logEndOffset),
      isFutureKey: false,
    });
  }
  for (const { replica, sizeBytes, offsetLag } of broker.directoryMoves.futureReplicasIn(directory)) {
    add(replica, { sizeBytes, offsetLag, isFutureKey: true });
  }
  return [...byTopic].map(([name, partitions]) => ({ name, partitions }));
}
