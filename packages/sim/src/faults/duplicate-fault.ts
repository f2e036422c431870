/**
 * Starts a second process with the same `node.id` as a running node, as if a config had been copied or a machine cloned. The
 * duplicate must have no effect while the original process is alive. When the original dies, the duplicate is killed too. It
 * could safely take over at that point, but the checks observe only the original's disk.
 */
import { sometimes } from '@jackdaw/base';
import { pickTarget, type FaultContext } from './context.ts';

export function duplicate(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const node = pickTarget(context);
  if (node?.process === undefined || node.process === null || node.broker === null || node.isStopping) return;
  const other = cluster.duplicateOf(node);
  const hasDisks = prng.chance(0.5);
  if (hasDisks) other.copyDisksOf(node);
  if (hasDisks) sometimes('fault: a machine is copied while it runs');
  else sometimes('fault: a second process has the id of a node that runs');
  cluster.note(other.host, `starts as node ${node.id}, ${hasDisks ? 'with a copy of its disks' : 'with empty disks'}`);
  other.start();
  const end = (): void => other.kill('killed', 'processOnly');
  node.process.onDeath(end);
  book.undoAfter(action.durationMs, end);
}
