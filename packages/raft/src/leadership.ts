/**
 * The leader's duties other than replication: starting its term, heartbeats, check-quorum, leadership transfer and observer
 * expiry.
 */

import { assert, expectDefined, type NodeId, type RaftIndex, sometimes } from '@jackdaw/base';
import { createProgress } from './apply-voter-set.ts';
import { isCounted, isOwnDiskWiped, otherVoters, type LeaderState, type RaftCore } from './core.ts';
import { followersOf } from './duplicates.ts';
import { totalBytes } from './entries.ts';
import { observerSilentElections, snapshotRetryElections } from './limits.ts';
import { send, toProcess } from './outbox.ts';
import { appendAsLeader, expectLeader, sendAppends } from './replication.ts';
import { becomeFollower } from './roles.ts';

/**
 * Makes an elected candidate the leader. It first appends a no-op, because it can commit only through an entry of its own term
 * (E3).
 */
export function becomeLeader(core: RaftCore): void {
  assert(core.role === 'candidate', 'only a candidate is elected');
  assert(core.durable.term === core.term && core.durable.vote === core.id, "a leader's own vote is durable");
  assert(!isOwnDiskWiped(core), 'a wiped voter was elected');
  core.role = 'leader';
  core.leaderId = core.id;
  const nextIndex = core.log.lastIndex() + 1;
  core.leader = {
    peers: new Map(otherVoters(core).map((id) => [id, createProgress(core, nextIndex)])),
    observers: new Map(),
    duplicates: new Map(),
    termStartIndex: nextIndex,
    heartbeatElapsedTicks: 0,
    uncommittedBytes: totalBytes(core.log.entriesFrom(core.log.commitIndex + 1, Number.POSITIVE_INFINITY)),
    transfer: null,
    change: null,
    hasLeft: false,
  };
  appendAsLeader(core, { kind: 'noop' });
}

export function tickLeader(core: RaftCore): void {
  const leader = expectLeader(core);
  tickPeers(core, leader);
  if (!hasQuorumContact(core, leader)) {
    sometimes('raft: leader without a quorum steps down');
    becomeFollower(core, core.term, null);
    return;
  }
  if (leader.transfer !== null) {
    leader.transfer.elapsedTicks += 1;
    // Abort a transfer that takes longer than an election timeout, and accept proposals again.
    if (leader.transfer.elapsedTicks >= core.options.electionTicks) {
      leader.transfer = null;
    }
  }
  leader.heartbeatElapsedTicks += 1;
  if (leader.heartbeatElapsedTicks >= core.options.heartbeatTicks) broadcastHeartbeat(core);
}

function tickPeers(core: RaftCore, leader: LeaderState): void {
  const snapshotRetryTicks = snapshotRetryElections * core.options.electionTicks;
  const observerSilentTicks = observerSilentElections * core.options.electionTicks;
  for (const progress of leader.peers.values()) progress.tick(snapshotRetryTicks);
  for (const [id, progress] of leader.observers) {
    progress.tick(snapshotRetryTicks);
    if (progress.silentTicks < observerSilentTicks) continue;
    sometimes('raft: silent observer forgotten');
    leader.observers.delete(id);
  }
  for (const [directoryId, { progress }] of leader.duplicates) {
    progress.tick(snapshotRetryTicks);
    if (progress.silentTicks >= observerSilentTicks) leader.duplicates.delete(directoryId);
  }
}

/**
 * Check-quorum (thesis §6.2): a leader that has not heard from a majority within one election timeout steps down. Silence is
 * measured per voter, so the bound holds at every tick and not only at the end of a period (E5).
 */
function hasQuorumContact(core: RaftCore, leader: LeaderState): boolean {
  const { ids, quorumSize } = core.log.votersInForce();
  let inContact = ids.includes(core.id) ? 1 : 0;
  for (const [id, progress] of leader.peers) {
    // A voter that has not replied since the election counts during its grace period, although its identity is unknown.
    const mayCount = progress.directoryId === null || isCounted(core, id, progress.directoryId);
    if (mayCount && progress.silentTicks < core.options.electionTicks) inContact += 1;
  }
  return inContact >= quorumSize;
}

/** Sends heartbeats, which reset the followers' election timers and propagate the commit index. */
export function broadcastHeartbeat(core: RaftCore): void {
  const leader = expectLeader(core);
  leader.heartbeatElapsedTicks = 0;
  const { id: from, term } = core;
  const { commitIndex } = core.log;
  const commitTerm = expectDefined(core.log.term(commitIndex), 'the committed entry is in the log');
  for (const [id, progress] of followersOf(leader)) {
    send(core, {
      kind: 'heartbeat',
      from,
      ...toProcess(id, progress.directoryId),
      term,
      commitIndex,
      commitTerm,
    });
  }
}

/**
 * Starts a leadership transfer: replicate the whole log to `to`, then send TimeoutNow (thesis §3.10). Proposals return `busy`
 * meanwhile, so that the target can catch up. Returns false if this node is not the leader or `to` is not eligible.
 */
export function transferLeadership(core: RaftCore, to: NodeId): boolean {
  const leader = core.leader;
  const progress = leader?.peers.get(to);
  if (leader === null || progress === undefined) return false;
  if (progress.directoryId === null || !isCounted(core, to, progress.directoryId)) return false;
  leader.transfer = { to, elapsedTicks: 0, isOrdered: false };
  sendAppends(core, to, progress);
  maybeFinishTransfer(core);
  return true;
}

/** Returns the best transfer target: the reachable voter with the highest match index. Null if there is none. */
export function successorOf(core: RaftCore): NodeId | null {
  let best: { readonly id: NodeId; readonly matchIndex: RaftIndex } | null = null;
  for (const [id, { directoryId, silentTicks, matchIndex }] of core.leader?.peers ?? []) {
    if (directoryId === null || !isCounted(core, id, directoryId) || silentTicks >= core.options.electionTicks) continue;
    if (best === null || matchIndex > best.matchIndex) best = { id, matchIndex };
  }
  return best?.id ?? null;
}

/** Sends TimeoutNow once the transfer target has the whole log. */
export function maybeFinishTransfer(core: RaftCore): void {
  const { leader } = core;
  const transfer = leader?.transfer ?? null;
  if (leader === null || transfer === null || transfer.isOrdered) return;
  const progress = leader.peers.get(transfer.to);
  if (progress?.matchIndex !== core.log.lastIndex()) return;
  sometimes('raft: hand-over ordered');
  transfer.isOrdered = true;
  send(core, { kind: 'timeoutNow', from: core.id, ...toProcess(transfer.to, progress.directoryId), term: core.term });
}
