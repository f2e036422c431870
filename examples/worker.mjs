// A job worker that sends mail. It adds four jobs to show a success, a retry, a dead letter and a delay.
//
//   node examples/worker.mjs
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue, RejectJobError, Worker } from 'jackdaw/queue';
import { findBrokers } from './cluster.mjs';

/** @typedef {{ to: string }} Mail */

/**
 * A job can run twice after a failure, so a real handler would pass `job.id` to the mail service as an idempotency key.
 * @param {import('jackdaw/queue').Job<Mail>} job
 */
async function sendMail({ data, attempt, signal }) {
  // A RejectJobError makes the job a dead letter at once. After any other error, the job is retried.
  if (!data.to.includes('@')) throw new RejectJobError(`"${data.to}" is not an address`);
  if (data.to.startsWith('busy@') && attempt === 1) throw new Error(`the server of ${data.to} is busy`);
  // This stands for the call to the mail service. The signal cancels it if the job times out.
  await sleep(500, undefined, { signal });
  console.log(`sent mail to ${data.to} on attempt ${attempt}`);
}

const brokers = await findBrokers();

// In an application, this part belongs to the program that has the work, such as a web server.
/** @type {Queue<Mail>} */
const queue = new Queue('example.mail', { brokers });
// Raise the revision whenever you change an option.
await queue.declare({ revision: 1, attempts: 3, backoff: '1s' });
await queue.add({ to: 'ann@example.com' });
await queue.add({ to: 'busy@example.com' });
await queue.add({ to: 'no-at-sign' });
await queue.add({ to: 'later@example.com' }, { delay: '5s' });
await queue.close();

const worker = new Worker('example.mail', sendMail, {
  brokers,
  concurrency: 10,
  timeout: '30s',
  onError: (error, job) => console.error(job ? `attempt ${job.attempt} failed:` : 'worker error:', error.message),
});
// `close` takes no new jobs, and gives the running ones 20 seconds to finish.
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => void worker.close({ signal: AbortSignal.timeout(20_000) }));
console.log('waiting for jobs; press Ctrl-C to stop');
