/** The workloads of the jobs benchmark. Each leaves the queue empty. Handlers do nothing, and a job is about 140 bytes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuSeconds } from '../measure/proc.ts';
import type { BenchJob, BenchQueue, JobSystem } from './job-system.ts';

/** Results by row title. */
export type Figures = Readonly<Record<string, number>>;

const text = 'x'.repeat(100);
const bulkSize = 1_000;
const addsInFlight = 100;
const pacedJobsPerSecond = 1_000;
const idleWorkers = 20;

export async function runJobWorkloads(queue: BenchQueue, count: number): Promise<Figures> {
  const figures: Record<string, number> = {};
  const rateOf = async (jobs: number, work: () => Promise<unknown>): Promise<number> => {
    const beganMs = performance.now();
    await work();
    return (jobs * 1_000) / (performance.now() - beganMs);
  };
  figures[`add, ${addsInFlight} in flight (jobs/s)`] = await rateOf(count, () => addEach(queue, count));
  figures['run a backlog, concurrency 20 (jobs/s)'] = await drainRate(queue, count, 20);
  figures[`add ${bulkSize} at a time (jobs/s)`] = await rateOf(count, () => addInBulk(queue, count));
  figures['run a backlog, concurrency 100 (jobs/s)'] = await drainRate(queue, count, 100);
  const fewer = Math.ceil(count / 10);
  await addEach(queue, fewer);
  figures['run a backlog, concurrency 1 (jobs/s)'] = await drainRate(queue, fewer, 1);
  const worker = await startIdleWorker(queue);
  figures['add and run, concurrency 20 (jobs/s)'] = await rateOf(count, () =>
    Promise.all([worker.run(count), addEach(queue, count)]),
  );
  const pacedCount = Math.ceil(count / 5);
  const [latencies] = await Promise.all([worker.run(pacedCount), addPaced(queue, pacedCount)]);
  await worker.close();
  latencies.sort((a, b) => a - b);
  for (const percent of [50, 99]) {
    const latencyMs = latencies[Math.ceil((percent * latencies.length) / 100) - 1] ?? NaN;
    figures[`from add to start at ${pacedJobsPerSecond} jobs/s, p${percent} (ms)`] = latencyMs;
  }
  return figures;
}

/** Returns the share of one core, in percent, that idle workers use in this process, and that the server uses meanwhile. */
export async function measureIdleWorkers({ queue, pid }: JobSystem, seconds: number): Promise<Figures> {
  const closers = Array.from({ length: idleWorkers }, () => queue.work(1, () => {}));
  await sleep(seconds * 300);
  const usedBy = (one: number): number => {
    const { user, system } = cpuSeconds([one]);
    return (100 * (user + system)) / seconds;
  };
  const before = { workers: usedBy(process.pid), server: usedBy(pid) };
  await sleep(seconds * 1_000);
  const figures = {
    [`${idleWorkers} idle workers (% of a core)`]: usedBy(process.pid) - before.workers,
    'their server (% of a core)': usedBy(pid) - before.server,
  };
  await Promise.all(closers.map((close) => close()));
  return figures;
}

function newJob(): BenchJob {
  return { addedAtMs: performance.now(), text };
}

export async function addEach(queue: BenchQueue, count: number): Promise<void> {
  let left = count;
  const addInTurn = async (): Promise<void> => {
    while (left-- > 0) await queue.add(newJob());
  };
  await Promise.all(Array.from({ length: addsInFlight }, addInTurn));
}

export async function addInBulk(queue: BenchQueue, count: number): Promise<void> {
  for (let added = 0; added < count; added += bulkSize) {
    await queue.addAll(Array.from({ length: Math.min(bulkSize, count - added) }, newJob));
  }
}

/** Adds jobs on a fixed schedule. Latency counts from the scheduled time, so a stalled client cannot hide it. */
async function addPaced(queue: BenchQueue, count: number): Promise<void> {
  const beganMs = performance.now();
  const adding: Promise<unknown>[] = [];
  for (let i = 0; i < count; i++) {
    const addedAtMs = beganMs + (i * 1_000) / pacedJobsPerSecond;
    while (performance.now() < addedAtMs) await sleep(1);
    adding.push(queue.add({ addedAtMs, text }));
  }
  await Promise.all(adding);
}

/** Measures from the first job to the last, which leaves out the time to connect. */
export async function drainRate(queue: BenchQueue, count: number, concurrency: number): Promise<number> {
  let done = 0;
  let firstMs = 0;
  let onLast = (_rate: number): void => {};
  const last = new Promise<number>((resolve) => (onLast = resolve));
  const close = queue.work(concurrency, () => {
    if (++done === 1) firstMs = performance.now();
    if (done === count) onLast((count * 1_000) / (performance.now() - firstMs));
  });
  const rate = await last;
  await close();
  return rate;
}

interface IdleWorker {
  /** Resolves to the latencies of the next `count` jobs. */
  run(count: number): Promise<number[]>;
  close(): Promise<void>;
}

/** Returns a worker that is connected and has already run a job. */
async function startIdleWorker(queue: BenchQueue): Promise<IdleWorker> {
  let onJob = (_job: BenchJob): void => {};
  const close = queue.work(20, (job) => onJob(job));
  const run = (count: number): Promise<number[]> =>
    new Promise((resolve) => {
      const latencies: number[] = [];
      onJob = ({ addedAtMs }) => {
        if (latencies.push(performance.now() - addedAtMs) === count) resolve(latencies);
      };
    });
  await Promise.all([run(1), queue.add(newJob())]);
  return { run, close };
}
