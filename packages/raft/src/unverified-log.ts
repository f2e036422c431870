/**
 * Restricts a voter whose disk may have lost entries that it had acknowledged (`isLogUnverified`).
 *
 * Such a voter's own log no longer proves that a candidate has every committed entry. But each entry that it helped to commit is
 * also on `quorumSize - 1` other voters. So it collects the log ends that the others report in their pre-votes, until it has
 * heard from enough of them to include one of those voters. It then supports only a candidate, including itself, whose log is at
 * least as up to date as all of these. With three voters, that takes both of the others.
 *
 * The restriction ends when the node has caught up with a leader. A sole voter has no one to ask, and is not restricted.
 */

import type { RaftIndex } from '@jackdaw/base';
import { isCounted, otherVoters, type LogEnd, type RaftCore } from './core.ts';
import type { PreVote } from './messages.ts';

export function recordLogEnd(core: RaftCore, { from, directoryId, lastTerm, lastIndex }: PreVote): void {
  if (isCounted(core, from, directoryId)) core.unverifiedLog?.logEnds.set(from, { lastTerm, lastIndex });
}

export function recordLeaderCommit({ unverifiedLog }: RaftCore, commitIndex: RaftIndex): void {
  if (unverifiedLog !== null) unverifiedLog.leaderCommitIndex = Math.max(unverifiedLog.leaderCommitIndex, commitIndex);
}

/** Whether a log that ends at `candidate` is certain to hold the committed entries that this node may have lost. */
export function coversLostEntries(core: RaftCore, candidate: LogEnd): boolean {
  if (core.unverifiedLog === null) return true;
  const { logEnds } = core.unverifiedLog;
  const { ids, quorumSize } = core.log.votersInForce();
  const others = otherVoters(core);
  const reported = others.flatMap((id) => logEnds.get(id) ?? []);
  if (reported.length < Math.min(others.length, ids.length - quorumSize + 1)) return false;
  return reported.every(
    ({ lastTerm, lastIndex }) =>
      candidate.lastTerm > lastTerm || (candidate.lastTerm === lastTerm && candidate.lastIndex >= lastIndex),
  );
}

/** A durable, committed entry of the current term proves that the log has everything that earlier leaders committed. */
export function maybeVerifyLog(core: RaftCore): void {
  const { log, unverifiedLog } = core;
  if (unverifiedLog === null || core.leaderId === null) return;
  const index = Math.min(log.commitIndex, log.durableIndex);
  if (index < unverifiedLog.leaderCommitIndex || log.term(index) !== core.term) return;
  core.unverifiedLog = null;
}
