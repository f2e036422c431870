/**
 * Reads the resources and the entries that the options of kafka-acls select.
 */
import type { Acl } from '@jackdaw/client';
import { clusterResourceName, type AclOperationName, type AclPatternName } from '@jackdaw/protocol';
import { operationOf, resourceOptions, roles, type Resource } from '../../access/acl-args.ts';
import { UsageError } from '../../failure.ts';
import type { ScriptArgs } from '../script-args.ts';

export interface ResourceAcls {
  readonly resource: Resource;
  readonly acls: readonly Acl[];
}

const patternTypes: readonly AclPatternName[] = ['LITERAL', 'PREFIXED', 'ANY', 'MATCH'];
const clusterResource: Resource = { resourceType: 'CLUSTER', resourceName: clusterResourceName, patternType: 'LITERAL' };

export function readPatternType(args: ScriptArgs): AclPatternName {
  const given = args.value('resource-pattern-type') ?? 'literal';
  const patternType = patternTypes.find((name) => name === given.toUpperCase());
  if (patternType !== undefined) return patternType;
  throw new UsageError(`--resource-pattern-type: unknown type "${given}"`, `one of ${patternTypes.join(', ').toLowerCase()}`);
}

/** As in Kafka, `--cluster` counts only with literal patterns. */
export function readResources(args: ScriptArgs): Resource[] {
  const patternType = readPatternType(args);
  const named = Object.entries(resourceOptions).flatMap(([option, resourceType]) =>
    distinctValues(args, option).map((resourceName) => ({ resourceType, resourceName, patternType })),
  );
  const hasCluster = args.has('idempotent') || (args.has('cluster') && patternType === 'LITERAL');
  return hasCluster ? [...named, clusterResource] : named;
}

/** Throws unless there is a resource, and the operations apply to each one. */
export function checkResources(args: ScriptArgs): void {
  const resources = readResources(args);
  if (resources.length === 0) throw new UsageError('no resource', 'add --topic, --group, --transactional-id or --cluster');
  for (const resource of resources) readOperations(args, resource);
}

/** Returns the entries to add or remove. The list of a resource is empty if no principal is given. */
export function readResourceAcls(args: ScriptArgs, warn: (text: string) => void): ResourceAcls[] {
  return readResources(args).flatMap((resource) => {
    const operations = readOperations(args, resource);
    if (operations.length > 0)
      return { resource, acls: [...aclsOf(args, 'allow', resource, operations), ...aclsOf(args, 'deny', resource, operations)] };
    warn(`ignoring ${resource.resourceName}: the role has no operations on a resource of the type ${resource.resourceType}`);
    return [];
  });
}

export function readPrincipals(args: ScriptArgs, option: string): string[] {
  const principals = distinctValues(args, option);
  const invalid = principals.find((principal) => !principal.includes(':'));
  if (invalid === undefined) return principals;
  throw new UsageError(
    `expected a string in format principalType:principalName but got ${invalid}`,
    `use --${option} User:${invalid}`,
  );
}

function readOperations(args: ScriptArgs, { resourceType }: Resource): AclOperationName[] {
  if (!args.has('producer') && !args.has('consumer')) {
    const names = args.has('operation') ? distinctValues(args, 'operation') : ['all'];
    return [...new Set(names.map((name) => operationOf(name, resourceType)))];
  }
  if (resourceType === 'CLUSTER' && !args.has('idempotent')) return [];
  const granted = [args.has('producer') ? roles['produce'] : undefined, args.has('consumer') ? roles['consume'] : undefined];
  return [...new Set(granted.flatMap((role) => role?.[resourceType] ?? []))];
}

function aclsOf(args: ScriptArgs, kind: 'allow' | 'deny', resource: Resource, operations: readonly AclOperationName[]): Acl[] {
  const hosts = args.has(`${kind}-host`) ? distinctValues(args, `${kind}-host`) : ['*'];
  const permission = kind === 'allow' ? 'ALLOW' : 'DENY';
  return readPrincipals(args, `${kind}-principal`).flatMap((principal) =>
    operations.flatMap((operation) => hosts.map((host): Acl => ({ ...resource, principal, host, operation, permission }))),
  );
}

function distinctValues(args: ScriptArgs, option: string): string[] {
  return [...new Set(args.values(option).map((value) => value.trim()))];
}
