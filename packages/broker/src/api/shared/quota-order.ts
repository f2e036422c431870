/**
 * Sorts the lists in quota responses as Kafka does. The protocol specifies no order, and Kafka's is just the iteration order of
 * Java's `HashMap`, but the test suites of client libraries rely on it.
 */
import type { EntityQuotas } from '@jackdaw/metadata';

/** The order in which Kafka lists an entity's quotas, as long as the entity has at most three. */
const keyOrder = ['consumer_byte_rate', 'controller_mutation_rate', 'request_percentage', 'producer_byte_rate'];

/** Sorts the components of a quota entity: the client id comes before the user. */
export function orderedEntity<Part extends { readonly entityType: string }>(entity: readonly Part[]): Part[] {
  return entity.toSorted((a, b) => Number(a.entityType === 'user') - Number(b.entityType === 'user'));
}

export function orderedValues(values: EntityQuotas['values']): { key: string; value: number }[] {
  return Array.from(values, ([key, value]) => ({ key, value })).sort((a, b) => keyOrder.indexOf(a.key) - keyOrder.indexOf(b.key));
}
