/**
 * Fetch (api key 1): reads record batches from partitions. Versions 4-18, flexible from 12.
 *
 * v4 is the oldest version with transactional reads. v5 adds logStartOffset, v7 incremental fetch sessions (KIP-227), v9 the
 * leader epoch check (KIP-320), v11 rack ids (KIP-392), v12 divergence detection (KIP-595), v13 topic ids, v15 the replica
 * epoch (KIP-903), v16 node endpoints (KIP-951), v17 directory ids (KIP-853), and v18 the follower's high watermark (KIP-1166).
 *
 * Jackdaw's followers do not use this API, because they replicate over gRPC.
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
  int64Max,
  int8,
  message,
  nullable,
  ownTag,
  records,
  since,
  string,
  struct,
  tagged,
  until,
  uuid,
  withDefault,
} from '../schema.ts';

export const fetchRequest = message(
  { name: 'FetchRequest', key: 1, versions: [4, 18], flexibleFrom: 12 },
  {
    clusterId: tagged(0, since(12, nullable(string), null)),
    replicaId: until(14, int32, -1),
    replicaState: tagged(
      1,
      since(
        15,
        struct({
          replicaId: withDefault(int32, -1),
          replicaEpoch: withDefault(int64, -1),
        }),
      ),
    ),
    maxWaitMs: int32,
    minBytes: int32,
    maxBytes: withDefault(int32, int32Max),
    /** 0 (read_uncommitted) reads up to the high watermark, and 1 (read_committed) up to the last stable offset. */
    isolationLevel: withDefault(int8, 0),
    /** Session id 0 with epoch -1 requests a full fetch without a session. */
    sessionId: since(7, int32, 0),
    sessionEpoch: since(7, int32, -1),
    topics: array({
      topic: until(12, string),
      topicId: since(13, uuid),
      partitions: array({
        partition: int32,
        currentLeaderEpoch: since(9, int32, -1),
        fetchOffset: int64,
        lastFetchedEpoch: since(12, int32, -1),
        logStartOffset: since(5, int64, -1),
        partitionMaxBytes: int32,
        replicaDirectoryId: tagged(0, since(17, uuid)),
        highWatermark: tagged(1, since(18, int64, int64Max)),
      }),
    }),
    forgottenTopicsData: since(
      7,
      array({
        topic: until(12, string),
        topicId: since(13, uuid),
        partitions: array(int32),
      }),
    ),
    rackId: since(11, string, ''),
    /** A Jackdaw extension for mirrors: also return records that the topic's delay still hides from consumers. */
    withDelayed: tagged(ownTag, since(12, boolean, false)),
  },
);
export type FetchRequest = Body<typeof fetchRequest>;
export type FetchRequestDraft = Draft<typeof fetchRequest>;

export const fetchResponse = message(
  { name: 'FetchResponse', key: 1, versions: [4, 18], flexibleFrom: 12 },
  {
    throttleTimeMs: int32,
    errorCode: since(7, int16),
    sessionId: since(7, int32, 0),
    responses: array({
      topic: until(12, string),
      topicId: since(13, uuid),
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        highWatermark: int64,
        /** -1 if unknown, for example on an error. */
        lastStableOffset: withDefault(int64, -1),
        logStartOffset: since(5, int64, -1),
        divergingEpoch: tagged(
          0,
          since(
            12,
            struct({
              epoch: withDefault(int32, -1),
              endOffset: withDefault(int64, -1),
            }),
          ),
        ),
        currentLeader: tagged(
          1,
          since(
            12,
            struct({
              leaderId: withDefault(int32, -1),
              leaderEpoch: withDefault(int32, -1),
            }),
          ),
        ),
        snapshotId: tagged(
          2,
          since(
            12,
            struct({
              endOffset: withDefault(int64, -1),
              epoch: withDefault(int32, -1),
            }),
          ),
        ),
        abortedTransactions: nullable(
          array({
            producerId: int64,
            firstOffset: int64,
          }),
        ),
        /** The replica that the consumer should fetch from instead, or -1 to keep using this broker (KIP-392). */
        preferredReadReplica: since(11, int32, -1),
        records: nullable(records),
      }),
    }),
    nodeEndpoints: tagged(
      0,
      since(
        16,
        array({
          nodeId: int32,
          host: string,
          port: int32,
          rack: withDefault(nullable(string), null),
        }),
      ),
    ),
  },
);
export type FetchResponse = Body<typeof fetchResponse>;
export type FetchResponseDraft = Draft<typeof fetchResponse>;

export const fetchApi = api({ name: 'Fetch', key: 1 }, [fetchRequest, fetchResponse]);
