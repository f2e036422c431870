/** Keeps long jobs running through a rolling restart and the return of the preferred leaders. Each must run exactly once. */
import { electLeaders } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { Worker, type Job } from '@jackdaw/queue';
import type { FaultCluster } from '../cluster.ts';
import { createQueue, hasNoLag, timeoutMs, waitForRecovery } from './queue-support.ts';

const name = 'reports';
const jobCount = 24;

export async function runRestarts(cluster: FaultCluster): Promise<string[]> {
  const queue = await createQueue<number>(cluster, name);
  const problems: string[] = [];
  const started = new Set<number>();
  let step = 'before the restarts';
  let finish = (): void => undefined;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const run = async ({ data, signal }: Job<number>): Promise<void> => {
    if (started.has(data)) problems.push(`long job ${data} started again ${step}`);
    started.add(data);
    signal.addEventListener('abort', () => problems.push(`long job ${data} lost its lock ${step}`));
    await finished;
  };
  // The workers keep free slots, so a job that a new leader delivers again starts at once.
  const workers = [1, 2].map(
    () => new Worker(name, run, { brokers: cluster.bootstrap, concurrency: 2 * jobCount, onError: () => {} }),
  );
  await Promise.all(Array.from({ length: jobCount }, (_, job) => queue.add(job, { key: String(job) })));
  await retryUntil('all long jobs are running', () => started.size === jobCount, { timeoutMs });
  for (const nodeId of cluster.nodeIds) {
    step = `in the restart of broker ${nodeId}`;
    await cluster.terminate(nodeId);
    cluster.start(nodeId);
    await waitForRecovery(cluster, name);
  }
  step = 'when the preferred leaders returned';
  await electLeaders(await cluster.client(), 'preferred', null);
  await waitForRecovery(cluster, name);
  finish();
  await retryUntil('the long jobs are complete', () => hasNoLag(cluster, name), { timeoutMs });
  await Promise.all([queue, ...workers].map((client) => client.close()));
  const leaderChanges = (await cluster.partitions(name)).reduce((sum, { leaderEpoch }) => sum + leaderEpoch, 0);
  console.log(`${jobCount} long jobs through ${cluster.nodeIds.length} restarts and ${leaderChanges} leader changes`);
  return problems;
}
