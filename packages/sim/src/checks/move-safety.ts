/**
 * Checks each metadata change to a partition that is being reassigned (A24).
 *
 * - NewcomersAreInSync: an adding replica becomes a regular replica only once it is in the ISR.
 * - MovesKeepMinIsr: replicas are removed only if the remaining ISR satisfies min.insync.replicas.
 */
import { effectiveMinIsr, leaderRecovering, type PartitionRegistration } from '@jackdaw/metadata';
import { fail } from './check.ts';

export interface MoveStep {
  readonly name: string;
  readonly before: PartitionRegistration;
  readonly after: PartitionRegistration;
  /** `min.insync.replicas` as configured. */
  readonly minIsr: number;
}

export function expectMove({ name, before, after, minIsr }: MoveStep): void {
  // Cancelling a reassignment may need an unclean election, which is checked elsewhere.
  if (after.leaderRecoveryState === leaderRecovering) return;
  const own = settled(before);
  const isEarly = (id: number): boolean => !own.includes(id) && before.replicas.includes(id) && !after.isr.includes(id);
  const early = settled(after).find((id) => isEarly(id) && !after.removingReplicas.includes(id));
  if (early !== undefined) {
    fail('NewcomersAreInSync', `${name}: node ${early} counts as a replica, and the ISR is ${after.isr.join()}`);
  }
  // A cancellation restores the original replicas. It also drops a replica that an earlier, replaced reassignment had added.
  if (after.replicas.join() === before.originalReplicas.join()) return;
  const gone = own.filter((id) => !after.replicas.includes(id));
  if (gone.length === 0 || after.isr.length >= effectiveMinIsr(minIsr, after)) return;
  const left = `the ISR ${after.isr.join()} of ${after.replicas.join()}`;
  fail('MovesKeepMinIsr', `${name}: nodes ${gone.join()} are taken away, and leave ${left}, where ${minIsr} must be in sync`);
}

function settled({ replicas, addingReplicas }: PartitionRegistration): readonly number[] {
  return replicas.filter((id) => !addingReplicas.includes(id));
}
