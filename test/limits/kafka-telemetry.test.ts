/** Telemetry that expands, floods of client instances, and expensive matches must not hurt the broker or another user. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { until } from '@jackdaw/harness';
import { apis, codecGzip, codecLz4, codecSnappy, codecZstd, ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { RawConnection } from '../hardening/raw-connection.ts';
import { field, metricsData, producerMetrics } from '../telemetry/payloads.ts';
import { PushingClient } from '../telemetry/pushing-client.ts';
import { CappedBroker, mebibyte, skipUnlessLinux } from './capped-broker.ts';

const options = { skip: skipUnlessLinux };
const maxStallMs = 400;
const maxRssBytes = 500 * mebibyte;
const everything = { clientId: null, principal: null, address: null, includeSeries: true };
let broker: CappedBroker;

before(async () => {
  if (options.skip) return;
  broker = await CappedBroker.start({ users: ['alice', 'bob', 'carol', 'mallory'] });
  await setSubscriptions(['all'], { metrics: '*', 'interval.ms': '100' });
});
after(() => (options.skip ? undefined : broker.stop()));

async function setSubscriptions(names: readonly string[], values: Readonly<Record<string, string>>): Promise<void> {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value }));
  const body = { resources: names.map((resourceName) => ({ resourceType: 16, resourceName, configs })), validateOnly: false };
  const { responses } = await (await broker.open()).request({ ...apis.alterConfigs, version: 2, body });
  for (const { errorCode, errorMessage } of responses) assert.equal(errorCode, ErrorCode.NONE, errorMessage ?? '');
}

async function subscribed(connection: RawConnection, clientId = 'app'): Promise<PushingClient> {
  const client = new PushingClient(connection, clientId);
  await client.subscribe();
  return client;
}

function connectionsOf(user: string, count: number): Promise<RawConnection[]> {
  return Promise.all(Array.from({ length: count }, () => broker.open(user)));
}

async function expectBounded(work: () => Promise<unknown>): Promise<void> {
  broker.resetPeakRss();
  const stallMs = await broker.longestStallMs(work);
  assert.ok(stallMs < maxStallMs, `another client waited for ${stallMs} ms of CPU time`);
  assert.ok(broker.peakRssBytes < maxRssBytes, `the broker used ${broker.peakRssBytes} bytes`);
  await broker.expectServing();
}

/** Throws unless a new client of another user gets its metrics listed, with their series. */
async function expectRoomForOthers(clientId: string): Promise<void> {
  const client = await subscribed(await broker.open('bob'), clientId);
  assert.equal(await client.push(metricsData(producerMetrics(5, 0, 0))), 'NONE');
  const isListed = async (): Promise<boolean> => {
    const { clients } = await client.connection.request({
      ...apis.describeClients,
      version: 0,
      body: { ...everything, clientId },
      clientId,
    });
    return clients[0]?.instances[0]?.series.length === 4;
  };
  await until(`the metrics of ${clientId} are listed`, isListed, { timeoutMs: 20_000 });
}

test('decompression bombs are rejected with every codec', options, async () => {
  await expectRoomForOthers('first');
  const zeros = new Uint8Array(20 * mebibyte);
  await expectBounded(async () => {
    for (const codec of [codecGzip, codecSnappy, codecLz4, codecZstd] as const) {
      const client = await subscribed(await broker.open('alice'));
      assert.equal(
        await client.pushInvalid(nodeCodecs.compress(codec, zeros), { compressionType: codec }),
        'TELEMETRY_TOO_LARGE',
      );
    }
  });
});

test('payloads of half a million empty series are decoded off the event loop', options, async () => {
  const points = Buffer.alloc(1_000_000, Buffer.of(0x0a, 0));
  const payload = nodeCodecs.compress(codecGzip, field(1, field(2, field(2, field(1, Buffer.from('m')), field(5, points)))));
  const connections = await connectionsOf('alice', 10);
  await expectBounded(async () => {
    const pushes = connections.map(async (connection) =>
      (await subscribed(connection)).push(payload, { compressionType: codecGzip }),
    );
    assert.deepEqual(new Set(await Promise.all(pushes)), new Set(['NONE']));
    await expectRoomForOthers('beside-empty-series');
  });
});

test('large pushes that fill the queue and the memory for series leave room for other users', options, async () => {
  const labels = { topic: 't'.repeat(200) };
  const payload = metricsData(Array.from({ length: 4_000 }, (_, i) => ({ name: `metric.${i}`, value: i, labels })));
  const connections = await connectionsOf('carol', 50);
  const results = new Set<string>();
  await expectBounded(async () => {
    const flood = connections.map(async (connection) => {
      for (let i = 0; i < 6; i++) results.add(await (await subscribed(connection)).push(payload));
    });
    await Promise.all(flood);
    await expectRoomForOthers('beside-large-pushes');
    await Promise.all(connections.map((one) => one.request({ ...apis.describeClients, version: 0, body: everything })));
  });
  assert.deepEqual(results, new Set(['NONE', 'THROTTLING_QUOTA_EXCEEDED']));
});

test('a flood of instances leaves room for other users, and listing it is bounded', options, async () => {
  const connections = await connectionsOf('mallory', 30);
  let accepted = 0;
  await expectBounded(async () => {
    const flood = connections.map(async (connection) => {
      for (let i = 0; i < 600; i++) {
        const body = { clientInstanceId: zeroUuid };
        const request = { ...apis.getTelemetrySubscriptions, version: 0, body, clientId: 'c'.repeat(10_000) };
        if ((await connection.request(request)).requestedMetrics.length > 0) accepted++;
      }
    });
    await Promise.all(flood);
    await expectRoomForOthers('beside-instances');
    await Promise.all(connections.map((one) => one.request({ ...apis.describeClients, version: 0, body: everything })));
  });
  assert.ok(accepted > 15_000 && accepted <= 16_384, `${accepted} instances got a subscription`);
});

test('matching a long client id against the largest subscriptions does not stall other clients', options, async () => {
  const names = Array.from({ length: 20 }, (_, i) => `slow-${i}`);
  await expectBounded(async () => {
    await setSubscriptions(names, { metrics: 'slow', match: 'client_id=(?:.*a){150}b' });
    const client = new PushingClient(await broker.open('alice'), 'a'.repeat(10_000));
    const [{ errorCode }] = await Promise.all([client.subscribe(), expectRoomForOthers('beside-matching')]);
    assert.equal(errorCode, ErrorCode.NONE);
  });
});
