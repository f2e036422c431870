/** Plans the changes and the pruning of client quotas. */
import { quotaTypes } from '@jackdaw/base/notation';
import { alterQuotas, listQuotas, quotaEntityText, type Cluster, type EntityQuotas, type QuotaEntity } from '@jackdaw/client';
import type { Plan, Step } from './plan.ts';
import type { Location } from './problems.ts';
import { quotaText, type DeclaredQuota } from './quota-format.ts';

export async function planQuotas(plan: Plan, cluster: Cluster, declared: readonly DeclaredQuota[]): Promise<void> {
  const at = declared[0]?.at ?? null;
  const listed = await listQuotas(cluster).catch((error: unknown) => plan.reject(at, 'cannot list the quotas', error));
  if (listed === undefined) return;
  const remaining = new Map(listed.map((one) => [idOf(one.entity), one]));
  for (const quota of declared) {
    const actual = remaining.get(idOf(quota.entity))?.values ?? {};
    remaining.delete(idOf(quota.entity));
    await planEntity(plan, cluster, quota, actual);
  }
  for (const [, { entity, values }] of [...remaining].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if (mayPrune(plan, entity)) await planEntity(plan, cluster, { entity, values: {}, at: null }, values);
  }
}

async function planEntity(
  plan: Plan,
  cluster: Cluster,
  { entity, values, at }: EntityQuotas & { readonly at: Location | null },
  actual: EntityQuotas['values'],
): Promise<void> {
  const name = quotaEntityText(entity);
  const differing = quotaTypes.filter(({ key }) => values[key] !== actual[key]);
  const changed = differing.filter(({ key }) => values[key] !== undefined || mayPrune(plan, entity));
  const kept = differing
    .filter((type) => !changed.includes(type))
    .map(({ word, key }) => `${word}=${quotaText(key, actual[key])}`);
  if (kept.length > 0) plan.warnings.push(`${name} keeps quotas that the files leave out: ${kept.join(', ')}`);
  if (changed.length === 0) return;
  const operations = Object.fromEntries(changed.map(({ key }) => [key, values[key] ?? null]));
  const alter = async (validateOnly: boolean): Promise<void> => {
    const { error } = await alterQuotas(cluster, entity, operations, { validateOnly });
    if (error !== undefined) throw error;
  };
  await alter(true).catch((error: unknown) => plan.reject(at, `the quota of ${name}`, error));
  const isRemoving = Object.values(operations).includes(null);
  const step: Step = {
    action: at === null ? 'delete' : Object.keys(actual).length === 0 ? 'create' : 'update',
    kind: 'quota',
    name,
    changes: changed.map(({ word, key }) => ({
      key: word,
      before: quotaText(key, actual[key]),
      after: quotaText(key, values[key]),
    })),
    consequences: isRemoving ? ['the default quota will apply instead, which may be lower or unlimited'] : [],
    at,
  };
  plan.add(step, () => alter(false));
}

/** A quota belongs to its user if it has one, and otherwise to its client id. Defaults and addresses belong to no prefix. */
function mayPrune(plan: Plan, entity: QuotaEntity): boolean {
  const owner = 'user' in entity ? entity.user : entity['client-id'];
  return typeof owner === 'string' && plan.mayPrune(owner);
}

function idOf(entity: QuotaEntity): string {
  return JSON.stringify(entity, ['user', 'client-id', 'ip']);
}
