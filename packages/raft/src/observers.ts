/**
 * Observers are brokers that replicate the log but do not vote. They discover the leader, which then tracks their progress.
 *
 * A voter with a wiped disk, or one that may have been removed, discovers the leader in the same way. `observe` and
 * `leaderHint` carry no term, because a node outside the quorum must not be able to raise it.
 */

import { sometimes } from '@jackdaw/base';
import { checkIdentity } from './admission.ts';
import { createProgress } from './apply-voter-set.ts';
import { isOwnDiskWiped, isVoter, observeIntervalTicks, type RaftCore } from './core.ts';
import { isDuplicate, progressOfSender } from './duplicates.ts';
import { maxObservers } from './limits.ts';
import type { LeaderHint, Observe } from './messages.ts';
import { send, toProcess } from './outbox.ts';
import { maybeSendAppend } from './replication.ts';
import type { NodeId } from '@jackdaw/base';

/** Detects a silent leader, and then queries the known nodes in turn for the new one. */
export function tickObserver(core: RaftCore): void {
  // A node that was in a cluster before (`isReturning`) but has an empty log must look for the leader itself. It never campaigns,
  // and no leader contacts it if it has been removed in the meantime.
  const awaitsLog = core.options.isReturning === true && core.log.lastIndex() === 0;
  if (isVoter(core) && !isOwnDiskWiped(core) && !core.mayBeRemoved && !awaitsLog) return;
  if (core.leaderId !== null && core.electionElapsedTicks >= core.options.electionTicks) {
    sometimes('raft: observer lost its leader');
    core.leaderId = null;
  }
  core.observeElapsedTicks += 1;
  if (core.leaderId !== null || core.observeElapsedTicks < observeIntervalTicks(core.options)) return;
  core.observeElapsedTicks = 0;
  core.mayFollowHint = true;
  const { ids } = core.log.votersInForce();
  const candidates = [...ids, ...core.contacts.filter((id) => !ids.includes(id))];
  core.observeTurn = (core.observeTurn + 1) % Math.max(1, candidates.length);
  const to = candidates[core.observeTurn];
  if (to !== undefined && to !== core.id) sendObserve(core, to);
}

/** Follows at most one hint per interval, so that two voters that name each other cannot cause a busy loop. */
export function handleLeaderHint(core: RaftCore, hint: LeaderHint): void {
  if (hint.leaderId === null || hint.leaderId === core.id || core.leaderId !== null || !core.mayFollowHint) return;
  core.mayFollowHint = false;
  sometimes('raft: observer follows a hint');
  sendObserve(core, hint.leaderId);
}

export function handleObserve(core: RaftCore, message: Observe): void {
  const leader = core.leader;
  if (leader === null) {
    const addressee = toProcess(message.from, message.directoryId);
    send(core, { kind: 'leaderHint', from: core.id, ...addressee, leaderId: core.leaderId });
    return;
  }
  if (!isDuplicate(core, leader, message)) checkIdentity(core, message.from, message.directoryId);
  let progress = progressOfSender(core, leader, message);
  if (progress === undefined) {
    if (leader.observers.size >= maxObservers) return;
    progress = createProgress(core, core.log.lastIndexAtOrBelowTerm(message.lastIndex, message.lastTerm) + 1);
    leader.observers.set(message.from, progress);
  }
  progress.onContact(message.directoryId, core.log.lastIndex());
  progress.resumeProbe();
  maybeSendAppend(core, { id: message.from, progress, mayBeEmpty: true });
}

function sendObserve(core: RaftCore, to: NodeId): void {
  const { id, log, options } = core;
  const { directoryId } = options;
  send(core, { kind: 'observe', from: id, to, directoryId, lastIndex: log.lastIndex(), lastTerm: log.lastTerm() });
}
