/** Tests that a mirror's promotion carries every part that belongs to a topic. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retryUntil } from '@jackdaw/harness';
import { Queue, Worker } from '@jackdaw/queue';
import { migration, setConfigs } from '../mirror/commands.ts';
import { buildEveryPart, describeEveryPart, everyPartConfig, unfinishedJobIds } from './every-part.ts';

test('a promoted cluster has every part of its topics, and runs only the unfinished jobs', async (context) => {
  const options = { config: everyPartConfig };
  const { source, target, to, expect, untilComplete } = await migration(context, options, options);
  const { stopWorker } = await buildEveryPart(source);
  context.after(stopWorker);
  await expect(`create old --source ${source.bootstrapServers}`, 0);
  await setConfigs(to, 'mirror', 'old', { 'promotion.idle.ms': '0', 'refresh.interval.ms': '200' });
  await untilComplete();
  await expect('promote old --timeout 2s', 1, /^group-active: share group pay still has members/m);
  await stopWorker();
  const before = await describeEveryPart(source);
  await expect('promote old', 0);
  await expect('delete old', 0);
  assert.deepEqual(await describeEveryPart(target), before);

  const connection = { brokers: target.bootstrapServers };
  const queue = new Queue('pay', connection);
  const ran: string[] = [];
  assert.equal((await queue.getJob('backoff'))?.state, 'backoff');
  for (const { id } of await queue.getJobs({ state: 'backoff' })) await queue.retry(id);
  await queue.add({}, { jobId: 'last' });
  const worker = new Worker('pay', ({ id }) => void ran.push(id), connection);
  try {
    await retryUntil('the last job', () => Promise.resolve(ran.includes('last')));
  } finally {
    await Promise.all([worker.close(), queue.close()]);
  }
  assert.deepEqual(ran.sort(), [...unfinishedJobIds, 'last'].sort());
});
