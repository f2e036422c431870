/**
 * Runs `jackdaw queue` and `jackdaw/queue` against three Apache Kafka brokers: retries, dead letters, a redrive, lock renewal and
 * a killed broker. Exits with 0 on success, with 1 on failure and with 77 if skipped.
 *
 *     node dist/test/peer/queue.js
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { retryUntil } from '@jackdaw/harness';
import { Queue, RejectJobError, Worker, type Job } from '@jackdaw/queue';
import { MissingProgramError } from './missing-program.ts';
import { startKafkaBrokers, type RunningSide } from './responses/clusters.ts';

const cli = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
const timeoutMs = 120_000;
const lockMs = 6_000;
const skippedCode = 77;
const running: RunningSide[] = [];

async function run(): Promise<void> {
  const settings = { 'group.share.min.record.lock.duration.ms': String(lockMs), 'broker.session.timeout.ms': '9000' };
  const kafka = await startKafkaBrokers(running, settings);
  const brokers = kafka.ports.map((port) => `127.0.0.1:${port}`).join();
  const jackdaw = async (args: string) =>
    (await promisify(execFile)(process.execPath, [cli, ...args.split(' '), '-b', brokers])).stdout;
  await jackdaw(`queue create images --partitions 3 --replication-factor 3 --attempts 3 --lock-duration ${lockMs}ms`);
  const queue = new Queue<string>('images', { brokers });
  const attempts = new Map<string, number[]>();
  const done = new Map<string, string>();
  const problems: string[] = [];
  let isRepaired = false;
  const handler = async ({ id, data, attempt, signal }: Job<string>): Promise<void> => {
    attempts.set(data, [...(attempts.get(data) ?? []), attempt]);
    if (data === 'long') await sleep(lockMs * 1.5, undefined, { signal });
    if (data === 'fails' && !isRepaired) throw new Error('failed');
    if (data === 'rejected' && !isRepaired) throw new RejectJobError('rejected');
    done.set(id, data);
  };
  const addAll = (jobs: readonly string[]) => Promise.all(jobs.map((job) => queue.add(job)));
  const whenDone = (ids: readonly string[]) =>
    retryUntil(`${ids.length} jobs`, () => ids.every((id) => done.has(id)), { timeoutMs });
  const ordinary = Array.from({ length: 2_000 }, (_, i) => `job ${i}`);

  await assert.rejects(queue.add('later', { delay: '1s' }), /do not support delayed jobs/);
  const [failing, ids] = [await addAll(['fails', 'rejected']), await addAll(['long', ...ordinary])];
  const onError = (error: Error, job?: Job) => job ?? problems.push(error.message);
  const worker = new Worker('images', handler, { brokers, concurrency: 20, onError });
  await whenDone(ids);
  assert.deepEqual([attempts.get('fails'), attempts.get('rejected'), attempts.get('long')], [[1, 2, 3], [1], [1]]);
  assert.deepEqual(problems, []);
  console.log('ok    jobs run, are retried or rejected, and outlive their lock duration');

  const hasDeadLetters = async () => (JSON.parse(await jackdaw('queue dead-letters images -o json')) as unknown[]).length === 2;
  await retryUntil('two dead letters', hasDeadLetters, { timeoutMs });
  isRepaired = true;
  await jackdaw('queue redrive images --yes');
  await whenDone(failing);
  console.log('ok    redriven jobs run again with their ids');

  const adding = addAll(ordinary);
  await kafka.killBroker(1);
  await whenDone([...(await adding), ...(await addAll(ordinary))]);
  await Promise.all([worker.close(), queue.close()]);
  console.log('ok    every job runs after a broker is killed');
}

try {
  await run();
} catch (error) {
  const isSkipped = error instanceof MissingProgramError;
  console.error(isSkipped ? `SKIPPED: ${error.message}; ${error.hint}` : error);
  process.exitCode = isSkipped ? skippedCode : 1;
}
await Promise.all(running.map(({ stop }) => stop()));
// After a failure, the worker would keep the process alive.
process.exit();
