/**
 * Warms up a cluster until its CPU time per GB stops falling. JIT compilation in a JVM takes many gigabytes, and production
 * brokers run for weeks, so both sides follow the same rule before they are compared.
 */
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { cpuSeconds } from '../measure/proc.ts';
import type { WarmUp } from '../report/bench-record.ts';
import { median } from '../report/statistics.ts';
import { largeBatches } from '../rows/p01-p02-produce-1kib.ts';
import { freshTopic } from '../rows/topics.ts';
import { consume, produce } from '../tools/kafka-tools.ts';
import { PrebuiltProducers, recordsPerFullBatch, type PrebuiltLoad } from '../tools/prebuilt-producers.ts';
import { bytesPerGb } from './workload.ts';

export interface WarmUpPlan {
  /** Batches of one record, which are sent first. The JVM compiles a method after a number of calls, not of bytes. */
  readonly singleRecords: number;
  /** The records that Kafka's tools then write and read, so that the compiled code also fits their requests. */
  readonly perfRecords: number;
  /** The records of each run. They come from the cheap client, which gives the brokers the same work in less time. */
  readonly runRecords: number;
  /** A cluster that has not levelled off after this many runs is measured anyway, and flagged in the report. */
  readonly maxRuns: number;
  /** The same limit for consuming the last run's records. */
  readonly maxReads: number;
}

export const fullWarmUp: WarmUpPlan = {
  singleRecords: 100_000,
  perfRecords: 1_000_000,
  runRecords: 1_000_000,
  maxRuns: 30,
  maxReads: 20,
};
/** A minimal warm-up for quick checks against earlier Jackdaw results. It is too short for a comparison with Kafka. */
export const shortWarmUp: WarmUpPlan = { singleRecords: 0, perfRecords: 0, runRecords: 22_500, maxRuns: 2, maxReads: 0 };

const recordBytes = 1024;
const singleRecordBytes = 100;
const recordsPerBatch = recordsPerFullBatch(recordBytes);
const windowRuns = 3;
const maxFall = 0.05;
const maxRise = 0.15;

/** A warm-up of a fixed size, for comparing two builds of Jackdaw. V8 compiles hot code much sooner than the JVM. */
export function fixedWarmUp(gigabytes: number): WarmUpPlan {
  const runRecords = Math.ceil((gigabytes * bytesPerGb) / recordBytes / windowRuns);
  return { ...shortWarmUp, runRecords, maxRuns: windowRuns, maxReads: 2 };
}

/**
 * Whether the cost of a run has stopped falling. The last nine runs form three windows, whose medians ignore single outliers.
 * Neither later window may be over 5% cheaper than the first. Nor may it be over 15% dearer: then the machine has slowed down,
 * which could hide a fall.
 */
export function hasLevelledOff(costs: readonly number[]): boolean {
  if (costs.length < 3 * windowRuns) return false;
  const medianFrom = (start: number): number => median(costs.slice(start).slice(0, windowRuns));
  const first = medianFrom(-3 * windowRuns);
  const later = [medianFrom(-2 * windowRuns), medianFrom(-windowRuns)];
  return later.every((cost) => cost >= first * (1 - maxFall) && cost <= first * (1 + maxRise));
}

/** Repeats a run until its cost has levelled off, or `maxRuns` times. Returns the cost of each run. */
export async function repeatUntilLevel(maxRuns: number, run: (number: number) => Promise<number>): Promise<number[]> {
  const costs: number[] = [];
  while (costs.length < maxRuns && !hasLevelledOff(costs)) costs.push(await run(costs.length + 1));
  return costs;
}

export async function warmUp(cluster: BenchCluster, plan: WarmUpPlan, progress: (text: string) => void): Promise<WarmUp> {
  const { singleRecords, perfRecords, runRecords } = plan;
  let topic = '';
  const replaceTopic = async (): Promise<void> => {
    await cluster.dropTopics();
    topic = await freshTopic(cluster, { name: 'warm', partitions: 6 });
  };
  if (singleRecords > 0) {
    progress('warming up with single records');
    await replaceTopic();
    await sendCheaply(cluster, { topic, recordBytes: singleRecordBytes, recordsPerBatch: 1 }, singleRecords);
  }
  if (perfRecords > 0) {
    progress('warming up with producer-perf');
    await replaceTopic();
    const load = { topic, records: perfRecords, recordBytes, properties: largeBatches };
    await produce(cluster, load, progress);
    await consume(cluster, load);
  }
  const costOf = async (title: string, run: () => Promise<unknown>): Promise<number> => {
    const before = totalCpuSeconds(cluster);
    await run();
    const cost = (totalCpuSeconds(cluster) - before) / ((runRecords * recordBytes) / bytesPerGb);
    progress(`warming up, ${title}: ${cost.toFixed(2)} CPU-seconds per GB`);
    return Math.round(cost * 100) / 100;
  };
  const writes = await repeatUntilLevel(plan.maxRuns, async (number) => {
    await replaceTopic();
    return await costOf(`run ${number}`, () => sendCheaply(cluster, { topic, recordBytes, recordsPerBatch }, runRecords));
  });
  const reads = await repeatUntilLevel(plan.maxReads, (number) =>
    costOf(`read ${number}`, () => consume(cluster, { topic, records: runRecords })),
  );
  await cluster.dropTopics();
  return {
    gigabytes: (singleRecords * singleRecordBytes + (perfRecords + writes.length * runRecords) * recordBytes) / bytesPerGb,
    cpuSecondsPerGb: { produce: writes, consume: reads },
    isSteady: hasLevelledOff(writes) && (reads.length === 0 || hasLevelledOff(reads)),
  };
}

function totalCpuSeconds({ pids }: BenchCluster): number {
  const { user, system } = cpuSeconds(pids);
  return user + system;
}

async function sendCheaply(cluster: BenchCluster, load: PrebuiltLoad, records: number): Promise<void> {
  await PrebuiltProducers.run(await cluster.admin(), load, (producers) => producers.send(records));
}
