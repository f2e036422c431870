/**
 * A record source for explicit offset ranges. Like the console, it orders records by timestamp across partitions, provided that
 * they are few enough to buffer.
 */
import { Consumer, listOffsets, partitionKey, type ConsumedRecord } from '@jackdaw/client';
import { UsageError } from '../failure.ts';
import type { PartitionRange } from '../input/offset-ranges.ts';
import { resetWithWarning, type RecordSource, type SourceOptions } from './record-source.ts';

/** The maximum number of records to buffer and sort. Larger ranges are printed in arrival order. */
const maxSorted = 10_000;

export async function openRanges(
  { cluster, topics, isolationLevel, warn }: Omit<SourceOptions, 'range' | 'partitions'>,
  ranges: readonly PartitionRange[],
): Promise<RecordSource> {
  const [topic = '', another] = topics;
  if (another !== undefined) throw new UsageError('--range requires exactly one topic');
  const { partitions } = await cluster.topic(topic);
  const missing = ranges.find((range) => !partitions.some(({ partition }) => partition === range.partition));
  if (missing !== undefined) {
    throw new UsageError(
      `${topic} has no partition ${missing.partition}`,
      `it has ${partitions.length} partition(s), numbered from 0`,
    );
  }
  const logs = await listOffsets(
    cluster,
    ranges.map(({ partition }) => ({ topic, partition, at: 'latest' as const })),
    { isolationLevel },
  );
  const ends = new Map(
    ranges.map(({ partition, to }, i) => [partitionKey(topic, partition), Math.min(to, logs[i]?.offset ?? to)]),
  );
  const consumer = new Consumer(cluster, { isolationLevel, ...resetWithWarning('earliest', warn) });
  consumer.assign(
    ranges.map(({ partition, from, to }) => ({
      topic,
      partition,
      start: Math.min(from, ends.get(partitionKey(topic, partition)) ?? to),
    })),
  );
  const source = {
    warnings: [],
    ends,
    partitions: ranges.map(({ partition }) => ({ topic, partition })),
    poll: (timeoutMs) => consumer.poll(timeoutMs),
    position: (one) => consumer.position(one.topic, one.partition),
    interrupt: () => consumer.interrupt(),
    close: () => consumer.close(),
  } satisfies RecordSource;
  const total = ranges.reduce((sum, { from, to }) => sum + to - from, 0);
  return total > maxSorted ? source : sorted(source);
}

/** Wraps a source to buffer its records and return them in timestamp order once all have arrived. */
function sorted(source: RecordSource & { readonly ends: ReadonlyMap<string, number> }): RecordSource {
  const records: ConsumedRecord[] = [];
  let isGiven = false;
  const endOf = (topic: string, partition: number): number => source.ends.get(partitionKey(topic, partition)) ?? 0;
  return {
    ...source,
    poll: async (timeoutMs) => {
      for (const record of await source.poll(timeoutMs)) {
        if (record.offset < endOf(record.topic, record.partition)) records.push(record);
      }
      const isWhole = source.partitions.every((one) => (source.position(one) ?? -1) >= endOf(one.topic, one.partition));
      if (!isWhole) return [];
      isGiven = true;
      return records.splice(0).sort((a, b) => a.timestamp - b.timestamp || a.partition - b.partition || a.offset - b.offset);
    },
    // Report no progress until the buffered records have been returned, so that the caller keeps polling.
    position: (one) => (isGiven ? source.position(one) : -1),
  };
}
