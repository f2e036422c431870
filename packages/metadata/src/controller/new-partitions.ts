/**
 * Assigns replicas to new partitions for CreateTopics and CreatePartitions. Manual assignments are validated as in Kafka's
 * `validateManualPartitionAssignment`.
 *
 * A new partition's ISR consists of its live replicas, the first of which leads. Its epochs start at 0.
 */

import { limitTable, type NodeId } from '@jackdaw/base';
import { fullReplicationFactor } from '@jackdaw/protocol';
import type { ConfigView } from '../config/config-view.ts';
import { reliesOnZooKeeper, zooKeeperWarning } from '../config/zookeeper.ts';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { registrationToRecord } from '../partition-registration.ts';
import { leaderRecovered, type PartitionRecord } from '../records.ts';
import { apiError, type ApiError } from './api-error.ts';
import { drainKey, idsIn } from './balance-settings.ts';
import { defaultDirectory } from './decision.ts';
import type { UsableBroker } from './machine-placer.ts';
import type { ControllerContext } from './operation.ts';
import { placeReplicas, type PlacementSpec } from './placement.ts';

/** Partitions that one request may create; Kafka has the same limit. */
export const maxPartitionsPerRequest = limitTable.newPartitions.value;
export const tooManyPartitions = apiError('POLICY_VIOLATION', 'Excessively large number of partitions per request.');

export type Assignments =
  | { readonly ok: true; readonly assignments: readonly (readonly NodeId[])[] }
  | { readonly ok: false; readonly error: ApiError };

export interface PlacementContext extends ControllerContext {
  readonly view: ConfigView;
}

export interface NewPartitionsSpec extends PlacementSpec {
  /** True if no one chose the factor. A broker that is shutting down may then get replicas, as one that is down may. */
  readonly isFactorUnset?: boolean;
}

/** Returns a topic's replication factor if nothing sets one. Brokers that are down count, so a restart does not lower it. */
export function unsetReplicationFactor(image: MetadataImage, view: ConfigView): number {
  return Math.max(1, Math.min(fullReplicationFactor, openBrokers(image, view).length));
}

/** Chooses the replicas for new partitions automatically. */
export function placePartitions(image: MetadataImage, spec: NewPartitionsSpec, context: PlacementContext): Assignments {
  const unable = (reason: string): Assignments => ({
    ok: false,
    error: apiError(
      'INVALID_REPLICATION_FACTOR',
      `Unable to replicate the partition ${spec.replicationFactor} time(s): ${reason}`,
    ),
  });
  const placement = placeReplicas(spec, usableBrokers(image, spec, context), context.prng);
  if (!placement.ok) {
    const lacksVoters =
      spec.replicationFactor > 1 && image.brokers.size === 1 && reliesOnZooKeeper(context.view.layers.staticBroker);
    return unable(lacksVoters ? `${placement.reason} ${zooKeeperWarning}.` : placement.reason);
  }
  const hasDeadPartition = placement.assignments.some((replicas) => !replicas.some((id) => image.isActiveBroker(id)));
  return hasDeadPartition ? unable('All brokers are currently fenced or in controlled shutdown.') : placement;
}

/**
 * Returns the validation error for a manual assignment, or null. `replicationFactor` is that of the preceding partitions, if
 * any. `partitionId` is used only in error messages.
 */
export function checkManualAssignment(
  image: MetadataImage,
  replicas: readonly NodeId[],
  { replicationFactor, partitionId }: { replicationFactor: number | null; partitionId: number },
): ApiError | null {
  const invalid = (message: string): ApiError => apiError('INVALID_REPLICA_ASSIGNMENT', message);
  if (replicas.length === 0) return invalid('The manual partition assignment includes an empty replica list.');
  let previous: NodeId | null = null;
  for (const brokerId of replicas.toSorted((a, b) => a - b)) {
    const broker = image.brokers.get(brokerId);
    if (broker === undefined) {
      return invalid(`The manual partition assignment includes broker ${brokerId}, but no such broker is registered.`);
    }
    if (!hasOpenDirectory(broker)) {
      return invalid(`The manual partition assignment includes broker ${brokerId}, but all its log directories are cordoned.`);
    }
    if (brokerId === previous) return invalid(`The manual partition assignment includes the broker ${brokerId} more than once.`);
    previous = brokerId;
  }
  if (replicationFactor !== null && replicas.length !== replicationFactor) {
    return invalid(
      `The manual partition assignment includes a partition with ${replicas.length} replica(s), but this is not ` +
        `consistent with previous partitions, which have ${replicationFactor} replica(s).`,
    );
  }
  if (replicas.some((id) => image.isActiveBroker(id))) return null;
  return invalid(
    `All brokers specified in the manual partition assignment for partition ${partitionId} are fenced or in controlled shutdown.`,
  );
}

export function newPartitionRecord(
  image: MetadataImage,
  replicas: readonly NodeId[],
  { topicId, partitionId }: { topicId: string; partitionId: number },
): PartitionRecord {
  const isr = replicas.filter((id) => image.isActiveBroker(id));
  return registrationToRecord(topicId, partitionId, {
    replicas,
    directories: replicas.map((id) => defaultDirectory(image, id)),
    isr,
    removingReplicas: [],
    addingReplicas: [],
    originalReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: isr.find((id) => !image.isSidelined(id)) ?? isr[0] ?? -1,
    leaderRecoveryState: leaderRecovered,
    leaderEpoch: 0,
    partitionEpoch: 0,
  });
}

/** Returns the registered brokers that are neither draining nor fully cordoned. */
function openBrokers(image: MetadataImage, view: ConfigView): BrokerRegistration[] {
  const drained = idsIn(view, drainKey);
  return [...image.brokers.values()].filter((broker) => !drained.has(broker.brokerId) && hasOpenDirectory(broker));
}

/** Returns the brokers that can receive new replicas. */
function usableBrokers(image: MetadataImage, spec: NewPartitionsSpec, context: PlacementContext): UsableBroker[] {
  const open = openBrokers(image, context.view);
  let usable = open.filter((broker) => takesNewReplicas(broker, context));
  if (spec.isFactorUnset === true && usable.length < spec.replicationFactor)
    usable = open.map((broker) => (takesNewReplicas(broker, context) ? broker : { ...broker, fenced: true }));
  if (!usable.some(({ brokerId }) => image.isAdmittedBroker(brokerId))) return usable;
  // Like a fenced broker, a sidelined one gets a replica only if the replication factor requires it.
  return usable.map((broker) => (broker.sideline === null ? broker : { ...broker, fenced: true }));
}

export function takesNewReplicas(broker: BrokerRegistration, context: ControllerContext): boolean {
  const isStopping = broker.inControlledShutdown || context.heartbeats.controlledShutdownIndexOf(broker.brokerId) >= 0;
  // A broker that has finished shutting down is treated like any other fenced broker.
  return (broker.fenced || !isStopping) && hasOpenDirectory(broker);
}

/** Whether at least one of the broker's log directories is not cordoned (KIP-1066). */
export function hasOpenDirectory({ logDirs, cordonedLogDirs }: BrokerRegistration): boolean {
  return cordonedLogDirs === null || logDirs.length === 0 || logDirs.some((directory) => !cordonedLogDirs.includes(directory));
}
