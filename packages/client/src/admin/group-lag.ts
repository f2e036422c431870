/** Asks Jackdaw's group coordinators for the lag of groups and its history. Apache Kafka does not measure lag. */
import { apis, type DescribeGroupLagResponse } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, UnsupportedError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { askBrokers, type OnUnreachable } from './broker-fan-out.ts';
import { catchUpMsOf, defaultStuckAfterMs, trendOf, warningsOf, type LagTrend, type LagWarning } from './lag-assessment.ts';

/** The lag in one partition or in several. Null means unknown. */
export interface LagStatus {
  readonly lag: number | null;
  /** The age of the oldest unread record. */
  readonly lagSeconds: number | null;
  /** How long there have been unread records without progress. */
  readonly stalledSeconds: number | null;
  /** How close an unread record is to the retention limit, from 0 to 1. */
  readonly retentionUsed: number | null;
  /**
   * The time until retention deletes the oldest unread record. Null unless `retention.ms` is the retention limit that it will
   * reach first.
   */
  readonly expiresInSeconds: number | null;
  /** The records that were deleted before the group read them. */
  readonly deletedRecords: number | null;
  /** The records that the group has skipped, and that can still be replayed. */
  readonly skippedRecords: number | null;
  /** The committed records that a new owner would read again, because the replay after a live reset is not confirmed. */
  readonly pendingReplayRecords: number | null;
  /** How far committed offsets are above the ends of their partitions. */
  readonly offsetsBeyondEnd: number | null;
  readonly warnings: readonly LagWarning[];
}

export interface GroupLag extends LagStatus {
  readonly groupId: string;
  readonly trend: LagTrend | null;
  /** The change of the lag, in records per second. */
  readonly growthRate: number | null;
  /** Null unless the group is caught up or its lag is shrinking. */
  readonly catchUpSeconds: number | null;
  /** The number of partitions that the lag covers. */
  readonly countedPartitions: number;
  /** The other partitions of the same topics. They have no committed offset, and the group may or may not read them. */
  readonly omittedPartitions: number;
  /** True if the group's subscription is unknown, or includes a topic that the user may not describe. */
  readonly mayOmitTopics: boolean;
  /** Empty in a list of groups. */
  readonly partitions: readonly (TopicPartition & LagStatus)[];
  /** Present only if a single group was measured by its coordinator. */
  readonly protectedOffsets?: readonly ProtectedOffset[];
}

/** An offset that a live reset protects from stale commits. */
export interface ProtectedOffset extends TopicPartition {
  /** In the past if only an unconfirmed replay remains. */
  readonly untilMs: number;
  /** The offset at which a member would start. After a rewind, it can be below the committed offset. */
  readonly resumeOffset: number;
}

export interface LagOptions {
  /** How long a partition may go without progress before it gets a warning. */
  readonly stuckAfterMs?: number | undefined;
}

export interface LagPoint {
  readonly atMs: number;
  /** NaN means unknown. */
  readonly lagRecords: number;
  readonly lagMs: number;
  readonly consumeRate: number;
}

/**
 * Lag requests use their own connection, because a coordinator that waits for a partition leader must not hold up the client's
 * other requests.
 */
const callOptions = { lane: 'group-lag', timeoutMs: 10_000 };

/** Measures one group now, with the lag of each partition. */
export async function describeGroupLag(cluster: Cluster, groupId: string, options: LagOptions = {}): Promise<GroupLag | null> {
  const body = await callCoordinator(cluster, groupId, (nodeId) =>
    cluster.callNode(nodeId, apis.describeGroupLag, { groupId, topic: null }, callOptions),
  );
  const group = body?.groups[0];
  if (body === null || group === undefined) return null;
  return { ...groupLagOf(group, options), protectedOffsets: body.protectedOffsets };
}

/** Returns the lag of all groups by id. With `topic`, only that topic counts. The groups of unreachable brokers are missing. */
export async function listGroupLags(
  cluster: Cluster,
  { topic = null, ...options }: LagOptions & { readonly topic?: string | null } = {},
): Promise<ReadonlyMap<string, GroupLag> | null> {
  const bodies = await callAll(
    cluster,
    (nodeId) => cluster.callNode(nodeId, apis.describeGroupLag, { groupId: null, topic }, callOptions),
    () => undefined,
  );
  return bodies && new Map(bodies.flatMap(({ groups }) => groups.map((group) => [group.groupId, groupLagOf(group, options)])));
}

/** Returns the last six hours if `isLong`, and otherwise the last 30 minutes. */
export async function groupLagHistory(cluster: Cluster, groupId: string, isLong: boolean): Promise<readonly LagPoint[] | null> {
  const body = await callCoordinator(cluster, groupId, (nodeId) =>
    cluster.callNode(nodeId, apis.describeLagHistory, { groupId, topic: null, isLong }, callOptions),
  );
  return body?.points ?? null;
}

interface BrokerLagHistory {
  readonly nodeId: number;
  readonly points: readonly LagPoint[];
  /** True if a group is missing from the points because the broker has no room for its history. */
  readonly isAtLimit: boolean;
}

/** Returns the history of the highest lag on a topic, from each broker that responds. */
export async function topicLagHistories(
  cluster: Cluster,
  topic: string,
  isLong: boolean,
  onSilent: OnUnreachable,
): Promise<BrokerLagHistory[] | null> {
  const request = { groupId: null, topic, isLong };
  const bodies = await callAll(
    cluster,
    async (nodeId) => ({ ...(await cluster.callNode(nodeId, apis.describeLagHistory, request, callOptions)), nodeId }),
    onSilent,
  );
  return bodies?.map(({ nodeId, points, isAtLimit }) => ({ nodeId, points, isAtLimit })) ?? null;
}

type Call<Body> = (nodeId: number) => Promise<Body>;

function callCoordinator<Body extends { errorCode: number }>(
  cluster: Cluster,
  groupId: string,
  call: Call<Body>,
): Promise<Body | null> {
  const attempt = async (): Promise<Body> => {
    try {
      return await checked(call(await cluster.coordinatorOf('group', groupId)));
    } catch (error) {
      if (!(error instanceof UnsupportedError)) cluster.forgetCoordinator('group', groupId);
      throw error;
    }
  };
  return unlessUnsupported(cluster.retrying(attempt, { what: `measure the lag of group ${groupId}` }));
}

async function callAll<Body extends { errorCode: number }>(
  cluster: Cluster,
  call: Call<Body>,
  onSilent: OnUnreachable,
): Promise<Body[] | null> {
  await cluster.fetchMetadata([]);
  const ask = (nodeId: number): Promise<Body> => checked(call(nodeId));
  const bodies = await unlessUnsupported(
    askBrokers(cluster, [...cluster.brokers.keys()], { ask, what: 'get the lag', onSilent }),
  );
  return bodies && [...bodies.values()];
}

async function checked<Body extends { errorCode: number }>(response: Promise<Body>): Promise<Body> {
  const body = await response;
  expectSuccess(body.errorCode);
  return body;
}

function unlessUnsupported<T>(result: Promise<T>): Promise<T | null> {
  return result.catch((error: unknown) => {
    if (error instanceof UnsupportedError) return null;
    throw error;
  });
}

type MeasuredGroup = DescribeGroupLagResponse['groups'][number];

function groupLagOf(group: MeasuredGroup, { stuckAfterMs = defaultStuckAfterMs }: LagOptions): GroupLag {
  const statusOf = (lag: Omit<MeasuredGroup['partitions'][number], 'topic' | 'partition'>): LagStatus => ({
    lag: known(lag.lagRecords),
    lagSeconds: known(lag.lagMs / 1_000),
    stalledSeconds: known(lag.stalledMs / 1_000),
    retentionUsed: known(lag.retentionUsed),
    expiresInSeconds: known(lag.expiresInMs / 1_000),
    deletedRecords: known(lag.deletedRecords),
    skippedRecords: lag.skippedRecords >= 0 ? lag.skippedRecords : null,
    pendingReplayRecords: lag.pendingReplayRecords >= 0 ? lag.pendingReplayRecords : null,
    offsetsBeyondEnd: known(lag.offsetsBeyondEnd),
    warnings: warningsOf(lag, group.hasMembers, stuckAfterMs),
  });
  return {
    groupId: group.groupId,
    ...statusOf(group),
    trend: trendOf(group),
    growthRate: known(group.growthRate),
    catchUpSeconds: known(catchUpMsOf(group) / 1_000),
    countedPartitions: group.countedPartitions,
    omittedPartitions: group.omittedPartitions,
    mayOmitTopics: group.mayOmitTopics,
    partitions: group.partitions.map((one) => ({ topic: one.topic, partition: one.partition, ...statusOf(one) })),
  };
}

function known(value: number): number | null {
  return Number.isFinite(value) ? value : null;
}
