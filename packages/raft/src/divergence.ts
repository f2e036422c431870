/**
 * Detects a leader that lacks entries which this node knows to be committed.
 *
 * Raft rules that out (leader completeness, paper §5.4) as long as no voter forgets what it has acknowledged. A voter that is
 * restored from an old copy does forget, and can elect a leader together with a voter that lags. So do voters that formed
 * a new cluster while their disks were missing. This node may then have the only copy of the missing entries, so it keeps its
 * log and stops taking part in the quorum.
 */

import type { RaftIndex, Term } from '@jackdaw/base';
import type { RaftCore } from './core.ts';
import { identitiesOfVoters } from './entries.ts';
import type { RaftLog } from './log.ts';
import type { Append, Heartbeat, InstallSnapshot, TimeoutNow, Vote } from './messages.ts';
import type { Entry } from './types.ts';

/** Whether the message contradicts the committed entries. Its term must not be older than this node's. */
export function contradictsCommitted(
  { log, lastVoteRequest }: RaftCore,
  message: Append | Heartbeat | InstallSnapshot | TimeoutNow,
): boolean {
  switch (message.kind) {
    case 'append':
      return (
        isImpossible(log, message.prevIndex, message.prevTerm) ||
        message.entries.some((entry) => isImpossible(log, entry.index, entry.term) || hasOtherContent(log, entry)) ||
        replacesLeader(log, message, lastVoteRequest)
      );
    case 'heartbeat':
      return isImpossible(log, message.commitIndex, message.commitTerm);
    case 'snapshot':
      return isImpossible(log, message.snapshot.metadata.index, message.snapshot.metadata.term);
    case 'timeoutNow':
      return false;
  }
}

/** Whether a log that contains the committed entries cannot have `term` at `index`. Terms never decrease within a log. */
function isImpossible(log: RaftLog, index: RaftIndex, term: Term): boolean {
  const commitTerm = log.term(log.commitIndex) ?? term;
  if (index > log.commitIndex) return term < commitTerm;
  const ownTerm = log.term(index);
  return ownTerm === null ? term > commitTerm : term !== ownTerm;
}

/**
 * Whether `entry` differs from the committed local entry at the same index. Equal terms do not prove equal content here: a voter
 * restored from an old copy has forgotten its votes, so two leaders can have used the same term.
 */
function hasOtherContent(log: RaftLog, entry: Entry): boolean {
  if (entry.index > log.commitIndex || entry.index < log.firstIndex()) return false;
  const [own] = log.entriesFrom(entry.index, 1);
  if (own?.kind !== 'normal' || entry.kind !== 'normal') return own?.kind !== entry.kind;
  return own.data.length !== entry.data.length || own.data.some((byte, i) => byte !== entry.data[i]);
}

/**
 * Whether the leader has campaigned or records itself with another directory than the log that it continues. A leader is admitted
 * before its term, so this log must be another cluster's. The terms cannot show that, because every new cluster begins with the
 * same ones.
 */
function replacesLeader(log: RaftLog, { from, term, prevIndex, prevTerm, entries }: Append, vote: Vote | null): boolean {
  if (prevIndex > log.commitIndex && log.term(prevIndex) !== prevTerm) return false;
  let recorded = log.votersAt(Math.max(prevIndex, log.commitIndex)).identities.get(from);
  const campaigned = vote?.from === from && vote.term === term ? vote.directoryId : undefined;
  for (const entry of entries) {
    if (entry.term === term && recorded !== undefined && campaigned !== undefined && campaigned !== recorded) return true;
    if (entry.kind !== 'identities' && entry.kind !== 'voters') continue;
    const claimed = (entry.kind === 'voters' ? identitiesOfVoters(entry.voters) : entry.identities).get(from);
    if (entry.term === term && recorded !== undefined && claimed !== undefined && claimed !== recorded) return true;
    if (entry.index > log.commitIndex) recorded = claimed;
  }
  return false;
}
