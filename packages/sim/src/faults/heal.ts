/**
 * Ends all faults: starts every node in the plan, reopens all links and restores all disks. Clocks stay skewed, because no
 * guarantee may depend on them.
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
