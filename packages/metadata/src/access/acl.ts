/**
 * ACL bindings and filters. An ACL allows or denies a principal an operation on matching resources from a given host.
 *
 * Codes and error messages match Kafka's. ACLs are immutable, and a duplicate is stored only once, under its first id.
 */

import type { ValidationError } from '@jackdaw/base';
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import { invalidHostPattern } from './host-pattern.ts';

export interface AclBinding {
  readonly resourceType: number;
  readonly resourceName: string;
  /** LITERAL or PREFIXED. The literal name `*` means every resource of the type. */
  readonly patternType: number;
  /** A principal such as `User:alice`. `User:*` matches every user. */
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

export interface AclEntry extends AclBinding {
  readonly id: string;
}

/** Selects ACLs. Null and ANY match everything. */
export interface AclFilter {
  readonly resourceTypeFilter: number;
  readonly resourceNameFilter: string | null;
  readonly patternTypeFilter: number;
  readonly principalFilter: string | null;
  readonly hostFilter: string | null;
  readonly operation: number;
  readonly permissionType: number;
}

export const anyResource = '*';
export const anyPrincipal = 'User:*';
/** An ACL for `Group:sales` applies to the users whose access token lists the group `sales`. */
export const groupPrincipalPrefix = 'Group:';
/**
 * Stands in a user's list of groups, after the provider's group prefix, if the token does not tell what they are. Every DENY for
 * a group with that prefix then applies. As a list entry, it reaches other brokers and scheduled records like any group.
 */
export const unknownGroups = '(unknown)';

const isConcrete = (value: number, values: Readonly<Record<string, number>>): boolean =>
  value !== values['UNKNOWN'] && value !== values['ANY'] && Object.values(values).includes(value);

/** Returns the enum constant's name, as Kafka prints it. */
function nameOf(value: number, values: Readonly<Record<string, number>>): string {
  return Object.entries(values).find(([, one]) => one === value)?.[0] ?? 'UNKNOWN';
}

/** Returns the validation error for a new ACL, or null (`AclControlManager.validateNewAcl`). */
export function invalidAcl(acl: AclBinding): ValidationError | null {
  const { resourceType, patternType, operation, permissionType, resourceName, principal, host } = acl;
  if (!isConcrete(resourceType, AclResource)) return `Invalid resourceType ${nameOf(resourceType, AclResource)}`;
  if (patternType !== AclPattern.LITERAL && patternType !== AclPattern.PREFIXED) {
    return `Invalid patternType ${nameOf(patternType, AclPattern)}`;
  }
  if (!isConcrete(operation, AclOperation)) return `Invalid operation ${nameOf(operation, AclOperation)}`;
  if (!isConcrete(permissionType, AclPermission)) return `Invalid permissionType ${nameOf(permissionType, AclPermission)}`;
  if (resourceName === '') return 'Resource name should not be empty';
  if (!principal.includes(':')) {
    const reason = '(no colon is present separating the principal type from the principal name)';
    return `Could not parse principal from \`${principal}\` ${reason}`;
  }
  return invalidHostPattern(host);
}

/** Returns the validation error for a filter, or null. */
export function invalidAclFilter(filter: AclFilter): ValidationError | null {
  const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter;
  const isKnown = (value: number, values: Readonly<Record<string, number>>): boolean =>
    value !== values['UNKNOWN'] && Object.values(values).includes(value);
  if (!isKnown(resourceTypeFilter, AclResource) || !isKnown(patternTypeFilter, AclPattern)) return 'Unknown patternFilter.';
  return isKnown(operation, AclOperation) && isKnown(permissionType, AclPermission) ? null : 'Unknown entryFilter.';
}

/** Equivalent to Kafka's `AclBindingFilter.matches`. */
export function matchesFilter(acl: AclBinding, filter: AclFilter): boolean {
  return (
    matchesCode(filter.resourceTypeFilter, acl.resourceType, AclResource.ANY) &&
    matchesPattern(acl, filter) &&
    (filter.principalFilter === null || filter.principalFilter === acl.principal) &&
    (filter.hostFilter === null || filter.hostFilter === acl.host) &&
    matchesCode(filter.operation, acl.operation, AclOperation.ANY) &&
    matchesCode(filter.permissionType, acl.permissionType, AclPermission.ANY)
  );
}

function matchesCode(expected: number, value: number, any: number): boolean {
  return expected === any || expected === value;
}

/** MATCH selects every ACL that applies to the named resource: literal, prefixed and wildcard. */
function matchesPattern({ resourceName, patternType }: AclBinding, filter: AclFilter): boolean {
  const { resourceNameFilter: expected, patternTypeFilter } = filter;
  const isAnyPattern = patternTypeFilter === AclPattern.ANY || patternTypeFilter === AclPattern.MATCH;
  if (!isAnyPattern && patternTypeFilter !== patternType) return false;
  if (expected === null) return true;
  if (patternTypeFilter !== AclPattern.MATCH) return expected === resourceName;
  if (patternType === AclPattern.PREFIXED) return expected.startsWith(resourceName);
  return expected === resourceName || resourceName === anyResource;
}

/** Returns a key that uniquely identifies an ACL binding. */
export function aclKey(acl: AclBinding): string {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  return JSON.stringify([resourceType, patternType, operation, permissionType, resourceName, principal, host]);
}
