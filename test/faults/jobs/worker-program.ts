/**
 * A worker process for the jobs test. It appends the start and end of each attempt to a journal that all workers share, so the
 * order of its lines is the order of the events.
 *
 *   node worker-program.js BROKERS QUEUE JOURNAL
 */
import { openSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { RejectJobError, Worker, type Job } from '@jackdaw/queue';
import { behaviorOf, hopelessAttempts } from './behavior.ts';
import type { JournalEvent } from './check.ts';

const [brokers = '', queue = '', journalFile = ''] = process.argv.slice(2);
const journal = openSync(journalFile, 'a');

async function run({ id, data, attempt }: Job<number | string>): Promise<void> {
  const record = (kind: JournalEvent['kind']): void => void writeSync(journal, `${kind} ${id} ${attempt}\n`);
  record('started');
  await sleep(typeof data === 'number' ? data % 20 : 0);
  const behavior = typeof data === 'number' ? behaviorOf(data) : 'succeeds';
  if (behavior === 'crashes') process.kill(process.pid, 'SIGKILL');
  if (behavior === 'rejects' || (behavior === 'always fails' && attempt >= hopelessAttempts)) record('abandoned');
  if (behavior === 'rejects') throw new RejectJobError('invalid');
  if (behavior === 'always fails' || (behavior === 'fails twice' && attempt <= 2)) throw new Error('transient');
  record('completed');
}

const worker = new Worker(queue, run, {
  brokers,
  concurrency: 20,
  onError: (error, job) => job ?? console.log(new Date().toISOString(), error.message),
});
process.on('SIGTERM', () => void worker.close());
