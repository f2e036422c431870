/**
 * ShareGroupDescribe (api key 77): describes the state, members and assignments of share groups (KIP-932). Version 1, flexible.
 * v0 was Kafka 4.0's early access version.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, message, nullable, string, struct, uuid, withDefault } from '../schema.ts';

export const shareGroupDescribeRequest = message(
  { name: 'ShareGroupDescribeRequest', key: 77, versions: [1, 1], flexibleFrom: 1 },
  {
    groupIds: array(string),
    includeAuthorizedOperations: boolean,
  },
);
export type ShareGroupDescribeRequest = Body<typeof shareGroupDescribeRequest>;

export const shareGroupDescribeResponse = message(
  { name: 'ShareGroupDescribeResponse', key: 77, versions: [1, 1], flexibleFrom: 1 },
  {
    throttleTimeMs: int32,
    groups: array({
      errorCode: int16,
      errorMessage: withDefault(nullable(string), null),
      groupId: string,
      groupState: string,
      groupEpoch: int32,
      assignmentEpoch: int32,
      assignorName: string,
      members: array({
        memberId: string,
        rackId: withDefault(nullable(string), null),
        memberEpoch: int32,
        clientId: string,
        clientHost: string,
        subscribedTopicNames: array(string),
        assignment: struct({
          topicPartitions: array({
            topicId: uuid,
            topicName: string,
            partitions: array(int32),
          }),
        }),
      }),
      authorizedOperations: withDefault(int32, -2147483648),
    }),
  },
);
export type ShareGroupDescribeResponse = Body<typeof shareGroupDescribeResponse>;
export type ShareGroupDescribeResponseDraft = Draft<typeof shareGroupDescribeResponse>;

export const shareGroupDescribeApi = api({ name: 'ShareGroupDescribe', key: 77 }, [
  shareGroupDescribeRequest,
  shareGroupDescribeResponse,
]);
