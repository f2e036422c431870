/**
 * Tests a connection against a fake broker: version negotiation, pipelining, timeouts and failures.
 */
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import { Connection } from '../src/connection.ts';
import { parseAddress, resolveOptions, type ClientOptions } from '../src/options.ts';
import { systemClientPlatform } from '../src/system-client-platform.ts';
import { startFakeBroker, type FakeRequest } from './fake-broker.ts';

const metadata = { brokers: [], clusterId: 'c', controllerId: 1, topics: [] };

function open(address: string, options: Partial<ClientOptions> = {}): Promise<Connection> {
  return Connection.open(
    parseAddress(address),
    resolveOptions({ bootstrapServers: address, connectTimeoutMs: 2000, ...options }),
  );
}

test('ApiVersions is retried with a lower version if the broker does not support ours', async () => {
  const versions: number[] = [];
  const broker = await startFakeBroker(({ header, respond }) => {
    if (header.apiKey !== ApiKey.ApiVersions) return false;
    versions.push(header.apiVersion);
    const apiKeys = [{ apiKey: ApiKey.ApiVersions, minVersion: 0, maxVersion: 2 }];
    if (header.apiVersion > 2) respond({ errorCode: 35, apiKeys }, 0);
    else respond({ errorCode: 0, apiKeys });
    return true;
  });
  const connection = await open(broker.address);
  assert.equal(versions.length, 2);
  assert.equal(versions[1], 2);
  connection.close();
  await broker.close();
});

for (const [cluster, maxVersion, level, error] of [
  ['Apache Kafka', null, null, null],
  ['a cluster at jackdaw.version 7', 7, 7, null],
  ['a newer cluster', 9, 9, null],
  [
    '0.8.0 at a lower level',
    7,
    6,
    /has jackdaw\.version 6, but this client needs at least 7; raise it with `jackdaw cluster features upgrade`/,
  ],
  ['0.8.0 without a level', 7, null, /has jackdaw\.version 0, .*raise it/],
  ['0.7.0', 6, 6, /has jackdaw\.version 6, .*upgrade the brokers to 0\.8\.0/],
] as const) {
  test(`rejectsOldClusters ${error === null ? 'accepts' : 'rejects'} ${cluster}`, async (context) => {
    const name = 'jackdaw.version';
    const broker = await startFakeBroker(({ respond }) => {
      respond({
        errorCode: 0,
        apiKeys: [],
        supportedFeatures: maxVersion === null ? [] : [{ name, minVersion: 0, maxVersion }],
        finalizedFeaturesEpoch: 1,
        finalizedFeatures: level === null ? [] : [{ name, minVersionLevel: level, maxVersionLevel: level }],
      });
      return true;
    });
    context.after(() => broker.close());
    (await open(broker.address)).close();
    const opening = open(broker.address, { rejectsOldClusters: true });
    if (error === null) (await opening).close();
    else await assert.rejects(opening, { codeName: 'UNSUPPORTED_VERSION', message: error });
  });
}

test('the highest common version is used, and an unsupported API causes an UnsupportedError', async () => {
  const broker = await startFakeBroker(() => false);
  const connection = await open(broker.address);
  assert.equal(connection.versionFor(apis.metadata), 12);
  assert.equal(connection.versionFor(apis.metadata, 9), 9);
  assert.equal(connection.versionFor(apis.fetch), undefined);
  await assert.rejects(connection.call(apis.fetch, { maxWaitMs: 0, minBytes: 0, topics: [] }), { name: 'UnsupportedError' });
  connection.close();
  await broker.close();
});

test('pipelined requests are matched with their responses', async () => {
  const held: FakeRequest[] = [];
  const broker = await startFakeBroker((request) => {
    if (request.header.apiKey !== ApiKey.Metadata) return false;
    held.push(request);
    if (held.length === 3) held.forEach((one, i) => one.respond({ ...metadata, clusterId: `answer ${i}` }));
    return true;
  });
  const connection = await open(broker.address);
  const calls = [0, 1, 2].map(() => connection.call(apis.metadata, { topics: null }));
  assert.deepEqual(
    (await Promise.all(calls)).map((body) => body.clusterId),
    ['answer 0', 'answer 1', 'answer 2'],
  );
  assert.equal(connection.pendingRequests, 0);
  connection.close();
  await broker.close();
});

test('a request timeout closes the connection', async () => {
  const broker = await startFakeBroker(({ header }) => header.apiKey === ApiKey.Metadata);
  const connection = await open(broker.address);
  const slow = connection.call(apis.metadata, { topics: null }, { timeoutMs: 50 });
  const behind = connection.call(apis.metadata, { topics: null }, { timeoutMs: 60_000 });
  await assert.rejects(slow, /did not respond to Metadata within 50 ms/);
  await assert.rejects(behind, { name: 'ConnectionError' });
  assert.ok(connection.isClosed);
  await broker.close();
});

test('M9: the timeout does not expire while the response keeps arriving, but does when it stops', async () => {
  let onRequest = (_socket: FakeRequest['socket']): void => undefined;
  const broker = await startFakeBroker((request) => {
    if (request.header.apiKey === ApiKey.Metadata) onRequest(request.socket);
    return request.header.apiKey === ApiKey.Metadata;
  });
  let nowMs = 0;
  const timers: { delayMs: number; fire: () => void }[] = [];
  const platform = {
    ...systemClientPlatform,
    clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
    scheduler: {
      ...systemClientPlatform.scheduler,
      setTimer: (delayMs: number, fire: () => void) => {
        timers.push({ delayMs, fire });
        return { cancel: () => undefined };
      },
    },
  };
  const connection = await open(broker.address, { platform });
  const slow = connection.call(apis.metadata, { topics: null }, { timeoutMs: 1_000 });
  const socket = await new Promise<FakeRequest['socket']>((resolve) => {
    onRequest = resolve;
  });
  nowMs = 700;
  // The connection reads the clock when part of a response arrives.
  await new Promise<void>((resolve) => {
    platform.clock.monotonicMs = () => {
      resolve();
      return nowMs;
    };
    socket.write(Buffer.of(0, 0, 1, 0, 0));
  });
  nowMs = 1_000;
  timers.at(-1)?.fire();
  assert.deepEqual([connection.isClosed, timers.at(-1)?.delayMs], [false, 700]);
  nowMs = 1_700;
  timers.at(-1)?.fire();
  await assert.rejects(slow, /did not respond to Metadata within 1000 ms/);
  await broker.close();
});

test('a disconnect fails pending requests, and later ones immediately', async () => {
  const broker = await startFakeBroker(({ header, socket }) => {
    if (header.apiKey !== ApiKey.Metadata) return false;
    socket.destroy();
    return true;
  });
  const connection = await open(broker.address);
  await assert.rejects(connection.call(apis.metadata, { topics: null }), { name: 'ConnectionError' });
  await assert.rejects(connection.call(apis.metadata, { topics: null }), { name: 'ConnectionError' });
  await broker.close();
});

test('a response with an unexpected correlation ID closes the connection', async () => {
  const broker = await startFakeBroker(({ header, socket }) => {
    if (header.apiKey !== ApiKey.Metadata) return false;
    socket.write(Buffer.from([0, 0, 0, 4, 0x7f, 0, 0, 1]));
    return true;
  });
  const connection = await open(broker.address);
  await assert.rejects(connection.call(apis.metadata, { topics: null }), /unexpected correlation id/);
  await broker.close();
});

test('a non-Kafka server, a refused connection and an unresponsive server cause different errors', async () => {
  const web = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.resume();
    socket.end('HTTP/1.1 400 Bad Request\r\n\r\n');
  });
  await new Promise<void>((resolve) => web.listen(0, '127.0.0.1', resolve));
  const address = web.address();
  const port = typeof address === 'object' && address !== null ? address.port : 0;
  await assert.rejects(open(`127.0.0.1:${port}`), /does not speak Kafka|closed the connection/);
  await new Promise((resolve) => web.close(resolve));
  await assert.rejects(open(`127.0.0.1:${port}`), /connection refused/);
  const silent = await startFakeBroker(() => true);
  await assert.rejects(open(silent.address, { connectTimeoutMs: 50 }), /did not respond to ApiVersions within 50 ms/);
  await silent.close();
});

test('a token callback that never settles is abandoned after the request timeout, or when the client closes', async (t) => {
  const broker = await startFakeBroker(({ header, respond }) => {
    const apiKeys = [{ apiKey: ApiKey.SaslHandshake, minVersion: 1, maxVersion: 1 }];
    respond(header.apiKey === ApiKey.ApiVersions ? { errorCode: 0, apiKeys } : { errorCode: 0, mechanisms: ['OAUTHBEARER'] });
    return true;
  });
  t.after(() => broker.close());
  const expected = { name: 'ConnectionError', message: /the SASL token callback did not return in time/ };
  const never = new Promise<string>(() => {});
  await assert.rejects(
    open(broker.address, { requestTimeoutMs: 1_000, sasl: { mechanism: 'OAUTHBEARER', token: () => never } }),
    expected,
  );

  const closing = new AbortController();
  const sasl = { mechanism: 'OAUTHBEARER', token: () => (closing.abort(), never) } as const;
  const options = resolveOptions({ bootstrapServers: broker.address, requestTimeoutMs: 3_600_000, sasl });
  await assert.rejects(Connection.open(parseAddress(broker.address), options, closing.signal), expected);
});

test('a response that is not admitted is discarded, and the connection stays usable', async () => {
  const broker = await startFakeBroker(({ header, respond }) => {
    if (header.apiKey !== ApiKey.Metadata) return false;
    // Every other response spans many chunks.
    const length = header.correlationId % 2 === 0 ? 1 : 100;
    const brokers = Array.from({ length }, (_, nodeId) => ({ nodeId, host: 'h'.repeat(10_000), port: 1, rack: null }));
    respond({ ...metadata, brokers });
    return true;
  });
  const connection = await open(broker.address);
  const sizes: number[] = [];
  const calls = [false, false, true, true].map((isAdmitted) => {
    const admit = (bytes: number): boolean => {
      sizes.push(bytes);
      return isAdmitted;
    };
    return connection.call(apis.metadata, { topics: [] }, { admit }).then(
      ({ brokers }) => brokers.length,
      (error: Error) => error.name,
    );
  });
  assert.deepEqual(await Promise.all(calls), ['ResponseDiscardedError', 'ResponseDiscardedError', 1, 100]);
  assert.deepEqual(
    sizes.map((bytes) => bytes > 1_000_000),
    [false, true, false, true],
  );
  connection.close();
  await broker.close();
});
