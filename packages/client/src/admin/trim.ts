/**
 * Plans and applies the deletion of a partition's oldest records.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import type { TopicPartition } from '../records.ts';
import { deleteRecords } from './topics.ts';
import { listOffsets, type OffsetSpec } from './offsets.ts';

export type TrimBoundary = 'latest' | { readonly timestamp: number } | { readonly offset: number };

export interface Trim extends TopicPartition {
  readonly startOffset: number;
  /** Exceeds `endOffset` only if the boundary is such an offset. The caller must reject that plan. */
  readonly newStartOffset: number;
  readonly endOffset: number;
}

/** Resolves the boundary to an offset in each partition. A timestamp selects the first record at or after that time. */
export async function planTrims(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  boundary: TrimBoundary,
): Promise<Trim[]> {
  const offsetsAt = async (at: OffsetSpec): Promise<number[]> => {
    const queries = partitions.map((partition) => ({ ...partition, at }));
    return (await listOffsets(cluster, queries)).map(({ offset }) => offset);
  };
  const starts = await offsetsAt('earliest');
  // Read the ends first, so that a record which arrives after the search by time is not deleted.
  const ends = await offsetsAt('latest');
  const found = typeof boundary === 'object' && 'timestamp' in boundary ? await offsetsAt(boundary) : [];
  return partitions.map(({ topic, partition }, i) => {
    const [startOffset = 0, endOffset = 0, atTime = -1] = [starts[i], ends[i], found[i]];
    const searched = atTime < 0 ? endOffset : Math.min(atTime, endOffset);
    const offset = typeof boundary === 'object' && 'offset' in boundary ? boundary.offset : searched;
    return { topic, partition, startOffset, newStartOffset: Math.max(startOffset, offset), endOffset };
  });
}

/** Deletes the planned records of one partition, and returns the broker's error if it rejects that. */
export async function applyTrim(cluster: Cluster, { topic, partition, newStartOffset }: Trim): Promise<KafkaError | undefined> {
  try {
    await deleteRecords(cluster, [{ topic, partition, beforeOffset: newStartOffset }]);
    return undefined;
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    if (error.code !== ErrorCode.POLICY_VIOLATION) return error;
    // A DeleteRecords response has no error message.
    return new KafkaError(
      error.code,
      "records can be deleted only if the topic's cleanup.policy includes delete, and only up to the first pending record of a " +
        'schedule topic',
    );
  }
}
