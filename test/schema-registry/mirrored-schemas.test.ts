/** Tests that the registry rejects new schemas while `_schemas` is mirrored from another cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, listOffsets } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { requestRegistry, registryConfig } from './registry-client.ts';

async function register(cluster: TestCluster, subject: string): Promise<string> {
  const schema = JSON.stringify({ type: 'enum', name: subject, symbols: ['A'] });
  return JSON.stringify(await requestRegistry(cluster, ['POST', `/subjects/${subject}/versions`], { body: { schema } }));
}

test('schemas are read-only while a mirror copies them', async (context) => {
  const [source, target] = await Promise.all([1, 2].map(() => startCluster({ brokers: 1, config: registryConfig })));
  assert.ok(source !== undefined && target !== undefined);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  assert.match(await register(source, 'one'), /"status":200/);
  const to = await target.client();
  const settings = { 'bootstrap.servers': source.bootstrapServers, topics: '*', 'refresh.interval.ms': '200' };
  const changes = Object.entries(settings).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  assert.equal((await alterConfigs(to, { type: 'mirror', name: 'old' }, changes)).error, undefined);
  const end = async (): Promise<number> => {
    const [found] = await listOffsets(to, [{ topic: '_schemas', partition: 0, at: 'latest' }]).catch(() => []);
    return found?.offset ?? 0;
  };
  await until('the schemas are copied', async () => (await end()) >= 1);
  assert.match(await register(target, 'two'), /"status":422.*42205.*read-only while mirror old copies it/);
  assert.equal(await end(), 1);
});
