/**
 * What the active controller does unasked: fence brokers that fell silent, bring leaderships back to the preferred
 * replicas, and elect uncleanly where a topic allows it and nothing better is left.
 */

import { sometimes } from '@jackdaw/base';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { hasPreferredLeader, type PartitionRegistration } from '../partition-registration.ts';
import { noLeader } from '../records.ts';
import { fenceBroker, leavingIsrs } from './broker-changes.ts';
import { Decision } from './decision.ts';
import { changeAll, changeInParts, maxChangesAtOnce, partitionsWhere, type ManyChanges } from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/** Elections that one round makes at most, so that neither clients nor other requests have to wait for all of them. */
export const maxElectionsPerRound = maxChangesAtOnce;

/**
 * Fences the brokers whose session is over, one after the other, so that the effects of the first are in the image before the
 * next is looked at. One with many partitions loses them in parts, and the last part fences it.
 */
export function* fenceStaleBrokers(image: MetadataImage, context: ControllerContext): Generator<OperationResult<null>, void> {
  for (;;) {
    const stale = context.heartbeats.staleBrokers(context.nowMs)[0];
    if (stale === undefined) return;
    const { brokerId, brokerEpoch, streamBroken } = stale;
    context.heartbeats.remove(brokerId);
    const current = (): BrokerRegistration | null => {
      const broker = image.brokers.get(brokerId);
      return broker === undefined || broker.brokerEpoch !== brokerEpoch || broker.fenced ? null : broker;
    };
    if (current() === null) continue;
    if (streamBroken) sometimes('controller: broker fenced because its stream broke');
    else sometimes('controller: broker fenced because its session ended');
    for (const part of changeInParts(image, context, leavingIsrs(image, brokerId))) {
      // Another process may have registered under its id, which has done all this.
      if (current() === null) break;
      yield part;
    }
    const broker = current();
    if (broker === null) continue;
    const decision = new Decision(image, context);
    fenceBroker(image, decision, { broker, reason: streamBroken ? 'stream-broken' : 'session-expired' });
    yield decision.result(null);
  }
}

/**
 * Leaders for partitions that have none although somebody could lead: a controller before this one had come to a part of them
 * only when it was lost.
 */
export function* electOwedLeaders(image: MetadataImage, context: ControllerContext): Generator<OperationResult<null>, void> {
  const owed: ManyChanges = {
    // Not only the ISR and ELR: the last known leader, or any replica if unclean elections are enabled, may be electable too.
    matches: ({ leader, replicas }) => leader === noLeader && replicas.some((id) => image.isActiveBroker(id)),
    change: (decision, [topic, partitionId]) => {
      const elected = decision.changePartition(topic, partitionId, {});
      if (elected !== null) sometimes('controller: leader elected that a former controller owed');
    },
  };
  yield* changeInParts(image, context, owed);
  const decision = new Decision(image, context);
  changeAll(image, decision, owed);
  yield decision.result(null);
}

/** Moves leaderships to the preferred replicas that can take them (`auto.leader.rebalance.enable`). */
export function balanceLeaders(image: MetadataImage, context: ControllerContext): OperationResult<null> {
  const decision = new Decision(image, context);
  // After the end of a broker thousands have another leader, and nothing can be done about it until it is back.
  const mayChange = (registration: PartitionRegistration): boolean => {
    if (hasPreferredLeader(registration)) return false;
    const { leader, replicas, isr, elr } = registration;
    if (leader === noLeader) return [...isr, ...elr].some((id) => image.isActiveBroker(id));
    const [preferred = noLeader] = replicas;
    return isr.includes(preferred) && image.isActiveBroker(preferred);
  };
  for (const [topic, partitionId] of partitionsWhere(image, mayChange)) {
    if (decision.records.length >= maxElectionsPerRound) break;
    if (decision.changePartition(topic, partitionId, { election: 'preferred' }) !== null) {
      sometimes('controller: leadership moved to the preferred replica');
    }
  }
  return decision.result(null);
}

/** Elects any live replica for partitions without a leader whose topic has `unclean.leader.election.enable`. */
export function electUncleanLeaders(image: MetadataImage, context: ControllerContext): OperationResult<null> {
  const decision = new Decision(image, context);
  for (const [topic, partitionId] of partitionsWhere(image, ({ leader }) => leader === noLeader)) {
    if (decision.records.length >= maxElectionsPerRound) break;
    if (!decision.electionConfig(topic).uncleanElection) continue;
    decision.changePartition(topic, partitionId, {});
  }
  return decision.result(null);
}
