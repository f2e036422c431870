/**
 * Linearizable reads using ReadIndex (thesis §6.4). They need no log entry and do not rely on clocks (E6).
 *
 * A paused leader may not know that it has been replaced. A read therefore waits until a majority has acknowledged a heartbeat
 * that was sent after the read arrived. The application serves the read once it has applied the returned index.
 */

import { isCounted, type LeaderState, type RaftCore } from './core.ts';
import { maxPendingReads } from './limits.ts';
import { broadcastHeartbeat } from './leadership.ts';
import type { ReadRequestResult } from './types.ts';

export function requestRead(core: RaftCore, readId: number): ReadRequestResult {
  const leader = core.leader;
  if (leader === null) return { kind: 'notLeader', leaderId: core.leaderId };
  if (leader.reads.length >= maxPendingReads) return { kind: 'busy' };
  // This term's no-op is above every entry that earlier leaders committed.
  const index = Math.max(core.log.commitIndex, leader.termStartIndex);
  broadcastHeartbeat(core);
  leader.reads.push({ readId, index, round: leader.round });
  releaseReads(core, leader);
  return { kind: 'accepted' };
}

/** Completes the reads whose heartbeat round a majority has acknowledged. */
export function releaseReads(core: RaftCore, leader: LeaderState): void {
  const round = confirmedRound(core, leader);
  const waiting = leader.reads.findIndex((read) => read.round > round);
  const released = leader.reads.splice(0, waiting < 0 ? leader.reads.length : waiting);
  for (const read of released) core.readOutcomes.push({ readId: read.readId, index: read.index });
}

function confirmedRound(core: RaftCore, leader: LeaderState): number {
  const { ids, quorumSize } = core.log.votersInForce();
  const rounds = ids.includes(core.id) ? [leader.round] : [];
  for (const [id, progress] of leader.peers) {
    rounds.push(isCounted(core, id, progress.directoryId) ? progress.confirmedRound : 0);
  }
  rounds.sort((left, right) => right - left);
  return rounds[quorumSize - 1] ?? 0;
}
