/**
 * Counts the partitions that a group's lag leaves out. If consumers assign partitions themselves, the coordinator knows only the
 * partitions for which they have committed offsets, and cannot tell whether they read the rest of those topics.
 */
import type { MetadataImage } from '@jackdaw/metadata';
import type { Position } from './partition-lag.ts';

/** Counts the partitions of the group's topics that are not in `counted`, in which the positions of a topic must be adjacent. */
export function countOmitted(counted: readonly Position[], image: Pick<MetadataImage, 'topicByName'>): number {
  let total = 0;
  let previous = '';
  for (const { topic } of counted) {
    if (topic !== previous) total += image.topicByName(topic)?.partitions.size ?? 0;
    previous = topic;
  }
  return Math.max(0, total - counted.length);
}
