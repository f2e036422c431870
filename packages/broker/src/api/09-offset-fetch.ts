/**
 * OffsetFetch v1–10: returns the committed offsets of one group (v1–7) or several (v8+), each from its coordinator shard.
 *
 * The group id may be empty. v1 reports errors per partition, and later versions per group. Consumers older than Kafka 3.9
 * treat COORDINATOR_NOT_AVAILABLE as fatal here, so it is mapped to NOT_COORDINATOR, as in Kafka.
 */
import { pushAll, Slices } from '@jackdaw/base';
import { isImpliedOffset, offsetFetchGroupsOf, offsetFetchResponseOf, type OffsetFetchOfGroup } from '@jackdaw/coordinator';
import { apis, ErrorCode, internalTopics, isError, type OffsetFetchRequest, type OffsetFetchResponse } from '@jackdaw/protocol';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { coordinatorContext, type Requester } from './shared/group-requests.ts';
import { leaderOffsetKey, leaderOffsetsOf } from './shared/leader-offsets.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';
import { topicNameOf } from '../core/replica/topic-lookup.ts';
import { maybeForwardOffsetFetch } from '../core/workarounds/forward-offset-fetch.ts';

type GroupResponse = OffsetFetchResponse['groups'][number];

const describeGroup = to('DESCRIBE', 'GROUP');
const describeTopic = to('DESCRIBE', 'TOPIC');

/** The first version with a group-level error code. */
const groupErrorVersion = 2;
/** Each group may wait for its coordinator's pending writes, which takes memory. */
const maxConcurrentGroups = 256;
/**
 * The memory of one unpacked offset. The coordinator packs the offsets of idle groups, so the `coordinatorState` pool can hold
 * far more than fit in a response. A response is therefore limited to as many offsets as the pool could hold unpacked.
 */
const offsetBytes = 250;
const minOffsetsPerResponse = 250_000;
/** Short, because a consumer's heartbeats wait behind its OffsetFetch on the same connection. */
const logStartTimeoutMs = 1_000;

export const offsetFetchHandler = defineHandler({
  api: apis.offsetFetch,
  access: ({ checkedByHandler }) => checkedByHandler(describeGroup, describeTopic),
  cost: { pool: (request) => (wantsAllOffsets(request) ? 'listings' : 'others') },
  handle: async (broker, request, context) => {
    const groups = offsetFetchGroupsOf(request, context.version);
    const fetchAll = (): Promise<GroupResponse[]> => fetchGroups(broker, groups, request.requireStable, context);
    if (groups.length <= maxConcurrentGroups) return offsetFetchResponseOf(await fetchAll(), context.version);
    let offsets = 0;
    for (const shard of broker.groups.shards()) offsets += shard.offsetCount;
    return offsetFetchResponseOf(await broker.groups.listings.run(context.connection.owner, offsets, fetchAll), context.version);
  },
  errorResponse: (request, { errorCode }, { version }) => {
    const groups = offsetFetchGroupsOf(request, version);
    return offsetFetchResponseOf(
      groups.map((group) => groupError(group, errorCode, version)),
      version,
    );
  },
});

async function fetchGroups(
  broker: BrokerServices,
  groups: readonly OffsetFetchOfGroup['group'][],
  requireStable: boolean,
  context: RequestContext,
): Promise<GroupResponse[]> {
  const results: GroupResponse[] = [];
  const { owner } = context.connection;
  const slices = groups.length > maxConcurrentGroups ? new Slices('OffsetFetch', broker, { owner }) : null;
  let room =
    slices === null ? Infinity : Math.max(minOffsetsPerResponse, broker.limits.valueOf('coordinatorState') / offsetBytes);
  for (let start = 0; start < groups.length; start += maxConcurrentGroups) {
    if (slices?.isOver === true) await new Promise<void>(slices.next);
    const some = groups.slice(start, start + maxConcurrentGroups);
    // The response is full, so the remaining groups get a retriable error. The admin client requests only those groups again.
    if (room <= 0)
      pushAll(
        results,
        some.map((group) => groupError(group, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, context.version)),
      );
    else {
      for (const result of await Promise.all(some.map((group) => fetchAllowed(broker, { group, requireStable }, context)))) {
        results.push(result);
        for (const { partitions } of result.topics) room -= partitions.length;
      }
    }
  }
  await advanceImpliedOffsets(broker, results);
  return results;
}

/**
 * Raises the implied offsets of added partitions from 0 to the log start offset, if the leader responds. Once retention has
 * deleted a partition's first records, 0 is out of range, and the consumer would skip the remaining ones too.
 */
async function advanceImpliedOffsets(broker: BrokerServices, groups: readonly GroupResponse[]): Promise<void> {
  const implied = groups.flatMap(({ topics }) =>
    topics.flatMap(({ name, partitions }) =>
      partitions.filter(isImpliedOffset).map((result) => ({ topicName: name, partition: result.partitionIndex, result })),
    ),
  );
  if (implied.length === 0) return;
  const distinct = new Map(implied.map((one) => [leaderOffsetKey(one.topicName, one.partition), one]));
  const starts = await leaderOffsetsOf(broker, [...distinct.values()], 'start', logStartTimeoutMs);
  for (const { topicName, partition, result } of implied)
    result.committedOffset = starts.get(leaderOffsetKey(topicName, partition)) ?? 0;
}

/** Returns the offsets that a mirror compares with its source's, or that another broker has been asked for. It never forwards. */
export async function fetchOffsetsForBroker(
  broker: BrokerServices,
  request: OffsetFetchRequest,
  version: number,
): Promise<ReturnType<typeof offsetFetchResponseOf>> {
  const context = { version, clientId: '', clientHost: '' };
  const { requireStable } = request;
  const groups = await Promise.all(
    offsetFetchGroupsOf(request, version).map((group) => fetchLocally(broker, { group, requireStable }, context)),
  );
  // A consumer without a group membership resumes from these offsets. Mirrors do not set this flag.
  if (requireStable) await advanceImpliedOffsets(broker, groups);
  return { ...offsetFetchResponseOf(groups, version), isStable: requireStable };
}

/** Fetches a group's offsets. Unauthorized topics are omitted, or get an error if the client requested them by name. */
async function fetchAllowed(
  broker: BrokerServices,
  requested: OffsetFetchOfGroup,
  context: RequestContext,
): Promise<GroupResponse> {
  const { access, version } = context;
  const { group } = requested;
  if (access.isOpen) return fetchGroup(broker, requested, context);
  if (!access.allows(describeGroup, group.groupId)) return groupError(group, ErrorCode.GROUP_AUTHORIZATION_FAILED, version);
  const nameOf = (topic: { name: string; topicId: string }): string | null => topicNameOf(topic, broker);
  if (group.topics === null) {
    const response = await fetchGroup(broker, requested, context);
    const isSeen = (name: string | null): boolean => name === null || access.wouldAllow(describeTopic, name);
    return { ...response, topics: response.topics.filter((topic) => isSeen(nameOf(topic))) };
  }
  const hidden = new Set(
    group.topics.filter((topic) => {
      const name = nameOf(topic);
      return name !== null && !access.allows(describeTopic, name);
    }),
  );
  if (hidden.size === 0) return fetchGroup(broker, requested, context);
  const seen = group.topics.filter((topic) => !hidden.has(topic));
  const response = await fetchGroup(broker, { ...requested, group: { ...group, topics: seen } }, context);
  if (response.errorCode !== ErrorCode.NONE) return response;
  return { ...response, topics: [...response.topics, ...unauthorizedTopics([...hidden], ErrorCode.TOPIC_AUTHORIZATION_FAILED)] };
}

async function fetchGroup(
  broker: BrokerServices,
  requested: OffsetFetchOfGroup,
  context: RequestContext,
): Promise<GroupResponse> {
  const local = await fetchLocally(broker, requested, context);
  if (local.errorCode !== ErrorCode.NOT_COORDINATOR) return local;
  const forwarded = await maybeForwardOffsetFetch(broker, requested, context.connection);
  return isError(forwarded) ? groupError(requested.group, forwarded, context.version) : forwarded;
}

async function fetchLocally(broker: BrokerServices, requested: OffsetFetchOfGroup, context: Requester): Promise<GroupResponse> {
  // An exactly-once application resumes from stable offsets, and would repeat its output if a former coordinator returned them.
  if (requested.requireStable && broker.leadership.isNeeded && !(await isStillCoordinator(broker, requested.group.groupId)))
    return groupError(requested.group, ErrorCode.NOT_COORDINATOR, context.version);
  const shard = broker.groups.shardOf(requested.group.groupId);
  if (isError(shard)) {
    const errorCode = shard === ErrorCode.COORDINATOR_NOT_AVAILABLE ? ErrorCode.NOT_COORDINATOR : shard;
    return groupError(requested.group, errorCode, context.version);
  }
  return new Promise((resolve) => shard.offsetFetch(requested, coordinatorContext(broker, context), resolve));
}

async function isStillCoordinator(broker: BrokerServices, groupId: string): Promise<boolean> {
  const partition = broker.groups.partitionOf(groupId) ?? -1;
  const leader = broker.replicas.get(internalTopics.consumerOffsets, partition)?.leader ?? null;
  const elr = broker.image().topicByName(internalTopics.consumerOffsets)?.partitions.get(partition)?.elr ?? [];
  return leader !== null && broker.leadership.confirm([...leader.maximalIsr, ...elr]);
}

function groupError({ groupId, topics }: OffsetFetchOfGroup['group'], errorCode: ErrorCode, version: number): GroupResponse {
  if (version >= groupErrorVersion) return { groupId, topics: [], errorCode };
  return { groupId, topics: unauthorizedTopics(topics ?? [], errorCode), errorCode: ErrorCode.NONE };
}

function unauthorizedTopics(
  topics: NonNullable<OffsetFetchOfGroup['group']['topics']>,
  errorCode: ErrorCode,
): GroupResponse['topics'] {
  const failed = { committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode };
  return topics.map(({ name, topicId, partitionIndexes }) => ({
    name,
    topicId,
    partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...failed })),
  }));
}

function wantsAllOffsets({ topics, groups }: OffsetFetchRequest): boolean {
  return groups.length === 0 ? topics === null : groups.some((group) => group.topics === null);
}
