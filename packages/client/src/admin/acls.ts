/**
 * Admin functions to list, create and delete ACLs.
 */
import {
  AclOperation,
  AclPattern,
  AclPermission,
  AclResource,
  type AclOperationName,
  type AclPatternName,
  type AclPermissionName,
  type AclResourceName,
} from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import { expectNoRetriable, outcomeOf, type Outcome } from './outcome.ts';

/** One ACL binding, with Kafka's names for resource types and operations. */
export interface Acl {
  readonly resourceType: AclResourceName;
  readonly resourceName: string;
  /** LITERAL or PREFIXED. */
  readonly patternType: AclPatternName;
  /** For example `User:alice`. `User:*` matches every user. */
  readonly principal: string;
  readonly host: string;
  readonly operation: AclOperationName;
  /** ALLOW or DENY. */
  readonly permission: AclPermissionName;
}

/** An omitted field matches anything. The pattern type MATCH finds every ACL that applies to the named resource. */
export type AclFilter = Partial<Acl>;

export interface AclOptions {
  /**
   * On a cluster without an authorizer, operate on the stored ACLs that will apply once one is enabled. Without this option the
   * broker returns SECURITY_DISABLED, as Kafka always does.
   */
  readonly withoutAuthorizer?: boolean;
}

interface WireAcl {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly patternType: number;
  readonly principal: string;
  readonly host: string;
  readonly operation: number;
  readonly permissionType: number;
}

export async function listAcls(cluster: Cluster, filter: AclFilter = {}, options: AclOptions = {}): Promise<Acl[]> {
  return cluster.retrying(
    async () => {
      const { errorCode, errorMessage, resources } = await cluster.callAny(apis.describeAcls, {
        ...aclFilterToWire(filter),
        ...options,
      });
      expectSuccess(errorCode, errorMessage);
      return resources.flatMap(({ acls, ...resource }) => acls.map((acl) => aclOf({ ...resource, ...acl })));
    },
    { what: 'list ACLs' },
  );
}

/** Returns one outcome per ACL, in order. Creating an ACL that already exists is not an error. */
export async function createAcls(cluster: Cluster, acls: readonly Acl[], options: AclOptions = {}): Promise<Outcome[]> {
  const creations = acls.map(({ resourceType, patternType, operation, permission, ...acl }) => ({
    ...acl,
    resourceType: AclResource[resourceType],
    resourcePatternType: AclPattern[patternType],
    operation: AclOperation[operation],
    permissionType: AclPermission[permission],
  }));
  return cluster.retrying(
    async () => {
      const { results } = await cluster.callAny(apis.createAcls, { creations, ...options });
      expectNoRetriable(results);
      return acls.map((acl, i) => outcomeOf(aclText(acl), results[i]?.errorCode ?? -1, results[i]?.errorMessage));
    },
    { what: 'create ACLs' },
  );
}

/** Whether the user has ALTER on the cluster. CreateAcls has no dry run that could tell. */
export async function mayCreateAcls(cluster: Cluster): Promise<boolean> {
  const describe = async (): Promise<boolean> => {
    const body = await cluster.callAny(apis.describeCluster, { includeClusterAuthorizedOperations: true });
    expectSuccess(body.errorCode, body.errorMessage);
    return (body.clusterAuthorizedOperations & (1 << AclOperation.ALTER)) !== 0;
  };
  return cluster.retrying(describe, { what: 'describe the cluster' });
}

/** Deletes the ACLs that match any of the filters, and returns them. */
export async function deleteAcls(cluster: Cluster, filters: readonly AclFilter[], options: AclOptions = {}): Promise<Acl[]> {
  return cluster.retrying(
    async () => {
      const { filterResults } = await cluster.callAny(apis.deleteAcls, { filters: filters.map(aclFilterToWire), ...options });
      for (const { errorCode, errorMessage, matchingAcls } of filterResults) {
        expectSuccess(errorCode, errorMessage);
        const failed = matchingAcls.find((acl) => acl.errorCode !== 0);
        if (failed !== undefined) throw new KafkaError(failed.errorCode, failed.errorMessage);
      }
      return filterResults.flatMap(({ matchingAcls }) => matchingAcls.map(aclOf));
    },
    { what: 'delete ACLs' },
  );
}

/** Describes an ACL, for example `User:alice may READ topic orders from *`. */
export function aclText({ principal, permission, operation, resourceType, resourceName, patternType, host }: Acl): string {
  const resource = `${resourceType.toLowerCase().replaceAll('_', ' ')} ${resourceName}${patternType === 'PREFIXED' ? '…' : ''}`;
  return `${principal} ${permission === 'DENY' ? 'is denied' : 'is allowed'} ${operation} on ${resource} from ${host}`;
}

export function aclFilterToWire(filter: AclFilter) {
  return {
    resourceTypeFilter: AclResource[filter.resourceType ?? 'ANY'],
    resourceNameFilter: filter.resourceName ?? null,
    patternTypeFilter: AclPattern[filter.patternType ?? 'ANY'],
    principalFilter: filter.principal ?? null,
    hostFilter: filter.host ?? null,
    operation: AclOperation[filter.operation ?? 'ANY'],
    permissionType: AclPermission[filter.permission ?? 'ANY'],
  };
}

export function aclOf({ resourceType, resourceName, patternType, principal, host, operation, permissionType }: WireAcl): Acl {
  return {
    resourceType: nameOf(AclResource, resourceType),
    resourceName,
    patternType: nameOf(AclPattern, patternType),
    principal,
    host,
    operation: nameOf(AclOperation, operation),
    permission: nameOf(AclPermission, permissionType),
  };
}

/** Maps a wire code to its name. A code that only a newer broker knows becomes UNKNOWN. */
function nameOf<Name extends string>(numbers: Readonly<Record<Name, number>>, number: number): Name {
  const found = Object.entries(numbers).find(([, one]) => one === number)?.[0];
  return (found ?? 'UNKNOWN') as Name;
}
