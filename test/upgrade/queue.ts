/**
 * Uses a queue that an old release has created, with the libraries of both releases, while run.sh upgrades the cluster. It prints
 * `ready` once the queue has jobs in every state. When STOP_FILE appears, the feature level has been raised, and it checks them.
 *
 *   node queue.js OLD_ROOT STOP_FILE
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@jackdaw/harness';
import * as newLibrary from '@jackdaw/queue';

const [oldRoot = '', stopFile = ''] = process.argv.slice(2);
const oldLibrary = createRequire(import.meta.url)(join(oldRoot, 'packages/queue/dist/queue.cjs')) as typeof newLibrary;
const brokers = process.env['JACKDAW_BOOTSTRAP_SERVER'] ?? '';
const [oldQueue, newQueue] = [new oldLibrary.Queue('mail', { brokers }), new newLibrary.Queue('mail', { brokers })];
const timeout = { timeoutMs: 60_000 };
/** For each library, the jobs that its worker has completed. */
const completed = { old: new Set<string>(), new: new Set<string>() };
let isFixed = false;

const isCompleted = (id: string): boolean => completed.old.has(id) || completed.new.has(id);
const statusOf = (queue: newLibrary.Queue, id: string) => queue.getJob(id).then((job) => job?.outcome ?? job?.state);
const reaches = (queue: newLibrary.Queue, id: string, status: string) =>
  until(`${id} is ${status}`, async () => (await statusOf(queue, id)) === status, timeout);

function startWorker(name: keyof typeof completed): newLibrary.Worker {
  const { Worker, RejectJobError } = name === 'old' ? oldLibrary : newLibrary;
  const run = ({ id, data }: newLibrary.Job): void => {
    if (data === 'bad' && !isFixed) throw new RejectJobError('invalid');
    completed[name].add(id);
  };
  return new Worker('mail', run, { brokers, onError: () => {} });
}

await oldQueue.create({ partitions: 3 });
for (const jobId of ['early', 'removed-early']) await oldQueue.add(null, { jobId });
assert.equal(await oldQueue.remove('removed-early'), true);
for (const jobId of ['dead-1', 'dead-2']) await oldQueue.add('bad', { jobId });
for (const jobId of ['delayed-1', 'delayed-2', 'delayed-3']) await oldQueue.add(null, { jobId, delay: '1d' });
const keyed = Array.from({ length: 6 }, (_, i) => `keyed-${i}`);
for (const jobId of keyed) await oldQueue.add(null, { jobId, key: 'ann', delay: '1d' });
await oldQueue.repeat('daily', null, { every: '1d' });
const planned = await oldQueue.repeating();
const workers = { old: startWorker('old'), new: startWorker('new') };
await Promise.all([
  reaches(newQueue, 'early', 'completed'),
  reaches(newQueue, 'dead-1', 'dead'),
  reaches(newQueue, 'dead-2', 'dead'),
]);
console.log('ready');

const ids: string[] = [];
for (; !existsSync(stopFile); await sleep(200)) {
  const [adder, reader] = ids.length % 2 === 0 ? [oldQueue, newQueue] : [newQueue, oldQueue];
  const id = await adder.add(null, { jobId: `job-${ids.length}` });
  if (ids.push(id) % 5 > 0) continue;
  const job = await reader.getJob(id);
  assert.ok(job !== null && (job.state !== 'finished' || isCompleted(id)), `${id} is reported as ${job?.state}`);
}
await until('all jobs have completed', () => ids.every(isCompleted), timeout);
assert.equal(isCompleted('removed-early'), false);
for (const [id, outcome] of Object.entries({ early: 'completed', 'removed-early': 'removed' })) {
  assert.deepEqual([await statusOf(oldQueue, id), await statusOf(newQueue, id)], [outcome, outcome]);
}

// Each worker runs alone, so that the brokers are seen to keep the outcomes of both.
await Promise.all([workers.old.close(), workers.new.close()]);
for (const [name, queue, index] of [
  ['old', oldQueue, 1],
  ['new', newQueue, 2],
] as const) {
  isFixed = false;
  await queue.add(null, { jobId: `removed-${name}` });
  assert.equal(await queue.remove(`removed-${name}`), true);
  const worker = startWorker(name);
  await reaches(queue, await queue.add('bad', { jobId: `discarded-${name}` }), 'dead');
  assert.equal(await queue.remove(`discarded-${name}`), true);
  isFixed = true;
  for (const id of [`dead-${index}`, `delayed-${index}`, 'daily']) assert.equal(await queue.retry(id), true, id);
  for (const id of [`dead-${index}`, `delayed-${index}`]) await reaches(newQueue, id, 'completed');
  for (const outcome of ['removed', 'discarded']) await reaches(newQueue, `${outcome}-${name}`, outcome);
  await until('the manual run', () => [...completed[name]].some((id) => id.startsWith('daily:')), timeout);
  await worker.close();
}
assert.deepEqual(await newQueue.repeating(), planned);
// The old release has put these jobs in their key's partition.
for (const jobId of keyed) {
  await newQueue.add(null, { jobId, key: 'ann', delay: '1d' });
  assert.equal((await newQueue.getJobs({ state: 'delayed' })).filter(({ id }) => id === jobId).length, 1, jobId);
  assert.deepEqual([await newQueue.cancel(jobId), await newQueue.getJob(jobId)], [true, null], jobId);
}
assert.equal(await statusOf(oldQueue, 'delayed-3'), 'delayed');
console.log(`${ids.length} jobs`);
await Promise.all([oldQueue.close(), newQueue.close()]);
