/**
 * Builds the metadata with which a cluster continues after its quorum was lost (docs/decisions/0024-quorum-recovery.md).
 *
 * The surviving copy may lack changes that brokers have acted on, and nothing shows how many. Every counter therefore jumps past
 * any value that the lost changes can have used, and no leader or ISR is trusted.
 */
import { maxOf, type LeaderEpoch, type NodeId } from '@jackdaw/base';
import { kraftVersionFeature } from './features.ts';
import { recordsOf } from './image-records.ts';
import { MetadataImage } from './image.ts';
import { configResourceTypes, nextNodeIdConfig, noLeader, type MetadataRecord, type PartitionRecord } from './records.ts';

export interface RecoveryOptions {
  /** The node that becomes the only voter. */
  readonly survivorId: NodeId;
  /** The former voters, which are not in the image unless they are also brokers. */
  readonly voterIds: readonly NodeId[];
  /** A producer id above all that the cluster can have allocated, if the clock is right. */
  readonly minProducerId: number;
}

/** A quorum recovery raises epochs to a multiple of this. Epochs are 32-bit integers, which leaves room for 2,000 recoveries. */
const epochStride = 1_000_000;
export const skippedProducerIds = 1_000_000_000;
const skippedNodeIds = 100;

export function recoveredImage(image: MetadataImage, options: RecoveryOptions): MetadataImage {
  const recovered = new MetadataImage();
  for (const record of recordsOf(image)) {
    if (record.type === 'registerBroker') recovered.replay({ ...record, fenced: true, inControlledShutdown: false });
    else if (record.type === 'partition') recovered.replay(withoutLeader(record, image.isElrEnabled(), options.survivorId));
    else recovered.replay(record);
  }
  for (const record of raisedCounters(image, options)) recovered.replay(record);
  return recovered;
}

/** Returns the epoch or term to use after a quorum recovery, which is at least half of `epochStride` above `epoch`. */
export function epochAfterRecovery(epoch: number): number {
  return Math.ceil(epoch / epochStride + 0.5) * epochStride;
}

/**
 * Whether a quorum recovery may have happened between two leader epochs. If so, the leader of the later epoch may know nothing of
 * the earlier one.
 */
export function spansRecovery(earlier: LeaderEpoch, later: LeaderEpoch): boolean {
  return Math.floor(Math.max(0, earlier) / epochStride) < Math.floor(later / epochStride);
}

/**
 * Makes the in-sync replicas mere candidates, as after a crash of all brokers. The controller then compares the logs before it
 * elects one of them, and prefers any replica whose log contains the candidate's and more (A30).
 */
function withoutLeader(partition: PartitionRecord, isElrEnabled: boolean, survivorId: NodeId): PartitionRecord {
  const { leader, isr } = partition;
  const leaderless = {
    ...partition,
    leader: noLeader,
    leaderEpoch: epochAfterRecovery(partition.leaderEpoch),
    partitionEpoch: epochAfterRecovery(partition.partitionEpoch),
  };
  const formerLeader = leader === noLeader ? [] : [leader];
  if (!isElrEnabled) {
    // Without an ELR, the only candidate is the last member of the ISR.
    return { ...leaderless, isr: isr.includes(survivorId) ? [survivorId] : [...formerLeader, ...isr].slice(0, 1) };
  }
  return {
    ...leaderless,
    isr: [],
    eligibleLeaderReplicas: [...isr, ...(partition.eligibleLeaderReplicas ?? [])].toSorted((a, b) => a - b),
    lastKnownElr: [...new Set([...formerLeader, ...(partition.lastKnownElr ?? [])])],
  };
}

function raisedCounters(image: MetadataImage, { survivorId, voterIds, minProducerId }: RecoveryOptions): MetadataRecord[] {
  const nextProducerId = Math.max(image.nextProducerId + skippedProducerIds, minProducerId);
  const nextNodeId = maxOf([...image.brokers.keys(), ...voterIds, survivorId], image.nextNodeId) + skippedNodeIds;
  const clusterWide = { resourceType: configResourceTypes.broker, resourceName: '' };
  return [
    // Store the voter set in the metadata log, because the new one would contradict a statically configured one.
    { type: 'featureLevel', name: kraftVersionFeature, featureLevel: Math.max(image.features.get(kraftVersionFeature) ?? 0, 1) },
    { type: 'producerIds', brokerId: -1, brokerEpoch: -1, nextProducerId },
    { type: 'config', ...clusterWide, name: nextNodeIdConfig, value: String(nextNodeId) },
  ];
}
