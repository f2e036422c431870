/** Plans the creation and the pruning of ACLs. CreateAcls has no dry run, so only the user's permission is validated. */
import { createAcls, deleteAcls, fetchAclObstacle, listAcls, mayCreateAcls, type Acl, type Cluster } from '@jackdaw/client';
import { resourceText, toKebabCase } from '../access/acl-args.ts';
import { allAcls, authorizers, commonSettings, enforcementWarning } from '../access/authorizer-settings.ts';
import { CommandError } from '../failure.ts';
import type { DeclaredAcl } from './acl-format.ts';
import { inGroups, type Plan, type Step } from './plan.ts';
import type { Location } from './problems.ts';

/** Kafka's controller rejects a request that needs more than 10,000 metadata records. */
const aclsPerRequest = 9_000;
const prunableTypes: readonly string[] = ['TOPIC', 'GROUP', 'TRANSACTIONAL_ID'];

/** Adds the creations. Returns a function that adds the deletions, which come last because they can lock the user out. */
export async function planAcls(plan: Plan, cluster: Cluster, declared: readonly DeclaredAcl[], isForLater: boolean) {
  const at = declared[0]?.at ?? null;
  const existing = await listAcls(cluster, {}, allAcls).catch((error: unknown) => plan.reject(at, 'cannot list the ACLs', error));
  if (existing === undefined) return () => undefined;
  const existingIds = new Set(existing.map(idOf));
  const declaredById = new Map(declared.toReversed().map((one) => [idOf(one.acl), one]));
  const missing = declared.filter((one) => declaredById.get(idOf(one.acl)) === one && !existingIds.has(idOf(one.acl)));
  const extra = existing.filter(
    (acl) => prunableTypes.includes(acl.resourceType) && plan.mayPrune(acl.resourceName) && !declaredById.has(idOf(acl)),
  );
  if (missing.length + extra.length > 0 && !(await mayCreateAcls(cluster))) {
    const error = new CommandError('CLUSTER_AUTHORIZATION_FAILED', 'changing them requires ALTER on the cluster');
    plan.reject(missing[0]?.at ?? null, 'the ACLs differ', error);
  }
  if (missing.length > 0) await planCreations(plan, cluster, { missing, existing, isForLater });
  const extraIds = new Set(extra.map(idOf));
  const kept = [...existing.filter((acl) => !extraIds.has(idOf(acl))), ...missing.map(({ acl }) => acl)];
  const isOpenByDefault = extra.length > 0 && commonSettings(await readAuthorizers(cluster))?.allowsWithoutAcl === true;
  return () => planDeletions(plan, cluster, extra, (acl) => isOpenByDefault && !kept.some((other) => covers(other, acl)));
}

function readAuthorizers(cluster: Cluster): ReturnType<typeof authorizers> {
  return authorizers(cluster.probing()).catch(() => new Map<number, null>());
}

interface Creations {
  readonly missing: readonly DeclaredAcl[];
  readonly existing: readonly Acl[];
  readonly isForLater: boolean;
}

async function planCreations(plan: Plan, cluster: Cluster, { missing, existing, isForLater }: Creations): Promise<void> {
  const settings = await readAuthorizers(cluster);
  const warning = enforcementWarning(settings);
  if (warning !== null) plan.warnings.push(warning);
  const hasNoAuthorizer = settings.size > 0 && commonSettings(settings) === null;
  const checked = missing.filter(({ isVerbatim }) => !isVerbatim);
  for (const { at, obstacle } of await findObstacles(cluster, checked, hasNoAuthorizer)) {
    const hint = 'to store the ACLs anyway, add --for-later';
    if (isForLater) plan.warnings.push(obstacle);
    else plan.reject(at, '', new CommandError('ACL_NOT_ENFORCED', obstacle, { hint }));
  }
  const isOpenByDefault = commonSettings(settings)?.allowsWithoutAcl === true;
  const stepOf = ({ acl, at }: DeclaredAcl): Step => {
    const closes = isOpenByDefault && !existing.some((other) => covers(other, acl));
    const consequences = [
      ...(acl.permission === 'DENY' ? [lossOf(acl)] : []),
      ...(closes ? [`users without an ACL will lose access to ${resourceText(acl)}, which has had none`] : []),
    ];
    return { action: 'create', kind: 'acl', name: textOf(acl), changes: [], consequences, at };
  };
  // A DENY comes first, so that the exception to an ALLOW is never open.
  const ordered = missing.toSorted((a, b) => Number(b.acl.permission === 'DENY') - Number(a.acl.permission === 'DENY'));
  for (const group of inGroups(ordered, aclsPerRequest)) {
    const acls = group.map(({ acl }) => acl);
    plan.batches.push({
      steps: group.map(stepOf),
      run: async () => (await createAcls(cluster, acls, allAcls)).map(({ error }) => error),
    });
  }
}

/** Returns why ACLs would have no effect. Halving the list finds the first such ACL with few requests. */
async function findObstacles(
  cluster: Cluster,
  declared: readonly DeclaredAcl[],
  hasNoAuthorizer: boolean,
): Promise<{ at: Location; obstacle: string }[]> {
  const denial = declared.find(({ acl }) => acl.permission === 'DENY');
  if (denial !== undefined && hasNoAuthorizer)
    return [
      { at: denial.at, obstacle: 'a DENY has no effect until authorizer.class.name=StandardAuthorizer is set on the brokers' },
    ];
  const [first] = declared;
  const acls = declared.map(({ acl }) => acl);
  const obstacle = first === undefined ? null : await fetchAclObstacle(cluster, acls);
  if (first === undefined || obstacle === null) return [];
  if (declared.length === 1) return [{ at: first.at, obstacle }];
  const half = Math.ceil(declared.length / 2);
  const earlier = await findObstacles(cluster, declared.slice(0, half), false);
  return earlier.length > 0 ? earlier : findObstacles(cluster, declared.slice(half), false);
}

/** `opens` tells whether the ACL's resource will be open to everyone without it. */
function planDeletions(plan: Plan, cluster: Cluster, extra: readonly Acl[], opens: (acl: Acl) => boolean): void {
  const stepOf = (acl: Acl): Step => {
    const change =
      acl.permission === 'ALLOW' ? `${lossOf(acl)}, unless another ACL allows it` : `${acl.principal} can gain access`;
    const consequence = opens(acl)
      ? `every user will gain access to ${resourceText(acl)} wherever no ACL is left, because of allow.everyone.if.no.acl.found`
      : change;
    return { action: 'delete', kind: 'acl', name: textOf(acl), changes: [], consequences: [consequence], at: null };
  };
  // A DENY goes last, for the same reason that it is created first.
  const keyOf = (acl: Acl): string => `${acl.permission} ${idOf(acl)}`;
  const ordered = extra.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
  for (const acls of inGroups(ordered, aclsPerRequest)) {
    plan.batches.push({ steps: acls.map(stepOf), run: () => deleteAcls(cluster, acls, allAcls).then(() => []) });
  }
}

/** Whether `outer` applies to every resource to which `inner` applies. */
function covers(outer: Acl, inner: Acl): boolean {
  if (outer.resourceType !== inner.resourceType) return false;
  if (outer.patternType === 'PREFIXED') return inner.resourceName.startsWith(outer.resourceName);
  return outer.resourceName === '*' || (inner.patternType === 'LITERAL' && inner.resourceName === outer.resourceName);
}

export function idOf({ principal, permission, resourceType, resourceName, patternType, host, operation }: Acl): string {
  return JSON.stringify([principal, permission, resourceType, resourceName, patternType, host, operation]);
}

function textOf(acl: Acl): string {
  const from = acl.host === '*' ? '' : ` from ${acl.host}`;
  return `${toKebabCase(acl.permission)} ${acl.principal} ${toKebabCase(acl.operation)} ${resourceText(acl)}${from}`;
}

function lossOf(acl: Acl): string {
  return `${acl.principal} will lose the permission ${toKebabCase(acl.operation)} on ${resourceText(acl)}`;
}
