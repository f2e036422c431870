/**
 * P5: consumer-perf with 1 KiB records, in two cases: right after producing on warm brokers, and after restarting all brokers.
 * After a restart, the brokers' caches and JIT state are cold, but the OS page cache is still warm.
 */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { median } from '../report/statistics.ts';
import { consume, produce } from '../tools/kafka-tools.ts';
import type { ConsumerSummary } from '../tools/perf-output.ts';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

const recordBytes = 1024;
const records = 1_000_000;

export const consume1Kib: Workload = {
  name: 'consume',
  title: 'consumer-perf, 1 KiB records, 6 partitions, just produced',
  rows: ['P5'],
  sides: shippedSides,
  figures: figuresOf('consume', 'consume 1 KiB, cached', 2),
  isOnWarmCluster: true,
  async run(context) {
    const cluster = await context.shared();
    await consumeAll(context, cluster, { prefix: 'consume', topic: await filledTopic(context, cluster), times: 3 });
  },
};

export const consumeAfterRestart: Workload = {
  name: 'consume-after-restart',
  title: 'the same, after a restart of the brokers',
  rows: ['P5'],
  sides: shippedSides,
  figures: figuresOf('consumeCold', 'consume 1 KiB, after a restart', 1),
  async run(context) {
    const cluster = await context.own({ nodes: 3 });
    const topic = await filledTopic(context, cluster);
    context.progress('restarting the brokers');
    await cluster.restart();
    await cluster.whenInSync([topic]);
    await consumeAll(context, cluster, { prefix: 'consumeCold', topic, times: 1 });
  },
};

function figuresOf(prefix: string, what: string, cpuRatio: number): MetricSpec[] {
  return [
    { row: 'P5', key: `${prefix}.mb`, label: what, unit: 'MB/s', better: 'more', goal: { ratio: 1 } },
    ...usageFigures({ row: 'P5', prefix, what, cpuGoal: { ratio: cpuRatio } }),
  ];
}

async function filledTopic(context: WorkloadContext, cluster: BenchCluster): Promise<string> {
  const topic = await freshTopic(cluster, { name: 'p5', partitions: 6 });
  context.progress('filling the topic');
  const load = { topic, records: context.scaled(records, 20_000), recordBytes, properties: largeBatches };
  await produce(cluster, load, context.progress);
  return topic;
}

/**
 * Consumes the whole topic `times` times, each in a new process. A run takes only two or three seconds, much of it JIT
 * compilation.
 */
export async function consumeAll(
  context: WorkloadContext,
  cluster: BenchCluster,
  { prefix, topic, times }: { prefix: string; topic: string; times: number },
): Promise<void> {
  context.progress('consuming');
  const load = { topic, records: context.scaled(records, 20_000) };
  const { result, usage } = await context.measured(cluster, `P5-${prefix}`, async () => {
    const summaries: ConsumerSummary[] = [];
    for (let i = 0; i < times; i++) summaries.push(await consume(cluster, load));
    return summaries;
  });
  context.record(`${prefix}.mb`, median(result.map(({ mbPerSecond }) => mbPerSecond)));
  const consumed = result.reduce((sum, one) => sum + one.records, 0);
  recordUsage(context, prefix, { usage, bytes: consumed * recordBytes });
}
