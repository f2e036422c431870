/**
 * Runs jobs through `jackdaw/queue` worker processes while workers and brokers are killed at random with SIGKILL.
 *
 *   node dist/test/faults/jobs/main.js [--jobs 100000] [--workers 3] [--seed 1] [--keep]
 *
 * Some jobs are delayed, fail once, are rejected, or kill their worker (behavior.ts). Exits with 0 if the dead-letter topic holds
 * the last two kinds, every other job has completed, and nothing is left in the queue.
 */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';
import { Prng } from '@jackdaw/base';
import { Consumer, fetchShareOffsets, queueNames } from '@jackdaw/client';
import { RestartableProcess, retryUntil } from '@jackdaw/harness';
import { Queue } from '@jackdaw/queue';
import { FaultCluster } from '../cluster.ts';
import { behaviorOf } from './behavior.ts';

const { values } = parseArgs({
  options: {
    jobs: { type: 'string', default: '100000' },
    workers: { type: 'string', default: '3' },
    seed: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
  },
});
const [jobCount = 0, workerCount = 0, seed = 0] = [values.jobs, values.workers, values.seed].map(Number);
if (![jobCount, workerCount, seed].every((value) => Number.isInteger(value) && value > 0)) {
  throw new RangeError('--jobs, --workers and --seed take positive whole numbers');
}
const name = 'images';
const { topic, deadLetterTopic, groupId } = queueNames(name);
const cli = fileURLToPath(new URL('../../../../packages/cli/bin/jackdaw.js', import.meta.url));
const workerProgram = fileURLToPath(new URL('./worker-program.js', import.meta.url));
/** Jobs are added at 1,000 per second at most, so that the run sees many kills. */
const jobsPerStep = 100;
const stepMs = 100;
const partitionCount = 6;
const timeoutMs = 90_000;
const random = new Prng(seed);
const counts = { brokerKills: 0, workerKills: 0, workerCrashes: 0 };

/** A worker process that is restarted whenever it ends by itself, as a supervisor would do. */
function superviseWorker(cluster: FaultCluster, index: number) {
  const journal = join(cluster.directory, `worker-${index}.journal`);
  writeFileSync(journal, '');
  const command = { file: process.execPath, args: [workerProgram, cluster.bootstrap.join(), name, journal], env: process.env };
  const worker: RestartableProcess = new RestartableProcess({
    name: `worker ${index}`,
    outputFile: join(cluster.directory, `worker-${index}.log`),
    onCrash: (crash) => {
      counts.workerCrashes++;
      // Only a crashing job ends a worker with SIGKILL. Anything else is a bug in the library.
      if (crash.reason !== 'SIGKILL') cluster.crashes.push(crash);
      worker.start(command);
    },
  });
  worker.start(command);
  return { journal, stop: () => worker.stop('SIGTERM'), restart: () => worker.stop('SIGKILL').then(() => worker.start(command)) };
}

type SupervisedWorker = ReturnType<typeof superviseWorker>;

async function addJobs(cluster: FaultCluster): Promise<void> {
  const queue = new Queue<number>(name, { brokers: cluster.bootstrap });
  const add = (job: number) => queue.add(job, behaviorOf(job) === 'is delayed' ? { delay: job % 3_000 } : {});
  try {
    for (let first = 0; first < jobCount; first += jobsPerStep) {
      const adding = Array.from({ length: Math.min(jobsPerStep, jobCount - first) }, (_, i) => add(first + i));
      await Promise.all([...adding, sleep(stepMs)]);
    }
  } finally {
    await queue.close();
  }
}

async function killWorkers(workers: readonly SupervisedWorker[], signal: AbortSignal): Promise<void> {
  for (; !signal.aborted; counts.workerKills++) {
    await sleep(1_000 + random.float() * 4_000);
    await workers[Math.floor(random.float() * workers.length)]?.restart();
  }
}

async function killBrokers(cluster: FaultCluster, signal: AbortSignal): Promise<void> {
  for (; !signal.aborted; counts.brokerKills++) {
    await sleep(1_000 + random.float() * 5_000);
    const nodeId = 1 + Math.floor(random.float() * cluster.nodeIds.length);
    await cluster.kill(nodeId);
    await sleep(random.float() * 2_000);
    cluster.start(nodeId);
    for (const one of [topic, '__share_group_state']) await cluster.waitForIsrFull(one, timeoutMs);
  }
}

function completedBy(workers: readonly SupervisedWorker[]): number[] {
  return workers.flatMap(({ journal }) => readFileSync(journal, 'utf8').split('\n').slice(0, -1).map(Number));
}

async function readDeadLetters(cluster: FaultCluster): Promise<Set<number>> {
  const consumer = new Consumer(await cluster.client());
  const jobs = new Set<number>();
  consumer.assign([{ topic: deadLetterTopic, partition: 0, start: 'earliest' }]);
  for (let records = await consumer.poll(1_000); records.length > 0; records = await consumer.poll(200)) {
    for (const { value } of records) jobs.add(Number(Buffer.from(value ?? []).toString()));
  }
  await consumer.close();
  return jobs;
}

async function hasNoLag(cluster: FaultCluster): Promise<boolean> {
  const offsets = await fetchShareOffsets(await cluster.client(), groupId);
  return offsets.length === partitionCount && offsets.every(({ lag }) => lag === 0);
}

/** Waits for as long as jobs keep finishing, because a slow machine builds up a backlog. */
async function waitForAllJobs(cluster: FaultCluster, workers: readonly SupervisedWorker[]): Promise<void> {
  for (let finished = 0; finished < jobCount; await sleep(1_000)) {
    const before = finished;
    const countIfMore = async () => {
      const { size } = new Set([...completedBy(workers), ...(await readDeadLetters(cluster))]);
      return size > before ? size : undefined;
    };
    finished = await retryUntil(`progress after ${before} jobs`, countIfMore, { timeoutMs });
  }
  await retryUntil('a lag of 0', () => hasNoLag(cluster), { timeoutMs });
}

async function run(cluster: FaultCluster): Promise<string[]> {
  const create = [
    'queue',
    'create',
    name,
    '--partitions',
    String(partitionCount),
    '--backoff',
    '200ms',
    '-b',
    cluster.bootstrap.join(),
  ];
  await promisify(execFile)(process.execPath, [cli, ...create]);
  const workers = Array.from({ length: workerCount }, (_, i) => superviseWorker(cluster, i + 1));
  const ending = new AbortController();
  const adding = addJobs(cluster).finally(() => ending.abort());
  await Promise.all([adding, killWorkers(workers, ending.signal), killBrokers(cluster, ending.signal)]);
  const problems = await waitForAllJobs(cluster, workers).then(
    (): string[] => [],
    (error: unknown) => [String(error)],
  );
  await Promise.all(workers.map(({ stop }) => stop()));
  const runs = completedBy(workers);
  const [completed, dead] = [new Set(runs), await readDeadLetters(cluster)];
  for (let job = 0; job < jobCount; job++) {
    const behavior = behaviorOf(job);
    const mustBeDead = behavior === 'crashes' || behavior === 'rejects';
    if (mustBeDead ? dead.has(job) : completed.has(job)) continue;
    problems.push(`job ${job}, which ${behavior}, ${dead.has(job) ? 'was dead-lettered without completing' : 'is lost'}`);
  }
  console.log(
    `${jobCount} jobs: ${completed.size} completed (${runs.length - completed.size} repeats), ${dead.size} dead-lettered`,
  );
  console.log(
    `${counts.brokerKills} broker kills, ${counts.workerKills} worker kills, ${counts.workerCrashes} crashes caused by jobs`,
  );
  return [...problems, ...cluster.crashes.map((crash) => `${crash.name} ended by itself: ${crash.reason}`)];
}

const cluster = await FaultCluster.start();
const problems = await run(cluster).catch((error: unknown) => [error instanceof Error ? String(error.stack) : String(error)]);
await cluster.stopAll('SIGKILL');
for (const problem of problems.slice(0, 20)) console.log(`FAILED: ${problem}`);
if (problems.length > 0 || values.keep) console.log(`the output of the workers and brokers: ${cluster.directory}`);
else cluster.removeFiles();
// Exiting also kills any workers that a failure has left running.
process.exit(problems.length > 0 ? 1 : 0);
