/**
 * Observations that rows make during and after a fault: partition leaders, fenced brokers and throughput.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { steadyLoad, type FaultRun } from '../fault-run.ts';

/** Returns a line with the leader and leader epoch of each partition of the workload's topic. */
export async function leaders({ cluster, topic }: FaultRun): Promise<readonly string[]> {
  const partitions = await cluster.partitions(topic);
  return [...partitions]
    .sort((a, b) => a.partition - b.partition)
    .map(({ partition, leaderId, leaderEpoch }) => `${partition}: ${leaderId} in epoch ${leaderEpoch}`);
}

/** Polls the metadata until `untilMs` on the monotonic clock, and returns the most brokers that were missing at once. */
export async function watchFenced({ cluster }: FaultRun, untilMs: number): Promise<number> {
  let fenced = 0;
  while (performance.now() < untilMs) {
    const { brokers } = await (await cluster.client()).fetchMetadata([]);
    fenced = Math.max(fenced, cluster.nodeIds.length - brokers.length);
    await sleep(100);
  }
  return fenced;
}

/** Measures the acknowledged records per second over the next `durationMs`. */
export async function rate({ recorder }: FaultRun, durationMs: number): Promise<number> {
  const [before, beganMs] = [recorder.acknowledged, performance.now()];
  await sleep(durationMs);
  return Math.round(((recorder.acknowledged - before) * 1_000) / (performance.now() - beganMs));
}

/** Returns the milliseconds until every partition accepts writes while the fault is active. Throws after `withinMs`. */
export async function timeToProgress(run: FaultRun, withinMs: number): Promise<number> {
  const beganMs = performance.now();
  await steadyLoad(run, withinMs);
  return performance.now() - beganMs;
}
