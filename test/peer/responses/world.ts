/**
 * Sets up the state that both clusters start with: topics with fixed leaders, records, a group with a member and one without.
 * Both get the same requests.
 */
import { untilWith } from '@jackdaw/harness';
import {
  createTopicsRequest,
  encodeBatch,
  ErrorCode,
  findCoordinatorRequest,
  incrementalAlterConfigsRequest,
  initProducerIdRequest,
  joinGroupRequest,
  metadataRequest,
  offsetCommitRequest,
  produceRequest,
  syncGroupRequest,
  type Body,
  type createTopicsResponse,
  type findCoordinatorResponse,
  type initProducerIdResponse,
  type joinGroupResponse,
  type MessageSchema,
  type metadataResponse,
  type offsetCommitResponse,
  type produceResponse,
} from '@jackdaw/protocol';
import type { Side } from './side.ts';

export const producerId = 7_777;
/** The id of the share group. */
export const queue = 'queue';
export const firstTimestamp = 1_000_000_000_000;
const timeoutMs = 60_000;
const until = untilWith({ timeoutMs, intervalMs: 100 });
const groupResource = 32;

/** The replica assignment of each topic's partitions. The first replica is the leader. */
const topics: Readonly<Record<string, readonly (readonly number[])[]>> = {
  led: [
    [1, 2, 3],
    [2, 3, 1],
  ],
  elsewhere: [[2]],
  stamped: [[1, 2, 3]],
  'com.pressed': [[1]],
  __consumer_offsets: [[1, 2, 3]],
  __share_group_state: [[1, 2, 3]],
};
const partitionCount = Object.values(topics).flat().length;

export async function prepare(side: Side): Promise<void> {
  await createTopics(side);
  const written = [
    { topic: 'led', records: batch(0) },
    { topic: 'led', records: batch(3) },
    { topic: 'stamped', records: batch(0) },
  ];
  for (const { topic, records } of written) await produce(side, topic, records);
  await until('a coordinator of groups', async () => {
    const body = { key: 'g', keyType: 0 };
    const found = await send<typeof findCoordinatorResponse>(side, findCoordinatorRequest, { version: 3, body });
    side.coordinator = found.nodeId;
    return found.errorCode === ErrorCode.NONE && (await commit(side)) === ErrorCode.NONE;
  });
  await until('a response about transactions', async () => {
    const body = { key: 'x', keyType: 1 };
    const found = await send<typeof findCoordinatorResponse>(side, findCoordinatorRequest, { version: 3, body });
    side.transactionCoordinator = Math.max(1, found.nodeId);
    return found.errorCode !== ErrorCode.COORDINATOR_NOT_AVAILABLE;
  });
  await until('producer ids', async () => {
    const body = { transactionalId: null, transactionTimeoutMs: 1_000 };
    const given = await send<typeof initProducerIdResponse>(side, initProducerIdRequest, { version: 2, body });
    return given.errorCode === ErrorCode.NONE;
  });
  await joinBusyGroup(side);
  await startQueue(side);
}

/** Waits until broker 1 reports the given broker as offline and out of the ISR. */
export async function whenGone(side: Side, brokerId: number): Promise<void> {
  await until(`broker ${brokerId} is gone`, async () => {
    const request = { version: 9, body: { topics: [{ name: 'led' }] } };
    const { topics: found } = await send<typeof metadataResponse>(side, metadataRequest, request);
    const partitions = found.flatMap((topic) => topic.partitions);
    return partitions.every(
      ({ isrNodes, offlineReplicas }) => !isrNodes.includes(brokerId) && offlineReplicas.includes(brokerId),
    );
  });
}

/** Returns an idempotent batch of three records that starts at this sequence number. */
export function batch(baseSequence: number): Uint8Array {
  const records = [0, 1, 2].map((i) => {
    return { key: Buffer.from(`k${i}`), value: Buffer.from('value'), timestamp: firstTimestamp + 1_000 * (baseSequence + i) };
  });
  return encodeBatch({ records, producerId, producerEpoch: 0, baseSequence });
}

async function createTopics(side: Side): Promise<void> {
  const newTopics = Object.entries(topics).map(([name, replicas]) => ({
    name,
    numPartitions: -1,
    replicationFactor: -1,
    assignments: replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
    configs: [
      { name: 'retention.ms', value: '-1' },
      { name: 'message.timestamp.type', value: name === 'stamped' ? 'LogAppendTime' : 'CreateTime' },
      { name: 'compression.type', value: name === 'com.pressed' ? 'zstd' : 'producer' },
    ],
  }));
  const body = { topics: newTopics, timeoutMs: 30_000 };
  const created = await send<typeof createTopicsResponse>(side, createTopicsRequest, { version: 7, body });
  for (const { name, topicId } of created.topics) if (name !== null) side.topicIds.set(name, topicId);
  for (const brokerId of side.ports.keys()) {
    await until(`leaders known to broker ${brokerId + 1}`, async () => {
      const names = Object.keys(topics).map((name) => ({ name }));
      const request = { version: 9, body: { topics: names }, to: brokerId + 1 };
      const found = await send<typeof metadataResponse>(side, metadataRequest, request);
      const partitions = found.topics.flatMap((topic) => topic.partitions);
      return (
        partitions.length === partitionCount &&
        partitions.every(({ leaderId, replicaNodes, isrNodes }) => {
          return leaderId === replicaNodes[0] && isrNodes.length === replicaNodes.length;
        })
      );
    });
  }
}

async function produce(side: Side, topic: string, records: Uint8Array): Promise<void> {
  await until(`records in ${topic}`, async () => {
    const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }];
    const request = { version: 9, body: { acks: -1, timeoutMs: 10_000, topicData } };
    const { responses } = await send<typeof produceResponse>(side, produceRequest, request);
    return responses[0]?.partitionResponses[0]?.errorCode === ErrorCode.NONE;
  });
}

async function commit(side: Side): Promise<number> {
  const partitions = [{ partitionIndex: 0, committedOffset: 2, committedLeaderEpoch: 0, committedMetadata: 'here' }];
  const body = { groupId: 'simple', memberId: '', topics: [{ name: 'led', partitions }] };
  const request = { version: 8, body, to: side.coordinator };
  const { topics: results } = await send<typeof offsetCommitResponse>(side, offsetCommitRequest, request);
  return results[0]?.partitions[0]?.errorCode ?? -1;
}

async function joinBusyGroup(side: Side): Promise<void> {
  const joining = { groupId: 'busy', sessionTimeoutMs: 1_800_000, rebalanceTimeoutMs: 10_000, protocolType: 'consumer' };
  const protocols = [{ name: 'range', metadata: new Uint8Array(8) }];
  const request = { version: 2, body: { ...joining, memberId: '', protocols }, to: side.coordinator };
  const { memberId, generationId } = await send<typeof joinGroupResponse>(side, joinGroupRequest, request);
  const body = { groupId: 'busy', generationId, memberId, assignments: [{ memberId, assignment: new Uint8Array(4) }] };
  await send(side, syncGroupRequest, { version: 2, body, to: side.coordinator });
}

/** Configures the share group to get the existing records, and to have neither backoffs nor dead letters. */
async function startQueue(side: Side): Promise<void> {
  const settings = [
    ['share.auto.offset.reset', 'earliest'],
    ['errors.deadletterqueue.topic.name', ''],
    // Kafka has no backoff, and rejects this config. So each config has a request of its own.
    ['share.release.backoff.mode', 'off'],
  ] as const;
  for (const [name, value] of settings) {
    const resources = [{ resourceType: groupResource, resourceName: queue, configs: [{ name, configOperation: 0, value }] }];
    await send(side, incrementalAlterConfigsRequest, { version: 1, body: { resources, validateOnly: false } });
  }
}

interface Preparation<D> {
  readonly version: number;
  readonly body: D;
  readonly to?: number;
}

async function send<R, D = unknown>(
  side: Side,
  request: MessageSchema<unknown, D>,
  { version, body, to = 1 }: Preparation<D>,
): Promise<Body<R>> {
  return (await side.request(to, { request, version, body })) as Body<R>;
}
