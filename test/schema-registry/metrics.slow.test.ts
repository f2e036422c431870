/** Tests the API port's Prometheus metrics for requests, schemas, event streams and consumers. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, plainJson } from '../gateway/http-client.ts';
import { requestRegistry, recordWith, registryConfig } from './registry-client.ts';

const brokers = [1, 2, 3];
let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ brokers: brokers.length, topics: ['orders'], config: { ...registryConfig, 'admin.port': 0 } });
});
after(() => cluster.stop());

/** Returns a broker's metric values, keyed by name and labels. */
async function scrape(broker: number): Promise<Map<string, number>> {
  const response = await fetch(`http://127.0.0.1:${cluster.broker(broker).broker?.adminPort}/metrics`);
  const lines = (await response.text()).matchAll(/^(jackdaw_(?:http|registry|gateway)_\S+) (\d+)$/gm);
  return new Map(Array.from(lines, ([, series = '', value]) => [series, Number(value)]));
}

async function whenShown(broker: number, expected: Readonly<Record<string, number>>): Promise<void> {
  await cluster.waitFor(`${JSON.stringify(expected)} at broker ${broker}`, async () => {
    const shown = await scrape(broker);
    return Object.entries(expected).every(([series, value]) => shown.get(series) === value);
  });
}

test('registrations are counted once per cluster, and all brokers report the schema counts', async () => {
  const register = async (subject: string, body: unknown): Promise<number> =>
    (await requestRegistry(cluster, ['POST', `/subjects/${subject}/versions`], { body })).status;
  for (const subject of ['a', 'b', 'c']) assert.equal(await register(subject, recordWith(1)), 200);
  for (const again of [1, 2]) assert.equal(await register('a', recordWith(2)), 200, `${again}`);
  assert.equal(await register('a', { schema: '"string"' }), 409);
  assert.equal((await requestRegistry(cluster, ['PUT', '/config'], { body: { compatibility: 'FULL' } })).status, 200);
  for (const broker of brokers) await whenShown(broker, { jackdaw_registry_subjects: 3, jackdaw_registry_schemas: 2 });
  const counts = await Promise.all(brokers.map(async (id) => (await scrape(id)).get('jackdaw_registry_registrations_total')));
  assert.deepEqual(counts.map(String).toSorted(), ['0', '0', '4']);
  for (const query of ['', '?permanent=true']) await requestRegistry(cluster, ['DELETE', `/subjects/a${query}`]);
  await whenShown(2, { jackdaw_registry_subjects: 2, jackdaw_registry_schemas: 1 });
});

test('requests are counted by application and status, not by path', async () => {
  const http = HttpClient.of(cluster, 2);
  for (const path of ['/subjects', '/schemas/ids/77', '/topics', '/topics/x', '/topics/y', '/x', '/y', '/z']) {
    await http.request('GET', path);
  }
  const expected = {
    'jackdaw_http_requests_total{application="registry",status="200"}': 1,
    'jackdaw_http_requests_total{application="registry",status="404"}': 1,
    'jackdaw_http_requests_total{application="gateway",status="200"}': 1,
    'jackdaw_http_requests_total{application="gateway",status="404"}': 2,
    'jackdaw_http_requests_total{application="none",status="404"}': 3,
  };
  await whenShown(2, expected);
  const series = [...(await scrape(2)).keys()].filter((one) => one.startsWith('jackdaw_http_'));
  assert.deepEqual(series.toSorted(), Object.keys(expected).toSorted());
});

test('event streams and consumers are counted while they are open', async () => {
  const http = HttpClient.of(cluster, 3);
  const streams = [await http.open('GET', '/topics/orders/events', {}), await http.open('GET', '/topics/orders/events', {})];
  assert.equal((await http.request('POST', '/consumers/g', { type: plainJson, body: '{"name": "a"}' })).status, 200);
  await whenShown(3, { jackdaw_gateway_event_streams: 2, jackdaw_gateway_consumers: 1 });
  for (const stream of streams) stream.destroy();
  await http.request('DELETE', '/consumers/g/instances/a');
  await whenShown(3, { jackdaw_gateway_event_streams: 0, jackdaw_gateway_consumers: 0 });
});
