/**
 * Waits for a cluster that is unreachable or still starting, as Kafka's producer and consumer do.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessageOf } from '@jackdaw/base';
import { isRetriable, type Cluster } from '@jackdaw/client';
import type { Context } from '../../command.ts';

/** Returns false if no broker has responded before the timeout or Ctrl-C. Warns about each different failure once. */
export async function waitForCluster({ out, signal }: Context, cluster: Cluster, timeoutMs: number): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  let lastProblem = '';
  for (let failures = 0; !signal.aborted; failures++) {
    try {
      await cluster.fetchMetadata([]);
      return true;
    } catch (error) {
      if (!isRetriable(error)) throw error;
      const problem = errorMessageOf(error);
      if (problem !== lastProblem) out.warn(`${problem}; retrying`);
      lastProblem = problem;
    }
    const remainingMs = deadlineMs - performance.now();
    if (remainingMs <= 0) break;
    await sleep(Math.min(cluster.backoffMs(failures), remainingMs));
  }
  return false;
}
