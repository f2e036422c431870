/**
 * Runs one side's turn in a round, for workloads that need dedicated clusters because they measure startup, crashes or idle
 * usage. At most one cluster runs at a time, so that clusters cannot affect each other's measurements.
 */
import { mkdirSync } from 'node:fs';
import { BenchCluster, type ClusterShape } from '../cluster/bench-cluster.ts';
import type { Side } from '../cluster/side.ts';
import { touchFreeMemory } from '../measure/touch-memory.ts';
import { measured } from '../measure/window.ts';
import { messageOf } from './bench-error.ts';
import type { Progress } from './progress.ts';
import { isMeasuredOn, type Workload, type WorkloadContext } from './workload.ts';

export interface TurnSettings {
  readonly scale: number;
  /** The directory for profiles, or undefined to disable profiling. */
  readonly profileDirectory: string | undefined;
}

export interface TurnOptions extends TurnSettings {
  readonly side: Side;
  readonly works: readonly Workload[];
  /** The prefix for progress messages, such as "round 1 of 3, Kafka". */
  readonly title: string;
  readonly progress: Progress;
  readonly record: (key: string, value: number) => void;
  readonly onFailure: (work: Workload, message: string) => void;
  /** Called after each workload, even if it failed. */
  readonly onWorkDone: () => void;
}

export async function runTurn(options: TurnOptions): Promise<void> {
  const { side, progress, record } = options;
  for (const work of options.works.filter((one) => isMeasuredOn(one, side))) {
    progress.head(`${options.title}: ${work.name}`);
    progress.detail('touching the free memory');
    await touchFreeMemory(work.scale);
    const own = new Set<BenchCluster>();
    const release = async (cluster: BenchCluster): Promise<void> => {
      own.delete(cluster);
      await cluster.close();
    };
    const start = async (shape: ClusterShape): Promise<BenchCluster> => {
      for (const cluster of own) await release(cluster);
      const cluster = await BenchCluster.start(side, { ...shape, isProfiled: options.profileDirectory !== undefined });
      own.add(cluster);
      return cluster;
    };
    const shared = (): Promise<never> => Promise.reject(new Error('this work has clusters of its own'));
    try {
      await work.run(contextOf(settingsFor(work, options), { side, progress, record, shared, own: start, release }));
    } catch (error) {
      options.onFailure(work, messageOf(error));
    }
    for (const cluster of own) await release(cluster);
    options.onWorkDone();
  }
}

export function settingsFor(work: Workload, { scale, profileDirectory }: TurnSettings): TurnSettings {
  return { scale: scale * (work.scale ?? 1), profileDirectory };
}

export interface ContextParts extends Pick<WorkloadContext, 'side' | 'record' | 'shared' | 'own'> {
  readonly progress: Progress;
  readonly release?: WorkloadContext['release'];
}

export function contextOf({ scale, profileDirectory }: TurnSettings, parts: ContextParts): WorkloadContext {
  const { side, record, shared, own, progress } = parts;
  return {
    side,
    scale,
    record,
    shared,
    own,
    release: parts.release ?? ((cluster) => cluster.close()),
    measured: (cluster, name, work, options = {}) => {
      if (profileDirectory === undefined) return measured(cluster, options, work);
      mkdirSync(profileDirectory, { recursive: true });
      return measured(cluster, { profile: { directory: profileDirectory, name } }, work);
    },
    progress: (text) => progress.detail(text),
    scaled: (count, least = 1) => Math.max(least, Math.round(count * scale)),
  };
}
