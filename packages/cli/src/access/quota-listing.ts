/**
 * Formats quotas as a table and in the output format of kafka-configs.
 */
import { quotaTypes } from '@jackdaw/base/notation';
import { quotaEntityText, type EntityQuotas, type QuotaEntity } from '@jackdaw/client';
import type { Listing } from '../output/output.ts';

export function quotaListing(quotas: readonly EntityQuotas[], whenEmpty: string): Listing<EntityQuotas> {
  const rows = quotas.map(inColumnOrder).toSorted((a, b) => (quotaEntityText(a.entity) < quotaEntityText(b.entity) ? -1 : 1));
  return {
    rows,
    columns: [
      { header: 'WHOSE', value: ({ entity }) => quotaEntityText(entity) },
      ...quotaTypes.map(({ word, key, show }) => ({
        header: word.toUpperCase(),
        align: 'right' as const,
        value: ({ values }: EntityQuotas) => (values[key] === undefined ? null : show(values[key])),
      })),
    ],
    name: ({ entity }) => quotaEntityText(entity),
    kafka: () => rows.map(kafkaQuotaLine),
    whenEmpty,
  };
}

function inColumnOrder({ entity, values }: EntityQuotas): EntityQuotas {
  const columnOf = (name: string): number => quotaTypes.findIndex(({ key }) => key === name);
  return { entity, values: Object.fromEntries(Object.entries(values).sort(([a], [b]) => columnOf(a) - columnOf(b))) };
}

export function kafkaQuotaLine({ entity, values }: EntityQuotas): string {
  return `Quota configs for ${kafkaName(entity)} are ${kafkaValues(values)}`;
}

const kafkaTypes = { user: 'user-principal', 'client-id': 'client-id', ip: 'ip' } as const;

function kafkaName(entity: QuotaEntity): string {
  const types = Object.keys(kafkaTypes) as (keyof typeof kafkaTypes)[];
  return types
    .filter((type) => type in entity)
    .map((type) => (entity[type] === null ? `the default ${kafkaTypes[type]}` : `${kafkaTypes[type]} '${entity[type]}'`))
    .join(', ');
}

function kafkaValues(values: EntityQuotas['values']): string {
  return Object.entries(values)
    .map(([key, value]) => `${key}=${javaDouble(value)}`)
    .join(', ');
}

/** Formats a number like Java's `Double.toString`: 1000.5, 100.0, 1.0E7. */
function javaDouble(value: number): string {
  const isPlain = value === 0 || (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7);
  const [mantissa = '', exponent = ''] = isPlain ? [String(value)] : value.toExponential().split('e');
  const withPoint = mantissa.includes('.') ? mantissa : `${mantissa}.0`;
  return exponent === '' ? withPoint : `${withPoint}E${Number(exponent)}`;
}
