/**
 * Runs the steady-state workloads. Each side has one cluster that is warmed up once and stays up for all rounds, and the sides
 * take turns at each workload. An idle cluster with few partitions has a negligible effect on the one being measured.
 */
import { spawn } from 'node:child_process';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import type { Side, SideId } from '../cluster/side.ts';
import { touchFreeMemory } from '../measure/touch-memory.ts';
import type { WarmUp } from '../report/bench-record.ts';
import { messageOf } from './bench-error.ts';
import type { Progress } from './progress.ts';
import { contextOf, settingsFor, type TurnSettings } from './turn.ts';
import { fullWarmUp, warmUp, type WarmUpPlan } from './warm-up.ts';
import { inTurnOrder, isMeasuredOn, type Workload } from './workload.ts';

export interface WarmRoundsOptions extends TurnSettings {
  readonly sides: readonly Side[];
  readonly works: readonly Workload[];
  readonly rounds: number;
  readonly plan: WarmUpPlan;
  readonly progress: Progress;
  readonly record: (key: string, at: { readonly side: SideId; readonly round: number; readonly value: number }) => void;
  readonly onWarm: (side: SideId, result: WarmUp) => void;
  readonly onFailure: (work: Workload, at: { readonly side: Side; readonly round: number; readonly message: string }) => void;
  /** Called after each workload on each side, even if it failed. */
  readonly onWorkDone: () => void;
  /** Called before each round, to sample the machine's background load. */
  readonly beforeRound: () => Promise<void>;
}

/** Kafka removes a deleted topic's files after this broker setting, one minute by default, whatever the topic's config says. */
const promptDeletion = ['log.segment.delete.delay.ms=1000'];

export async function runWarmRounds(options: WarmRoundsOptions): Promise<void> {
  const { sides, works, rounds, progress } = options;
  const clusters = new WarmClusters(options);
  try {
    for (const side of sides) if (works.some((work) => isMeasuredOn(work, side))) await clusters.of(side);
    for (let round = 1; round <= rounds; round++) {
      await options.beforeRound();
      for (const work of works.filter(({ maxRounds = rounds }) => round <= maxRounds)) {
        for (const side of inTurnOrder(sides, round).filter((side) => isMeasuredOn(work, side))) {
          progress.head(`round ${round} of ${rounds}, ${work.name}: ${side.title}`);
          await runOne(options, clusters, { side, work, round });
          options.onWorkDone();
        }
      }
    }
  } finally {
    await clusters.close();
  }
}

async function runOne(
  options: WarmRoundsOptions,
  clusters: WarmClusters,
  { side, work, round }: { side: Side; work: Workload; round: number },
): Promise<void> {
  const { progress, record, onFailure } = options;
  try {
    const cluster = await clusters.of(side);
    progress.detail('touching the free memory');
    const settings = settingsFor(work, options);
    await touchFreeMemory(settings.scale);
    const context = contextOf(settings, {
      side,
      progress,
      shared: () => Promise.resolve(cluster),
      own: () => Promise.reject(new Error('no cluster of its own')),
      record: (key, value) => record(key, { side: side.id, round, value }),
    });
    await work.run(context);
    await cluster.dropTopics();
    await flushed();
  } catch (error) {
    onFailure(work, { side, round, message: messageOf(error) });
    await clusters.drop(side);
  }
}

/** Flushes the page cache, so that one side's dirty pages are not written while another side is measured. */
function flushed(): Promise<void> {
  return new Promise((resolve) => {
    const child = spawn('sync', { stdio: 'ignore' });
    child.on('exit', () => resolve()).on('error', () => resolve());
  });
}

/** Keeps one warm cluster per side. After a failure, a replacement is started and warmed up in the same way. */
class WarmClusters {
  readonly #options: WarmRoundsOptions;
  readonly #running = new Map<SideId, BenchCluster>();

  constructor(options: WarmRoundsOptions) {
    this.#options = options;
  }

  async of(side: Side): Promise<BenchCluster> {
    const running = this.#running.get(side.id);
    if (running !== undefined) return running;
    const { progress, works, profileDirectory, onWarm } = this.#options;
    const hasReaders = works.some((work) => isMeasuredOn(work, side) && work.rows.some((row) => row === 'P5' || row === 'P20'));
    const plan = hasReaders ? this.#options.plan : { ...this.#options.plan, maxReads: 0 };
    const custom = works[0]?.warmCluster;
    const shape = custom?.shape ?? { nodes: 3 };
    progress.head(`${side.title}: starting and warming up`);
    const cluster = await BenchCluster.start(side, {
      ...shape,
      settings: [...promptDeletion, ...(shape.settings ?? [])],
      isProfiled: profileDirectory !== undefined,
    });
    this.#running.set(side.id, cluster);
    if (custom === undefined) onWarm(side.id, await warmUp(cluster, plan, (text) => progress.detail(text)));
    else await custom.warmUp(cluster, this.#options.plan !== fullWarmUp);
    await flushed();
    return cluster;
  }

  async drop(side: Side): Promise<void> {
    const cluster = this.#running.get(side.id);
    this.#running.delete(side.id);
    await cluster?.close();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.values()].map((cluster) => cluster.close()));
  }
}
