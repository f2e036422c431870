/** Turns a shape of load into a workload of row P26, which reports its latencies and the brokers' CPU use. */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { runFsyncLoop, stallMs } from '../measure/fsync-loop.ts';
import { shippedSides, type MetricSpec, type WarmCluster, type Workload, type WorkloadContext } from '../run/workload.ts';
import { defaultShape, startLoad, type Figures, type Shape } from '../tools/shaped-load.ts';
import { newTopic, uniqueName } from './topics.ts';

/** The shapes write little, so little memory needs to be touched before them. */
export const lightScale = 0.125;
/** Saves a few seconds before each measurement. */
export const shortJoinDelay = 'group.initial.rebalance.delay.ms=500';

export interface ShapedWorkload {
  readonly name: string;
  readonly title: string;
  readonly shape: Shape;
  readonly warmCluster: WarmCluster;
  /** Runs before the load. The function that it returns runs during the measurement, and returns further figures. */
  readonly prepare?: (context: WorkloadContext, cluster: BenchCluster) => Promise<() => Promise<Figures>>;
  readonly extraFigures?: readonly MetricSpec[];
}

interface ShapeFigure extends Pick<MetricSpec, 'key' | 'label' | 'unit' | 'goal'>, Partial<Pick<MetricSpec, 'better'>> {
  /** The goal, as a multiple of Kafka's value. */
  readonly ratio?: number;
}

/** Describes a figure for which, by default, less is better. */
export function shapeFigure(name: string, { key, label, unit, ratio, ...rest }: ShapeFigure): MetricSpec {
  const goal = ratio === undefined ? {} : { goal: { ratio } };
  return { row: 'P26', key: `shape.${name}.${key}`, label: `${name}: ${label}`, unit, better: 'less', ...goal, ...rest };
}

export const fsyncLoopSpecs: readonly ShapeFigure[] = [
  { key: 'fsyncP50', label: 'bare fsync loop, p50', unit: 'ms', better: 'neither' },
  { key: 'fsyncMax', label: 'bare fsync loop, longest', unit: 'ms', better: 'neither' },
  { key: 'fsyncStalled', label: `bare fsync loop, time in fsyncs above ${stallMs} ms`, unit: '%', better: 'neither' },
];

function figuresOf(name: string, shape: Shape, brokers: number): MetricSpec[] {
  const { groups, commit, transactionMs, backlogSeconds } = { ...defaultShape, ...shape };
  const figures: ShapeFigure[] = [
    { key: 'ackP50', label: 'ack p50', unit: 'ms' },
    { key: 'ackP99', label: 'ack p99', unit: 'ms', ratio: 1 },
    { key: 'ackP999', label: 'ack p99.9', unit: 'ms' },
    ...(groups > 0 ? [{ key: 'readP99', label: 'end to end, p99', unit: 'ms', ratio: 1 }] : []),
    ...(commit !== 'auto' || transactionMs > 0 ? [{ key: 'commitP50', label: 'commit p50', unit: 'ms' }] : []),
    ...(backlogSeconds > 0 ? [{ key: 'drain', label: 'time to catch up', unit: 's' }] : []),
    { key: 'cores', label: "brokers' CPU", unit: 'cores', ratio: brokers === 1 ? 1 : 0.7 },
    { key: 'mainThread', label: 'CPU of the busiest main thread', unit: 'cores' },
    { key: 'peak', label: 'peak memory of a broker', unit: 'MB' },
    { key: 'fullCollections', label: 'full collections of a broker', unit: '/min', goal: { value: 1 } },
    { key: 'machineCores', label: "the machine's CPU, with the clients", unit: 'cores', better: 'neither' },
    { key: 'clientPaused', label: "the clients' garbage collections", unit: 'ms', better: 'neither' },
    ...fsyncLoopSpecs,
  ];
  return figures.map((figure) => shapeFigure(name, figure));
}

export async function createTopicsOf(cluster: BenchCluster, shape: Shape): Promise<string[]> {
  const { topics, partitions, topicConfigs: configs } = { ...defaultShape, ...shape };
  const names = Array.from({ length: topics }, () => uniqueName('p26'));
  await cluster.createTopics(names.map((name) => newTopic(cluster, { name, partitions, configs })));
  return names;
}

/** Produces, fetches and commits for a minute, with and without transactions, so that both brokers have compiled that code. */
export async function warmUpWithClients(cluster: BenchCluster, isShort: boolean): Promise<void> {
  const rate = cluster.brokers.length === 1 ? 10_000 : 300;
  const common = { rate, producers: 2, groups: 2, commit: 'sync', warmupSeconds: 0 } as const;
  for (const shape of [
    { ...common, seconds: isShort ? 8 : 45 },
    { ...common, seconds: isShort ? 2 : 15, rate: rate / 2, transactionMs: 20 },
  ]) {
    await startLoad(cluster, await createTopicsOf(cluster, shape), shape).figures;
  }
  await cluster.dropTopics();
}

export function shapedWorkload({ name, title, shape, warmCluster, prepare, extraFigures = [] }: ShapedWorkload): Workload {
  return {
    name,
    title,
    rows: ['P26'],
    sides: shippedSides,
    figures: [...extraFigures, ...figuresOf(name, shape, warmCluster.shape.nodes)],
    isOnWarmCluster: true,
    warmCluster,
    scale: lightScale,
    async run(context) {
      const cluster = await context.shared();
      const disturb = await prepare?.(context, cluster);
      const { seconds, warmupSeconds, backlogSeconds } = { ...defaultShape, ...shape };
      const load = startLoad(cluster, await createTopicsOf(cluster, shape), {
        ...shape,
        seconds: context.scaled(seconds / lightScale, 4),
        warmupSeconds: context.scaled(warmupSeconds / lightScale, 1),
        backlogSeconds: context.scaled(backlogSeconds / lightScale, Math.min(1, backlogSeconds)),
      });
      await load.began;
      const disturbance = disturb?.();
      const measurement = context.measured(cluster, `P26-${name}`, () => load.ended, { sampleMs: 1_000 });
      const [{ usage }, extra, disk] = await Promise.all([measurement, disturbance, runFsyncLoop(load.ended)]);
      const mainThread = usage.mainThreadSeconds === null ? null : usage.mainThreadSeconds / usage.seconds;
      const figures = {
        ...(await load.figures),
        ...extra,
        ...disk,
        cores: usage.cpuSeconds / usage.seconds,
        machineCores: usage.machineSeconds / usage.seconds,
        mainThread,
        peak: usage.peakMb,
        fullCollections: usage.fullCollections === null ? null : (60 * usage.fullCollections) / usage.seconds,
      };
      for (const [key, value] of Object.entries(figures)) if (value !== null) context.record(`shape.${name}.${key}`, value);
    },
  };
}
