/**
 * Bounds the number of idempotent producers that a broker's logs track in total.
 *
 * Appends are never rejected for this, because followers must accept whatever their leader has. Instead, the logs with the most
 * producers evict the least recently active ones, as `producer.id.expiration.ms` would do later.
 */
import type { PartitionLog } from '@jackdaw/log';

type Log = Pick<PartitionLog, 'producerCount' | 'evictIdleProducers'>;

/** The broker tracks one producer entry per this many bytes of its memory. */
export const memoryBytesPerProducer = 4_096;
/** Evicting a little more than necessary makes evictions rare. */
const keptShare = 0.9;

/** Returns how many producers were evicted. A log within an equal share of `maxProducers` loses none. */
export function limitProducers(logs: readonly Log[], maxProducers: number): number {
  const countAll = (): number => logs.reduce((sum, { producerCount }) => sum + producerCount, 0);
  const before = countAll();
  if (before <= maxProducers) return 0;
  let remaining = Math.floor(maxProducers * keptShare);
  for (const [i, log] of logs.toSorted((a, b) => a.producerCount - b.producerCount).entries()) {
    const share = Math.max(1, Math.floor(remaining / (logs.length - i)));
    if (log.producerCount > share) log.evictIdleProducers(share);
    remaining -= log.producerCount;
  }
  return before - countAll();
}
