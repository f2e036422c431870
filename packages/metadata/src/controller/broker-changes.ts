/**
 * Updates partitions when a broker starts, stops or crashes. Shared by registration, heartbeats, fencing and unregistration
 * (Kafka's `ReplicationControlManager.handleBroker…`).
 *
 * Partition changes precede the broker's own record. If the records span several Raft entries and only some commit, the
 * broker's state is unchanged and the operation is simply repeated.
 */

import { sometimes } from '@jackdaw/base';
import type { NodeId } from '@jackdaw/base';
import { jackdawVersionFeature, minJackdawLevel } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { directoryOf, type PartitionRegistration } from '../partition-registration.ts';
import { brokerRegistrationChange, noLeader, type BrokerFeature } from '../records.ts';
import { apiError, type ApiError } from './api-error.ts';
import { Decision } from './decision.ts';
import type { FencingReason } from './events.ts';
import { changeAll, changeInParts, changesInDecision, partitionsWhere, type ManyChanges } from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/** Returns STALE_BROKER_EPOCH unless `brokerEpoch` is the broker's current epoch. */
export function checkBrokerEpoch(image: MetadataImage, brokerId: NodeId, brokerEpoch: number): ApiError | null {
  const registered = image.brokers.get(brokerId);
  if (registered === undefined) {
    return apiError('STALE_BROKER_EPOCH', `No broker registration found for broker id ${brokerId}`);
  }
  // A broker of an earlier release that was paused or cut off while the level was raised automatically must not serve again.
  if (!registered.features.some(supportsMinLevel)) {
    return apiError('STALE_BROKER_EPOCH', `Broker ${brokerId} does not support ${jackdawVersionFeature} ${minJackdawLevel}`);
  }
  if (registered.brokerEpoch === brokerEpoch) return null;
  sometimes('controller: request of an old broker epoch rejected');
  return apiError('STALE_BROKER_EPOCH', `Expected broker epoch ${registered.brokerEpoch}, but got broker epoch ${brokerEpoch}`);
}

function supportsMinLevel({ name, maxSupportedVersion }: BrokerFeature): boolean {
  return name === jackdawVersionFeature && maxSupportedVersion >= minJackdawLevel;
}

export function isLeadingAny(image: MetadataImage, brokerId: NodeId): boolean {
  for (const topic of image.topicsById.values()) {
    for (const registration of topic.partitions.values()) if (registration.leader === brokerId) return true;
  }
  return false;
}

/** Removes the broker from all ISRs and leaderships, then fences it. */
export function fenceBroker(
  image: MetadataImage,
  decision: Decision,
  { broker, reason }: { broker: BrokerRegistration; reason: FencingReason },
): void {
  const { brokerId, brokerEpoch } = broker;
  removeFromIsrs(image, decision, brokerId);
  decision.push(brokerRegistrationChange(brokerId, brokerEpoch, { fenced: 1 }));
  decision.events.push({ type: 'broker-fenced', brokerId, brokerEpoch, reason });
}

/**
 * Unfences the broker and elects leaders for leaderless partitions. If there are many, only the first batch is handled here,
 * and later ticks handle the rest.
 */
export function unfenceBroker(image: MetadataImage, decision: Decision, { brokerId, brokerEpoch }: BrokerRegistration): void {
  decision.push(brokerRegistrationChange(brokerId, brokerEpoch, { fenced: -1 }));
  decision.events.push({ type: 'broker-unfenced', brokerId, brokerEpoch });
  const isAlive = (id: NodeId): boolean => id === brokerId || image.isActiveBroker(id);
  let left = changesInDecision();
  for (const [topic, partitionId] of partitionsWhere(image, ({ leader }) => leader === noLeader)) {
    decision.changePartition(topic, partitionId, { isAlive });
    if (--left === 0) break;
  }
}

/** Removes the broker from all ISRs and leaderships. It stays unfenced until the other brokers have applied this (F12). */
export function beginControlledShutdown(image: MetadataImage, decision: Decision, broker: BrokerRegistration): void {
  markControlledShutdown(decision, broker);
  removeFromIsrs(image, decision, broker.brokerId);
}

/** Marks the broker as shutting down, so that it cannot become a leader or join an ISR. */
function markControlledShutdown(decision: Decision, { brokerId, brokerEpoch, inControlledShutdown }: BrokerRegistration): void {
  if (inControlledShutdown) return;
  sometimes('controller: controlled shutdown began');
  decision.push(brokerRegistrationChange(brokerId, brokerEpoch, { inControlledShutdown: 1 }));
  decision.events.push({ type: 'controlled-shutdown', brokerId, brokerEpoch });
}

/**
 * Starts a controlled shutdown in batches, for a broker with many partitions. The broker is marked as shutting down first,
 * because leaders would otherwise add it back to their ISRs.
 */
export function* shutDownInParts(
  image: MetadataImage,
  context: ControllerContext,
  broker: BrokerRegistration,
): Generator<OperationResult<null>, void> {
  for (const part of changeInParts(image, context, leavingIsrs(image, broker.brokerId))) {
    const current = image.brokers.get(broker.brokerId);
    if (current?.brokerEpoch !== broker.brokerEpoch) return;
    const decision = new Decision(image, context);
    markControlledShutdown(decision, current);
    const { records, events } = decision;
    yield { records: [...records, ...part.records], response: null, events: [...events, ...part.events] };
  }
}

/**
 * Updates partitions after a broker's process has ended. After an unclean shutdown its logs may have lost their tails, so it
 * leaves every ISR and ELR until it catches up (A18). After a clean one it stays eligible.
 */
export function cleanUpAfterShutdown(
  image: MetadataImage,
  decision: Decision,
  stopped: { brokerId: NodeId; isClean: boolean },
): void {
  changeAll(image, decision, changesAfterShutdown(image, stopped));
}

export function changesAfterShutdown(
  image: MetadataImage,
  { brokerId, isClean }: { brokerId: NodeId; isClean: boolean },
): ManyChanges {
  if (!image.isElrEnabled() || isClean) return leavingIsrs(image, brokerId);
  const isAlive = (id: NodeId): boolean => id !== brokerId && image.isActiveBroker(id);
  return {
    leavingId: brokerId,
    matches: ({ isr, elr }) => isr.includes(brokerId) || elr.includes(brokerId),
    change: (decision, [topic, partitionId, before]) => {
      if (before.elr.includes(brokerId)) sometimes('controller: eligible replica lost its tail');
      const isr = before.isr.filter((id) => id !== brokerId);
      decision.changePartition(topic, partitionId, { isr, isAlive, uncleanShutdownReplicas: [brokerId] });
    },
  };
}

/** Removes the broker from every ISR and elects new leaders. Where the ISR falls below min ISR, it joins the ELR. */
function removeFromIsrs(image: MetadataImage, decision: Decision, brokerId: NodeId): void {
  changeAll(image, decision, leavingIsrs(image, brokerId));
}

export function leavingIsrs(image: MetadataImage, brokerId: NodeId): ManyChanges {
  const isAlive = (id: NodeId): boolean => id !== brokerId && image.isActiveBroker(id);
  // Without ELR, the last ISR member stays in the ISR so that it can lead again. Such a partition needs no further change.
  const isLastKept = !image.isElrEnabled();
  // Prefer a new leader on another machine. The other brokers on this machine are likely to stop or fail next, and the leadership
  // would have to move again.
  const machine = image.brokers.get(brokerId)?.machine ?? null;
  const isGoodSuccessor = (id: NodeId): boolean => machine === null || image.brokers.get(id)?.machine !== machine;
  return {
    leavingId: brokerId,
    matches: ({ isr, leader }) => isr.includes(brokerId) && !(isLastKept && isr.length === 1 && leader === noLeader),
    change: (decision, [topic, partitionId, before]) => {
      const isr = before.isr.filter((id) => id !== brokerId);
      decision.changePartition(topic, partitionId, { isr, isAlive, isGoodSuccessor });
    },
  };
}

/**
 * Removes the replicas in a broker's failed directories from their ISRs. If all directories have failed, the caller fences the
 * broker instead.
 */
export function handleOfflineDirectories(
  image: MetadataImage,
  decision: Decision,
  { broker, offline }: { broker: BrokerRegistration; offline: readonly string[] },
): void {
  const { brokerId, brokerEpoch, logDirs } = broker;
  const newlyOffline = logDirs.filter((directory) => offline.includes(directory));
  if (newlyOffline.length === 0 || newlyOffline.length === logDirs.length) return;
  const isAlive = (id: NodeId): boolean => id !== brokerId && image.isActiveBroker(id);
  const livesThere = (registration: PartitionRegistration): boolean =>
    newlyOffline.includes(directoryOf(registration, brokerId) ?? '');
  for (const [topic, partitionId] of partitionsWhere(image, livesThere)) {
    // Read the ISR from the decision, not the image, because this decision may already have unfenced the broker and made it a
    // leader.
    const isr = decision.partition(topic.id, partitionId)?.isr ?? [];
    if (isr.includes(brokerId))
      decision.changePartition(topic, partitionId, { isr: isr.filter((id) => id !== brokerId), isAlive });
  }
  const stillOnline = logDirs.filter((directory) => !newlyOffline.includes(directory));
  decision.push(brokerRegistrationChange(brokerId, brokerEpoch, { logDirs: stillOnline }));
  decision.events.push({ type: 'log-dirs-offline', brokerId, directories: newlyOffline });
}
