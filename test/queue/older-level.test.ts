/** Tests `jackdaw/queue` during a rolling upgrade, before the feature level is raised. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '@jackdaw/client';
import { jackdawVersionFeature, supportedFeatures } from '@jackdaw/metadata';
import { PostponeJobError, Queue, Worker } from '@jackdaw/queue';
import { startCluster } from '@jackdaw/testing';

test('below jackdaw.version 4, plain and delayed jobs work, and the new options are rejected with the remedy', async (t) => {
  // A new cluster starts at the highest level that its brokers support.
  const feature = supportedFeatures.find(({ name }) => name === jackdawVersionFeature) ?? assert.fail();
  const original = { ...feature };
  Object.assign(feature, { maxSupportedVersion: 3 });
  t.after(() => Object.assign(feature, original));
  const cluster = await startCluster();
  const queue = new Queue('jobs', { brokers: cluster.bootstrapServers });
  t.after(() => queue.close().then(() => cluster.stop()));

  await queue.create();
  await queue.add(1, { key: 'k' });
  await queue.add(2, { delay: '1h' });
  await queue.replace('cancelled', 3, { delay: '1h' });
  await queue.cancel('cancelled');
  for (const call of [
    () => queue.create({ ordered: true }),
    () => queue.create({ idWindow: '1h' }),
    () => queue.add(4, { jobId: 'a' }),
    () => queue.add(5, { attempts: 3 }),
    () => queue.repeat('a', 6, { every: '1m' }),
    () => queue.pause(),
  ]) {
    await assert.rejects(call, /needs Jackdaw with jackdaw.version 4.*jackdaw cluster features/s);
  }
  for (const call of [
    () => queue.getJob('a'),
    () => queue.purge(),
    () => queue.update({ attempts: 1 }),
    () => queue.update({ uniqueUntilFinished: true }),
    () => queue.update({ rateLimit: { max: 1, per: '1s' } }),
  ]) {
    await assert.rejects(call, /needs Jackdaw with jackdaw.version 5.*jackdaw cluster features/s);
  }
  const change = { key: 'jackdaw.dedup.window.ms', operation: 'set', value: '1000' } as const;
  const { error } = await alterConfigs(await cluster.client(), { type: 'topic', name: 'jobs' }, [change]);
  assert.match(error?.message ?? '', /jackdaw.version.* 4/);
  assert.deepEqual(await queue.counts(), {
    waiting: 1,
    inFlight: 0,
    delayed: 1,
    repeating: 0,
    dead: 0,
    workers: 0,
    paused: false,
  });
});

test('below jackdaw.version 7, a declaration creates a queue, and reports what it cannot change', async (t) => {
  const feature = supportedFeatures.find(({ name }) => name === jackdawVersionFeature) ?? assert.fail();
  const original = { ...feature };
  Object.assign(feature, { maxSupportedVersion: 6 });
  t.after(() => Object.assign(feature, original));
  t.mock.method(process, 'emitWarning', () => undefined);
  const cluster = await startCluster();
  const queue = new Queue('jobs', { brokers: cluster.bootstrapServers });
  t.after(() => queue.close().then(() => cluster.stop()));
  assert.deepEqual(await queue.declare({ revision: 1, attempts: 3 }), []);
  const expected = { option: 'attempts', actual: '3', declared: '4', reason: 'unsupported' };
  assert.deepEqual(await queue.declare({ revision: 2, attempts: 4 }), [expected]);
  for (const type of ['topic', 'group'] as const) {
    const change = { key: 'jackdaw.queue.revision', value: '1', operation: 'set' } as const;
    assert.match(
      (await alterConfigs(await cluster.client(), { type, name: 'jobs' }, [change])).error?.message ?? '',
      /version.* 7/,
    );
  }
});

for (const level of [3, 4]) {
  test(`at jackdaw.version ${level}, postponing uses an attempt and is reported with the remedy`, async (t) => {
    const feature = supportedFeatures.find(({ name }) => name === jackdawVersionFeature) ?? assert.fail();
    const original = { ...feature };
    Object.assign(feature, { maxSupportedVersion: level });
    t.after(() => Object.assign(feature, original));
    const cluster = await startCluster();
    await cluster.createQueue('jobs', { backoff: 1 });
    await cluster.produce('jobs', ['1']);
    const errors: string[] = [];
    const worker = new Worker('jobs', ({ attempt }) => attempt > 1 || Promise.reject(new PostponeJobError('429', { delay: 1 })), {
      brokers: cluster.bootstrapServers,
      onError: ({ message }) => errors.push(message),
    });
    t.after(() => worker.close().then(() => cluster.stop()));
    await cluster.waitForQueue('jobs');
    assert.match(errors.join(), /jackdaw.version 5, so this attempt counts.*features upgrade/);
  });
}
