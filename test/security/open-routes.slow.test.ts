/**
 * Calls every port and route of a secured cluster without a login, and checks that none reveals a name or a record. The routes
 * are listed in route-access.ts, and route-access.test.ts keeps that list complete.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { request as httpsRequest } from 'node:https';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import type { Broker } from '@jackdaw/broker';
import { Cluster, createTopics, describeConfigs, Producer } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { ApiKey, apis } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { load } from '../compatibility/this-build.ts';
import { routeAccess, rpcMethods } from './route-access.ts';

type Settings = Record<string, string>;

const { authority, reachableHost, startSecured, tlsSettings } = await load<{
  authority: { certificate: string };
  reachableHost: string;
  startSecured: (context: TestContext, settings: Settings) => Promise<{ broker: Broker }>;
  tlsSettings: () => Settings;
}>('broker', 'test/core/security/secured-brokers');

/** Every topic, group, subject, user, client id and record of the cluster contains this word. */
const secret = 'merger';
const [topic, group, user] = [`${secret}-plans`, `${secret}-lawyers`, `${secret}-admin`];
const metricsPassword = 'a-long-metrics-password';
const adminLogin = `${user}:password`;
const ca = authority.certificate;

interface Ports {
  readonly kafka: number;
  readonly controller: number;
  readonly admin: number;
  readonly console: number;
  readonly api: number;
}

interface Call {
  readonly isTls?: boolean;
  readonly login?: string;
  readonly body?: object;
}

test('no port of a secured cluster reveals a name or a record without a login', { timeout: 120_000 }, async (context) => {
  const ports = await startCluster(context);
  const httpPorts = [
    ['admin', ports.admin, ''],
    ['console', ports.admin, '/api/v1'],
    ['console', ports.console, '/api/v1'],
    ['registry', ports.api, ''],
    ['gateway', ports.api, ''],
  ] as const;

  await context.test('the metrics login sees the names', async () => {
    await retryUntil('the names in /metrics', async () => {
      const { body } = await send(ports.admin, 'GET /metrics', { login: `metrics:${metricsPassword}` });
      assert.match(body, /^jackdaw_metrics_names_hidden 0$/m);
      return (body.includes(`topic="${topic}"`) && body.includes(`group="${group}"`)) || undefined;
    });
  });

  await context.test('other scrapes lose only the series with names, and report that', async () => {
    const whole = await send(ports.admin, 'GET /metrics', { login: `metrics:${metricsPassword}` });
    const { publicLabels } = await load<{ publicLabels: Set<string> }>('broker', 'src/web/observability/hidden-names');
    const labels = new Set(Array.from(whole.body.matchAll(/[{,](\w+)="/g), ([, label = '']) => label));
    const named = ['topic', 'partition', 'group', 'consumergroup', 'user', 'client_id', 'mirror'];
    assert.deepEqual(
      [...labels].filter((label) => !publicLabels.has(label) && !named.includes(label)),
      [],
    );
    for (const call of [{}, { login: 'metrics:wrong' }, { isTls: false, login: `metrics:${metricsPassword}` }]) {
      const { status, body } = await send(ports.admin, 'GET /metrics', call);
      assert.equal(status, 200);
      assert.match(body, /^jackdaw_metrics_names_hidden 1$/m);
      assert.match(body, /^kafka_server_replicamanager_underreplicatedpartitions 0$/m);
      assert.doesNotMatch(body, new RegExp(secret));
    }
  });

  await context.test('over HTTPS, only the open routes respond, and without names', async () => {
    for (const [application, port, prefix] of httpPorts) {
      const { open, login } = routeAccess[application];
      for (const route of [...open, ...login]) {
        const { status, body } = await send(port, route.replace(' ', ` ${prefix}`));
        assert.doesNotMatch(body, new RegExp(secret), route);
        if (login.includes(route)) assert.equal(status, 401, `${route}: ${body}`);
      }
    }
    for (const route of ['GET /', 'GET /metrics', 'GET /health/ready', 'GET /unknown']) {
      for (const port of [ports.admin, ports.console]) assert.doesNotMatch((await send(port, route)).body, new RegExp(secret));
    }
  });

  await context.test('plain HTTP gets only health and metrics, even with a password', async () => {
    for (const [application, port, prefix] of httpPorts) {
      const { open, login } = routeAccess[application];
      for (const route of [...open, ...login]) {
        const { status, body } = await send(port, route.replace(' ', ` ${prefix}`), { isTls: false, login: adminLogin });
        assert.doesNotMatch(body, new RegExp(secret), route);
        if (application === 'admin') assert.equal(status, 200, route);
        else assert.deepEqual([status, body.includes('use https://')], [400, true], route);
      }
    }
  });

  await context.test('the metrics login opens nothing else', async () => {
    const login = `metrics:${metricsPassword}`;
    assert.equal((await send(ports.api, 'GET /topics', { login })).status, 401);
    assert.equal((await send(ports.admin, 'GET /api/v1/topics', { login })).status, 401);
    const body = { user: 'metrics', password: metricsPassword };
    assert.equal((await send(ports.admin, 'POST /api/v1/session', { body })).status, 401);
  });

  await context.test('the Kafka port closes the connection on any request but those of a login', async () => {
    const beforeLogin: readonly number[] = [ApiKey.ApiVersions, ApiKey.SaslHandshake, ApiKey.SaslAuthenticate];
    for (const { key, minVersion } of Object.values(apis).filter((api) => !beforeLogin.includes(api.key))) {
      // A header without a client id, followed by zeros, which most requests decode as empty fields.
      const frame = Buffer.alloc(64);
      frame.writeInt32BE(frame.length - 4);
      frame.writeInt16BE(key, 4);
      frame.writeInt16BE(minVersion, 6);
      const socket = connectTls({ host: '127.0.0.1', port: ports.kafka, ca });
      socket.write(frame);
      assert.equal(await text(socket), '', `API ${key}`);
    }
  });

  await context.test('the controller port serves no method, with or without TLS', async () => {
    const address = { host: '127.0.0.1', port: ports.controller };
    for (const [name, { path }] of Object.entries(rpcMethods)) {
      for (const createConnection of [() => connect(address), () => connectTls({ ...address, ca, ALPNProtocols: ['h2'] })]) {
        const session = connectHttp2('http://127.0.0.1', { createConnection }).on('error', () => undefined);
        const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
        const responded = await new Promise((resolve) => {
          stream.on('error', () => undefined).on('response', () => resolve(true));
          stream.on('close', () => resolve(false)).end(Buffer.alloc(5));
        });
        session.destroy();
        assert.equal(responded, false, name);
      }
    }
  });
});

/** Starts a broker with no setting for the protocol of its HTTP ports, and gives it a topic, a record, a group and a subject. */
async function startCluster(context: TestContext): Promise<Ports> {
  const [consolePort = 0] = await freePorts(1);
  const ofClients = Object.entries(tlsSettings()).flatMap(([key, value]) => [
    [`listener.name.sasl_ssl.${key}`, value],
    [`listener.name.controller.${key}`, value],
  ]);
  const { broker } = await startSecured(context, {
    ...(Object.fromEntries(ofClients) as Settings),
    listeners: 'SASL_SSL://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
    'security.inter.broker.protocol': 'SSL',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required user_${user}="password";`,
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': `User:${user}`,
    'connection.failed.authentication.delay.ms': '0',
    'admin.host': reachableHost,
    'admin.port': '0',
    'jackdaw.console.port': String(consolePort),
    'jackdaw.metrics.password': metricsPassword,
    'schema.registry.host': reachableHost,
    'schema.registry.port': '0',
  });
  const sasl = { mechanism: 'PLAIN', username: user, password: 'password' } as const;
  const cluster = await Cluster.connect({ bootstrapServers: `127.0.0.1:${broker.port}`, clientId: secret, tls: { ca }, sasl });
  context.after(() => cluster.close());
  await createTopics(cluster, [{ name: topic, partitions: 1, replicationFactor: 1 }]);
  const producer = new Producer(cluster);
  await producer.send({ topic, value: Buffer.from(secret) });
  await producer.close();
  // The CLI finds the registry's protocol in this config.
  const key = 'schema.registry.security.protocol';
  const [described] = await describeConfigs(cluster, [{ type: 'broker', name: String(broker.nodeId) }], { keys: [key] });
  assert.equal(described?.entries[0]?.value, 'SSL');

  const post = async (path: string, body: object): Promise<void> => {
    const response = await send(broker.registryPort, `POST ${path}`, { login: adminLogin, body });
    assert.ok(response.status < 300, response.body);
  };
  await post(`/subjects/${topic}-value/versions`, { schema: '"string"' });
  await post(`/consumers/${group}`, { name: 'one' });
  await post(`/consumers/${group}/instances/one/offsets`, { offsets: [{ topic, partition: 0, offset: 0 }] });
  return {
    kafka: broker.port,
    controller: broker.rpcPort,
    admin: broker.adminPort,
    console: consolePort,
    api: broker.registryPort,
  };
}

/** Sends a request that counts as remote, because it appears to come through a proxy. Path parameters become the topic's name. */
async function send(
  port: number,
  route: string,
  { isTls = true, login, body }: Call = {},
): Promise<{ status: number; body: string }> {
  const [method = '', pattern = ''] = route.split(' ');
  const payload = method === 'GET' ? '' : JSON.stringify(body ?? {});
  const headers = {
    'x-forwarded-for': '192.0.2.1',
    ...(payload !== '' && { 'content-type': 'application/json', 'content-length': payload.length, 'x-jackdaw-console': '1' }),
    ...(login !== undefined && { authorization: `Basic ${btoa(login)}` }),
  };
  const options = { host: '127.0.0.1', port, method, path: pattern.replaceAll(/\/:\w+/g, `/${topic}`), headers, ca };
  const [response] = (await once((isTls ? httpsRequest : httpRequest)(options).end(payload), 'response')) as [IncomingMessage];
  return { status: response.statusCode ?? 0, body: await text(response) };
}
