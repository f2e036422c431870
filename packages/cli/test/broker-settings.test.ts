/** Tests reading broker configs while a broker is down, which is how schema commands find the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '@jackdaw/testing';
import { settingsOfBrokers } from '../src/broker-settings.ts';

test('one broker’s response is enough, even if another broker is down', async (context) => {
  const cluster = await startCluster({ brokers: 3 });
  context.after(() => cluster.stop());
  const client = await cluster.client();
  await cluster.broker(1).kill();
  const found = await settingsOfBrokers(client, ['node.id'], (settings) => settings.get('node.id') === '3');
  assert.deepEqual([...found], [[3, new Map([['node.id', '3']])]]);
});
