/**
 * DescribeGroupLag v0 and DescribeLagHistory v0, which are Jackdaw-specific: the lag of the groups that this broker coordinates.
 * Groups and topics that the client may not describe are left out, also from the totals. The retention outlook reveals a
 * topic's retention settings, so it is unknown without DESCRIBE_CONFIGS on the topic.
 */
import { Slices } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { apis, ErrorCode, isError, type DescribeGroupLagResponse } from '@jackdaw/protocol';
import { unknownTrend, type Trend } from '../lag-trend.ts';
import type { MeasuredGroup } from '../measure-groups.ts';
import { countOmitted } from '../omitted-partitions.ts';
import { addLag, noLag, unknownLag, type Lag, type PartitionLag } from '../partition-lag.ts';
import { to, type AclAction } from '../../../core/security/access-guard.ts';
import { describeTopic } from '../../../api/shared/described-groups.ts';
import { defineHandler, type RequestContext } from '../../../api/dispatch/handler.ts';

type Group = DescribeGroupLagResponse['groups'][number];

type TopicTest = (topic: string) => boolean;

interface Visibility {
  readonly isCounted: TopicTest;
  /** True if the request asks for a single topic. The group's other topics then do not count as missing from the result. */
  readonly isOneTopic: boolean;
  readonly showsRetention: TopicTest;
  readonly image: MetadataImage;
}

const describeGroup = to('DESCRIBE', 'GROUP');
const describeConfigs = to('DESCRIBE_CONFIGS', 'TOPIC');

export const describeGroupLagHandler = defineHandler({
  api: apis.describeGroupLag,
  access: ({ allOf, checkedByHandler }) =>
    allOf(checkedByHandler(describeGroup), checkedByHandler(describeTopic, describeConfigs)),
  handle: async (broker, { groupId, topic }, context) => {
    const { lag } = broker.features;
    const respond = (errorCode: ErrorCode, groups: Group[] = []) => ({ throttleTimeMs: 0, errorCode, groups });
    const error = checkAccess(context, groupId, topic);
    if (error !== ErrorCode.NONE) return respond(error);
    lag.start();
    const slices = new Slices('DescribeGroupLag', broker, { owner: context.connection.owner });
    const visibility = {
      isCounted: topicFilter(context, topic),
      isOneTopic: topic !== null,
      showsRetention: topicsAllowing(context, describeConfigs),
      image: broker.image(),
    };
    if (groupId !== null) {
      const shard = broker.groups.shardOf(groupId);
      if (isError(shard)) return respond(shard);
      const measured = await lag.measure(shard, groupId, slices);
      const trend = lag.groups.get(groupId)?.trend ?? unknownTrend;
      const unknown = {
        groupId,
        hasMembers: false,
        ...unknownLag,
        ...unknownTrend,
        countedPartitions: 0,
        omittedPartitions: 0,
        mayOmitTopics: false,
        partitions: [],
      };
      const group = measured === null ? unknown : describe(measured, trend, visibility, true);
      const protectedOffsets = shard
        .protectedOffsetsOf(groupId, broker.groups.now())
        .filter((one) => visibility.isCounted(one.topic));
      return { ...respond(ErrorCode.NONE, [group]), protectedOffsets };
    }
    await lag.refresh();
    const groups: Group[] = [];
    for (const { measured, trend } of [...lag.groups.values()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (topic !== null && !measured.partitions.some((one) => one.topic === topic)) continue;
      if (context.access.wouldAllow(describeGroup, measured.id)) groups.push(describe(measured, trend, visibility, false));
    }
    return respond(ErrorCode.NONE, groups);
  },
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, groups: [] }),
});

export const describeLagHistoryHandler = defineHandler({
  api: apis.describeLagHistory,
  access: ({ allOf, checkedByHandler }) => allOf(checkedByHandler(describeGroup), checkedByHandler(describeTopic)),
  handle: async (broker, { groupId, topic, isLong }, context) => {
    const { lag } = broker.features;
    const failed = (errorCode: ErrorCode) => ({ throttleTimeMs: 0, errorCode, points: [], isAtLimit: false });
    const error = checkAccess(context, groupId, topic);
    if (error !== ErrorCode.NONE) return failed(error);
    const shard = groupId === null ? null : broker.groups.shardOf(groupId);
    if (isError(shard)) return failed(shard);
    lag.start();
    const slices = new Slices('DescribeLagHistory', broker, { owner: context.connection.owner });
    const isCounted = topicFilter(context, topic);
    const points = new Map<number, { atMs: number; lagRecords: number; lagMs: number; consumeRate: number }>();
    let isAtLimit = false;
    for (const id of groupId === null ? [...lag.groups.keys()] : [groupId]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const group = lag.groups.get(id);
      if (group === undefined || !context.access.wouldAllow(describeGroup, id)) continue;
      // Check that every counted topic has a history. A total that leaves out one of them would be too low.
      const isComplete = group.measured.partitions.every((one) => group.series.has(one.topic) || !isCounted(one.topic));
      isAtLimit ||= !isComplete && lag.isHistoryFull;
      if (!isComplete && groupId !== null) break;
      for (const [name, series] of group.series) {
        if (!isCounted(name)) continue;
        for (const { atMs, values } of lag.historyOf(series, isLong)) {
          const [lagRecords = Number.NaN, lagMs = Number.NaN, consumeRate = Number.NaN] = values;
          const point = points.get(atMs) ?? { atMs, lagRecords: 0, lagMs: 0, consumeRate: 0 };
          points.set(atMs, point);
          point.lagRecords = groupId === null ? Math.max(point.lagRecords, lagRecords) : point.lagRecords + lagRecords;
          point.lagMs = Math.max(point.lagMs, lagMs);
          point.consumeRate += consumeRate;
        }
        if (slices.isOver) await new Promise<void>(slices.next);
      }
    }
    const sorted = [...points.values()].sort((a, b) => a.atMs - b.atMs);
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, points: sorted, isAtLimit };
  },
  errorResponse: (_request, { errorCode }) => ({ throttleTimeMs: 0, errorCode, points: [], isAtLimit: false }),
});

function checkAccess({ access }: RequestContext, groupId: string | null, topic: string | null): ErrorCode {
  if (groupId !== null && !access.allows(describeGroup, groupId)) return ErrorCode.GROUP_AUTHORIZATION_FAILED;
  return topic === null || access.allows(describeTopic, topic) ? ErrorCode.NONE : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
}

/** Selects the requested topic, or all that the client may describe. */
function topicFilter(context: RequestContext, requested: string | null): TopicTest {
  return requested === null ? topicsAllowing(context, describeTopic) : (topic) => topic === requested;
}

/** Caches the last decision, because the partitions of a topic are adjacent. */
function topicsAllowing({ access }: RequestContext, action: AclAction): TopicTest {
  let last = { topic: '', isAllowed: false };
  return (topic) => {
    if (topic !== last.topic) last = { topic, isAllowed: access.wouldAllow(action, topic) };
    return last.isAllowed;
  };
}

function describe(
  group: MeasuredGroup,
  trend: Trend,
  { isCounted, isOneTopic, showsRetention, image }: Visibility,
  withPartitions: boolean,
): Group {
  const lagOf = (one: PartitionLag): Lag =>
    showsRetention(one.topic) ? one.lag(group) : { ...one.lag(group), retentionUsed: Number.NaN, expiresInMs: Number.NaN };
  const counted = group.partitions.filter(({ topic }) => isCounted(topic));
  // If the client may describe none of the group's topics, a total of zero would look like a healthy group.
  const isHidden = counted.length === 0 && group.partitions.length > 0;
  return {
    groupId: group.id,
    hasMembers: group.hasMembers,
    ...(isHidden ? unknownLag : counted.reduce((total, one) => addLag(total, lagOf(one)), noLag)),
    // The trend covers all of the group's topics. Omit it if some are left out, or it would reveal their traffic.
    ...(counted.length === group.partitions.length ? trend : unknownTrend),
    countedPartitions: counted.length,
    omittedPartitions: countOmitted(counted, image),
    mayOmitTopics: !isOneTopic && (!group.hasKnownTopics || counted.length < group.partitions.length),
    partitions: withPartitions ? counted.map((one) => ({ topic: one.topic, partition: one.partition, ...lagOf(one) })) : [],
  };
}
