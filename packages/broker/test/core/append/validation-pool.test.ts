/** Tests how the validation pool starts, shares and replaces its threads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BatchRules, ValidationWorkerListener } from '@jackdaw/codecs';
import { ValidationPool } from '../../../src/core/append/validation-pool.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';

const valid = [{ maxTimestamp: 1, offsetOfMaxTimestamp: 0 }];

function poolOf(maxThreads: number) {
  const timers = new ManualTimers();
  const workers: (ValidationWorkerListener & { jobs: string[]; isTerminated: boolean })[] = [];
  const failures: string[] = [];
  const pool = new ValidationPool({
    clock: timers.clock,
    timers,
    maxThreads,
    onFailure: (reason) => failures.push(reason),
    startWorker: (listener) => {
      const worker = { ...listener, jobs: [] as string[], isTerminated: false };
      workers.push(worker);
      return {
        post: (job) => void worker.jobs.push(job.map(({ bytes }) => String(bytes)).join()),
        terminate: () => void (worker.isTerminated = true),
      };
    },
  });
  const run = (name: string) => pool.run(name.charAt(0), [{ bytes: Buffer.from(name), rules: {} as BatchRules }]);
  const start = () => {
    assert.equal(pool.prepare(), false);
    workers.at(-1)!.onReady();
    assert.equal(pool.prepare(), true);
    return workers.at(-1)!;
  };
  return { timers, pool, workers, failures, run, start };
}

test('with no threads allowed, none starts', () => {
  const { pool, workers } = poolOf(0);
  assert.deepEqual([pool.prepare(), workers.length], [false, 0]);
});

test("a user's backlog delays another user's job by only a few jobs", async () => {
  const { run, start } = poolOf(1);
  const worker = start();
  const results = ['a1', 'a2', 'a3', 'a4', 'a5', 'b1'].map(run);
  for (const _ of results) worker.onResults(valid);
  assert.deepEqual(worker.jobs, ['a1', 'a2', 'a3', 'b1', 'a4', 'a5']);
  assert.deepEqual(await results.at(-1), valid);
});

test('threads start under a backlog, up to the limit, and stop when idle', () => {
  const { timers, workers, run, start, failures } = poolOf(2);
  const first = start();
  for (const name of ['a1', 'a2']) void run(name);
  assert.equal(workers.length, 1);
  for (const name of ['a3', 'a4', 'a5']) void run(name);
  workers[1]!.onReady();
  assert.deepEqual(
    workers.map(({ jobs }) => jobs.join()),
    ['a1,a2', 'a3,a4'],
  );
  for (const worker of [first, first, first, workers[1]!, workers[1]!]) worker.onResults(valid);
  timers.pass(60_000);
  assert.deepEqual([workers.map(({ isTerminated }) => isTerminated), failures], [[true, true], []]);
  start();
});

test('the jobs of a thread that fails or hangs end without results, and it is replaced after a backoff', async () => {
  const { timers, pool, workers, failures, run, start } = poolOf(1);
  const failing = start();
  const lost = ['a1', 'a2', 'a3'].map(run);
  failing.onError(new Error('out of memory'));
  assert.deepEqual(await Promise.all(lost), [[], [], []]);
  assert.deepEqual([pool.prepare(), workers.length], [false, 1]);

  timers.pass(30_000);
  const hanging = start();
  const stuck = run('a4');
  timers.pass(15_000);
  assert.deepEqual([await stuck, hanging.isTerminated], [[], true]);
  assert.deepEqual(failures, ['out of memory', 'it stopped responding']);
});

test('closing ends all jobs and starts no further thread', async () => {
  const { pool, workers, run, start } = poolOf(1);
  start();
  const results = ['a1', 'a2', 'a3'].map(run);
  pool.close();
  assert.deepEqual(await Promise.all(results), [[], [], []]);
  assert.deepEqual([pool.prepare(), workers.length], [false, 1]);
});
