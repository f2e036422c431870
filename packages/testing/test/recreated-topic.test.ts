/** Tests that a topic inherits nothing from a deleted topic with the same name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteTopics } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

const configsByTopic = {
  small: { 'max.message.bytes': '200' },
  compacted: { 'cleanup.policy': 'compact' },
  delayed: { 'jackdaw.delivery.delay.ms': '600000', 'message.timestamp.type': 'LogAppendTime' },
  scheduled: { 'jackdaw.schedule.enable': 'true' },
  validated: { 'confluent.value.schema.validation': 'true' },
};

test('a re-created topic has the default configs', async (t) => {
  const topics = Object.fromEntries(Object.entries(configsByTopic).map(([name, configs]) => [name, { partitions: 1, configs }]));
  const cluster = await startCluster({ topics });
  t.after(() => cluster.stop());
  const names = Object.keys(topics);
  await deleteTopics(await cluster.client(), names);
  const value = 'x'.repeat(1_000);
  for (const name of names) {
    await cluster.createTopic(name, { partitions: 1 });
    await cluster.produce(name, [value]);
    assert.deepEqual(await cluster.values(name), [value], name);
  }
});
