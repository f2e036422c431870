/**
 * The active controller's periodic tasks: fencing brokers with expired sessions, preferred leader elections, and unclean
 * elections for topics that allow them.
 */

import { sometimes } from '@jackdaw/base';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { hasPreferredLeader, type PartitionRegistration } from '../partition-registration.ts';
import { noLeader } from '../records.ts';
import { fenceBroker, leavingIsrs } from './broker-changes.ts';
import type { PartitionId } from './crash-elections.ts';
import { Decision } from './decision.ts';
import {
  changeEach,
  changeInParts,
  maxChangesAtOnce,
  partitionsWhere,
  type FoundPartition,
  type ManyChanges,
} from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/** Limits the elections per round, so that other requests are not blocked. */
export const maxElectionsPerRound = maxChangesAtOnce;

/**
 * Fences brokers with expired sessions. Each batch sees the effects of the previous one. Brokers that have failed together take
 * turns, so that the busy partitions of one do not wait for the quiet partitions of another.
 */
export function* fenceStaleBrokers(image: MetadataImage, context: ControllerContext): Generator<OperationResult<null>, void> {
  const unfinished: Generator<OperationResult<null>, void>[] = [];
  for (;;) {
    const stale = context.heartbeats.staleBrokers(context.nowMs)[0];
    const fencing = stale === undefined ? unfinished.shift() : fenceStaleBroker(image, context, stale);
    if (fencing === undefined) return;
    const step = fencing.next();
    if (step.done === true) continue;
    unfinished.push(fencing);
    yield step.value;
  }
}

/**
 * A broker with many partitions is handled in batches, and the last batch fences it. Its session ends before the first, which
 * keeps it out of the ISRs that it has left.
 */
function* fenceStaleBroker(
  image: MetadataImage,
  context: ControllerContext,
  { brokerId, brokerEpoch, streamBroken }: ReturnType<ControllerContext['heartbeats']['staleBrokers']>[number],
): Generator<OperationResult<null>, void> {
  context.heartbeats.remove(brokerId);
  const current = (): BrokerRegistration | null => {
    const broker = image.brokers.get(brokerId);
    return broker === undefined || broker.brokerEpoch !== brokerEpoch || broker.fenced ? null : broker;
  };
  if (current() === null) return;
  if (streamBroken) sometimes('controller: broker fenced because its stream broke');
  else sometimes('controller: broker fenced because its session ended');
  for (const part of changeInParts(image, context, leavingIsrs(image, brokerId))) {
    // A new incarnation may have registered in the meantime, which already made these changes.
    if (current() === null) break;
    yield part;
  }
  const broker = current();
  if (broker === null) return;
  const decision = new Decision(image, context);
  fenceBroker(image, decision, { broker, reason: streamBroken ? 'stream-broken' : 'session-expired' });
  yield decision.result(null);
}

/**
 * Elects leaders for leaderless partitions that have a live replica. This also finishes elections that a previous controller
 * left incomplete. With `only`, the other partitions are not examined.
 */
export function electMissingLeaders(
  image: MetadataImage,
  context: ControllerContext,
  only?: readonly PartitionId[],
): Generator<OperationResult<null>, void> {
  const leaderless: ManyChanges = {
    // Not only the ISR and ELR: the last known leader, or any replica if unclean elections are enabled, may be electable too.
    matches: ({ leader, replicas }) => leader === noLeader && replicas.some((id) => image.isActiveBroker(id)),
    change: (decision, [topic, partitionId]) => {
      const elected = decision.changePartition(topic, partitionId, {});
      if (elected !== null) sometimes('controller: leader elected that a former controller owed');
    },
  };
  const found = only?.flatMap(({ topicId, partition }): FoundPartition[] => {
    const topic = image.topicsById.get(topicId);
    const registration = topic?.partitions.get(partition);
    return topic === undefined || registration === undefined ? [] : [[topic, partition, registration]];
  });
  return changeEach(image, context, leaderless, found);
}

/** Moves leaderships to the preferred replicas that can take them (`auto.leader.rebalance.enable`). */
export function balanceLeaders(image: MetadataImage, context: ControllerContext): OperationResult<null> {
  const decision = new Decision(image, context);
  // Skip partitions whose preferred replica is unavailable. There may be thousands after a broker stops.
  const mayChange = (registration: PartitionRegistration): boolean => {
    if (hasPreferredLeader(registration)) return false;
    const { leader, replicas, isr, elr } = registration;
    if (leader === noLeader) return [...isr, ...elr].some((id) => image.isActiveBroker(id));
    const [preferred = noLeader] = replicas;
    return isr.includes(preferred) && image.isActiveBroker(preferred);
  };
  for (const [topic, partitionId, partition] of partitionsWhere(image, mayChange)) {
    if (decision.records.length >= maxElectionsPerRound) break;
    if (!decision.isPreferredReady(topic.id, partitionId, partition)) continue;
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
