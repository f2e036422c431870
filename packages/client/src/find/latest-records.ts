/**
 * Finds the current record of each key. Only the offsets are kept, so the caller reads the partitions again to get the records.
 */
import { expectDefined } from '@jackdaw/base';
import type { Cluster } from '../cluster.ts';
import type { ConsumedRecord, TopicPartition } from '../records.ts';
import { keyIdentityOf } from './key-set.ts';
import { LatestIndex } from './latest-index.ts';
import { scanKeys, type KeyScan } from './scan-keys.ts';

/** The index of this many keys takes about 1.5 GB. */
export const maxLatestKeys = 25_000_000;

export interface LatestRecords {
  /** For each partition, the offsets [from, to) that contain its current records, and the number of those. */
  readonly ranges: readonly (TopicPartition & { readonly from: number; readonly to: number; readonly count: number })[];
  /** The number of keys that are in several partitions, so that timestamps decided which record is current. */
  readonly splitKeyCount: number;
  readonly keylessCount: number;
  isCurrent(record: ConsumedRecord): boolean;
}

/**
 * Reads the committed records. A key whose current record is a tombstone is left out, and so is one that `isRequested` rejects.
 * Throws TooManyKeysError beyond {@link maxLatestKeys}.
 */
export async function findLatestRecords(
  cluster: Cluster,
  scan: KeyScan,
  isRequested: (record: ConsumedRecord, keyJson: Uint8Array | null) => boolean,
): Promise<LatestRecords> {
  const { partitions } = scan;
  const indexes = new Map<string, number[]>();
  for (const [i, { topic, partition }] of partitions.entries()) indexes.getOrInsert(topic, [])[partition] = i;
  const indexOf = ({ topic, partition }: TopicPartition): number =>
    expectDefined(indexes.get(topic)?.[partition], 'the partition was scanned');
  const index = new LatestIndex(maxLatestKeys);
  let keylessCount = 0;
  await scanKeys(cluster, scan, 'read_committed', (record, json) => {
    if (!isRequested(record, json)) return;
    if (record.key === null) keylessCount++;
    else index.add(`${record.topic}/${keyIdentityOf(record.key, json)}`, indexOf(record), record);
  });
  const { offsets, splitKeyCount } = index.finish(partitions.length);
  const ranges = partitions.map(({ topic, partition }, i) => {
    const current = offsets[i] as Float64Array;
    return { topic, partition, from: current[0] ?? 0, to: (current.at(-1) ?? -1) + 1, count: current.length };
  });
  const isCurrent = (record: ConsumedRecord): boolean => includesSorted(offsets[indexOf(record)] as Float64Array, record.offset);
  return { ranges, splitKeyCount, keylessCount, isCurrent };
}

function includesSorted(numbers: Float64Array, number: number): boolean {
  let [low, high] = [0, numbers.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((numbers[middle] as number) < number) low = middle + 1;
    else high = middle;
  }
  return numbers[low] === number;
}
