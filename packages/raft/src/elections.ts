/**
 * Leader election (paper §5.2 and §5.4.1, thesis §4.2.3 and §9.6), with five additions to the paper's rules:
 *
 * - Pre-vote: a node increments its term only after a majority has indicated that it would vote for it (E5).
 * - Leader lease: a voter that has heard from its leader within the election timeout ignores vote requests (E5). The lease only
 *   prevents disruption; safety never depends on it.
 * - Identities: a voter with a wiped disk neither campaigns nor votes, and the others report the mismatch to it (E9). A voter
 *   with an empty log cannot tell a new cluster from a wiped disk. It therefore needs every voter's pre-vote, which only an
 *   empty voter grants it. If its driver knows that there was a cluster (`isReturning`), it neither campaigns with an empty log
 *   nor votes for one. A voter whose log has entries but no record of itself settles for a majority after a grace period.
 * - Restarts: a voter that was restored from an old copy can form a majority that lacks committed entries (divergence.ts). So
 *   the first election after a restart needs every voter's pre-vote, which only the most up-to-date log gets. After a grace
 *   period, a majority is enough.
 * - Unverified logs: a voter that may have lost entries compares candidates with the other voters' logs too (unverified-log.ts).
 *
 * With a dynamic voter set, this node's view of the set may be out of date. It therefore votes even if it believes that it is
 * not a voter, and even for an unknown candidate; the candidate decides whose votes count (thesis §4.1). A removed voter that
 * has not learned of its removal gets rejections from the others, which make it look for the leader.
 */

import { type NodeId, type RaftIndex, sometimes } from '@jackdaw/base';
import { checkIdentity } from './admission.ts';
import { isCounted, isOwnDiskWiped, isVoter, otherVoters, type RaftCore } from './core.ts';
import { becomeLeader } from './leadership.ts';
import { genesisGraceElections } from './limits.ts';
import type { PreVote, PreVoteReply, Vote, VoteReply } from './messages.ts';
import { send, toProcess } from './outbox.ts';
import { becomeCandidate, becomeFollower, becomePreCandidate } from './roles.ts';
import { coversLostEntries, recordLogEnd } from './unverified-log.ts';

/** Starts a pre-vote when the election timeout expires. */
export function tickElection(core: RaftCore): void {
  if (!mayCampaign(core)) return;
  const isGraceEnding = core.isRestarting && core.ticksSinceStart === core.restartGraceEndTicks;
  if (isGraceEnding || core.electionElapsedTicks >= core.electionTimeoutTicks) startPreElection(core);
}

export function mayCampaign(core: RaftCore): boolean {
  if (core.divergence !== null || wouldReplaceCluster(core, core.log.lastIndex())) return false;
  return isVoter(core) && core.role !== 'leader' && core.log.pendingSnapshot === null && !isOwnDiskWiped(core);
}

/** Whether electing a candidate whose log ends at `lastIndex` would form a new cluster in place of this node's earlier one. */
function wouldReplaceCluster(core: RaftCore, lastIndex: RaftIndex): boolean {
  return lastIndex === 0 && core.options.isReturning === true;
}

/** Whether the candidate's log qualifies for this node's vote. */
function isElectable(core: RaftCore, request: PreVote | Vote): boolean {
  const { lastTerm, lastIndex } = request;
  return core.log.isUpToDate(lastTerm, lastIndex) && !wouldReplaceCluster(core, lastIndex) && coversLostEntries(core, request);
}

export function startPreElection(core: RaftCore): void {
  becomePreCandidate(core);
  const [lastIndex, lastTerm] = [core.log.lastIndex(), core.log.lastTerm()];
  const { id, options } = core;
  for (const to of otherVoters(core)) {
    send(core, { kind: 'preVote', from: id, to, term: core.term + 1, directoryId: options.directoryId, lastIndex, lastTerm });
  }
  countPreVotes(core);
}

function startElection(core: RaftCore, isTransfer: boolean): void {
  becomeCandidate(core);
  const [lastIndex, lastTerm] = [core.log.lastIndex(), core.log.lastTerm()];
  const { id, term, options } = core;
  for (const to of otherVoters(core)) {
    send(core, { kind: 'vote', from: id, to, term, directoryId: options.directoryId, lastIndex, lastTerm, isTransfer });
  }
}

export function handlePreVote(core: RaftCore, request: PreVote): void {
  recordLogEnd(core, request);
  const isKnown = isRecognized(core, request);
  if (!isVoter(core) && !mayVote(core)) return;
  if (isKnown && hasLeaderLease(core)) {
    if (!isCounted(core, request.from, request.directoryId)) rejectPreVote(core, request);
    else sometimes('raft: pre-vote ignored because the leader is fresh');
    return;
  }
  if (isKnown && !core.log.isUpToDate(request.lastTerm, request.lastIndex)) {
    sometimes('raft: pre-vote rejected for a log that is behind');
  }
  const isGranted = isKnown && request.term > core.term && isElectable(core, request) && mayVote(core);
  send(core, {
    kind: 'preVoteReply',
    from: core.id,
    ...toProcess(request.from, request.directoryId),
    term: isGranted ? request.term : core.term,
    directoryId: core.options.directoryId,
    isGranted,
    isUnknownIdentity: !isKnown,
  });
  // If this node has restarted and has a newer log than the candidate, campaign at once. It will never grant the candidate's
  // pre-vote, so waiting for the election timeout would only delay the election.
  const isAhead = isKnown && !core.log.isUpToDate(request.lastTerm, request.lastIndex);
  if (isAhead && core.isRestarting && mayCampaign(core)) startPreElection(core);
}

function rejectPreVote(core: RaftCore, request: PreVote): void {
  sometimes('raft: removed voter learns of a leader');
  const { id: from, term, options } = core;
  const { directoryId } = options;
  const addressee = toProcess(request.from, request.directoryId);
  send(core, { kind: 'preVoteReply', from, ...addressee, term, directoryId, isGranted: false, isUnknownIdentity: true });
}

/**
 * With a static voter set, observers and wiped voters do not vote. With a dynamic set this node's log may be behind, so it
 * always votes, and the candidate decides whether the vote counts.
 */
function mayVote(core: RaftCore): boolean {
  return core.log.votersInForce().voters !== null || (isVoter(core) && !isOwnDiskWiped(core));
}

/**
 * Whether to consider this candidate at all. An unknown candidate qualifies if its log is at least as up to date, because that
 * log may contain a newer voter set.
 */
function isRecognized(core: RaftCore, { from, directoryId, lastTerm, lastIndex }: PreVote | Vote): boolean {
  const isKnown = checkIdentity(core, from, directoryId);
  return isKnown || (core.log.votersInForce().voters !== null && core.log.isUpToDate(lastTerm, lastIndex));
}

/** Grants at most one vote per term, and only to a candidate whose log is at least as up to date as the local one (E4). */
export function handleVote(core: RaftCore, request: Vote): void {
  core.lastVoteRequest = request;
  const isKnown = isRecognized(core, request);
  if (!isVoter(core) && !mayVote(core)) return;
  // A wiped voter must not even raise the term. A leader with a valid lease is protected, unless it requested the election.
  if (!isKnown || request.term < core.term) {
    if (isKnown) sometimes('raft: vote request from an old term rejected');
    else sometimes('raft: vote rejected for an unknown directory id');
    replyToVote(core, request, { isGranted: false, isUnknownIdentity: !isKnown });
    return;
  }
  if (hasLeaderLease(core) && !request.isTransfer) {
    sometimes('raft: vote ignored because the leader is fresh');
    return;
  }
  if (request.term > core.term) becomeFollower(core, request.term, null);
  const hasVoteLeft = core.vote === request.from || (core.vote === null && core.leaderId === null);
  const isGranted = hasVoteLeft && isElectable(core, request) && mayVote(core);
  if (!hasVoteLeft) sometimes('raft: vote rejected because it was already cast');
  else if (!isGranted) sometimes('raft: vote rejected for a log that is behind');
  if (isGranted) {
    core.vote = request.from;
    core.electionElapsedTicks = 0;
  }
  replyToVote(core, request, { isGranted, isUnknownIdentity: false });
}

function replyToVote(core: RaftCore, request: Vote, result: { isGranted: boolean; isUnknownIdentity: boolean }): void {
  const { id, term, options } = core;
  const addressee = toProcess(request.from, request.directoryId);
  send(core, { kind: 'voteReply', from: id, ...addressee, term, directoryId: options.directoryId, ...result });
}

/**
 * Called when the driver knows that the process of node `id` has exited. If it was the leader, the lease ends and an election
 * starts at a random tick within one heartbeat interval. A false report only causes a needless election, because safety does
 * not depend on the lease.
 */
export function onNodeGone(core: RaftCore, id: NodeId): void {
  if (core.leaderId !== id || core.role === 'leader') return;
  sometimes('raft: leader known to be gone');
  core.leaderId = null;
  const dueTicks = core.electionElapsedTicks + 1 + core.options.prng.below(core.options.heartbeatTicks);
  core.electionTimeoutTicks = Math.min(core.electionTimeoutTicks, dueTicks);
}

/** Whether this node is the leader, or has heard from the leader within the minimum election timeout. */
function hasLeaderLease(core: RaftCore): boolean {
  if (core.role === 'leader') return true;
  return core.leaderId !== null && core.electionElapsedTicks < core.options.electionTicks;
}

export function handlePreVoteReply(core: RaftCore, reply: PreVoteReply): void {
  if (!core.log.votersInForce().ids.includes(reply.from)) return;
  handleUnknownIdentity(core, reply);
  core.lastPreVoteReplies.set(reply.from, reply.isGranted);
  const isKnown = checkIdentity(core, reply.from, reply.directoryId);
  // A grant carries the proposed term. A rejection with a higher term makes this node adopt that term.
  if (!reply.isGranted && reply.term > core.term && isKnown) {
    sometimes('raft: pre-vote rejected from a higher term');
    becomeFollower(core, reply.term, null);
    return;
  }
  if (core.role !== 'preCandidate' || !isKnown) return;
  if (reply.isGranted && reply.term !== core.term + 1) return;
  core.votes.set(reply.from, reply.isGranted);
  countPreVotes(core);
}

export function handleVoteReply(core: RaftCore, reply: VoteReply): void {
  handleUnknownIdentity(core, reply);
  if (!checkIdentity(core, reply.from, reply.directoryId)) return;
  if (core.role !== 'candidate' || reply.term !== core.term) return;
  core.votes.set(reply.from, reply.isGranted);
  countVotes(core);
}

/** Called when the term and vote are durable. Only then may a candidate count its own vote, even as the sole voter (E2). */
export function onVotePersisted(core: RaftCore): void {
  if (core.role !== 'candidate' || core.votes.has(core.id)) return;
  if (core.durable.term !== core.term || core.durable.vote !== core.id) return;
  core.votes.set(core.id, true);
  countVotes(core);
}

export function handleTimeoutNow(core: RaftCore): void {
  if (!mayCampaign(core)) return;
  sometimes('raft: TimeoutNow received');
  startElection(core, true);
}

function countPreVotes(core: RaftCore): void {
  const { log } = core;
  const { quorumSize } = log.votersInForce();
  const isEligible = mayFormCluster(core) && coversLostEntries(core, { lastTerm: log.lastTerm(), lastIndex: log.lastIndex() });
  if (countOf(core, true) >= quorumSize && isEligible && !awaitsOtherVoters(core)) startElection(core, false);
  else if (countOf(core, false) >= quorumSize) {
    sometimes('raft: pre-vote lost');
    becomeFollower(core, core.term, null);
  }
}

function countVotes(core: RaftCore): void {
  const { quorumSize } = core.log.votersInForce();
  // The other voters alone may form a majority before this node's own vote has been persisted.
  const hasOwnVote = core.durable.term === core.term && core.durable.vote === core.id;
  if (hasOwnVote && countOf(core, true) >= quorumSize) becomeLeader(core);
  else if (countOf(core, false) >= quorumSize) {
    sometimes('raft: election lost');
    becomeFollower(core, core.term, null);
  }
}

/** Counts grants or rejections from current voters. A candidate that is being removed does not count itself. */
function countOf(core: RaftCore, isGranted: boolean): number {
  let count = 0;
  for (const id of core.log.votersInForce().ids) if (core.votes.get(id) === isGranted) count += 1;
  return count;
}

/**
 * Whether a restarting node must still wait for the remaining voters' pre-votes. Call this once a majority has granted the
 * pre-vote. The first call starts the grace period.
 */
function awaitsOtherVoters(core: RaftCore): boolean {
  if (!core.isRestarting || countOf(core, true) === core.log.votersInForce().ids.length) return false;
  core.restartGraceEndTicks ??= core.ticksSinceStart + (core.options.restartGraceTicks ?? 0);
  return core.ticksSinceStart < core.restartGraceEndTicks;
}

function mayFormCluster(core: RaftCore): boolean {
  const { identities, voters, ids } = core.log.votersInForce();
  if (core.log.lastIndex() === 0) return countOf(core, true) === ids.length;
  if (voters !== null || identities.has(core.id) || core.lastPreVoteReplies.size >= otherVoters(core).length) return true;
  return core.ticksSinceStart >= genesisGraceElections * core.options.electionTicks;
}

/** Returns the voters that keep this node from forming a new cluster, because they have not said that they are empty. */
export function awaitedVoters(core: RaftCore): NodeId[] {
  if (core.log.lastIndex() > 0 || core.leaderId !== null || !mayCampaign(core)) return [];
  return otherVoters(core).filter((id) => core.lastPreVoteReplies.get(id) !== true);
}

/**
 * Handles a reply in which a voter does not recognize this node's directory id. If the local log has a voter set or this node's
 * identity, the node may have been removed. Otherwise it concludes that its disk was wiped.
 */
function handleUnknownIdentity(core: RaftCore, reply: PreVoteReply | VoteReply): void {
  if (!reply.isUnknownIdentity || !isCounted(core, reply.from, reply.directoryId)) return;
  const { identities, voters } = core.log.votersInForce();
  // The local log records this node as a voter, so its disk was not wiped. It may have been removed from the voter set instead.
  core.mayBeRemoved = voters !== null || identities.has(core.id);
  if (core.mayBeRemoved) return;
  sometimes('raft: node learns that its disk was wiped');
  core.isReportedWiped = true;
  if (core.role === 'preCandidate' || core.role === 'candidate') becomeFollower(core, core.term, null);
}
