/** Public exports for ACLs, SCRAM users, delegation tokens and quotas. */

export {
  aclKey,
  anyPrincipal,
  groupPrincipalPrefix,
  anyResource,
  invalidAcl,
  invalidAclFilter,
  matchesFilter,
  unknownGroups,
  type AclBinding,
  type AclEntry,
  type AclFilter,
} from './acl.ts';
export { AccessDelta, AccessImage, diffAccessImages, quotaEntityKey, type EntityQuotas } from './access-image.ts';
export {
  scramMechanisms,
  type AccessRecord,
  type DelegationToken,
  type QuotaEntityPart,
  type ScramCredential,
  type ScramMechanism,
} from './access-records.ts';
export { Authorizer, superUsersOf, type Action, type AuthorizerSettings, type Decision, type Subject } from './authorizer.ts';
export { canImportUsers } from './first-users.ts';
export { clientHost, invalidHostPattern, type ClientHost } from './host-pattern.ts';
export {
  connectionRates,
  limitsOf,
  maxQuotaClientIdLength,
  quotaScope,
  type ClientLimit,
  type ClientLimits,
} from './quota-index.ts';
export {
  connectionRateQuota,
  ipQuotaKeys,
  quotaEntityTypes,
  userQuotaKeys,
  userQuotas,
  type UserQuotaKind,
} from './quota-keys.ts';
export { RateMeter, TokenBucket, type MeterWindows } from './rate-meter.ts';
