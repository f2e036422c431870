/** The `acls` section of a file. An item has the arguments of `jackdaw acl allow` or `jackdaw acl deny`, and the same checks. */
import { checkAcl, type Acl } from '@jackdaw/client';
import { AclOperation, clusterResourceName, type AclOperationName, type AclResourceName } from '@jackdaw/protocol';
import { operationsOf, principalOf, resourceOptions, resourcesOf, toKebabCase, type Resource } from '../access/acl-args.ts';
import { UsageError } from '../failure.ts';
import type { Location } from './problems.ts';
import { atKey, boolean, converted, KeyError, map, name, oneOf, oneOrMore, type Shape, type ValueOf } from './shapes.ts';

export interface DeclaredAcl {
  readonly acl: Acl;
  readonly at: Location;
  readonly isVerbatim: boolean;
}

type ResourceKey = keyof typeof resourceOptions;

const resourceKeys = Object.keys(resourceOptions) as ResourceKey[];

const item = map(
  {
    description: 'The ACLs of one principal, for every combination of the operations, resources and hosts.',
    required: ['principal'],
  },
  {
    principal: name('The principal, such as alice or Group:sales. "*" matches all users.'),
    allow: oneOrMore(name('The operations to allow: produce, consume, or read, write, create, delete, alter, describe, …, all.')),
    deny: oneOrMore(name('The operations to deny.')),
    topic: oneOrMore(name('A topic name, a prefix such as orders-*, or "*" for all topics.')),
    group: oneOrMore(name('A group name, a prefix or "*".')),
    'transactional-id': oneOrMore(name('A transactional id, a prefix or "*".')),
    'delegation-token': oneOrMore(name('A delegation token id.')),
    'user-principal': oneOrMore(name('A user, for delegation token operations.')),
    cluster: boolean('Whether the ACLs apply to the cluster resource.'),
    host: oneOrMore(name('An IP address or a range such as 10.0.0.0/8. The default is all hosts.')),
    verbatim: oneOf(
      'The pattern type of an unusual ACL. Its principal, operations and names are then taken as written, and are not checked.',
      ['literal', 'prefixed'],
    ),
  },
);

type Item = ValueOf<typeof item>;

export const aclShape: Shape<DeclaredAcl[]> = converted(item, (given) => {
  const { allow, deny, host: hosts = ['*'], at } = given;
  if ((allow === undefined) === (deny === undefined))
    throw new UsageError('an ACL needs either allow or deny', 'write one item for each, as in "allow: [read, describe]"');
  const key = allow === undefined ? 'deny' : 'allow';
  const isVerbatim = given.verbatim !== undefined;
  const principal = isVerbatim ? given.principal : atKey(given, 'principal', () => principalOf(given.principal));
  const permission = key === 'allow' ? 'ALLOW' : 'DENY';
  const acls = resourcesIn(given).flatMap((resource) =>
    atKey(given, key, () => (isVerbatim ? verbatimOperations : operationsOf)(allow ?? deny ?? [], resource.resourceType)).flatMap(
      (operation) => hosts.map((host): Acl => ({ ...resource, principal, host, operation, permission })),
    ),
  );
  if (!isVerbatim) for (const acl of acls) expectNoMistake(given, acl);
  return acls.map((acl) => ({ acl, at, isVerbatim }));
});

/** Returns the key that names resources of this type. */
export function keyOfResource(resourceType: AclResourceName): ResourceKey | 'cluster' {
  return resourceKeys.find((key) => resourceOptions[key] === resourceType) ?? 'cluster';
}

function resourcesIn(given: Item): Resource[] {
  const none = Object.fromEntries(resourceKeys.map((key) => [key, undefined])) as Record<ResourceKey, undefined>;
  const args = { ...none, cluster: undefined, 'resource-pattern-type': undefined };
  const patternType = given.verbatim === 'prefixed' ? 'PREFIXED' : 'LITERAL';
  const resources = resourceKeys.flatMap((key): Resource[] =>
    given.verbatim === undefined
      ? atKey(given, key, () => resourcesOf({ ...args, [key]: given[key] }))
      : (given[key] ?? []).map((resourceName) => ({ resourceType: resourceOptions[key], resourceName, patternType })),
  );
  if (given.cluster === true) resources.push({ resourceType: 'CLUSTER', resourceName: clusterResourceName, patternType });
  if (resources.length === 0) throw new UsageError('the ACL has no resource', 'add topic, group, transactional-id or cluster');
  return resources;
}

/** Brokers also store an operation that does not apply to the resource type. */
function verbatimOperations(names: readonly string[], resourceType: AclResourceName): AclOperationName[] {
  const all = Object.keys(AclOperation) as AclOperationName[];
  return names.flatMap((one) => all.find((operation) => toKebabCase(operation) === one) ?? operationsOf([one], resourceType));
}

function expectNoMistake(given: Item, acl: Acl): void {
  const mistake = checkAcl(acl);
  if (mistake === null) return;
  const part = /^the (principal|host) /.exec(mistake.problem)?.[1];
  throw new KeyError(given, part ?? keyOfResource(acl.resourceType), { message: mistake.problem, hint: mistake.remedy });
}
