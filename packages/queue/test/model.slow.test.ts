/** Compares a queue with a model: a job runs once if it was added, and never if it was cancelled or removed. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { partitionForKey } from '@jackdaw/client';
import { crc32c } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import * as fc from 'fast-check';
import { Queue, Worker } from '../src/index.ts';

const cluster = await startCluster();
after(() => cluster.stop());

/** How another producer, whose jobs have no id, chooses a partition. */
const partitioners = {
  murmur2: (key: Buffer, count: number) => partitionForKey(key, count),
  checksum: (key: Buffer, count: number) => (crc32c(key) >>> 0) % count,
  roundRobin: (_key: Buffer, count: number, sequence: number) => sequence % count,
};

const ids = ['a', 'b', 'c'];
const step = fc.record({
  action: fc.oneof(
    { weight: 5, arbitrary: fc.constantFrom('add', 'addBatch', 'delay', 'delay', 'remove', 'remove', 'replace', 'replace') },
    { weight: 2, arbitrary: fc.constantFrom('cancel', 'cancel', 'cancelGenerated', 'produce', 'purge') },
  ),
  id: fc.constantFrom(...ids),
  key: fc.constantFrom(undefined, undefined, 'ann', 'bob', 'cy'),
});
const scenario = fc.record({
  partitions: fc.integer({ min: 1, max: 5 }),
  ordered: fc.boolean(),
  /** A connected worker keeps the leaders' state in memory, so they free an id without loading all of them again. */
  startsWorkerFirst: fc.boolean(),
  partitioner: fc.constantFrom('murmur2', 'checksum', 'roundRobin'),
  // A job of each batch is removed and added again, which random steps would rarely do.
  steps: fc
    .array(step, { minLength: 30, maxLength: 30 })
    .map((steps) =>
      steps.flatMap((one) =>
        (one.action === 'addBatch' ? ['addBatch', 'remove', 'add'] : [one.action]).map((action) => ({ ...one, action })),
      ),
    ),
});

interface ModelJob {
  readonly id: string;
  readonly key: string | undefined;
  readonly data: number;
  /** A replacement runs even if its id is taken. */
  readonly isReplacement?: boolean;
}

/** The model knows nothing of partitions. */
class Model {
  waiting: ModelJob[] = [];
  delayed: ModelJob[] = [];
  /** The delayed jobs whose ids are taken, including those that have been replaced. */
  #delayedIds: ModelJob[] = [];
  /** After a cancellation, the next delayed job with the id runs even if another has the id. */
  readonly cancelled = new Set<string>();
  readonly #isOrdered: boolean;

  constructor(isOrdered: boolean) {
    this.#isOrdered = isOrdered;
  }

  add(jobs: ModelJob[], job: ModelJob): boolean {
    if (this.#isTaken(jobs, job)) return false;
    jobs.push(job);
    return true;
  }

  delay(job: ModelJob): boolean {
    if (!this.add(this.#delayedIds, job)) return false;
    this.delayed = [...this.delayed.filter((one) => !this.#isTaken([one], job)), job];
    return true;
  }

  replace(job: ModelJob): void {
    const coversAllKeys = this.#isOrdered && job.key === undefined;
    if (coversAllKeys) this.cancelled.add(job.id);
    const kept = this.delayed.filter((one) => (coversAllKeys ? one.id !== job.id : !this.#isTaken([one], job)));
    this.delayed = [...kept, { ...job, isReplacement: true }];
  }

  cancel(id: string): boolean {
    this.#delayedIds = this.#delayedIds.filter((job) => job.id !== id);
    const count = this.delayed.length;
    this.cancelled.add(id);
    this.delayed = this.delayed.filter((job) => job.id !== id);
    return this.delayed.length < count;
  }

  remove(isRemoved: (job: ModelJob) => boolean): boolean {
    const found = [...this.waiting, ...this.delayed].some(isRemoved);
    this.waiting = this.waiting.filter((job) => !isRemoved(job));
    this.delayed = this.delayed.filter((job) => !isRemoved(job));
    this.#delayedIds = this.#delayedIds.filter((job) => !isRemoved(job));
    return found;
  }

  jobsThatRun(): ModelJob[] {
    return [
      ...this.waiting,
      ...this.delayed.filter(
        (job) => job.isReplacement === true || this.cancelled.has(job.id) || !this.#isTaken(this.waiting, job),
      ),
    ];
  }

  #isTaken(jobs: readonly ModelJob[], { id, key }: ModelJob): boolean {
    return jobs.some((job) => job.id === id && (!this.#isOrdered || job.key === key));
  }
}

for (const [index, { partitions, ordered, startsWorkerFirst, partitioner, steps }] of (
  await fc.sample(scenario, { seed: 1, numRuns: 12 })
).entries()) {
  test(`model ${index}: ${ordered ? 'an ordered' : 'a'} queue with ${partitions} partition(s), and ${partitioner}`, async (t) => {
    const [name, brokers] = [`model-${index}`, cluster.bootstrapServers];
    const queue = new Queue<number>(name, { brokers });
    t.after(() => queue.close());
    await queue.create({ partitions, ordered, idWindow: '1d' });
    const ran: number[] = [];
    const startWorker = (): void => {
      const worker = new Worker<number>(name, ({ data }) => ran.push(data), { brokers, concurrency: 10 });
      t.after(() => worker.close());
    };
    if (startsWorkerFirst) {
      await queue.pause();
      await cluster.waitFor('the pause', async () => (await queue.counts()).paused === true);
      startWorker();
      await cluster.waitFor('the worker', async () => (await queue.counts()).workers === 1);
    }
    const model = new Model(ordered);
    for (const [data, { action, id, key }] of steps.entries()) {
      const [job, what] = [{ id, key, data }, `step ${data}: ${action} ${id} with the key ${key}`];
      if (action === 'add') assert.equal(await queue.addIfNew(data, { jobId: id, key }), model.add(model.waiting, job), what);
      if (action === 'delay') assert.equal(await queue.addIfNew(data, { jobId: id, key, delay: '10m' }), model.delay(job), what);
      if (action === 'addBatch') {
        const jobs = ids.map((one, position) => ({ id: one, key, data: 100 * (position + 1) + data }));
        const results = await Promise.all(jobs.map((one) => queue.addIfNew(one.data, { jobId: one.id, key })));
        assert.deepEqual(
          results,
          jobs.map((one) => model.add(model.waiting, one)),
          what,
        );
      }
      if (action === 'replace') {
        await queue.replace(id, data, { key, delay: '10m' });
        model.replace(job);
        const delayed = await queue.getJobs({ state: 'delayed' });
        assert.deepEqual(new Set(delayed.map((one) => one.data)), new Set(model.delayed.map((one) => one.data)), what);
      }
      if (action === 'cancelGenerated') {
        const generated = await queue.add(data, { key, delay: '10m' });
        assert.deepEqual([await queue.cancel(generated), await queue.cancel(generated)], [true, false], what);
      }
      if (action === 'cancel') assert.equal(await queue.cancel(id), model.cancel(id), what);
      if (action === 'remove') {
        assert.equal(
          await queue.remove(id),
          model.remove((one) => one.id === id),
          what,
        );
        // An ordered queue can have a job with the id for each key.
        if (ordered) while (await queue.remove(id));
      }
      if (action === 'purge') {
        await queue.purge();
        model.remove(() => true);
      }
      if (action === 'produce') {
        const partition = partitioners[partitioner](Buffer.from(key ?? ''), partitions, data);
        await cluster.produce(name, [{ key: key ?? null, value: String(data), partition }]);
        model.waiting.push({ ...job, id: `other-${data}` });
      }
    }
    if (startsWorkerFirst) await queue.resume();
    else startWorker();
    cluster.advanceTime('11m');
    await cluster.waitForQueue(name);
    const expected = model.jobsThatRun();
    assert.deepEqual(
      ran.toSorted((a, b) => a - b),
      expected.map(({ data }) => data).toSorted((a, b) => a - b),
    );
    for (const { id, key } of expected.filter((job) => !job.id.startsWith('other')))
      assert.equal(await queue.addIfNew(-1, { jobId: id, key: ordered ? key : 'another' }), false, `${id} is still taken`);
  });
}
