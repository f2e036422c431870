/** Defines when a partition counts as offline, under-replicated or under its min ISR. */
import { minIsrFor, type MinIsrSetting } from '@jackdaw/protocol';

export interface PartitionProblems {
  /** The number of partitions without a leader. They may also be counted in `underMinIsr`. */
  readonly offline: number;
  readonly underReplicated: number;
  readonly underMinIsr: number;
}

export interface JudgedPartition {
  readonly leader: number;
  readonly isr: readonly number[];
  readonly replicas: readonly number[];
  /** The replicas that a reassignment is still adding. They are not missed in the ISR. */
  readonly addingReplicas: readonly number[];
}

export const noPartitionProblems: PartitionProblems = { offline: 0, underReplicated: 0, underMinIsr: 0 };

/** Adds a partition to the counts, or subtracts it if `sign` is −1. */
export function countPartition(
  counts: Record<keyof PartitionProblems, number>,
  { leader, isr, replicas, addingReplicas }: JudgedPartition,
  minIsr: MinIsrSetting,
  sign: 1 | -1 = 1,
): void {
  if (leader < 0) counts.offline += sign;
  if (replicas.some((id) => !isr.includes(id) && !addingReplicas.includes(id))) counts.underReplicated += sign;
  if (isr.length < minIsrFor(minIsr, replicas.length - addingReplicas.length)) counts.underMinIsr += sign;
}
