/**
 * The security-related metadata records: SCRAM users, delegation tokens, ACLs and quotas.
 *
 * The keys and fields are Kafka's. Operations, resource types, pattern types and permissions use the same codes as the ACL
 * APIs.
 */
import type { Body } from '../schema.ts';
import {
  array,
  boolean,
  bytes,
  float64,
  int32,
  int64,
  int8,
  message,
  nullable,
  ownTag,
  tagged,
  withDefault,
  string,
  uuid,
} from '../schema.ts';

export const delegationTokenRecord = message(
  { name: 'DelegationTokenRecord', key: 10, versions: [0, 0], flexibleFrom: 0 },
  {
    owner: string,
    requester: string,
    renewers: array(string),
    issueTimestamp: int64,
    maxTimestamp: int64,
    expirationTimestamp: int64,
    tokenId: string,
  },
);
export type DelegationTokenRecord = Body<typeof delegationTokenRecord>;

export const userScramCredentialRecord = message(
  { name: 'UserScramCredentialRecord', key: 11, versions: [0, 0], flexibleFrom: 0 },
  {
    name: string,
    /** 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512. */
    mechanism: int8,
    salt: bytes,
    storedKey: bytes,
    serverKey: bytes,
    iterations: int32,
  },
);
export type UserScramCredentialRecord = Body<typeof userScramCredentialRecord>;

export const clientQuotaRecord = message(
  { name: 'ClientQuotaRecord', key: 14, versions: [0, 0], flexibleFrom: 0 },
  {
    entity: array({
      entityType: string,
      /** Null denotes the default entity of this type. */
      entityName: nullable(string),
    }),
    key: string,
    value: float64,
    remove: boolean,
  },
);
export type ClientQuotaRecord = Body<typeof clientQuotaRecord>;

export const accessControlEntryRecord = message(
  { name: 'AccessControlEntryRecord', key: 18, versions: [0, 0], flexibleFrom: 0 },
  {
    id: uuid,
    resourceType: int8,
    resourceName: string,
    patternType: int8,
    principal: string,
    host: string,
    operation: int8,
    permissionType: int8,
    /** The mirror that copied this ACL and may delete it again, or null. */
    mirror: tagged(ownTag, withDefault(nullable(string), null)),
  },
);
export type AccessControlEntryRecord = Body<typeof accessControlEntryRecord>;

export const removeAccessControlEntryRecord = message(
  { name: 'RemoveAccessControlEntryRecord', key: 19, versions: [0, 0], flexibleFrom: 0 },
  {
    id: uuid,
  },
);
export type RemoveAccessControlEntryRecord = Body<typeof removeAccessControlEntryRecord>;

export const removeUserScramCredentialRecord = message(
  { name: 'RemoveUserScramCredentialRecord', key: 22, versions: [0, 0], flexibleFrom: 0 },
  {
    name: string,
    mechanism: int8,
  },
);
export type RemoveUserScramCredentialRecord = Body<typeof removeUserScramCredentialRecord>;

export const removeDelegationTokenRecord = message(
  { name: 'RemoveDelegationTokenRecord', key: 26, versions: [0, 0], flexibleFrom: 0 },
  {
    tokenId: string,
  },
);
export type RemoveDelegationTokenRecord = Body<typeof removeDelegationTokenRecord>;
