/**
 * The client quota keys and the entity types that they apply to (`QuotaConfig`).
 */

export interface QuotaKey {
  readonly name: string;
  readonly type: 'double' | 'long' | 'int';
}

/** `user` and `client-id` can be combined; `ip` cannot. */
export const quotaEntityTypes: ReadonlySet<string> = new Set(['user', 'client-id', 'ip']);

/** The config key of each quota type for users and client ids. */
export const userQuotas = {
  /** Bytes produced per second. */
  produce: 'producer_byte_rate',
  /** Bytes fetched per second. */
  fetch: 'consumer_byte_rate',
  /** Request processing time, as a percentage of one thread. */
  request: 'request_percentage',
  /** Partitions created or deleted per second. */
  controllerMutation: 'controller_mutation_rate',
} as const;

export type UserQuotaKind = keyof typeof userQuotas;

/** New connections per second from one address. */
export const connectionRateQuota = 'connection_creation_rate';

export const userQuotaKeys: ReadonlyMap<string, QuotaKey> = byName([
  { name: userQuotas.produce, type: 'long' },
  { name: userQuotas.fetch, type: 'long' },
  { name: userQuotas.request, type: 'double' },
  { name: userQuotas.controllerMutation, type: 'double' },
]);

export const ipQuotaKeys: ReadonlyMap<string, QuotaKey> = byName([{ name: connectionRateQuota, type: 'int' }]);

function byName(keys: readonly QuotaKey[]): ReadonlyMap<string, QuotaKey> {
  return new Map(keys.map((key) => [key.name, key]));
}
