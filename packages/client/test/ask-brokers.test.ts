/**
 * Tests that a dead or unresponsive broker does not block a request that is sent to several brokers.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { test, type TestContext } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import { storageFanOut } from '../src/admin/cluster-info.ts';
import { Cluster } from '../src/cluster.ts';
import { systemClientPlatform } from '../src/system-client-platform.ts';
import { startFakeBroker, type FakeBroker, type FakeRequest } from './fake-broker.ts';

/** Timers run 50 times faster, so that timeouts of several seconds expire quickly. */
const { scheduler } = systemClientPlatform;
const hurried = { ...scheduler, setTimer: (delayMs: number, callback: () => void) => scheduler.setTimer(delayMs / 50, callback) };
const options = {
  platform: { ...systemClientPlatform, scheduler: hurried },
  requestTimeoutMs: 1_000_000,
  connectTimeoutMs: 1_000_000,
};

/** Starts a server that accepts connections but never responds. */
async function startMute(context: TestContext): Promise<string> {
  const server: Server = createServer((socket) => socket.on('error', () => undefined));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("healthy brokers' responses are returned, and brokers that hang or are down are reported", async (context) => {
  const brokers: FakeBroker[] = [];
  const handler =
    (number: number) =>
    (request: FakeRequest): boolean => {
      const { header, respond } = request;
      const nodes = brokers.map(({ port }, i) => ({ nodeId: i + 1, host: '127.0.0.1', port }));
      if (header.apiKey === ApiKey.Metadata) respond({ brokers: nodes, clusterId: 'fake', controllerId: 1, topics: [] });
      // Broker 2 never responds.
      else if (header.apiKey === ApiKey.DescribeLogDirs && number !== 2) respond({ errorCode: 0, results: [] });
      return header.apiKey === ApiKey.Metadata || header.apiKey === ApiKey.DescribeLogDirs;
    };
  for (const number of [1, 2, 3]) brokers.push(await startFakeBroker(handler(number)));
  context.after(() => Promise.all(brokers.map((broker) => broker.close())));
  const cluster = await Cluster.connect({ bootstrapServers: brokers[0]?.address ?? '', ...options });
  context.after(() => cluster.close());
  await brokers[2]?.close();
  const fanOut = storageFanOut(cluster);
  for (let round = 0; round < 2; round++) {
    const silent: number[] = [];
    const responses = await fanOut.ask([1, 2, 3, 4], (id) => silent.push(id));
    assert.deepEqual([[...responses.keys()], silent], [[1], [2, 3, 4]]);
  }
  const asked = brokers[1]?.seen.filter((apiKey) => apiKey === ApiKey.DescribeLogDirs);
  assert.equal(asked?.length, 1, 'abort a hanging transaction is asked no second time');
});

test('an unresponsive bootstrap server is skipped and does not delay closing', async (context) => {
  const mute = await startMute(context);
  const broker = await startFakeBroker(() => false);
  context.after(() => broker.close());
  const cluster = await Cluster.connect({ bootstrapServers: [mute, broker.address], ...options });
  assert.equal(cluster.clusterId, 'fake');
  await cluster.close();
  // If it is the only bootstrap server, the client waits for the full connect timeout.
  const connecting = Cluster.connect({ bootstrapServers: mute, ...options, connectTimeoutMs: 5_000 });
  await assert.rejects(connecting, /did not respond to ApiVersions within 5000 ms/);
});
