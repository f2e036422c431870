/**
 * Finds the records that a consumer group reads next in a partition. If the group is stuck, one of them is the cause.
 *
 * The brokers do not know the consumers' isolation level, and Kafka's default is read_uncommitted. The records of aborted and
 * open transactions are therefore included, and marked.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import { partitionKey, type TopicPartition } from '../records.ts';
import type { Page, PageReader, PageRecord } from '../redrive/page-reader.ts';
import { fetchOffsets } from './groups.ts';
import { listOffsets } from './offsets.ts';

/** Where a group stands in a partition. */
export interface GroupPosition extends TopicPartition {
  /** Null if the group has no committed offset for this partition. */
  readonly committedOffset: number | null;
  readonly startOffset: number;
  readonly lastStableOffset: number;
  readonly endOffset: number;
}

export interface UnreadRecord extends PageRecord, TopicPartition {
  /** A read_committed consumer never receives an `aborted` record, and an `unstable` one only after a transaction has ended. */
  readonly status: 'committed' | 'aborted' | 'unstable';
}

export interface UnreadRecords {
  /** The records from the first requested offset on, in order and with none left out in between. */
  readonly records: readonly UnreadRecord[];
  /** Whether the requested offsets have further records that a limit excluded. */
  readonly hasMore: boolean;
  /** Set if the records end at a batch that cannot be read. */
  readonly unreadable: { readonly offset: number; readonly reason: string } | null;
}

export interface UnreadLimits {
  readonly maxRecords: number;
  /** The limit on the records' total size. The first record is returned even if it is larger. */
  readonly maxBytes: number;
}

/**
 * The most unread records that are returned. It is Kafka's default `max.poll.records`, so the record at which a consumer fails is
 * normally among them.
 */
export const maxUnreadRecords = 500;
/** Roughly the memory of a decoded header, apart from its bytes. */
const headerOverheadBytes = 100;

export async function describeGroupPositions(
  cluster: Cluster,
  groupId: string,
  partitions: readonly TopicPartition[],
): Promise<GroupPosition[]> {
  const queries = (at: 'earliest' | 'latest') => partitions.map(({ topic, partition }) => ({ topic, partition, at }));
  // Read the committed offsets, then the log ends, then the last stable offsets. In any other order, records that arrive in
  // between could make the group seem to be beyond the end, or a transaction seem to be open.
  const committed = await fetchOffsets(cluster, groupId, partitions);
  const ends = await listOffsets(cluster, queries('latest'));
  const stable = await listOffsets(cluster, queries('latest'), { isolationLevel: 'read_committed' });
  const starts = await listOffsets(cluster, queries('earliest'));
  const offsets = new Map(committed.map(({ topic, partition, offset }) => [partitionKey(topic, partition), offset]));
  return partitions.map(({ topic, partition }, i) => {
    const [startOffset = 0, stableOffset = 0, endOffset = 0] = [starts[i]?.offset, stable[i]?.offset, ends[i]?.offset];
    const committedOffset = offsets.get(partitionKey(topic, partition)) ?? null;
    return { topic, partition, committedOffset, startOffset, lastStableOffset: Math.min(stableOffset, endOffset), endOffset };
  });
}

/** Reads the records of the offsets [from, to). By default, those are all that the group has not read. */
export async function readUnreadRecords(
  reader: PageReader,
  position: GroupPosition,
  { maxRecords, maxBytes }: UnreadLimits,
  { from = position.committedOffset ?? 0, to = Infinity }: { readonly from?: number; readonly to?: number } = {},
): Promise<UnreadRecords> {
  const endOffset = Math.min(to, position.endOffset);
  const found: PageRecord[] = [];
  let [sizeBytes, hasMore] = [0, false];
  let unreadable: UnreadRecords['unreadable'] = null;
  for (let offset = Math.max(from, position.startOffset); offset < endOffset && !hasMore && unreadable === null;) {
    const page = await readPage(reader, position, offset, 'read_uncommitted');
    if (page.kind === 'unreadable') unreadable = { offset, reason: page.reason };
    for (const record of page.kind === 'records' ? page.records : []) {
      if (record.offset >= endOffset) break;
      sizeBytes += sizeOf(record);
      hasMore = found.length >= maxRecords || (found.length > 0 && sizeBytes > maxBytes);
      if (hasMore) break;
      found.push(record);
    }
    offset = page.nextOffset;
  }
  const { topic, partition, lastStableOffset } = position;
  const stable = found.filter(({ offset }) => offset < lastStableOffset);
  const aborted = await abortedAmong(reader, position, stable);
  const records = found.map((record): UnreadRecord => {
    const status = record.offset >= lastStableOffset ? 'unstable' : aborted.has(record.offset) ? 'aborted' : 'committed';
    return { ...record, topic, partition, status };
  });
  return { records, hasMore, unreadable };
}

/**
 * Returns notes for the user on why the first unread record may not be the one that the consumer is stuck on, such as a missing
 * committed offset.
 */
export function explainUnreadRecords(position: GroupPosition, { records, unreadable }: UnreadRecords): string[] {
  const { committedOffset: committed, startOffset, lastStableOffset, endOffset } = position;
  const notes: string[] = [];
  const next = records[0]?.offset ?? unreadable?.offset ?? endOffset;
  const ifEarliest = 'Its consumers start here only with auto.offset.reset=earliest.';
  if (committed === null) notes.push(`The group has no committed offset for this partition. ${ifEarliest}`);
  else if (committed > endOffset) {
    notes.push(`The committed offset, ${committed}, is beyond the end of the partition, ${endOffset}. Reset it.`);
  } else if (committed < startOffset) {
    notes.push(`The committed offset, ${committed}, has been deleted: the partition starts at ${startOffset}. ${ifEarliest}`);
  } else if (committed < next) {
    const offsets = next === committed + 1 ? `Offset ${committed} holds` : `Offsets ${committed} to ${next - 1} hold`;
    notes.push(`${offsets} no record. Consumers pass over transaction markers and compacted records by themselves.`);
  }
  if (records.some(({ status }) => status === 'aborted')) {
    notes.push("Aborted records reach only consumers with isolation.level=read_uncommitted, which is the Java client's default.");
  }
  if (records.some(({ status }) => status === 'unstable')) {
    notes.push(
      `A transaction is open from offset ${lastStableOffset}. Consumers with isolation.level=read_committed wait there ` +
        'until it commits or is aborted, and skipping records does not help them.',
    );
  }
  if (unreadable !== null) notes.push(`Offset ${unreadable.offset} cannot be read: ${unreadable.reason}.`);
  return notes;
}

/** Returns the offsets of the records that a read_committed fetch leaves out. */
async function abortedAmong(reader: PageReader, source: TopicPartition, records: readonly PageRecord[]): Promise<Set<number>> {
  const aborted = new Set<number>();
  let remaining = records.map(({ offset }) => offset);
  while (remaining[0] !== undefined) {
    const page = await readPage(reader, source, remaining[0], 'read_committed');
    if (page.kind === 'records') {
      const committed = new Set(page.records.map(({ offset }) => offset));
      for (const offset of remaining) if (offset < page.nextOffset && !committed.has(offset)) aborted.add(offset);
    }
    remaining = remaining.filter((offset) => offset >= page.nextOffset);
  }
  return aborted;
}

async function readPage(
  reader: PageReader,
  source: TopicPartition,
  offset: number,
  isolationLevel: 'read_uncommitted' | 'read_committed',
): Promise<Exclude<Page, { kind: 'outside' }>> {
  const page = await reader.read(source, offset, isolationLevel);
  if (page.kind !== 'outside') return page;
  const problem = `${source.topic}-${source.partition} no longer has offset ${offset}`;
  throw new KafkaError(ErrorCode.OFFSET_NOT_AVAILABLE, `${problem}, because of retention or a leader change; try again`);
}

function sizeOf({ key, value, headers }: PageRecord): number {
  const headerBytes = headers.reduce((sum, one) => sum + headerOverheadBytes + one.key.length + (one.value?.length ?? 0), 0);
  return (key?.length ?? 0) + (value?.length ?? 0) + headerBytes;
}
