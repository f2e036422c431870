/** Tests how long the gateway's cache keeps the result of a schema lookup. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorCodes, RegistryError, type StoredSchema } from '@jackdaw/schemas';
import { SchemaCodecs } from '../src/records/schema-codecs.ts';

const user = { principal: { type: 'User', name: 'anna', isTokenAuthenticated: false }, address: '127.0.0.1' };
const exact: StoredSchema = { id: 1, type: 'AVRO', text: '"string"', references: [] };
const fallback: StoredSchema = { ...exact, text: '"int"', isFallback: true };

test('a fallback or a miss is cached only until more records arrive, and an exact match for longer', async () => {
  const results = [null, fallback, exact];
  const unused = (): never => assert.fail('not part of this test');
  let [nowMs, lookups] = [0, 0];
  const schemaOf = (): Promise<StoredSchema | null> => Promise.resolve(results[lookups++] ?? null);
  const codecs = new SchemaCodecs({
    schemas: {
      schemaOf,
      aclVersion: () => 0,
      contextOfTopic: () => null,
      versionOf: unused,
      idFor: unused,
      originOfTopic: unused,
    },
    clock: { monotonicMs: () => nowMs++, wallMs: () => 0 },
    convertLarge: unused,
  }).forUser(user);
  for (const expected of [null, fallback, exact, exact]) {
    assert.equal(await codecs.withId(1, 't-value'), expected);
    assert.equal(await codecs.withId(1, 't-value'), expected);
    codecs.onRecordsReceived();
  }
  assert.equal(lookups, 3);
});

test('a cached schema is not used once its topic names another context', async () => {
  const unused = (): never => assert.fail('not part of this test');
  let context = '.a';
  const versionOf = (): Promise<StoredSchema> => Promise.resolve({ ...exact, subject: `:${context}:t-value` });
  const codecs = new SchemaCodecs({
    schemas: {
      versionOf,
      aclVersion: () => 0,
      contextOfTopic: () => context,
      schemaOf: unused,
      idFor: unused,
      originOfTopic: unused,
    },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    convertLarge: unused,
  }).forUser(user);
  assert.equal((await codecs.versionOf('t-value', 'latest'))?.subject, ':.a:t-value');
  context = '.b';
  assert.equal((await codecs.versionOf('t-value', 'latest'))?.subject, ':.b:t-value');
});

test('an unavailable registry is reported as such, not as an internal error', async () => {
  const unused = (): never => assert.fail('not part of this test');
  const versionOf = () => Promise.reject(new RegistryError(errorCodes.store, 'The topic _schemas is unavailable'));
  const codecs = new SchemaCodecs({
    schemas: {
      versionOf,
      aclVersion: () => 0,
      contextOfTopic: () => null,
      schemaOf: unused,
      idFor: unused,
      originOfTopic: unused,
    },
    clock: { monotonicMs: () => 0, wallMs: () => 0 },
    convertLarge: unused,
  }).forUser(user);
  await assert.rejects(codecs.versionOf('t-value', 'latest'), { status: 503, message: /_schemas is unavailable/ });
});
