/**
 * An operator who reassigns partitions, changes their replication factor, and replaces or cancels reassignments (A24).
 *
 * No individual reassignment has to succeed, since brokers may fail. checks/at-end.ts verifies that all of them finish after
 * healing, and checks/move-safety.ts verifies each metadata change.
 */
import { alterReassignments, listReassignments, type Cluster, type Reassignment } from '@jackdaw/client';
import type { Prng } from '@jackdaw/base';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';

const meanPauseMs = 350;
const offsetsTopic = '__consumer_offsets';

export function startMover(context: WorkloadContext): void {
  if (context.plan.workload.hasMover !== true) return;
  const client = context.newClient('mover', singleAttempt);
  context.run(client, 'move partitions', async () => {
    const cluster = await context.connect(client);
    while (!context.isDraining) {
      await client.sleep(pauseOf(client.prng, meanPauseMs));
      try {
        await act(context, client, cluster);
      } catch (error) {
        context.recordError(client.name, error, 'move partitions');
        await cluster.fetchMetadata(null).catch(() => undefined);
      }
    }
    await cluster.close();
  });
}

async function act(context: WorkloadContext, { prng }: SimClient, cluster: Cluster): Promise<void> {
  const ongoing = await listReassignments(cluster);
  if (ongoing.length > 0 && prng.chance(0.3)) {
    const { topic, partition } = pick(prng, ongoing);
    await alterReassignments(cluster, [{ topic, partition, replicas: null }]);
    return;
  }
  const moves: Reassignment[] = [];
  for (let count = prng.between(1, 3); count > 0; count--) {
    const move = await drawMove(context, prng, cluster);
    const isRepeated = moves.some(({ topic, partition }) => topic === move?.topic && partition === move.partition);
    if (move !== null && !isRepeated) moves.push(move);
  }
  await alterReassignments(cluster, moves, { allowsOtherFactor: prng.chance(0.9) });
}

/**
 * Randomly chooses a new replica set for a partition. The new set is usually the same size as the current set, and is never
 * smaller than `min.insync.replicas`.
 */
async function drawMove(context: WorkloadContext, prng: Prng, cluster: Cluster): Promise<Reassignment | null> {
  const planned = pick(prng, context.topics);
  const { topics } = await cluster.fetchMetadata(prng.chance(0.2) ? [offsetsTopic] : [planned.name]);
  const [topic] = topics;
  if (topic === undefined || topic.partitions.length === 0) return null;
  const { partition, replicas } = pick(prng, topic.partitions);
  const brokers = context.cluster.nodes.filter(({ isBroker }) => isBroker).map(({ id }) => id);
  const least = Math.min(brokers.length, Math.max(1, planned.minInsyncReplicas));
  const factor = Math.min(3, replicas.length) + (prng.chance(0.25) ? prng.between(-1, 1) : 0);
  const replicaCount = Math.min(brokers.length, Math.max(least, factor));
  const shuffled = brokers.map((id) => ({ id, at: prng.float() })).sort((a, b) => a.at - b.at);
  return { topic: topic.name, partition, replicas: shuffled.slice(0, replicaCount).map(({ id }) => id) };
}
