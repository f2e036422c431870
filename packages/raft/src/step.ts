/**
 * Applies the common term rules to incoming messages, and dispatches each to its handler.
 *
 * A message from an older term has no effect, and one from a newer term makes this node a follower (paper §5.1). Pre-votes and
 * identity rejections do not change terms (elections.ts), and observers' queries carry none (observers.ts).
 */

import { assert, type NodeId, sometimes } from '@jackdaw/base';
import { maybeProposeIdentities, checkIdentity } from './admission.ts';
import { applyVoterSet } from './apply-voter-set.ts';
import type { RaftCore } from './core.ts';
import { contradictsCommitted } from './divergence.ts';
import { isDuplicate, progressOfSender } from './duplicates.ts';
import { handlePreVote, handlePreVoteReply, handleTimeoutNow, handleVote, handleVoteReply, tickElection } from './elections.ts';
import { handleAppend, handleHeartbeat, handleInstallSnapshot } from './follower.ts';
import { maybeFinishTransfer, tickLeader } from './leadership.ts';
import type {
  Append,
  AppendReply,
  Heartbeat,
  HeartbeatReply,
  InstallSnapshot,
  RaftMessage,
  TimeoutNow,
  VoteReply,
} from './messages.ts';
import { handleLeaderHint, handleObserve, tickObserver } from './observers.ts';
import { send } from './outbox.ts';
import {
  probeAfterSnapshot,
  expectLeader,
  handleAppendReply,
  maybeSendAppend,
  probeForLoss,
  sendAppends,
} from './replication.ts';
import { becomeFollower } from './roles.ts';
import { maybeVerifyLog, recordLeaderCommit } from './unverified-log.ts';
import { maybeChangeVoters, tickVoterChange } from './voter-changes.ts';

export function step(core: RaftCore, message: RaftMessage): void {
  if (message.to !== core.id || message.from === core.id || core.divergence !== null) return;
  dispatch(core, message);
  // The message may have changed the voter set in the log.
  applyVoterSet(core);
  maybeVerifyLog(core);
}

function dispatch(core: RaftCore, message: RaftMessage): void {
  switch (message.kind) {
    case 'preVote':
      return handlePreVote(core, message);
    case 'preVoteReply':
      return handlePreVoteReply(core, message);
    case 'vote':
      return handleVote(core, message);
    case 'observe':
      return handleObserve(core, message);
    case 'leaderHint':
      return handleLeaderHint(core, message);
    case 'append':
    case 'heartbeat':
    case 'snapshot':
    case 'timeoutNow':
      return stepFromLeader(core, message);
    case 'voteReply':
    case 'appendReply':
    case 'heartbeatReply':
      return stepReply(core, message);
  }
}

/** Advances logical time by one tick. */
export function tick(core: RaftCore): void {
  if (core.divergence !== null) return;
  core.ticksSinceStart += 1;
  if (core.role === 'leader') {
    tickLeader(core);
    tickVoterChange(core);
  } else {
    core.electionElapsedTicks += 1;
    tickElection(core);
    tickObserver(core);
  }
  afterLeaderEvent(core);
}

/**
 * Returns the number of ticks until the next tick that may do more than increment counters. The driver may sleep until then,
 * provided that it delivers the skipped ticks before the next event.
 */
export function ticksToNextAction(core: RaftCore): number {
  const { leader, options } = core;
  if (leader === null) {
    if (core.leaderId === null || core.mayBeRemoved) return 1;
    return Math.max(1, Math.min(core.electionTimeoutTicks, options.electionTicks) - core.electionElapsedTicks);
  }
  if (leader.transfer !== null || leader.change !== null) return 1;
  let ticks = options.heartbeatTicks - leader.heartbeatElapsedTicks;
  for (const { silentTicks } of leader.peers.values())
    if (silentTicks < options.electionTicks) ticks = Math.min(ticks, options.electionTicks - silentTicks);
  return Math.max(1, ticks);
}

function stepFromLeader(core: RaftCore, message: Append | Heartbeat | InstallSnapshot | TimeoutNow): void {
  if (!mayLead(core, message.from)) return;
  if (message.term < core.term) {
    deposeStaleLeader(core, message);
    return;
  }
  if (contradictsCommitted(core, message)) {
    core.divergence = { leaderId: message.from, commitIndex: core.log.commitIndex };
    becomeFollower(core, core.term, null);
    return;
  }
  // Election safety: there is at most one leader per term.
  assert(core.role !== 'leader' || message.term > core.term, `${message.from} also leads term ${message.term}`);
  if (message.term > core.term || (core.role !== 'follower' && core.role !== 'observer') || core.leaderId === null) {
    becomeFollower(core, message.term, message.from);
  }
  core.electionElapsedTicks = 0;
  core.mayBeRemoved = false;
  if (message.kind === 'append' || message.kind === 'heartbeat') recordLeaderCommit(core, message.commitIndex);
  switch (message.kind) {
    case 'append':
      return handleAppend(core, message);
    case 'heartbeat':
      return handleHeartbeat(core, message);
    case 'snapshot':
      return handleInstallSnapshot(core, message);
    case 'timeoutNow':
      return handleTimeoutNow(core);
  }
}

/**
 * Whether to accept `id` as a leader. A dynamic voter set may be out of date, so any node qualifies. With a static set, only
 * configured voters and bootstrap nodes do.
 */
function mayLead(core: RaftCore, id: NodeId): boolean {
  const { ids, voters } = core.log.votersInForce();
  return voters !== null || ids.includes(id) || core.contacts.includes(id);
}

/**
 * Replies to a leader from an older term with this node's term, which makes that leader step down. A failed election can leave
 * this node in a higher term than the leader. With pre-vote, this reply is then the only way for the node to rejoin the quorum.
 */
function deposeStaleLeader(core: RaftCore, message: Append | Heartbeat | InstallSnapshot | TimeoutNow): void {
  sometimes('raft: response sent to a stale leader');
  const { id, term, options } = core;
  send(core, { kind: 'heartbeatReply', from: id, to: message.from, term, directoryId: options.directoryId });
}

function stepReply(core: RaftCore, reply: VoteReply | AppendReply | HeartbeatReply): void {
  if (reply.term > core.term) {
    if (core.role === 'leader') sometimes('raft: leader deposed by a higher term');
    becomeFollower(core, reply.term, null);
  } else if (reply.term < core.term) sometimes('raft: reply of an old term ignored');
  if (reply.kind === 'voteReply') {
    handleVoteReply(core, reply);
  } else if (reply.term === core.term && core.role === 'leader') {
    if (!isDuplicate(core, expectLeader(core), reply)) checkIdentity(core, reply.from, reply.directoryId);
    if (reply.kind === 'appendReply') handleAppendReply(core, reply);
    else handleHeartbeatReply(core, reply);
  }
  afterLeaderEvent(core);
}

function handleHeartbeatReply(core: RaftCore, reply: HeartbeatReply): void {
  const leader = expectLeader(core);
  const progress = progressOfSender(core, leader, reply);
  if (progress === undefined) return;
  progress.onContact(reply.directoryId, core.log.lastIndex());
  progress.resumeProbe();
  if (progress.state === 'snapshot') probeAfterSnapshot(core, reply.from, progress);
  else if (progress.state === 'probe') {
    maybeSendAppend(core, { id: reply.from, progress, mayBeEmpty: true });
  } else if (progress.state === 'replicate' && progress.matchIndex < core.log.lastIndex()) {
    if (!sendAppends(core, reply.from, progress)) probeForLoss(core, reply.from, progress);
  }
}

/** Runs the follow-up work that any event on a leader may have enabled. */
export function afterLeaderEvent(core: RaftCore): void {
  if (core.role !== 'leader') return;
  maybeProposeIdentities(core);
  maybeChangeVoters(core);
  maybeFinishTransfer(core);
}
