/**
 * Role transitions, except for becoming the leader (leadership.ts).
 *
 *   follower → preCandidate   the election timeout expired
 *   preCandidate → candidate  a majority granted the pre-vote; only now is the term incremented
 *   candidate → leader        a majority granted the vote
 *   any → follower            a higher term or a current leader was seen, or the leader lost its quorum
 */

import { assert, type NodeId, type Term } from '@jackdaw/base';
import { drawElectionTimeout, isVoter, type RaftCore } from './core.ts';

/** Steps down to follower, or to observer if this node is not a voter. */
export function becomeFollower(core: RaftCore, term: Term, leaderId: NodeId | null): void {
  enterTerm(core, term);
  leaveLeadership(core);
  core.role = isVoter(core) ? 'follower' : 'observer';
  core.leaderId = leaderId;
  if (leaderId !== null) core.isRestarting = false;
}

export function becomePreCandidate(core: RaftCore): void {
  assert(core.role !== 'leader' && isVoter(core), 'only a voter that does not lead campaigns');
  resetElection(core);
  core.role = 'preCandidate';
  core.leaderId = null;
  // A pre-vote is not binding, so the node counts its own pre-vote without persisting it.
  core.votes.set(core.id, true);
}

/** Starts a new term and votes for this node. That vote counts only once it is durable (`onVotePersisted` in elections.ts). */
export function becomeCandidate(core: RaftCore): void {
  assert(core.role !== 'leader' && isVoter(core), 'only a voter that does not lead campaigns');
  enterTerm(core, core.term + 1);
  resetElection(core);
  core.role = 'candidate';
  core.leaderId = null;
  core.vote = core.id;
  core.isRestarting = false;
}

function enterTerm(core: RaftCore, term: Term): void {
  assert(term >= core.term, `the term would fall from ${core.term} to ${term}`);
  if (term > core.term) {
    core.term = term;
    core.vote = null;
  }
  resetElection(core);
}

function resetElection(core: RaftCore): void {
  core.electionElapsedTicks = 0;
  core.votes.clear();
  drawElectionTimeout(core);
}

/** Reports an uncommitted voter change as lost. */
function leaveLeadership(core: RaftCore): void {
  const change = core.leader?.change ?? null;
  if (change !== null) core.changeState.push({ changeId: change.changeId, kind: 'lost', wasProposed: change.index !== null });
  core.leader = null;
}
