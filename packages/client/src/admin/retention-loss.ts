/**
 * Estimates how many records a change of retention or cleanup policy deletes. The counts are differences of offsets, and ignore
 * that brokers delete whole segments, so some of the records may stay longer.
 */
import { formatAmount } from '@jackdaw/base';
import type { Retention } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';
import { partitionKey, type TopicPartition } from '../records.ts';
import { describeLogDirs } from './cluster-info.ts';
import { listOffsets, type OffsetSpec } from './offsets.ts';

export interface RetentionChange {
  readonly topic: string;
  readonly before: Retention;
  readonly after: Retention;
  /** A mirrored topic follows the log start offset of its source, and has no retention of its own. */
  readonly isMirrored: boolean;
  readonly hasDeliveryDelay: boolean;
}

export interface TopicLoss {
  readonly records: number;
  readonly text: string;
}

/** The rules that a change tightens. A limit that it does not lower is Infinity. */
interface Tightening {
  readonly maxAgeMs: number;
  readonly maxBytes: number;
  readonly isTiered: boolean;
  readonly isScheduling: boolean;
  /** Describes the deleted records that cannot be counted from offsets. */
  readonly uncounted: readonly string[];
}

interface AffectedPartition extends TopicPartition, Tightening {
  readonly leaderId: number;
}

interface PartitionLoss {
  readonly topic: string;
  readonly total: number;
  /** Null if any number of the records may be deleted. */
  readonly deleted: number | null;
}

/** Records that expire by the next retention check count as deleted. This is the default interval between checks. */
const retentionCheckMs = 300_000;
const deadlineMs = 5_000;

export class LossEstimator {
  readonly #cluster: Cluster;
  readonly #brokerId: number | null;
  /** The partition sizes of each broker that has been asked. */
  readonly #sizes = new Map<number, ReadonlyMap<string, number>>();

  /** With a `brokerId`, only the partitions that have a replica on that broker count. */
  constructor(cluster: Cluster, brokerId: number | null = null) {
    this.#cluster = cluster;
    this.#brokerId = brokerId;
  }

  /** Omits the topics that lose nothing. */
  async estimate(changes: readonly RetentionChange[]): Promise<TopicLoss[]> {
    const all = changes.map((change) => [change.topic, tighteningOf(change)] as const);
    const tightened = all.filter(([, tightening]) => reasonsOf(tightening).length > 0);
    if (tightened.length === 0) return [];
    const { topics } = await this.#cluster.fetchMetadata(tightened.map(([topic]) => topic));
    const partitions = tightened.flatMap(([topic, tightening]) => {
      const metadata = topics.find(({ name }) => name === topic);
      expectSuccess(metadata?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      return (metadata?.partitions ?? [])
        .filter(({ replicas }) => this.#brokerId === null || replicas.includes(this.#brokerId))
        .map(({ partition, leaderId }) => ({ topic, partition, leaderId, ...tightening }));
    });
    const offline = Map.groupBy(
      partitions.filter(({ leaderId }) => leaderId < 0),
      ({ topic }) => topic,
    );
    const counted = Map.groupBy(await this.#count(partitions.filter(({ leaderId }) => leaderId >= 0)), ({ topic }) => topic);
    const losses = tightened.flatMap(
      ([topic, tightening]) => lossOf(topic, tightening, counted.get(topic) ?? [], offline.get(topic)?.length ?? 0) ?? [],
    );
    for (const { topic } of changes.filter(({ hasDeliveryDelay }) => hasDeliveryDelay)) {
      const hidden = await this.#countDelayed(partitions.filter((one) => one.topic === topic)).catch(() => null);
      const amount = `${hidden ?? 'an unknown number of'} delayed record(s) of topic "${topic}"`;
      if (hidden !== 0) losses.push({ records: hidden ?? 0, text: `the change also applies to ${amount}, once they are due` });
    }
    return losses;
  }

  /** Counts the records that a delivery delay hides. Brokers keep them until they are due. Requires CLUSTER_ACTION. */
  async #countDelayed(partitions: readonly TopicPartition[]): Promise<number> {
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }));
    const visible = await listOffsets(this.#cluster, queries, { deadlineMs });
    const stored = await listOffsets(this.#cluster, queries, { deadlineMs, withDelayed: true });
    return stored.reduce((sum, { offset }, i) => sum + offset - (visible[i]?.offset ?? 0), 0);
  }

  async #count(partitions: readonly AffectedPartition[]): Promise<PartitionLoss[]> {
    const offsetsAt = async (specOf: (partition: AffectedPartition) => OffsetSpec): Promise<number[]> => {
      const queries = partitions.map((one) => ({ topic: one.topic, partition: one.partition, at: specOf(one) }));
      return (await listOffsets(this.#cluster, queries, { deadlineMs })).map(({ offset }) => offset);
    };
    const checkMs = Math.floor(this.#cluster.options.platform.clock.wallMs()) + retentionCheckMs;
    const starts = await offsetsAt(() => 'earliest');
    const ends = await offsetsAt(() => 'latest');
    const firstKept = await offsetsAt(({ maxAgeMs }) => (maxAgeMs < checkMs ? { timestamp: checkMs - maxAgeMs } : 'earliest'));
    const losses: PartitionLoss[] = [];
    for (const [i, partition] of partitions.entries()) {
      const [start = 0, end = 0, kept = -1] = [starts[i], ends[i], firstKept[i]];
      const total = end - start;
      const expired = kept < 0 ? total : Math.min(total, kept - start);
      const excess = expired === total ? 0 : await this.#excessOf(partition, total);
      losses.push({ topic: partition.topic, total, deleted: excess === null ? null : Math.max(expired, excess) });
    }
    return losses;
  }

  /** Returns the number of records that are deleted for another reason than their age, or null if that is unknown. */
  async #excessOf(affected: AffectedPartition, total: number): Promise<number | null> {
    const { topic, partition, leaderId, maxBytes, isTiered, uncounted } = affected;
    if (uncounted.length > 0) return null;
    if (maxBytes === Infinity) return 0;
    // DescribeLogDirs reports only the local part of a tiered partition.
    const sizeBytes = isTiered ? undefined : (await this.#sizesOn(leaderId)).get(partitionKey(topic, partition));
    if (sizeBytes === undefined) return null;
    return sizeBytes <= maxBytes ? 0 : Math.ceil(total * (1 - maxBytes / sizeBytes));
  }

  /** Returns no sizes if the user may not describe the cluster. */
  async #sizesOn(brokerId: number): Promise<ReadonlyMap<string, number>> {
    const known = this.#sizes.get(brokerId);
    if (known !== undefined) return known;
    const directories = await describeLogDirs(this.#cluster.probing(), brokerId, { deadlineMs }).catch(() => []);
    const replicas = directories.flatMap(({ partitions }) => partitions).filter(({ isFuture }) => !isFuture);
    const sizes = new Map(replicas.map(({ topic, partition, sizeBytes }) => [partitionKey(topic, partition), sizeBytes]));
    this.#sizes.set(brokerId, sizes);
    return sizes;
  }
}

export function canDeleteRecords(change: RetentionChange): boolean {
  return describeTightening(change).length > 0;
}

/** Describes the records that only the new rules delete, such as "those older than 1 h", whether or not the topic has any. */
export function describeTightening(change: RetentionChange): string[] {
  return reasonsOf(tighteningOf(change));
}

function tighteningOf({ before, after, isMirrored }: RetentionChange): Tightening {
  const expires = ({ isDeleting }: Retention): boolean => isDeleting && !isMirrored;
  const compacts = ({ isCompacting, isTiered }: Retention): boolean => isCompacting && !isTiered;
  const lowered = (limit: 'retentionMs' | 'retentionBytes'): number =>
    expires(after) && (!expires(before) || after[limit] < before[limit]) ? after[limit] : Infinity;
  const uncounted: string[] = [];
  if (compacts(after) && (!compacts(before) || after.minCompactionLagMs < before.minCompactionLagMs))
    uncounted.push('all but the latest record of each key, and those without a key');
  if (compacts(after) && after.deleteRetentionMs < before.deleteRetentionMs)
    uncounted.push(`tombstones older than ${formatAmount(after.deleteRetentionMs, 'ms')}`);
  if (before.isTiered && !after.isTiered) uncounted.push('those that are only in the object store');
  const { isTiered, isScheduling } = after;
  return { maxAgeMs: lowered('retentionMs'), maxBytes: lowered('retentionBytes'), isTiered, isScheduling, uncounted };
}

function reasonsOf({ maxAgeMs, maxBytes, isScheduling, uncounted }: Tightening): string[] {
  return [
    ...(maxAgeMs === Infinity
      ? []
      : [`${isScheduling ? 'delivered records' : 'those'} older than ${formatAmount(maxAgeMs, 'ms')}`]),
    ...(maxBytes === Infinity ? [] : [`the oldest beyond ${formatAmount(maxBytes, 'bytes')} per partition`]),
    ...uncounted,
  ];
}

function lossOf(topic: string, tightening: Tightening, counted: readonly PartitionLoss[], offline: number): TopicLoss | null {
  const total = counted.reduce((sum, one) => sum + one.total, 0);
  const records = counted.reduce((sum, one) => sum + (one.deleted ?? one.total), 0);
  if (records + offline === 0) return null;
  const precision = tightening.isScheduling || counted.some(({ deleted }) => deleted === null) ? 'up to' : 'about';
  const unknown = offline === 0 ? '' : `, and an unknown number in ${offline} offline partition(s),`;
  const amount =
    counted.length === 0
      ? `an unknown number of records of the offline topic "${topic}"`
      : `${precision} ${records} of the ${total} record(s) of topic "${topic}"${unknown}`;
  return { records, text: `${amount} will be permanently deleted: ${reasonsOf(tightening).join(', and ')}` };
}
