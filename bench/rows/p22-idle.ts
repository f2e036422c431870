/**
 * P22: what three brokers cost while nobody uses them, as on a laptop: they have a topic, and a group has committed offsets.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { shippedSides, type Work } from '../run/work.ts';
import { consume, produce } from '../tools/kafka-tools.ts';
import { freshTopic } from './topics.ts';

export const idle: Work = {
  name: 'idle',
  title: 'three brokers with a topic and a group, and no client',
  rows: ['P22'],
  sides: shippedSides,
  figures: [
    { row: 'P22', key: 'idleCluster.cpu', label: 'idle CPU, all nodes', unit: 'cores', better: 'less', goal: { value: 0.02 } },
  ],
  async run(context) {
    // The probe has a timer of its own.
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
