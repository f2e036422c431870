/** Tests that offloading schema work to a worker does not change the responses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SchemaWorker } from '../src/schema-work.ts';
import { MemoryBrokers } from './memory-brokers.ts';
import { wordFormat } from './word-format.ts';

const long = Array.from({ length: 4_000 }, (_, i) => `word${i}`).join(' ');

async function responsesWith(worker: SchemaWorker | null): Promise<{ readonly answers: unknown[]; readonly work: number }> {
  const brokers = await MemoryBrokers.start(1, worker);
  try {
    const path = '/subjects/s/versions';
    const answers = [
      await brokers.send('POST', path, { schema: long }),
      await brokers.send('POST', path, { schema: `${long} [more]` }),
      await brokers.send('POST', path, { schema: `${long} more and` }),
      await brokers.send('POST', path, { schema: `${long} !` }),
      await brokers.send('POST', '/compatibility/subjects/s/versions?verbose=true', { schema: `${long} [more] other` }),
      await brokers.send('POST', '/subjects/s?normalize=true', { schema: long }),
      await brokers.get(`${path}/1/schema?format=serialized`),
      await brokers.get(path),
    ];
    assert.deepEqual(brokers.calls.errors, []);
    return { answers, work: brokers.calls.work };
  } finally {
    await brokers.close();
  }
}

test('large schemas are parsed and compared by the worker, with identical responses', async () => {
  const direct = await responsesWith(null);
  const deferred = await responsesWith(new SchemaWorker({ formats: [wordFormat] }));
  assert.deepEqual(deferred.answers, direct.answers);
  assert.deepEqual([direct.answers.at(2), direct.answers.at(3)], [40901, 42201]);
  assert.equal(direct.work, 0);
  assert.ok(deferred.work > 5, `${deferred.work} pieces of work`);
});

test('small schemas are not sent to the worker', async () => {
  const brokers = await MemoryBrokers.start(1, new SchemaWorker({ formats: [wordFormat] }));
  for (const schema of ['a', 'a [b]', 'a [b] [c]']) await brokers.send('POST', '/subjects/s/versions', { schema });
  assert.equal(brokers.calls.work, 0);
  await brokers.close();
});
