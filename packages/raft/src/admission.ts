/**
 * Tracks each voter's identity, which is the id of its data directory. The leader records identities in the log. With a static
 * voter set, it also re-admits a voter whose disk was wiped (E9); voter-changes.ts handles that case for a dynamic set.
 *
 * Re-admission is a special membership change: the node ids stay the same, but one node's directory d is replaced by d′. The
 * usual argument for single-server changes does not apply, because the old and new majorities may overlap only in that node,
 * which has lost its state. The change is safe for these reasons:
 *
 * 1. d is gone and will never vote or acknowledge again. Its earlier votes and acknowledgements remain valid for the majorities
 *    that it was part of.
 * 2. The leader proposes the entry X that replaces d with d′ only after it has committed an entry in its own term, when no
 *    other identities entry is uncommitted, and when d′ has durably acknowledged every committed entry. So d′ holds everything
 *    that was committed with d's help.
 * 3. X, and everything before it, is committed by a majority of the OLD identities, without d or d′. Take any old majority Q
 *    that included d and that elected a leader or committed an entry in term T. X's majority shares a node i ≠ d with Q.
 *    Suppose that T is above X's term. If i joined Q first, it cannot have acknowledged X. If i acknowledged X first, Q's
 *    candidate held X, which is newer than the wipe, so d cannot have been in Q. So T is at most X's term, and X's leader holds
 *    whatever Q committed. A majority counts d′ only once X is known to be committed, and therefore never misses a decision of
 *    Q.
 * 4. A candidate or leader that does not yet know that X is committed counts the old identities (see voter-history.ts). Its
 *    majorities contain only intact disks, so they share an intact node with every newer majority.
 *
 * A voter with no recorded identity is accepted with any directory, so that a new cluster can form. It is protected once its
 * record has been replicated, normally one round trip after first contact.
 *
 * A re-admitted voter can vote or lead only after X is known to be committed. If X's leader fails just before that, the other
 * voters may have to wait for it, as if the wiped voter had not returned yet.
 */

import { sometimes } from '@jackdaw/base';
import type { NodeId } from '@jackdaw/base';
import { isCounted, type LeaderState, type RaftCore } from './core.ts';
import { appendAsLeader, expectLeader } from './replication.ts';
import type { Identities, Voter, Voters } from './types.ts';

/**
 * Whether the leader may append the next voter-set entry (E8). If two leaders each changed the same set by one voter, their
 * majorities might not overlap. Committing an entry in the current term first rules out such a competing change.
 */
export function mayChangeVoters(core: RaftCore, leader: LeaderState): boolean {
  if (core.log.commitIndex < leader.termStartIndex) return false;
  return core.log.latestVotersIndex <= core.log.commitIndex && leader.transfer === null;
}

/** Appends an entry that records new or re-admitted identities, if there are any. Called after each event on a leader. */
export function maybeProposeIdentities(core: RaftCore): void {
  const leader = expectLeader(core);
  if (!mayChangeVoters(core, leader)) return;
  const { voters } = core.log.votersInForce();
  const heard = withNewVoters(core, leader);
  if (voters === null) {
    const next = heard ?? withOneReadmitted(core, leader);
    if (next !== null) appendAsLeader(core, { kind: 'identities', identities: next });
  } else if (heard !== null) appendAsLeader(core, { kind: 'voters', voters: withIdentities(voters, heard) });
}

function withIdentities(voters: Voters, identities: Identities): Voters {
  const entries = [...voters].map(([id, voter]): [NodeId, Voter] => {
    return [id, { ...voter, directoryId: identities.get(id) ?? voter.directoryId }];
  });
  return new Map(entries);
}

/**
 * Adds the voters that have no recorded identity yet. They can all go in one entry, because recording an identity never
 * enlarges a quorum.
 */
function withNewVoters(core: RaftCore, leader: LeaderState): Identities | null {
  const { identities: recorded, ids } = core.log.votersInForce();
  const next = new Map(recorded);
  if (!next.has(core.id) && ids.includes(core.id)) next.set(core.id, core.options.directoryId);
  for (const [id, progress] of leader.peers) {
    if (!next.has(id) && progress.directoryId !== null) next.set(id, progress.directoryId);
  }
  return next.size > recorded.size ? next : null;
}

/** Re-admits at most one wiped voter, and only if it has replicated every committed entry. */
function withOneReadmitted(core: RaftCore, leader: LeaderState): Identities | null {
  for (const [id, progress] of leader.peers) {
    const { directoryId, matchIndex, silentTicks } = progress;
    if (directoryId === null || isCounted(core, id, directoryId)) continue;
    if (matchIndex < core.log.commitIndex || silentTicks >= core.options.electionTicks) continue;
    sometimes('raft: wiped voter taken in again');
    return new Map(core.log.votersInForce().identities).set(id, directoryId);
  }
  return null;
}

/**
 * Tracks voters whose directory id differs from the recorded one. Returns whether the sender's votes and acknowledgements
 * count.
 */
export function checkIdentity(core: RaftCore, id: NodeId, directoryId: string): boolean {
  const isKnown = isCounted(core, id, directoryId);
  if (isKnown) core.mismatchedIdentities.delete(id);
  else if (core.log.votersInForce().ids.includes(id)) {
    sometimes('raft: voter heard under another identity');
    core.mismatchedIdentities.set(id, directoryId);
  }
  return isKnown;
}
