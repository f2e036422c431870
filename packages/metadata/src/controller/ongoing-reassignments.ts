/**
 * Tracks all ongoing reassignments, including manual ones, because they all count toward the balancer's limits.
 *
 * A reassignment whose target broker is down is stalled and does not count. It resumes when the broker returns.
 */

import { sometimes, type NodeId } from '@jackdaw/base';
import type { PlannedMove } from '../balance/layout.ts';
import type { MetadataImage } from '../image.ts';
import { hasPreferredLeader, isReassigning } from '../partition-registration.ts';
import { partitionsWhere } from './many-partitions.ts';
import type { PartitionSizes } from './broker-reports.ts';
import type { Decision } from './decision.ts';

interface OngoingReassignment {
  readonly topicId: string;
  readonly partitionId: number;
  readonly copiedBytes: number;
  /** Whether the balancer started this reassignment. If so, it also elects the preferred leader afterward. */
  readonly isOwn: boolean;
  isStalled: boolean;
}

export class OngoingReassignments {
  /** Keyed by topic id and partition, so the size is bounded by the number of partitions. */
  readonly #moves = new Map<string, OngoingReassignment>();

  /** The number of ongoing reassignments that are not stalled. */
  get count(): number {
    return [...this.#moves.values()].filter(({ isStalled }) => !isStalled).length;
  }

  /** Scans all partitions for reassignments started by an operator or a previous controller. */
  find(image: MetadataImage, sizes: PartitionSizes): void {
    for (const [{ id: topicId }, partitionId, registration] of partitionsWhere(image, isReassigning)) {
      const key = `${topicId}:${partitionId}`;
      if (this.#moves.has(key)) continue;
      const copiedBytes = (sizes.get(topicId)?.get(partitionId) ?? 0) * registration.addingReplicas.length;
      this.#moves.set(key, { topicId, partitionId, copiedBytes, isOwn: false, isStalled: false });
    }
  }

  add({ topicId, partitionId, targets, sizeBytes }: PlannedMove): void {
    const move = { topicId, partitionId, copiedBytes: sizeBytes * targets.length, isOwn: true, isStalled: false };
    this.#moves.set(`${topicId}:${partitionId}`, move);
  }

  hasRoom({ targets, sizeBytes }: PlannedMove, limits: { readonly partitions: number; readonly bytes: number }): boolean {
    const active = [...this.#moves.values()].filter(({ isStalled }) => !isStalled);
    if (active.length === 0) return true;
    const copiedBytes = active.reduce((sum, move) => sum + move.copiedBytes, 0);
    return active.length < limits.partitions && copiedBytes + sizeBytes * targets.length <= limits.bytes;
  }

  /** Removes completed reassignments, and elects the preferred leader for those that the balancer started. */
  settle(image: MetadataImage, decision: Decision): void {
    const isLeaderMoved = decision.view.boolean('auto.leader.rebalance.enable');
    for (const [key, move] of this.#moves) {
      const topic = image.topicsById.get(move.topicId);
      const registration = topic?.partitions.get(move.partitionId);
      if (topic !== undefined && registration !== undefined && isReassigning(registration)) {
        const isDown = (id: NodeId): boolean => !image.isAdmittedBroker(id);
        move.isStalled = registration.addingReplicas.some(isDown);
        continue;
      }
      this.#moves.delete(key);
      if (topic === undefined || registration === undefined || !move.isOwn || !isLeaderMoved) continue;
      if (hasPreferredLeader(registration) || !decision.isPreferredReady(topic.id, move.partitionId, registration)) continue;
      if (decision.changePartition(topic, move.partitionId, { election: 'preferred' }) !== null) {
        sometimes('controller: moved partition is led by its new preferred replica');
      }
    }
  }
}

/** Completes the reassignments that have waited only for a successor of their leader to catch up. */
export function completePostponedReassignments(image: MetadataImage, decision: Decision): void {
  const removesLeader = partitionsWhere(image, ({ leader, removingReplicas }) => removingReplicas.includes(leader));
  for (const [topic, partitionId] of removesLeader) decision.changePartition(topic, partitionId, {});
}
