/**
 * DeleteAcls (api key 31): deletes the ACLs that match the given filters. Versions 1-3, flexible from 2.
 *
 * v3 adds the USER resource type.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int8, message, nullable, ownTag, since, string, tagged, withDefault } from '../schema.ts';

export const deleteAclsRequest = message(
  { name: 'DeleteAclsRequest', key: 31, versions: [1, 3], flexibleFrom: 2 },
  {
    filters: array({
      resourceTypeFilter: int8,
      resourceNameFilter: nullable(string),
      patternTypeFilter: withDefault(int8, 3),
      principalFilter: nullable(string),
      hostFilter: nullable(string),
      operation: int8,
      permissionType: int8,
    }),
    /** A Jackdaw extension: delete stored ACLs even if no authorizer is configured to enforce them. */
    withoutAuthorizer: tagged(ownTag, since(2, boolean)),
  },
);
export type DeleteAclsRequest = Body<typeof deleteAclsRequest>;

export const deleteAclsResponse = message(
  { name: 'DeleteAclsResponse', key: 31, versions: [1, 3], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    filterResults: array({
      errorCode: int16,
      errorMessage: nullable(string),
      matchingAcls: array({
        errorCode: int16,
        errorMessage: nullable(string),
        resourceType: int8,
        resourceName: string,
        patternType: withDefault(int8, 3),
        principal: string,
        host: string,
        operation: int8,
        permissionType: int8,
      }),
    }),
  },
);
export type DeleteAclsResponse = Body<typeof deleteAclsResponse>;
export type DeleteAclsResponseDraft = Draft<typeof deleteAclsResponse>;

export const deleteAclsApi = api({ name: 'DeleteAcls', key: 31 }, [deleteAclsRequest, deleteAclsResponse]);
