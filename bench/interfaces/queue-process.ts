/**
 * Runs one queue library and its server for `rows/queue-rows.ts`. The library has this process to itself, so that its CPU time
 * and memory can be measured, and it stays warm from one round to the next.
 *
 * The arguments are `bullmq` or `jackdaw`, and the directory of a checkout.
 */
import { on } from 'node:events';
import { MissingProgramError } from '../../test/peer/missing-program.ts';
import { startBullMqJobs } from '../jobs/bullmq-jobs.ts';
import { startJackdawJobs } from '../jobs/jackdaw-jobs.ts';
import type { BenchJob, BenchQueue, JobSystem } from '../jobs/job-system.ts';
import { addEach, addInBulk, drainRate } from '../jobs/job-workloads.ts';
import { BenchError } from '../run/bench-error.ts';

export type QueueRequest =
  | { readonly kind: 'each' | 'bulk'; readonly count: number }
  | { readonly kind: 'run'; readonly count: number; readonly concurrency: number };

export type QueueReply =
  | { readonly kind: 'ready'; readonly serverPid: number }
  | { readonly kind: 'missing'; readonly message: string; readonly hint: string }
  | { readonly kind: 'done'; readonly seconds: number };

const [library, checkout] = process.argv.slice(2);
/** The numbers of the jobs that were added and have not run yet. */
const waiting = new Set<number>();
let jobCount = 0;

// The harness kills the server when this process exits.
process.on('disconnect', () => process.exit());
try {
  await serve(library === 'bullmq' ? await startBullMqJobs() : await startJackdawJobs(checkout));
} catch (error) {
  if (!(error instanceof MissingProgramError)) throw error;
  reply({ kind: 'missing', message: error.message, hint: error.hint });
}

function reply(message: QueueReply): void {
  process.send?.(message);
}

async function serve(system: JobSystem): Promise<void> {
  const queue = numbering(system.queue);
  reply({ kind: 'ready', serverPid: system.pid });
  for await (const [request] of on(process, 'message') as AsyncIterable<[QueueRequest]>) {
    reply({ kind: 'done', seconds: await secondsFor(queue, request) });
  }
}

async function secondsFor(queue: BenchQueue, request: QueueRequest): Promise<number> {
  if (request.kind === 'run') {
    const rate = await drainRate(queue, request.count, request.concurrency);
    if (waiting.size > 0) throw new BenchError(`${waiting.size} of ${request.count} jobs have not run`);
    return request.count / rate;
  }
  const startMs = performance.now();
  await (request.kind === 'each' ? addEach : addInBulk)(queue, request.count);
  return (performance.now() - startMs) / 1_000;
}

/** Tracks each job in `waiting`. These rows measure no latency, so a job carries its number in place of its time. */
function numbering(queue: BenchQueue): BenchQueue {
  const numbered = ({ text }: BenchJob): BenchJob => {
    waiting.add(++jobCount);
    return { addedAtMs: jobCount, text };
  };
  return {
    add: (job) => queue.add(numbered(job)),
    addAll: (jobs) => queue.addAll(jobs.map(numbered)),
    work: (concurrency, handler) =>
      queue.work(concurrency, (job) => {
        waiting.delete(job.addedAtMs);
        handler(job);
      }),
  };
}
