/**
 * A worker process for the jobs test. It appends each completed job's number to a journal before the handler returns.
 *
 *   node worker-program.js BROKERS QUEUE JOURNAL
 */
import { openSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { RejectJobError, Worker } from '@jackdaw/queue';
import { behaviorOf } from './behavior.ts';

const [brokers = '', queue = '', journalFile = ''] = process.argv.slice(2);
const journal = openSync(journalFile, 'a');

const worker = new Worker<number>(
  queue,
  async ({ data, attempt }) => {
    await sleep(data % 20);
    const behavior = behaviorOf(data);
    if (behavior === 'crashes') process.kill(process.pid, 'SIGKILL');
    if (behavior === 'rejects') throw new RejectJobError('invalid');
    if (behavior === 'fails once' && attempt === 1) throw new Error('transient');
    writeSync(journal, `${data}\n`);
  },
  { brokers, concurrency: 20, onError: (error, job) => job ?? console.log(new Date().toISOString(), error.message) },
);
process.on('SIGTERM', () => void worker.close());
