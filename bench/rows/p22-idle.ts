/**
 * P22: CPU usage of three idle brokers, as on a developer's laptop. The cluster has one topic and one group with committed
 * offsets.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { shippedSides, type Workload } from '../run/workload.ts';
import { consume, produce } from '../tools/kafka-tools.ts';
import { freshTopic } from './topics.ts';

export const idle: Workload = {
  name: 'idle',
  title: 'three brokers with a topic and a group, and no client',
  rows: ['P22'],
  sides: shippedSides,
  figures: [
    { row: 'P22', key: 'idleCluster.cpu', label: 'idle CPU, all nodes', unit: 'cores', better: 'less', goal: { value: 0.02 } },
  ],
  async run(context) {
    // Disable the probe, because its timer would add to the idle CPU usage.
    const cluster = await context.own({ nodes: 3, hasProbe: false });
    const topic = await freshTopic(cluster, { name: 'p22', partitions: 6 });
    await produce(cluster, { topic, records: 1_000, recordBytes: 100, properties: [] }, context.progress);
    await consume(cluster, { topic, records: 1_000 });
    context.progress('idle');
    await sleep(context.scaled(60_000, 15_000));
    const { usage } = await context.measured(cluster, 'P22', () => sleep(context.scaled(60_000, 15_000)));
    context.record('idleCluster.cpu', usage.cpuSeconds / usage.seconds);
  },
};
