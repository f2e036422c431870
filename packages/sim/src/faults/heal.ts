/**
 * Heals the cluster by ending all faults: starts every node in the plan, reopens all network links and restores all disks.
 * Clocks stay skewed, because none of the broker's guarantees may depend on accurate clocks.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { bookOf } from './fault-book.ts';

export function heal(cluster: SimCluster): void {
  const book = bookOf(cluster);
  cluster.world.heal();
  for (const node of cluster.nodes) node.cancelKill();
  book.undoAll();
  for (const { id } of cluster.nodes) book.join(id);
}
