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
  const before = await listQuotas(cluster, entity);
  await context.out.listing(
    quotaListing(
      before.filter((one) => isSame(one, entity)),
      'no quotas remain',
    ),
  );
}

/** Whether a listed entity is exactly the requested one. Listing a user's quotas also returns its per-client-id quotas. */
function isSame({ entity }: EntityQuotas, requested: QuotaEntity): boolean {
  return Object.keys(entity).length === Object.keys(requested).length;
}
