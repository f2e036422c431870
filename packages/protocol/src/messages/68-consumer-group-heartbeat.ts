/**
 * ConsumerGroupHeartbeat (api key 68): lets a member of a KIP-848 consumer group join, heartbeat, report its partitions and
 * leave. Versions 0-1, flexible from 0.
 *
 * v1 adds regex subscriptions and client-generated member ids (KIP-1082). Fields that are unchanged since the last heartbeat
 * are null or -1.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, nullable, since, string, struct, uuid, withDefault } from '../schema.ts';

const topicPartitions = array({
  topicId: uuid,
  partitions: array(int32),
});

export const consumerGroupHeartbeatRequest = message(
  { name: 'ConsumerGroupHeartbeatRequest', key: 68, versions: [0, 1], flexibleFrom: 0 },
  {
    groupId: string,
    memberId: string,
    /** 0 to join, -1 to leave, and -2 for a static member that leaves temporarily. */
    memberEpoch: int32,
    instanceId: withDefault(nullable(string), null),
    rackId: withDefault(nullable(string), null),
    rebalanceTimeoutMs: withDefault(int32, -1),
    subscribedTopicNames: withDefault(nullable(array(string)), null),
    subscribedTopicRegex: since(1, nullable(string), null),
    serverAssignor: withDefault(nullable(string), null),
    /** The partitions that the member currently owns. */
    topicPartitions: withDefault(nullable(topicPartitions), null),
  },
);
export type ConsumerGroupHeartbeatRequest = Body<typeof consumerGroupHeartbeatRequest>;
export type ConsumerGroupHeartbeatRequestDraft = Draft<typeof consumerGroupHeartbeatRequest>;

export const consumerGroupHeartbeatResponse = message(
  { name: 'ConsumerGroupHeartbeatResponse', key: 68, versions: [0, 1], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    memberId: withDefault(nullable(string), null),
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    /** Null if the assignment has not changed. */
    assignment: withDefault(nullable(struct({ topicPartitions })), null),
  },
);
export type ConsumerGroupHeartbeatResponse = Body<typeof consumerGroupHeartbeatResponse>;
export type ConsumerGroupHeartbeatResponseDraft = Draft<typeof consumerGroupHeartbeatResponse>;

export const consumerGroupHeartbeatApi = api({ name: 'ConsumerGroupHeartbeat', key: 68 }, [
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
]);
