/**
 * Defines a workload, which runs once per side in each round, and the metrics that it produces. A workload can supply several
 * rows of the results table; for example, P1 and P2 come from the same one.
 */
import type { BenchCluster, ClusterShape } from '../cluster/bench-cluster.ts';
import type { Side, SideId } from '../cluster/side.ts';
import type { Usage, WindowOptions } from '../measure/window.ts';

export type RowId =
  | 'P1'
  | 'P2'
  | 'P3'
  | 'P4'
  | 'P5'
  | 'P6'
  | 'P7'
  | 'P8'
  | 'P9'
  | 'P10'
  | 'P11'
  | 'P12'
  | 'P13'
  | 'P14'
  | 'P15'
  | 'P16'
  | 'P17'
  | 'P18'
  | 'P19'
  | 'P20'
  | 'P21'
  | 'P22'
  | 'P23'
  | 'P24'
  | 'P25'
  | 'P26'
  | 'P27'
  | 'load'
  | 'cores'
  | 'console';

/** A metric's target: a multiple of the baseline's median, an absolute value, or both. */
export interface Goal {
  readonly ratio?: number;
  /** Overrides `ratio` when both sides are equally durable: Jackdaw in page-cache mode, or Kafka with fsync. */
  readonly pageCacheRatio?: number;
  readonly value?: number;
}

export interface MetricSpec {
  readonly row: RowId;
  /** The metric's key in the JSON results. Unique across all workloads. */
  readonly key: string;
  readonly label: string;
  readonly unit: string;
  /** Whether higher or lower values are better. `neither` marks an informational metric. */
  readonly better: 'more' | 'less' | 'neither';
  readonly goal?: Goal;
}

export interface WarmCluster {
  readonly shape: ClusterShape;
  /** `isShort` is true if the run does not need a comparison with a warmed-up JVM. */
  warmUp(cluster: BenchCluster, isShort: boolean): Promise<void>;
}

export interface Workload {
  readonly name: string;
  /** A one-line description of the workload. */
  readonly title: string;
  readonly rows: readonly RowId[];
  /** The sides on which this workload is meaningful, including Kafka if it supports the workload. */
  readonly sides: readonly SideId[];
  readonly figures: readonly MetricSpec[];
  /** Whether the workload runs on the shared warm cluster. By default it starts dedicated clusters. */
  readonly isOnWarmCluster?: boolean;
  /** Replaces the usual warm cluster of three brokers. Workloads with the same object share a cluster. */
  readonly warmCluster?: WarmCluster;
  /** Multiplies the run's scale for this workload. Defaults to 1. */
  readonly scale?: number;
  /** Leaves a workload on a warm cluster out of the later rounds. */
  readonly maxRounds?: number;
  /** Returns the reason why this machine cannot run the workload, if there is one. */
  readonly whyNot?: () => string | undefined;
  run(context: WorkloadContext): Promise<void>;
}

export interface WorkloadContext {
  readonly side: Side;
  /** Scales the amount of work (records, cycles), but not its shape (partitions, connections). */
  readonly scale: number;
  /** Returns the warmed-up cluster that steady-state workloads share. */
  shared(): Promise<BenchCluster>;
  /** Starts a dedicated cluster, which is closed when the workload ends. No other cluster runs at the same time. */
  own(shape: ClusterShape): Promise<BenchCluster>;
  /** Closes a dedicated cluster before the workload ends. */
  release(cluster: BenchCluster): Promise<void>;
  /** Runs `work` while measuring the brokers' resource usage, and takes profiles if they are enabled. */
  measured<T>(
    cluster: BenchCluster,
    name: string,
    work: () => Promise<T>,
    options?: Pick<WindowOptions, 'sampleMs'>,
  ): Promise<{ result: T; usage: Usage }>;
  /** Records a value of a metric. If a round records several values for one key, their median is reported. */
  record(key: string, value: number): void;
  readonly progress: (text: string) => void;
  /** Returns `count` multiplied by the scale, with a lower bound. */
  scaled(count: number, min?: number): number;
}

export const bytesPerGb = 1e9;
/**
 * Whether a workload runs on a side. Another release runs whatever default Jackdaw runs. Kafka with fsync runs the
 * durability-sensitive workloads, which are those that list page-cache mode.
 */
export function isMeasuredOn({ sides }: Pick<Workload, 'sides'>, { id }: Pick<Side, 'id'>): boolean {
  if (id === 'kafka-fsync') return sides.includes('page-cache');
  return sides.includes(id === 'release' ? 'jackdaw' : id);
}

/** Reverses the order in every second round (A B, B A), so that a drift in the machine's speed favors no side. */
export function inTurnOrder<T>(sides: readonly T[], round: number): readonly T[] {
  return round % 2 === 1 ? sides : sides.toReversed();
}

export const everySide: readonly SideId[] = ['jackdaw', 'page-cache', 'kafka'];
/** The sides for workloads that do not depend on the durability mode: Jackdaw and Kafka, both with default settings. */
export const shippedSides: readonly SideId[] = ['jackdaw', 'kafka'];
