/** Tests that the brokers reject the deletion of what a feature depends on, while that feature has data. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import {
  alterConfigs,
  apis,
  commitOffsets,
  deleteGroups,
  deleteTopics,
  describeConfigs,
  isDynamicConfig,
  listTopics,
  type Cluster,
} from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { runJackdaw } from './run-jackdaw.ts';
import { createQueue, rejectJobs } from './jobs.ts';

let cluster: TestCluster;
let client: Cluster;
before(async () => {
  cluster = await startCluster({ config: { 'schema.registry.port': 0 } });
  client = await cluster.client();
  await cluster.createTopic('orders');
});
after(() => cluster.stop());

async function succeed(line: string): Promise<void> {
  const { code, stderr } = await runJackdaw(cluster, line);
  assert.equal(code, 0, stderr);
}

/** Returns the error of each topic, or an empty string. */
async function deletionErrorsOf(...topics: string[]): Promise<string> {
  return (await deleteTopics(client, topics)).flatMap(({ error }) => (error ? `${error.codeName}: ${error.message}` : [])).join();
}

async function register(subject: string): Promise<void> {
  const response = await fetch(`${cluster.schemaRegistryUrl}/subjects/${subject}/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: '"string"' }),
  });
  assert.equal(response.status, 200, await response.text());
}

test("a queue's topics, group and group configs cannot be deleted by themselves, but the queue can", async () => {
  await succeed('queue create mail --partitions 1');
  await cluster.produce('mail', ['1']);
  await rejectJobs(cluster, 'mail', 1);
  const remedy = /jackdaw queue delete mail/;
  for (const part of ['mail.schedule', 'dlq.mail', 'dlq.mail.redrive']) assert.match(await deletionErrorsOf(part), remedy);
  assert.match((await deleteGroups(client, ['mail']))[0]?.error?.message ?? '', remedy);
  const request = { groupId: 'mail', topics: [{ topicName: 'mail' }] };
  assert.equal((await client.callAny(apis.deleteShareGroupOffsets, request)).errorCode, ErrorCode.POLICY_VIOLATION);
  const removal = { key: 'share.auto.offset.reset', operation: 'delete', value: null } as const;
  assert.match((await alterConfigs(client, { type: 'group', name: 'mail' }, [removal])).error?.message ?? '', remedy);
  await succeed('queue delete mail --yes');
});

test('a part of an empty queue can be deleted, and so can all parts of a queue with jobs in one request', async () => {
  await succeed('queue create images --partitions 1');
  await cluster.waitFor('the deletion', async () => (await deletionErrorsOf('images.schedule')) === '');
  await cluster.produce('images', ['1']);
  assert.equal(await deletionErrorsOf('dlq.images', 'dlq.images.redrive', 'images'), '');
});

test('a redrive log is needed while its dead-letter topic has records', async () => {
  await createQueue(cluster, 'plain');
  await cluster.produce('plain', ['1']);
  await rejectJobs(cluster, 'plain', 1);
  await succeed('queue redrive dlq.plain');
  assert.match(await deletionErrorsOf('dlq.plain.redrive'), /POLICY_VIOLATION/);
  assert.equal(await deletionErrorsOf('plain', 'dlq.plain', 'dlq.plain.redrive'), '');
});

test('_schemas is needed, and must stay compacted, until its subjects are permanently deleted', async () => {
  await register('orders-value');
  assert.match(await deletionErrorsOf('_schemas'), /^POLICY_VIOLATION: .*jackdaw schema delete/);
  const { code, stderr } = await runJackdaw(cluster, 'topic config set _schemas cleanup.policy=delete --yes');
  assert.equal(code, 1);
  assert.match(stderr, /must stay compact/);
  await succeed('schema delete orders-value --yes');
  assert.match(await deletionErrorsOf('_schemas'), /POLICY_VIOLATION/);
  await succeed('schema delete orders-value --permanent --yes');
  assert.equal(await deletionErrorsOf('_schemas'), '');
});

/** Sends an AlterConfigs request, which removes the overrides that it leaves out. Returns the error, or an empty string. */
async function replaceConfigs(resourceName: string, values: Readonly<Record<string, string>>): Promise<string> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value }));
  const request = { resources: [{ resourceType: 2, resourceName, configs }], validateOnly: false };
  return (await client.callAny(apis.alterConfigs, request)).responses[0]?.errorMessage ?? '';
}

async function overridesOf(name: string): Promise<Record<string, string>> {
  const resource = { type: 'topic', name } as const;
  const [described] = await describeConfigs(client, [resource]);
  const entries = described?.entries.filter((entry) => isDynamicConfig(resource, entry)) ?? [];
  return Object.fromEntries(entries.map((entry) => [entry.name, entry.value ?? '']));
}

test('the topics that brokers and queues create keep the configs that they need, even while they are empty', async () => {
  await succeed('queue create sms --partitions 1');
  await register('sms-value');
  await commitOffsets(client, 'billing', { offsets: [{ topic: 'orders', partition: 0, offset: 0 }] });
  await client.coordinatorOf('transaction', 'payments');
  const needs = {
    __consumer_offsets: 'cleanup.policy',
    __transaction_state: 'cleanup.policy',
    __share_group_state: 'retention.ms',
    _schemas: 'cleanup.policy',
    sms: 'retention.ms',
    'sms.schedule': 'jackdaw.schedule.enable',
    'dlq.sms': 'errors.deadletterqueue.group.enable',
    'dlq.sms.redrive': 'cleanup.policy',
  };
  for (const [name, key] of Object.entries(needs)) {
    const overrides = await overridesOf(name);
    const larger = { 'max.message.bytes': '2000000' };
    assert.match(await replaceConfigs(name, larger), new RegExp(`cannot be removed: .*${key}=${overrides[key]}`), name);
    const { error } = await alterConfigs(client, { type: 'topic', name }, [{ key, operation: 'delete', value: null }]);
    assert.equal(error?.codeName, 'POLICY_VIOLATION', name);
    assert.deepEqual(await overridesOf(name), overrides);
    assert.equal(await replaceConfigs(name, { ...overrides, ...larger }), '', name);
  }
  for (const change of ['__consumer_offsets cleanup.policy=compact,delete', '__share_group_state retention.ms=1000']) {
    assert.match((await runJackdaw(cluster, `topic config set ${change} --yes`)).stderr, /must stay/);
  }
});

test("an operator can change a queue's configs, and can remove them after lifting the protection", async () => {
  await succeed('queue create fax --partitions 1');
  await succeed('topic config set dlq.fax retention.ms=86400000 --yes');
  assert.equal((await overridesOf('dlq.fax'))['retention.ms'], '86400000');
  await succeed('queue update fax --retention 30d');
  await succeed('topic config set dlq.fax jackdaw.protected=false');
  await succeed('topic config unset dlq.fax retention.ms --yes');
  await succeed('queue delete fax --yes');
});

test("a coordinator's topic is needed unless its protection is lifted", async () => {
  await commitOffsets(client, 'billing', { offsets: [{ topic: 'orders', partition: 0, offset: 0 }] });
  assert.match(await deletionErrorsOf('__consumer_offsets'), /jackdaw group delete/);
  assert.match(await deletionErrorsOf('__share_group_state'), /jackdaw group delete/);
  await succeed('topic config set __share_group_state jackdaw.protected=false');
  assert.equal(await deletionErrorsOf('__share_group_state'), '');
});

test('a request that deletes every topic succeeds', async () => {
  await register('orders-value');
  const names = (await listTopics(client)).map(({ name }) => name).filter((name) => name !== '__jackdaw_audit');
  assert.ok(names.includes('_schemas') && names.includes('__consumer_offsets'));
  assert.equal(await deletionErrorsOf(...names), '');
});
