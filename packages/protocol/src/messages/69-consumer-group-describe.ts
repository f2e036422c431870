/**
 * ConsumerGroupDescribe (api key 69): describes the state, members and assignments of KIP-848 consumer groups. Versions 0-1,
 * flexible from 0.
 *
 * v1 returns each member's protocol (KIP-1099).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int8, message, nullable, since, string, struct, uuid, withDefault } from '../schema.ts';

export const consumerGroupDescribeRequest = message(
  { name: 'ConsumerGroupDescribeRequest', key: 69, versions: [0, 1], flexibleFrom: 0 },
  {
    groupIds: array(string),
    includeAuthorizedOperations: boolean,
  },
);
export type ConsumerGroupDescribeRequest = Body<typeof consumerGroupDescribeRequest>;

const assignment = struct({
  topicPartitions: array({
    topicId: uuid,
    topicName: string,
    partitions: array(int32),
  }),
});

export const consumerGroupDescribeResponse = message(
  { name: 'ConsumerGroupDescribeResponse', key: 69, versions: [0, 1], flexibleFrom: 0 },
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
        instanceId: withDefault(nullable(string), null),
        rackId: withDefault(nullable(string), null),
        memberEpoch: int32,
        clientId: string,
        clientHost: string,
        subscribedTopicNames: array(string),
        subscribedTopicRegex: withDefault(nullable(string), null),
        assignment,
        targetAssignment: assignment,
        /** 0 for the classic protocol, 1 for the consumer protocol, -1 if unknown. */
        memberType: since(1, int8, -1),
      }),
      authorizedOperations: withDefault(int32, -2147483648),
    }),
  },
);
export type ConsumerGroupDescribeResponse = Body<typeof consumerGroupDescribeResponse>;
export type ConsumerGroupDescribeResponseDraft = Draft<typeof consumerGroupDescribeResponse>;

export const consumerGroupDescribeApi = api({ name: 'ConsumerGroupDescribe', key: 69 }, [
  consumerGroupDescribeRequest,
  consumerGroupDescribeResponse,
]);
