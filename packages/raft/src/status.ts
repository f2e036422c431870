/**
 * Builds the read-only status of a node, for the broker, metrics and operators.
 */

import type { NodeId } from '@jackdaw/base';
import { isCounted, isOwnDiskWiped, isVoter, type RaftCore } from './core.ts';
import type { Progress } from './progress.ts';
import type { NoLeaderReason, PeerStatus, RaftStatus, VoterStatus } from './types.ts';

export function statusOf(core: RaftCore): RaftStatus {
  const { log, leader, options } = core;
  return {
    id: core.id,
    directoryId: options.directoryId,
    role: core.role,
    term: core.term,
    vote: core.vote,
    leaderId: core.leaderId,
    noLeaderReason: noLeaderReason(core),
    commitIndex: log.commitIndex,
    appliedIndex: log.appliedIndex,
    firstIndex: log.firstIndex(),
    lastIndex: log.lastIndex(),
    snapshotIndex: log.snapshotIndex,
    uncommittedBytes: leader?.uncommittedBytes ?? 0,
    transferringTo: leader?.transfer?.to ?? null,
    voters: log.votersInForce().ids.map((id) => voterStatus(core, id)),
    areVotersInLog: log.votersInForce().voters !== null,
    pendingChange: pendingChange(core),
    peers: peerStatuses(core, leader?.peers),
    observers: peerStatuses(core, leader?.observers),
  };
}

function pendingChange({ leader }: RaftCore): RaftStatus['pendingChange'] {
  const pending = leader?.change ?? null;
  if (pending === null || pending.index !== null) return null;
  const { kind, id } = pending.change;
  return { kind, id };
}

function noLeaderReason(core: RaftCore): NoLeaderReason | null {
  if (core.leaderId !== null) return null;
  if (!isVoter(core)) return 'observing';
  if (isOwnDiskWiped(core)) return 'notReadmitted';
  const { ids, quorumSize } = core.log.votersInForce();
  return ids.length - core.mismatchedIdentities.size < quorumSize ? 'majorityWiped' : 'electing';
}

function voterStatus(core: RaftCore, id: NodeId): VoterStatus {
  const { identities, voters } = core.log.votersInForce();
  return {
    id,
    data: voters?.get(id)?.data ?? null,
    directoryId: identities.get(id) ?? null,
    mismatchedDirectoryId: core.mismatchedIdentities.get(id) ?? null,
  };
}

function peerStatuses(core: RaftCore, peers: ReadonlyMap<NodeId, Progress> | undefined): PeerStatus[] {
  return [...(peers ?? [])].map(([id, progress]) => ({
    id,
    directoryId: progress.directoryId,
    state: progress.state,
    matchIndex: progress.matchIndex,
    nextIndex: progress.nextIndex,
    lastContactTicks: progress.silentTicks,
    inflightMessages: progress.inflightCount,
    isCounted: isCounted(core, id, progress.directoryId),
  }));
}
