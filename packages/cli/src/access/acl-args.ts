/**
 * Parses ACL command-line arguments into principals, operations and resources.
 *
 * A resource name with a trailing `*` is a prefix pattern. Kafka's tools need a separate option for that.
 */
import { aclPrincipalOf, aclResourceName, parseAclResourceName } from '@jackdaw/base/notation';
import type { Acl } from '@jackdaw/client';
import {
  AclOperation,
  AclResource,
  clusterResourceName,
  operationsOfResource,
  type AclOperationName,
  type AclPatternName,
  type AclResourceName,
} from '@jackdaw/protocol';
import type { Argv } from 'yargs';
import { UsageError } from '../failure.ts';
import { repeated, text } from '../input/options.ts';
import { nearestName } from '../input/suggest.ts';

export type Resource = Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'>;

/** Maps each resource option to its ACL resource type. */
export const resourceOptions = {
  topic: 'TOPIC',
  group: 'GROUP',
  'transactional-id': 'TRANSACTIONAL_ID',
  'delegation-token': 'DELEGATION_TOKEN',
  'user-principal': 'USER',
} as const satisfies Record<string, AclResourceName>;

type ResourceOption = keyof typeof resourceOptions;

export type ResourceArgs = Readonly<Record<ResourceOption, string[] | undefined>> & {
  readonly cluster: boolean | undefined;
  readonly 'resource-pattern-type': string | undefined;
};

export function withResources<T>(yargs: Argv<T>): Argv<T & ResourceArgs> {
  return yargs
    .option('topic', repeated('A topic name, a prefix such as orders-*, or * for all topics'))
    .option('group', repeated('A consumer group name, prefix or *'))
    .option('transactional-id', repeated('A transactional id, prefix or *'))
    .option('delegation-token', repeated('A delegation token id'))
    .option('user-principal', repeated('A user, for delegation token operations'))
    .option('cluster', { type: 'boolean', describe: 'The cluster resource' })
    .option(
      'resource-pattern-type',
      text('resource-pattern-type', 'literal or prefixed; a trailing * is then not treated as a prefix'),
    );
}

/** Returns the resources named by the options, in the order of `resourceOptions`, with the cluster last. */
export function resourcesOf(args: ResourceArgs): Resource[] {
  const pattern = patternOf(args['resource-pattern-type']);
  const named = Object.entries(resourceOptions).flatMap(([option, resourceType]) =>
    (args[option as ResourceOption] ?? []).map((name) => resourceOf(resourceType, name, pattern)),
  );
  const cluster: Resource = { resourceType: 'CLUSTER', resourceName: clusterResourceName, patternType: 'LITERAL' };
  return args.cluster === true ? [...named, cluster] : named;
}

export function expectResources(args: ResourceArgs): Resource[] {
  const resources = resourcesOf(args);
  if (resources.length > 0) return resources;
  throw new UsageError('no resource specified', 'specify --topic, --group, --transactional-id, --cluster, …');
}

function patternOf(given: string | undefined): AclPatternName | null {
  if (given === undefined) return null;
  const pattern = given.toUpperCase();
  if (pattern === 'LITERAL' || pattern === 'PREFIXED') return pattern;
  throw new UsageError(`--resource-pattern-type: "${given}" is neither literal nor prefixed`);
}

function resourceOf(resourceType: AclResourceName, name: string, pattern: AclPatternName | null): Resource {
  if (name === '') throw new UsageError('the resource name is empty', 'use * to match all resources');
  if (pattern !== null) return { resourceType, resourceName: name, patternType: pattern };
  const { name: resourceName, isPrefix } = parseAclResourceName(name);
  return { resourceType, resourceName, patternType: isPrefix ? 'PREFIXED' : 'LITERAL' };
}

/** Adds the `User:` prefix unless the name already has a principal type. `*` matches every user. */
export function principalOf(name: string): string {
  if (name === '') throw new UsageError('the user name is empty', 'use "*" to match all users');
  return aclPrincipalOf(name);
}

/** The operations that kafka-acls grants for `--producer` and `--consumer`. */
export const roles: Readonly<Record<string, Partial<Record<AclResourceName, readonly AclOperationName[]>>>> = {
  produce: { TOPIC: ['WRITE', 'DESCRIBE', 'CREATE'], TRANSACTIONAL_ID: ['WRITE', 'DESCRIBE'], CLUSTER: ['IDEMPOTENT_WRITE'] },
  consume: { TOPIC: ['READ', 'DESCRIBE'], GROUP: ['READ'] },
};

/** Expands operation and role names, which may be comma-separated, into the operations for the given resource type. */
export function operationsOf(names: readonly string[], resourceType: AclResourceName): AclOperationName[] {
  const found = names
    .flatMap((operationName) => operationName.split(','))
    .flatMap((operationName): readonly AclOperationName[] => {
      const role = roles[operationName.toLowerCase()]?.[resourceType];
      return role ?? [operationOf(operationName, resourceType)];
    });
  return [...new Set(found)];
}

export function operationOf(operationName: string, resourceType: AclResourceName): AclOperationName {
  const known: readonly AclOperationName[] = ['ALL', ...supportedBy(resourceType)];
  const plain = operationName.replaceAll(/[-_]/g, '').toUpperCase();
  const found = known.find((name) => name.replaceAll('_', '') === plain);
  if (found !== undefined) return found;
  const names = [...known.map(toKebabCase), ...Object.keys(roles).filter((role) => roles[role]?.[resourceType] !== undefined)];
  const nearest = nearestName(operationName, names);
  const hint = nearest === undefined ? `one of ${names.join(', ')}` : `did you mean ${nearest}?`;
  throw new UsageError(`operation "${operationName}" does not apply to a ${toKebabCase(resourceType)}`, hint);
}

function supportedBy(resourceType: AclResourceName): AclOperationName[] {
  const numbers = operationsOfResource.get(AclResource[resourceType]) ?? [];
  const names = Object.keys(AclOperation) as AclOperationName[];
  return names.filter((name) => numbers.includes(AclOperation[name]));
}

/** Converts an enum name to its command-line form, such as `DESCRIBE_CONFIGS` to `describe-configs`. */
export function toKebabCase(name: string): string {
  return name.toLowerCase().replaceAll('_', '-');
}

/** Formats a resource for display, such as `topic orders-*`. */
export function resourceText({ resourceType, resourceName, patternType }: Resource): string {
  if (resourceType === 'CLUSTER') return 'cluster';
  return `${toKebabCase(resourceType)} ${aclResourceName(resourceName, patternType === 'PREFIXED')}`;
}
