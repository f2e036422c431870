/** Freezes each broker in turn with SIGSTOP. A worker must keep starting the jobs of the partitions that other brokers lead. */
import { setTimeout as sleep } from 'node:timers/promises';
import { electLeaders, partitionForKey } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { Worker, type Job } from '@jackdaw/queue';
import type { FaultCluster } from '../cluster.ts';
import { createQueue, partitionCount, timeoutMs, waitForRecovery } from './queue-support.ts';

const name = 'thumbnails';
/** At 20 jobs a second, the backlog outlasts the phase. */
const [jobCount, concurrency, jobMs] = [6_000, 4, 200];
const frozenMs = 8_000;
/** Far less than the seconds that it takes to replace a frozen leader. */
const maxGapMs = 2_000;

export async function runFreezes(cluster: FaultCluster): Promise<string[]> {
  const queue = await createQueue<number>(cluster, name);
  await Promise.all(Array.from({ length: jobCount }, (_, job) => queue.add(job, { key: String(job) })));
  await queue.close();
  let starts: { readonly atMs: number; readonly partition: number }[] = [];
  const run = async ({ data }: Job<number>): Promise<void> => {
    starts.push({ atMs: performance.now(), partition: partitionForKey(Buffer.from(String(data)), partitionCount) });
    await sleep(jobMs);
  };
  const worker = new Worker(name, run, { brokers: cluster.bootstrap, concurrency, onError: () => {} });
  const problems: string[] = [];
  for (const nodeId of cluster.nodeIds) {
    await electLeaders(await cluster.client(), 'preferred', null);
    starts = [];
    const isEverywhere = (): boolean => new Set(starts.map(({ partition }) => partition)).size === partitionCount;
    await retryUntil('jobs of every partition run', isEverywhere, { timeoutMs });
    await waitForRecovery(cluster, name);
    const own = (await cluster.partitions(name)).filter(({ leaderId }) => leaderId === nodeId).map(({ partition }) => partition);
    starts = [];
    const fromMs = performance.now();
    cluster.pause(nodeId);
    await sleep(frozenMs);
    const times = [
      fromMs,
      ...starts.filter(({ partition }) => !own.includes(partition)).map(({ atMs }) => atMs),
      performance.now(),
    ];
    cluster.resume(nodeId);
    const gapMs = Math.round(Math.max(...times.map((atMs, i) => atMs - (times[i - 1] ?? atMs))));
    console.log(`broker ${nodeId} frozen, leading ${own.length} partitions: the others' jobs paused for at most ${gapMs} ms`);
    if (gapMs > maxGapMs) problems.push(`frozen broker ${nodeId} stopped the jobs of other leaders for ${gapMs} ms`);
    await waitForRecovery(cluster, name);
  }
  await worker.close();
  return problems;
}
