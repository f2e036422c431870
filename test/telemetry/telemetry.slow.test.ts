/** Client telemetry on three brokers: subscriptions, the protocol's rules, the list of clients, /metrics and the CLI. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { alterConfigs, describeCluster, listClients, type ConfigChange, type ConnectedClient } from '@jackdaw/client';
import type { ClientDetails, ClientPage } from '@jackdaw/console';
import { apis, codecGzip, codecLz4, codecSnappy, codecZstd, ErrorCode, zeroUuid } from '@jackdaw/protocol';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { ApiClient } from '../console-api/api-client.ts';
import { RawConnection } from '../hardening/raw-connection.ts';
import { runJackdaw } from '../queue/run-jackdaw.ts';
import { metricsData, producerMetrics, producerPrefix } from './payloads.ts';
import { PushingClient } from './pushing-client.ts';

const maxBytes = 500_000;
const healthy = metricsData(producerMetrics(4, 0, 0));
const connections: RawConnection[] = [];
let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ brokers: 3, config: { 'admin.port': 0, 'telemetry.max.bytes': maxBytes } });
});
after(async () => {
  for (const connection of connections) connection.close();
  await cluster.stop();
});

async function connect(clientId: string, brokerId = 1): Promise<PushingClient> {
  const connection = await RawConnection.open(Number(cluster.broker(brokerId).address.split(':').at(-1)));
  connections.push(connection);
  return new PushingClient(connection, clientId);
}

async function subscribed(clientId: string, brokerId = 1): Promise<PushingClient> {
  const client = await connect(clientId, brokerId);
  await client.introduce();
  assert.equal((await client.subscribe()).errorCode, ErrorCode.NONE);
  return client;
}

/** Null deletes a config. Returns the error, or `NONE` once every broker has the change. */
async function alter(name: string, configs: Readonly<Record<string, string | null>>): Promise<string> {
  const changes = Object.entries(configs).map(([key, value]): ConfigChange => ({
    key,
    value,
    operation: value === null ? 'delete' : 'set',
  }));
  const { error } = await alterConfigs(await cluster.client(), { type: 'client-metrics', name }, changes);
  if (error !== undefined) return `${error.codeName}: ${error.message}`;
  const request = { resources: [{ resourceType: 16, resourceName: name, configurationKeys: null }] };
  for (const { id } of cluster.brokers) {
    await cluster.waitFor('the subscription', async () => {
      const [result] = (await (await cluster.client()).callNode(id, apis.describeConfigs, request)).results;
      return changes.every(({ key, value }) => result?.configs.find((one) => one.name === key)?.value === (value ?? ''));
    });
  }
  return 'NONE';
}

/** Waits until the client is listed in this state. A push may be decoded after its response. */
async function listed(clientId: string, isExpected: (client: ConnectedClient) => boolean): Promise<ConnectedClient> {
  let found: ConnectedClient | undefined;
  await cluster.waitFor(`client ${clientId}`, async () => {
    [found] = (await listClients(await cluster.client(), { clientId, includeSeries: true })).clients;
    return found !== undefined && isExpected(found);
  });
  assert.ok(found !== undefined);
  return found;
}

const isReporting = ({ telemetry }: ConnectedClient): boolean => telemetry === 'reporting';
const adminPort = (): number => cluster.broker(1).broker?.adminPort ?? 0;
const scrape = async (): Promise<string> => (await fetch(`http://127.0.0.1:${adminPort()}/metrics`)).text();

test('the APIs are advertised once a subscription exists, and earlier clients are marked', async () => {
  assert.equal(await (await connect('early')).introduce('old-client', '0.9'), false);
  assert.match((await runJackdaw(cluster, 'client list')).stderr, /create one with .*client subscribe/);
  assert.equal(await alter('fast', { metrics: producerPrefix, 'interval.ms': '100', match: 'client_id=fast-.*' }), 'NONE');
  assert.equal(await alter('slow', { metrics: '*', 'interval.ms': '600000', match: 'client_id=slow-.*' }), 'NONE');
  assert.equal(await (await connect('late')).introduce(), true);
  assert.deepEqual(await listed('early', () => true), {
    clientId: 'early',
    user: 'User:ANONYMOUS',
    address: '127.0.0.1',
    software: 'old-client',
    version: '0.9',
    brokers: [1],
    connections: 1,
    requests: 1,
    telemetry: 'not-offered',
    latencyAvgMs: null,
    latencyMaxMs: null,
    retries: null,
    errors: null,
    instances: [],
  });
  assert.equal((await listed('late', () => true)).telemetry, 'none');
});

test('an invalid subscription is rejected with its reason', async () => {
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ['interval', '100', /^INVALID_REQUEST: Unknown client metrics config name: interval/],
    ['interval.ms', '99', /^INVALID_REQUEST: .*at least 100/],
    ['interval.ms', 'soon', /^INVALID_CONFIG: .*Not a number/],
    ['metrics', 'a,,b', /^INVALID_CONFIG: .*must not be empty/],
    ['metrics', Array.from({ length: 501 }, (_, i) => `m${i}`).join(), /^INVALID_CONFIG: .*501 prefixes.*limit is 500/],
    ['match', 'client_id', /^INVALID_CONFIG: .*write selector=pattern/],
    ['match', 'user=alice', /^INVALID_CONFIG: .*the selectors are client_instance_id/],
    ['match', 'client_id=a,client_id=b', /^INVALID_CONFIG: .*appears twice/],
    ['match', 'client_id=(a', /^INVALID_CONFIG: .*missing closing \)/],
    ['match', 'client_id=(?!a).*', /^INVALID_CONFIG: .*RE2/],
    ['match', 'client_id=(a{100}){9},client_source_port=a{200}', /^INVALID_CONFIG: .*limit is 1000/],
  ];
  for (const [key, value, expected] of cases) assert.match(await alter('invalid', { [key]: value }), expected);
  assert.match(await alter('', { metrics: '*' }), /^INVALID_REQUEST/);
});

test('one request cannot exceed the limit on subscriptions', async () => {
  const configs = [{ name: 'metrics', value: '*' }];
  const resources = Array.from({ length: 100 }, (_, i) => ({ resourceType: 16, resourceName: `many-${i}`, configs }));
  const { responses } = await (await cluster.client()).callAny(apis.alterConfigs, { resources, validateOnly: true });
  assert.deepEqual(
    responses.slice(97).map(({ errorCode }) => errorCode),
    [ErrorCode.NONE, ErrorCode.POLICY_VIOLATION, ErrorCode.POLICY_VIOLATION],
  );
});

test('a client gets the union of the matching subscriptions, with their shortest interval', async () => {
  const match = String.raw`client_id=fast-union,client_software_name=test-.*,client_source_address=127\.0\.0\.1`;
  await alter('more', { metrics: `a.,${producerPrefix}`, 'interval.ms': '5000', match });
  const subscriptionOf = async (clientId: string): Promise<unknown> => {
    const client = await connect(clientId);
    await client.introduce();
    const { requestedMetrics, pushIntervalMs, telemetryMaxBytes } = await client.subscribe();
    assert.equal(telemetryMaxBytes, maxBytes);
    assert.notEqual(client.instanceId, zeroUuid);
    return [requestedMetrics, pushIntervalMs];
  };
  assert.deepEqual(await subscriptionOf('fast-union'), [[producerPrefix, 'a.'], 100]);
  assert.deepEqual(await subscriptionOf('slow-union'), [['*'], 600_000]);
  assert.deepEqual(await subscriptionOf('not-fast-union'), [[], 300_000]);
  assert.equal((await listed('not-fast-union', () => true)).telemetry, 'not-subscribed');
  assert.equal((await listed('slow-union', () => true)).telemetry, 'waiting');
});

test('librdkafka 2.5.0 gets an empty subscription under every name', async () => {
  const cases = [
    ['librdkafka', '2.5.0', 0],
    ['confluent-kafka-python', '2.5.0-rdkafka-2.5.0', 0],
    ['confluent-kafka-dotnet', '2.5.2', 0],
    ['rdkafka-ruby', '0.18.0-librdkafka-2.5.0', 0],
    ['karafka', 'v2.4.8-rdkafka-ruby-v0.17.3-librdkafka-v2.5.0', 0],
    ['librdkafka', '2.5.3', 1],
    ['confluent-kafka-python', '2.5.0-rdkafka-2.6.1', 1],
    ['other', '2.5.0', 1],
  ] as const;
  for (const [name, version, metrics] of cases) {
    const client = await connect('slow-library');
    await client.introduce(name, version);
    assert.equal((await client.subscribe()).requestedMetrics.length, metrics, `${name} ${version}`);
  }
});

test('requests before the interval are throttled, except the last push', async () => {
  const client = await subscribed('slow-throttled');
  assert.equal((await client.subscribe()).errorCode, ErrorCode.THROTTLING_QUOTA_EXCEEDED);
  assert.equal(await client.push(healthy), 'NONE');
  assert.equal(await client.push(healthy), 'THROTTLING_QUOTA_EXCEEDED');
  await listed('slow-throttled', isReporting);
  assert.equal(await client.push(healthy, { terminating: true }), 'NONE');
  assert.equal(await client.push(healthy, { terminating: true }), 'INVALID_REQUEST');
  assert.equal(await client.push(healthy, { clientInstanceId: zeroUuid }), 'INVALID_REQUEST');
  assert.deepEqual((await listed('slow-throttled', () => true)).instances, []);
});

test('after a subscription is deleted, the client resubscribes at once and its metrics become unknown', async () => {
  await alter('brief', { metrics: '*', match: 'client_id=brief' });
  const client = await subscribed('brief');
  assert.equal(await client.push(healthy), 'NONE');
  assert.equal((await listed('brief', isReporting)).retries, 0);
  await alter('brief', { metrics: null, match: null });
  assert.equal(await client.push(healthy), 'UNKNOWN_SUBSCRIPTION_ID');
  const { errorCode, requestedMetrics } = await client.subscribe();
  assert.deepEqual([errorCode, requestedMetrics], [ErrorCode.NONE, []]);
  const { telemetry, latencyAvgMs, retries } = await listed('brief', () => true);
  assert.deepEqual([telemetry, latencyAvgMs, retries], ['not-subscribed', null, null]);
});

test('every codec is accepted, and deltas add up', async () => {
  const client = await subscribed('fast-codecs');
  for (const codec of [codecGzip, codecSnappy, codecLz4, codecZstd] as const) {
    const payload = nodeCodecs.compress(codec, metricsData(producerMetrics(2.5, 3, 1), { group_id: 'billing' }));
    assert.equal(await client.pushWhenDue(payload, { compressionType: codec }), 'NONE');
  }
  const { latencyAvgMs, latencyMaxMs, errors, instances } = await listed('fast-codecs', ({ retries }) => retries === 12);
  assert.deepEqual([latencyAvgMs, latencyMaxMs, errors], [2.5, 5, 4]);
  assert.deepEqual(instances[0]?.attributes, { group_id: 'billing' });
  assert.deepEqual(instances[0].series[0], { name: `${producerPrefix}record.error.total`, labels: {}, kind: 'delta', value: 1 });
  const page = await scrape();
  assert.match(page, /^jackdaw_client_retries_total\{user="User:ANONYMOUS",client_id="fast-codecs"\} 12$/m);
  assert.match(page, /^jackdaw_client_request_latency_avg_seconds\{.*"fast-codecs"\} 0.0025$/m);
  assert.equal(await client.pushWhenDue(new Uint8Array(0), { compressionType: codecZstd }), 'NONE');
  await listed('fast-codecs', ({ retries }) => retries === null);
});

test('a bad push gets its error code, and the client is shown as rejected', async () => {
  const client = await subscribed('fast-bad');
  const bomb = nodeCodecs.compress(codecGzip, new Uint8Array(maxBytes + 1));
  assert.equal(await client.pushWhenDue(healthy, { compressionType: 5 }), 'UNSUPPORTED_COMPRESSION_TYPE');
  assert.equal(await client.pushWhenDue(new Uint8Array(maxBytes + 1)), 'TELEMETRY_TOO_LARGE');
  assert.equal(await client.pushInvalid(healthy, { compressionType: codecGzip }), 'INVALID_RECORD');
  assert.equal(await client.pushInvalid(healthy.subarray(0, -1)), 'INVALID_RECORD');
  assert.equal(await client.pushInvalid(bomb, { compressionType: codecGzip }), 'TELEMETRY_TOO_LARGE');
  const { instances } = await listed('fast-bad', ({ telemetry }) => telemetry === 'rejected');
  assert.equal(instances[0]?.pushError, 'TELEMETRY_TOO_LARGE');
  assert.equal(await client.pushWhenDue(healthy), 'NONE');
  await listed('fast-bad', isReporting);
});

test('idle brokers and NaN do not count as latency, and cumulative sums are not added twice', async () => {
  const client = await subscribed('fast-nodes');
  const payloadWith = (retries: number): Buffer =>
    metricsData([
      { name: `${producerPrefix}request.latency.avg`, value: Number.NaN },
      ...[0, 2, 4].map((value) => ({
        name: `${producerPrefix}node.request.latency.avg`,
        value,
        labels: { node: String(value) },
      })),
      { name: `${producerPrefix}record.retry.total`, value: retries, kind: 'cumulative' },
    ]);
  for (const retries of [5, 7]) assert.equal(await client.pushWhenDue(payloadWith(retries)), 'NONE');
  const { latencyAvgMs, latencyMaxMs, errors } = await listed('fast-nodes', ({ retries }) => retries === 7);
  assert.deepEqual([latencyAvgMs, latencyMaxMs, errors], [3, null, null]);
  assert.doesNotMatch(await scrape(), /^jackdaw_client_(errors_total|request_latency_max_seconds)\{.*fast-nodes/m);
});

test('series beyond the limits are counted, and do not affect the summary', async () => {
  const client = await subscribed('fast-wide');
  const many = Array.from({ length: 2_500 }, (_, i) => ({ name: `m${i}`, value: i }));
  const long = [
    { name: 'n'.repeat(257), value: 1 },
    { name: 'labeled', value: 1, labels: { a: 'v'.repeat(257) } },
  ];
  assert.equal(await client.push(metricsData([...long, ...many, ...producerMetrics(9, 1, 0)])), 'NONE');
  const { latencyAvgMs, instances } = await listed('fast-wide', isReporting);
  assert.deepEqual([latencyAvgMs, instances[0]?.series.length, instances[0]?.omittedSeries], [9, 2_000, 506]);
});

test('a broker accepts a push from an instance that it has never seen, and the list merges the brokers', async () => {
  const first = await subscribed('fast-moving', 1);
  assert.equal(await first.push(metricsData(producerMetrics(10, 2, 0))), 'NONE');
  const second = Object.assign(await connect('fast-moving', 2), {
    instanceId: first.instanceId,
    subscriptionId: first.subscriptionId,
  });
  await second.introduce();
  assert.equal(await second.push(metricsData(producerMetrics(20, 3, 0))), 'NONE');
  const { brokers, latencyAvgMs, instances } = await listed('fast-moving', ({ retries }) => retries === 5);
  assert.deepEqual([brokers, latencyAvgMs, instances.map(({ brokerId }) => brokerId)], [[1, 2], 20, [2]]);
  first.connection.close();
  second.connection.close();
  const isGone = async (): Promise<boolean> =>
    (await listClients(await cluster.client(), { clientId: 'fast-moving' })).clients.length === 0;
  await cluster.waitFor('the client to disappear', isGone);
});

test("clients' text is escaped in /metrics and the CLI, and long ids stay distinct", async () => {
  const hostile = 'fast-"\\\u001b[31m';
  for (const clientId of [hostile, `fast-${'x'.repeat(9_000)}a`, `fast-${'x'.repeat(9_000)}b`]) {
    const client = await subscribed(clientId);
    assert.equal(await client.push(metricsData([{ name: 'bell\u0007', value: 1, labels: { 'a\n': '\u001b' } }])), 'NONE');
  }
  await listed(hostile, isReporting);
  // The page is cached for a second.
  let page = '';
  await cluster.waitFor('both long ids in /metrics', async () => {
    page = await scrape();
    return page.match(/^jackdaw_client_instances\{.*"fast-x{251}~\w{16}"\} 1$/gm)?.length === 2;
  });
  assert.ok(page.includes('client_id="fast-\\"\\\\\u001b[31m"} 1\n'));
  const { stdout } = await runJackdaw(cluster, `client describe ${hostile}`);
  assert.match(stdout, /^bell\\x07 +a\\x0a=\\x1b +gauge +1$/m);
  assert.ok(!stdout.includes('\u001b'));
});

test('the CLI manages subscriptions, and shows unknown values as dashes', async () => {
  assert.equal((await runJackdaw(cluster, 'client subscribe --match client_id=nobody')).code, 0);
  const isListed = async (): Promise<boolean> =>
    /^jackdaw +30s +client_id=nobody +latency, retries and errors$/m.test(
      (await runJackdaw(cluster, 'client subscriptions')).stdout,
    );
  await cluster.waitFor('the subscription', isListed);
  assert.match((await runJackdaw(cluster, 'client subscribe --metrics org.apache.*')).stderr, /would match no metric/);
  assert.equal((await runJackdaw(cluster, 'client unsubscribe')).code, 0);
  // The two spaces pass an empty argument.
  assert.equal((await runJackdaw(cluster, 'client subscribe standby --metrics  --interval 1m')).code, 0);
  assert.match((await runJackdaw(cluster, 'client unsubscribe nothing')).stderr, /RESOURCE_NOT_FOUND/);
  assert.match((await runJackdaw(cluster, 'client describe nobody')).stderr, /RESOURCE_NOT_FOUND/);
  assert.equal(await (await subscribed('slow-listed')).push(healthy), 'NONE');
  await listed('slow-listed', isReporting);
  const { code, stdout } = await runJackdaw(cluster, 'client list --principal ANONYMOUS');
  assert.equal(code, 0);
  assert.match(stdout, /^early +User:ANONYMOUS +127\.0\.0\.1 +old-client +0\.9 +- +- +- +not-offered$/m);
  assert.match(stdout, /^slow-listed +User:ANONYMOUS +127\.0\.0\.1 +test-client +1\.0 +4\.0 ms +0 +0 +reporting$/m);
});

test('a dead broker is reported by the CLI and the console', async () => {
  const api = new ApiClient(adminPort());
  await cluster.broker(3).kill();
  const isFenced = async (): Promise<boolean> => (await describeCluster(await cluster.client())).brokers[2]?.isFenced === true;
  await cluster.waitFor('the broker to be fenced', isFenced);
  const { code, stdout, stderr } = await runJackdaw(cluster, 'client list');
  assert.equal(code, 4);
  assert.match(stdout, /^early /m);
  assert.match(stderr, /no response from broker 3/);
  const page = await api.get<ClientPage>('/clients?search=old-client');
  assert.deepEqual([page.unreachableBrokers, page.items.map(({ clientId }) => clientId)], [[3], ['early']]);
  const details = await api.get<ClientDetails>('/clients/metrics?clientId=slow-listed');
  assert.deepEqual([details.unreachableBrokers, details.clients[0]?.instances[0]?.series.length], [[3], 4]);
});
