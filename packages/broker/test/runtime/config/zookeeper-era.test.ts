/** Tests configs that were written for Kafka with ZooKeeper, and the variables of that era's images. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig, type LoadOptions } from '../../../src/load-config.ts';
import { applyBitnamiSettings } from '../../../src/runtime/config/bitnami-settings.ts';
import { givenSettings } from '../../../src/runtime/config/given-settings.ts';

type Env = Record<string, string>;

const voters = { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@a:9192,2@b:9192,3@c:9192' };
const noZooKeeper = { KAFKA_ZOOKEEPER_CONNECT: '' };
const plaintext = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://b:9092' };
const sasl = {
  KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://b:9092,SASL_PLAINTEXT://b:9093',
  KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-256',
};

function load(variables: Env, options: Partial<LoadOptions> = {}) {
  const env = { JACKDAW_IMAGE: 'true', KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181', ...variables };
  const loaded = loadConfig({ env, hostname: 'container', ...options });
  if (!loaded.ok) throw new Error(loaded.errors.join('\n'));
  return { ...loaded.config, warnings: loaded.warnings.join('\n') };
}

const listeners: readonly (readonly [Env, string])[] = [
  [{}, ':9092 as container:9092'],
  [voters, ':9092 as container:9092'],
  [{ KAFKA_ADVERTISED_HOST_NAME: 'kafka' }, ':9092 as kafka:9092'],
  [{ KAFKA_ADVERTISED_HOST_NAME: 'kafka', KAFKA_PORT: '9094' }, ':9094 as kafka:9094'],
  [{ KAFKA_ADVERTISED_PORT: '29092', KAFKA_HOST_NAME: '0.0.0.0' }, ':9092 as container:29092'],
  [{ KAFKA_ADVERTISED_HOST_NAME: 'kafka', KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:9095' }, '0.0.0.0:9095 as kafka:9095'],
  [{ KAFKA_ADVERTISED_HOST_NAME: 'kafka', ...plaintext }, ':9092 as b:9092'],
  [{ KAFKA_ZOOKEEPER_CONNECT: '', ALLOW_PLAINTEXT_LISTENER: 'yes' }, ':9092 as container:9092'],
  [{ KAFKA_ZOOKEEPER_CONNECT: '', ZOOKEEPER_CONNECT: 'zookeeper', ADVERTISED_HOST_NAME: 'kafka' }, ':9092 as kafka:9092'],
  [{ ...noZooKeeper, KAFKA_ADVERTISED_HOST_NAME: 'kafka' }, ':9092 as kafka:9092'],
  [{ ...noZooKeeper, KAFKA_ADVERTISED_PORT: '29092' }, ':9092 as localhost:29092'],
  [{ ...noZooKeeper, KAFKA_ADVERTISED_HOST_NAME: 'kafka', KAFKA_LISTENERS: 'PLAINTEXT://:9095' }, ':9095 as kafka:9095'],
  [{ ...noZooKeeper, KAFKA_ADVERTISED_HOST_NAME: 'kafka', ...plaintext }, ':9092 as b:9092'],
  [{ JACKDAW_IMAGE: '' }, 'localhost:9092 as localhost:9092'],
];

for (const [env, expected] of listeners) {
  test(`with ${JSON.stringify(env)}, the listener is ${expected}`, () => {
    const found = load(env).listeners.map(({ host, port, advertised: to }) => `${host}:${port} as ${to?.host}:${to?.port}`);
    assert.deepEqual(found, [expected]);
  });
}

test('a lone broker with authentication or ACLs keeps its unprotected controller listener on loopback', () => {
  const acls = { ...plaintext, KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer' };
  for (const env of [{}, sasl, acls, { ...sasl, KAFKA_INTER_BROKER_LISTENER_NAME: 'PLAINTEXT' }]) {
    assert.equal(load(env).controllerListener.host, 'localhost');
  }
  assert.equal(load(plaintext).controllerListener.host, '', 'other brokers can still join an open broker');
});

test('a lone broker opens a TLS controller listener only if it verifies host names', () => {
  const ssl = { KAFKA_ADVERTISED_LISTENERS: 'SSL://b:9092', KAFKA_SECURITY_INTER_BROKER_PROTOCOL: 'SSL' };
  const hostWith = (env: Env): string => load({ ...ssl, ...env }, { skipsSecurityChecks: true }).controllerListener.host;
  assert.deepEqual([hostWith({}), hostWith({ KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: '' })], ['', 'localhost']);
});

test('the voters alone do not open the controller listener of a secured cluster', () => {
  assert.throws(() => load({ ...sasl, ...voters }), /security\.inter\.broker\.protocol.*is unauthenticated/);
});

test('the voters supply the id, the roles and a reachable controller listener', () => {
  assert.equal(load({ ...voters, ...plaintext, KAFKA_BROKER_ID: '-1' }).nodeId, 2);
  assert.match(load(voters).warnings, /set KAFKA_BROKER_ID on each broker/);
  assert.deepEqual(load({ ...voters, KAFKA_BROKER_ID: '4' }).roles, { broker: true, controller: false });
  const { host, port } = load({ ...voters, KAFKA_LISTENERS: 'LOCAL://localhost:1,PLAINTEXT://a:2' }).controllerListener;
  assert.deepEqual([host, port], ['', 9192]);
});

test("zookeeper.connect as an override replaces the sample config's quorum", () => {
  const file = { file: 'server.properties', readFile: () => 'controller.quorum.bootstrap.servers=localhost:9093' };
  assert.deepEqual(load(plaintext, file).bootstrapServers, []);
});

test('KAFKA_CREATE_TOPICS applies in the image, and is reported as ignored elsewhere', () => {
  const env = { KAFKA_CREATE_TOPICS: 'a:1:1;b:2:1', KAFKA_CREATE_TOPICS_SEPARATOR: ';' };
  assert.equal(load(env).view.string('jackdaw.create.topics'), 'a:1:1,b:2:1');
  assert.match(load({ ...env, JACKDAW_IMAGE: '' }).warnings, /ignoring unknown settings: KAFKA_CREATE_TOPICS$/m);
});

test("Bitnami's older names apply, and a missing default is reported with the variable to set", () => {
  const env = { KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:9092', KAFKA_MAX_MESSAGE_BYTES: '5000' };
  assert.throws(() => load(env), /set KAFKA_CLIENT_USERS and KAFKA_CLIENT_PASSWORDS/);
  const user = { KAFKA_BROKER_USER: 'alice', KAFKA_BROKER_PASSWORD: 'secret' };
  const { view } = load({ ...env, ...user, KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_MAX_CONNECTIONS: '7' });
  assert.equal(view.number('message.max.bytes'), 5_000);
  assert.equal(view.textByName('listener.name.sasl_plaintext.max.connections'), '7');
  assert.match(view.textByName('listener.name.sasl_plaintext.plain.sasl.jaas.config') ?? '', /user_alice/);
  assert.match(load({ KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://b:29092' }).warnings, /add KAFKA_CFG_LISTENERS=/);
});

test("Bitnami's mounted PEM and JAAS files are found", () => {
  const env = { JACKDAW_IMAGE: 'true', ALLOW_PLAINTEXT_LISTENER: 'no', KAFKA_TLS_TYPE: 'PEM' };
  const { settings } = givenSettings({ env });
  const directory = '/opt/bitnami/kafka/conf/';
  applyBitnamiSettings(
    settings,
    env,
    (path) => path.startsWith(directory),
    (path) => `text of ${path}`,
  );
  assert.equal(settings.values.get('ssl.keystore.key'), `text of ${directory}certs/kafka.keystore.key`);
  assert.equal(settings.values.get('ssl.truststore.location'), `${directory}certs/kafka.truststore.pem`);
  assert.equal(settings.values.get('jackdaw.jaas.file'), `${directory}kafka_jaas.conf`);
});
