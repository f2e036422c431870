/**
 * DeleteGroups (api key 42): deletes empty groups and their committed offsets. Versions 0-3, flexible from 2.
 *
 * v3 adds an error message for each group.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, nullable, since, string } from '../schema.ts';

export const deleteGroupsRequest = message(
  { name: 'DeleteGroupsRequest', key: 42, versions: [0, 3], flexibleFrom: 2 },
  {
    groupsNames: array(string),
  },
);
export type DeleteGroupsRequest = Body<typeof deleteGroupsRequest>;

export const deleteGroupsResponse = message(
  { name: 'DeleteGroupsResponse', key: 42, versions: [0, 3], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    results: array({
      groupId: string,
      errorCode: int16,
      errorMessage: since(3, nullable(string), null),
    }),
  },
);
export type DeleteGroupsResponse = Body<typeof deleteGroupsResponse>;
export type DeleteGroupsResponseDraft = Draft<typeof deleteGroupsResponse>;

export const deleteGroupsApi = api({ name: 'DeleteGroups', key: 42 }, [deleteGroupsRequest, deleteGroupsResponse]);
