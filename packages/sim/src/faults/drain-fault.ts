/**
 * Moves all replicas off a broker, stops and unregisters the broker, and later brings it back, as an operator would for
 * maintenance or a hardware replacement.
 */
import { alterReassignments, listReassignments, type Cluster, type Reassignment } from '@jackdaw/client';
import { sometimes } from '@jackdaw/base';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { SimClient } from '../node/sim-client.ts';
import { pickTarget, type FaultContext } from './context.ts';
import { unregister } from './membership-faults.ts';

const pollMs = 100;
const timeoutMs = 6_000;

/** The clusters with a drain in progress. Two concurrent drains would move replicas back and forth forever. */
const busy = new WeakSet<SimCluster>();

export function drain(context: FaultContext): void {
  const { cluster, prng } = context;
  const node = pickTarget(context);
  if (node === null || !node.isBroker || context.book.isHeld(node.id) || busy.has(cluster)) return;
  busy.add(cluster);
  cluster.note(node.host, 'is to be emptied');
  const client = new SimClient({
    name: `drainer-${node.id}`,
    world: cluster.world,
    seed: prng.uint32(),
    bootstrap: cluster.bootstrap,
    settings: { connectTimeoutMs: 500, requestTimeoutMs: 2_000, retryBackoffMs: 50, deadlineMs: 3_000 },
  });
  const untilMs = cluster.world.loop.nowMs + timeoutMs;
  const isOver = (): boolean => cluster.world.network.isHealed || cluster.world.loop.nowMs >= untilMs;
  const work = async (): Promise<void> => {
    const connection = await client.connect();
    while (!isOver() && replicasOn(cluster, node.id).length > 0) {
      await moveAway(cluster, connection, node.id).catch(() => undefined);
      await client.sleep(pollMs);
    }
    busy.delete(cluster);
    client.process.after(0, 'emptied', () => {
      client.process.die('killed');
      if (!isOver()) replace(context, node.id);
    });
  };
  client.spawn(work, () => {
    busy.delete(cluster);
    client.process.die('killed');
  });
}

/** Returns the partitions that have a replica on the broker, each with its full replica list. */
function replicasOn({ image }: SimCluster, id: number): Reassignment[] {
  return [...(image?.topicsById.values() ?? [])].flatMap(({ name: topic, partitions }) =>
    [...partitions].flatMap(([partition, { replicas }]) =>
      replicas.includes(id) ? [{ topic, partition, replicas: [...replicas] }] : [],
    ),
  );
}

async function moveAway(cluster: SimCluster, connection: Cluster, id: number): Promise<void> {
  const ongoing = await listReassignments(connection);
  const brokers = [...(cluster.image?.brokers ?? [])].flatMap(([one, { fenced }]) => (fenced || one === id ? [] : [one]));
  const moves = replicasOn(cluster, id).flatMap(({ topic, partition, replicas }) => {
    if (ongoing.some((one) => one.topic === topic && one.partition === partition)) return [];
    const others = (replicas ?? []).filter((one) => one !== id);
    const next = brokers.find((one) => !others.includes(one));
    return next === undefined && others.length === 0
      ? []
      : [{ topic, partition, replicas: next === undefined ? others : [...others, next] }];
  });
  if (moves.length > 0) await alterReassignments(connection, moves, { allowsOtherFactor: true });
}

/** Stops and unregisters the drained broker, and restarts it later with no replicas. */
function replace(context: FaultContext, id: number): void {
  const { cluster, book, action } = context;
  const node = cluster.node(id);
  if (!node.isRunning || book.isHeld(id)) return;
  sometimes('fault: a broker that was emptied is stopped');
  book.hold(id);
  if (node.broker === null) node.kill('killed', 'processOnly');
  else node.stop();
  book.undoAfter(action.durationMs, () => book.release(id));
  cluster.world.loop.after(action.durationMs / 2, {
    owner: null,
    label: 'unregister',
    callback: () => {
      if (!node.isRunning && !cluster.world.network.isHealed) unregister(context, node, () => undefined);
    },
  });
}
