/**
 * Kills the coordinator of the KIP-848 or streams group at a chosen step of a rebalance: while a change is being written,
 * before the target assignment is computed, or while members are revoking or waiting for partitions.
 */
import { sometimes } from '@jackdaw/base';
import { viewOfGroup } from '../workload/assigned-owners.ts';
import { coordinationOf } from '../workload/leaders.ts';
import { assignedGroup } from '../workload/plan.ts';
import { pick, type FaultContext } from './context.ts';
import { holdDown } from './process-faults.ts';
import { when } from './scenario.ts';

const steps = ['Assigning', 'Reconciling', 'Empty', 'other epoch'] as const;
const fastPollMs = 0.2;

export function killInRebalance(context: FaultContext): void {
  const { cluster, prng } = context;
  const step = pick(prng, steps);
  const epoch = viewOfGroup(cluster)?.generationId;
  when(context, {
    pollMs: fastPollMs,
    isDue: () => {
      const group = viewOfGroup(cluster);
      // Fire as soon as the change is visible in memory, before it is in the log.
      return group !== undefined && (step === 'other epoch' ? group.generationId !== epoch : group.state === step);
    },
    onDue: () => {
      const coordinator = coordinationOf(cluster, assignedGroup);
      if (coordinator === null) return;
      const node = cluster.node(coordinator.nodeId);
      if (!node.isRunning) return;
      sometimes('fault: the coordinator of an assigned group dies in a rebalance');
      holdDown(context, node);
      node.kill('killed', 'processOnly');
    },
  });
}
