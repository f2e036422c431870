/**
 * Applies a change of the voter set to this node's role and, on a leader, to its replication progress table.
 */

import type { NodeId } from '@jackdaw/base';
import { isVoter, type LeaderState, type RaftCore } from './core.ts';
import { Progress } from './progress.ts';
import { becomeFollower } from './roles.ts';

export function createProgress(core: RaftCore, nextIndex: number): Progress {
  const { maxInflightMessages, maxMessageBytes, maxInflightBytes } = core.options;
  return new Progress(nextIndex, {
    maxInflightMessages,
    maxInflightBytes: maxInflightBytes ?? maxInflightMessages * maxMessageBytes,
  });
}

/** Called whenever entries may have been appended or truncated. */
export function applyVoterSet(core: RaftCore): void {
  const { ids, identities } = core.log.votersInForce();
  if (identities.has(core.id)) core.isReportedWiped = false;
  if (core.leader === null) {
    if (core.role === 'observer' && isVoter(core)) core.role = 'follower';
    else if (core.role !== 'observer' && !isVoter(core)) becomeFollower(core, core.term, core.leaderId);
  }
  if (ids === core.appliedVoterIds) return;
  core.appliedVoterIds = ids;
  for (const id of core.mismatchedIdentities.keys()) if (!ids.includes(id)) core.mismatchedIdentities.delete(id);
  if (core.leader !== null) updatePeers(core, core.leader, ids);
}

/** Moves progress between the voter and observer tables. A removed voter stays an observer so that it learns of its removal. */
function updatePeers(core: RaftCore, leader: LeaderState, ids: readonly NodeId[]): void {
  for (const [id, progress] of leader.peers) {
    if (ids.includes(id)) continue;
    leader.peers.delete(id);
    leader.observers.set(id, progress);
  }
  for (const id of ids) {
    if (id === core.id || leader.peers.has(id)) continue;
    leader.peers.set(id, leader.observers.get(id) ?? createProgress(core, core.log.lastIndex() + 1));
    leader.observers.delete(id);
  }
}
