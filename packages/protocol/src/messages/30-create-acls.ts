/**
 * CreateAcls (api key 30): creates ACLs. Versions 1-3, flexible from 2.
 *
 * v3 adds the USER resource type.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int8, message, nullable, ownTag, since, string, tagged, withDefault } from '../schema.ts';

export const createAclsRequest = message(
  { name: 'CreateAclsRequest', key: 30, versions: [1, 3], flexibleFrom: 2 },
  {
    creations: array({
      resourceType: int8,
      resourceName: string,
      resourcePatternType: withDefault(int8, 3),
      principal: string,
      host: string,
      operation: int8,
      permissionType: int8,
    }),
    /** A Jackdaw extension: store the ACLs even if no authorizer is configured to enforce them. */
    withoutAuthorizer: tagged(ownTag, since(2, boolean)),
    /** The mirror that copies these ACLs. Only brokers set this, in their requests to the controller. */
    mirror: tagged(ownTag + 1, since(2, string)),
  },
);
export type CreateAclsRequest = Body<typeof createAclsRequest>;

export const createAclsResponse = message(
  { name: 'CreateAclsResponse', key: 30, versions: [1, 3], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    results: array({
      errorCode: int16,
      errorMessage: nullable(string),
    }),
  },
);
export type CreateAclsResponse = Body<typeof createAclsResponse>;
export type CreateAclsResponseDraft = Draft<typeof createAclsResponse>;

export const createAclsApi = api({ name: 'CreateAcls', key: 30 }, [createAclsRequest, createAclsResponse]);
