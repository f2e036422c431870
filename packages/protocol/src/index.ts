/**
 * The Kafka wire protocol: message schemas and codecs, headers, error codes and record batches.
 *
 * The package performs no I/O. This file exports exactly what other packages use.
 */
export {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  clusterResourceName,
  operationsOfResource,
  authorizationErrorFor,
  type AclOperationName,
  type AclPatternName,
  type AclPermissionName,
  type AuthorizationError,
  type AclResourceName,
} from './acl-codes.ts';
export type { Api } from './api.ts';
export { ApiKey, apiDefinitions, apis, isSupportedVersion, type ApiDefinition, type ApiName } from './apis.ts';
export { bodySize, decodeBody, decodeWhole, encodeBody, encodeChunks, writeBody } from './codec.ts';
export { ErrorCode, errorName, isError, isKnownError, isRetriable, type ErrorName } from './error-codes.ts';
export {
  encodeRequestFrame,
  encodeResponseFrame,
  encodeShortResponseFrame,
  readRequestHeader,
  readResponseHeader,
  requestHeaderVersion,
  responseFrameSteps,
  responseHeaderVersion,
  writeRequestHeader,
  writeResponseHeader,
  type RequestFrame,
  type RequestHeader,
  type ResponseFrame,
} from './headers.ts';
export { ElementBudget } from './element-budget.ts';
export { ProtocolError } from './protocol-error.ts';
export { maxElementsPerMessage, maxStringBytes, Reader } from './reader.ts';
export {
  errorOnlyResponse,
  LargeNumbersError,
  longNameBytes,
  MessageLimitError,
  repeatedNameElements,
  expectShortNames,
  LongNameError,
  maxNameLength,
} from './request-limits.ts';
export { referenceBytes, Writer } from './writer.ts';
export { int32Max, int64Max, type Body, type Draft, type MessageInfo, type MessageSchema } from './schema.ts';
export { isUuid, metadataTopicUuid, uuidBytes, uuidFromBytes, uuidOf, uuidToBytes, zeroUuid } from './uuid.ts';
export * from './messages/exports.ts';
export * from './records/exports.ts';
export { toErrorCode } from './error-codes.ts';
export { restoreClientId } from './restore.ts';
export { auditTopic, defaultDeadLetterTopic, internalTopics, isInternalTopic, schemasTopic } from './internal-topics.ts';
export {
  deadLetterTopicKey,
  promotedFromKey,
  queueKindOf,
  queueNames,
  queueRevisionKey,
  queueRoleKey,
  redriveLogOf,
  type QueueKind,
  type QueueNames,
  jobIdScopes,
  type JobIdScope,
} from './queues.ts';
export { jobHeaders, jobPolicyOf, maxJobAttempts, maxJobTimeoutMs, releaseSettingsOf, type JobPolicy } from './job-policy.ts';
export { fullReplicationFactor, growsWithClusterKey, minIsrFor, minIsrKey, type MinIsrSetting } from './replica-defaults.ts';
export { auditOutcomes, type AuditChange, type AuditEvent, type AuditOutcome } from './audit-event.ts';
