/**
 * Tells the user of `consume` about transactions: an open one that holds records back, or records that are not committed.
 */
import { abridged } from '@jackdaw/base';
import { findOpenTransactions, withStatuses, type Cluster, type TopicPartition } from '@jackdaw/client';
import type { PartitionRange } from '../input/offset-ranges.ts';
import type { RecordWriter } from '../output/record-format.ts';
import type { RecordSource } from './record-source.ts';

interface Selection {
  readonly topics: readonly string[];
  /** Empty for a group, which may read any partition of the topics. */
  readonly partitions: readonly TopicPartition[];
  readonly ranges: readonly PartitionRange[] | null;
}

/** Returns a warning if open transactions keep a read_committed consumer from selected records. */
export async function openTransactionWarnings(cluster: Cluster, { topics, partitions, ranges }: Selection): Promise<string[]> {
  const ofTopics = (): TopicPartition[] =>
    topics.flatMap((topic) => (cluster.cachedTopic(topic)?.partitions ?? []).map(({ partition }) => ({ topic, partition })));
  const positions = (await findOpenTransactions(cluster, partitions.length > 0 ? partitions : ofTopics()))
    .filter(({ partition, offset }) => ranges?.some((range) => range.partition === partition && range.to > offset) ?? true)
    .map(({ topic, partition, offset }) => `${topic}-${partition} from offset ${offset}`);
  if (positions.length === 0) return [];
  const remedy = 'see `jackdaw transaction list`, or read them with --isolation-level read_uncommitted';
  return [`an open transaction holds back the records of ${abridged(positions)}; ${remedy}`];
}

/** Wraps a read_uncommitted source, so that its records have a `status` unless they are committed. */
export function markedSource(cluster: Cluster, source: RecordSource): RecordSource {
  const poll: RecordSource['poll'] = async (timeoutMs) => {
    const records = await source.poll(timeoutMs);
    const marked = await withStatuses({ cluster }, records);
    // A group recognizes the records that have been printed by their identity, so the originals are returned.
    return records.map((record, i) => Object.assign(record, marked[i]));
  };
  return { ...source, poll };
}

/** Wraps a writer whose format has no field for the status. */
export function withStatusWarnings(write: RecordWriter, warn: (text: string) => void): RecordWriter {
  let hasSeenUnstable = false;
  return (record) => {
    const { topic, partition, offset, status } = record;
    if (status === 'aborted') warn(`the record of ${topic}-${partition} at offset ${offset} was aborted`);
    // A consumer that follows a transactional producer gets nearly every record before it is committed.
    if (status === 'unstable' && !hasSeenUnstable) {
      hasSeenUnstable = true;
      warn(`records from ${topic}-${partition} offset ${offset} on may yet be aborted; -f json shows the status of each record`);
    }
    return write(record);
  };
}
