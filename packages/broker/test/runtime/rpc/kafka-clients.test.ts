/** Tests what a Kafka client gets on the controller port, with each kind of link protection. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { Cluster } from '@jackdaw/client';
import { ApiKey, apis, decodeBody, encodeRequestFrame, ErrorCode, Reader, readResponseHeader, type Api } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { authority, certificateOf, loopback, startSecured, tlsSettings } from '../../core/security/secured-brokers.ts';

const remedy = /Use --bootstrap-server .* with a broker's address/;
const software = { clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '1' };
const describeControllers = { includeClusterAuthorizedOperations: false, endpointType: 2 };

const protections: Readonly<Record<string, () => Record<string, string>>> = {
  'no protection': () => ({}),
  'a password': () => ({
    'security.inter.broker.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'sasl.jaas.config': 'org.apache.kafka.common.security.plain.PlainLoginModule required username="a" password="b" user_a="b";',
  }),
  certificates: () => ({ 'security.inter.broker.protocol': 'SSL', ...tlsSettings() }),
};

for (const [name, settingsOf] of Object.entries(protections)) {
  test(`a controller port with ${name} gives a Kafka client the remedy, and nothing about the cluster`, async (context) => {
    const { controllerPort: port } = await startNode(context, settingsOf());
    if (name !== 'certificates') return expectRemedy(connect(port, '127.0.0.1'));
    const { key, certificate: cert } = certificateOf('broker', loopback);
    await expectRemedy(connectTls({ host: '127.0.0.1', port, ca: authority.certificate, key, cert }));
  });
}

test('Kafka clients on the wrong port', async (context) => {
  const { brokerPort, controllerPort } = await startNode(context, {});

  await context.test("a broker's port rejects a request for the controllers' endpoints, as in Kafka", async () => {
    const socket = connect(brokerPort, '127.0.0.1');
    const { errorCode } = await call(socket, apis.describeCluster, describeControllers);
    assert.equal(errorCode, ErrorCode.MISMATCHED_ENDPOINT_TYPE);
    socket.destroy();
  });

  await context.test('an unknown version of ApiVersions gets the supported versions', async () => {
    const socket = connect(controllerPort, '127.0.0.1');
    const frame = frameOf(apis.apiVersions, software);
    frame.writeInt16BE(99, 6);
    socket.write(frame);
    const { errorCode, apiKeys } = await receive(socket, apis.apiVersions, 0);
    assert.deepEqual([errorCode, apiKeys[0]?.maxVersion], [ErrorCode.UNSUPPORTED_VERSION, apis.apiVersions.maxVersion]);
    socket.destroy();
  });

  await context.test('other clients are disconnected, so that they try their next bootstrap server', async () => {
    const oversized = frameOf(apis.apiVersions, { ...software, clientSoftwareVersion: 'a'.repeat(5_000) });
    const deletion = frameOf(apis.deleteTopics, { topics: [], timeoutMs: 1_000 });
    const metadata = frameOf(apis.metadata, {
      topics: [],
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: false,
    });
    const login = frameOf(apis.saslHandshake, { mechanism: 'PLAIN' }, 'producer-1');
    const python = frameOf(apis.apiVersions, { ...software, clientSoftwareName: 'kafka-python' }, 'jackdaw-importer');
    for (const bytes of [python, metadata, login, deletion, Buffer.from([0, 0, 0, 1, 0]), Buffer.alloc(4), oversized]) {
      const socket = connect(controllerPort, '127.0.0.1').on('error', () => undefined);
      socket.resume().write(bytes);
      await new Promise((resolve) => socket.once('close', resolve));
      assert.equal(socket.bytesRead, 0);
    }
  });

  await context.test("Jackdaw's client skips a controller port among its bootstrap servers", async () => {
    const bootstrapServers = [controllerPort, brokerPort].map((port) => `127.0.0.1:${port}`);
    const cluster = await Cluster.connect({ bootstrapServers });
    assert.equal(cluster.brokers.size, 1);
    await cluster.close();
    await assert.rejects(Cluster.connect({ bootstrapServers: bootstrapServers.slice(0, 1) }), /is a controller port/);
  });
});

async function startNode(
  context: TestContext,
  settings: Record<string, string>,
): Promise<{ brokerPort: number; controllerPort: number }> {
  const [brokerPort = 0, controllerPort = 0] = await freePorts(2);
  const listeners = `PLAINTEXT://127.0.0.1:${brokerPort},CONTROLLER://127.0.0.1:${controllerPort}`;
  await startSecured(context, { listeners, ...settings });
  return { brokerPort, controllerPort };
}

/** Sends what Java's admin client sends first, without SASL and with it. */
async function expectRemedy(socket: Socket): Promise<void> {
  const versions = await call(socket, apis.apiVersions, software);
  assert.deepEqual(
    [versions.errorCode, versions.apiKeys.map(({ apiKey }) => apiKey), versions.finalizedFeatures],
    [ErrorCode.NONE, [ApiKey.ApiVersions, ApiKey.Metadata, ApiKey.SaslHandshake, ApiKey.DescribeCluster], []],
  );
  const { errorCode, errorMessage, clusterId, brokers } = await call(socket, apis.describeCluster, describeControllers);
  assert.deepEqual([errorCode, clusterId, brokers], [ErrorCode.UNSUPPORTED_ENDPOINT_TYPE, '', []]);
  assert.match(errorMessage ?? '', remedy);
  const handshake = await call(socket, apis.saslHandshake, { mechanism: 'PLAIN' });
  assert.equal(handshake.errorCode, ErrorCode.UNSUPPORTED_SASL_MECHANISM);
  assert.match(handshake.mechanisms.join(), remedy);
  socket.destroy();
}

type ApiOf<Draft, Response> = Api<string, number, unknown, Draft, Response, unknown>;

function call<Draft, Response>(socket: Socket, api: ApiOf<Draft, Response>, body: NoInfer<Draft>): Promise<Response> {
  socket.write(frameOf(api, body));
  return receive(socket, api, api.maxVersion);
}

function frameOf<Draft>(api: ApiOf<Draft, unknown>, body: NoInfer<Draft>, clientId = 'adminclient-1'): Buffer {
  const header = { apiKey: api.key, apiVersion: api.maxVersion, correlationId: 7, clientId };
  return Buffer.concat(encodeRequestFrame({ schema: api.request, header, body }));
}

async function receive<Draft, Response>(socket: Socket, api: ApiOf<Draft, Response>, version: number): Promise<Response> {
  let frame = Buffer.alloc(0);
  while (frame.length < 4 || frame.length < 4 + frame.readInt32BE(0)) {
    const [chunk] = (await once(socket, 'data')) as [Buffer];
    frame = Buffer.concat([frame, chunk]);
  }
  const reader = new Reader(frame.subarray(4));
  assert.equal(readResponseHeader(reader, api.key, version), 7);
  return decodeBody(api.response, version, reader);
}
