/** Tests topics that accept only records with registered schemas (`confluent.value.schema.validation`). */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { requestRegistry, recordWith, registryConfig } from './registry-client.ts';

let cluster: TestCluster;
let id: number;

const checked = { 'confluent.value.schema.validation': 'true' };

before(async () => {
  cluster = await startCluster({
    brokers: 3,
    config: registryConfig,
    topics: {
      orders: { configs: checked, partitions: 3 },
      events: {
        configs: {
          ...checked,
          'confluent.value.subject.name.strategy': 'io.confluent.kafka.serializers.subject.TopicRecordNameStrategy',
        },
      },
      open: {},
    },
  });
  for (const subject of ['orders-value', 'events-Order']) {
    const { body } = await requestRegistry(cluster, ['POST', `/subjects/${subject}/versions`], { body: recordWith(1) });
    ({ id } = body as { readonly id: number });
  }
});
after(() => cluster.stop());

function withSchema(schema: number): Uint8Array {
  const value = Buffer.alloc(6);
  value.writeInt32BE(schema, 1);
  return value;
}

test('records with a registered schema are accepted by every partition leader', async () => {
  await cluster.produce(
    'orders',
    [0, 1, 2].map((partition) => ({ partition, value: withSchema(id) })),
  );
  await cluster.produce('events', [{ value: withSchema(id) }]);
  assert.equal((await cluster.messages('orders')).length, 3);
});

test('records without a registered schema are rejected with INVALID_RECORD and a reason', async () => {
  const produce = (value: Uint8Array | string) => cluster.produce('orders', [{ partition: 0, value }]);
  await assert.rejects(produce(withSchema(id + 100)), /the value uses schema \d+, which is not registered for orders-value/);
  await assert.rejects(produce('plain text'), /the value does not begin with a zero byte and a schema id/);
  assert.equal((await cluster.messages('orders')).length, 3);
  await cluster.produce('open', ['plain text']);
});

test('the record name of a large schema is found too', async () => {
  const { body } = await requestRegistry(cluster, ['POST', '/subjects/events-Large/versions'], {
    body: recordWith(500, 'Large'),
  });
  await cluster.produce('events', [{ value: withSchema((body as { readonly id: number }).id) }]);
  assert.equal((await cluster.messages('events')).length, 2);
});

test('a schema that is registered for another topic is rejected', async () => {
  const { body } = await requestRegistry(cluster, ['POST', '/subjects/other-value/versions'], { body: recordWith(1, 'Other') });
  const other = withSchema((body as { readonly id: number }).id);
  await assert.rejects(cluster.produce('orders', [{ value: other }]), /not registered for orders-value/);
  await assert.rejects(cluster.produce('events', [{ value: other }]), /not registered for events-<its record name>/);
});

test('a newly registered schema is accepted by every broker, and so are tombstones', async () => {
  for (let fields = 2; fields <= 10; fields++) {
    const { body } = await requestRegistry(cluster, ['POST', '/subjects/orders-value/versions'], {
      body: recordWith(fields),
      broker: (fields % 3) + 1,
    });
    const value = withSchema((body as { readonly id: number }).id);
    await cluster.produce(
      'orders',
      [0, 1, 2].map((partition) => ({ partition, value })),
    );
  }
  await cluster.produce('orders', [{ key: 'gone', value: null }]);
});

test('repeated schema id headers are accepted only if they are equal', async () => {
  const { body } = await requestRegistry(cluster, ['GET', '/subjects/orders-value/versions/1']);
  const registered = `01${(body as { readonly guid: string }).guid.replaceAll('-', '')}`;
  const produce = (...values: string[]) => {
    const headers = values.map((hex) => ({ key: '__value_schema_id', value: Buffer.from(hex, 'hex') }));
    return cluster.produce('orders', [{ value: 'data', headers }]);
  };
  await produce(registered, registered);
  // Protobuf serializers append the message indexes.
  await produce(`${registered}00`);
  await assert.rejects(produce(registered, `01${'07'.repeat(16)}`), /__value_schema_id headers that differ/);
  await assert.rejects(produce(registered, ''), /__value_schema_id headers that differ/);
});

test('an id in a header takes precedence over the prefix, as it does for readers', async () => {
  const { body } = await requestRegistry(cluster, ['GET', '/subjects/orders-value/versions/1']);
  const [registered, unknown] = [withSchema((body as { readonly id: number }).id), withSchema(999_999)];
  const produce = (header: Uint8Array, value: Uint8Array | string) =>
    cluster.produce('orders', [{ value, headers: [{ key: '__value_schema_id', value: header }] }]);
  await produce(registered.subarray(0, 5), 'data');
  await assert.rejects(produce(unknown.subarray(0, 5), registered), /schema 999999, which is not registered/);
  await produce(Buffer.from('malformed'), registered);
});

test('every partition leader stops accepting a permanently deleted schema', async () => {
  await cluster.createTopic('retired', { configs: checked, partitions: 3 });
  const { body } = await requestRegistry(cluster, ['POST', '/subjects/retired-value/versions'], { body: recordWith(1, 'Old') });
  const value = withSchema((body as { readonly id: number }).id);
  const isRejected = (partition: number): Promise<boolean> =>
    cluster.produce('retired', [{ partition, value }]).then(
      () => false,
      (error: Error) => error.message.includes('not registered'),
    );
  for (const partition of [0, 1, 2]) await cluster.produce('retired', [{ partition, value }]);
  await requestRegistry(cluster, ['DELETE', '/subjects/retired-value']);
  await requestRegistry(cluster, ['DELETE', '/subjects/retired-value?permanent=true']);
  for (const partition of [0, 1, 2]) await cluster.waitFor('a rejection', () => isRejected(partition), 10_000);
});

test('a schema in a context is accepted, unless another context has a different one with its id', async () => {
  await cluster.createTopic('sales', { configs: checked });
  const produce = () => cluster.produce('sales', [{ value: withSchema(1) }]);
  await requestRegistry(cluster, ['POST', '/subjects/:.east:sales-value/versions'], { body: recordWith(1, 'East') });
  await produce();
  await requestRegistry(cluster, ['POST', '/subjects/:.west:sales-value/versions'], { body: recordWith(1, 'West') });
  const isAmbiguous = (error: Error): boolean => error.message.includes('several contexts; choose one with confluent.schema');
  await cluster.waitFor('a rejection', () => produce().then(() => false, isAmbiguous), 10_000);
});
