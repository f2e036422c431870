/**
 * Generates order events of about 1 KiB. Like real events, they mix repeated field names with random ids, amounts and times.
 */
import { Prng } from '@jackdaw/base';

const statuses = ['created', 'paid', 'packed', 'shipped', 'delivered', 'returned'];
const countries = ['DE', 'FR', 'GB', 'US', 'JP', 'BR', 'IN', 'CA'];
const words = ['steel', 'cotton', 'wireless', 'compact', 'lamp', 'kettle', 'jacket', 'cable', 'shelf', 'bottle', 'blue', 'large'];
const firstEventMs = Date.UTC(2026, 0, 1);

/** Returns the same events on every call. */
export function jsonEvents(count: number): string[] {
  const prng = new Prng(1);
  const pick = (choices: readonly string[]): string => choices[prng.below(choices.length)] ?? '';
  const hex = (bytes: number): string => Buffer.from(prng.bytes(bytes)).toString('hex');
  const uuid = (): string => [4, 2, 2, 2, 6].map(hex).join('-');
  return Array.from({ length: count }, (_, index) =>
    JSON.stringify({
      eventId: uuid(),
      type: `order.${pick(statuses)}`,
      occurredAt: new Date(firstEventMs + index * 37 + prng.below(37)).toISOString(),
      traceId: hex(16),
      customer: { id: prng.below(5_000_000), country: pick(countries), isReturning: prng.chance(0.6) },
      order: {
        id: uuid(),
        currency: 'EUR',
        lines: Array.from({ length: prng.between(4, 7) }, () => ({
          sku: `SKU-${prng.below(100_000)}`,
          description: `${pick(words)} ${pick(words)} ${pick(words)}`,
          quantity: prng.between(1, 5),
          unitPrice: prng.below(20_000) / 100,
          warehouse: `${pick(countries)}-${prng.below(4)}`,
        })),
      },
      source: { service: 'checkout', version: `4.${prng.below(3)}.0`, host: `checkout-${prng.below(24)}` },
    }),
  );
}
