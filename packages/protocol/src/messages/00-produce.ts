/**
 * Produce (api key 0): appends record batches to partitions. Versions 3-13, flexible from 9.
 *
 * v3 is the oldest version with message format v2 and the transactional id. v0-2 are advertised to work around a librdkafka bug
 * (KAFKA-18659), but rejected. v5 returns logStartOffset, v7 allows zstd, v8 returns recordErrors (KIP-467), v10 returns the
 * new leader (KIP-951), v12 implicitly adds partitions to the transaction (KIP-890), and v13 identifies topics by id.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import {
  array,
  int16,
  int32,
  int64,
  message,
  nullable,
  records,
  since,
  string,
  struct,
  tagged,
  until,
  uuid,
  withDefault,
} from '../schema.ts';

export const produceRequest = message(
  { name: 'ProduceRequest', key: 0, versions: [3, 13], flexibleFrom: 9 },
  {
    transactionalId: withDefault(nullable(string), null),
    /** 0 requires no acknowledgement, 1 the leader's, and -1 that of all in-sync replicas. */
    acks: int16,
    timeoutMs: int32,
    topicData: array({
      name: until(12, string),
      topicId: since(13, uuid),
      partitionData: array({
        index: int32,
        records: nullable(records),
      }),
    }),
  },
);
export type ProduceRequest = Body<typeof produceRequest>;
export type ProduceRequestDraft = Draft<typeof produceRequest>;

export const produceResponse = message(
  { name: 'ProduceResponse', key: 0, versions: [3, 13], flexibleFrom: 9 },
  {
    responses: array({
      name: until(12, string),
      topicId: since(13, uuid),
      partitionResponses: array({
        index: int32,
        errorCode: int16,
        baseOffset: int64,
        /** -1 unless the topic uses LogAppendTime. */
        logAppendTimeMs: withDefault(int64, -1),
        logStartOffset: since(5, int64, -1),
        recordErrors: since(
          8,
          array({
            batchIndex: int32,
            batchIndexErrorMessage: withDefault(nullable(string), null),
          }),
        ),
        errorMessage: since(8, nullable(string), null),
        currentLeader: tagged(
          0,
          since(
            10,
            struct({
              leaderId: withDefault(int32, -1),
              leaderEpoch: withDefault(int32, -1),
            }),
          ),
        ),
      }),
    }),
    throttleTimeMs: withDefault(int32, 0),
    /** The endpoints of the brokers referenced by `currentLeader`. */
    nodeEndpoints: tagged(
      0,
      since(
        10,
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
export type ProduceResponse = Body<typeof produceResponse>;
export type ProduceResponseDraft = Draft<typeof produceResponse>;

export const produceApi = api({ name: 'Produce', key: 0 }, [produceRequest, produceResponse], {
  // Like Kafka, advertise v0-2 but reject them. Without them, librdkafka assumes that compression is unsupported (KAFKA-18659).
  advertisedMinVersion: 0,
});
