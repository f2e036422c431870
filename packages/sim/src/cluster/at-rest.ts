/**
 * Determines whether a healed cluster has settled: all nodes follow one controller, no broker is sidelined, every partition has
 * a leader and a full ISR, all records are committed, and no group is rebalancing.
 */
import type { SimCluster } from './sim-cluster.ts';

/**
 * Returns a description of the first part of the cluster that has not reached a stable state, or null if the whole cluster is
 * stable.
 */
export function whatIsNotAtRest(cluster: SimCluster): string | null {
  const { image, controller } = cluster;
  if (controller === null || image === null) return 'no controller';
  for (const { id, isRunning, services } of cluster.nodes) {
    if (!isRunning || services === null) return `node ${id} does not run`;
    const { leaderId } = services.quorum.softState;
    if (leaderId !== controller.id) return `node ${id} follows ${leaderId ?? 'nobody'}, not ${controller.id}`;
    if (services.image().appliedIndex !== image.appliedIndex) return `node ${id} is behind with the metadata`;
    const broker = image.brokers.get(id);
    if (services.config.roles.broker && (broker === undefined || broker.fenced)) return `broker ${id} is fenced`;
    if (image.isSidelined(id)) return `broker ${id} is sidelined, because ${broker?.sideline?.detail}`;
  }
  return partitionNotAtRest(cluster) ?? groupNotAtRest(cluster) ?? transactionNotAtRest(cluster);
}

const restingStates: ReadonlySet<string> = new Set(['Empty', 'Stable', 'Dead']);

/**
 * Returns a description of a group that is still loading, writing its state or rebalancing, or null if there is no such group.
 */
export function groupNotAtRest({ running }: SimCluster): string | null {
  for (const { id, services } of running) {
    for (const shard of services?.groups.shards() ?? []) {
      if (!shard.isActive) return `node ${id} still loads groups`;
      const { pendingAppends } = shard.counts();
      if (pendingAppends > 0) return `node ${id} waits for ${pendingAppends} appends of its groups`;
      const moving = [...shard.groups()].find(({ state }) => !restingStates.has(state));
      if (moving !== undefined) return `group ${moving.groupId} on node ${id} is in ${moving.state}`;
    }
  }
  return null;
}

/** Returns a description of a transaction that is still open or completing, or null if there is no such transaction (C11). */
export function transactionNotAtRest({ image, running }: SimCluster): string | null {
  const partitions = image?.topicByName('__transaction_state')?.partitions.size ?? 0;
  if (partitions === 0) return null;
  let active = 0;
  for (const { id, services } of running) {
    for (const shard of services?.transactions.shards() ?? []) {
      if (!shard.isActive) return `node ${id} still loads transactions`;
      active++;
      const { idsByStatus, pendingAppends } = shard.counts();
      if (pendingAppends > 0) return `node ${id} waits for ${pendingAppends} appends of its transactions`;
      const open = movingTransactions.find((status) => (idsByStatus.get(status) ?? 0) > 0);
      if (open !== undefined) return `a transaction on node ${id} is in ${open}`;
    }
  }
  return active === partitions ? null : `${active} of ${partitions} transaction coordinators are there`;
}

const movingTransactions = ['Ongoing', 'PrepareCommit', 'PrepareAbort'] as const;

function partitionNotAtRest(cluster: SimCluster): string | null {
  const image = cluster.image;
  if (image === null) return 'no metadata';
  for (const topic of image.topicsById.values()) {
    for (const [number, state] of topic.partitions) {
      const name = `${topic.name}-${number}`;
      if (state.leader < 0) {
        const { isr, elr, lastKnownElr } = state;
        return `${name} has no leader: ISR ${isr.join()}, ELR ${elr.join()}, last known ${lastKnownElr.join()}`;
      }
      if (state.isr.length < state.replicas.length) return `${name} has the ISR ${state.isr.join()} of ${state.replicas.join()}`;
      const open = replicaNotAtRest(cluster, { topicId: topic.id, partition: number });
      if (open !== null) return `${name}: ${open}`;
    }
  }
  return null;
}

function replicaNotAtRest(cluster: SimCluster, key: { topicId: string; partition: number }): string | null {
  let end: number | null = null;
  const state = cluster.image?.topicsById.get(key.topicId)?.partitions.get(key.partition);
  for (const { id, services } of cluster.nodes) {
    const leaderEpoch = services?.replicas.getById(key.topicId, key.partition)?.leaderEpoch;
    if (leaderEpoch !== undefined && leaderEpoch !== state?.leaderEpoch) return `node ${id} is still in epoch ${leaderEpoch}`;
  }
  for (const id of state?.replicas ?? []) {
    const replica = cluster.node(id).services?.replicas.getById(key.topicId, key.partition);
    const log = replica?.log ?? null;
    if (replica === undefined || log === null) return `node ${id} has no log`;
    end ??= log.logEndOffset;
    if (log.logEndOffset !== end) return `ends at ${end} and, on node ${id}, at ${log.logEndOffset}`;
    const stable = log.lastStableOffset(replica.highWatermark);
    if (stable < end && replica.highWatermark === end) return `a transaction is open from ${stable} on, on node ${id}`;
    if (replica.highWatermark !== end) return `the high watermark of node ${id} is ${replica.highWatermark} of ${end}`;
  }
  return null;
}
