/**
 * Replays the committed metadata independently of the cluster. Every node must agree with the result, and every change must be
 * one that the replication protocol allows.
 *
 * - StateMachineSafety: nodes that have applied the same index have the same image.
 * - EpochsGrow: leader and partition epochs never decrease, and a new leader gets a new leader epoch.
 * - CleanElection: a new leader was in the ISR or ELR, or was the last known leader, unless unclean election is allowed (A17).
 * - FencedLeadsNothing: a partition's leader and all its ISR members are registered and unfenced.
 * - EligibleAreRemembered: a replica that leaves an ISR below min ISR joins the ELR, unless it lost data. While the ISR is
 *   empty, no replica leaves the ELR, even if min ISR changes (A17).
 * - UncleanIsNotInSync: a broker that registers after possibly losing records is in no ISR or ELR (A18).
 *
 * The replay itself asserts that the ISR is a subset of the replicas, is disjoint from the ELR, and contains the leader.
 */
import {
  configResourceTypes,
  decodeRecordBatch,
  effectiveMinIsr,
  isReassigning,
  leaderRecovering,
  MetadataDelta,
  MetadataImage,
} from '@jackdaw/metadata';
import type { MinIsrSetting } from '@jackdaw/protocol';
import type { PartitionChange, PartitionRegistration } from '@jackdaw/metadata';
import type { Entry } from '@jackdaw/raft';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { uncleanPrefix } from '../workload/plan.ts';
import { fail } from './check.ts';
import { GhostPartition, isPageCacheRun, type GhostPartitions } from './ghost-partition.ts';
import { imageDigest } from './image-digest.ts';
import { expectMove } from './move-safety.ts';
import { expectSafeVerdict, VerdictEntries } from './verdict-safety.ts';
import type { Family, LiveNode } from './watch.ts';

/** The change made by one committed entry, and the first node that applied it. */
interface Step {
  readonly delta: MetadataDelta;
  readonly live: LiveNode;
  readonly isVerdict: boolean;
}

export class MetadataSafety implements Family {
  readonly image = new MetadataImage();
  readonly #ghosts: GhostPartitions;
  /** Called when a partition's ISR, ELR or leader has changed. */
  readonly #onChange: (ghost: GhostPartition, cluster: SimCluster) => void;
  /** The image digest at each applied index. */
  readonly #digests: number[] = [imageDigest(new MetadataImage())];
  readonly #seen = new Map<LiveNode, { image: MetadataImage; applied: number }>();
  /**
   * The partitions that changed during the current event. They are checked at the end of the event, because brokers have
   * already applied all the entries committed in it.
   */
  readonly #changed = new Set<GhostPartition>();
  /**
   * The broker processes, keyed by incarnation id. `isAfterCrash` means that the node's previous process was killed while it
   * was running in page-cache mode (acknowledging writes before syncing them).
   */
  readonly #incarnations = new Map<string, { readonly live: LiveNode; readonly isAfterCrash: boolean }>();
  /** Each node's latest incarnation id. */
  readonly #latest = new Map<number, string>();
  readonly #verdicts = new VerdictEntries();

  constructor(ghosts: GhostPartitions, onChange: (ghost: GhostPartition, cluster: SimCluster) => void) {
    this.#ghosts = ghosts;
    this.#onChange = onChange;
  }

  onStarted(live: LiveNode): void {
    const isAfterCrash = live.node.wasKilled && isPageCacheRun(live.cluster);
    this.#incarnations.set(live.services.incarnationId, { live, isAfterCrash });
    this.#latest.set(live.node.id, live.services.incarnationId);
  }

  onMark(live: LiveNode, name: string): void {
    this.#verdicts.onMark(live, name);
  }

  onCommitted(entry: Entry, live: LiveNode): void {
    const { index, term } = entry;
    if (entry.kind !== 'normal') this.image.applyEntry({ index, term, records: [] });
    else {
      const delta = new MetadataDelta();
      this.image.applyEntry({ index, term, records: decodeRecordBatch(entry.data) }, delta);
      this.#onDelta({ delta, live, isVerdict: this.#verdicts.take(entry) });
    }
    this.#digests[index] = imageDigest(this.image);
  }

  onEvent(live: LiveNode): void {
    if (this.#changed.size > 0) {
      for (const ghost of this.#changed) this.#onChange(ghost, live.cluster);
      this.#changed.clear();
    }
    const image = live.services.image();
    const { appliedIndex } = image;
    const seen = this.#seen.get(live);
    if (seen === undefined) this.#seen.set(live, { image, applied: appliedIndex });
    else if (seen.image === image && seen.applied === appliedIndex) return;
    else {
      seen.image = image;
      seen.applied = appliedIndex;
    }
    const expected = this.#digests[appliedIndex];
    if (expected !== undefined && imageDigest(image) !== expected) {
      fail('StateMachineSafety', `the metadata of ${live.label} at index ${appliedIndex} is not that of the others`);
    }
  }

  onDied(live: LiveNode): void {
    this.#seen.delete(live);
  }

  #onDelta(step: Step): void {
    const { delta, live } = step;
    for (const topicId of delta.deletedTopics.keys()) this.#ghosts.removeTopic(topicId);
    for (const change of delta.partitions()) {
      const ghost = this.#ghosts.get(change.topicId, change.partitionId);
      if (ghost !== undefined) this.#expectEligible(ghost, change.after, step);
      this.#onPartition(change, step);
    }
    this.#expectUncleanOut(delta);
    if (delta.changedConfigs.size > 0) this.#recordMinIsr(live.cluster);
    if (delta.changedBrokers.size === 0) return;
    for (const ghost of this.#ghosts.all()) this.#expectLive(ghost);
  }

  #expectUncleanOut(delta: MetadataDelta): void {
    for (const { before, after } of delta.changedBrokers.values()) {
      if (before === null || after === null || before.brokerEpoch === after.brokerEpoch) continue;
      if (!this.#mayLackRecords(after.incarnationId)) continue;
      for (const { name, registration } of this.#ghosts.all()) {
        const where = registration.isr.includes(after.brokerId)
          ? 'ISR'
          : registration.elr.includes(after.brokerId)
            ? 'ELR'
            : null;
        if (where === null) continue;
        fail('UncleanIsNotInSync', `${name}: node ${after.brokerId} registers, may lack records, and is still in the ${where}`);
      }
    }
  }

  /**
   * Whether the broker may have lost records, either because it crashed with acknowledged writes that were not synced, or
   * because it detected corruption.
   */
  #mayLackRecords(incarnationId: string): boolean {
    const incarnation = this.#incarnations.get(incarnationId);
    if (incarnation === undefined) return false;
    const { damagedLogs, unreadable } = incarnation.live.services.logManager;
    return incarnation.isAfterCrash || damagedLogs > 0 || unreadable.length > 0;
  }

  #expectEligible(ghost: GhostPartition, after: PartitionRegistration, { delta, live }: Step): void {
    const { registration: before, name, topicName } = ghost;
    if (!this.image.isElrEnabled() || after.leaderRecoveryState === leaderRecovering) return;
    // Changing min ISR clears the ELR, except when the ISR is empty.
    if (delta.changedConfigs.size > 0 && (before.isr.length > 0 || after.isr.length > 0)) return;
    if (after.isr.length >= this.#minIsrOf(live.cluster, topicName, after)) return;
    const lost = [...before.isr, ...before.elr].find((id) => {
      const isKept = after.isr.includes(id) || after.elr.includes(id) || !after.replicas.includes(id);
      return !isKept && !delta.changedBrokers.has(id) && !this.#isRegistering(id) && !live.cluster.damaged.has(id);
    });
    if (lost === undefined) return;
    const lists = `ISR ${after.isr.join()} and ELR ${after.elr.join()}`;
    fail('EligibleAreRemembered', `${name}: node ${lost} was in sync or eligible, and now is in neither ${lists}`);
  }

  /**
   * Whether the node has restarted but has not registered yet. If the node has many partitions, its removal from their ISRs is
   * spread over several entries before the registration.
   */
  #isRegistering(id: number): boolean {
    const latest = this.#latest.get(id);
    return latest !== undefined && this.image.brokers.get(id)?.incarnationId !== latest;
  }

  #onPartition({ topicId, topicName, partitionId, after }: PartitionChange, step: Step): void {
    const { live } = step;
    const minIsr = this.#minIsrOf(live.cluster, topicName, after);
    let ghost = this.#ghosts.get(topicId, partitionId);
    if (ghost === undefined) {
      ghost = new GhostPartition({ topicName, partition: partitionId }, after, minIsr);
      this.#ghosts.add(topicId, partitionId, ghost);
    } else {
      expectEpochs(ghost, after);
      const configured = this.#configuredMinIsr(live.cluster, topicName);
      const change = {
        name: ghost.name,
        before: ghost.registration,
        after,
        minIsr: configured === 'unset' ? minIsr : configured,
      };
      expectMove(change);
      if (step.isVerdict) expectSafeVerdict(change, this.image.brokers);
      if (after.leader >= 0 && after.leader !== ghost.registration.leader) this.#onElected(ghost, after, step);
    }
    for (const id of ghost.registration.replicas)
      if (!after.replicas.includes(id)) ghost.removalEpochs.set(id, after.partitionEpoch);
    for (const [id, holder] of ghost.holders) {
      if (holder.isGone || after.replicas.includes(id)) continue;
      holder.isGone = true;
      ghost.removedHolders.set(id, { holder, leaderEpoch: ghost.registration.leaderEpoch });
    }
    ghost.lowestMinIsr = Math.min(ghost.lowestMinIsr, minIsr);
    recordJoins(ghost, after, this.image);
    ghost.registration = after;
    if (after.leader >= 0 && !ghost.elected.has(after.leaderEpoch)) {
      ghost.elected.set(after.leaderEpoch, after.leader);
      ghost.committedAtElection.set(after.leaderEpoch, ghost.committedEnd);
    }
    this.#expectLive(ghost);
    this.#changed.add(ghost);
  }

  #onElected(ghost: GhostPartition, after: PartitionRegistration, { delta, live: { cluster } }: Step): void {
    const { registration: before, name } = ghost;
    if (before.isr.includes(after.leader) || before.elr.includes(after.leader)) return;
    // Cancelling a reassignment ends it too, and may elect an original replica uncleanly.
    const isMarkedClean = after.leaderRecoveryState !== leaderRecovering;
    if (isMarkedClean && joinsAsReassignmentEnds(before, after, after.leader)) return;
    if (isMarkedClean && replacesShorterLog(ghost, after, [...before.isr, ...before.elr])) return;
    const lists = `ISR ${before.isr.join()} nor ELR ${before.elr.join()}`;
    const detail = `${name}: node ${after.leader} was elected out of neither ${lists}`;
    if (isMarkedClean) fail('CleanElection', `${detail}, and it is not marked as unclean`);
    // The last known leader may be elected if every replica shut down uncleanly. It must still have all committed records.
    const isBestKnown =
      isLastKnownLeader(before, after.leader, delta) ||
      (before.elr.length === 0 && replacesShorterLog(ghost, after, before.lastKnownElr));
    if (isBestKnown && !this.#isUncleanAllowed(ghost, cluster)) return;
    const isAllowed = this.#ghosts.mayHaveLost(cluster, ghost) || this.#isUncleanAllowed(ghost, cluster);
    if (!isAllowed) fail('CleanElection', `${detail}, and nothing allows that`);
    ghost.lossReason ??= `node ${after.leader} was elected uncleanly in epoch ${after.leaderEpoch}`;
  }

  /** Whether unclean election is enabled by configuration, or may have been requested by the workload's admin client. */
  #isUncleanAllowed({ topicName }: GhostPartition, cluster: SimCluster): boolean {
    if (cluster.plan.workload.mayElectUnclean && topicName.startsWith(uncleanPrefix)) return true;
    return this.#configOf(cluster, topicName, 'unclean.leader.election.enable') === 'true';
  }

  #recordMinIsr(cluster: SimCluster): void {
    for (const ghost of this.#ghosts.all()) {
      ghost.lowestMinIsr = Math.min(ghost.lowestMinIsr, this.#minIsrOf(cluster, ghost.topicName, ghost.registration));
    }
  }

  #minIsrOf(cluster: SimCluster, topicName: string, registration: PartitionRegistration): number {
    return effectiveMinIsr(this.#configuredMinIsr(cluster, topicName), registration);
  }

  #configuredMinIsr(cluster: SimCluster, topicName: string): MinIsrSetting {
    const text = this.#configOf(cluster, topicName, 'min.insync.replicas');
    return text === undefined ? 'unset' : Number(text);
  }

  /** Returns a topic's effective config value: its override, or else the broker setting. Undefined if it is not set. */
  #configOf(cluster: SimCluster, topicName: string, key: string): string | undefined {
    const { topic, broker } = configResourceTypes;
    return (
      this.image.overridesOf(topic, topicName).get(key) ??
      this.image.overridesOf(broker, '').get(key) ??
      cluster.plan.settings[key]
    );
  }

  #expectLive({ name, registration }: GhostPartition): void {
    const { leader, isr } = registration;
    if (leader < 0) return;
    for (const id of isr) {
      const broker = this.image.brokers.get(id);
      if (broker === undefined || broker.fenced) {
        fail('FencedLeadsNothing', `${name}: node ${id} is fenced, and ${id === leader ? 'leads' : 'in the ISR'}`);
      }
    }
  }
}

/**
 * Records the replicas that were added to the ISR at the leader's request. The only replica that the controller adds to the ISR
 * on its own initiative is a newly elected leader.
 */
function recordJoins(ghost: GhostPartition, after: PartitionRegistration, image: MetadataImage): void {
  const { registration: before } = ghost;
  if (after === before) return;
  for (const id of after.isr) {
    const brokerEpoch = image.brokers.get(id)?.brokerEpoch;
    const isAsked = after.leaderEpoch === before.leaderEpoch ? id !== after.leader : joinsAsReassignmentEnds(before, after, id);
    if (before.isr.includes(id) || !isAsked || brokerEpoch === undefined) continue;
    ghost.joined.push({ id, leaderEpoch: before.leaderEpoch, brokerEpoch });
  }
}

/** Whether the replica joined the ISR in the change that completed a reassignment. It may then become the leader immediately. */
function joinsAsReassignmentEnds(before: PartitionRegistration, after: PartitionRegistration, id: number): boolean {
  return isReassigning(before) && !isReassigning(after) && before.replicas.includes(id) && after.isr.includes(id);
}

function expectEpochs({ name, registration: before }: GhostPartition, after: PartitionRegistration): void {
  const isBack = after.leaderEpoch < before.leaderEpoch || after.partitionEpoch <= before.partitionEpoch;
  const isSameEpoch = after.leader !== before.leader && after.leaderEpoch === before.leaderEpoch;
  if (!isBack && !isSameEpoch) return;
  const from = `leader ${before.leader}, epoch ${before.leaderEpoch}, partition epoch ${before.partitionEpoch}`;
  fail('EpochsGrow', `${name} went from ${from} to ${after.leader}, ${after.leaderEpoch}, ${after.partitionEpoch}`);
}

/**
 * Whether `leader` is one of the last known leaders, and this metadata change removes every ISR and ELR member because those
 * brokers have re-registered.
 */
function isLastKnownLeader({ isr, elr, lastKnownElr }: PartitionRegistration, leader: number, delta: MetadataDelta): boolean {
  return lastKnownElr.includes(leader) && [...isr, ...elr].every((id) => hasRegistered(id, delta));
}

/**
 * Whether the partition had no leader, and the newly elected replica has a longer log than at least one of `candidates` (A30).
 * The new leader must still hold every committed record, which `committed-records.ts` checks.
 */
function replacesShorterLog(ghost: GhostPartition, after: PartitionRegistration, candidates: readonly number[]): boolean {
  const endOf = (id: number): number => ghost.holders.get(id)?.endOffset ?? 0;
  return ghost.registration.leader < 0 && candidates.some((id) => endOf(id) < endOf(after.leader));
}

function hasRegistered(brokerId: number, { changedBrokers }: MetadataDelta): boolean {
  const change = changedBrokers.get(brokerId);
  return change !== undefined && change.after !== null && change.after.brokerEpoch !== change.before?.brokerEpoch;
}
