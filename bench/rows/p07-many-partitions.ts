/**
 * P7: 1,000 partitions, both as 1,000 single-partition topics and as one topic. Measures idle resource usage, and latency at 20
 * MB/s across all partitions. The many-topics case uses a custom producer, because producer-perf writes to only one topic.
 */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { produce } from '../tools/kafka-tools.ts';
import { producePaced } from '../tools/paced-producer.ts';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { largeBatches } from './p01-p02-produce-1kib.ts';
import { freshTopic, newTopic, uniqueName } from './topics.ts';
import { recordUsage, usageFigures } from './usage-figures.ts';

const partitions = 1_000;
const recordBytes = 1024;
const recordsPerSecond = 20_000;
const loadSeconds = 20;
const idleSeconds = 10;

const kinds = [
  { prefix: 'topics', what: '1,000 topics' },
  { prefix: 'partitions', what: '1 topic × 1,000' },
] as const;

export const manyPartitions: Workload = {
  name: 'many-partitions',
  title: '1,000 partitions × 3 replicas: idle, and with 1 KiB records at 20 MB/s',
  rows: ['P7', 'P11'],
  sides: shippedSides,
  figures: kinds.flatMap(({ prefix, what }): MetricSpec[] => [
    { row: 'P7', key: `${prefix}.p50`, label: `${what}: ack p50 at 20 MB/s`, unit: 'ms', better: 'less' },
    {
      row: 'P7',
      key: `${prefix}.p99`,
      label: `${what}: ack p99 at 20 MB/s`,
      unit: 'ms',
      better: 'less',
      goal: { ratio: 1, value: 100 },
    },
    { row: 'P7', key: `${prefix}.rate`, label: `${what}: reached`, unit: 'records/s', better: 'neither' },
    {
      row: 'P7',
      key: `${prefix}.idleCpu`,
      label: `${what}: idle CPU, all nodes`,
      unit: 'cores',
      better: 'less',
      goal: { ratio: 0.3 },
    },
    {
      row: 'P7',
      key: `${prefix}.idleMemory`,
      label: `${what}: idle memory of a node`,
      unit: 'MB',
      better: 'less',
      goal: { ratio: 0.4 },
    },
    ...usageFigures({ row: 'P7', prefix, what: `${what}, 20 MB/s`, memoryGoal: { ratio: 0.4 }, loopGoal: { value: 50 } }),
  ]),
  async run(context) {
    await manyTopics(context);
    await oneTopic(context);
  },
};

/** Three brokers and the client saturate two cores at this rate. With one broker, the latency shows the journal's limit. */
export const manyPartitionsOnOneBroker: Workload = {
  name: 'many-partitions-one-broker',
  title: '1,000 partitions on one broker, with 1 KiB records at 20 MB/s',
  rows: ['P7'],
  sides: shippedSides,
  figures: [
    { row: 'P7', key: 'oneBroker.p50', label: 'one broker: ack p50 at 20 MB/s', unit: 'ms', better: 'less' },
    {
      row: 'P7',
      key: 'oneBroker.p99',
      label: 'one broker: ack p99 at 20 MB/s',
      unit: 'ms',
      better: 'less',
      goal: { value: 100 },
    },
    { row: 'P7', key: 'oneBroker.rate', label: 'one broker: reached', unit: 'records/s', better: 'neither' },
    ...usageFigures({ row: 'P7', prefix: 'oneBroker', what: 'one broker, 20 MB/s' }),
  ],
  async run(context) {
    const cluster = await context.own({ nodes: 1 });
    const topics = await createTopics(context, cluster);
    await cluster.whenQuiet();
    // The warm-up is long enough for the JVM, and for the journal to fill several times.
    await produceToTopics(context, { cluster, topics, prefix: 'oneBroker', warmupSeconds: secondsOf(context) });
    await context.release(cluster);
  },
};

async function manyTopics(context: WorkloadContext): Promise<void> {
  const cluster = await context.own({ nodes: 3 });
  const topics = await createTopics(context, cluster);
  await idle(context, cluster, 'topics');
  await produceToTopics(context, { cluster, topics, prefix: 'topics', warmupSeconds: 3 });
  await context.release(cluster);
}

async function createTopics(context: WorkloadContext, cluster: BenchCluster): Promise<string[]> {
  context.progress('creating 1,000 topics');
  const base = uniqueName('p7');
  const topics = Array.from({ length: partitions }, (_, i) => `${base}-${i}`);
  await cluster.createTopics(topics.map((name) => newTopic(cluster, { name, partitions: 1 })));
  return topics;
}

interface TopicLoad {
  readonly cluster: BenchCluster;
  readonly topics: readonly string[];
  readonly prefix: string;
  readonly warmupSeconds: number;
}

async function produceToTopics(context: WorkloadContext, { cluster, topics, prefix, warmupSeconds }: TopicLoad): Promise<void> {
  context.progress('20 MB/s over 1,000 topics');
  const seconds = secondsOf(context);
  const load = { bootstrap: cluster.bootstrap, topics, recordBytes, recordsPerSecond, seconds, warmupSeconds };
  const { result, usage } = await context.measured(cluster, `P7-${prefix}`, () => producePaced(load));
  context.record(`${prefix}.p50`, result.p50Ms);
  context.record(`${prefix}.p99`, result.p99Ms);
  context.record(`${prefix}.rate`, result.recordsPerSecond);
  recordUsage(context, prefix, { usage, bytes: recordsPerSecond * (seconds + warmupSeconds) * recordBytes });
}

async function oneTopic(context: WorkloadContext): Promise<void> {
  const cluster = await context.own({ nodes: 3 });
  context.progress('creating 1,000 partitions');
  const topic = await freshTopic(cluster, { name: 'p7', partitions });
  await idle(context, cluster, 'partitions');
  const warmupRecords = 3 * recordsPerSecond;
  const records = secondsOf(context) * recordsPerSecond + warmupRecords;
  const load = { topic, records, recordBytes, rate: recordsPerSecond, properties: largeBatches, warmupRecords };
  const { result, usage } = await context.measured(cluster, 'P7-partitions', () => produce(cluster, load, context.progress));
  context.record('partitions.p50', result.p50Ms);
  context.record('partitions.p99', result.p99Ms);
  context.record('partitions.rate', result.recordsPerSecond);
  recordUsage(context, 'partitions', { usage, bytes: records * recordBytes });
  await context.release(cluster);
}

async function idle(context: WorkloadContext, cluster: BenchCluster, prefix: string): Promise<void> {
  context.progress('idle');
  // Partitions appear in the metadata before their replica directories have been created.
  await cluster.whenQuiet();
  const seconds = Math.max(3, Math.round(idleSeconds * Math.min(1, context.scale)));
  const { usage } = await context.measured(cluster, `P7-${prefix}-idle`, () => pause(seconds * 1000));
  context.record(`${prefix}.idleCpu`, usage.cpuSeconds / usage.seconds);
  context.record(`${prefix}.idleMemory`, usage.residentMb);
}

function secondsOf({ scale }: WorkloadContext): number {
  return Math.max(4, Math.round(loadSeconds * Math.min(1, scale)));
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
