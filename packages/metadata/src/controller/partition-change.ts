/**
 * Computes a partition's leader, ISR and ELR. It is a pure function from the current registration and a target state to a
 * change record, or null if nothing changes. Every partition change goes through it.
 *
 * The rules follow Kafka 4.4's `PartitionChangeBuilder` (KIP-704, KIP-841, and KIP-966 with the last known leader). The leader
 * epoch is bumped on every leader change, including to "none", and when replicas are removed, but not on an ISR shrink alone
 * (KAFKA-15021). A restarting leader is fenced in between, so it never resumes its old epoch (A9).
 */

import { sometimes } from '@jackdaw/base';
import type { NodeId } from '@jackdaw/base';
import { minIsrFor, type MinIsrSetting } from '@jackdaw/protocol';
import { directoryIds, effectiveMinIsr, type PartitionRegistration } from '../partition-registration.ts';
import {
  leaderRecovering,
  noLeader,
  noLeaderChange,
  partitionChange,
  type LeaderRecoveryState,
  type PartitionChangeRecord,
} from '../records.ts';
import { preferring } from './successor-hints.ts';

/**
 * `online`: keep the leader if possible, otherwise elect an ISR member, or an ELR member if the ISR is empty. `preferred`: try
 * the first replica, then as `online`. `unclean`: as `online`, but fall back to any live replica, which may lose committed
 * records.
 */
export type ElectionPolicy = 'online' | 'preferred' | 'unclean';

export interface PartitionChangeInput {
  readonly topicId: string;
  readonly partitionId: number;
  readonly registration: PartitionRegistration;
  /** Whether the broker is alive and its replica's directory is online. */
  readonly mayLead: (brokerId: NodeId) => boolean;
  /** False if the broker is sidelined or followers cannot connect to it. It is then elected only if no other replica can lead. */
  readonly isReachable?: (brokerId: NodeId) => boolean;
  /** Among the replicas that may take over from the leader, those for which this returns true come first. */
  readonly isGoodSuccessor?: ((brokerId: NodeId) => boolean) | undefined;
  /** Whether the replica would need seconds to receive the leader's uncommitted records. */
  readonly isFarBehind?: (brokerId: NodeId) => boolean;
  /** Narrows the remaining candidates to those that lose the fewest uncommitted records. */
  readonly bestSuccessors?: (candidates: readonly NodeId[]) => readonly NodeId[];
  /** Whether the replica's disk has failed or was replaced, so that its records are gone. */
  readonly hasLostDirectory?: (brokerId: NodeId) => boolean;
  /**
   * Called when no in-sync replica is left to take over. Returns the candidate, a replica with a longer log, or `noLeader` while
   * the logs are being compared (A30).
   */
  readonly compareLogs?: (candidate: NodeId, isEligible: boolean) => NodeId;
  /** The topic's `min.insync.replicas`. While the ISR is smaller than this, replicas that leave it join the ELR. */
  readonly minIsr: MinIsrSetting;
  readonly elrEnabled: boolean;
  readonly election?: ElectionPolicy;
  /** The target ISR. This and the following fields keep their current values if omitted. */
  readonly isr?: readonly NodeId[] | undefined;
  readonly replicas?: readonly NodeId[] | undefined;
  readonly removingReplicas?: readonly NodeId[] | undefined;
  readonly addingReplicas?: readonly NodeId[] | undefined;
  readonly originalReplicas?: readonly NodeId[] | undefined;
  readonly leaderRecoveryState?: LeaderRecoveryState | undefined;
  /** Brokers that shut down uncleanly, and so lose their eligibility. */
  readonly uncleanShutdownReplicas?: readonly NodeId[] | undefined;
  /** Brokers whose replica is starting over on an empty disk. */
  readonly emptyReplicas?: readonly NodeId[] | undefined;
  /** New log directory assignments, by broker. */
  readonly directories?: ReadonlyMap<NodeId, string> | undefined;
  /** Returns the directory for a newly added replica. */
  readonly defaultDirectory?: (brokerId: NodeId) => string;
}

export interface PartitionChangeResult {
  readonly record: PartitionChangeRecord;
  /** Whether the new leader may lack committed records (A23). */
  readonly uncleanElection: boolean;
  /** The candidate that was passed over for a replica with a longer log. */
  readonly shorterReplica?: NodeId;
}

/** The partition's target state, which each step refines. */
interface Target {
  isr: readonly NodeId[];
  replicas: readonly NodeId[];
  removing: readonly NodeId[];
  adding: readonly NodeId[];
  original: readonly NodeId[];
  elr: readonly NodeId[];
  /** `noLeaderChange` unless the record must name a leader. */
  leader: NodeId;
  uncleanElection: boolean;
  shorterReplica?: NodeId;
}

export function buildPartitionChange(input: PartitionChangeInput): PartitionChangeResult | null {
  const { registration: before } = input;
  const target: Target = {
    isr: input.isr ?? before.isr,
    replicas: input.replicas ?? before.replicas,
    removing: input.removingReplicas ?? before.removingReplicas,
    adding: input.addingReplicas ?? before.addingReplicas,
    original: input.originalReplicas ?? before.originalReplicas,
    elr: before.elr,
    leader: noLeaderChange,
    uncleanElection: false,
  };
  completeReassignment(target, input);
  if (target.removing.length === 0 && target.adding.length === 0) target.original = [];
  updateElr(target, input);
  elect(target, input);
  if (target.leader === noLeaderChange && !containsAll(target.replicas, before.replicas)) target.leader = before.leader;
  const record = recordOf(target, input);
  const { uncleanElection, shorterReplica } = target;
  return isNoOp(record) ? null : { record, uncleanElection, ...(shorterReplica !== undefined && { shorterReplica }) };
}

/**
 * Completes a reassignment by removing the old replicas, once all new replicas are in sync (KIP-455).
 *
 * The remaining ISR must be at least as large as `min.insync.replicas` and as the ISR without the reassignment (A24). So the
 * reassignment stays open while a retained replica is down, and never reduces redundancy. It also stays open while removing a
 * working leader could lose `acks=1` records, because none of its successors would receive them in time.
 */
function completeReassignment(target: Target, { minIsr, registration, mayLead, isFarBehind }: PartitionChangeInput): void {
  if (target.removing.length === 0 && target.adding.length === 0) return;
  const isr = target.isr.filter((id) => !target.removing.includes(id));
  const replicas = target.replicas.filter((id) => !target.removing.includes(id));
  if (target.removing.length > 0 && (isr.length === 0 || replicas.length === 0)) return;
  if (!containsAll(isr, target.adding)) return;
  const withoutMove = target.isr.filter((id) => !target.adding.includes(id)).length;
  if (isr.length < Math.min(Math.max(minIsrFor(minIsr, replicas.length), withoutMove), replicas.length)) return;
  const { leader } = registration;
  const removesWorkingLeader = target.removing.includes(leader) && target.isr.includes(leader) && mayLead(leader);
  if (removesWorkingLeader && isFarBehind !== undefined && isr.every(isFarBehind)) return;
  target.isr = isr;
  target.replicas = replicas;
  target.removing = [];
  target.adding = [];
}

/** While the ISR is below min ISR, former ISR and ELR members stay eligible unless they shut down uncleanly (KIP-966). */
function updateElr(target: Target, input: PartitionChangeInput): void {
  if (!input.elrEnabled || target.isr.length >= minIsrOf(target, input)) {
    target.elr = [];
    return;
  }
  const unclean = input.uncleanShutdownReplicas ?? [];
  sometimes('controller: ISR below the minimum');
  const candidates = new Set([...target.elr, ...input.registration.isr]);
  target.elr = [...candidates]
    .filter((id) => !target.isr.includes(id) && !unclean.includes(id) && target.replicas.includes(id))
    .toSorted((a, b) => a - b);
}

function minIsrOf({ replicas, adding }: Target, { minIsr }: PartitionChangeInput): number {
  return effectiveMinIsr(minIsr, { replicas, addingReplicas: adding });
}

function elect(target: Target, input: PartitionChangeInput): void {
  const { registration: before } = input;
  const elected = confirmByLogs(electLeader(target, input), target, input);
  if (elected.leader === before.leader) return;
  if (elected.leader === noLeader) sometimes('controller: partition lost its leader');
  else if (before.leader === noLeader) sometimes('controller: partition has a leader again');
  target.leader = elected.leader;
  if (elected.unclean) {
    // Other replicas may have diverged from the new leader, so none of them is in sync or eligible.
    sometimes('controller: unclean election');
    target.uncleanElection = true;
    target.isr = [elected.leader];
    target.elr = [];
  } else if (target.elr.includes(elected.leader) || target.shorterReplica !== undefined) {
    sometimes('controller: leader elected from the eligible replicas');
    target.isr = [elected.leader];
    // With a min ISR of 1 the leader can commit alone, so the other replicas stop being eligible immediately.
    target.elr = minIsrOf(target, input) > 1 ? target.elr.filter((id) => id !== elected.leader) : [];
  }
}

interface Election {
  readonly leader: NodeId;
  readonly unclean: boolean;
}

/**
 * Has the replicas' logs compared before a candidate from outside the ISR is elected, because it may have restarted with a
 * damaged log. An ISR member needs no check, since it has been running since it last caught up.
 */
function confirmByLogs(elected: Election, target: Target, input: PartitionChangeInput): Election {
  const { registration: before, compareLogs } = input;
  const { leader: candidate, unclean } = elected;
  // Without ELR, the last ISR member stays in the ISR while it is down, so in a leaderless partition membership does not prove
  // that it is in sync.
  const isInSync = target.isr.includes(candidate) && (input.elrEnabled || before.leader !== noLeader);
  if (candidate === noLeader || isInSync || target.replicas.length === 1 || compareLogs === undefined) return elected;
  const leader = compareLogs(candidate, !unclean);
  if (leader === noLeader) return { leader, unclean: false };
  if (leader === candidate || !target.replicas.includes(leader)) return elected;
  target.shorterReplica = candidate;
  return { leader, unclean };
}

function electLeader(target: Target, input: PartitionChangeInput): Election {
  const { registration: before, election = 'online' } = input;
  const isEligible = (id: NodeId): boolean =>
    (target.isr.includes(id) || (target.isr.length === 0 && target.elr.includes(id))) && input.mayLead(id);
  const preferred = target.replicas[0] ?? noLeader;
  const { isReachable = () => true } = input;
  if (election === 'preferred' && isEligible(preferred) && isReachable(preferred)) return { leader: preferred, unclean: false };
  if (isEligible(before.leader)) return { leader: before.leader, unclean: false };
  const eligible = target.replicas.filter(isEligible);
  const reachable = eligible.filter(isReachable);
  const candidates = reachable.length > 0 ? preferring(reachable, input.isGoodSuccessor ?? (() => true)) : eligible;
  const [online] = input.bestSuccessors?.(candidates) ?? candidates;
  if (online !== undefined) return { leader: online, unclean: false };
  const lastKnown = electableLastKnownLeader(target, input);
  if (lastKnown !== null) return { leader: lastKnown, unclean: true };
  const anyLive = election === 'unclean' ? target.replicas.find(input.mayLead) : undefined;
  return anyLive === undefined ? { leader: noLeader, unclean: false } : { leader: anyLive, unclean: true };
}

/**
 * Falls back to the last known leader when the ISR and ELR are empty, because it has the most complete log. If its disk was
 * replaced, the replicas that were eligible until they crashed come next. While a candidate is down and may still have its
 * data, no leader is elected, because any other choice could lose more.
 */
function electableLastKnownLeader(target: Target, input: PartitionChangeInput): NodeId | null {
  if (!input.elrEnabled || target.elr.length > 0 || target.isr.length > 0) return null;
  for (const id of withRecords(input.registration.lastKnownElr, input)) {
    if (input.mayLead(id)) {
      sometimes('controller: last known leader may lead again');
      return id;
    }
    if (input.hasLostDirectory?.(id) !== true) return null;
  }
  return null;
}

/** Filters out replicas that are starting over empty. If all of them are, there is no data left to lose, so all are kept. */
function withRecords(known: readonly NodeId[], { emptyReplicas = [] }: PartitionChangeInput): readonly NodeId[] {
  const others = known.filter((id) => !emptyReplicas.includes(id));
  return others.length > 0 ? others : known;
}

function recordOf(target: Target, input: PartitionChangeInput): PartitionChangeRecord {
  const { registration: before } = input;
  // Without ELR, the last ISR is kept even if its members are down, because it determines which replica may lead again.
  const isrChanges = (target.isr.length > 0 || input.elrEnabled) && !sameList(target.isr, before.isr);
  return partitionChange(input.topicId, input.partitionId, {
    isr: isrChanges ? target.isr : null,
    leader: target.leader,
    replicas: changed(target.replicas, before.replicas),
    removingReplicas: changed(target.removing, before.removingReplicas),
    addingReplicas: changed(target.adding, before.addingReplicas),
    leaderRecoveryState: recoveryStateOf(target, input),
    directories: changed(directoriesOf(target, input), before.directories),
    eligibleLeaderReplicas: changed(target.elr, before.elr),
    lastKnownElr: lastKnownElrOf(target, input),
    originalReplicas: changed(target.original, before.originalReplicas),
  });
}

function recoveryStateOf(target: Target, input: PartitionChangeInput): number {
  const before = input.registration.leaderRecoveryState;
  const desired = target.uncleanElection ? leaderRecovering : (input.leaderRecoveryState ?? before);
  return desired === before ? -1 : desired;
}

function directoriesOf(target: Target, input: PartitionChangeInput): readonly string[] {
  const { registration: before } = input;
  return target.replicas.map((id) => {
    const known = input.directories?.get(id) ?? before.directories[before.replicas.indexOf(id)];
    return known ?? input.defaultDirectory?.(id) ?? directoryIds.unassigned;
  });
}

/**
 * Computes the last known ELR: replicas outside the ISR and ELR that may have all committed records. In election order, these
 * are the last leader, then replicas that lost eligibility by crashing. The list is cleared once a leaderless partition gets a
 * leader or the ISR reaches min ISR.
 */
function lastKnownElrOf(target: Target, input: PartitionChangeInput): readonly NodeId[] | null {
  const { registration: before, uncleanShutdownReplicas: unclean = [] } = input;
  if (!input.elrEnabled) return null;
  const isElected = target.leader >= 0 && (before.leader === noLeader || target.uncleanElection);
  if (isElected || target.isr.length >= minIsrOf(target, input)) return before.lastKnownElr.length > 0 ? [] : null;
  const wasEligible = unclean.filter((id) => before.isr.includes(id) || before.elr.includes(id));
  const losesLeader = target.leader === noLeader && before.leader !== noLeader;
  const known = new Set([...(losesLeader ? [before.leader] : []), ...before.lastKnownElr, ...wasEligible]);
  const isOut = (id: NodeId): boolean => target.replicas.includes(id) && !target.isr.includes(id);
  // A leader that is removed by a canceled reassignment is no longer a replica.
  const isLostLeader = (id: NodeId): boolean => losesLeader && id === before.leader && target.replicas.includes(id);
  const desired = withRecords([...known], input).filter((id) => isOut(id) || isLostLeader(id));
  return changed(desired, before.lastKnownElr);
}

function isNoOp(record: PartitionChangeRecord): boolean {
  return (
    record.isr === null &&
    record.eligibleLeaderReplicas === null &&
    record.lastKnownElr === null &&
    record.leader === noLeaderChange &&
    record.replicas === null &&
    record.removingReplicas === null &&
    record.addingReplicas === null &&
    record.originalReplicas === null &&
    record.leaderRecoveryState === -1 &&
    record.directories === null
  );
}

function changed<T>(desired: readonly T[], before: readonly T[]): readonly T[] | null {
  return sameList(desired, before) ? null : desired;
}

function sameList<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((item, i) => item === b[i]);
}

function containsAll<T>(all: readonly T[], some: readonly T[]): boolean {
  return some.every((item) => all.includes(item));
}
