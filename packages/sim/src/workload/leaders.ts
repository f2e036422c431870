/**
 * Looks up the current leaders in the latest metadata, which only the simulator can do.
 *
 * A deposed leader may still return what was true in its epoch. A response is therefore checked strictly only if the leader did
 * not change during the request.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';

export interface Leadership {
  readonly nodeId: number;
  readonly epoch: number;
}

const offsetsTopic = '__consumer_offsets';

export function leadershipOf(cluster: SimCluster, topic: string, partition: number): Leadership | null {
  const state = cluster.image?.topicByName(topic)?.partitions.get(partition);
  return state === undefined || state.leader < 0 ? null : { nodeId: state.leader, epoch: state.leaderEpoch };
}

/** Returns a group's coordinator node, and its leader epoch for the group's offsets partition. */
export function coordinationOf(cluster: SimCluster, group: string): Leadership | null {
  const partition = cluster.running[0]?.services?.groups.partitionOf(group) ?? null;
  return partition === null ? null : leadershipOf(cluster, offsetsTopic, partition);
}

export function isSameLeadership(before: Leadership | null, after: Leadership | null): boolean {
  return before !== null && after !== null && before.nodeId === after.nodeId && before.epoch === after.epoch;
}
