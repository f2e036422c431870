/**
 * Accumulates the records and events of one controller operation, and tracks the resulting partition state.
 *
 * An operation may change a partition twice, for example when a broker is fenced and one of its directories fails. The second
 * change must build on the first, which is not in the image yet, so all partition changes go through `changePartition`.
 */

import type { NodeId } from '@jackdaw/base';
import type { ConfigView } from '../config/config-view.ts';
import { isDirectoryOnline } from '../describe/partition-status.ts';
import type { MetadataImage } from '../image.ts';
import type { TopicImage } from '../image-parts.ts';
import { unconfiguredPathOf } from '../log-dir-paths.ts';
import {
  directoryIds,
  directoryOf,
  isReservedDirectory,
  mergePartitionChange,
  type PartitionRegistration,
} from '../partition-registration.ts';
import type { MetadataRecord } from '../records.ts';
import { controllerConfigView, electionConfigOf, type ElectionConfig } from './effective-config.ts';
import type { ControllerEvent } from './events.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import {
  buildPartitionChange,
  type ElectionPolicy,
  type PartitionChangeInput,
  type PartitionChangeResult,
} from './partition-change.ts';
import { preferring } from './successor-hints.ts';

/** The desired state of a partition. Omitted fields keep their current values. */
export type PartitionUpdate = Partial<
  Pick<
    PartitionChangeInput,
    | 'isr'
    | 'replicas'
    | 'removingReplicas'
    | 'addingReplicas'
    | 'originalReplicas'
    | 'leaderRecoveryState'
    | 'uncleanShutdownReplicas'
    | 'emptyReplicas'
    | 'directories'
    | 'isGoodSuccessor'
  >
> & {
  /** Defaults to `unclean` if the topic allows unclean elections, otherwise `online` (A23). */
  readonly election?: ElectionPolicy;
  /** Whether a broker counts as alive; by default, whether it is active in the image. */
  readonly isAlive?: (brokerId: NodeId) => boolean;
};

export class Decision {
  readonly records: MetadataRecord[] = [];
  readonly events: ControllerEvent[] = [];
  readonly view: ConfigView;
  readonly #image: MetadataImage;
  readonly #context: ControllerContext;
  /** The partitions changed by this decision, keyed by topic id and partition. */
  readonly #changed = new Map<string, PartitionRegistration>();
  readonly #electionConfigs = new Map<string, ElectionConfig>();

  constructor(image: MetadataImage, context: ControllerContext) {
    this.#image = image;
    this.#context = context;
    this.view = controllerConfigView(image, context);
  }

  push(record: MetadataRecord): void {
    this.records.push(record);
  }

  result<Response>(response: Response): OperationResult<Response> {
    return { records: this.records, response, events: this.events };
  }

  /** The partition with this decision's changes so far. */
  partition(topicId: string, partitionId: number): PartitionRegistration | null {
    return this.#changed.get(partitionKey(topicId, partitionId)) ?? this.#image.partition(topicId, partitionId);
  }

  electionConfig(topic: TopicImage): ElectionConfig {
    let config = this.#electionConfigs.get(topic.id);
    if (config === undefined) {
      config = electionConfigOf(this.#image, topic, this.view);
      this.#electionConfigs.set(topic.id, config);
    }
    return config;
  }

  /** Adds a record that applies the desired state. Returns the new registration, or null if nothing changes. */
  changePartition(topic: TopicImage, partitionId: number, update: PartitionUpdate): PartitionRegistration | null {
    const before = this.partition(topic.id, partitionId);
    if (before === null) return null;
    const { isAlive = (id: NodeId) => this.#image.isActiveBroker(id) } = update;
    const config = this.electionConfig(topic);
    const topicId = topic.id;
    const key = partitionKey(topicId, partitionId);
    // Use the directory assigned by this change, so that the replica can lead immediately. Otherwise nothing might trigger an
    // election for a long time (Kafka waits until the next broker is unfenced).
    const mayLead = (id: NodeId): boolean =>
      isAlive(id) && this.#isOnline(id, update.directories?.get(id) ?? directoryOf(before, id));
    const { crashElections, reachability, sickBrokers, successors, nowMs } = this.#context;
    const wait = update.election === 'unclean' ? 'never' : config.uncleanElection ? 'limited' : 'unlimited';
    // The fields are listed one by one, because spreading objects is slow, and a failover runs this for every partition.
    const change = buildPartitionChange({
      topicId,
      partitionId,
      registration: before,
      mayLead,
      election: update.election ?? (config.uncleanElection ? 'unclean' : 'online'),
      isr: update.isr,
      replicas: update.replicas,
      removingReplicas: update.removingReplicas,
      addingReplicas: update.addingReplicas,
      originalReplicas: update.originalReplicas,
      leaderRecoveryState: update.leaderRecoveryState,
      uncleanShutdownReplicas: update.uncleanShutdownReplicas,
      emptyReplicas: update.emptyReplicas,
      directories: update.directories,
      isGoodSuccessor: update.isGoodSuccessor,
      compareLogs: (candidate, isEligible) =>
        crashElections.chooseLeader({ topicId, partitionId, registration: before, mayLead, candidate, isEligible, wait, nowMs }),
      isReachable: (id) => reachability.isReachable(this.#image, id) && !this.#image.isSidelined(id),
      isFarBehind: (id) => successors.isFarBehind(id, key, before),
      bestSuccessors: (candidates) => {
        const writable = preferring(candidates, (id) => !sickBrokers.hasBadDisk(id));
        return successors.best(writable, key, before, nowMs);
      },
      hasLostDirectory: (id) =>
        this.#hasLostDirectory(id, directoryOf(before, id)) && unconfiguredPathOf(this.#image, before, id) === null,
      minIsr: config.minIsr,
      elrEnabled: this.#image.isElrEnabled(),
      defaultDirectory: (id) => defaultDirectory(this.#image, id),
    });
    if (change === null && before.leader < 0)
      crashElections.onLeaderless({ topicId, partitionId, registration: before, mayLead });
    if (change === null) return null;
    const after = mergePartitionChange(before, change.record);
    this.#changed.set(key, after);
    this.records.push(change.record);
    this.#addChangeEvents(topic, before, after, change);
    return after;
  }

  /**
   * Whether the controller may elect the preferred replica of its own accord. That can wait while the replica has a bad disk, or
   * is so far behind that the handover could time out.
   */
  isPreferredReady(topicId: string, partitionId: number, partition: PartitionRegistration): boolean {
    const { sickBrokers, successors } = this.#context;
    const [preferred] = partition.replicas;
    if (preferred === undefined || partition.leader < 0) return true;
    const key = partitionKey(topicId, partitionId);
    return !sickBrokers.hasBadDisk(preferred) && !successors.isBehind(preferred, partition.isr, key, partition);
  }

  /** Whether electing the preferred replica now would lose `acks=1` records, or hold up writes for seconds. */
  isPreferredFarBehind(topicId: string, partitionId: number, partition: PartitionRegistration): boolean {
    const [preferred] = partition.replicas;
    return (
      preferred !== undefined && this.#context.successors.isFarBehind(preferred, partitionKey(topicId, partitionId), partition)
    );
  }

  #isOnline(brokerId: NodeId, directoryId: string | null): boolean {
    const broker = this.#image.brokers.get(brokerId);
    return broker !== undefined && isDirectoryOnline(broker, directoryId);
  }

  #hasLostDirectory(brokerId: NodeId, directoryId: string | null): boolean {
    const logDirs = this.#image.brokers.get(brokerId)?.logDirs ?? [];
    if (logDirs.length === 0 || directoryId === null || isReservedDirectory(directoryId)) return false;
    return !logDirs.includes(directoryId);
  }

  #addChangeEvents(
    { id: topicId, name: topicName }: TopicImage,
    before: PartitionRegistration,
    after: PartitionRegistration,
    { record: { partitionId }, uncleanElection: unclean, shorterReplica }: PartitionChangeResult,
  ): void {
    const { leader, leaderEpoch, isr } = after;
    const { leader: previousLeader, isr: previousIsr } = before;
    if (leader !== previousLeader) {
      const event = {
        type: 'leader-elected',
        topicId,
        topicName,
        partitionId,
        leader,
        previousLeader,
        leaderEpoch,
        unclean,
      } as const;
      const isSameCopy = before.replicas.length === 1 && before.directories[0] === after.directories[0];
      if (unclean && isSameCopy) this.events.push({ ...event, onlyReplica: true });
      else this.events.push(shorterReplica === undefined ? event : { ...event, shorterReplica });
    }
    if (previousIsr.some((id) => !isr.includes(id)))
      this.events.push({ type: 'isr-shrunk', topicId, topicName, partitionId, isr, previousIsr });
    if (isr.some((id) => !previousIsr.includes(id)))
      this.events.push({ type: 'isr-expanded', topicId, topicName, partitionId, isr, previousIsr });
  }
}

/** Returns the directory for a new replica: the broker's only one, or "unassigned" to let the broker choose. */
export function defaultDirectory(image: MetadataImage, brokerId: NodeId): string {
  const logDirs = image.brokers.get(brokerId)?.logDirs ?? [];
  const [only, ...others] = logDirs;
  return only !== undefined && others.length === 0 ? only : directoryIds.unassigned;
}

function partitionKey(topicId: string, partitionId: number): string {
  return `${topicId}:${partitionId}`;
}
