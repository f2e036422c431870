/**
 * Measures a group's time lag by fetching its oldest unread records. This is for clusters whose coordinators do not measure lag,
 * such as Apache Kafka. It needs READ on the topics, and one measurement yields no trend.
 */
import {
  ageOfRecord,
  fetchBatches,
  readFetched,
  type Cluster,
  type FetchedRange,
  type GroupLag,
  type LagStatus,
  type LagWarning,
} from '@jackdaw/client';
import type { Codecs } from '@jackdaw/protocol';
import type { GroupRow, GroupView } from '../group-view.ts';

/**
 * The most fetches per partition in the search for its oldest unread record. Several may be needed to get past transaction
 * markers and aborted batches.
 */
const maxFetches = 20;
const fetchBytes = 64 * 1024;
const concurrentPartitions = 8;

export async function fetchedLagOf(cluster: Cluster, { group, rows, coverage }: GroupView): Promise<GroupLag> {
  const { nodeCodecs } = await import('@jackdaw/codecs');
  const ages = new Map<GroupRow, number | null>();
  const waiting = rows.values();
  const work = async (): Promise<void> => {
    // A record that cannot be read or decoded, for example without the READ permission, has an unknown age.
    for (const row of waiting) {
      if (group.type === 'share' && mayStartAtFinishedRecord(row)) continue;
      ages.set(row, await ageOfOldestUnread(cluster, row, nodeCodecs).catch(() => null));
    }
  };
  await Promise.all(Array.from({ length: concurrentPartitions }, work));
  const partitions = rows.map((row) => {
    const { topic, partition, lag, currentOffset, logStartOffset, logEndOffset } = row;
    const beyondEnd = logEndOffset === null ? null : Math.max(0, (currentOffset ?? 0) - logEndOffset);
    const deleted = logStartOffset === null ? null : Math.max(0, logStartOffset - (currentOffset ?? logStartOffset));
    const ageMs = ages.get(row) ?? null;
    return { topic, partition, ...statusOf(lag, ageMs === null ? null : ageMs / 1_000, deleted, beyondEnd) };
  });
  const total = (
    field: 'lag' | 'lagSeconds' | 'deletedRecords' | 'offsetsBeyondEnd',
    combine: (a: number, b: number) => number,
  ): number | null =>
    partitions.reduce<number | null>(
      (all, { [field]: value }) => (all === null || value === null ? null : combine(all, value)),
      0,
    );
  const status = statusOf(
    total('lag', (a, b) => a + b),
    total('lagSeconds', Math.max),
    total('deletedRecords', (a, b) => a + b),
    total('offsetsBeyondEnd', (a, b) => a + b),
  );
  const isCaughtUp = status.lagSeconds === 0 && status.offsetsBeyondEnd === 0;
  return {
    groupId: group.groupId,
    ...status,
    ...coverage,
    // A consumer group's topics are known for certain only from its members' assignments. Without any, some topics may be missed.
    mayOmitTopics: group.type !== 'share' && group.members.every((member) => member.partitions.length === 0),
    trend: isCaughtUp ? 'caught-up' : null,
    growthRate: null,
    catchUpSeconds: isCaughtUp ? 0 : null,
    partitions,
  };
}

/**
 * Whether the record at a share group's start offset may already be acknowledged, which would make its age meaningless. The start
 * offset can trail the acknowledgements, and Kafka's APIs do not tell which records are finished.
 */
function mayStartAtFinishedRecord({ lag, currentOffset, logStartOffset, logEndOffset }: GroupRow): boolean {
  if (lag === null || lag === 0 || logEndOffset === null) return false;
  return logEndOffset - lag > Math.max(currentOffset ?? 0, logStartOffset ?? 0);
}

function statusOf(
  lag: number | null,
  lagSeconds: number | null,
  deletedRecords: number | null,
  offsetsBeyondEnd: number | null,
): LagStatus {
  const warnings: LagWarning[] = [];
  if ((deletedRecords ?? 0) > 0) warnings.push('deleted');
  if ((offsetsBeyondEnd ?? 0) > 0) warnings.push('beyond-end');
  return {
    lag,
    lagSeconds,
    stalledSeconds: null,
    retentionUsed: null,
    expiresInSeconds: null,
    deletedRecords,
    skippedRecords: null,
    pendingReplayRecords: null,
    offsetsBeyondEnd,
    warnings,
  };
}

async function ageOfOldestUnread(cluster: Cluster, row: GroupRow, codecs: Codecs): Promise<number | null> {
  const { topic, partition, lag, currentOffset, logStartOffset, logEndOffset } = row;
  if (lag === 0) return 0;
  if (lag === null || logStartOffset === null || logEndOffset === null) return null;
  let offset = Math.max(currentOffset ?? 0, logStartOffset);
  const fetchAs = async (isolationLevel: 'read_committed' | 'read_uncommitted'): Promise<FetchedRange | undefined> =>
    (await fetchBatches(cluster, { topic, from: [{ partition, offset }], isolationLevel, maxBytes: fetchBytes }))[0];
  for (let fetches = 0; offset < logEndOffset; fetches++) {
    if (fetches === maxFetches) return null;
    // Fetch with read_committed first, because only that identifies aborted records. If it returns nothing, use read_uncommitted,
    // which also sees the records of an open transaction.
    let range = await fetchAs('read_committed');
    if (range?.kind === 'empty') range = await fetchAs('read_uncommitted');
    if (range?.kind !== 'data') return null;
    const { records, nextOffset } = readFetched(
      { topic, partition, bytes: range.bytes, fromOffset: offset, aborted: range.aborted },
      codecs,
    );
    if (records[0] !== undefined) return ageOfRecord(records[0].timestamp, Date.now());
    offset = nextOffset;
  }
  return 0;
}
