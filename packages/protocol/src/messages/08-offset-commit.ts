/**
 * OffsetCommit (api key 8): commits a group's offsets. Versions 0-10, flexible from 8.
 *
 * v1 adds the member id. Only v1 has a commit timestamp, and only v2-4 have a retention time. v6 adds the leader epoch of the
 * last consumed record, and v7 static members (KIP-345). v9 is the first version for KIP-848 consumer groups, where the
 * generation field holds the member epoch. v10 identifies topics by id. Kafka removed v0 and v1 in 4.0.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, between, int16, int32, int64, message, nullable, since, string, until, uuid } from '../schema.ts';

export const offsetCommitRequest = message(
  { name: 'OffsetCommitRequest', key: 8, versions: [0, 10], flexibleFrom: 8 },
  {
    groupId: string,
    /** -1 for a commit from a consumer that does not use group management. */
    generationIdOrMemberEpoch: since(1, int32, -1),
    memberId: since(1, string),
    groupInstanceId: since(7, nullable(string), null),
    retentionTimeMs: between([2, 4], int64, -1),
    topics: array({
      name: until(9, string),
      topicId: since(10, uuid),
      partitions: array({
        partitionIndex: int32,
        committedOffset: int64,
        committedLeaderEpoch: since(6, int32, -1),
        /** -1 means the broker's current time. */
        commitTimestamp: between([1, 1], int64, -1),
        committedMetadata: nullable(string),
      }),
    }),
  },
);
export type OffsetCommitRequest = Body<typeof offsetCommitRequest>;

export const offsetCommitResponse = message(
  { name: 'OffsetCommitResponse', key: 8, versions: [0, 10], flexibleFrom: 8 },
  {
    throttleTimeMs: since(3, int32),
    topics: array({
      name: until(9, string),
      topicId: since(10, uuid),
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
      }),
    }),
  },
);
export type OffsetCommitResponse = Body<typeof offsetCommitResponse>;
export type OffsetCommitResponseDraft = Draft<typeof offsetCommitResponse>;

export const offsetCommitApi = api({ name: 'OffsetCommit', key: 8 }, [offsetCommitRequest, offsetCommitResponse]);
