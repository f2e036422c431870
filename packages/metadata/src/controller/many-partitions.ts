/**
 * Splits changes to thousands of partitions, such as when a broker starts or stops, into batches that do not block other
 * requests.
 *
 * The result is the same as with a single decision, and every batch leaves the cluster in a valid state. The calling operation
 * makes the last batch itself, together with its own record, such as the one that fences the broker. The partitions
 * on which clients are waiting come first, so that thousands of quiet ones do not delay them.
 */

import { buggify, sometimes, type NodeId } from '@jackdaw/base';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import type { PartitionRegistration } from '../partition-registration.ts';
import type { BusyHints } from './busy-hints.ts';
import { Decision } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/** The number of partitions changed per batch. A batch takes a few milliseconds on the controller and on each broker. */
export const maxChangesAtOnce = 100;

export type FoundPartition = readonly [topic: TopicImage, partitionId: number, before: PartitionRegistration];

export interface ManyChanges {
  /** Whether a partition needs the change. */
  readonly matches: (registration: PartitionRegistration) => boolean;
  readonly change: (decision: Decision, partition: FoundPartition) => void;
  /** The broker that gives up the partitions, if any. */
  readonly leavingId?: NodeId;
}

/** Applies the change to every matching partition within one decision. */
export function changeAll(image: MetadataImage, decision: Decision, { matches, change }: ManyChanges): void {
  for (const partition of partitionsWhere(image, matches)) change(decision, partition);
}

/**
 * Yields every batch but the last. The caller must apply each batch to the image before taking the next. Other operations may
 * change the image in between, so each partition is rechecked.
 */
export function changeInParts(
  image: MetadataImage,
  context: ControllerContext,
  changes: ManyChanges,
): Generator<OperationResult<null>, void> {
  return inBatches(image, context, changes, partitionsWhere(image, changes.matches), false);
}

/** Like `changeInParts`, but also yields the last batch, so that a partition which cannot change is examined only once. */
export function changeEach(
  image: MetadataImage,
  context: ControllerContext,
  changes: ManyChanges,
  partitions: Iterable<FoundPartition> = partitionsWhere(image, changes.matches),
): Generator<OperationResult<null>, void> {
  return inBatches(image, context, changes, partitions, true);
}

function* inBatches(
  image: MetadataImage,
  context: ControllerContext,
  { matches, change, leavingId }: ManyChanges,
  partitions: Iterable<FoundPartition>,
  includesLast: boolean,
): Generator<OperationResult<null>, void> {
  const { busyHints } = context;
  const maxChanges = changesInDecision();
  let left = [...partitions];
  let hintsVersion = -1;
  while (left.length > (includesLast ? 0 : maxChanges)) {
    if (left.length > maxChanges) {
      sometimes('controller: many partitions changed in parts');
      // Hints also arrive during a failover: from writes that begin to wait, and in the first heartbeats to a new controller.
      if (hintsVersion !== busyHints.version) left = byUrgency(left, busyHints, leavingId);
      hintsVersion = busyHints.version;
    }
    const part = left.splice(0, maxChanges);
    const decision = new Decision(image, context);
    for (const [topic, partitionId] of part) {
      const before = image.partition(topic.id, partitionId);
      if (before !== null && matches(before)) change(decision, [topic, partitionId, before]);
    }
    yield { ...decision.result(null), examined: part.length };
  }
}

/** Puts the busy partitions first, and then the quiet ones that need a new leader. */
function byUrgency(partitions: readonly FoundPartition[], hints: BusyHints, leavingId: NodeId | undefined): FoundPartition[] {
  const busy: FoundPartition[] = [];
  const led: FoundPartition[] = [];
  const others: FoundPartition[] = [];
  for (const partition of partitions) {
    const [topic, partitionId, { leader }] = partition;
    if (hints.isBusy(topic, partitionId)) busy.push(partition);
    else if (leader === leavingId) led.push(partition);
    else others.push(partition);
  }
  return [...busy, ...led, ...others];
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
