/** Tests that jobs reach the producer in the order of the calls, however long their checks take. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '@jackdaw/base';
import type { Delivery, TopicMetadata } from '@jackdaw/client';
import type { JobIdScope } from '@jackdaw/protocol';
import { CachedCheck } from '../src/cached-check.ts';
import { jobToAdd } from '../src/job-options.ts';
import { TopicWriter } from '../src/topic-writer.ts';

const clock: Clock = { monotonicMs: () => 0, wallMs: () => 0 };
const topic = { name: 'jobs', partitions: [{ partition: 0 }] } as unknown as TopicMetadata;

function createWriter(checkDeduplication: () => Promise<JobIdScope>) {
  const sent: unknown[] = [];
  const writer = new TopicWriter(
    {
      send: ({ value }) => Promise.resolve({ offset: sent.push(Number(value)) } as Delivery),
    },
    {
      topic: new CachedCheck(clock, () => Promise.resolve(topic)),
      isJackdaw: new CachedCheck(clock, () => Promise.resolve(true)),
      deduplication: new CachedCheck(clock, checkDeduplication),
    },
  );
  const add = (data: number, options: { jobId?: string; signal?: AbortSignal } = {}) =>
    writer.write(jobToAdd(topic.name, data, options), options.signal);
  return { sent, add };
}

test('plain jobs wait for an earlier job whose check is slow', async () => {
  const deduplication = Promise.withResolvers<JobIdScope>();
  const { sent, add } = createWriter(() => deduplication.promise);
  const first = add(1);
  const later = [add(2, { jobId: 'a' }), add(3), add(4), add(5, { jobId: 'b' }), add(6)];
  await first;
  later.push(add(7));
  assert.deepEqual(sent, [1]);
  deduplication.resolve('queue');
  await Promise.all(later);
  assert.deepEqual(sent, [1, 2, 3, 4, 5, 6, 7]);
});

test('a failed check or an aborted signal rejects only its own job', async () => {
  const { sent, add } = createWriter(() => Promise.reject(new Error('no deduplication')));
  const aborting = new AbortController();
  const calls = [add(1), add(2, { jobId: 'a' }), add(3, { signal: aborting.signal }), add(4)];
  aborting.abort();
  const statuses = (await Promise.allSettled(calls)).map(({ status }) => status);
  assert.deepEqual(statuses, ['fulfilled', 'rejected', 'rejected', 'fulfilled']);
  assert.deepEqual(sent, [1, 4]);
});
