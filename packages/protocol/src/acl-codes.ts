/**
 * The wire codes for ACL operations, resource types, pattern types and permissions.
 *
 * ANY and MATCH are valid only in filters. The names are those that Kafka's tools use.
 */
import { ErrorCode, type ErrorName } from './error-codes.ts';

export const AclOperation = {
  UNKNOWN: 0,
  ANY: 1,
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  CLUSTER_ACTION: 9,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
  CREATE_TOKENS: 13,
  DESCRIBE_TOKENS: 14,
  TWO_PHASE_COMMIT: 15,
} as const;

export const AclResource = {
  UNKNOWN: 0,
  ANY: 1,
  TOPIC: 2,
  GROUP: 3,
  CLUSTER: 4,
  TRANSACTIONAL_ID: 5,
  DELEGATION_TOKEN: 6,
  USER: 7,
} as const;

export const AclPattern = { UNKNOWN: 0, ANY: 1, MATCH: 2, LITERAL: 3, PREFIXED: 4 } as const;

export const AclPermission = { UNKNOWN: 0, ANY: 1, DENY: 2, ALLOW: 3 } as const;

export type AclOperationName = keyof typeof AclOperation;
export type AclResourceName = keyof typeof AclResource;
export type AclPatternName = keyof typeof AclPattern;
export type AclPermissionName = keyof typeof AclPermission;

/** The name of the only resource of type CLUSTER. */
export const clusterResourceName = 'kafka-cluster';

const { CREATE, DELETE, ALTER, DESCRIBE, READ, WRITE, DESCRIBE_CONFIGS, ALTER_CONFIGS } = AclOperation;

/** The operations that each resource type supports, excluding ALL (Kafka's `AclEntry.supportedOperations`). */
export const operationsOfResource: ReadonlyMap<number, readonly number[]> = new Map([
  [AclResource.TOPIC, [READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS]],
  [AclResource.GROUP, [READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS]],
  [
    AclResource.CLUSTER,
    [CREATE, ALTER, DESCRIBE, AclOperation.CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, AclOperation.IDEMPOTENT_WRITE],
  ],
  [AclResource.TRANSACTIONAL_ID, [WRITE, DESCRIBE, AclOperation.TWO_PHASE_COMMIT]],
  [AclResource.DELEGATION_TOKEN, [DESCRIBE]],
  [AclResource.USER, [AclOperation.CREATE_TOKENS, AclOperation.DESCRIBE_TOKENS]],
]);

/** An authorization error, with Kafka's exact message because tools match on it. */
export interface AuthorizationError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

const errorsByResource: ReadonlyMap<number, AuthorizationError> = new Map([
  [AclResource.TOPIC, authorizationError('TOPIC_AUTHORIZATION_FAILED', 'Topic')],
  [AclResource.GROUP, authorizationError('GROUP_AUTHORIZATION_FAILED', 'Group')],
  [AclResource.TRANSACTIONAL_ID, authorizationError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', 'Transactional Id')],
  [AclResource.DELEGATION_TOKEN, authorizationError('DELEGATION_TOKEN_AUTHORIZATION_FAILED', 'Delegation Token')],
  [AclResource.USER, authorizationError('DELEGATION_TOKEN_AUTHORIZATION_FAILED', 'Delegation Token')],
]);
const clusterError = authorizationError('CLUSTER_AUTHORIZATION_FAILED', 'Cluster');

/** Returns the authorization error for a denied operation on this resource type. */
export function authorizationErrorFor(resourceType: number): AuthorizationError {
  return errorsByResource.get(resourceType) ?? clusterError;
}

function authorizationError(error: ErrorName, what: string): AuthorizationError {
  return { errorCode: ErrorCode[error], errorMessage: `${what} authorization failed.` };
}
