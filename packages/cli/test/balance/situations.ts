/** Builders for the cluster states used in the balancer command tests. */
import type { TopicMetadata } from '@jackdaw/client';
import type { BalanceBroker, BalanceState } from '../../src/balance/balance-state.ts';

export function topicWith(name: string, replicas: readonly (readonly number[])[]): TopicMetadata {
  const rest = { leaderEpoch: 0, offlineReplicas: [], elr: null, lastKnownElr: null };
  const partitions = replicas.map((ids, partition) => ({ ...rest, partition, leaderId: ids[0] ?? -1, replicas: ids, isr: ids }));
  return { name, topicId: name, isInternal: false, errorCode: 0, partitions };
}

export function brokerWith(nodeId: number, changes: Partial<BalanceBroker> = {}): BalanceBroker {
  return {
    nodeId,
    host: 'h',
    port: 9092,
    rack: null,
    machine: null,
    instance: 1,
    isFenced: false,
    isCordoned: false,
    disk: null,
    ...changes,
  };
}

export function balanceStateWith(changes: Partial<BalanceState>): BalanceState {
  return {
    mode: 'brokers',
    isPaused: false,
    fill: new Set(),
    drain: new Set(),
    brokers: [],
    topics: [],
    ongoing: [],
    sizes: new Map(),
    storageReports: { storage: new Map(), silent: new Set() },
    pace: null,
    replicaFactors: new Map(),
    ...changes,
  };
}
