/**
 * ShareGroupHeartbeat (api key 76): lets a member of a share group (KIP-932) join, heartbeat and leave. Version 1, flexible.
 *
 * The member generates its own id. Fields that are unchanged since the last heartbeat are null. v0 was Kafka 4.0's early access
 * version.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, nullable, string, struct, uuid, withDefault } from '../schema.ts';

export const shareGroupHeartbeatRequest = message(
  { name: 'ShareGroupHeartbeatRequest', key: 76, versions: [1, 1], flexibleFrom: 1 },
  {
    groupId: string,
    memberId: string,
    /** 0 to join, -1 to leave. */
    memberEpoch: int32,
    rackId: withDefault(nullable(string), null),
    subscribedTopicNames: withDefault(nullable(array(string)), null),
  },
);
export type ShareGroupHeartbeatRequest = Body<typeof shareGroupHeartbeatRequest>;
export type ShareGroupHeartbeatRequestDraft = Draft<typeof shareGroupHeartbeatRequest>;

export const shareGroupHeartbeatResponse = message(
  { name: 'ShareGroupHeartbeatResponse', key: 76, versions: [1, 1], flexibleFrom: 1 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    memberId: withDefault(nullable(string), null),
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    /** Null if the assignment has not changed. */
    assignment: withDefault(
      nullable(
        struct({
          topicPartitions: array({
            topicId: uuid,
            partitions: array(int32),
          }),
        }),
      ),
      null,
    ),
  },
);
export type ShareGroupHeartbeatResponse = Body<typeof shareGroupHeartbeatResponse>;
export type ShareGroupHeartbeatResponseDraft = Draft<typeof shareGroupHeartbeatResponse>;

export const shareGroupHeartbeatApi = api({ name: 'ShareGroupHeartbeat', key: 76 }, [
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
]);
