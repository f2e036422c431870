/**
 * Jackdaw-specific APIs for the lag of consumer groups and share groups. Clients send DescribeGroupLag and DescribeLagHistory to
 * group coordinators. A coordinator gets its data from other brokers with MeasureOffsets and ReadSharePositions, and
 * partition leaders send it ReportOffsetJumps.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import {
  array,
  boolean,
  float64,
  int16,
  int32,
  int64,
  message,
  nullable,
  ownTag,
  string,
  tagged,
  uuid,
  withDefault,
} from '../schema.ts';

const describeKey = 20_013;
const historyKey = 20_014;
export const measureOffsetsKey = 20_015;
export const readSharePositionsKey = 20_016;
export const reportOffsetJumpsKey = 20_018;

/** The lag in one partition, or in all of a group's partitions. NaN means unknown. */
const lagFields = {
  lagRecords: float64,
  /** The age of the oldest unread record. */
  lagMs: float64,
  /** How long the group has had unread records without making progress. */
  stalledMs: float64,
  /** How close the oldest unread record is to the topic's retention limit. At 1 it can be deleted. */
  retentionUsed: float64,
  /**
   * The time until `retention.ms` expires the oldest unread record. NaN unless `retention.ms` will delete it sooner than
   * `retention.bytes`.
   */
  expiresInMs: float64,
  /** The records between the committed offset and the log start offset. */
  deletedRecords: float64,
  /** How far the committed offset is above the end of the partition. */
  offsetsBeyondEnd: float64,
  /** The part of `stalledMs` since the consumer last worked on a backlog in another partition. */
  blockedMs: tagged(ownTag, withDefault(float64, -1)),
  /** The records that the group has skipped and the partition still has. −1 if the broker does not track them. */
  skippedRecords: tagged(ownTag + 1, withDefault(float64, -1)),
  /** The committed records that a new owner would read again after a live reset. −1 if the broker does not report them. */
  pendingReplayRecords: tagged(ownTag + 2, withDefault(float64, -1)),
};

export const describeGroupLagRequest = message(
  { name: 'DescribeGroupLagRequest', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null requests the totals of all groups that the broker coordinates. */
    groupId: nullable(string),
    /** If set, only this topic counts. */
    topic: nullable(string),
  },
);

export const describeGroupLagResponse = message(
  { name: 'DescribeGroupLagResponse', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    groups: array({
      groupId: string,
      hasMembers: boolean,
      ...lagFields,
      /** The recent change of the lag, in records per second. */
      growthRate: float64,
      /** The records per second that the group finished during the last `trendWindowMs`. */
      consumeRate: float64,
      /** The period over which `growthRate` and `consumeRate` were measured. */
      trendWindowMs: float64,
      /** The number of partitions that the totals cover. */
      countedPartitions: int32,
      /**
       * The number of partitions of the same topics that the totals leave out, because the group has neither a committed offset
       * nor a subscription for them.
       */
      omittedPartitions: int32,
      /** True if the group's subscription is unknown, or includes a topic that the client may not describe. */
      mayOmitTopics: boolean,
      /** Empty unless the request names the group. */
      partitions: array({ topic: string, partition: int32, ...lagFields }),
    }),
    /** The named group's offsets that a live reset protects, with the offset at which a member would start. */
    protectedOffsets: tagged(ownTag, array({ topic: string, partition: int32, untilMs: int64, resumeOffset: int64 })),
  },
);
export type DescribeGroupLagResponse = Body<typeof describeGroupLagResponse>;

export const describeGroupLagApi = api({ name: 'DescribeGroupLag', key: describeKey }, [
  describeGroupLagRequest,
  describeGroupLagResponse,
]);

export const describeLagHistoryRequest = message(
  { name: 'DescribeLagHistoryRequest', key: historyKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null requests the highest lag among the groups that the broker coordinates. */
    groupId: nullable(string),
    /** If set, only this topic counts. */
    topic: nullable(string),
    /** True for the last six hours, and false for the last 30 minutes. */
    isLong: boolean,
  },
);

export const describeLagHistoryResponse = message(
  { name: 'DescribeLagHistoryResponse', key: historyKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    /** Oldest first, without the steps that have no sample. NaN means unknown. */
    points: array({ atMs: int64, lagRecords: float64, lagMs: float64, consumeRate: float64 }),
    /** True if a group is missing from the points because the broker has no room for its history. */
    isAtLimit: boolean,
  },
);

export const describeLagHistoryApi = api({ name: 'DescribeLagHistory', key: historyKey }, [
  describeLagHistoryRequest,
  describeLagHistoryResponse,
]);

export const measureOffsetsRequest = message(
  { name: 'MeasureOffsetsRequest', key: measureOffsetsKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Whether the leader may read from disk to find a record's timestamp. */
    readsDisk: boolean,
    positions: array({ topic: string, partition: int32, offset: int64 }),
  },
);
export type MeasureOffsetsRequest = Body<typeof measureOffsetsRequest>;

/** The special values of `timestampMs` in a MeasureOffsets response, used when no timestamp is available. */
export const unreadTimestamps = { missing: -1, noRecord: -2, notInMemory: -3 } as const;

export const measureOffsetsResponse = message(
  { name: 'MeasureOffsetsResponse', key: measureOffsetsKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** In the order of the request's positions. */
    results: array({
      errorCode: int16,
      startOffset: int64,
      endOffset: int64,
      /** The timestamp of the first record at or after the offset plus the delivery delay, or one of `unreadTimestamps`. */
      timestampMs: int64,
      retentionUsed: float64,
      /**
       * The time until `retention.ms` expires the record. −1 unless `retention.ms` will delete it sooner than `retention.bytes`.
       */
      expiresInMs: int64,
      /** Whether the topic is a job queue, and a worker holds one of the partition's jobs. */
      hasRunningJob: tagged(ownTag, boolean),
    }),
  },
);
export type MeasureOffsetsResponse = Body<typeof measureOffsetsResponse>;

export const readSharePositionsRequest = message(
  { name: 'ReadSharePositionsRequest', key: readSharePositionsKey, versions: [0, 0], flexibleFrom: 0 },
  { groupIds: array(string) },
);

export const readSharePositionsResponse = message(
  { name: 'ReadSharePositionsResponse', key: readSharePositionsKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /**
     * The share partitions whose state the broker stores. `group` is an index into the request's `groupIds`, and `startOffset` is
     * the first unfinished record.
     */
    positions: array({ group: int32, topicId: string, partition: int32, startOffset: int64, deliveryCompleteCount: int32 }),
  },
);
export type ReadSharePositionsResponse = Body<typeof readSharePositionsResponse>;

export const reportOffsetJumpsRequest = message(
  { name: 'ReportOffsetJumpsRequest', key: reportOffsetJumpsKey, versions: [0, 0], flexibleFrom: 0 },
  {
    clientId: string,
    clientHost: string,
    /** Where the client has continued after its position was deleted. */
    jumps: array({
      topicId: uuid,
      partition: int32,
      fromOffset: int64,
      toOffset: int64,
      /** True if `toOffset` was above the log start offset. */
      isSkip: boolean,
    }),
  },
);
export type OffsetJumpReport = Body<typeof reportOffsetJumpsRequest>;
export type OffsetJump = OffsetJumpReport['jumps'][number];

export const reportOffsetJumpsResponse = message(
  { name: 'ReportOffsetJumpsResponse', key: reportOffsetJumpsKey, versions: [0, 0], flexibleFrom: 0 },
  { errorCode: int16 },
);
