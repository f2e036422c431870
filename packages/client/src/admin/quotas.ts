/**
 * Admin functions for the client quotas of users, client ids and IP addresses.
 */
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';
import { expectNoRetriable, outcomeOf, type Outcome } from './outcome.ts';

export type QuotaEntityType = 'user' | 'client-id' | 'ip';

/** The subject of a quota: a user, a client id, both, or an IP address. A null name selects the default entity. */
export type QuotaEntity = Partial<Readonly<Record<QuotaEntityType, string | null>>>;

export interface EntityQuotas {
  readonly entity: QuotaEntity;
  /** Keyed by Kafka's quota names, such as `producer_byte_rate`. */
  readonly values: Readonly<Record<string, number>>;
}

/** Lists the quotas whose entity includes the given components; by default, all quotas. */
export async function listQuotas(cluster: Cluster, entity: QuotaEntity = {}): Promise<EntityQuotas[]> {
  const components = partsOf(entity).map(({ entityType, entityName }) => ({
    entityType,
    matchType: entityName === null ? 1 : 0,
    match: entityName,
  }));
  return cluster.retrying(
    async () => {
      const { errorCode, errorMessage, entries } = await cluster.callAny(apis.describeClientQuotas, {
        components,
        strict: false,
      });
      expectSuccess(errorCode, errorMessage);
      return (entries ?? []).map((entry) => ({
        // Brokers list the client id first, but an entity's text starts with the user.
        entity: Object.fromEntries(
          entry.entity
            .toSorted((a, b) => (a.entityType > b.entityType ? -1 : 1))
            .map(({ entityType, entityName }) => [entityType, entityName]),
        ),
        values: Object.fromEntries(entry.values.map(({ key, value }) => [key, value])),
      }));
    },
    { what: 'list quotas' },
  );
}

/** Sets the entity's quotas. A null value removes that quota. */
export async function alterQuotas(
  cluster: Cluster,
  entity: QuotaEntity,
  values: Readonly<Record<string, number | null>>,
  { validateOnly = false } = {},
): Promise<Outcome> {
  const ops = Object.entries(values).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }));
  const draft = { entries: [{ entity: partsOf(entity), ops }], validateOnly };
  return cluster.retrying(
    async () => {
      const { entries } = await cluster.callAny(apis.alterClientQuotas, draft);
      expectNoRetriable(entries);
      return outcomeOf(quotaEntityText(entity), entries[0]?.errorCode ?? -1, entries[0]?.errorMessage);
    },
    { what: 'alter quotas' },
  );
}

const entityLabels: Readonly<Record<QuotaEntityType, string>> = { user: 'user', 'client-id': 'client', ip: 'address' };

/** Describes an entity, for example `user alice, every client`. */
export function quotaEntityText(entity: QuotaEntity): string {
  return partsOf(entity)
    .map(({ entityType, entityName }) =>
      entityName === null ? `every ${entityLabels[entityType]}` : `${entityLabels[entityType]} ${entityName}`,
    )
    .join(', ');
}

function partsOf(entity: QuotaEntity): { entityType: QuotaEntityType; entityName: string | null }[] {
  return Object.entries(entity).map(([entityType, entityName]) => ({ entityType: entityType as QuotaEntityType, entityName }));
}
