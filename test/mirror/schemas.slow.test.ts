/** Tests that the records of a moved topic are decoded with the schemas that they were written with. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TestCluster } from '@jackdaw/testing';
import { recordWith, registryConfig, requestRegistry } from '../schema-registry/registry-client.ts';
import { migration, setConfigs } from './commands.ts';

const withRegistry = { config: registryConfig };
const fast = { 'promotion.idle.ms': '0', 'refresh.interval.ms': '200' };

async function register(cluster: TestCluster, subject: string, body: object): Promise<number> {
  const response = await requestRegistry(cluster, ['POST', `/subjects/${subject}/versions`], { body });
  assert.equal(response.status, 200, JSON.stringify(response.body));
  return (response.body as { id: number }).id;
}

test('in a move by steps, the registries assign different ids, and a promotion needs the new schemas', async (context) => {
  const { source, target, to, expect, untilComplete } = await migration(context, withRegistry, withRegistry);
  for (const topic of ['orders', 'payments']) await source.createTopic(topic);
  assert.equal(await register(source, 'orders-value', recordWith(1)), 1);
  await expect(`create old --source ${source.bootstrapServers} --topic orders,payments`, 0, /^_schemas +_schemas/m);
  await setConfigs(to, 'mirror', 'old', fast);
  await untilComplete();
  await expect('promote old _schemas orders', 0);
  assert.equal(await register(target, 'orders-value', recordWith(1)), 1);

  const payment = recordWith(1, 'Payment');
  assert.equal(await register(source, 'payments-value', payment), 2);
  await expect('promote old payments', 1, /^schemas: .* lacks them: id 2 of payments-value$/m);
  const setMode = (mode: string) => requestRegistry(target, ['PUT', '/mode/payments-value?force=true'], { body: { mode } });
  await setMode('IMPORT');
  await register(target, 'payments-value', { ...payment, id: 2, version: 1 });
  await setMode('READWRITE');
  // An import does not bring this registry's ids back down to the source's.
  assert.equal(await register(target, 'orders-value', recordWith(2)), 10_000_001);
  await expect('promote old', 0, /payments +open to clients/);
  await expect('delete old', 0);
  assert.equal(await register(target, ':.eu:orders-value', recordWith(1)), 10_000_001);
});

test("a mirror is not created if this cluster's registry would not get the source's schemas", async (context) => {
  const { source, target, to, expect, untilComplete } = await migration(context, withRegistry, withRegistry);
  await source.createTopic('orders');
  await register(source, 'orders-value', recordWith(1));
  const create = `create old --source ${source.bootstrapServers} --topic orders`;
  await expect(`${create} --prefix east.`, 1, /^schemas: with a prefix/m);
  await register(target, 'notes-value', recordWith(1, 'Note'));
  await expect(create, 1, /^schemas: this cluster has its own _schemas/m);
  await expect(`${create} --exclude _schemas --dry-run`, 0);
  await expect(`${create} --accept schemas`, 0);
  await setConfigs(to, 'mirror', 'old', fast);
  await untilComplete();

  await expect('alter old --unexclude _schemas', 0);
  await expect('promote old orders', 1, /^topic-missing: topic _schemas .* this cluster has another topic named _schemas/m);
  await expect('alter old --exclude _schemas', 0);
  await expect('promote old orders', 0);
});
