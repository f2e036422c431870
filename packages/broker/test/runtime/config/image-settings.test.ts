/** Tests the settings that let the container image replace Kafka's images. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ListenerSettings } from '../../../src/core/security/listener-settings.ts';
import { saslSettings } from '../../../src/core/security/sasl-settings.ts';
import { loadConfig, type LoadOptions } from '../../../src/load-config.ts';
import { applyBitnamiSettings } from '../../../src/runtime/config/bitnami-settings.ts';
import { givenSettings } from '../../../src/runtime/config/given-settings.ts';
import { applyImageSettings } from '../../../src/runtime/config/image-settings.ts';

const image = { JACKDAW_IMAGE: 'true', JACKDAW_LOG_DIRS: '/var/lib/jackdaw' };

interface Container {
  readonly env?: Record<string, string>;
  readonly sets?: string[];
  /** The file system type by mount point, besides the root and the image's volume. */
  readonly mounts?: Record<string, string>;
  readonly existing?: string[];
  readonly isWritable?: boolean;
}

function settingsIn({ env: given, sets = [], mounts, existing = [], isWritable = true }: Container) {
  const env = { ...image, ...given };
  const { settings } = givenSettings({ env, sets });
  const lines = Object.entries({ '/': 'overlay', '/var/lib/jackdaw': 'ext4', ...mounts }).map(
    ([path, type]) => `1 0 8:1 / ${path.replaceAll(' ', '\\040')} rw master:1 - ${type} /dev/sda rw\n`,
  );
  applyImageSettings(settings, env, { mountInfo: () => lines.join(''), list: () => existing, isWritable: () => isWritable });
  return settings;
}

function load(options: LoadOptions) {
  const loaded = loadConfig(options);
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  return loaded;
}

const directories: readonly (readonly [string, Container, string, RegExp?])[] = [
  ['no other volume', {}, '/var/lib/jackdaw'],
  ["a volume at Confluent's directory", { mounts: { '/var/lib/kafka/data': 'ext4' } }, '/var/lib/kafka/data'],
  ["a volume above Bitnami's directory", { mounts: { '/bitnami': 'xfs' }, existing: ['lost+found'] }, '/bitnami/kafka/data'],
  ['log.dirs on a volume', { env: { KAFKA_LOG_DIRS: '/my disk/a,/b' }, mounts: { '/my disk': 'ext4' } }, '/my disk/a,/b'],
  ['log.dir on a volume', { env: { KAFKA_LOG_DIR: '/data' }, mounts: { '/data': 'ext4' } }, '/data'],
  [
    'log.dirs on no volume',
    { env: { KAFKA_LOG_DIRS: '/tmp/logs' } },
    '/var/lib/jackdaw',
    /not in \/tmp\/logs, which is not on a/,
  ],
  [
    "an empty directory of root's, which Apache's image would not use",
    { mounts: { '/var/lib/kafka/data': 'ext4' }, isWritable: false },
    '/var/lib/jackdaw',
    /volume at \/var\/lib\/kafka\/data is not used/,
  ],
  ['an unwritable log.dirs', { env: { KAFKA_LOG_DIRS: '/d' }, mounts: { '/d': 'ext4' }, isWritable: false }, '/d'],
  ["a directory of Bitnami's user", { mounts: { '/bitnami/kafka': 'ext4' }, isWritable: false }, '/bitnami/kafka/data'],
  [
    "a directory of root's, which the wurstmeister image would use",
    { env: { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181' }, mounts: { '/kafka': 'ext4' }, isWritable: false },
    '/kafka/data',
  ],
  ["a directory in the host's tmpfs", { mounts: { '/var/lib/kafka/data': 'tmpfs' } }, '/var/lib/kafka/data'],
  ["a pod's scratch volume at /tmp", { mounts: { '/tmp': 'ext4' } }, '/var/lib/jackdaw'],
  [
    "data in the image's directory",
    { env: { KAFKA_LOG_DIRS: '/data' }, mounts: { '/data': 'ext4' }, existing: ['meta.properties'] },
    '/var/lib/jackdaw',
    /not in \/data, because \/var\/lib\/jackdaw already has data/,
  ],
  ['JACKDAW_LOG_DIRS', { env: { JACKDAW_LOG_DIRS: '/own' }, mounts: { '/bitnami': 'ext4' } }, '/own'],
  ['a flag', { sets: ['log.dirs=/own'], mounts: { '/bitnami': 'ext4' }, existing: ['raft'] }, '/own'],
  ['no image', { env: { JACKDAW_IMAGE: '' }, mounts: { '/bitnami': 'ext4' } }, '/var/lib/jackdaw'],
];

for (const [situation, container, expected, warning = /^$/] of directories) {
  test(`with ${situation}, the data is in ${expected}`, () => {
    const settings = settingsIn(container);
    assert.equal(settings.values.get('log.dirs'), expected);
    assert.match(settings.warnings.join('\n'), warning);
  });
}

function volumeWarning(
  names: Record<string, string[]>,
  isWritable: boolean,
  imageVolume = 'a'.repeat(64),
  mounted = '/kafka',
): string {
  const env = { ...image, KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181' };
  const { settings } = givenSettings({ env });
  const mountInfo = () => `1 0 8:1 /volumes/${imageVolume}/_data /var/lib/jackdaw rw\n2 0 8:1 /host ${mounted} rw\n`;
  applyImageSettings(settings, env, { mountInfo, list: (dir) => names[dir] ?? [], isWritable: () => isWritable });
  return settings.values.get('jackdaw.volume.warning') ?? '';
}

test('an unused volume is reported as data loss, unless the data is on a named volume', () => {
  const earlierData = { '/var/lib/jackdaw': ['meta.properties'] };
  const unwritable = volumeWarning({}, false, undefined, '/var/lib/kafka/data');
  assert.match(unwritable, /^records will be lost.*JACKDAW_LOG_DIRS=\/var\/lib\/kafka\/data .*`user: root`/);
  assert.match(volumeWarning(earlierData, true), /^records will be lost.*JACKDAW_LOG_DIRS=\/kafka\/data .*environment\. /);
  assert.equal(volumeWarning(earlierData, true, 'named'), '');
  assert.equal(volumeWarning({}, true), '');
});

test("the wurstmeister image's data is reported, but another Jackdaw broker's is not", () => {
  const warningWith = (...names: string[]) => volumeWarning({ '/kafka': ['kafka-logs-a'], '/kafka/kafka-logs-a': names }, true);
  assert.match(warningWith('meta.properties'), /^\/kafka\/kafka-logs-a holds the data of Apache Kafka/);
  assert.equal(warningWith('meta.properties', 'last-registration.json'), '');
});

test('only a container without any network config gets a listener on all interfaces', () => {
  const { listeners, controllerListener } = load({ env: { JACKDAW_IMAGE: 'true' } }).config;
  assert.deepEqual([listeners[0]?.host, listeners[0]?.advertised], ['', { host: 'localhost', port: 9092 }]);
  assert.equal(controllerListener.host, 'localhost');
  assert.equal(load({ env: {} }).config.listeners[0]?.host, 'localhost');
  assert.equal(settingsIn({ env: { KAFKA_LISTENERS: 'PLAINTEXT://localhost:1' } }).values.has('advertised.listeners'), false);
});

test("Kafka's scripts prefer the file to KAFKA_ variables, but not to JACKDAW_ variables", () => {
  const env = { KAFKA_BROKER_ID: '2', KAFKA_BROKER_RACK: 'a', JACKDAW_NUM_PARTITIONS: '5' };
  const options = { file: 'server.properties', readFile: () => 'node.id=7\nnum.partitions=3', env };
  const { nodeId, rack, view } = load({ ...options, prefersFile: true }).config;
  assert.deepEqual([nodeId, rack, view.number('num.partitions')], [7, 'a', 5]);
  assert.equal(load(options).config.nodeId, 2);
});

test('the only voter may have a wildcard address, but one of several may not', () => {
  for (const voter of ['1@:9093', '1@0.0.0.0:9093']) {
    const { voters } = load({ env: { KAFKA_CONTROLLER_QUORUM_VOTERS: voter } }).config;
    assert.deepEqual(voters, [{ id: 1, host: 'localhost', port: 9093 }]);
    assert.equal(loadConfig({ env: { KAFKA_CONTROLLER_QUORUM_VOTERS: `${voter},2@b:9093,3@c:9093` } }).ok, false);
  }
});

test("an empty variable turns off host name verification only with Kafka's prefix", () => {
  const algorithmWith = (prefix: string) =>
    load({ env: { [`${prefix}_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM`]: '' } }).config.view.string(
      'ssl.endpoint.identification.algorithm',
    );
  assert.deepEqual(['KAFKA', 'KAFKA_CFG', 'JACKDAW'].map(algorithmWith), ['', '', 'https']);
});

const bitnami = {
  JACKDAW_IMAGE: 'true',
  KAFKA_CFG_LISTENERS: 'INTERNAL://:9092,CLIENT://:9094,CONTROLLER://:9093',
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'INTERNAL:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'INTERNAL',
  KAFKA_CLIENT_USERS: 'alice,bob',
  KAFKA_CLIENT_PASSWORDS: 'a"\\${env:X},b',
  KAFKA_INTER_BROKER_USER: 'broker',
  KAFKA_INTER_BROKER_PASSWORD: 'c,d',
};

test("Bitnami's users can log in with each mechanism, and the broker's user only on its listener", () => {
  const { view } = load({ env: bitnami }).config;
  const usersOn = (listener: string) =>
    saslSettings(new ListenerSettings(view, listener)).map((one) =>
      'passwords' in one ? Object.fromEntries(one.passwords) : {},
    );
  const clients = { alice: 'a"\\${env:X}', bob: 'b' };
  assert.deepEqual(usersOn('CLIENT'), [clients, clients, clients]);
  assert.deepEqual(usersOn('INTERNAL')[0], { ...clients, broker: 'c,d' });
});

test("Bitnami's users get no default password, and do not change a JAAS config", () => {
  for (const other of [{ KAFKA_CLIENT_PASSWORDS: '' }, { KAFKA_OPTS: '-Djava.security.auth.login.config=/jaas.conf' }]) {
    const env = { ...bitnami, ...other };
    const { settings } = givenSettings({ env });
    applyBitnamiSettings(settings, env);
    assert.doesNotMatch([...settings.values.values()].join(), /alice/);
  }
});

test("Bitnami's key store is found, and requires client certificates as in that image", () => {
  const env = { ...bitnami, KAFKA_CERTIFICATE_PASSWORD: 'secret', KAFKA_TLS_CLIENT_CLIENT_AUTH: 'none' };
  const { settings } = givenSettings({ env });
  applyBitnamiSettings(settings, env, (path) => path.startsWith('/opt/'));
  assert.deepEqual(Object.fromEntries([...settings.values].filter(([key]) => key.includes('ssl.'))), {
    'ssl.keystore.location': '/opt/bitnami/kafka/config/certs/kafka.keystore.jks',
    'ssl.keystore.password': 'secret',
    'ssl.truststore.location': '/opt/bitnami/kafka/config/certs/kafka.truststore.jks',
    'ssl.truststore.password': 'secret',
    'ssl.client.auth': 'required',
    'listener.name.client.ssl.client.auth': 'none',
  });
});
