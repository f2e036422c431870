/** Tests which schemas a record may be decoded with. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findRecordSchema, schemaFrameOf } from '../src/index.ts';

const origins = new Map([
  ['orders-retry', 'orders'],
  ['orders-old', 'orders-retry'],
  ['events', '*'],
  ['a', 'b'],
  ['b', 'a'],
]);

/** The registry has only schema 1, under the subject `orders-value`. */
async function kindOf(topic: string, headers: Readonly<Record<string, string>> = {}, id = 1): Promise<string> {
  const value = Uint8Array.of(0, 0, 0, 0, id);
  const record = {
    topic,
    key: null,
    value,
    headers: Object.entries(headers).map(([key, text]) => ({ key, value: Buffer.from(text) })),
  };
  const found = await findRecordSchema(schemaFrameOf(record, 'value') ?? assert.fail(), {
    withId: async (schema, subject) =>
      schema === 1 ? { id, ...(subject !== 'orders-value' && { isForeign: true as const }) } : null,
    originOf: (name) => origins.get(name) ?? null,
  });
  return found.kind;
}

test('a schema of another subject is foreign, unless the topic’s config leads to that subject', async () => {
  const kinds = await Promise.all(
    ['orders', 'orders-retry', 'orders-old', 'events', 'counts', 'a'].map((topic) => kindOf(topic)),
  );
  assert.deepEqual(kinds, ['own', 'own', 'own', 'own', 'foreign', 'foreign']);
  assert.equal(await kindOf('events', {}, 2), 'unknown');
});

test('a dead letter and a scheduled record use the subjects of the topic that their headers name', async () => {
  assert.equal(await kindOf('dead', { '__dlq.errors.topic': 'orders' }), 'own');
  assert.equal(await kindOf('dead', { '__dlq.errors.topic': 'orders-retry' }), 'own');
  assert.equal(await kindOf('dead', { '__dlq.errors.topic': 'later', 'deliver-to': 'orders' }), 'own');
  assert.equal(await kindOf('dead', { '__connect.errors.topic': 'orders' }), 'own');
  assert.equal(await kindOf('dead', { '__dlq.errors.topic': 'counts' }), 'foreign');
});
