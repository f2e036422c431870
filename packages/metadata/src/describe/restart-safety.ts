/**
 * Determines whether a broker or a whole machine can be stopped without affecting clients, which a rolling restart must wait for.
 *
 * A broker may stop if each of its partitions would keep `min.insync.replicas` in sync. Partitions with no more replicas than
 * that minimum are interrupted by any restart, so they are reported but do not block it. The exception is the last healthy one of
 * several replicas: another would be elected, and the `acks=1` records that it lacks would be truncated.
 *
 * A `sick` broker may be removed from an ISR at any moment, so it does not count as a remaining replica.
 */
import { abridged, type NodeId } from '@jackdaw/base';

export interface SyncedPartition {
  /** The number of replicas, excluding those being added by a reassignment. */
  readonly replicaCount: number;
  readonly isr: readonly NodeId[];
  /** The effective min ISR, capped at the replica count. */
  readonly minIsr: number;
}

/** `atRisk`: a restart now would take the ISR below min ISR. `interrupted`: restarting any replica always does. */
export type RestartVerdict = 'spared' | 'atRisk' | 'interrupted';

const noBrokers: ReadonlySet<NodeId> = new Set();

/** Classifies how a partition is affected if any one of the brokers selected by `mayStop` is stopped. */
export function restartVerdict(
  { replicaCount, isr, minIsr }: SyncedPartition,
  mayStop: (id: NodeId) => boolean,
  sick = noBrokers,
): RestartVerdict {
  const healthy = sick.size === 0 ? isr : isr.filter((id) => !sick.has(id));
  if (replicaCount <= minIsr) return replicaCount > 1 && healthy.length === 1 && healthy.some(mayStop) ? 'atRisk' : 'interrupted';
  if (healthy.length > minIsr) return 'spared';
  return (healthy.length === minIsr ? healthy : isr).some(mayStop) ? 'atRisk' : 'spared';
}

/** Classifies how a partition is affected if all of the `stopping` brokers are stopped at once. */
export function machineRestartVerdict(
  { replicaCount, isr, minIsr }: SyncedPartition,
  stopping: ReadonlySet<NodeId>,
  sick = noBrokers,
): RestartVerdict {
  const remaining = isr.filter((id) => !stopping.has(id) && !sick.has(id)).length;
  if (!isr.some((id) => stopping.has(id)) || remaining >= minIsr) return 'spared';
  const stopped = isr.filter((id) => stopping.has(id) && !sick.has(id)).length;
  const isLastHealthy = remaining === 0 && stopped > 0 && isr.filter((id) => stopping.has(id)).length < replicaCount;
  return replicaCount <= minIsr && !isLastHealthy ? 'interrupted' : 'atRisk';
}

/** Whether a majority remains if `stopping` of the running voters stop. This is never true with one or two voters. */
export function hasVoterToSpare(
  { voters, running }: { readonly voters: number; readonly running: number },
  stopping = 1,
): boolean {
  return 2 * (running - stopping) > voters;
}

/** The smallest quorum size that tolerates the loss of one voter. */
export const votersThatSpareOne = 3;

/** The maximum number of partitions listed in a message. */
export const namedPartitions = 5;

/** Formats the first few names, followed by a count of the rest. */
export function someNames(names: readonly string[], count = names.length): string {
  return abridged(names, namedPartitions, { total: count });
}
