/**
 * Kills the partition leader or the share coordinator at a chosen step of a share group delivery: while records are acquired,
 * while an acknowledgement is being written, or while a new leader loads the state.
 */
import { sometimes } from '@jackdaw/base';
import type { SimNode } from '../node/sim-node.ts';
import { leadershipOf } from '../workload/leaders.ts';
import { shareGroup } from '../workload/plan.ts';
import { pick, type FaultContext } from './context.ts';
import { holdDown } from './process-faults.ts';
import { when } from './scenario.ts';

const steps = ['locked', 'acknowledged', 'loading'] as const;
type Step = (typeof steps)[number];
const fastPollMs = 0.2;
const stateTopic = '__share_group_state';

export function killInDelivery(context: FaultContext): void {
  const { cluster, prng } = context;
  const step = pick(prng, steps);
  const hitsLeader = prng.chance(0.5);
  const partition = prng.below(2);
  const isThere = (node: SimNode): boolean => isAt(node, step);
  when(context, {
    pollMs: fastPollMs,
    isDue: () => cluster.running.some(isThere),
    onDue: () => {
      const coordinator = leadershipOf(cluster, stateTopic, partition);
      const leader = cluster.running.find(isThere);
      const node = hitsLeader || coordinator === null ? leader : cluster.node(coordinator.nodeId);
      if (node === undefined || !node.isRunning) return;
      if (hitsLeader) sometimes('fault: the leader of a share group dies in a delivery');
      else sometimes('fault: a share coordinator dies in a delivery');
      holdDown(context, node);
      node.kill('killed', 'processOnly');
    },
  });
}

function isAt({ services }: SimNode, step: Step): boolean {
  for (const [groupId, { state }] of services?.features.shares.partitions.all() ?? []) {
    if (groupId !== shareGroup) continue;
    if (state === null) return step === 'loading';
    if (step === 'locked' && state.runs.some(({ memberId }) => memberId !== null)) return true;
    if (step === 'acknowledged' && state.runs.some(({ pending }) => pending !== null)) return true;
  }
  return false;
}
