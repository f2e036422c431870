/**
 * OffsetFetch (api key 9): returns groups' committed offsets. Versions 0-10, flexible from 6.
 *
 * v2 adds a group-level error code and accepts null for all topics, v5 returns leader epochs, v7 adds requireStable for pending
 * transactions (KIP-447), v8 batches multiple groups, v9 adds the member id and epoch (KIP-848), and v10 identifies topics by
 * id. Kafka removed v0 in 4.0.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import {
  array,
  between,
  boolean,
  int16,
  int32,
  int64,
  message,
  nullable,
  ownTag,
  tagged,
  since,
  string,
  until,
  uuid,
  withDefault,
} from '../schema.ts';

export const offsetFetchRequest = message(
  { name: 'OffsetFetchRequest', key: 9, versions: [0, 10], flexibleFrom: 6 },
  {
    groupId: until(7, string),
    topics: until(
      7,
      nullable(
        array({
          name: string,
          partitionIndexes: array(int32),
        }),
        2,
      ),
    ),
    groups: since(
      8,
      array({
        groupId: string,
        memberId: since(9, nullable(string), null),
        memberEpoch: since(9, int32, -1),
        topics: nullable(
          array({
            name: until(9, string),
            topicId: since(10, uuid),
            partitionIndexes: array(int32),
          }),
        ),
      }),
    ),
    requireStable: since(7, boolean, false),
  },
);
export type OffsetFetchRequest = Body<typeof offsetFetchRequest>;

export const offsetFetchResponse = message(
  { name: 'OffsetFetchResponse', key: 9, versions: [0, 10], flexibleFrom: 6 },
  {
    throttleTimeMs: since(3, int32),
    topics: until(
      7,
      array({
        name: string,
        partitions: array({
          partitionIndex: int32,
          committedOffset: int64,
          committedLeaderEpoch: since(5, int32, -1),
          metadata: nullable(string),
          errorCode: int16,
        }),
      }),
    ),
    errorCode: between([2, 7], int16, 0),
    groups: since(
      8,
      array({
        groupId: string,
        topics: array({
          name: until(9, string),
          topicId: since(10, uuid),
          partitions: array({
            partitionIndex: int32,
            committedOffset: int64,
            committedLeaderEpoch: withDefault(int32, -1),
            metadata: nullable(string),
            errorCode: int16,
          }),
        }),
        errorCode: withDefault(int16, 0),
      }),
    ),
    /** A Jackdaw extension between brokers: the coordinator has applied `requireStable`. Only a 0.8.0 broker reads it. */
    isStable: tagged(ownTag, since(10, boolean, false)),
  },
);
export type OffsetFetchResponse = Body<typeof offsetFetchResponse>;

export const offsetFetchApi = api({ name: 'OffsetFetch', key: 9 }, [offsetFetchRequest, offsetFetchResponse]);
