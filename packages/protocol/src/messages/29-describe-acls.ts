/**
 * DescribeAcls (api key 29): lists ACLs. Versions 1-3, flexible from 2.
 *
 * A filter with null names and ANY (1) in the other fields matches every ACL. v3 adds the USER resource type.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int8, message, nullable, ownTag, since, string, tagged, withDefault } from '../schema.ts';

export const describeAclsRequest = message(
  { name: 'DescribeAclsRequest', key: 29, versions: [1, 3], flexibleFrom: 2 },
  {
    resourceTypeFilter: int8,
    resourceNameFilter: nullable(string),
    patternTypeFilter: withDefault(int8, 3),
    principalFilter: nullable(string),
    hostFilter: nullable(string),
    operation: int8,
    permissionType: int8,
    /** A Jackdaw extension: list the stored ACLs even if no authorizer is configured to enforce them. */
    withoutAuthorizer: tagged(ownTag, since(2, boolean)),
  },
);
export type DescribeAclsRequest = Body<typeof describeAclsRequest>;

export const describeAclsResponse = message(
  { name: 'DescribeAclsResponse', key: 29, versions: [1, 3], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    resources: array({
      resourceType: int8,
      resourceName: string,
      patternType: withDefault(int8, 3),
      acls: array({
        principal: string,
        host: string,
        operation: int8,
        permissionType: int8,
      }),
    }),
  },
);
export type DescribeAclsResponse = Body<typeof describeAclsResponse>;
export type DescribeAclsResponseDraft = Draft<typeof describeAclsResponse>;

export const describeAclsApi = api({ name: 'DescribeAcls', key: 29 }, [describeAclsRequest, describeAclsResponse]);
