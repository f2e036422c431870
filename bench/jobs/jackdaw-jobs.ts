/** `jackdaw/queue` with one broker. The broker and the queue have their default settings, so every write is fsynced. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { Queue, Worker } from '@jackdaw/queue';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import { jackdaw, jackdawProgram } from '../cluster/jackdaw.ts';
import type { BenchJob, JobSystem } from './job-system.ts';

const name = 'jobs';

export async function startJackdawJobs(): Promise<JobSystem & { readonly brokers: string }> {
  const cluster = await BenchCluster.start(jackdaw, { nodes: 1, hasProbe: false });
  const brokers = cluster.bootstrap;
  await promisify(execFile)(process.execPath, [jackdawProgram, 'queue', 'create', name, '-b', brokers]);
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
