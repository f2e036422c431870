/**
 * An operator who repeatedly moves replicas between log directories, regardless of earlier moves and faults (KIP-113).
 *
 * No individual move has to succeed. The log and replica checks verify that each log exists once and is complete.
 */
import { alterReplicaLogDirs, type Cluster } from '@jackdaw/client';
import { logDirectories } from '../node/sim-node.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';

const meanPauseMs = 150;

export function startDiskOperator(context: WorkloadContext): void {
  if (context.plan.workload.movesBetweenDisks !== true) return;
  const client = context.newClient('disk-operator', singleAttempt);
  context.run(client, 'move replicas between disks', async () => {
    const cluster = await context.connect(client);
    while (!context.isDraining) {
      try {
        await act(context, client, cluster);
      } catch (error) {
        context.recordError(client.name, error, 'move replicas between disks');
        await cluster.fetchMetadata([]).catch(() => undefined);
      }
      await client.sleep(pauseOf(client.prng, meanPauseMs));
    }
    await cluster.close();
  });
}

async function act({ plan, partitions }: WorkloadContext, { prng }: SimClient, cluster: Cluster): Promise<void> {
  const directories = logDirectories(plan.settings);
  const brokers = plan.nodes.filter(({ roles }) => roles !== 'controller');
  const moves = Array.from({ length: prng.between(1, 2) }, () => {
    const { topic, partition } = pick(prng, partitions);
    return { topic, partition, path: pick(prng, directories) };
  });
  await alterReplicaLogDirs(cluster, pick(prng, brokers).id, moves);
}
