/**
 * Resolves which quota applies to a client, and which clients share it.
 *
 * Only the most specific quota applies, in Kafka's order: user and client id, then user, then client id, with explicit names
 * before defaults. A user quota is shared by all of the user's clients, and a client id quota by all users with that id. A
 * default gives each entity a separate quota of the same size (`ClientQuotaManager`).
 */

import type { EntityQuotas } from './access-image.ts';
import { quotaEntityKey } from './access-image.ts';
import type { QuotaEntityPart } from './access-records.ts';
import { clientHost } from './host-pattern.ts';
import { connectionRateQuota, userQuotas, type UserQuotaKind } from './quota-keys.ts';

export interface ClientLimit {
  /** The allowed rate per second, in the unit of the quota key. */
  readonly limit: number;
  /** Clients with the same scope share the quota. */
  readonly scope: string;
}

export type ClientLimits = Readonly<Record<UserQuotaKind, ClientLimit | null>>;

const kinds = Object.entries(userQuotas) as [UserQuotaKind, string][];

type Level = (user: string, clientId: string) => { entity: QuotaEntityPart[]; scope: readonly [user: string, clientId: string] };

const userPart = (entityName: string | null): QuotaEntityPart => ({ entityType: 'user', entityName });
const clientPart = (entityName: string | null): QuotaEntityPart => ({ entityType: 'client-id', entityName });

/** Ordered from most to least specific. */
const levels: readonly Level[] = [
  (user, clientId) => ({ entity: [userPart(user), clientPart(clientId)], scope: [user, clientId] }),
  (user, clientId) => ({ entity: [userPart(user), clientPart(null)], scope: [user, clientId] }),
  (user) => ({ entity: [userPart(user)], scope: [user, ''] }),
  (user, clientId) => ({ entity: [userPart(null), clientPart(clientId)], scope: [user, clientId] }),
  (user, clientId) => ({ entity: [userPart(null), clientPart(null)], scope: [user, clientId] }),
  (user) => ({ entity: [userPart(null)], scope: [user, ''] }),
  (_user, clientId) => ({ entity: [clientPart(clientId)], scope: ['', clientId] }),
  (_user, clientId) => ({ entity: [clientPart(null)], scope: ['', clientId] }),
];

/** Usage is kept in memory by client id, which a client can change with every request. Only this much of the id is used. */
export const maxQuotaClientIdLength = 256;

export function quotaScope(user: string, clientId: string): string {
  // Use `join`, which copies the characters. A concatenated string would reference the whole client id and keep it in memory.
  return [user.length, user, clientId.slice(0, maxQuotaClientIdLength)].join(':');
}

export function limitsOf(
  quotas: ReadonlyMap<string, EntityQuotas>,
  { user, clientId }: { readonly user: string; readonly clientId: string },
): ClientLimits {
  const found: Record<UserQuotaKind, ClientLimit | null> = {
    produce: null,
    fetch: null,
    request: null,
    controllerMutation: null,
  };
  for (const level of levels) {
    const { entity, scope } = level(user, clientId);
    const values = quotas.get(quotaEntityKey(entity))?.values;
    if (values === undefined) continue;
    for (const [kind, key] of kinds) {
      const limit = values.get(key);
      if (limit !== undefined) found[kind] ??= { limit, scope: quotaScope(...scope) };
    }
  }
  return found;
}

/** Returns a function that gives an address's limit of new connections per second, or null if it is unlimited. */
export function connectionRates(quotas: ReadonlyMap<string, EntityQuotas>): (address: string) => number | null {
  const rates = new Map<string | null, number>();
  for (const { entity, values } of quotas.values()) {
    const rate = values.get(connectionRateQuota);
    const [{ entityName } = { entityName: null }] = entity;
    // Earlier releases accepted a rate just above 0, which admits no connection.
    if (rate === undefined || rate < 1) continue;
    // Normalize the address, which can be written in several ways.
    rates.set(entityName === null ? null : clientHost(entityName).text, rate);
  }
  return (address) => rates.get(clientHost(address).text) ?? rates.get(null) ?? null;
}
