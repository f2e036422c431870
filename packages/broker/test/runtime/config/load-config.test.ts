/** Tests the config loader: precedence, unknown keys, listeners, voters, cross-checks and warnings. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerConfig } from '../../../src/runtime/config/broker-config.ts';
import { effectiveSettings, loadConfig, type LoadedConfig, type LoadOptions } from '../../../src/load-config.ts';

/** Loads a config in isolation: no environment, a fixed host name, and files from `files`. */
function load(options: Partial<LoadOptions> & { files?: Record<string, string>; keys?: Record<string, string> }): LoadedConfig {
  const { files = {}, keys = {}, ...rest } = options;
  const readFile = (path: string): string => {
    const text = files[path];
    if (text === undefined) throw new Error('no such file');
    return text;
  };
  const sets = [...Object.entries(keys).map(([name, value]) => `${name}=${value}`), ...(rest.sets ?? [])];
  return loadConfig({ env: {}, readFile, hostname: 'machine', ...rest, sets });
}

function configOf(keys: Record<string, string>): BrokerConfig {
  const loaded = load({ keys });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  return loaded.config;
}

function errorsOf(keys: Record<string, string>): string {
  const loaded = load({ keys });
  assert.ok(!loaded.ok, 'the configuration is taken');
  return loaded.errors.join('\n');
}

test('a value above its effective limit causes a warning', () => {
  const text = warningsOf({ 'replica.fetch.max.bytes': '10485760', 'replica.fetch.response.max.bytes': '1000000' });
  assert.equal(text, 'replica.fetch.max.bytes=10485760 is capped at 524288: followers never receive more at once');
});

function warningsOf(keys: Record<string, string>): string {
  const loaded = load({ keys });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  return loaded.warnings.join('\n');
}

test('an empty config yields a single-node cluster without warnings', () => {
  const loaded = load({});
  assert.ok(loaded.ok);
  const { config } = loaded;
  assert.deepEqual(loaded.warnings, []);
  assert.equal(config.nodeId, 1);
  assert.deepEqual(config.roles, { broker: true, controller: true });
  assert.deepEqual(config.listeners, [
    { name: 'PLAINTEXT', host: 'localhost', port: 9092, advertised: { host: 'localhost', port: 9092 }, protocol: 'PLAINTEXT' },
  ]);
  assert.equal(config.controllerListener.port, 9192);
  assert.deepEqual(config.voters, [{ id: 1, host: 'localhost', port: 9192 }]);
  assert.deepEqual(config.admin, { host: '127.0.0.1', port: 9644 });
  assert.equal(config.durability, 'fsync');
  assert.equal(config.interBrokerListenerName, 'PLAINTEXT');
  assert.ok(config.logDirs[0]?.endsWith('/data'));
  assert.equal(config.metadataLogDir, config.logDirs[0]);
});

test('precedence is flag, environment, file, default', () => {
  const files = { '/c.properties': 'num.partitions=2\nlog.retention.ms=2\nbroker.rack=r2\n' };
  const loaded = load({
    file: '/c.properties',
    files,
    env: { KAFKA_NUM_PARTITIONS: '3', KAFKA_LOG_RETENTION_MS: '3' },
    sets: ['num.partitions=4'],
  });
  assert.ok(loaded.ok);
  const { view } = loaded.config;
  assert.equal(view.number('num.partitions'), 4);
  assert.equal(view.number('log.retention.ms'), 3);
  assert.equal(loaded.config.rack, 'r2');
  assert.deepEqual(loaded.sources.get('num.partitions'), { source: 'flag', place: '--set num.partitions' });
  assert.deepEqual(loaded.sources.get('log.retention.ms'), { source: 'env', place: 'KAFKA_LOG_RETENTION_MS' });
  assert.deepEqual(loaded.sources.get('broker.rack'), { source: 'file', place: '/c.properties line 3' });
  const rows = effectiveSettings(view, loaded.sources);
  assert.deepEqual(
    rows.find(({ name }) => name === 'num.partitions'),
    { name: 'num.partitions', value: '4', source: 'flag', place: '--set num.partitions' },
  );
});

test('a dedicated flag has the same precedence as --set', () => {
  const loaded = load({ flags: new Map([['node.id', '7']]), env: { KAFKA_NODE_ID: '3' } });
  assert.ok(loaded.ok);
  assert.equal(loaded.config.nodeId, 7);
});

test('a misspelled key from any source fails startup with a suggestion', () => {
  const loaded = load({
    file: '/c.yaml',
    files: { '/c.yaml': 'log:\n  retenton.ms: 1\n' },
    env: { KAFKA_NUM_PARTITONS: '1', KAFKA_NODEID: '1' },
    sets: ['advertized.listeners=A://h:1', 'log_dirs=/a', 'novalue'],
  });
  assert.ok(!loaded.ok);
  const text = loaded.errors.join('\n');
  assert.match(text, /log\.retenton\.ms \(from \/c\.yaml line 2\): no such key; did you mean log\.retention\.ms\?/);
  assert.match(text, /KAFKA_NUM_PARTITONS: no such key num\.partitons; did you mean KAFKA_NUM_PARTITIONS\?/);
  assert.match(text, /KAFKA_NODEID: no such key nodeid; did you mean KAFKA_NODE_ID\?/);
  assert.match(text, /did you mean advertised\.listeners\?/);
  assert.match(text, /log_dirs .* did you mean log\.dirs\?/);
  assert.match(text, /--set novalue: expected key=value/);
});

test('environment variables meant for Kafka clients are ignored and listed in one warning', () => {
  const env = {
    KAFKA_TOPIC: 'orders',
    KAFKA_GROUP_ID: 'billing',
    KAFKA_SECURITY_PROTOCOL: 'SASL_SSL',
    KAFKA_SASL_MECHANISM: 'PLAIN',
    KAFKA_AUTO_OFFSET_RESET: 'earliest',
    KAFKA_COMPRESSION_TYPE: 'none',
    KAFKA_LOG_LEVEL: 'nothing',
    JACKDAW_QQQQ: '1',
    JACKDAW_DEV_DIR: '/tmp/dev',
  };
  const loaded = load({ env });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  assert.deepEqual(loaded.warnings, [
    'ignoring unknown settings: KAFKA_AUTO_OFFSET_RESET, KAFKA_COMPRESSION_TYPE=none, KAFKA_GROUP_ID, ' +
      'KAFKA_LOG_LEVEL=nothing, KAFKA_SASL_MECHANISM, KAFKA_SECURITY_PROTOCOL, KAFKA_TOPIC, JACKDAW_QQQQ',
  ]);
  assert.equal(loaded.config.view.text('compression.type'), 'producer');
  assert.ok(!load({ env: { JACKDAW_LOG_LEVEL: 'nothing' } }).ok, 'show the config overrides for Jackdaw must be right');
});

test('Kafka client configs are not mistaken for misspelled broker keys', () => {
  const names = ['fetch.min.bytes', 'group.id', 'client.id', 'security.protocol', 'sasl.mechanism', 'enable.auto.commit', 'acks'];
  for (const name of names) assert.ok(load({ keys: { [name]: '1' } }).ok, name);
});

test('legacy Kafka, ZooKeeper and Bitnami keys are accepted with any value and listed in a warning', () => {
  const files = {
    '/s.properties': [
      'controlled.shutdown.max.retries=3',
      'auto.include.jmx.reporter=true',
      'zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty',
      'zookeeper.connection.timeout.ms=18 s',
      'max.request.size=1048576',
      'port=9093',
      'log.message.format.version=2.8',
    ].join('\n'),
  };
  const loaded = load({ file: '/s.properties', files });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  assert.equal(loaded.warnings.length, 1);
  const [text = ''] = loaded.warnings;
  assert.match(text, /^these settings have no effect.*: controlled\.shutdown\.max\.retries, .*zookeeper\.clientCnxnSocket/);
  assert.match(text, /port \(use listeners\)/);
  const shown = effectiveSettings(loaded.config.view, loaded.sources).find(({ name }) => name === 'port');
  assert.deepEqual(shown, { name: 'port', value: '9093', source: 'file', place: '/s.properties line 6' });
});

test('a key that Jackdaw has removed causes a warning, in a file and in a variable', () => {
  const files = { '/s.properties': 'jackdaw.console.max.sessions=5' };
  const loaded = load({ file: '/s.properties', files, env: { JACKDAW_HTTP_STREAM_MAX_PARTITIONS: '5' } });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  assert.match(loaded.warnings.join(), /no effect.*jackdaw\.console\.max\.sessions, jackdaw\.http\.stream\.max\.partitions/);
});

test('a mixed-case key is treated as its lowercase form', () => {
  const loaded = load({ keys: { 'Num.Partitions': '5' } });
  assert.ok(loaded.ok);
  assert.equal(loaded.config.view.number('num.partitions'), 5);
  assert.match(loaded.warnings.join('\n'), /^Num\.Partitions \(from --set Num\.Partitions\) is treated as num\.partitions/);
});

test('other unknown keys are ignored, with a hint where possible', () => {
  const text = warningsOf({ 'foo.bar': '1', 'retention.ms': '5' });
  assert.match(
    text,
    /ignoring unknown settings: foo\.bar \(from --set foo\.bar\), retention\.ms \(.*the broker config is log\.retention\.ms\)/,
  );
});

test('properties values lose their quotes and may not have trailing comments, unlike YAML values', () => {
  const read = (text: string): LoadedConfig => load({ file: '/c.properties', files: { '/c.properties': text } });
  const quoted = read(
    'process.roles="broker","controller"\nbroker.rack=\'r 1\'\nnum.partitions="3"\nssl.keystore.password="x"\n',
  );
  assert.ok(quoted.ok);
  assert.deepEqual(quoted.config.roles, { broker: true, controller: true });
  assert.equal(quoted.config.view.number('num.partitions'), 3);
  assert.equal(quoted.config.rack, 'r 1');
  assert.equal(quoted.config.view.text('ssl.keystore.password'), '"x"');
  assert.match(
    quoted.warnings.join('\n'),
    /broker\.rack='r 1' \(from \/c\.properties line 2\): the quotes are not needed and were removed/,
  );
  const directories = read('log.dirs="/a","/b"');
  assert.ok(!directories.ok, 'a broker that opens other directories than before seems to have lost its data');
  assert.match(directories.errors[0] ?? '', /the quotes would be part of the directory name; write log\.dirs=\/a,\/b$/);
  const commented = read('log.dirs="/data" # disk 1\nnum.partitions=3   # three');
  assert.ok(!commented.ok);
  assert.match(commented.errors[0] ?? '', /a trailing comment becomes part of the value; .* write log\.dirs=\/data$/);
  assert.match(commented.errors[1] ?? '', /write num\.partitions=3$/);
  const yaml = load({ file: '/c.yaml', files: { '/c.yaml': 'broker.rack: "r #1" # one\n' } });
  assert.ok(yaml.ok);
  assert.equal(yaml.config.rack, 'r #1');
});

test('a config file that sets nothing causes a warning', () => {
  const loaded = load({ file: '/c.properties', files: { '/c.properties': '# nothing yet\n\n' } });
  assert.ok(loaded.ok);
  assert.deepEqual(loaded.warnings, ['configuration file /c.properties contains no settings: using the defaults']);
});

test('the error for an invalid value includes the key, value, source, limit and default', () => {
  const loaded = load({ env: { KAFKA_LOG_SEGMENT_BYTES: '1000' } });
  assert.ok(!loaded.ok);
  assert.deepEqual(loaded.errors, [
    'log.segment.bytes=1000 (from KAFKA_LOG_SEGMENT_BYTES): Invalid value 1000 for configuration log.segment.bytes: ' +
      'Value must be at least 1048576; the default is 1073741824',
  ]);
});

test('a secret is read from its file and never shown', () => {
  const files = { '/run/secrets/p': 'hunter2\n' };
  const loaded = load({ env: { KAFKA_SSL_KEYSTORE_PASSWORD_FILE: '/run/secrets/p' }, files });
  assert.ok(loaded.ok);
  assert.equal(loaded.config.view.text('ssl.keystore.password'), 'hunter2');
  assert.ok(!JSON.stringify(effectiveSettings(loaded.config.view, loaded.sources)).includes('hunter2'));
  assert.ok(!load({ env: { KAFKA_SSL_KEYSTORE_PASSWORD_FILE: '/none' } }).ok);
  assert.ok(!load({ file: '/none.properties' }).ok);
});

test('a warning is given if unescaping removes a backslash from a KAFKA_ password', () => {
  const warnings = (env: Record<string, string>): readonly string[] => {
    const loaded = load({ env });
    return loaded.ok ? loaded.warnings : loaded.errors;
  };
  assert.deepEqual(warnings({ KAFKA_SSL_KEY_PASSWORD: 'a\\b' }), [
    "KAFKA_SSL_KEY_PASSWORD: a backslash starts an escape sequence, as in Kafka's images, so write \\\\ for a literal one; " +
      'JACKDAW_SSL_KEY_PASSWORD takes the value literally',
  ]);
  for (const password of ['a\\:b', 'a \\\nb', 'plain']) assert.deepEqual(warnings({ KAFKA_SSL_KEY_PASSWORD: password }), []);
  assert.deepEqual(warnings({ JACKDAW_SSL_KEY_PASSWORD: 'a\\b' }), []);
  assert.match(warnings({ KAFKA_BROKER_RACK: '\\u1' })[0] ?? '', /^broker\.rack \(from KAFKA_BROKER_RACK\): \\u must be/);
});

test("the environment of Apache's three-broker compose example starts", () => {
  const env = {
    KAFKA_NODE_ID: '1',
    KAFKA_PROCESS_ROLES: 'broker,controller',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT',
    KAFKA_CONTROLLER_QUORUM_VOTERS: '1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093',
    KAFKA_LISTENERS: 'PLAINTEXT://:19092,CONTROLLER://:9093,PLAINTEXT_HOST://:9092',
    KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka-1:19092,PLAINTEXT_HOST://localhost:29092',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'PLAINTEXT',
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    CLUSTER_ID: '4L6g3nShT-eMCtK--X86sw',
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
    KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
    KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
    KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: '1',
    KAFKA_SHARE_COORDINATOR_STATE_TOPIC_REPLICATION_FACTOR: '1',
    KAFKA_SHARE_COORDINATOR_THREADS: '1',
    KAFKA_LOG_DIRS: '/tmp/kraft-combined-logs',
    KAFKA_HEAP_OPTS: '-Xmx1G',
  };
  const loaded = load({ env });
  assert.ok(loaded.ok, loaded.ok ? '' : loaded.errors.join('\n'));
  const { config } = loaded;
  assert.equal(config.clusterId, '4L6g3nShT-eMCtK--X86sw');
  assert.deepEqual(
    config.listeners.map(({ name, port, advertised }) => [name, port, advertised?.host, advertised?.port]),
    [
      ['PLAINTEXT', 19092, 'kafka-1', 19092],
      ['PLAINTEXT_HOST', 9092, 'localhost', 29092],
    ],
  );
  assert.deepEqual(config.controllerListener, {
    name: 'CONTROLLER',
    host: '',
    port: 9093,
    advertised: { host: 'kafka-1', port: 9093 },
    protocol: 'PLAINTEXT',
  });
  assert.equal(config.voters.length, 3);
  assert.match(loaded.warnings.join('\n'), /these settings have no effect.*share\.coordinator\.threads/);
});

test('ZooKeeper-era and vendor keys are accepted, ignored and listed in a warning', () => {
  const text = warningsOf({ 'zookeeper.connect': 'zk:2181', 'num.network.threads': '3', 'confluent.metrics.reporter': 'x' });
  assert.match(text, /zookeeper\.connect/);
  assert.match(text, /num\.network\.threads/);
  assert.match(text, /confluent\.metrics\.reporter/);
  assert.match(text, /does not use ZooKeeper, so this broker forms a single-node cluster/);
  assert.doesNotMatch(warningsOf({ 'zookeeper.connect': 'zk:1', 'controller.quorum.voters': '1@h:1' }), /single-node cluster/);
});

test('KAFKA_CFG_ is an alias with a warning', () => {
  const loaded = load({ env: { KAFKA_CFG_NUM_PARTITIONS: '5' } });
  assert.ok(loaded.ok);
  assert.equal(loaded.config.view.number('num.partitions'), 5);
  assert.match(loaded.warnings.join('\n'), /KAFKA_CFG_/);
});

test('0.0.0.0 is never advertised, whether explicit or derived', () => {
  assert.match(errorsOf({ 'advertised.listeners': 'PLAINTEXT://0.0.0.0:9092' }), /clients cannot connect to/);
  assert.match(errorsOf({ 'advertised.listeners': 'PLAINTEXT://[::]:9092' }), /clients cannot connect to/);
  assert.match(
    errorsOf({ listeners: 'PLAINTEXT://0.0.0.0:9092' }),
    /set advertised\.listeners=PLAINTEXT:\/\/<host that clients use>:9092/,
  );
});

test('an empty listener host binds all interfaces and advertises the host name', () => {
  const [listener] = configOf({ listeners: 'PLAINTEXT://:9092' }).listeners;
  assert.deepEqual(listener, {
    name: 'PLAINTEXT',
    host: '',
    port: 9092,
    advertised: { host: 'machine', port: 9092 },
    protocol: 'PLAINTEXT',
  });
});

test('an advertised listener without a host uses the host name', () => {
  const config = configOf({
    listeners: 'INSIDE://:9092,OUTSIDE://:9094',
    'advertised.listeners': 'INSIDE://:9092,OUTSIDE://b1.example:9094',
  });
  assert.deepEqual(
    config.listeners.map(({ advertised }) => advertised),
    [
      { host: 'machine', port: 9092 },
      { host: 'b1.example', port: 9094 },
    ],
  );
});

test('advertised.listeners without listeners binds all interfaces', () => {
  const config = configOf({ 'advertised.listeners': 'PLAINTEXT://b1.example:9092' });
  assert.deepEqual(config.listeners, [
    { name: 'PLAINTEXT', host: '', port: 9092, advertised: { host: 'b1.example', port: 9092 }, protocol: 'PLAINTEXT' },
  ]);
  assert.equal(config.controllerListener.port, 9192);
});

test('a listener that advertised.listeners leaves out is not advertised', () => {
  const config = configOf({ listeners: 'A://h:1,B://h:2', 'advertised.listeners': 'B://x:2' });
  assert.deepEqual(
    config.listeners.map(({ advertised }) => advertised?.host ?? null),
    [null, 'x'],
  );
  assert.equal(config.interBrokerListenerName, 'B');
});

test('the controller listener takes the port of its own entry among the voters', () => {
  const config = configOf({
    'node.id': '2',
    listeners: 'PLAINTEXT://:9092',
    'controller.quorum.voters': '1@b1:9100,2@b2:9200,3@b3:9300',
  });
  assert.equal(config.controllerListener.port, 9200);
  assert.deepEqual(config.controllerListener.advertised, { host: 'b2', port: 9200 });
});

test('without listeners, the controller listener is derived from the voters and its configured name', () => {
  const alone = configOf({ 'controller.quorum.voters': '1@localhost:9093' });
  assert.deepEqual(alone.controllerListener, {
    name: 'CONTROLLER',
    host: 'localhost',
    port: 9093,
    advertised: { host: 'localhost', port: 9093 },
    protocol: 'PLAINTEXT',
  });
  const reachable = configOf({ 'controller.quorum.voters': '1@b1:9093', 'controller.listener.names': 'CTRL' });
  assert.equal(reachable.controllerListener.name, 'CTRL');
  assert.equal(reachable.controllerListener.host, '');
  assert.deepEqual(
    reachable.listeners.map(({ name }) => name),
    ['PLAINTEXT'],
  );
  const forwarded = { listeners: 'A://h:1,CONTROLLER://h:2', 'controller.quorum.voters': '1@h:3' };
  assert.match(warningsOf(forwarded), /lists port 3 for this node, but CONTROLLER listens on 2/);
});

test('port 0 asks for a free port, for the controller listener too', () => {
  const config = configOf({ listeners: 'PLAINTEXT://127.0.0.1:0', 'admin.port': '-1' });
  assert.equal(config.listeners[0]?.port, 0);
  assert.equal(config.controllerListener.port, 0);
  assert.equal(config.admin, null);
});

test('conflicting listeners are rejected', () => {
  assert.match(errorsOf({ listeners: 'A://h:9092,B://h:9092' }), /A and B both use port 9092/);
  assert.match(errorsOf({ listeners: 'A://h:9644', 'admin.host': 'h' }), /admin\.port=9644.*A already uses this port/s);
  assert.match(errorsOf({ listeners: 'CONTROLLER://h:1' }), /needs a listener for Kafka clients/);
  assert.match(errorsOf({ 'advertised.listeners': 'X://h:1', listeners: 'A://h:1' }), /there is no listener X/);
  assert.match(errorsOf({ 'inter.broker.listener.name': 'X' }), /must be an advertised listener: PLAINTEXT/);
  assert.match(errorsOf({ listeners: 'A://h:65500' }), /port 65600/);
});

test('an unknown authorizer is rejected, because ignoring it would disable authorization', () => {
  assert.match(errorsOf({ 'authorizer.class.name': 'x.Y' }), /only the ACL-based StandardAuthorizer is supported/);
  assert.ok(configOf({ 'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT' }));
});

test('an authorizer that would deny everyone causes a warning with a remedy', () => {
  const name = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
  assert.match(warningsOf(name), /all requests are denied.*Set super\.users=User:/);
  assert.doesNotMatch(warningsOf({ ...name, 'super.users': 'User:admin;User:CN=ops,O=x' }), /all requests are denied/);
  assert.doesNotMatch(warningsOf({ ...name, 'allow.everyone.if.no.acl.found': 'true' }), /all requests are denied/);
  assert.match(errorsOf({ ...name, 'super.users': 'admin' }), /admin is not a valid principal: use User:admin/);
  assert.match(errorsOf({ ...name, 'super.users': 'admin,bob' }), /separate super users with semicolons/);
  assert.match(warningsOf({ 'super.users': 'User:admin' }), /has no effect without authorizer\.class\.name/);
});

test('a quorum has at most five voters, and an even number of them is only a warning', () => {
  const quorumOf = (count: number): Record<string, string> => ({
    'controller.quorum.voters': Array.from({ length: count }, (_, index) => `${index + 1}@host${index}:9192`).join(','),
  });
  for (const count of [1, 2, 3, 4, 5]) assert.equal(configOf(quorumOf(count)).voters.length, count);
  assert.match(warningsOf(quorumOf(2)), /2 voters tolerate no more failures than 1/);
  assert.match(warningsOf(quorumOf(4)), /4 voters tolerate no more failures than 3/);
  assert.doesNotMatch(warningsOf(quorumOf(3)), /tolerate/);
  assert.match(errorsOf(quorumOf(6)), /6 voters are listed; list at most 5/);
});

test('min.insync.replicas is not compared with a replication factor that only the controller knows', () => {
  const broker = { 'process.roles': 'broker', 'controller.quorum.bootstrap.servers': 'a:1', 'min.insync.replicas': '2' };
  assert.doesNotMatch(warningsOf(broker), /exceeds default/);
  assert.match(warningsOf({ ...broker, 'default.replication.factor': '1' }), /exceeds default/);
  assert.match(warningsOf({ 'min.insync.replicas': '4' }), /exceeds default/);
});

test('a quorum includes this node if and only if it is a controller', () => {
  assert.match(errorsOf({ 'node.id': '9', 'controller.quorum.voters': '1@a:1' }), /node\.id=9 has the controller role but/);
  assert.match(errorsOf({ 'process.roles': 'broker', 'controller.quorum.voters': '1@a:1' }), /has no controller role/);
  assert.match(errorsOf({ 'process.roles': 'broker' }), /needs the controllers' addresses/);
  const observer = configOf({ 'process.roles': 'broker', 'node.id': '4', 'controller.quorum.voters': '1@a:1,2@b:1,3@c:1' });
  assert.equal(observer.roles.controller, false);
  assert.equal(observer.controllerListener.port, 9192);
});

test('a node with only bootstrap servers has no static voters, unless it lists only itself', () => {
  const joining = configOf({ 'controller.quorum.bootstrap.servers': 'a:9192,[::2]:9192' });
  assert.deepEqual([joining.voters, joining.bootstrapServers], [[], ['a:9192', '[::2]:9192']]);
  assert.deepEqual(
    joining.listeners.map(({ host, advertised }) => [host, advertised?.host]),
    [['', 'machine']],
    'clients of a cluster come from other machines',
  );
  const broker = configOf({ 'process.roles': 'broker', 'controller.quorum.bootstrap.servers': 'a:1' });
  assert.deepEqual(broker.bootstrapServers, ['a:1']);
  for (const own of ['localhost:9192', '127.0.0.1:9192', 'machine:9192']) {
    const { voters, bootstrapServers, listeners } = configOf({ 'controller.quorum.bootstrap.servers': own });
    assert.deepEqual([voters.length, bootstrapServers, listeners[0]?.host], [1, [], 'localhost']);
  }
  const contacts = configOf({ 'controller.quorum.voters': '1@a:1', 'controller.quorum.bootstrap.servers': 'b:1' });
  assert.deepEqual([contacts.voters.length, contacts.bootstrapServers], [1, ['b:1']]);
  assert.match(errorsOf({ 'controller.quorum.bootstrap.servers': 'a' }), /"a" is not of the form host:port/);
  assert.match(errorsOf({ 'controller.quorum.bootstrap.servers': '0.0.0.0:1' }), /does not specify a host/);
});

test('a controller-only node has no Kafka listener', () => {
  const config = configOf({ 'process.roles': 'controller', 'controller.quorum.voters': '1@a:9093' });
  assert.deepEqual(config.listeners, []);
  assert.equal(config.interBrokerListenerName, null);
  assert.match(errorsOf({ 'process.roles': 'controller', listeners: 'A://h:1,CONTROLLER://h:2' }), /serves no Kafka clients/);
});

test('broker.id is an alias of node.id and must not differ from it', () => {
  const older = configOf({ 'broker.id': '5' });
  assert.deepEqual([older.nodeId, older.view.text('node.id')], [5, '5']);
  assert.equal(configOf({ 'node.id': '5' }).view.text('broker.id'), '5', 'tools that read the older name find it');
  assert.equal(configOf({ 'broker.id': '-1' }).nodeId, 1, 'which made ids up in Kafka');
  assert.match(errorsOf({ 'broker.id': '5', 'node.id': '6' }), /must equal node\.id=6/);
  const flag = load({ env: { KAFKA_BROKER_ID: '7' }, flags: new Map([['node.id', '1']]) });
  assert.ok(flag.ok);
  assert.equal(flag.config.nodeId, 1, 'a flag goes before a variable, whichever name they use');
  const variable = load({ file: '/f', files: { '/f': 'node.id=1' }, env: { KAFKA_BROKER_ID: '7' } });
  assert.ok(variable.ok);
  assert.equal(variable.config.nodeId, 7);
});

test('inconsistent values are rejected', () => {
  assert.ok(load({ keys: { 'group.min.session.timeout.ms': '0' } }).ok);
  assert.match(errorsOf({ 'group.min.session.timeout.ms': '2000000' }), /at most group\.max\.session\.timeout\.ms/);
  assert.match(errorsOf({ 'log.retention.ms': '0' }), /at least 1, or negative for no limit/);
  for (const key of ['log.roll.jitter.ms', 'log.flush.interval.ms', 'log.flush.scheduler.interval.ms'])
    assert.match(errorsOf({ [key]: '-1' }), new RegExp(`${key}=-1 .*at least 0`));
  for (const sets of [
    ['log.retention.ms=-5'],
    ['log.retention.hours=-5'],
    ['log.flush.scheduler.interval.ms=-1', 'log.flush.interval.ms=1000'],
    ['max.connections=0', 'jackdaw.console.max.bytes=0'],
  ])
    assert.ok(loadConfig({ env: {}, sets }).ok, sets.join());
  assert.match(errorsOf({ 'log.roll.ms': '-1' }), /at least 1/);
  assert.match(errorsOf({ 'log.dirs': '/a,/a' }), /listed twice/);
  assert.match(errorsOf({ 'log.dirs': '' }), /at least one directory/);
  assert.match(errorsOf({ 'process.roles': '' }), /must contain broker, controller or both/);
  assert.match(errorsOf({ 'cluster.id': 'a b' }), /printable/);
});

test('each risky setting causes a warning', () => {
  assert.match(warningsOf({ 'default.replication.factor': '3' }), /exceeds the 1 broker/);
  assert.match(warningsOf({ 'min.insync.replicas': '2', 'default.replication.factor': '1' }), /fail when any replica is down/);
  assert.doesNotMatch(warningsOf({ 'min.insync.replicas': '2' }), /replication.factor/);
  assert.match(warningsOf({ 'jackdaw.durability': 'page-cache' }), /power failure/);
  assert.match(warningsOf({ 'unclean.leader.election.enable': 'true' }), /losing acknowledged records/);
  assert.match(warningsOf({ 'broker.heartbeat.interval.ms': '6000' }), /one late heartbeat/);
  assert.match(
    warningsOf({ listeners: 'A://0.0.0.0:9092', 'advertised.listeners': 'A://localhost:9092' }),
    /clients on other machines will fail/,
  );
});
