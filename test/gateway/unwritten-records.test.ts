/** Tests that a produce request of which nothing was written has an error status. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { HttpClient, plainJson } from './http-client.ts';

const type = 'application/vnd.kafka.json.v2+json';
let cluster: TestCluster;
let http: HttpClient;

before(async () => {
  const topics = {
    small: { partitions: 1, configs: { 'max.message.bytes': '1000' } },
    compacted: { partitions: 1, configs: { 'cleanup.policy': 'compact' } },
  };
  cluster = await startCluster({ brokers: 1, topics, config: { 'schema.registry.port': 0 } });
  http = HttpClient.of(cluster);
});
after(() => cluster.stop());

test('a record that exceeds the topic’s limit rejects the request before any record is written', async () => {
  // A batch adds 70 bytes to a value of this size, and JSON adds two quotes.
  const bodyWith = (length: number) => JSON.stringify({ records: [{ value: 1 }, { value: 'x'.repeat(length) }] });
  assert.equal(await http.errorOf('POST', '/topics/small', { type, body: bodyWith(929) }), '413 413');
  assert.deepEqual(await cluster.values('small'), []);
  assert.equal((await http.request('POST', '/topics/small', { type, body: bodyWith(928) })).status, 200);
  assert.equal((await cluster.values('small')).length, 2);
});

test('the status is 200 only if a record was written', async () => {
  const post = (...records: readonly object[]) =>
    http.request('POST', '/topics/compacted', { type, body: JSON.stringify({ records }) });
  assert.equal((await post({ value: 1 }, { value: 2 })).status, 400);
  assert.equal((await post({ value: 1 }, { key: 'a', value: 2 })).status, 200);
});

test('in version 3, a request with a length fails if no record was written', async () => {
  const { data } = (await http.request('GET', '/v3/clusters')).json as { data: { cluster_id: string }[] };
  const path = `/v3/clusters/${data[0]?.cluster_id}/topics/compacted/records`;
  const post = (body: string) => http.request('POST', path, { type: plainJson, body });
  const value = '"value":{"type":"JSON","data":1}';
  assert.equal((await post(`{${value}}{${value}}`)).status, 400);
  const { status, text } = await post(`{${value}}{"key":{"type":"JSON","data":1},${value}}`);
  assert.deepEqual([status, text.match(/(?<="error_code":)\d+/g)], [200, ['40002', '200']]);
});

test('application/json with a schema is rejected, because the schema would be ignored', async () => {
  const body = '{"value_schema_id":1,"records":[{"value":1}]}';
  assert.equal(await http.errorOf('POST', '/topics/small', { type: plainJson, body }), '415 415');
});
