/**
 * Chooses the broker that a fault targets. In a schedule there may be no leader at that moment, and then any broker is chosen.
 */
import type { Prng } from '@jackdaw/base';
import type { FaultRun } from '../fault-run.ts';

export function anyBroker({ cluster }: FaultRun, prng: Prng): number {
  return cluster.nodeIds[prng.below(cluster.nodeIds.length)] as number;
}

/** Returns the current leader of a random partition of the workload's topic. */
export async function leaderNow(run: FaultRun, prng: Prng): Promise<number> {
  const { cluster, topic, partitions } = run;
  return cluster.leaderOf(topic, prng.below(partitions)).catch(() => anyBroker(run, prng));
}

/** Returns the id of the active controller. */
export function controllerNow(run: FaultRun): Promise<number> {
  return run.cluster.controllerId().catch(() => run.cluster.nodeIds[0] as number);
}
