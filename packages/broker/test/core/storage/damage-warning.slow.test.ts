/** Tests what running brokers report about a log that was damaged on disk. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { apis } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';

/** Overwrites a record in the leader's segment while that broker is stopped, and reads the topic. */
async function corruptLeader(context: TestContext, brokers: number) {
  const cluster = await startCluster({ brokers, config: { 'admin.port': 0 } });
  context.after(() => cluster.stop());
  await cluster.createTopic('orders', { partitions: 1, replicationFactor: brokers });
  for (const value of ['first', 'the second record', 'third']) await cluster.produce('orders', [value]);
  const broker = cluster.broker(await cluster.waitForLeader('orders', 0));
  await broker.kill();
  const segment = join(cluster.directory, String(broker.id), 'orders-0', `${'0'.repeat(20)}.log`);
  const bytes = readFileSync(segment);
  bytes.write('XXXXXX', bytes.indexOf('second'));
  writeFileSync(segment, bytes);
  await broker.start();
  const reported = async (): Promise<string> => {
    const { damage } = await (await cluster.client()).callNode(broker.id, apis.describeHealth, { wantsAddressCheck: false });
    return damage.map(({ outcome, names }) => `${outcome}: ${names.join()}`).join();
  };
  return { cluster, broker, reported };
}

test('a single broker reports lost records, and /health/settled passes without naming the topic', async (context) => {
  const { cluster, broker, reported } = await corruptLeader(context, 1);
  await cluster.waitFor('the loss is reported', async () => (await reported()) === 'lost: orders-0');
  for (const check of ['ready', 'settled']) {
    const response = await fetch(`http://127.0.0.1:${broker.broker?.adminPort}/health/${check}`);
    const body = await response.text();
    assert.equal(response.status, 200, body);
    assert.doesNotMatch(body, /orders/);
    if (check === 'settled') assert.match(body, /found damaged data in 1 partition .*; this broker has lost records/);
  }
  const getApi = async (path: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${broker.broker?.adminPort}/api/v1/${path}`)).text();
  assert.match(await getApi('overview'), /found damaged data in 1 partition/);
  assert.match(await getApi('attention'), /"damagedPartitions":\[\{"brokerId":1,"names":\["orders-0"\]/);
});

test('a replica that has fetched its damaged records again reports them as repaired', async (context) => {
  const { cluster, reported } = await corruptLeader(context, 3);
  await cluster.waitFor('the repair is reported', async () => (await reported()) === 'repaired: orders-0');
});
