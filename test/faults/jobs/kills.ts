/**
 * Runs an ordered, rate-limited queue in worker processes while workers and brokers are killed at random with SIGKILL.
 *
 * Every job has a key and an id, and is added again by another client a few seconds later. Some jobs are delayed, fail, time
 * out, are postponed, rejected or removed, or kill their worker (behavior.ts), and two repeat every second. Meanwhile,
 * a client keeps looking jobs up (lookups.ts).
 */
import { appendFileSync, closeSync, openSync, readFileSync, readSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Prng } from '@jackdaw/base';
import { Consumer, listOffsets, type ConsumedRecord } from '@jackdaw/client';
import { RestartableProcess, retryUntil } from '@jackdaw/harness';
import { Queue, type AddOptions } from '@jackdaw/queue';
import type { FaultCluster } from '../cluster.ts';
import { behaviorOf, hopelessAttempts, idOf, keyOf, maxJobsPerSecond, repeatingJobs } from './behavior.ts';
import { checkHistory, parseJournal, peakRate, type JournalEvent, type StoredJob } from './check.ts';
import { readFinalStatuses, watchJobs } from './lookups.ts';
import { createQueue, hasNoLag, timeoutMs, waitForRecovery } from './queue-support.ts';

export interface KillOptions {
  readonly jobCount: number;
  readonly workerCount: number;
  readonly seed: number;
}

const name = 'images';
const workerProgram = fileURLToPath(new URL('./worker-program.js', import.meta.url));
/** Jobs are added at 1,000 per second at most, so that the run sees many kills. */
const jobsPerStep = 100;
const stepMs = 100;
/** Longer than the pause between two broker kills, so that many duplicates meet another leader than the original did. */
const duplicateAfterMs = 7_000;
const counts = { brokerKills: 0, workerKills: 0, workerCrashes: 0 };

const journalOf = (cluster: FaultCluster): string => join(cluster.directory, 'workers.journal');
const readJournal = (cluster: FaultCluster): JournalEvent[] => parseJournal(readFileSync(journalOf(cluster), 'utf8'));

/** Returns the number of the last job in the journal, without reading all of it. */
function lastJournaledJob(cluster: FaultCluster): number {
  const [file, tail] = [openSync(journalOf(cluster), 'r'), Buffer.alloc(1_000)];
  readSync(file, tail, { position: Math.max(0, statSync(journalOf(cluster)).size - tail.length) });
  closeSync(file);
  return Number([...tail.toString().matchAll(/job-(\d+) /g)].at(-1)?.[1] ?? 0);
}

/** A worker process that is restarted whenever it ends by itself, as a supervisor would do. */
function superviseWorker(cluster: FaultCluster, index: number) {
  const args = [workerProgram, cluster.bootstrap.join(), name, journalOf(cluster)];
  const command = { file: process.execPath, args, env: process.env };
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
  return { stop: () => worker.stop('SIGTERM'), restart: () => worker.stop('SIGKILL').then(() => worker.start(command)) };
}

function optionsOf(job: number): AddOptions {
  const behavior = behaviorOf(job);
  return {
    jobId: idOf(job),
    key: keyOf(job),
    ...(behavior === 'is delayed' && { delay: job % 3_000 }),
    ...(behavior === 'fails twice' && { backoff: 50 }),
    ...(behavior === 'times out once' && { timeout: 200 }),
    ...(behavior === 'always fails' && { attempts: hopelessAttempts }),
  };
}

/** Every other job is removed at once, while it usually still waits. The rest are removed in their backoff. */
async function removeJob(cluster: FaultCluster, queue: Queue, job: number): Promise<void> {
  const id = idOf(job);
  const record = (kind: JournalEvent['kind']): void => appendFileSync(journalOf(cluster), `${kind} ${id} 0 ${Date.now()}\n`);
  if (job % 4_000 < 2_000) while (!readFileSync(journalOf(cluster)).includes(`started ${id} `)) await sleep(3_000);
  record('removing');
  // A call that fails may still have removed the job.
  const remove = async () => (await queue.remove(id)) || (await queue.getJob(id))?.outcome === 'removed';
  await retryUntil(`${id} is removed`, remove, { timeoutMs });
  record('removed');
}

async function addJobsTwice(queue: Queue, other: Queue, jobCount: number, onAdded: (job: number) => void): Promise<void> {
  const duplicates: Promise<unknown>[] = [];
  for (let first = 0; first < jobCount; first += jobsPerStep) {
    const jobs = Array.from({ length: Math.min(jobsPerStep, jobCount - first) }, (_, i) => first + i);
    const addAll = (through: Queue, some: readonly number[]) => Promise.all(some.map((job) => through.add(job, optionsOf(job))));
    // A removal can free the id, so a late duplicate would be a new job.
    const kept = jobs.filter((job) => behaviorOf(job) !== 'is removed');
    // Every tenth step races with its duplicates.
    const duplicate = sleep((first / jobsPerStep) % 10 === 9 ? 0 : duplicateAfterMs).then(() => addAll(other, kept));
    // A failure is reported at the end.
    duplicate.catch(() => undefined);
    duplicates.push(duplicate);
    await Promise.all([addAll(queue, jobs), sleep(stepMs)]);
    for (const job of jobs) onAdded(job);
  }
  await Promise.all(duplicates);
}

/** Waits for the next journal entry. On a slow machine, workers would otherwise be killed faster than they start. */
async function waitForActivity(cluster: FaultCluster): Promise<void> {
  const { size } = statSync(journalOf(cluster));
  await retryUntil('a job runs', () => statSync(journalOf(cluster)).size > size, { timeoutMs });
}

async function killWorkers(
  cluster: FaultCluster,
  workers: readonly ReturnType<typeof superviseWorker>[],
  random: Prng,
  signal: AbortSignal,
): Promise<void> {
  for (; !signal.aborted; counts.workerKills++) {
    await sleep(1_000 + random.float() * 4_000);
    await workers[Math.floor(random.float() * workers.length)]?.restart();
    await waitForActivity(cluster);
  }
}

async function killBrokers(cluster: FaultCluster, random: Prng, signal: AbortSignal): Promise<void> {
  for (; !signal.aborted; counts.brokerKills++) {
    await sleep(1_000 + random.float() * 5_000);
    const nodeId = 1 + Math.floor(random.float() * cluster.nodeIds.length);
    await cluster.kill(nodeId);
    await sleep(random.float() * 2_000);
    cluster.start(nodeId);
    await waitForRecovery(cluster, name);
  }
}

function toStoredJob({ key, headers }: ConsumedRecord): StoredJob {
  const parts = ['job-id', 'deliver-occurrence'].flatMap(
    (wanted) => headers.find((header) => header.key === wanted)?.value ?? [],
  );
  return { id: parts.map((bytes) => Buffer.from(bytes).toString()).join(':'), key: Buffer.from(key ?? []).toString() };
}

/** Reads a topic up to its current end. The last offset of each partition must hold a record. */
async function readJobs(cluster: FaultCluster, topic: string): Promise<StoredJob[]> {
  const client = await cluster.client();
  const partitions = (await cluster.partitions(topic)).map(({ partition }) => ({ topic, partition }));
  const ends = await listOffsets(
    client,
    partitions.map((one) => ({ ...one, at: 'latest' })),
  );
  const unread = new Map(ends.filter(({ offset }) => offset > 0).map(({ partition, offset }) => [partition, offset]));
  const consumer = new Consumer(client);
  const jobs: StoredJob[] = [];
  consumer.assign(partitions.map((one) => ({ ...one, start: 'earliest' })));
  while (unread.size > 0) {
    const records = await consumer.poll(timeoutMs);
    if (records.length === 0) throw new Error(`partitions ${[...unread.keys()].join()} of ${topic} cannot be read to their end`);
    for (const record of records) {
      jobs.push(toStoredJob(record));
      if (record.offset + 1 === unread.get(record.partition)) unread.delete(record.partition);
    }
  }
  await consumer.close();
  return jobs;
}

/** Cancels the repeating jobs once they have caught up, and returns the time until which they must have fired. */
async function stopRepeating(queue: Queue): Promise<number> {
  const toMs = Date.now();
  const haveFired = async () => (await queue.repeating()).every(({ next }) => next.getTime() > toMs + 1_000);
  await retryUntil('the repeating jobs have caught up', haveFired, { timeoutMs });
  for (const id of Object.keys(repeatingJobs)) await queue.cancel(id);
  return toMs;
}

/** Waits for as long as jobs keep running, because a slow machine builds up a backlog. */
async function waitUntilDrained(cluster: FaultCluster, queue: Queue): Promise<void> {
  const isDrained = async (): Promise<boolean> => (await queue.counts()).delayed === 0 && (await hasNoLag(cluster, name));
  for (let events = 0; ; await sleep(1_000)) {
    const before = events;
    const check = async () => ((await isDrained()) ? 'drained' : (events = readJournal(cluster).length) > before);
    if ((await retryUntil(`progress after ${before} events`, check, { timeoutMs })) === 'drained') return;
  }
}

function problemsOf(work: Promise<void>): Promise<string[]> {
  return work.then(
    () => [],
    (error: unknown) => [String(error)],
  );
}

export async function runKills(cluster: FaultCluster, { jobCount, workerCount, seed }: KillOptions): Promise<string[]> {
  const random = new Prng(seed);
  const queue = await createQueue(cluster, name, {
    ordered: true,
    backoff: '200ms',
    rateLimit: { max: maxJobsPerSecond, per: '1s' },
  });
  const other = new Queue(name, { brokers: cluster.bootstrap });
  writeFileSync(journalOf(cluster), '');
  const workers = Array.from({ length: workerCount }, (_, i) => superviseWorker(cluster, i + 1));
  for (const [id, timing] of Object.entries(repeatingJobs)) await queue.repeat(id, id, { ...timing, key: id });
  const fromMs = Date.now();
  await waitForActivity(cluster);
  const ending = new AbortController();
  const removals: Promise<string[]>[] = [];
  const watching = new AbortController();
  let added = 0;
  const watched = watchJobs(other, () => ({ added, started: lastJournaledJob(cluster) }), new Prng(seed + 1), watching.signal);
  const onAdded = (job: number): void => {
    added = job + 1;
    if (behaviorOf(job) === 'is removed') removals.push(problemsOf(removeJob(cluster, other, job)));
  };
  const adding = addJobsTwice(queue, other, jobCount, onAdded).finally(() => ending.abort());
  await Promise.all([adding, killWorkers(cluster, workers, random, ending.signal), killBrokers(cluster, random, ending.signal)]);
  const toMs = await stopRepeating(queue);
  const stalls = await problemsOf(waitUntilDrained(cluster, queue));
  // A removal waits forever if its job was lost, which the checker reports.
  const failedRemovals = await Promise.race([Promise.all(removals), sleep(timeoutMs, [])]);
  watching.abort();
  const { lookups, failures } = await watched;
  await Promise.all(workers.map(({ stop }) => stop()));
  const finalStatuses = await readFinalStatuses(cluster, queue, jobCount);
  await Promise.all([queue.close(), other.close()]);
  const [journal, stored] = [readJournal(cluster), await readJobs(cluster, name)];
  const dead = new Set((await readJobs(cluster, `dlq.${name}`)).map(({ id }) => id));
  const runs = journal.filter(({ kind }) => kind === 'completed').map(({ id }) => id);
  const { size: completed } = new Set(runs);
  const occurrences = stored.filter(({ id }) => id.includes(':')).length;
  console.log(`${jobCount} jobs, each added twice, and ${occurrences} occurrences: ${stored.length} stored`);
  console.log(
    `${completed} completed (${runs.length - completed} repeats), ${dead.size} dead-lettered, ${removals.length} removed`,
  );
  const seen = Array.from(
    Map.groupBy(lookups, ({ status }) => status),
    ([status, { length }]) => `${length} ${status}`,
  );
  console.log(
    `${lookups.length} lookups (${seen.join(', ')}), ${failures} that failed, and ${finalStatuses.length} final statuses`,
  );
  console.log(`at most ${peakRate(journal)} jobs started per second, with a limit of ${maxJobsPerSecond}`);
  console.log(
    `${counts.brokerKills} broker kills, ${counts.workerKills} worker kills, ${counts.workerCrashes} crashes caused by jobs`,
  );
  const history = { jobCount, stored, dead, journal, lookups, finalStatuses, repeated: { fromMs, toMs } };
  const silence = lookups.length > failures ? [] : [`${failures} lookups failed, and only ${lookups.length} succeeded`];
  return [...stalls, ...failedRemovals.flat(), ...silence, ...checkHistory(history)];
}
