/** Tests records that cannot be delivered: their retries, and the reasons in listings, the console API and cluster health. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { alterConfigs, createAcls, deleteTopics, listScheduledRecords, listStuckSchedules, type Cluster } from '@jackdaw/client';
import type { WaitingRecords } from '@jackdaw/console';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';

const headers = (after: string, more: Record<string, string> = {}) =>
  Object.entries({ 'deliver-after': after, 'deliver-to': 'orders', ...more }).map(([key, value]) => ({ key, value }));
const large = randomBytes(3_000).toString('base64');

/** Starts a cluster with a record that is too large for its target, and waits until the target has rejected it. */
async function stuckCluster(context: TestContext, config: Record<string, string> = {}, configs: Record<string, string> = {}) {
  const jackdaw = await startCluster({ config });
  context.after(() => jackdaw.stop());
  await jackdaw.createTopic('orders', { configs: { 'max.message.bytes': '1000' } });
  await jackdaw.createTopic('later', { configs: { 'jackdaw.schedule.enable': 'true', ...configs } });
  await jackdaw.produce('later', [{ value: large, headers: headers('0', { 'deliver-id': 'a' }) }]);
  const client = await jackdaw.client();
  await jackdaw.waitFor('the rejection', async () => (await reasons(client)).length > 0);
  return { jackdaw, client };
}

async function reasons(client: Cluster): Promise<string[]> {
  return (await listStuckSchedules(client, () => assert.fail('every broker responds'))).map(({ reason }) => reason);
}

async function setConfig(client: Cluster, name: string, key: string, value: string): Promise<void> {
  const { error } = await alterConfigs(client, { type: 'topic', name }, [{ key, value, operation: 'set' }]);
  assert.equal(error, undefined);
}

function run({ bootstrapServers }: TestCluster, commandLine: string): Promise<{ stdout: string; stderr: string }> {
  const bin = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
  const args = [bin, ...commandLine.split(' '), '-b', bootstrapServers];
  return promisify(execFile)(process.execPath, args, { env: { ...process.env, NO_COLOR: '1' } });
}

test('a rejected record shows its reason, blocks no others, and is delivered once its target accepts it', async (context) => {
  const { jackdaw, client } = await stuckCluster(context, { 'admin.port': '0' });
  const reason = /1 rejected record is being retried: orders rejected the record: MESSAGE_TOO_LARGE/;
  await jackdaw.produce('later', [{ value: 'small', headers: headers('0') }]);
  assert.deepEqual(await jackdaw.values('orders', { count: 1 }), ['small']);
  assert.match((await run(jackdaw, 'schedule list')).stderr, reason);
  // A record is not listed during an attempt.
  await jackdaw.waitFor('the row', async () =>
    /STUCK\n.* orders +a .*TOO_LARGE/.test((await run(jackdaw, 'schedule list')).stdout),
  );
  assert.match(
    (await run(jackdaw, 'cluster health --exit-code')).stdout,
    new RegExp(`Stuck schedule: +later-0: ${reason.source}`),
  );
  assert.match((await ApiClient.of(jackdaw).get<WaitingRecords>('/topics/later/waiting')).stuck[0]?.reason ?? '', reason);
  await setConfig(client, 'orders', 'max.message.bytes', '100000');
  assert.deepEqual(await jackdaw.values('orders', { count: 2, timeoutMs: 60_000 }), ['small', large]);
  await jackdaw.waitFor('the end of the delivery', async () => (await reasons(client)).length === 0);
  assert.doesNotMatch((await run(jackdaw, 'cluster health')).stdout, /Stuck/);
});

test('a rejected record can be cancelled by its id', async (context) => {
  const { jackdaw, client } = await stuckCluster(context);
  await jackdaw.produce('later', [{ value: null, headers: [{ key: 'deliver-id', value: 'a' }] }]);
  assert.deepEqual(await listScheduledRecords(client, { topic: 'later', limit: 10 }), []);
  assert.deepEqual(await reasons(client), []);
});

test('a rejected record goes to a dead-letter topic that is configured later', async (context) => {
  const { jackdaw, client } = await stuckCluster(context);
  await jackdaw.createTopic('dlq.later', { configs: { 'errors.deadletterqueue.group.enable': 'true' } });
  await setConfig(client, 'later', 'jackdaw.schedule.dead.letter.topic', 'dlq.later');
  assert.deepEqual(await jackdaw.values('dlq.later', { count: 1 }), [large]);
});

test('a record that waits for a missing dead-letter topic returns to its target when that config is removed', async (context) => {
  const { jackdaw, client } = await stuckCluster(context, {}, { 'jackdaw.schedule.dead.letter.topic': 'dlq.missing' });
  const [record] = await listScheduledRecords(client, { topic: 'later', limit: 1 });
  assert.match(record?.stuckReason ?? '', /MESSAGE_TOO_LARGE.*; cannot write to the dead-letter topic dlq\.missing/);
  await setConfig(client, 'orders', 'max.message.bytes', '100000');
  await setConfig(client, 'later', 'jackdaw.schedule.dead.letter.topic', '');
  assert.deepEqual(await jackdaw.values('orders', { count: 1, timeoutMs: 30_000 }), [large]);
});

test('a missing target is reported', async (context) => {
  const { jackdaw, client } = await stuckCluster(context);
  await deleteTopics(client, ['orders']);
  const expected = 'cannot deliver to orders: the topic does not exist';
  await jackdaw.waitFor('the new reason', async () => (await reasons(client))[0] === expected);
});

test('a user who may only describe the topic does not see the reason', async (context) => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'allow.everyone.if.no.acl.found': 'true' };
  const { client } = await stuckCluster(context, config);
  const entry = { patternType: 'LITERAL', principal: 'User:ANONYMOUS', host: '*', operation: 'DESCRIBE' } as const;
  await createAcls(client, [
    { ...entry, resourceType: 'TOPIC', resourceName: 'later', permission: 'ALLOW' },
    { ...entry, resourceType: 'CLUSTER', resourceName: 'kafka-cluster', permission: 'DENY' },
  ]);
  assert.match((await reasons(client))[0] ?? '', /^delivery has failed; the reason requires WRITE/);
});

test('a rejected record is delivered to its target while the dead-letter topic is missing', async (context) => {
  const { jackdaw, client } = await stuckCluster(context, {}, { 'jackdaw.schedule.dead.letter.topic': 'dlq.missing' });
  await jackdaw.waitFor('both reasons', async () => /MESSAGE_TOO_LARGE.*dlq.missing/.test((await reasons(client)).join()));
  await setConfig(client, 'orders', 'max.message.bytes', '100000');
  assert.deepEqual(await jackdaw.values('orders', { count: 1, timeoutMs: 60_000 }), [large]);
  await jackdaw.waitFor('the end of the delivery', async () => (await reasons(client)).length === 0);
});
