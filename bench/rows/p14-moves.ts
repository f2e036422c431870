/**
 * P14: reassigns one of the two replicas of each of 1,000 partitions while a producer is running. Measures the duration and the
 * impact on produce latency. Both sides use Jackdaw's client, and replication is not throttled.
 */
import { alterReassignments, listReassignments, type Cluster, type Reassignment } from '@jackdaw/client';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { produce } from '../tools/kafka-tools.ts';
import { producePaced, type PacedLoad } from '../tools/paced-producer.ts';
import { BenchError } from '../run/bench-error.ts';
import { shippedSides, type Workload, type WorkloadContext } from '../run/workload.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic, newTopic, uniqueName } from './topics.ts';

const partitions = 1_000;
const recordBytes = 1024;
/** About 10 GB of data. */
const records = 10_000_000;
const recordsPerSecond = 1_000;
const calmSeconds = 20;
const longestMoveSeconds = 1_200;
const pollIntervalMs = 100;

interface MoveResult {
  readonly seconds: number;
  readonly p99Ms: number;
}

export const moves: Workload = {
  name: 'moves',
  title: '1,000 partitions that hold 10 GB get another second replica, beside 1,000 records/s',
  rows: ['P14'],
  sides: shippedSides,
  figures: [
    { row: 'P14', key: 'moves.seconds', label: 'moving 1,000 partitions', unit: 's', better: 'less', goal: { ratio: 1 } },
    { row: 'P14', key: 'moves.calm', label: 'ack p99 before', unit: 'ms', better: 'less' },
    { row: 'P14', key: 'moves.p99', label: 'ack p99 meanwhile', unit: 'ms', better: 'less', goal: { ratio: 1 } },
    {
      row: 'P14',
      key: 'moves.slowdown',
      label: 'ack p99: meanwhile / before',
      unit: '×',
      better: 'less',
      goal: { value: 1.2 },
    },
  ],
  isOnWarmCluster: true,
  async run(context) {
    const { calmMs, result } = await measureMoves(context, await context.shared());
    context.record('moves.seconds', result.seconds);
    context.record('moves.calm', calmMs);
    context.record('moves.p99', result.p99Ms);
    context.record('moves.slowdown', result.p99Ms / calmMs);
  },
};

export const movesWithPriority: Workload = {
  name: 'moves-with-priority',
  title: 'the same with jackdaw.balance.priority=reassignments',
  rows: ['P14'],
  sides: ['jackdaw'],
  figures: [
    { row: 'P14', key: 'urgentMoves.seconds', label: 'with priority: moving 1,000 partitions', unit: 's', better: 'less' },
    { row: 'P14', key: 'urgentMoves.p99', label: 'with priority: ack p99 meanwhile', unit: 'ms', better: 'less' },
  ],
  async run(context) {
    const cluster = await context.own({ nodes: 3, settings: ['jackdaw.balance.priority=reassignments'] });
    const { result } = await measureMoves(context, cluster);
    context.record('urgentMoves.seconds', result.seconds);
    context.record('urgentMoves.p99', result.p99Ms);
    await context.release(cluster);
  },
};

async function measureMoves(context: WorkloadContext, cluster: BenchCluster): Promise<{ calmMs: number; result: MoveResult }> {
  const topic = await filled(context, cluster);
  const written = await freshTopic(cluster, { name: 'p14-written', partitions: 6 });
  const load = { bootstrap: cluster.bootstrap, topics: [written], recordBytes, recordsPerSecond, warmupSeconds: 3 };
  context.progress('producing');
  const calm = await producePaced({ ...load, seconds: calmSeconds });
  context.progress('moving');
  const { result } = await context.measured(cluster, 'P14', async () => reassignUnderLoad(await cluster.admin(), topic, load));
  return { calmMs: calm.p99Ms, result };
}

async function filled(context: WorkloadContext, cluster: BenchCluster): Promise<string> {
  const name = uniqueName('p14');
  const assignments = Array.from({ length: partitions }, (_, i) => replicasOf(i, 1));
  const { configs = {} } = newTopic(cluster, { name, partitions });
  await cluster.createTopics([{ name, assignments, configs }]);
  context.progress('filling the topic');
  const load = { topic: name, records: context.scaled(records, 100_000), recordBytes, properties: largeBatches };
  await produce(cluster, load, context.progress);
  return name;
}

/** Returns the partition's replica list: its leader, and the broker `distance` positions after the leader. */
function replicasOf(partition: number, distance: 1 | 2): number[] {
  return [(partition % 3) + 1, ((partition + distance) % 3) + 1];
}

async function reassignUnderLoad(admin: Cluster, topic: string, load: Omit<PacedLoad, 'seconds'>): Promise<MoveResult> {
  const over = new AbortController();
  const producing = producePaced({ ...load, warmupSeconds: 0, seconds: longestMoveSeconds, signal: over.signal });
  const began = performance.now();
  try {
    const reassignments = Array.from({ length: partitions }, (_, partition): Reassignment => {
      return { topic, partition, replicas: replicasOf(partition, 2) };
    });
    const failed = (await alterReassignments(admin, reassignments)).find(({ error }) => error !== undefined);
    if (failed !== undefined) throw new BenchError(`${failed.name} does not move: ${failed.error?.message}`);
    while ((await listReassignments(admin)).length > 0) await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
  } finally {
    over.abort();
  }
  const seconds = (performance.now() - began) / 1000;
  return { seconds, p99Ms: (await producing).p99Ms };
}
