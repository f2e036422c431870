/**
 * LeaveGroup (api key 13): removes members from a classic group. Versions 0-5, flexible from 4.
 *
 * v3 replaces the single member with a list, so that an administrator can remove static members. v5 adds a reason (KIP-800).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, nullable, since, string, until, withDefault } from '../schema.ts';

export const leaveGroupRequest = message(
  { name: 'LeaveGroupRequest', key: 13, versions: [0, 5], flexibleFrom: 4 },
  {
    groupId: string,
    memberId: until(2, string),
    members: since(
      3,
      array({
        memberId: string,
        groupInstanceId: withDefault(nullable(string), null),
        reason: since(5, nullable(string), null),
      }),
    ),
  },
);
export type LeaveGroupRequest = Body<typeof leaveGroupRequest>;

export const leaveGroupResponse = message(
  { name: 'LeaveGroupResponse', key: 13, versions: [0, 5], flexibleFrom: 4 },
  {
    throttleTimeMs: since(1, int32),
    errorCode: int16,
    members: since(
      3,
      array({
        memberId: string,
        groupInstanceId: nullable(string),
        errorCode: int16,
      }),
    ),
  },
);
export type LeaveGroupResponse = Body<typeof leaveGroupResponse>;
export type LeaveGroupResponseDraft = Draft<typeof leaveGroupResponse>;

export const leaveGroupApi = api({ name: 'LeaveGroup', key: 13 }, [leaveGroupRequest, leaveGroupResponse]);
