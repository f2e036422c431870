/** Runs the shared drain planner, and turns a replica that cannot move into an error with the commands that help. */
import type { DescribedBroker } from '@jackdaw/client';
import { planDrainInSteps, type DrainPlan as SharedPlan, type StuckReplica } from '@jackdaw/client/drain';
import { finishSteps, type PlannedMove } from '@jackdaw/metadata';
import type { MinIsrSetting } from '@jackdaw/protocol';
import { shellQuote } from '../invocation.ts';
import { CommandError } from '../failure.ts';
import { formatBytes } from '../input/quantities.ts';
import { brokersText } from '../moves/obstacles.ts';
import type { Move } from '../moves/plan.ts';
import type { BalanceState } from './balance-state.ts';

export interface DrainPlan extends Pick<SharedPlan, 'lostRacks' | 'onFewerMachines'> {
  readonly moves: readonly Move[];
}

export interface DrainOptions {
  /** `min.insync.replicas` by topic. */
  readonly minIsr: ReadonlyMap<string, MinIsrSetting>;
  /** The hint text that explains how to add a broker to this kind of cluster. */
  readonly toAdd?: string;
}

/** Plans the drain. Throws if a broker is unknown or a replica cannot be moved to any other broker. */
export function planDrain(situation: BalanceState, ids: readonly number[], options: DrainOptions): DrainPlan {
  for (const id of ids) expectKnown(situation, id);
  const { moves, stuck, lostRacks, onFewerMachines } = finishSteps(planDrainInSteps(situation, ids));
  if (stuck[0] !== undefined) throw stuckReplicaError(stuck[0], options);
  return { moves: moves.map(moveOf), lostRacks, onFewerMachines };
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

export function stuckReplicaError(stuck: StuckReplica, options: DrainOptions): CommandError {
  const size = stuck.code === 'NO_ROOM' ? ` (${formatBytes(stuck.sizeBytes)})` : '';
  return new CommandError(stuck.code, `${stuck.message}${size}`, { hint: remedyFor(stuck, options) });
}

function remedyFor(stuck: StuckReplica, options: DrainOptions): string {
  const topic = shellQuote(stuck.topic);
  if (stuck.code === 'LEADER_NOT_AVAILABLE') {
    return `start the brokers listed by \`jackdaw topic describe ${topic}\`, or delete the topic`;
  }
  if (stuck.code === 'BROKER_NOT_AVAILABLE') {
    return `restart ${brokersText(stuck.awaited)}, or include in the drain any that will not return`;
  }
  if (stuck.code === 'NO_ROOM') return 'see `jackdaw broker disks`, and add a broker or more disk space';
  const { eligible, down } = stuck;
  const minIsr = options.minIsr.get(stuck.topic) ?? 1;
  const restart = down.length === 0 ? '' : `restart ${brokersText(down)}, or `;
  const add = `${restart}${options.toAdd ?? 'add a broker with `jackdaw server start --join HOST:PORT`'}`;
  const fewer = `lower its replication factor with \`jackdaw partition move ${topic} --to ${eligible.join(',')}\``;
  const lower = `, after lowering min.insync.replicas, which is ${minIsr}`;
  return eligible.length === 0 ? add : `${add}, or ${fewer}${minIsr !== 'unset' && eligible.length < minIsr ? lower : ''}`;
}
