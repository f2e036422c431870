/** Runs jobs through `jackdaw/queue`. Some are delayed, and some fail at their first attempt. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, Worker, type Job } from '@jackdaw/queue';
import type { FaultCluster } from '../../faults/cluster.ts';
import { runJackdaw } from '../brokers.ts';
import { JobChecker, type JobData } from '../checkers.ts';
import { stepMs, type Workload } from './workload.ts';

const name = 'jobs';
const jobsPerStep = 10;
const delayMs = 500;

export class JobWorkload implements Workload {
  readonly #checker = new JobChecker();
  readonly progress = [this.#checker];
  readonly #brokers: readonly string[];
  #retries = 0;

  constructor(brokers: readonly string[]) {
    this.#brokers = brokers;
  }

  async create(cluster: FaultCluster): Promise<void> {
    const options = ['--partitions', '3', '--attempts', '10', '--backoff', '200ms', '--lock-duration', '15s'];
    await runJackdaw(['queue', 'create', name, ...options, '--retention', '3m', '-b', this.#brokers.join()]);
    await cluster.waitForIsrFull(name);
  }

  async write(signal: AbortSignal): Promise<void> {
    const queue = new Queue<JobData>(name, { brokers: this.#brokers });
    for (; !signal.aborted; await sleep(stepMs)) {
      const jobs = Array.from({ length: jobsPerStep }, () => this.#checker.create());
      await Promise.all(jobs.map((job) => queue.add(job, job.number % 20 === 3 ? { delay: delayMs } : {})));
      this.#checker.acknowledged += jobsPerStep;
    }
    await queue.close();
  }

  async read(signal: AbortSignal): Promise<void> {
    const failures: unknown[] = [];
    const handle = ({ data, attempt }: Job<JobData>): void => {
      if (data.number % 50 === 7 && attempt === 1) throw new Error('this job fails once');
      if (attempt > 1) this.#retries++;
      try {
        this.#checker.onDone(data);
      } catch (error) {
        // The worker would only retry the job.
        failures.push(error);
      }
    };
    // Connection errors are expected during faults. A worker that does not recover leaves jobs undone, which fails the run.
    const worker = new Worker<JobData>(name, handle, { brokers: this.#brokers, concurrency: 20, onError: () => undefined });
    while (!signal.aborted && failures.length === 0) await sleep(stepMs);
    if (failures.length > 0) throw failures[0];
    await worker.close();
  }

  counts(): Record<string, number> {
    return { jobs: this.#checker.checked, 'retried jobs': this.#retries };
  }
}
