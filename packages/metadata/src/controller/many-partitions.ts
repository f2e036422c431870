/**
 * Splits changes to thousands of partitions, such as when a broker starts or stops, into batches that do not block other
 * requests.
 *
 * The result is the same as with a single decision, and every batch leaves the cluster in a valid state. The calling operation
 * makes the last batch itself, together with its own record, such as the one that fences the broker.
 */

import { buggify, sometimes } from '@jackdaw/base';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import type { PartitionRegistration } from '../partition-registration.ts';
import { Decision } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/** The number of partitions changed per batch. A batch takes a few milliseconds on the controller and on each broker. */
export const maxChangesAtOnce = 100;

type FoundPartition = readonly [topic: TopicImage, partitionId: number, before: PartitionRegistration];

export interface ManyChanges {
  /** Whether a partition needs the change. */
  readonly matches: (registration: PartitionRegistration) => boolean;
  readonly change: (decision: Decision, partition: FoundPartition) => void;
}

/** Applies the change to every matching partition within one decision. */
export function changeAll(image: MetadataImage, decision: Decision, { matches, change }: ManyChanges): void {
  for (const partition of partitionsWhere(image, matches)) change(decision, partition);
}

/**
 * Yields every batch but the last. The caller must apply each batch to the image before taking the next. Other operations may
 * change the image in between, so each partition is rechecked.
 */
export function* changeInParts(
  image: MetadataImage,
  context: ControllerContext,
  { matches, change }: ManyChanges,
): Generator<OperationResult<null>, void> {
  const maxChanges = changesInDecision();
  let part: FoundPartition[] = [];
  for (const partition of partitionsWhere(image, matches)) {
    if (part.length === maxChanges) {
      sometimes('controller: many partitions changed in parts');
      const decision = new Decision(image, context);
      for (const [topic, partitionId] of part) {
        const before = image.partition(topic.id, partitionId);
        if (before !== null && matches(before)) change(decision, [topic, partitionId, before]);
      }
      part = [];
      yield decision.result(null);
    }
    part.push(partition);
  }
}

/** Returns the batch size, which the simulator sometimes reduces to 1. */
export function changesInDecision(): number {
  return buggify('controller: few changes in a decision') ? 1 : maxChangesAtOnce;
}

/** Yields every matching partition, in creation order. */
export function* partitionsWhere(
  image: MetadataImage,
  matches: (registration: PartitionRegistration) => boolean,
): Generator<FoundPartition> {
  for (const topic of image.topicsById.values()) {
    for (const [partitionId, registration] of topic.partitions) {
      if (matches(registration)) yield [topic, partitionId, registration];
    }
  }
}
