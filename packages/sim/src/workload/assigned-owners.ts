/**
 * Tracks the partitions that the KIP-848 group's members believe they own, and checks that no two own the same one (D5). For
 * a streams group, it tracks tasks and their state directories in the same way (D18).
 *
 * A member that has been removed but does not know it yet is ignored. Membership is taken from the current coordinator.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimClient } from '../node/sim-client.ts';
import type { WorkloadContext } from './context.ts';
import { coordinationOf } from './leaders.ts';
import { assignedGroup } from './plan.ts';

/**
 * A set of partitions, each written as `<topicId>/<partition>`. For a streams group, the keys instead name the tasks and state
 * directories that a thread owns.
 */
export type PartitionKeys = ReadonlySet<string>;

/** Returns the group's state on its coordinator, or undefined if there is no coordinator or no such group. */
export function viewOfGroup(cluster: SimCluster) {
  const coordinator = coordinationOf(cluster, assignedGroup);
  if (coordinator === null) return undefined;
  for (const shard of cluster.node(coordinator.nodeId).services?.groups.shards() ?? []) {
    for (const group of shard.groups()) if (group.groupId === assignedGroup) return group;
  }
  return undefined;
}

export class AssignedOwners {
  readonly #context: WorkloadContext;
  readonly #owned = new Map<string, PartitionKeys>();

  constructor(context: WorkloadContext) {
    this.#context = context;
  }

  /** Starts tracking a member until its process dies. */
  add(client: SimClient, memberId: string): void {
    this.#owned.set(memberId, new Set());
    client.process.onDeath(() => this.#owned.delete(memberId));
  }

  remove(memberId: string): void {
    this.#owned.delete(memberId);
  }

  /**
   * Replaces the set of partitions that a member owns. Reports a violation if another member also owns one of those partitions.
   */
  set(memberId: string, partitions: PartitionKeys): void {
    this.#owned.set(memberId, partitions);
    const members = viewOfGroup(this.#context.cluster)?.members;
    if (members?.has(memberId) !== true) return;
    for (const [other, theirs] of this.#owned) {
      const partition = other === memberId || !members.has(other) ? undefined : [...partitions].find((one) => theirs.has(one));
      if (partition === undefined) continue;
      this.#context.recorder.add({ op: 'unexpected', process: memberId, error: `${other} works on ${partition}, too` });
    }
  }

  /** Returns the partitions that the members own. A partition appears once for each member that owns it. */
  all(): string[] {
    return [...this.#owned.values()].flatMap((partitions) => [...partitions]);
  }
}
