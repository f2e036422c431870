/**
 * Compares the logs of a partition's replicas when none of them is in the ISR any more (A30).
 *
 * Membership of the ELR says that a replica had every committed record. It does not say that the disk still has them: after a
 * crash, a lost tail can look exactly like a torn write. So the candidate that the metadata names is replaced by a replica
 * whose log contains the candidate's whole log, and more.
 *
 * "Contains" matters. Raft's rule, highest epoch and then highest offset, is not safe here: a Kafka leader commits records of
 * earlier epochs without writing any of its own, so a log that ends in a later epoch may lack committed records.
 */
import type { NodeId } from '@jackdaw/base';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';

export type LogPosition = BrokerHeartbeatRequest['logPositions'][number];

export interface ReplicaLog {
  readonly brokerId: NodeId;
  readonly position: LogPosition;
  /** Whether the replica is in the ELR. */
  readonly isEligible: boolean;
}

/** Returns `candidate`, unless one of `others` has all of its records and more. */
export function mostCompleteLog(candidate: ReplicaLog, others: readonly ReplicaLog[]): ReplicaLog {
  let best = candidate;
  for (const other of others.toSorted(byPreference)) if (canReplace(other, best)) best = other;
  return best;
}

/**
 * Orders replica logs, best first. Two logs can both contain the candidate's log and diverge after it. An ELR member has the
 * committed branch, so it comes first, followed by the later epoch and the longer log.
 */
function byPreference(a: ReplicaLog, b: ReplicaLog): number {
  return (
    Number(b.isEligible) - Number(a.isEligible) ||
    lastEpoch(b.position) - lastEpoch(a.position) ||
    b.position.endOffset - a.position.endOffset
  );
}

function canReplace(other: ReplicaLog, { position: current, isEligible }: ReplicaLog): boolean {
  const { position } = other;
  if (!isProperPrefix(current, position)) return false;
  // The candidate's log may have been truncated at corruption, with later records that its broker can salvage. Keep the candidate
  // if the other replica's log ends before those records do.
  if (position.endOffset < current.salvageEndOffset) return false;
  if (other.isEligible) return true;
  // An out-of-sync replica replaces an eligible candidate only if its start and due offsets have not fallen behind. It may have
  // missed a DeleteRecords request (B14), or the release of delayed records (A28).
  return !isEligible || (position.startOffset >= current.startOffset && position.dueOffset >= current.dueOffset);
}

/** Logs that hold a record of the same epoch at the same offset are identical up to that offset. */
function isProperPrefix(shorter: LogPosition, longer: LogPosition): boolean {
  if (shorter.endOffset < 0 || longer.endOffset <= shorter.endOffset) return false;
  if (shorter.endOffset <= shorter.startOffset) return true;
  const epoch = lastEpoch(shorter);
  return longer.epochs.some((entry) => entry.epoch === epoch && entry.endOffset >= shorter.endOffset);
}

function lastEpoch({ epochs }: LogPosition): number {
  return epochs.at(-1)?.epoch ?? -1;
}
