/**
 * Plans the reassignments for draining brokers, without I/O.
 *
 * The controller leaves a replica in place if no other broker can take it, so such a drain would never finish. The plan rejects
 * it before anything changes, with an error that names the partition, the constraint and a remedy.
 */
import type { DescribedBroker } from '@jackdaw/client';
import { hasSharedMachines, planMoves, type Layout, type LayoutPartition, type PlannedMove } from '@jackdaw/metadata';
import { shellQuote } from '../invocation.ts';
import { CommandError } from '../failure.ts';
import { formatBytes } from '../input/quantities.ts';
import { brokersText } from '../moves/obstacles.ts';
import type { Move } from '../moves/plan.ts';
import { layoutOf, type BalanceState } from './balance-state.ts';

export interface DrainPlan {
  /** The reassignments of partitions that have a replica on a drained broker. */
  readonly moves: readonly Move[];
  /** Racks that lose their last eligible broker, so that some partitions may get two replicas in another rack. */
  readonly lostRacks: readonly string[];
  /** The partitions that end up on fewer machines than before. */
  readonly onFewerMachines: readonly string[];
}

export interface DrainOptions {
  /** `min.insync.replicas` by topic. */
  readonly minIsr: ReadonlyMap<string, number>;
  /** The hint text that explains how to add a broker to this kind of cluster. */
  readonly toAdd?: string;
}

/** Plans the drain. Throws if a broker is unknown or a replica cannot be moved to any other broker. */
export function planDrain(situation: BalanceState, ids: readonly number[], options: DrainOptions): DrainPlan {
  for (const id of ids) expectKnown(situation, id);
  const drained = { ...situation, drain: new Set([...situation.drain, ...ids]) };
  const layout = layoutOf(drained);
  const moves = planMoves(layout).filter(({ before }) => before.some((id) => ids.includes(id)));
  const [first] = stuckReplicas(layout, moves, ids);
  if (first !== undefined) throw stuckReplicaError(drained, first, options);
  return {
    moves: moves.map(moveOf),
    lostRacks: lostRacks(situation, drained),
    onFewerMachines: onFewerMachines(situation, moves),
  };
}

/** Returns the replicas that would remain on the given brokers after all planned moves. */
export function stuckReplicas(layout: Layout, moves: readonly PlannedMove[], ids: readonly number[]): Stuck[] {
  const planned = new Map(moves.map((move) => [`${move.topicId}:${move.partitionId}`, move]));
  return [...layout.topics].flatMap((topic) =>
    topic.partitions.flatMap((partition) => {
      const replicas = planned.get(`${topic.id}:${partition.partitionId}`)?.replicas ?? partition.replicas;
      const left = replicas.find((id) => ids.includes(id));
      return left === undefined ? [] : [{ topic: topic.name, partition, id: left }];
    }),
  );
}

export function moveOf({ topicName: topic, partitionId: partition, before: from, replicas: to }: PlannedMove): Move {
  return { topic, partition, from, to };
}

export function expectKnown({ brokers }: { readonly brokers: readonly DescribedBroker[] }, id: number): void {
  if (brokers.some(({ nodeId }) => nodeId === id)) return;
  const known = brokers.map(({ nodeId }) => nodeId).join(', ');
  throw new CommandError('BROKER_ID_NOT_REGISTERED', `broker ${id} does not exist; the brokers are ${known}`, {
    hint: 'see `jackdaw broker list`',
  });
}

/** Returns the brokers that can accept new replicas. */
function eligibleBrokers({ brokers, drain }: BalanceState): BalanceState['brokers'] {
  return brokers.filter(({ nodeId, isFenced, isCordoned }) => !drain.has(nodeId) && !isFenced && !isCordoned);
}

export interface Stuck {
  readonly topic: string;
  readonly partition: LayoutPartition;
  readonly id: number;
}

/** Builds the error that explains why a replica cannot be moved, with a remedy as its hint. */
export function stuckReplicaError(situation: BalanceState, { topic, partition, id }: Stuck, options: DrainOptions): CommandError {
  const minIsr = options.minIsr.get(topic) ?? 1;
  const name = `${topic}-${partition.partitionId}`;
  const count = partition.replicas.length;
  const open = eligibleBrokers(situation).map(({ nodeId }) => nodeId);
  if (partition.freedom === 'fixed') {
    return new CommandError('LEADER_NOT_AVAILABLE', `${name} has no leader, so its replica on broker ${id} cannot be moved`, {
      hint: `start the brokers listed by \`jackdaw topic describe ${shellQuote(topic)}\`, or delete the topic`,
    });
  }
  const awaited = awaitedBrokers(situation, partition);
  if (open.length >= count && awaited.length > 0) {
    const message = `${name} would get two replicas in one rack or machine while ${brokersText(awaited)} cannot be used`;
    return new CommandError('BROKER_NOT_AVAILABLE', message, {
      hint: `restart ${brokersText(awaited)}, or include in the drain any that will not return`,
    });
  }
  if (open.length >= count) {
    const message = `no other broker has enough disk space for ${name} (${formatBytes(partition.sizeBytes)})`;
    return new CommandError('NO_ROOM', message, { hint: 'see `jackdaw broker disks`, and add a broker or more disk space' });
  }
  const others =
    open.length === 0
      ? 'no other broker accepts replicas'
      : `only ${open.length} other broker(s) accept replicas: ${open.join(', ')}`;
  const down = situation.brokers.filter(({ nodeId, isFenced }) => isFenced && !situation.drain.has(nodeId));
  const again = down.length === 0 ? '' : `restart ${brokersText(down.map(({ nodeId }) => nodeId))}, or `;
  const add = `${again}${options.toAdd ?? 'add a broker with `jackdaw server start --join HOST:PORT`'}`;
  const fewer = `lower its replication factor with \`jackdaw partition move ${shellQuote(topic)} --to ${open.join(',')}\``;
  const lower = `, after lowering min.insync.replicas, which is ${minIsr}`;
  const hint = open.length === 0 ? add : `${add}, or ${fewer}${open.length < minIsr ? lower : ''}`;
  return new CommandError('NOT_ENOUGH_BROKERS', `${name} has ${count} replica(s), one on broker ${id}, and ${others}`, { hint });
}

/** Returns the stopped brokers that the planner may be waiting for. */
function awaitedBrokers({ brokers, drain }: BalanceState, { replicas }: LayoutPartition): number[] {
  if (!hasSharedMachines(brokers)) return [];
  return brokers
    .filter(({ nodeId, isFenced, isCordoned }) => isFenced && !isCordoned && !drain.has(nodeId) && !replicas.includes(nodeId))
    .map(({ nodeId }) => nodeId);
}

function lostRacks(before: BalanceState, after: BalanceState): string[] {
  const racksIn = (situation: BalanceState): Set<string> =>
    new Set(eligibleBrokers(situation).flatMap(({ rack }) => (rack === null ? [] : [rack])));
  const left = racksIn(after);
  return [...racksIn(before)].filter((rack) => !left.has(rack));
}

function onFewerMachines({ brokers }: BalanceState, moves: readonly PlannedMove[]): string[] {
  if (!hasSharedMachines(brokers)) return [];
  const machines = new Map(brokers.map(({ nodeId, machine }) => [nodeId, machine]));
  const machineCount = (ids: readonly number[]): number => new Set(ids.map((id) => machines.get(id) ?? id)).size;
  return moves
    .filter(({ before, replicas }) => machineCount(replicas) < machineCount(before))
    .map(({ topicName, partitionId }) => `${topicName}-${partitionId}`);
}
