/**
 * Plans the drain of brokers, and the config changes that start and cancel it. This is the export `@jackdaw/client/drain`.
 *
 * The controller leaves a replica in place if no other broker can take it, so such a drain would never finish. The plan finds
 * those replicas before anything changes.
 */
import {
  hasSharedMachines,
  planInSteps,
  type BalanceGoals,
  type Layout,
  type LayoutPartition,
  type PlannedMove,
  type Steps,
} from '@jackdaw/metadata';
import type { TopicPartition } from '../records.ts';
import { layoutInSteps, type Placement, type PlacementBroker } from './balance-layout.ts';
import type { ConfigChange } from './configs.ts';

export { layoutInSteps, type Placement, type PlacementBroker, type PlacementTopic } from './balance-layout.ts';

export interface DrainPlan {
  /** The reassignments of partitions that have a replica on a drained broker. */
  readonly moves: readonly PlannedMove[];
  /** The replicas that would stay. The caller must reject a plan that has any. */
  readonly stuck: readonly StuckReplica[];
  /** Racks that lose their last eligible broker, so that some partitions may get two replicas in another rack. */
  readonly lostRacks: readonly string[];
  /** The partitions that end up on fewer machines than before. */
  readonly onFewerMachines: readonly string[];
}

export type StuckReplica = TopicPartition & { readonly message: string } & (
    | { readonly code: 'LEADER_NOT_AVAILABLE' }
    /** The replica cannot move until the stopped brokers in `awaited` are back. */
    | { readonly code: 'BROKER_NOT_AVAILABLE'; readonly awaited: readonly number[] }
    | { readonly code: 'NO_ROOM'; readonly sizeBytes: number }
    /** `eligible` has the brokers that accept replicas, and `down` the stopped ones that are not being drained. */
    | { readonly code: 'NOT_ENOUGH_BROKERS'; readonly eligible: readonly number[]; readonly down: readonly number[] }
  );

export const balanceKeys = {
  mode: 'jackdaw.balance.mode',
  paused: 'jackdaw.balance.paused',
  fill: 'jackdaw.balance.fill',
  drain: 'jackdaw.balance.drain',
} as const;

/** Plans the drain of `ids` in addition to the drains in progress. Yields regularly, so that a broker can run it in slices. */
export function* planDrainInSteps(placement: Placement, ids: readonly number[]): Steps<DrainPlan> {
  const drained = { ...placement, drain: new Set([...placement.drain, ...ids]) };
  const layout = yield* layoutInSteps(drained);
  const moves = (yield* planInSteps(layout)).filter(({ before }) => before.some((id) => ids.includes(id)));
  return {
    moves,
    stuck: yield* findStuckReplicas(drained, layout, moves, ids),
    lostRacks: lostRacks(placement, drained),
    onFewerMachines: onFewerMachines(placement, moves),
  };
}

/** Returns the changes of the cluster-wide broker config that start a drain. */
export function changesToDrain({ fill }: BalanceGoals, ids: readonly number[]): ConfigChange[] {
  const filled = ids.filter((id) => fill.has(id));
  return [
    { key: balanceKeys.drain, operation: 'append', value: ids.join(',') },
    ...(filled.length === 0 ? [] : [{ key: balanceKeys.fill, operation: 'subtract' as const, value: filled.join(',') }]),
  ];
}

/**
 * Returns the config changes that cancel a drain. Unless balancing is off, the brokers get replicas again, though not necessarily
 * of the partitions that they had before.
 */
export function changesToCancelDrain({ mode }: BalanceGoals, ids: readonly number[]): ConfigChange[] {
  return [
    { key: balanceKeys.drain, operation: 'subtract', value: ids.join(',') },
    ...(mode === 'off' ? [] : [{ key: balanceKeys.fill, operation: 'append' as const, value: ids.join(',') }]),
  ];
}

export function brokersText(ids: readonly number[]): string {
  return ids.length === 1 ? `broker ${ids[0]}` : `brokers ${ids.join(', ')}`;
}

function* findStuckReplicas(
  placement: Placement,
  layout: Layout,
  moves: readonly PlannedMove[],
  ids: readonly number[],
): Steps<StuckReplica[]> {
  const planned = new Map(moves.map((move) => [`${move.topicId}:${move.partitionId}`, move]));
  const stuck: StuckReplica[] = [];
  for (const topic of layout.topics) {
    for (const partition of topic.partitions) {
      const replicas = planned.get(`${topic.id}:${partition.partitionId}`)?.replicas ?? partition.replicas;
      const brokerId = replicas.find((id) => ids.includes(id));
      if (brokerId !== undefined) stuck.push(explainStuckReplica(placement, topic.name, partition, brokerId));
    }
    yield;
  }
  return stuck;
}

function explainStuckReplica(placement: Placement, topic: string, layout: LayoutPartition, brokerId: number): StuckReplica {
  const { partitionId: partition, replicas, sizeBytes, freedom } = layout;
  const name = `${topic}-${partition}`;
  if (freedom === 'fixed') {
    const message = `${name} has no leader, so its replica on broker ${brokerId} cannot be moved`;
    return { topic, partition, code: 'LEADER_NOT_AVAILABLE', message };
  }
  const eligible = eligibleBrokers(placement).map(({ nodeId }) => nodeId);
  const stopped = placement.brokers.filter(({ nodeId, isFenced }) => isFenced && !placement.drain.has(nodeId));
  if (eligible.length < replicas.length) {
    const others =
      eligible.length === 0
        ? 'no other broker accepts replicas'
        : `only ${eligible.length} other broker(s) accept replicas: ${eligible.join(', ')}`;
    const message = `${name} has ${replicas.length} replica(s), one on broker ${brokerId}, and ${others}`;
    return { topic, partition, code: 'NOT_ENOUGH_BROKERS', message, eligible, down: stopped.map(({ nodeId }) => nodeId) };
  }
  const awaited = stopped
    .filter(({ nodeId, isCordoned }) => !isCordoned && !replicas.includes(nodeId))
    .map(({ nodeId }) => nodeId);
  if (awaited.length > 0 && hasSharedMachines(placement.brokers)) {
    const message = `${name} would get two replicas in one rack or machine while ${brokersText(awaited)} cannot be used`;
    return { topic, partition, code: 'BROKER_NOT_AVAILABLE', message, awaited };
  }
  return { topic, partition, code: 'NO_ROOM', message: `no other broker has enough disk space for ${name}`, sizeBytes };
}

/** Returns the brokers that can accept new replicas. */
function eligibleBrokers({ brokers, drain }: Placement): PlacementBroker[] {
  return brokers.filter(({ nodeId, isFenced, isCordoned }) => !drain.has(nodeId) && !isFenced && !isCordoned);
}

function lostRacks(before: Placement, after: Placement): string[] {
  const racksIn = (placement: Placement): Set<string> =>
    new Set(eligibleBrokers(placement).flatMap(({ rack }) => (rack === null ? [] : [rack])));
  const left = racksIn(after);
  return [...racksIn(before)].filter((rack) => !left.has(rack));
}

function onFewerMachines({ brokers }: Placement, moves: readonly PlannedMove[]): string[] {
  if (!hasSharedMachines(brokers)) return [];
  const machines = new Map(brokers.map(({ nodeId, machine }) => [nodeId, machine]));
  const machineCount = (ids: readonly number[]): number => new Set(ids.map((id) => machines.get(id) ?? id)).size;
  return moves
    .filter(({ before, replicas }) => machineCount(replicas) < machineCount(before))
    .map(({ topicName, partitionId }) => `${topicName}-${partitionId}`);
}
