/** `jackdaw/queue` with one broker. The broker and the queue have their default settings, so every write is fsynced. */
import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type * as QueueLibrary from '@jackdaw/queue';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import { jackdawBaseline, ownCheckout, programOf } from '../cluster/jackdaw.ts';
import type { BenchJob, JobSystem } from './job-system.ts';

const name = 'jobs';

/** Uses the broker and the bundled library of a built checkout. */
export async function startJackdawJobs(checkout = ownCheckout): Promise<JobSystem & { readonly brokers: string }> {
  const { Queue, Worker } = createRequire(join(checkout, 'package.json'))('jackdaw/queue') as typeof QueueLibrary;
  const cluster = await BenchCluster.start(jackdawBaseline(checkout, []), { nodes: 1, hasProbe: false });
  const brokers = cluster.bootstrap;
  await promisify(execFile)(process.execPath, [programOf(checkout), 'queue', 'create', name, '-b', brokers]);
  const queue = new Queue<BenchJob>(name, { brokers });
  return {
    title: 'Jackdaw',
    brokers,
    pid: cluster.pids[0] ?? -1,
    queue: {
      add: (job) => queue.add(job),
      addAll: (jobs) => Promise.all(jobs.map((job) => queue.add(job))),
      work(concurrency, handler) {
        const worker = new Worker<BenchJob>(name, ({ data }) => handler(data), { brokers, concurrency });
        return () => worker.close();
      },
    },
    async stop() {
      await queue.close();
      await cluster.close();
    },
  };
}
