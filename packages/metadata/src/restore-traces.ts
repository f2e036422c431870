/** Recognizes the metadata of a restored cluster by what `restoredImage` leaves in it, which includes restores by 0.4.0. */
import type { NodeId } from '@jackdaw/base';
import type { ImageContents } from './image-parts.ts';
import { skippedProducerIds } from './recovered-image.ts';

/** Returns the brokers that still have the registration that the restore made for them, because they have never started. */
export function brokersAwaitingRestore({ brokers, clusterId }: Pick<ImageContents, 'brokers' | 'clusterId'>): NodeId[] {
  return [...brokers.values()]
    .filter(({ incarnationId, endPoints }) => incarnationId === clusterId && endPoints.length === 0)
    .map(({ brokerId }) => brokerId);
}

/**
 * True if the cluster was certainly never restored from a backup, because every restore skips producer ids. Other events skip ids
 * too, so false does not prove a restore.
 */
export function isNeverRestored({ clusterId, nextProducerId }: Pick<ImageContents, 'clusterId' | 'nextProducerId'>): boolean {
  return clusterId !== null && nextProducerId < skippedProducerIds;
}
