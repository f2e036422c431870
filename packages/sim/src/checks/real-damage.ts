/**
 * Checks that brokers report corruption only where a fault injected it.
 *
 * - DamageIsReal: no read finds a corrupt batch on a node whose records were not corrupted. A corrupt index or other auxiliary
 *   file must not cause records to be declared corrupt and fetched again (B4).
 */
import { fail } from './check.ts';
import type { Family, LiveNode } from './watch.ts';

const marks: ReadonlySet<string> = new Set([
  'broker: damaged batch found for a consumer',
  'broker: damaged batch found for a follower',
  'broker: corrupt log truncated and refetched',
]);

export const realDamage: Family = {
  onEvent: () => undefined,
  onMark({ cluster, node, label }: LiveNode, name: string): void {
    if (marks.has(name) && !cluster.damaged.has(node.id))
      fail('DamageIsReal', `${label}: ${name}, and no record of it is damaged`);
  },
};
