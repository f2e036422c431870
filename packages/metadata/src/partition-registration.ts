/**
 * A partition's state in the metadata, and how change records are applied to it.
 *
 * Registrations are immutable, so images can share them. Epochs follow Kafka's `PartitionRegistration.merge`: every change
 * bumps `partitionEpoch`, and a record that names a leader, even the same one, also bumps `leaderEpoch` (A9: a restarted leader
 * returns in a higher epoch).
 */

import { assert, type LeaderEpoch, type NodeId } from '@jackdaw/base';
import { minIsrFor, type MinIsrSetting } from '@jackdaw/protocol';
import {
  leaderRecovered,
  leaderRecovering,
  noLeader,
  noLeaderChange,
  type LeaderRecoveryState,
  type PartitionChangeRecord,
  type PartitionRecord,
} from './records.ts';

export interface PartitionRegistration {
  /** In the order of preference; no duplicates. */
  readonly replicas: readonly NodeId[];
  /** One log directory uuid for each replica, in the same order. */
  readonly directories: readonly string[];
  /** A subset of `replicas`. Empty only while there is no leader. */
  readonly isr: readonly NodeId[];
  readonly removingReplicas: readonly NodeId[];
  readonly addingReplicas: readonly NodeId[];
  /** The replicas to restore, in order, if the reassignment is canceled. Empty if there is none, or if 0.2.0 started it. */
  readonly originalReplicas: readonly NodeId[];
  /** The replicas outside the ISR that may lead if the ISR is empty (KIP-966). */
  readonly elr: readonly NodeId[];
  /** The fallback candidates if the ISR and ELR are empty: the last leader, then replicas that lost eligibility by crashing. */
  readonly lastKnownElr: readonly NodeId[];
  /** A member of the ISR, or −1. */
  readonly leader: NodeId;
  readonly leaderRecoveryState: LeaderRecoveryState;
  readonly leaderEpoch: LeaderEpoch;
  readonly partitionEpoch: number;
}

export function registrationFromRecord(record: PartitionRecord): PartitionRegistration {
  return {
    replicas: record.replicas,
    directories: directoriesFor(record.directories, record.replicas.length),
    isr: record.isr,
    removingReplicas: record.removingReplicas,
    addingReplicas: record.addingReplicas,
    originalReplicas: record.originalReplicas ?? [],
    elr: record.eligibleLeaderReplicas ?? [],
    lastKnownElr: record.lastKnownElr ?? [],
    leader: record.leader,
    leaderRecoveryState: record.leaderRecoveryState === leaderRecovering ? leaderRecovering : leaderRecovered,
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
  };
}

export function registrationToRecord(topicId: string, partitionId: number, registration: PartitionRegistration): PartitionRecord {
  return {
    type: 'partition',
    partitionId,
    topicId,
    replicas: registration.replicas,
    isr: registration.isr,
    removingReplicas: registration.removingReplicas,
    addingReplicas: registration.addingReplicas,
    leader: registration.leader,
    leaderRecoveryState: registration.leaderRecoveryState,
    leaderEpoch: registration.leaderEpoch,
    partitionEpoch: registration.partitionEpoch,
    directories: registration.directories,
    eligibleLeaderReplicas: registration.elr.length > 0 ? registration.elr : null,
    lastKnownElr: registration.lastKnownElr.length > 0 ? registration.lastKnownElr : null,
    originalReplicas: registration.originalReplicas.length > 0 ? registration.originalReplicas : null,
  };
}

/** The registration after `record`; always a new object with a higher partition epoch. */
export function mergePartitionChange(before: PartitionRegistration, record: PartitionChangeRecord): PartitionRegistration {
  const leaderNamed = record.leader !== noLeaderChange;
  const replicas = record.replicas ?? before.replicas;
  const after: PartitionRegistration = {
    replicas,
    directories: directoriesFor(record.directories ?? before.directories, replicas.length),
    isr: record.isr ?? before.isr,
    removingReplicas: record.removingReplicas ?? before.removingReplicas,
    addingReplicas: record.addingReplicas ?? before.addingReplicas,
    originalReplicas: record.originalReplicas ?? before.originalReplicas,
    elr: record.eligibleLeaderReplicas ?? before.elr,
    lastKnownElr: record.lastKnownElr ?? before.lastKnownElr,
    leader: leaderNamed ? record.leader : before.leader,
    leaderRecoveryState: mergeRecoveryState(before.leaderRecoveryState, record.leaderRecoveryState),
    leaderEpoch: before.leaderEpoch + (leaderNamed ? 1 : 0),
    partitionEpoch: before.partitionEpoch + 1,
  };
  expectValid(after);
  return after;
}

/** Asserts the invariants of a partition registration, on which replication safety depends. */
export function expectValid(registration: PartitionRegistration): void {
  const { replicas, isr, elr, leader } = registration;
  assert(replicas.length > 0, 'a partition has at least one replica');
  // Use plain loops: this runs for every partition change, and the lists are short.
  for (let i = 1; i < replicas.length; i++) {
    assert(replicas.lastIndexOf(replicas[i] as NodeId, i - 1) < 0, `broker ${replicas[i]} holds two replicas`);
  }
  for (const id of isr) assert(replicas.includes(id), `broker ${id} is in the ISR but holds no replica`);
  for (const id of elr) {
    assert(replicas.includes(id), `broker ${id} is in the ELR but holds no replica`);
    assert(!isr.includes(id), `broker ${id} is in the ISR and in the ELR`);
  }
  assert(leader === noLeader || isr.includes(leader), `leader ${leader} is not in the ISR`);
}

/** Uuid of the log directory that holds `brokerId`'s replica; null when it holds none. */
export function directoryOf(registration: PartitionRegistration, brokerId: NodeId): string | null {
  return registration.directories[registration.replicas.indexOf(brokerId)] ?? null;
}

export function hasPreferredLeader(registration: PartitionRegistration): boolean {
  return registration.leader === registration.replicas[0];
}

export function isReassigning(registration: PartitionRegistration): boolean {
  return registration.removingReplicas.length > 0 || registration.addingReplicas.length > 0;
}

/**
 * Returns the partition's minimum ISR size, which depends on its replica count. Replicas being added by a reassignment do not
 * count, or writes would fail until they caught up (A24). The leader uses the same value (`PartitionLeader.effectiveMinIsr`) and
 * commits nothing below it, so ELR members have every committed record.
 */
export function effectiveMinIsr(
  setting: MinIsrSetting,
  { replicas, addingReplicas }: Pick<PartitionRegistration, 'replicas' | 'addingReplicas'>,
): number {
  return minIsrFor(setting, replicas.length - addingReplicas.length);
}

/** The reserved log directory ids (Kafka's `DirectoryId`). */
export const directoryIds = {
  /** The record was written before directory ids existed. */
  migrating: 'AAAAAAAAAAAAAAAAAAAAAA',
  /** The broker has several directories and has not reported which one it chose. */
  unassigned: 'AAAAAAAAAAAAAAAAAAAAAQ',
  /** The replica was in a directory that the broker no longer has. */
  lost: 'AAAAAAAAAAAAAAAAAAAAAg',
} as const;

/** Kafka reserves the first hundred uuids: fifteen zero bytes, then a byte below 100. */
const reservedDirectoryPattern = /^A{20}[A-Y][AQgw]$/;

export function isReservedDirectory(directoryId: string): boolean {
  return reservedDirectoryPattern.test(directoryId);
}

function directoriesFor(directories: readonly string[], replicaCount: number): readonly string[] {
  if (directories.length === replicaCount) return directories;
  assert(directories.length === 0, `${directories.length} directories for ${replicaCount} replicas`);
  return Array.from({ length: replicaCount }, () => directoryIds.migrating);
}

function mergeRecoveryState(before: LeaderRecoveryState, changed: number): LeaderRecoveryState {
  if (changed === -1) return before;
  return changed === leaderRecovering ? leaderRecovering : leaderRecovered;
}
