/** Tests the schema registry on three brokers: every broker serves requests, and the registry survives a leader failure. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { alterConfigs, deleteTopics, describeConfigs, listTopics } from '@jackdaw/client';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import * as kafkajs from 'kafkajs';
import { requestRegistry, recordWith, registryConfig } from './registry-client.ts';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ brokers: 3, config: registryConfig });
});
after(() => cluster.stop());

async function idOf(subject: string, schema: object, broker = 1): Promise<number> {
  const { status, body } = await requestRegistry(cluster, ['POST', `/subjects/${subject}/versions`], { body: schema, broker });
  assert.equal(status, 200, JSON.stringify(body));
  return (body as { readonly id: number }).id;
}

test('an empty registry has no subjects and does not create its topic', async () => {
  assert.deepEqual(await requestRegistry(cluster, ['GET', '/subjects']), { status: 200, body: [] });
  const topics = await listTopics(await cluster.client());
  assert.equal(
    topics.some(({ name }) => name === '_schemas'),
    false,
  );
});

test('a schema registered on one broker is immediately visible on all', async () => {
  const id = await idOf('orders-value', recordWith(1), 2);
  for (const broker of [1, 2, 3]) {
    const { body } = await requestRegistry(cluster, ['GET', `/schemas/ids/${id}`], { broker });
    assert.match((body as { readonly schema: string }).schema, /"name":"Order"/);
    assert.equal(await idOf('orders-value', recordWith(1), broker), id);
  }
  const client = await cluster.client();
  const [described] = await describeConfigs(client, [{ type: 'topic', name: '_schemas' }], { keys: ['cleanup.policy'] });
  assert.equal(described?.entries[0]?.value, 'compact');
});

test('registration continues when the leader of _schemas is killed', async () => {
  const ids = new Set<number>([await idOf('payments-value', recordWith(1, 'Payment'))]);
  const leader = await cluster.waitForLeader('_schemas', 0);
  const [first = 0, second = 0] = [1, 2, 3].filter((id) => id !== leader);
  const registering = (async () => {
    for (let fields = 2; fields <= 40; fields++) {
      ids.add(await idOf('payments-value', recordWith(fields, 'Payment'), fields % 2 === 0 ? first : second));
    }
  })();
  await cluster.broker(leader).kill();
  await registering;
  assert.equal(ids.size, 40);
  const { body } = await requestRegistry(cluster, ['GET', '/subjects/payments-value/versions'], { broker: first });
  assert.deepEqual(
    body,
    Array.from({ length: 40 }, (_, i) => i + 1),
  );
  await cluster.broker(leader).start();
  assert.deepEqual((await requestRegistry(cluster, ['GET', '/subjects/payments-value/versions'], { broker: leader })).body, body);
});

test('the registry is read-only while another registry has members in its group', async () => {
  await idOf('orders-value', recordWith(1));
  const kafka = new kafkajs.default.Kafka({
    brokers: cluster.bootstrapServers.split(','),
    logLevel: kafkajs.default.logLevel.NOTHING,
  });
  const other = kafka.consumer({ groupId: 'schema-registry' });
  await other.connect();
  await other.subscribe({ topics: ['_schemas'] });
  await other.run({ eachMessage: () => Promise.resolve() });
  let fields = 1;
  const register = () =>
    requestRegistry(cluster, ['POST', '/subjects/orders-value/versions'], { body: recordWith(++fields), broker: 2 });
  try {
    await cluster.waitFor('the other registry to be noticed', async () => (await register()).status === 422);
    const { body } = await register();
    assert.match(JSON.stringify(body), /42205.*another registry writes to _schemas \(the group schema-registry has 1 members/);
    assert.equal((await requestRegistry(cluster, ['GET', '/subjects/orders-value/versions/1'])).status, 200);
  } finally {
    await other.disconnect();
  }
  await cluster.waitFor('the end of the other registry', async () => (await register()).status === 200);
});

async function liftProtection(): Promise<void> {
  const change = { key: 'jackdaw.protected', operation: 'set', value: 'false' } as const;
  assert.ifError((await alterConfigs(await cluster.client(), { type: 'topic', name: '_schemas' }, [change])).error);
}

test('writes are rejected with a hint if _schemas is not compacted', async () => {
  const client = await cluster.client();
  const setPolicy = (value: string) =>
    alterConfigs(client, { type: 'topic', name: '_schemas' }, [{ key: 'cleanup.policy', operation: 'set', value }]);
  await liftProtection();
  await setPolicy('delete');
  let fields = 0;
  const register = () =>
    requestRegistry(cluster, ['POST', '/subjects/clicks-value/versions'], { body: recordWith(++fields, 'Click') });
  await cluster.waitFor('the registration to be rejected', async () => (await register()).status !== 200);
  assert.match(JSON.stringify((await register()).body), /cleanup\.policy=delete.*it must be compacted: jackdaw topic config set/);
  await setPolicy('compact');
  await cluster.waitFor('schemas to be taken again', async () => (await register()).status === 200);
});

test('deleting _schemas empties the registry, once its protection is lifted', async () => {
  await liftProtection();
  await deleteTopics(await cluster.client(), ['_schemas']);
  await cluster.waitFor('an empty registry', async () => {
    const { body } = await requestRegistry(cluster, ['GET', '/subjects'], { broker: 3 });
    return JSON.stringify(body) === '[]';
  });
  assert.equal(await idOf('orders-value', recordWith(1)), 1);
});
