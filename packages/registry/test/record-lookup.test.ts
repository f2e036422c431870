/** Tests which schema a record's id or GUID resolves to, across contexts and aliases and on brokers with a cached state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoredSchema } from '@jackdaw/schemas';
import type { MemoryBrokers } from './memory-brokers.ts';
import { register, startRegistry, type Version } from './real-formats.ts';

const record = (name: string, field: string, type = 'long'): string =>
  JSON.stringify({ type: 'record', name, fields: [{ name: field, type }] });
const order = { schema: record('Order', 'total', 'Money'), references: [{ name: 'Money', subject: 'money', version: 1 }] };

/** Returns the referenced schema, after checking that the REST API and an in-process lookup agree on it. */
async function moneyOf(brokers: MemoryBrokers, id: number | string, subject: string): Promise<string | undefined> {
  const path = `/schemas/${typeof id === 'string' ? 'guids' : 'ids'}/${id}?subject=${subject}&withReferences=true`;
  const { resolved } = (await brokers.get(path, { broker: 1 })) as { resolved: StoredSchema };
  assert.deepEqual((await brokers.registry(2).schemaOf(id, brokers.caller, subject))?.references, resolved.references);
  return resolved.references[0]?.text;
}

test('a cached state never serves a fallback that a new registration has replaced', async (context) => {
  const brokers = await startRegistry(context, 4);
  await register(brokers, 'other', { schema: '"int"' });
  const lookUp = async (): Promise<unknown[]> => [
    ((await brokers.get('/schemas/ids/1?subject=t-value', { broker: 1 })) as Version).schema,
    JSON.stringify(await brokers.get('/schemas/ids/1/schema?subject=t-value', { broker: 2 })),
    (await brokers.registry(3).schemaOf(1, brokers.caller, 't-value', brokers.advance(0)))?.text,
  ];
  assert.deepEqual(await lookUp(), ['"int"', '"int"', '"int"']);
  await register(brokers, ':.sales:t-value', { schema: '"string"' });
  assert.deepEqual(await lookUp(), ['"string"', '"string"', '"string"']);
  await register(brokers, 't-value', { schema: '"int"' });
  assert.deepEqual(await lookUp(), ['"int"', '"int"', '"int"']);
});

test('an exact match needs no read of the topic, and the fallbacks of one fetch share a read', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, 't-value', { schema: '"int"' });
  const { read } = brokers.calls;
  await brokers.get('/schemas/ids/1?subject=t-value');
  await brokers.registry(0).schemaOf(1, brokers.caller, 't-value');
  assert.equal(brokers.calls.read, read);
  const fetchedMs = brokers.advance(1);
  brokers.advance(1);
  for (const subject of ['a', 'b', 'c']) await brokers.registry(0).schemaOf(1, brokers.caller, subject, fetchedMs);
  assert.equal(brokers.calls.read, read + 1);
  brokers.outage = () => Promise.reject(new Error('no leader'));
  assert.equal(((await brokers.get('/schemas/ids/1?subject=t-value')) as Version).schema, '"int"');
  assert.equal(await brokers.get('/schemas/ids/1?subject=a'), 50001);
});

test('the subject selects the context of a GUID’s references', async (context) => {
  const brokers = await startRegistry(context, 3);
  for (const name of ['dollars', 'cents']) {
    await register(brokers, `:.${name}:money`, { schema: record('Money', name) });
    const { guid } = (await register(brokers, `:.${name}:${name}-value`, order)) as Version & { guid: string };
    assert.equal(await moneyOf(brokers, guid, `${name}-value`), record('Money', name));
    // Cache a fallback for the next subject.
    await moneyOf(brokers, guid, 'cents-value');
  }
});

test('an alias on a referenced subject does not change a registered schema', async (context) => {
  const brokers = await startRegistry(context, 3);
  await register(brokers, 'money', { schema: record('Money', 'cents') });
  await register(brokers, 'new-money', { schema: record('Money', 'dollars') });
  const { id } = await register(brokers, 't-value', order);
  await brokers.send('PUT', '/config/money', { alias: 'new-money' });
  assert.equal(await moneyOf(brokers, id, 't-value'), record('Money', 'cents'));
  brokers.caller = { may: (_, subject) => subject !== 'money' };
  assert.equal(await brokers.get(`/schemas/ids/${id}?withReferences=true`), 403);
  assert.equal(await brokers.get('/subjects/t-value/versions/latest?withReferences=true'), 403);
});
