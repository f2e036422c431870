/**
 * P21: cluster operations with many single-partition topics at replication factor 3: create, describe, stop, start and
 * failover. Runs with 1,000 and 10,000 topics, to check that nothing scales worse than linearly.
 */
import type { ClusterMetadata } from '@jackdaw/client';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { memoryMb } from '../measure/proc.ts';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { newTopic } from './topics.ts';

const counts = [1_000, 10_000] as const;
const steps = {
  create: 'created, until all replicas are in sync',
  describe: 'Metadata of all',
  stop: 'all brokers stopped',
  start: 'started, until all have leaders',
  failover: 'a broker killed, until all have leaders',
} as const;

export const manyTopics: Workload = {
  name: 'many-topics',
  title: '1,000 and 10,000 topics × 3 replicas: create, describe, stop, start, fail over',
  rows: ['P21'],
  sides: shippedSides,
  figures: counts.flatMap((count): MetricSpec[] => {
    const common = { row: 'P21', better: 'less', goal: { ratio: 1 } } as const;
    const what = `${count.toLocaleString('en-US')} topics`;
    return [
      ...Object.entries(steps).map(([step, label]) => ({
        ...common,
        key: `topics${count}.${step}`,
        label: `${what}: ${label}`,
        unit: 's',
      })),
      { ...common, key: `topics${count}.memory`, label: `${what}: memory of a node`, unit: 'MB' },
    ];
  }),
  async run(context) {
    for (const count of counts) await measureLifecycle(context, await context.own({ nodes: 3, hasProbe: false }), count);
  },
};

async function measureLifecycle(context: WorkloadContext, cluster: BenchCluster, count: number): Promise<void> {
  const names = Array.from({ length: count }, (_, i) => `p21-${i}`);
  const timed = async (step: keyof typeof steps, work: () => Promise<unknown>): Promise<void> => {
    context.progress(`${count} topics: ${step}`);
    const began = performance.now();
    await work();
    context.record(`topics${count}.${step}`, (performance.now() - began) / 1000);
  };
  await timed('create', () => cluster.createTopics(names.map((name) => newTopic(cluster, { name, partitions: 1 }))));
  // Topics appear in the metadata before their replica directories have been created.
  await cluster.whenQuiet();
  await timed('describe', async () => (await cluster.admin()).fetchMetadata(names));
  context.record(`topics${count}.memory`, Math.max(...cluster.pids.map((pid) => memoryMb(pid).resident)));
  await timed('stop', () => cluster.stopAll('SIGTERM'));
  await timed('start', async () => {
    await cluster.startAll();
    await cluster.whenMetadata(names, 'every topic led', allHaveLeaderOtherThan(null));
  });
  await cluster.whenInSync(names);
  await cluster.whenQuiet();
  const victim = busiestLeader(await (await cluster.admin()).fetchMetadata(names));
  await timed('failover', async () => {
    await cluster.kill(victim);
    await cluster.whenMetadata(names, 'every topic led by another broker', allHaveLeaderOtherThan(victim));
  });
}

function allHaveLeaderOtherThan(nodeId: number | null): (metadata: ClusterMetadata) => boolean {
  return ({ topics }) =>
    topics.every(({ partitions: [first] }) => first !== undefined && first.leaderId >= 0 && first.leaderId !== nodeId);
}

function busiestLeader({ topics, brokers }: ClusterMetadata): number {
  const leaderCount = (nodeId: number): number => topics.filter(({ partitions }) => partitions[0]?.leaderId === nodeId).length;
  return brokers.map(({ nodeId }) => nodeId).reduce((most, nodeId) => (leaderCount(nodeId) > leaderCount(most) ? nodeId : most));
}
