/**
 * Bounds the idempotent producers that all logs of a broker remember together.
 *
 * Appends are never rejected for it, because followers must take whatever their leader has. Instead the logs with the most
 * producers forget those that have been silent longest, as `producer.id.expiration.ms` would make them do later.
 */
import type { PartitionLog } from '@jackdaw/log';

type Log = Pick<PartitionLog, 'producerCount' | 'evictSilentProducers'>;

/** The broker remembers one producer of one partition for each so many bytes of its memory. */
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
    if (log.producerCount > share) log.evictSilentProducers(share);
    remaining -= log.producerCount;
  }
  return before - countAll();
}
