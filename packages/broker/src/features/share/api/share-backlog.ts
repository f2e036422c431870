/**
 * DescribeShareBacklog v0, which is Jackdaw-specific: counts a share group's unfinished and acquired records in partitions that
 * this broker leads. The group need not exist yet. Nothing is loaded or stored, so the request does not fix a start offset.
 */
import { Slices } from '@jackdaw/base';
import { coordinatorTopics } from '@jackdaw/metadata';
import { apis, ErrorCode, isError, type DescribeShareBacklogResponseDraft } from '@jackdaw/protocol';
import { recordState } from '@jackdaw/share';
import { hasShareGroups } from '../../../core/groups/share-groups.ts';
import { findLeaderPartition, findTopic, type LeaderPartition } from '../../../core/replica/topic-lookup.ts';
import { to } from '../../../core/security/access-guard.ts';
import { shareLagOf, type SharePosition } from '../share-lag.ts';
import { startOffsetOf } from '../start-offset.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import { describeTopic } from '../../../api/shared/described-groups.ts';
import { defineHandler } from '../../../api/dispatch/handler.ts';

type Topic = DescribeShareBacklogResponseDraft['topics'][number];
type Counts = Omit<Topic['partitions'][number], 'partitionIndex'>;

const notFetched = { errorCode: ErrorCode.NONE, startOffset: -1, deliveryCompleteCount: 0 };

export const describeShareBacklogHandler = defineHandler({
  api: apis.describeShareBacklog,
  access: ({ allOf, requires, checkedByHandler }) =>
    allOf(
      requires(to('DESCRIBE', 'GROUP'), ({ groupId }) => groupId),
      checkedByHandler(describeTopic),
    ),
  handle: async (broker, { groupId, topics: requested }, { access, connection }) => {
    if (!hasShareGroups(broker.image())) return errorResponse(ErrorCode.UNSUPPORTED_VERSION);
    const slices = new Slices('DescribeShareBacklog', broker, { owner: connection.owner });
    const topics: Topic[] = [];
    for (const [name, indexes] of new Map(requested.map((topic) => [topic.name, [...new Set(topic.partitions)]]))) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (connection.isClosed) break;
      const counts = access.allows(describeTopic, name)
        ? await countTopic(broker, groupId, { name, indexes, slices })
        : indexes.map(() => failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED));
      topics.push({ name, partitions: counts.map((one, i) => ({ partitionIndex: indexes[i] ?? -1, ...one })) });
    }
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, topics };
  },
  errorResponse: (_request, { errorCode }) => errorResponse(errorCode),
});

function errorResponse(errorCode: ErrorCode): DescribeShareBacklogResponseDraft {
  return { throttleTimeMs: 0, errorCode, topics: [] };
}

async function countTopic(
  broker: BrokerServices,
  groupId: string,
  { name, indexes, slices }: { readonly name: string; readonly indexes: readonly number[]; readonly slices: Slices },
): Promise<Counts[]> {
  const topic = findTopic(broker.image(), { name, id: '' });
  if (isError(topic)) return indexes.map(() => failed(topic));
  const led = indexes.filter((partition) => !isError(findLeaderPartition(broker, topic, partition)));
  const keys = led.map((partition) => ({ topicId: topic.id, partition }));
  // Without the state topic, no group has fetched yet. A request to the coordinator would create that topic and wait for it.
  const hasState = broker.image().topicByName(coordinatorTopics.share.name) !== null;
  const summaries = hasState ? await broker.shareStateClient.summarize(groupId, keys) : keys.map(() => notFetched);
  const summaryOf = new Map(led.map((partition, i) => [partition, summaries[i]]));
  const counts: Counts[] = [];
  for (const partition of indexes) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const leaderPartition = findLeaderPartition(broker, topic, partition);
    const summary = summaryOf.get(partition) ?? ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (isError(leaderPartition)) counts.push(failed(leaderPartition));
    else if (isError(summary)) counts.push(failed(summary));
    else if (summary.errorCode !== ErrorCode.NONE) counts.push(failed(summary.errorCode));
    else counts.push(await countPartition(broker, { groupId, topicId: topic.id }, leaderPartition, summary));
  }
  return counts;
}

async function countPartition(
  { features: { shares }, clock, timestampSearches }: BrokerServices,
  { groupId, topicId }: { readonly groupId: string; readonly topicId: string },
  leaderPartition: LeaderPartition,
  stored: SharePosition,
): Promise<Counts> {
  const { replica, leader } = leaderPartition;
  const { autoOffsetReset } = shares.partitions.configOf(groupId);
  const startOffset =
    stored.startOffset >= 0
      ? stored.startOffset
      : await startOffsetOf(leaderPartition, autoOffsetReset, clock, timestampSearches);
  if (typeof startOffset !== 'number') return failed(startOffset.errorCode);
  const lag = shareLagOf({ startOffset, deliveryCompleteCount: stored.deliveryCompleteCount }, replica.bounds);
  if (lag === null || !leader.isHighWatermarkReady) return failed(ErrorCode.OFFSET_NOT_AVAILABLE);
  // Locks exist only in memory, so a share partition that is not loaded has no acquired records.
  const runs = shares.partitions.get(groupId, { topicId, partition: replica.partition })?.state?.runs ?? [];
  const acquired = runs.reduce(
    (sum, run) => sum + (run.state === recordState.acquired ? run.lastOffset - run.firstOffset + 1 : 0),
    0,
  );
  return { errorCode: ErrorCode.NONE, lag, acquired: Math.min(acquired, lag) };
}

function failed(errorCode: number): Counts {
  return { errorCode, lag: -1, acquired: -1 };
}
