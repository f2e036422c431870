/**
 * Handles two processes that use the same node id. That happens when a config is copied, a replacement is started too early, or
 * a paused node resumes after it was replaced.
 *
 * One process owns the id: for a voter, the one with the recorded directory, and otherwise the one that connected first. It
 * keeps the id while the leader hears from it. The duplicate replicates like an observer, so that it can learn of the conflict.
 * It takes over only when the owner has been silent for a while or is known to be down, and is then treated as a node with a
 * replaced disk (admission.ts, voter-changes.ts).
 *
 * Without this rule, acknowledgements from two disks would count as one voter's, and a live voter could be replaced, which
 * would break the safety argument in admission.ts.
 */

import { sometimes, type NodeId } from '@jackdaw/base';
import { createProgress } from './apply-voter-set.ts';
import type { LeaderState, RaftCore } from './core.ts';
import { maxObservers, observerSilentElections } from './limits.ts';
import type { Progress } from './progress.ts';

interface Sender {
  readonly from: NodeId;
  readonly directoryId: string;
}

/** Returns the progress of the process that owns the node id. */
export function progressOf(leader: LeaderState, id: NodeId): Progress | undefined {
  return leader.peers.get(id) ?? leader.observers.get(id);
}

/** Iterates over all voters, observers and duplicates that this leader replicates to. */
export function* followersOf(leader: LeaderState): Generator<readonly [NodeId, Progress]> {
  yield* leader.peers;
  yield* leader.observers;
  for (const { id, progress } of leader.duplicates.values()) yield [id, progress];
}

/**
 * Returns the replication progress for the sender's process, or undefined for an unknown observer. A second process with the
 * same node ID is tracked separately, and takes over the ID if its owner is gone.
 */
export function progressOfSender(core: RaftCore, leader: LeaderState, sender: Sender): Progress | undefined {
  const { from, directoryId } = sender;
  const known = leader.duplicates.get(directoryId);
  const duplicate = known?.id === from ? known : undefined;
  if (!isDuplicate(core, leader, sender)) {
    if (duplicate === undefined) return progressOf(leader, from);
    sometimes('raft: duplicate of a node takes its place');
    leader.duplicates.delete(directoryId);
    (leader.peers.has(from) ? leader.peers : leader.observers).set(from, duplicate.progress);
    return duplicate.progress;
  }
  if (duplicate !== undefined || leader.duplicates.size >= maxObservers) return duplicate?.progress;
  sometimes('raft: two processes under one id');
  const progress = createProgress(core, core.log.lastIndex() + 1);
  leader.duplicates.set(directoryId, { id: from, progress });
  return progress;
}

/** Whether a different process currently owns the sender's node id. */
export function isDuplicate(core: RaftCore, leader: LeaderState, { from, directoryId }: Sender): boolean {
  const progress = progressOf(leader, from);
  if (progress === undefined || progress.directoryId === directoryId || progress.isGone) return false;
  const rightful = core.log.votersInForce().identities.get(from) ?? progress.directoryId;
  if (rightful === null || rightful === directoryId) return false;
  return progress.silentTicks < observerSilentElections * core.options.electionTicks;
}
