/**
 * Plans a drain from the broker's metadata and the console's statistics. It does not use the user's Kafka client, which would
 * miss the topics that the user may not describe.
 */
import { Slices } from '@jackdaw/base';
import { partitionKey } from '@jackdaw/client';
import { brokersText, planDrainInSteps, type Placement, type PlacementTopic, type StuckReplica } from '@jackdaw/client/drain';
import { ApiError } from '@jackdaw/http';
import type { Call } from '../http/call.ts';

/** Rejects with status 409 if a replica would stay on the broker, because the drain would never finish. */
export async function expectDrainable(call: Call, id: number): Promise<void> {
  await call.stats.whenListed();
  const slices = new Slices('drain plan', call.host, { owner: call.scope.owner });
  const steps = planDrainInSteps(await placementOf(call, slices), [id]);
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) if (slices.isOver) await new Promise<void>(slices.next);
  const [stuck] = step.value.stuck;
  if (stuck !== undefined) throw new ApiError(409, stuck.code, `${stuck.message}; ${remedyFor(stuck)}`);
}

async function placementOf({ host, stats }: Call, slices: Slices): Promise<Placement> {
  const topics: PlacementTopic[] = [];
  const ongoing: Placement['ongoing'][number][] = [];
  const sizes = new Map<string, number>();
  for (const { id: topicId, name, partitions: states } of [...host.cluster().topicsById.values()]) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const partitionStats = stats.topics.partitionsOf(name);
    const partitions = Array.from(states, ([partition, { replicas, isr, leader, addingReplicas, removingReplicas }]) => {
      sizes.set(partitionKey(name, partition), partitionStats.get(partition)?.bytes ?? 0);
      const isMoving = addingReplicas.length > 0 || removingReplicas.length > 0;
      if (isMoving) ongoing.push({ topic: name, partition, adding: addingReplicas, removing: removingReplicas });
      return { partition, replicas, isr, leaderId: leader };
    });
    topics.push({ name, topicId, partitions });
  }
  const balancer = host.balancer();
  const brokers = balancer.brokers.map((broker) => {
    const { diskTotal: totalBytes = 0, diskFree: freeBytes = 0 } = stats.brokers.get(broker.nodeId)?.stats ?? {};
    return { ...broker, disk: totalBytes > 0 ? { totalBytes, freeBytes } : null };
  });
  return { ...balancer, brokers, topics, ongoing, sizes };
}

function remedyFor(stuck: StuckReplica): string {
  if (stuck.code === 'LEADER_NOT_AVAILABLE') return 'start the brokers that have its replicas, or delete the topic';
  if (stuck.code === 'BROKER_NOT_AVAILABLE') return `restart ${brokersText(stuck.awaited)}, or drain any that will not return`;
  if (stuck.code === 'NO_ROOM') return 'add a broker or more disk space';
  const restart = stuck.down.length === 0 ? '' : `restart ${brokersText(stuck.down)}, or `;
  return `${restart}add a broker${stuck.eligible.length === 0 ? '' : ", or reduce the topic's replication factor"}`;
}
