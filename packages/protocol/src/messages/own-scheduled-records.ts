/**
 * The APIs for pending records in schedule topics: ListScheduledRecords lists them, and AlterScheduledRecords delivers or drops
 * them immediately. These are Jackdaw-specific client APIs, with keys far above Kafka's.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, int8, message, nullable, ownTag, string, tagged, withDefault } from '../schema.ts';

const listKey = 20_004;
const alterKey = 20_005;

export const listScheduledRecordsRequest = message(
  { name: 'ListScheduledRecordsRequest', key: listKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Null selects all schedule topic partitions that this broker leads and the client is authorized to describe. */
    topics: nullable(array({ name: string, partitions: array(int32) })),
    /** The maximum number of records per partition. 0 asks only for `stuckReason`. */
    limit: int32,
    timeoutMs: int32,
    onlyRepeating: tagged(ownTag, boolean),
    omitsRepeating: tagged(ownTag + 1, boolean),
    /**
     * Lists the undelivered records at these offsets of a single partition, without their sizes and attempts. With a `limit` of
     * 0, it asks only for `hasCancelled`. An empty list asks for `firstPendingOffset`.
     */
    offsets: tagged(ownTag + 2, withDefault(nullable(array(int64)), null)),
  },
);
export type ListScheduledRecordsRequest = Body<typeof listScheduledRecordsRequest>;

export const listScheduledRecordsResponse = message(
  { name: 'ListScheduledRecordsResponse', key: listKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    /** The top-level error code. */
    errorCode: int16,
    errorMessage: nullable(string),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: nullable(string),
        /** The pending records, ordered by due time. */
        records: array({
          offset: int64,
          dueMs: int64,
          /** The target topic. Empty if the record is undeliverable and is waiting for a dead-letter topic. */
          target: string,
          deliverId: nullable(string),
          /** The number of the upcoming retry, or 0 in topics without retries. */
          attempt: int32,
          /** The combined size of the key, value and headers. */
          sizeInBytes: int32,
          /** The bytes of an id that is not printable text, in hexadecimal. */
          deliverIdHex: tagged(0, withDefault(nullable(string), null)),
          /** Why the record was not delivered when it was due. */
          stuckReason: tagged(1, withDefault(nullable(string), null)),
          /** A repeating record has either `cron` and `timeZone`, or `everyMs`. Its `dueMs` is the next occurrence. */
          cron: tagged(ownTag, withDefault(string, '')),
          timeZone: tagged(ownTag + 1, withDefault(string, '')),
          everyMs: tagged(ownTag + 2, withDefault(int64, 0)),
          /** Set for a cron schedule that is probably a mistake. It includes the next times. */
          warning: tagged(ownTag + 3, withDefault(nullable(string), null)),
        }),
        /** Why some due records are not being delivered. It can accompany an error. */
        stuckReason: tagged(0, withDefault(nullable(string), null)),
        /**
         * The number of all pending records, not only those listed. −1 if the request's `limit` is 0 or the broker runs an older
         * release.
         */
        pendingCount: tagged(1, withDefault(int64, -1)),
        /** How many of `pendingCount` are repeating records. */
        repeatingCount: tagged(ownTag, withDefault(int64, 0)),
        /** No earlier record is pending. −1 if none is. */
        firstPendingOffset: tagged(ownTag + 1, withDefault(int64, -1)),
        /** For each of `offsets`: 1 if that record has cancelled a pending one, 0 if not, and −1 if it is too old to know. */
        hasCancelled: tagged(ownTag + 2, withDefault(nullable(array(int8)), null)),
        /** Accompanies `firstPendingOffset` if few records are undelivered, and lists their offsets in ascending order. */
        pendingOffsets: tagged(ownTag + 3, withDefault(nullable(array(int64)), null)),
      }),
    }),
  },
);
export type ListScheduledRecordsResponse = Body<typeof listScheduledRecordsResponse>;
export type ListScheduledRecordsResponseDraft = Draft<typeof listScheduledRecordsResponse>;

export const listScheduledRecordsApi = api({ name: 'ListScheduledRecords', key: listKey }, [
  listScheduledRecordsRequest,
  listScheduledRecordsResponse,
]);

/** The actions that AlterScheduledRecords can apply to records. */
export const scheduledRecordActions = { deliver: 0, drop: 1 } as const;

export const alterScheduledRecordsRequest = message(
  { name: 'AlterScheduledRecordsRequest', key: alterKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** See `scheduledRecordActions`. */
    action: int8,
    topics: array({
      name: string,
      partitions: array({ partitionIndex: int32, offsets: array(int64) }),
    }),
    timeoutMs: int32,
  },
);
export type AlterScheduledRecordsRequest = Body<typeof alterScheduledRecordsRequest>;

export const alterScheduledRecordsResponse = message(
  { name: 'AlterScheduledRecordsResponse', key: alterKey, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: nullable(string),
        /** The requested records that are not pending. All others succeeded, unless the partition has an error. */
        refused: array({
          offset: int64,
          errorCode: int16,
          errorMessage: nullable(string),
          /** 1 if an earlier request has dropped the record, 0 if none has, and −1 if that is unknown. */
          wasDropped: tagged(ownTag, withDefault(int8, -1)),
        }),
      }),
    }),
  },
);
export type AlterScheduledRecordsResponse = Body<typeof alterScheduledRecordsResponse>;
export type AlterScheduledRecordsResponseDraft = Draft<typeof alterScheduledRecordsResponse>;

export const alterScheduledRecordsApi = api({ name: 'AlterScheduledRecords', key: alterKey }, [
  alterScheduledRecordsRequest,
  alterScheduledRecordsResponse,
]);
