/**
 * Tests a `_schemas` topic that another producer has filled, and that is long enough for followers to load it from their local
 * replicas.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '@jackdaw/testing';
import { requestRegistry, registryConfig } from './registry-client.ts';

test('every broker loads a long topic up to its last record', async (context) => {
  const topics = { _schemas: { configs: { 'cleanup.policy': 'compact' } } };
  const cluster = await startCluster({ brokers: 3, topics, config: registryConfig });
  context.after(() => cluster.stop());
  const subjects = Array.from({ length: 3_000 }, (_, i) => `s${i}`);
  const keyOf = (subject: string): string => JSON.stringify({ keytype: 'SCHEMA', subject, version: 1, magic: 1 });
  await cluster.produce(
    '_schemas',
    subjects.map((subject) => ({ key: keyOf(subject), value: JSON.stringify({ subject, version: 1, id: 1, schema: '"int"' }) })),
  );
  await cluster.produce('_schemas', [{ key: keyOf('s0'), value: null }]);
  for (const broker of [1, 2, 3]) {
    assert.deepEqual(
      (await requestRegistry(cluster, ['GET', '/subjects'], { broker })).body,
      subjects.slice(1).toSorted(),
      `broker ${broker}`,
    );
  }
});
