/** The `quotas` section of a file. An item has the options and the limits of `jackdaw quota set`. */
import { quotaTypes } from '@jackdaw/base/notation';
import type { EntityQuotas } from '@jackdaw/client';
import { expectApplicableQuota, expectEntity, parseQuotaValue } from '../access/quota-args.ts';
import { UsageError } from '../failure.ts';
import { exactValue } from '../input/config-values.ts';
import { atKey, boolean, converted, map, name, scalar, type Located, type Shape } from './shapes.ts';

export type DeclaredQuota = EntityQuotas & Located;

/** The key that selects the default entity of each type. */
export const defaultsKeys = { user: 'user-defaults', 'client-id': 'client-defaults', ip: 'ip-defaults' } as const;

const limits = Object.fromEntries(
  quotaTypes.map((type) => {
    const schema = { description: `Kafka's ${type.key}, such as ${type.example}.`, type: ['string', 'number'] };
    return [type.word, scalar(schema, (text) => parseQuotaValue(type, text))];
  }),
);

const item = map(
  { description: 'The quotas of a user, a client id, both, or an IP address, such as produce: 10MB or request: 50%.' },
  {
    user: name('The user.'),
    'client-id': name('The client id.'),
    ip: name("The client's IP address."),
    'user-defaults': boolean('The default for every user that has no specific quota.'),
    'client-defaults': boolean('The default for every client that has no specific quota.'),
    'ip-defaults': boolean('The default for every address that has no specific quota.'),
    ...limits,
  },
);

export const quotaShape: Shape<DeclaredQuota> = converted(item, (given) => {
  const entity = withKeyNames(() =>
    expectEntity({
      user: given.user,
      'client-id': given['client-id'],
      ip: given.ip,
      'user-defaults': given['user-defaults'] ?? false,
      'client-defaults': given['client-defaults'] ?? false,
      'ip-defaults': given['ip-defaults'] ?? false,
    }),
  );
  const values: Record<string, number> = {};
  for (const { word, key } of quotaTypes) {
    const value: unknown = Reflect.get(given, word);
    if (typeof value !== 'number') continue;
    atKey(given, word, () => withKeyNames(() => expectApplicableQuota(word, entity)));
    values[key] = value;
  }
  if (Object.keys(values).length === 0) throw new UsageError('no quota specified', 'add a limit, such as "produce: 10MB"');
  return { at: given.at, keys: given.keys, entity, values };
});

/** Writes a limit as a file has it, without losing a digit. */
export function quotaText(key: string, value: number | undefined): string | null {
  if (value === undefined) return null;
  const digits = value.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 21 });
  if (key === 'request_percentage') return `${digits}%`;
  return key.endsWith('_byte_rate') ? exactValue('.bytes', digits) : digits;
}

/** The CLI's errors name options, whose keys in a file have no dashes in front. */
function withKeyNames<T>(check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw error instanceof UsageError
      ? new UsageError(error.message.replaceAll('--', ''), error.hint?.replaceAll('--', ''))
      : error;
  }
}
