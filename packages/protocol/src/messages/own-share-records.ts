/**
 * DescribeShareRecords returns a share group's delivery state of a partition's records, and AlterShareRecords retries or removes
 * some of them. The partition's leader serves both. These are Jackdaw-specific client APIs, with keys far above Kafka's.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import {
  array,
  boolean,
  int16,
  int32,
  int64,
  int8,
  message,
  nullable,
  ownTag,
  string,
  tagged,
  uuid,
  withDefault,
} from '../schema.ts';

const describeKey = 20_084;
const alterKey = 20_085;

/** A state's wire value is its index. Brokers never report `dead`. */
export const shareRecordStates = ['waiting', 'running', 'backoff', 'dead', 'finished'] as const;
/**
 * How a finished record has ended. A `failed` one was rejected, or had no attempts left. A `withdrawn` one was removed before its
 * first delivery, and is reported to clients as `removed`. The wire value is the index.
 */
export const shareRecordOutcomes = ['unknown', 'completed', 'removed', 'failed', 'withdrawn'] as const;
export type ShareRecordOutcome = (typeof shareRecordOutcomes)[number];
/** What a client removes from a queue along with a range of its jobs. Each value includes the previous ones. */
export const purgeScopes = { scheduledJobs: 0, deadLetters: 1, wholeQueue: 2 } as const;
/** An action's wire value is its index. */
export const shareRecordActions = ['retry', 'remove'] as const;

export const describeShareRecordsRequest = message(
  { name: 'DescribeShareRecordsRequest', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topicId: uuid,
    partitionIndex: int32,
    fromOffset: int64,
    /** 0 asks only for `isQueue` and `isOrdered`, which any broker knows. */
    maxRanges: int32,
    /** Splits the finished ranges by their outcomes. */
    includesOutcomes: tagged(ownTag, boolean),
  },
);
export type DescribeShareRecordsRequest = Body<typeof describeShareRecordsRequest>;

export const describeShareRecordsResponse = message(
  { name: 'DescribeShareRecordsResponse', key: describeKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    isQueue: boolean,
    isOrdered: boolean,
    /** False until the group has stored a start offset in the partition. */
    hasState: boolean,
    startOffset: int64,
    /** The last stable offset. */
    endOffset: int64,
    /** Consecutive ranges, from `fromOffset` or the log start offset. There are more if the last ends before `endOffset`. */
    ranges: array({
      firstOffset: int64,
      lastOffset: int64,
      state: int8,
      attempts: int32,
      /** When a backoff ends, or −1. */
      dueMs: int64,
      /** The error of the last failed attempt. */
      error: nullable(string),
      /** See `shareRecordOutcomes`. */
      outcome: tagged(ownTag, withDefault(int8, 0)),
      /** True for a `running` record whose last attempt has failed. Its dead letter may or may not have been written. */
      isDying: tagged(ownTag + 1, boolean),
    }),
  },
);
export type DescribeShareRecordsResponse = Body<typeof describeShareRecordsResponse>;
export type DescribeShareRecordsResponseDraft = Draft<typeof describeShareRecordsResponse>;

export const describeShareRecordsApi = api({ name: 'DescribeShareRecords', key: describeKey }, [
  describeShareRecordsRequest,
  describeShareRecordsResponse,
]);

export const alterShareRecordsRequest = message(
  { name: 'AlterShareRecordsRequest', key: alterKey, versions: [0, 0], flexibleFrom: 0 },
  {
    groupId: string,
    topicId: uuid,
    partitionIndex: int32,
    action: int8,
    firstOffset: int64,
    lastOffset: int64,
    /** Checks only the ACLs and the topic's protection. */
    validateOnly: boolean,
    /** Selects the other topics of a queue whose protection forbids the removal of a range. See `purgeScopes`. */
    purgeScope: tagged(ownTag, withDefault(int8, 0)),
  },
);

export const alterShareRecordsResponse = message(
  { name: 'AlterShareRecordsResponse', key: alterKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    /** The number of records that were changed. */
    count: int64,
  },
);
export type AlterShareRecordsResponseDraft = Draft<typeof alterShareRecordsResponse>;

export const alterShareRecordsApi = api({ name: 'AlterShareRecords', key: alterKey }, [
  alterShareRecordsRequest,
  alterShareRecordsResponse,
]);
