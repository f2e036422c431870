/**
 * The shared implementation of `jackdaw quota set` and `jackdaw quota remove`: applies the change and lists the resulting
 * quotas.
 */
import { alterQuotas, listQuotas, type EntityQuotas, type QuotaEntity } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { quotaListing } from './quota-listing.ts';

export async function changeQuotas(
  context: Context,
  entity: QuotaEntity,
  values: Readonly<Record<string, number | null>>,
): Promise<void> {
  const cluster = await context.connect();
  const { error } = await alterQuotas(cluster, entity, values);
  if (error !== undefined) throw error;
  await context.out.listing(quotaListing(withChanges(await listQuotas(cluster, entity), entity, values), 'no quotas remain'));
}

/** Returns the entity's quotas after a change. A Kafka broker may still list the old values when the change is acknowledged. */
export function withChanges(
  listed: readonly EntityQuotas[],
  entity: QuotaEntity,
  changes: Readonly<Record<string, number | null>>,
): EntityQuotas[] {
  const found = listed.find((one) => isSame(one, entity));
  const values = Object.entries({ ...found?.values, ...changes }).filter((entry): entry is [string, number] => entry[1] !== null);
  return values.length === 0 ? [] : [{ entity: found?.entity ?? entity, values: Object.fromEntries(values) }];
}

/** Whether a listed entity is exactly the requested one. Listing a user's quotas also returns its per-client-id quotas. */
function isSame({ entity }: EntityQuotas, requested: QuotaEntity): boolean {
  return Object.keys(entity).length === Object.keys(requested).length;
}
