/** Tests that retry and schedule settings are validated when they are set. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';

const valid = { 'jackdaw.retry.to': 'payments', 'jackdaw.retry.delays': '10s,PT1M' };

const unworkable: readonly (readonly [key: string, value: string, cause: RegExp])[] = [
  ['jackdaw.retry.to', 'retries', /cannot deliver to itself/],
  ['jackdaw.retry.to', 'a b/c', /Topic name is invalid/],
  ['jackdaw.retry.to', '__consumer_offsets', /internal topic/],
  ['jackdaw.retry.delays', ',', /needs at least one delay/],
  ['jackdaw.retry.delays', '1 day, 2:00:00', /one delay or two/],
  ['jackdaw.retry.dead.letter.topic', 'payments.DLT', /must begin with dlq\./],
  ['jackdaw.retry.dead.letter.topic', 'dlq.a b', /Topic name is invalid/],
  ['jackdaw.schedule.dead.letter.topic', 'dlq.payments', /no effect on a retry topic; use jackdaw\.retry\.dead/],
];

test('settings that can never work are rejected when a topic is created or altered', async (context) => {
  const jackdaw = await startCluster();
  context.after(() => jackdaw.stop());
  for (const [key, value, cause] of unworkable) {
    await assert.rejects(jackdaw.createTopic('retries', { configs: { ...valid, [key]: value } }), cause);
  }
  await jackdaw.createTopic('retries', { configs: valid });
  const client = await jackdaw.client();
  for (const [key, value, cause] of unworkable) {
    const { error } = await alterConfigs(client, { type: 'topic', name: 'retries' }, [{ key, value, operation: 'set' }]);
    assert.match(error?.message ?? '', cause);
  }
});
