/**
 * Bounds the number of idempotent producers and transaction verifications that a broker's logs track in total.
 *
 * Appends are never rejected for this, because followers must accept whatever their leader has. Instead, the logs with the most
 * producers evict the least recently active ones, as `producer.id.expiration.ms` would do later.
 */
import type { PartitionLog } from '@jackdaw/log';

type Log = Pick<PartitionLog, 'producerCount' | 'evictIdleProducers'>;

/** The broker tracks one producer entry per this many bytes of its memory. */
export const memoryBytesPerProducer = 4_096;
const maxTotalVerifications = 100_000;
/** Evicting a little more than necessary makes evictions rare. */
const keptShare = 0.9;

/** Returns how many producers were evicted. A log within an equal share of `maxProducers` loses none. */
export function limitProducers(logs: readonly Log[], maxProducers: number): number {
  return trimLargest(logs, maxProducers, {
    countOf: (log) => log.producerCount,
    trim: (log, keep) => log.evictIdleProducers(keep),
  });
}

/**
 * Bounds the transaction verifications of all logs. A failed verification is kept to order the producer's retries, so batches
 * with made-up producer ids would otherwise fill every partition's table.
 */
export function limitVerifications(logs: readonly Pick<PartitionLog, 'verificationCount' | 'evictVerifications'>[]): void {
  trimLargest(logs, maxTotalVerifications, {
    countOf: (log) => log.verificationCount,
    trim: (log, keep) => log.evictVerifications(keep),
  });
}

interface Table<L> {
  readonly countOf: (log: L) => number;
  readonly trim: (log: L, keep: number) => void;
}

/** If the logs have more than `maxEntries` together, trims those above an equal share. Returns how many entries were removed. */
function trimLargest<L>(logs: readonly L[], maxEntries: number, { countOf, trim }: Table<L>): number {
  const countAll = (): number => logs.reduce((sum, log) => sum + countOf(log), 0);
  const before = countAll();
  if (before <= maxEntries) return 0;
  let remaining = Math.floor(maxEntries * keptShare);
  for (const [i, log] of logs.toSorted((a, b) => countOf(a) - countOf(b)).entries()) {
    const share = Math.max(1, Math.floor(remaining / (logs.length - i)));
    if (countOf(log) > share) trim(log, share);
    remaining -= countOf(log);
  }
  return before - countAll();
}
