/**
 * ShareFetch (api key 78): acquires records for a share group member, and acknowledges earlier ones. Versions 1-2, flexible.
 *
 * v2 adds the acquire mode (KIP-1206) and acknowledgements that renew a lock (KIP-1222). v0 was Kafka 4.0's early access
 * version.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import {
  array,
  boolean,
  int16,
  int32,
  int32Max,
  int64,
  int8,
  message,
  nullable,
  ownTag,
  records,
  since,
  string,
  struct,
  tagged,
  uuid,
  withDefault,
} from '../schema.ts';

/** How the attempt before a delivery ended. A leader reports it to members that isolate crashes, from the third attempt on. */
export const previousAttempts = {
  unknown: 0,
  /** The member reported an error, or postponed the record. */
  reported: 1,
  /** The member crashed, lost its lock or was closed. */
  interrupted: 2,
  /** The record's last attempt was interrupted while it did not run alone, so this delivery repeats that attempt. */
  excused: 3,
} as const;

export const shareFetchRequest = message(
  { name: 'ShareFetchRequest', key: 78, versions: [1, 2], flexibleFrom: 1 },
  {
    groupId: withDefault(nullable(string), null),
    memberId: nullable(string),
    /** 0 opens a share session and -1 closes it. Each request in between increments the epoch. */
    shareSessionEpoch: int32,
    maxWaitMs: int32,
    minBytes: int32,
    maxBytes: withDefault(int32, int32Max),
    /** A soft limit: the broker may exceed it to keep batches whole. */
    maxRecords: int32,
    /** The preferred number of records per batch of acquired records. */
    batchSize: int32,
    /** 0 acquires whole batches, and 1 never exceeds `maxRecords`. */
    shareAcquireMode: since(2, int8, 0),
    isRenewAck: since(2, boolean, false),
    topics: array({
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        acknowledgementBatches: array({
          firstOffset: int64,
          lastOffset: int64,
          /** One type per offset, or a single one for the whole range: 0 gap, 1 accept, 2 release, 3 reject, 4 renew. */
          acknowledgeTypes: array(int8),
        }),
      }),
    }),
    forgottenTopicsData: array({
      topicId: uuid,
      partitions: array(int32),
    }),
    /** True if a new leader should wait for this member to check in with UpdateShareLocks before it delivers records. */
    keepsLocks: tagged(ownTag, withDefault(boolean, false)),
    /** True to acquire nothing. The response comes when records are available, and lists their partitions. */
    isWaitOnly: tagged(ownTag + 1, withDefault(boolean, false)),
    /** True if the member can run a record alone, and says so in UpdateShareLocks. */
    isolatesCrashes: tagged(ownTag + 2, withDefault(boolean, false)),
  },
);
export type ShareFetchRequest = Body<typeof shareFetchRequest>;
export type ShareFetchRequestDraft = Draft<typeof shareFetchRequest>;

export const shareFetchResponse = message(
  { name: 'ShareFetchResponse', key: 78, versions: [1, 2], flexibleFrom: 1 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    /** The duration of the lock on the acquired records. */
    acquisitionLockTimeoutMs: int32,
    responses: array({
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: withDefault(nullable(string), null),
        acknowledgeErrorCode: int16,
        acknowledgeErrorMessage: withDefault(nullable(string), null),
        currentLeader: struct({
          leaderId: int32,
          leaderEpoch: int32,
        }),
        records,
        acquiredRecords: array({
          firstOffset: int64,
          lastOffset: int64,
          deliveryCount: int16,
          /** How many of the deliveries do not count as attempts. */
          postponements: tagged(ownTag, withDefault(int16, 0)),
          /** One of `previousAttempts`. */
          previousAttempt: tagged(ownTag + 1, withDefault(int8, 0)),
        }),
      }),
    }),
    /** The endpoints of the brokers referenced by `currentLeader`. */
    nodeEndpoints: array({
      nodeId: int32,
      host: string,
      port: int32,
      rack: withDefault(nullable(string), null),
    }),
  },
);
export type ShareFetchResponse = Body<typeof shareFetchResponse>;
export type ShareFetchResponseDraft = Draft<typeof shareFetchResponse>;

export const shareFetchApi = api({ name: 'ShareFetch', key: 78 }, [shareFetchRequest, shareFetchResponse]);
