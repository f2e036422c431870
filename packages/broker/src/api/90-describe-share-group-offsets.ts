/**
 * DescribeShareGroupOffsets v0–1: returns the start offsets of share groups and, from v1, their lag.
 *
 * As in Kafka, the start offset is −1 if the group has no state for the partition or the state could not be read.
 */
import { pushAll, Slices } from '@jackdaw/base';
import { apis, ErrorCode, errorName, authorizationErrorFor, isError, zeroUuid } from '@jackdaw/protocol';
import type { DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponseDraft } from '@jackdaw/protocol';
import { hasShareGroups } from '../core/groups/share-groups.ts';
import { to } from '../core/security/access-guard.ts';
import { naming } from './dispatch/access-rules.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { describeTopic } from './shared/described-groups.ts';
import { leaderOffsetsOf, leaderOffsetKey } from './shared/leader-offsets.ts';
import { coordinatorContext, withoutRepeatedListings } from './shared/group-requests.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';

type RequestedGroup = DescribeShareGroupOffsetsRequest['groups'][number];
type Group = DescribeShareGroupOffsetsResponseDraft['groups'][number];
type Topic = Group['topics'][number];
type Partition = Topic['partitions'][number];

/** Each group requires requests to share coordinators and partition leaders. */
const maxConcurrentGroups = 64;

export const describeShareGroupOffsetsHandler = defineHandler({
  api: apis.describeShareGroupOffsets,
  access: ({ allOf, requiresOfEach, checkedByHandler }) =>
    allOf(
      requiresOfEach(
        'groups',
        'groups',
        naming(to('DESCRIBE', 'GROUP'), ({ groupId }) => groupId),
      ),
      checkedByHandler(describeTopic),
    ),
  cost: { pool: 'listings' },
  handle: async (broker, request, context) => {
    const requested = withoutRepeatedListings(request.groups);
    const slices = new Slices('DescribeShareGroupOffsets', broker, { owner: context.connection.owner });
    const groups: Group[] = [];
    for (let start = 0; start < requested.length && !context.connection.isClosed; start += maxConcurrentGroups) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const some = requested.slice(start, start + maxConcurrentGroups);
      pushAll(groups, await Promise.all(some.map((group) => describeGroup(broker, group, context))));
    }
    return { throttleTimeMs: 0, groups };
  },
  errorResponse: ({ groups }, { errorCode }) => ({
    throttleTimeMs: 0,
    groups: groups.map(({ groupId }) => groupError(groupId, errorCode)),
  }),
});

function groupError(groupId: string, errorCode: ErrorCode): Group {
  return { groupId, topics: [], errorCode, errorMessage: errorName(errorCode) };
}

async function describeGroup(broker: BrokerServices, requested: RequestedGroup, context: RequestContext): Promise<Group> {
  const { groupId } = requested;
  if (!hasShareGroups(broker.image())) return groupError(groupId, ErrorCode.UNSUPPORTED_VERSION);
  const requestedTopics = requested.topics ?? allTopics(broker, groupId, context);
  if (isError(requestedTopics)) return groupError(groupId, requestedTopics);
  const mayDescribe = ({ topicName }: { readonly topicName: string }): boolean => context.access.allows(describeTopic, topicName);
  const known = await describeTopics(broker, groupId, requestedTopics.filter(mayDescribe));
  // Unauthorized topics are reported only if the client requested them by name.
  const hidden = requested.topics === null ? [] : requestedTopics.filter((topic) => !mayDescribe(topic)).map(unauthorizedTopic);
  return { groupId, topics: [...known, ...hidden], errorCode: ErrorCode.NONE };
}

interface RequestedTopic {
  readonly topicName: string;
  readonly partitions: readonly number[];
}

function allTopics(broker: BrokerServices, groupId: string, context: RequestContext): RequestedTopic[] | ErrorCode {
  const shard = broker.groups.shardOf(groupId);
  const partitions = isError(shard) ? shard : shard.sharePartitions(groupId, coordinatorContext(broker, context));
  if (isError(partitions)) return partitions;
  return [...partitions].flatMap(([topicId, ofTopic]) => {
    const topicName = broker.image().topicsById.get(topicId)?.name;
    return topicName === undefined ? [] : [{ topicName, partitions: [...ofTopic] }];
  });
}

function unauthorizedTopic({ topicName, partitions }: RequestedTopic): Topic {
  const { errorCode, errorMessage } = authorizationErrorFor(describeTopic.resourceType);
  const nothing = { startOffset: -1, leaderEpoch: 0, errorCode, errorMessage };
  return { topicName, topicId: zeroUuid, partitions: partitions.map((partitionIndex) => ({ partitionIndex, ...nothing })) };
}

async function describeTopics(
  broker: BrokerServices,
  groupId: string,
  requestedTopics: readonly RequestedTopic[],
): Promise<Topic[]> {
  const ids = broker.image().topicIdsByName;
  const partitions = requestedTopics.flatMap(({ topicName, partitions: ofTopic }) => {
    const topic = broker.image().topicByName(topicName);
    if (topic === null) return [];
    // Only partitions that exist can have state, so only those are worth a request to a share coordinator.
    const existing = [...new Set(ofTopic)].filter((partition) => topic.partitions.has(partition));
    return existing.map((partition) => ({ topicId: topic.id, topicName, partition }));
  });
  const summaries = await broker.shareStateClient.summarize(groupId, partitions);
  const begun = partitions.filter((_, i) => {
    const summary = summaries[i];
    return typeof summary === 'object' && summary.startOffset !== -1 && summary.deliveryCompleteCount !== -1;
  });
  const ends = await leaderOffsetsOf(broker, begun, 'end');
  const described = new Map<string, Partition>();
  for (const [i, { topicName, partition: partitionIndex }] of partitions.entries()) {
    const summary = summaries[i];
    const isKnown = typeof summary === 'object' && summary.errorCode === ErrorCode.NONE;
    const { startOffset, leaderEpoch, deliveryCompleteCount } = isKnown
      ? summary
      : { startOffset: -1, leaderEpoch: 0, deliveryCompleteCount: -1 };
    const key = leaderOffsetKey(topicName, partitionIndex);
    const end = ends.get(key);
    const lag = end === undefined ? -1 : end - startOffset - deliveryCompleteCount;
    described.set(key, { partitionIndex, startOffset, leaderEpoch, lag, errorCode: ErrorCode.NONE });
  }
  return requestedTopics.map(({ topicName, partitions: ofTopic }) => ({
    topicName,
    topicId: ids.get(topicName) ?? zeroUuid,
    partitions: ofTopic.map((partitionIndex) => {
      const unknown = { partitionIndex, startOffset: -1, leaderEpoch: 0, errorCode: ErrorCode.NONE };
      return described.get(leaderOffsetKey(topicName, partitionIndex)) ?? unknown;
    }),
  }));
}
