/**
 * Admin functions for mirrors, which copy topics from another cluster. A mirror's settings are the configs of a
 * Jackdaw-specific resource type.
 */
import type { Cluster } from '../cluster.ts';
import type { TopicPartition } from '../records.ts';
import { listConfigResources } from './configs.ts';

/** The progress of one mirrored partition, as reported by its leader. */
export interface MirroredPartition extends TopicPartition {
  readonly logEndOffset: number;
  /** -1 until the source cluster has reported it. */
  readonly sourceEndOffset: number;
  /** The timestamp of the last copied record, or -1 if there is none. */
  readonly timestamp: number;
  /** True once copying has ended. The topic becomes writable when all of its partitions are finished. */
  readonly isFinished: boolean;
  /** The error that currently prevents copying, or null. */
  readonly problem: string | null;
}

export function listMirrors(cluster: Cluster): Promise<string[]> {
  return listConfigResources(cluster, 'mirror');
}

export interface MirroredTopic {
  readonly topic: string;
  readonly mirror: string;
  readonly state: string;
  readonly partitions: readonly MirroredPartition[];
  /** The topic's partition count. `partitions` is shorter if some have no leader. */
  readonly partitionCount: number;
}

/** Returns the mirror's lag in offsets, or null until it is known for every partition. */
export function mirrorLag({ partitions, partitionCount }: MirroredTopic): number | null {
  if (partitions.length < partitionCount || partitions.some(({ sourceEndOffset }) => sourceEndOffset < 0)) return null;
  return partitions.reduce((sum, { logEndOffset, sourceEndOffset }) => sum + Math.max(0, sourceEndOffset - logEndOffset), 0);
}

export function problemOf({ partitions }: MirroredTopic): string | null {
  const failed = partitions.find(({ problem }) => problem !== null);
  return failed === undefined ? null : `partition ${failed.partition}: ${failed.problem}`;
}
