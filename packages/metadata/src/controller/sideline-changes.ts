/**
 * Carries out verdicts. A sidelined broker loses its leaderships and leaves the ISRs that can spare it, by ordinary ISR changes
 * and clean elections. A wrong verdict therefore costs a spare replica for a while, but never an acknowledged record (A31).
 */

import { sometimes, type NodeId } from '@jackdaw/base';
import { sidelineSettings } from '../config/sideline-settings.ts';
import { isDirectoryOnline } from '../describe/partition-status.ts';
import type { MetadataImage } from '../image.ts';
import { directoryOf, type PartitionRegistration } from '../partition-registration.ts';
import { canSpare } from '../sideline.ts';
import { fenceBroker } from './broker-changes.ts';
import { Decision } from './decision.ts';
import { changeEach, partitionsWhere, type ManyChanges } from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import type { Verdict } from './sick-brokers.ts';

/** Reassesses the brokers, and records the next verdict that is due. */
export function judgeBrokers(image: MetadataImage, context: ControllerContext): OperationResult<null> {
  const decision = new Decision(image, context);
  const settings = sidelineSettings(decision.view);
  context.sickBrokers.examine(settings, context.nowMs);
  const verdict = context.sickBrokers.nextVerdict(settings, context.nowMs, context.prng);
  if (verdict !== null) recordVerdict(decision, verdict, context);
  return decision.result(null);
}

export function recordVerdict(decision: Decision, { brokerId, sideline }: Verdict, context: ControllerContext): void {
  if (sideline === null) {
    decision.push({ type: 'sideline', brokerId, reason: null, detail: '', sinceMs: 0, probationMs: 0 });
    decision.events.push({ type: 'broker-readmitted', brokerId });
    return;
  }
  decision.push({ type: 'sideline', brokerId, sinceMs: wallTimeOf(context.nowMs, context), ...sideline });
  decision.events.push({ type: 'broker-sidelined', brokerId, ...sideline });
}

export function wallTimeOf(monotonicMs: number, { settings, nowMs }: ControllerContext): number {
  return Math.round((settings.credentials?.wallMs() ?? nowMs) - (nowMs - monotonicMs));
}

/**
 * Moves partitions off the sidelined brokers. It must be repeated after other changes, because a partition can spare such a
 * broker once another replica has joined its ISR. A silent broker that is in no ISR is also fenced, which hides it from clients.
 */
export function* relieveSidelinedBrokers(
  image: MetadataImage,
  context: ControllerContext,
): Generator<OperationResult<null>, void> {
  for (const brokerId of [...image.brokers.keys()]) {
    if (!image.isSidelined(brokerId) || !image.isActiveBroker(brokerId)) continue;
    yield* changeEach(image, context, leavingSpareIsrs(image, brokerId));
    const broker = image.brokers.get(brokerId);
    const isSilent = broker?.sideline?.reason === 'silent' && context.sickBrokers.suspicions.get(brokerId)?.reason === 'silent';
    if (!isSilent || broker.fenced || isInAnyIsr(image, brokerId)) continue;
    sometimes('controller: silent broker fenced');
    const decision = new Decision(image, context);
    fenceBroker(image, decision, { broker, reason: 'silent' });
    context.heartbeats.remove(brokerId);
    yield decision.result(null);
  }
}

export function isInAnyIsr(image: MetadataImage, brokerId: NodeId): boolean {
  return partitionsWhere(image, ({ isr }) => isr.includes(brokerId)).next().done !== true;
}

function leavingSpareIsrs(image: MetadataImage, brokerId: NodeId): ManyChanges {
  const isAlive = (id: NodeId): boolean => id !== brokerId && image.isActiveBroker(id);
  return {
    leavingId: brokerId,
    matches: ({ isr }) => isr.length > 1 && isr.includes(brokerId) && image.isSidelined(brokerId),
    change: (decision, [topic, partitionId, before]) => {
      const isLeader = before.leader === brokerId;
      if (isLeader && !hasSuccessor(image, before)) return;
      if (canSpare(image, before, brokerId, decision.electionConfig(topic).minIsr)) {
        sometimes('controller: sidelined broker removed from an ISR');
        const isr = before.isr.filter((id) => id !== brokerId);
        decision.changePartition(topic, partitionId, { isr, isAlive, election: 'online' });
        return;
      }
      sometimes('controller: sidelined broker kept in an ISR');
      // Only a follower can be removed for lagging, so the leadership still moves. Across a broken link either end can remove the
      // other, and a new leader would just restart `replica.lag.time.max.ms`.
      if (isLeader && image.brokers.get(brokerId)?.sideline?.reason !== 'link') {
        sometimes('controller: sidelined leader stays as a follower');
        decision.changePartition(topic, partitionId, { isAlive, election: 'online' });
      }
    },
  };
}

function hasSuccessor(image: MetadataImage, partition: PartitionRegistration): boolean {
  return partition.isr.some((id) => {
    const broker = image.brokers.get(id);
    return broker !== undefined && image.isAdmittedBroker(id) && isDirectoryOnline(broker, directoryOf(partition, id));
  });
}
