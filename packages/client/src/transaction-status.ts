/**
 * Tells readers what transactions do to their results: where an open one stops a read_committed reader, and which of a
 * read_uncommitted reader's records are not committed.
 */
import { isBatchPrefix } from '@jackdaw/protocol';
import { listOffsets } from './admin/offsets.ts';
import type { Cluster } from './cluster.ts';
import { fetchBatches, type FetchedRange } from './fetch-batches.ts';
import { eachFetchedBatch, type FetchedBytes } from './fetched-batches.ts';
import { partitionKey, type ConsumedRecord, type RecordStatus, type TopicPartition } from './records.ts';

/** `offset` is the last stable offset, at which read_committed readers stop. */
export interface OpenTransaction extends TopicPartition {
  readonly offset: number;
}

/** The offsets [from, to) of a partition, whose records are not committed. */
export interface StatusRange {
  readonly from: number;
  readonly to: number;
  readonly status: RecordStatus;
}

export interface StatusReader {
  readonly cluster: Cluster;
  /** Fetches a batch of which the leader has sent only a prefix, as it does for the HTTP applications in a broker. */
  readonly readLarge?: <T>(prefix: FetchedBytes, use: (range: FetchedRange) => Promise<T>) => Promise<T>;
}

const maxFetchBytes = 1024 * 1024;

export async function findOpenTransactions(cluster: Cluster, partitions: readonly TopicPartition[]): Promise<OpenTransaction[]> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }));
  // In this order, records that are produced between the two requests do not look like an open transaction.
  const ends = await listOffsets(cluster, queries, { isolationLevel: 'read_uncommitted' });
  const stable = await listOffsets(cluster, queries, { isolationLevel: 'read_committed' });
  return stable
    .filter(({ offset }, i) => offset < (ends[i]?.offset ?? 0))
    .map(({ topic, partition, offset }) => ({ topic, partition, offset }));
}

/** The HTTP response header that has {@link openTransactionsText}. */
export const openTransactionsHeader = 'jackdaw-open-transactions';

/** Formats the open transactions of one topic as `PARTITION:OFFSET,…`. */
export function openTransactionsText(transactions: readonly OpenTransaction[]): string {
  return transactions.map(({ partition, offset }) => `${partition}:${offset}`).join(',');
}

/** Returns the records of a read_uncommitted reader, with a `status` on those that are not committed. */
export async function withStatuses(reader: StatusReader, records: readonly ConsumedRecord[]): Promise<ConsumedRecord[]> {
  const ranges = new Map<string, readonly StatusRange[]>();
  for (const [key, ofPartition] of Map.groupBy(records, ({ topic, partition }) => partitionKey(topic, partition))) {
    const { topic, partition, offset } = ofPartition[0] as ConsumedRecord;
    const from = ofPartition.reduce((min, record) => Math.min(min, record.offset), offset);
    const to = ofPartition.reduce((max, record) => Math.max(max, record.offset), offset) + 1;
    ranges.set(key, await readStatusRanges(reader, { topic, partition, from, to }));
  }
  return records.map((record) => withStatus(record, ranges.get(partitionKey(record.topic, record.partition)) ?? []));
}

/** `ranges` must be in offset order. */
export function withStatus(record: ConsumedRecord, ranges: readonly StatusRange[]): ConsumedRecord {
  const range = ranges.find(({ to }) => record.offset < to);
  return range === undefined || record.offset < range.from ? record : { ...record, status: range.status };
}

/** Fetches the offsets again with read_committed, because only such a response lists the aborted transactions. */
export async function readStatusRanges(
  { cluster, readLarge }: StatusReader,
  { topic, partition, from, to }: TopicPartition & { readonly from: number; readonly to: number },
): Promise<StatusRange[]> {
  const ranges: StatusRange[] = [];
  let offset = from;
  const addBatches = async ({ bytes, aborted }: FetchedRange): Promise<void> => {
    for (const { header, isHidden } of eachFetchedBatch({ topic, partition, bytes, aborted })) {
      offset = Math.max(offset, header.lastOffset + 1);
      if (!isHidden || header.isControl) continue;
      const start = ranges.at(-1)?.to === header.baseOffset ? ranges.pop()?.from : undefined;
      ranges.push({ from: start ?? header.baseOffset, to: header.lastOffset + 1, status: 'aborted' });
    }
  };
  while (offset < to) {
    const params = { topic, from: [{ partition, offset }], isolationLevel: 'read_committed', maxBytes: maxFetchBytes } as const;
    const range = (await fetchBatches(cluster, params))[0] as FetchedRange;
    const fromOffset = offset;
    if (range.kind !== 'empty' && range.kind !== 'outside') {
      if (readLarge === undefined || !isBatchPrefix(range.bytes)) await addBatches(range);
      else await readLarge({ topic, partition, bytes: range.bytes, fromOffset, aborted: range.aborted ?? [] }, addBatches);
    }
    // The outcome is unknown if the fetch has no whole batch, as at the last stable offset or after retention has deleted it.
    if (offset === fromOffset) return [...ranges, { from: offset, to, status: 'unstable' }];
  }
  return ranges;
}
