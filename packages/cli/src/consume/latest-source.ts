/**
 * The record source of `jackdaw consume --latest`. It reads the topics once to find each key's current record, and then again to
 * print those. Filters other than the key apply only the second time, so they cannot make an older value look current.
 */
import {
  bulkReadOptions,
  Consumer,
  findLatestRecords,
  maxLatestKeys,
  partitionKey,
  TooManyKeysError,
  type ConsumedRecord,
  type KeyDecoder,
} from '@jackdaw/client';
import { CommandError } from '../failure.ts';
import type { RecordFilter } from './record-filter.ts';
import { assignedSource, selectedPartitions, type RecordSource, type SourceOptions } from './record-source.ts';

export interface LatestSource extends RecordSource {
  /** Returns whether a polled record is current, and if so, counts it as read. */
  readonly takeCurrent: (record: ConsumedRecord) => boolean;
  /** Once the source has been read to its end, returns a warning if current records have disappeared between the two reads. */
  explainMissing(): string | null;
}

interface Search {
  readonly decoder: KeyDecoder;
  readonly filter: RecordFilter;
  readonly signal: AbortSignal;
}

export async function openLatest(options: SourceOptions, { decoder, filter, signal }: Search): Promise<LatestSource> {
  const { cluster } = options;
  const printed = new Set((await selectedPartitions(options)).map(({ topic, partition }) => partitionKey(topic, partition)));
  // A record in one of the selected partitions may have been superseded in any other.
  const partitions = await selectedPartitions({ ...options, partitions: undefined });
  const latest = await findLatestRecords(cluster, { partitions, decoder, signal }, filter.matchesKey).catch(explainLimit);
  const ranges = latest.ranges.map((range) =>
    printed.has(partitionKey(range.topic, range.partition)) ? range : { ...range, from: 0, to: 0, count: 0 },
  );
  const consumer = new Consumer(cluster, { isolationLevel: 'read_committed', ...bulkReadOptions(ranges.length) });
  consumer.assign(ranges.map(({ topic, partition, from }) => ({ topic, partition, start: from })));
  const { splitKeyCount, keylessCount } = latest;
  const warnings = [
    splitKeyCount > 0 && `${splitKeyCount} key(s) are in several partitions; the latest timestamp decides which value is current`,
    keylessCount > 0 && `--latest leaves out ${keylessCount} record(s) without a key`,
  ].filter((warning) => warning !== false);
  let unreadCount = ranges.reduce((sum, { count }) => sum + count, 0);
  return {
    ...assignedSource(consumer, signal.aborted ? [] : warnings),
    ends: new Map(ranges.map(({ topic, partition, to }) => [partitionKey(topic, partition), to])),
    takeCurrent: (record) => {
      const isCurrent = latest.isCurrent(record);
      if (isCurrent) unreadCount--;
      return isCurrent;
    },
    explainMissing: () =>
      unreadCount <= 0
        ? null
        : `${unreadCount} key(s) are missing, because compaction or retention removed their records meanwhile, or reading ` +
          'timed out; run the command again',
  };
}

function explainLimit(error: unknown): never {
  if (!(error instanceof TooManyKeysError)) throw error;
  const message = `--latest can track ${maxLatestKeys} keys, but found more; a key counts once for each partition that has it`;
  throw new CommandError('TOO_MANY_KEYS', message, {
    hint: 'select one key with --key, or export all records with -f json and pick the latest ones in a database',
    cause: error,
  });
}
