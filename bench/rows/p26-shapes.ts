/**
 * P26: steady workloads in the shapes that applications have, from Java clients. Most use one broker, because three JVMs can
 * saturate a small machine at a few hundred records per second, and a Kafka that is short of CPU is not a fair peer.
 */
import { fileURLToPath } from 'node:url';
import { whyNoLibraries } from '../../test/faults/preload/compile.ts';
import type { BenchCluster, ClusterShape } from '../cluster/bench-cluster.ts';
import { volumes } from '../cluster/network-volume.ts';
import { shippedSides, type MetricSpec, type Workload, type WorkloadContext } from '../run/workload.ts';
import { runTool } from '../tools/java-tool.ts';
import { newTopic, uniqueName } from './topics.ts';

const source = fileURLToPath(new URL('../../../bench/tools/ShapedLoad.java', import.meta.url));

const defaults = {
  topics: 1,
  /** How many of the topics receive records. */
  writtenTopics: Infinity,
  partitions: 12,
  producers: 1,
  /** Records per second, from all producers together. */
  rate: 1_000,
  recordBytes: 1_024,
  /** The number of distinct keys. With 0, records have none. */
  keys: 1_000_000,
  /** The consumer groups of each topic. */
  groups: 1,
  members: 1,
  /** Whether each group subscribes to all topics. */
  isWide: false,
  /** `sync` and `async` commit after every poll that returned records. */
  commit: 'auto' as 'auto' | 'sync' | 'async',
  /** If positive, each producer commits a transaction at this interval. */
  transactionMs: 0,
  /** If positive, the first group starts from the beginning of the topic this long after the warm-up. */
  backlogSeconds: 0,
  warmupSeconds: 15,
  seconds: 20,
  topicConfigs: {} as Readonly<Record<string, string>>,
  producerConfigs: {} as Readonly<Record<string, string>>,
};

type Shape = Partial<typeof defaults>;
type Shapes = Readonly<Record<string, Shape>>;

const largeBatches = { 'batch.size': '131072' };
const quietReader = { partitions: 5, groups: 2, rate: 200, recordBytes: 200, producerConfigs: { 'linger.ms': '0' } };
const services = { topics: 30, partitions: 6, producers: 10, rate: 300, recordBytes: 400, commit: 'sync' } as const;

const common: Shapes = {
  plain: { rate: 3_000, producers: 2 },
  services,
  'fan-out': { rate: 2_000, groups: 15 },
  'many-clients': { partitions: 288, producers: 50, members: 50 },
  'narrow-reader': quietReader,
  'wide-reader': { ...quietReader, topics: 200, writtenTopics: 1, isWide: true },
  transactions: { partitions: 48, producers: 8, transactionMs: 100 },
  large: { partitions: 6, recordBytes: 900_000, rate: 20, keys: 0 },
  backlog: { rate: 8_000, keys: 0, groups: 2, backlogSeconds: 20, warmupSeconds: 30, seconds: 45, producerConfigs: largeBatches },
};

const changelog: Shape = {
  partitions: 6,
  rate: 25_000,
  recordBytes: 200,
  keys: 100_000,
  groups: 0,
  warmupSeconds: 20,
  seconds: 100,
  topicConfigs: { 'cleanup.policy': 'compact', 'segment.bytes': '8388608' },
  producerConfigs: { ...largeBatches, 'linger.ms': '50', 'compression.type': 'lz4' },
};

/** It outlasts the default interval between retention checks, which then delete more than two gigabytes. */
const retention: Shape = {
  partitions: 48,
  rate: 8_000,
  keys: 0,
  warmupSeconds: 20,
  seconds: 330,
  topicConfigs: { 'segment.bytes': '2097152', 'retention.bytes': '4194304' },
  producerConfigs: largeBatches,
};

const byPartitionCount: Shapes = Object.fromEntries(
  [1, 16, 100].map((partitions) => [`partitions-${partitions}`, { partitions, rate: 10_000, keys: 0 }]),
);

/** Exercises producing, fetching and committing before anything is measured, so that both brokers have compiled that code. */
const warmUpShape: Shape = { rate: 10_000, producers: 2, groups: 2, commit: 'sync', warmupSeconds: 0, seconds: 45 };

function figuresOf(name: string, shape: Shape): MetricSpec[] {
  const { groups, commit, transactionMs, backlogSeconds } = { ...defaults, ...shape };
  const figure = (key: string, label: string, unit: string, ratio?: number): MetricSpec => ({
    row: 'P26',
    key: `shape.${name}.${key}`,
    label: `${name}: ${label}`,
    unit,
    better: 'less',
    ...(ratio === undefined ? {} : { goal: { ratio } }),
  });
  return [
    figure('ackP50', 'ack p50', 'ms'),
    figure('ackP99', 'ack p99', 'ms', 1),
    ...(groups > 0 ? [figure('readP99', 'end to end, p99', 'ms', 1)] : []),
    ...(commit !== 'auto' || transactionMs > 0 ? [figure('commitP50', 'commit p50', 'ms')] : []),
    ...(backlogSeconds > 0 ? [figure('drain', 'time to catch up', 's')] : []),
    figure('cores', "brokers' CPU", 'cores', 0.7),
    figure('mainThread', 'CPU of the busiest main thread', 'cores'),
  ];
}

/** Runs the shape on new topics, and returns its figures by key. */
async function runShape(context: WorkloadContext, cluster: BenchCluster, name: string, shape: Shape): Promise<Figures> {
  context.progress(name);
  const { topics, partitions, topicConfigs: configs, producerConfigs, ...load } = { ...defaults, ...shape };
  const names = Array.from({ length: topics }, () => uniqueName('p26'));
  await cluster.createTopics(names.map((topic) => newTopic(cluster, { name: topic, partitions, configs })));
  const options = {
    ...load,
    writtenTopics: Math.min(topics, load.writtenTopics),
    seconds: context.scaled(load.seconds, 4),
    warmupSeconds: context.scaled(load.warmupSeconds, 1),
    backlogSeconds: context.scaled(load.backlogSeconds, Math.min(1, load.backlogSeconds)),
    ...Object.fromEntries(Object.entries(producerConfigs).map(([key, value]) => [`producer.${key}`, value])),
  };
  const onLine = new Map<string, () => void>();
  const whenPrinted = (line: string): Promise<void> => new Promise((resolve) => onLine.set(line, resolve));
  const [began, ended] = [whenPrinted('measuring'), whenPrinted('measured')];
  const output = runTool({
    className: source,
    args: [cluster.bootstrap, names.join(), ...Object.entries(options).map((option) => option.join('='))],
    timeoutMs: 600_000 + options.seconds * 1_000,
    onLine: (line) => onLine.get(line)?.(),
  });
  await Promise.race([began, output]);
  const { usage } = await context.measured(cluster, `P26-${name}`, () => Promise.race([ended, output]));
  const printed = JSON.parse((await output).split('\n').at(-1) ?? '') as Figures;
  await cluster.dropTopics();
  const mainThread = usage.mainThreadSeconds === null ? null : usage.mainThreadSeconds / usage.seconds;
  return { ...printed, cores: usage.cpuSeconds / usage.seconds, mainThread };
}

/** A figure is null if it does not apply to the shape or to the broker. */
type Figures = Readonly<Record<string, number | null>>;

function workload(name: string, title: string, shapes: Shapes, clusterShape: ClusterShape = { nodes: 1 }): Workload {
  return {
    name,
    title,
    rows: ['P26'],
    sides: shippedSides,
    ...(clusterShape.volume === undefined ? {} : { whyNot: whyNoLibraries }),
    figures: Object.entries(shapes).flatMap(([shapeName, shape]) => figuresOf(shapeName, shape)),
    async run(context) {
      const cluster = await context.own({ ...clusterShape, settings: ['log.segment.delete.delay.ms=1000'] });
      await runShape(context, cluster, 'warm-up', cluster.brokers.length === 1 ? warmUpShape : { ...warmUpShape, rate: 300 });
      for (const [shapeName, shape] of Object.entries(shapes)) {
        for (const [key, value] of Object.entries(await runShape(context, cluster, shapeName, shape))) {
          if (value !== null) context.record(`shape.${shapeName}.${key}`, value);
        }
      }
    },
  };
}

export const shapes: readonly Workload[] = [
  workload('shapes', 'nine common shapes of producers and consumer groups, on one broker', common),
  workload('partition-counts', '10 MB/s into 1, 16 and 100 partitions, on one broker', byPartitionCount),
  workload('changelog', 'a compacted topic that receives 25,000 records/s, on one broker', { changelog }),
  workload('retention', '8 MB/s while retention deletes gigabytes, on one broker', { retention }),
  workload(
    'async-commits',
    'a consumer that commits asynchronously after every poll, on three brokers with small volumes',
    { 'async-commits': { rate: 300, commit: 'async', seconds: 45, producerConfigs: { 'linger.ms': '1' } } },
    { nodes: 3, volume: volumes.small },
  ),
];
