/**
 * Heartbeat (api key 12): keeps a classic group member's session alive. Versions 0-4, flexible from 4.
 *
 * v1 returns the throttle time, and v3 adds static members (KIP-345). A REBALANCE_IN_PROGRESS response means that the member
 * must rejoin.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { int16, int32, message, nullable, since, string } from '../schema.ts';

export const heartbeatRequest = message(
  { name: 'HeartbeatRequest', key: 12, versions: [0, 4], flexibleFrom: 4 },
  {
    groupId: string,
    generationId: int32,
    memberId: string,
    groupInstanceId: since(3, nullable(string), null),
  },
);
export type HeartbeatRequest = Body<typeof heartbeatRequest>;

export const heartbeatResponse = message(
  { name: 'HeartbeatResponse', key: 12, versions: [0, 4], flexibleFrom: 4 },
  {
    throttleTimeMs: since(1, int32),
    errorCode: int16,
  },
);
export type HeartbeatResponse = Body<typeof heartbeatResponse>;
export type HeartbeatResponseDraft = Draft<typeof heartbeatResponse>;

export const heartbeatApi = api({ name: 'Heartbeat', key: 12 }, [heartbeatRequest, heartbeatResponse]);
