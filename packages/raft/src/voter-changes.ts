/**
 * Changes the voter set at run time, one voter at a time. Each entry contains the complete new set (E8).
 *
 * These are the single-server changes of the Raft thesis (§4.1 to §4.2) and of KIP-853:
 *
 * - The latest set in the log applies, committed or not. The majorities of consecutive sets overlap.
 * - A new set is appended only after the previous one, and an entry of the leader's term, are committed (admission.ts).
 * - A new voter first replicates as an observer. It has caught up when one round of replication takes less than an election
 *   timeout. The change fails after a limited number of rounds.
 * - A set without a reachable majority is rejected, because the quorum would stall and could not undo the change.
 * - A leader that removes itself counts only the other voters until the change is committed, and then transfers leadership.
 * - A voter with a replaced disk counts as a different voter (E9). The leader marks it vacant, and automatically restores it
 *   once the new disk has all committed entries.
 *
 * The driver calls `keepVotersInLog` once all nodes support these entries. The first entry holds the configured voters.
 */

import { assert, type NodeId, sometimes } from '@jackdaw/base';
import { mayChangeVoters } from './admission.ts';
import { isCounted, isVoter, type LeaderState, type PendingChange, type RaftCore } from './core.ts';
import { progressOf } from './duplicates.ts';
import { votingIds } from './entries.ts';
import { successorOf, transferLeadership } from './leadership.ts';
import { catchUpRounds, newVoterSilentElections } from './limits.ts';
import { appendAsLeader, expectLeader } from './replication.ts';
import { becomeFollower } from './roles.ts';
import type { Voter, VoterChange, VoterChangeState, VoterChangeResult, Voters } from './types.ts';

type Outcome = VoterChangeState extends infer News ? (News extends unknown ? Omit<News, 'changeId'> : never) : never;

export function requestVoterChange(core: RaftCore, changeId: number, change: VoterChange): VoterChangeResult {
  const { leader, leaderId } = core;
  if (leader === null) return { kind: 'notLeader', leaderId };
  const { voters } = core.log.votersInForce();
  if (voters === null) return { kind: 'notInLog' };
  if (leader.change !== null || leader.transfer !== null) return { kind: 'busy' };
  const rejection = validateChange(voters, change);
  if (rejection !== null) return { kind: rejection };
  leader.change = { changeId, change, index: null, silentTicks: 0, round: 0, roundEndIndex: 0, roundTicks: 0 };
  maybeChangeVoters(core);
  return { kind: 'accepted' };
}

function validateChange(voters: Voters, change: VoterChange): 'isVoter' | 'noVoter' | 'lastVoter' | null {
  const voter = voters.get(change.id);
  if (change.kind === 'add') return voter === undefined || voter.isVacant ? null : 'isVoter';
  const isMeant = voter !== undefined && (change.directoryId === null || change.directoryId === voter.directoryId);
  if (!isMeant) return 'noVoter';
  return change.kind === 'remove' && votingIds(changed(voters, change)).length === 0 ? 'lastVoter' : null;
}

/** Cancels a change that has not been appended. One that is already in the log runs to completion. */
export function cancelVoterChange(core: RaftCore, changeId: number): void {
  const { leader } = core;
  if (leader?.change?.changeId === changeId && leader.change.index === null) leader.change = null;
}

/** Advances the pending voter change. Called after each event on a leader. */
export function maybeChangeVoters(core: RaftCore): void {
  const leader = expectLeader(core);
  const { change } = leader;
  if (change !== null && change.index !== null && change.index <= core.log.commitIndex) end(core, leader, { kind: 'committed' });
  maybeLeave(core, leader);
  if (core.leader !== leader || !mayChangeVoters(core, leader)) return;
  if (maybeWriteFirstVoters(core) || maybeReplaceDisk(core, leader)) return;
  if (leader.change === null || leader.change.index !== null) return;
  if (leader.change.change.kind === 'add' && !hasCaughtUp(core, leader, leader.change)) return;
  propose(core, leader, leader.change);
}

export function tickVoterChange({ leader }: RaftCore): void {
  if (leader === null || leader.change === null) return;
  leader.change.silentTicks += 1;
  leader.change.roundTicks += 1;
}

function maybeWriteFirstVoters(core: RaftCore): boolean {
  const { ids, identities, voters } = core.log.votersInForce();
  const { firstVoters } = core;
  if (voters !== null || firstVoters === null) return false;
  sometimes('raft: voters of the configuration written to the log');
  const entries = ids.map((id): [NodeId, Voter] => {
    const data = firstVoters.get(id) ?? new Uint8Array(0);
    return [id, { directoryId: identities.get(id) ?? null, data, isVacant: false }];
  });
  appendAsLeader(core, { kind: 'voters', voters: new Map(entries) });
  return true;
}

/** Appends at most one step of a disk replacement: marking a voter vacant, or restoring it with its new directory. */
function maybeReplaceDisk(core: RaftCore, leader: LeaderState): boolean {
  const { voters } = core.log.votersInForce();
  for (const [id, voter] of voters ?? []) {
    const progress = progressOf(leader, id);
    if (progress === undefined || progress.directoryId === null || progress.silentTicks >= core.options.electionTicks) continue;
    const { directoryId, matchIndex } = progress;
    const isDue = voter.isVacant ? matchIndex >= core.log.commitIndex : !isCounted(core, id, directoryId);
    if (!isDue) continue;
    const next = new Map(voters).set(
      id,
      voter.isVacant ? { ...voter, directoryId, isVacant: false } : { ...voter, isVacant: true },
    );
    if (contactWith(core, leader, next) !== 'majority') continue;
    if (voter.isVacant) sometimes('raft: voter has its place again, on another disk');
    appendAsLeader(core, { kind: 'voters', voters: next });
    return true;
  }
  return false;
}

/** Tracks the new voter's catch-up rounds. Fails the change if the voter is unreachable or too slow. */
function hasCaughtUp(core: RaftCore, leader: LeaderState, pending: PendingChange): boolean {
  const { id, directoryId } = pending.change;
  const { electionTicks } = core.options;
  const progress = leader.observers.get(id);
  if (progress !== undefined && progress.directoryId === directoryId && progress.silentTicks < electionTicks) {
    pending.silentTicks = 0;
  }
  if (progress === undefined || progress.directoryId !== directoryId || pending.silentTicks > 0) {
    if (pending.silentTicks >= newVoterSilentElections * electionTicks) end(core, leader, { kind: 'silent' });
    return false;
  }
  if (pending.round > 0 && progress.matchIndex < pending.roundEndIndex) return false;
  if (pending.round > 0 && pending.roundTicks < electionTicks) return true;
  if (pending.round >= catchUpRounds) {
    sometimes('raft: new voter does not catch up');
    end(core, leader, { kind: 'tooSlow' });
    return false;
  }
  pending.round += 1;
  pending.roundEndIndex = core.log.lastIndex();
  pending.roundTicks = 0;
  return progress.matchIndex >= pending.roundEndIndex;
}

function propose(core: RaftCore, leader: LeaderState, pending: PendingChange): void {
  const { voters } = core.log.votersInForce();
  assert(voters !== null, 'only voters in the log are changed');
  const next = changed(voters, pending.change);
  const contact = contactWith(core, leader, next);
  if (contact === 'unknown') return;
  if (contact !== 'majority') {
    sometimes('raft: voter change rejected without a majority');
    end(core, leader, { kind: 'noMajority', missing: contact });
    return;
  }
  if (pending.change.kind === 'add') sometimes('raft: voter added');
  if (pending.change.id === core.id && pending.change.kind === 'remove') sometimes('raft: leader removes itself');
  const { changeId } = pending;
  pending.index = core.log.lastIndex() + 1;
  core.changeState.push({ changeId, kind: 'proposed' });
  appendAsLeader(core, { kind: 'voters', voters: next });
}

function changed(voters: Voters, change: VoterChange): Voters {
  const next = new Map(voters);
  if (change.kind === 'remove') next.delete(change.id);
  else next.set(change.id, { directoryId: change.directoryId, data: change.data, isVacant: false });
  return next;
}

/**
 * Checks whether a majority of `voters` is reachable, and otherwise returns the unreachable ones. The result is `unknown` while
 * a new leader has not heard from enough of them yet.
 */
function contactWith(core: RaftCore, leader: LeaderState, voters: Voters): 'majority' | 'unknown' | readonly NodeId[] {
  const ids = votingIds(voters);
  const majority = Math.floor(ids.length / 2) + 1;
  const missing: NodeId[] = [];
  let unheard = 0;
  for (const id of ids) {
    if (id === core.id) continue;
    const { directoryId = null, silentTicks = Number.POSITIVE_INFINITY } = progressOf(leader, id) ?? {};
    const recorded = voters.get(id)?.directoryId ?? directoryId;
    if (silentTicks >= core.options.electionTicks || (directoryId !== null && directoryId !== recorded)) missing.push(id);
    else if (directoryId === null) unheard += 1;
  }
  const present = ids.length - missing.length;
  if (present - unheard >= majority) return 'majority';
  return present >= majority ? 'unknown' : missing;
}

/**
 * Steps down once this leader's removal is committed. It first tries a leadership transfer, which is faster than an election
 * timeout.
 */
function maybeLeave(core: RaftCore, leader: LeaderState): void {
  if (isVoter(core) || leader.transfer !== null) return;
  const successor = leader.hasLeft ? null : successorOf(core);
  leader.hasLeft = true;
  if (successor !== null && transferLeadership(core, successor)) return;
  sometimes('raft: removed leader steps down without a successor');
  becomeFollower(core, core.term, null);
}

function end(core: RaftCore, leader: LeaderState, outcome: Outcome): void {
  const { change } = leader;
  assert(change !== null, 'a change is under way');
  leader.change = null;
  core.changeState.push({ changeId: change.changeId, ...outcome });
}
