/**
 * Compares DescribeConfigs with the output of an idle Apache Kafka 4.4.0 (`testdata/kafka-4.4.0-configs.txt`: resource, name,
 * type, update mode, default). Consoles and Terraform providers depend on these.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { limitTable, type Limit } from '@jackdaw/base';
import {
  brokerConfigKeys,
  configSources,
  ConfigView,
  describeConfigs,
  type ConfigEntry,
  type DescribedResource,
} from '../../src/config/exports.ts';

const types = ['unknown', 'boolean', 'string', 'int', 'short', 'long', 'double', 'list', 'class', 'password'];

/** Deliberate differences from Kafka: other defaults, and dynamic configs that require a restart here. */
const deliberate = new Map([
  ['controller.listener.names', 'list restart CONTROLLER'],
  ['default.replication.factor', 'int restart 3'],
  [
    'listener.security.protocol.map',
    'string restart CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT,INTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  ],
  ['listeners', 'list restart PLAINTEXT://localhost:9092,CONTROLLER://localhost:9192'],
  ['log.dir', 'list restart ./data'],
  ['max.connections', 'int dynamic 10000'],
  ['max.decompressed.message.bytes', 'int dynamic 104857600'],
  ['min.insync.replicas', 'int dynamic 2'],
  ['node.id', 'int restart 1'],
  ['process.roles', 'list restart broker,controller'],
  ['share.isolation.level', 'string dynamic read_committed'],
  ['socket.listen.backlog.size', 'int restart 4096'],
]);

/** The keys of pools and ceilings. They can be changed at runtime, even those that need a restart in Kafka. */
const limitKeys = Object.values<Limit>(limitTable).flatMap((row) =>
  row.kind === 'pool' || row.kind === 'ceiling' ? [row.key] : [],
);

/** Other keys that only Jackdaw has. */
const own = new Set([
  'admin.host',
  'admin.port',
  'admin.security.protocol',
  'broker.disconnect.fencing.ms',
  'cluster.id',
  'group.share.max.release.backoff.ms',
  'jackdaw.acks1.mode',
  'jackdaw.audit.log.enable',
  'jackdaw.audit.retention.ms',
  'jackdaw.audit.topic.enable',
  'jackdaw.balance.max.bytes',
  'jackdaw.balance.max.partitions',
  'jackdaw.balance.mode',
  'jackdaw.balance.paused',
  'jackdaw.balance.priority',
  'jackdaw.console',
  'jackdaw.console.command',
  'jackdaw.console.oidc.client.id',
  'jackdaw.console.oidc.client.secret',
  'jackdaw.console.oidc.issuer.url',
  'jackdaw.console.oidc.parameters',
  'jackdaw.console.oidc.scope',
  'jackdaw.console.port',
  'jackdaw.console.public.metrics',
  'jackdaw.console.url',
  'jackdaw.create.topics',
  'jackdaw.disabled.client.workarounds',
  'jackdaw.durability',
  'jackdaw.fenced.broker.listing.ms',
  'jackdaw.handover.timeout.ms',
  'jackdaw.health.accepted.risks',
  'jackdaw.health.slow.request.ms',
  'jackdaw.sideline.enable',
  'jackdaw.sideline.lag.ms',
  'jackdaw.sideline.probation.ms',
  'jackdaw.http.password.sources',
  'jackdaw.http.proxy',
  'jackdaw.group.added.partitions.from.start',
  'jackdaw.ignored.guards',
  'jackdaw.inter.broker.previous.password',
  'jackdaw.inter.broker.network.trusted',
  'jackdaw.jaas.file',
  'jackdaw.log.min.free.bytes',
  'jackdaw.login.timeout.ms',
  'jackdaw.machine',
  'jackdaw.max.logins.per.ip',
  'jackdaw.memory.bytes',
  'jackdaw.metrics.password',
  'jackdaw.plaintext.brokers.allowed',
  'jackdaw.protected.default',
  'jackdaw.ready.settled.timeout.ms',
  'jackdaw.replication.transport',
  'jackdaw.sasl.oauthbearer.allow.unsigned',
  'jackdaw.sasl.oauthbearer.audience.claim.name',
  'jackdaw.sasl.oauthbearer.groups.claim.delimiter',
  'jackdaw.sasl.oauthbearer.groups.claim.name',
  'jackdaw.sasl.oauthbearer.groups.claim.omitted.if.empty',
  'jackdaw.sasl.oauthbearer.groups.claim.required',
  'jackdaw.sasl.oauthbearer.groups.prefix',
  'jackdaw.sasl.oauthbearer.limit.delegation.tokens',
  'jackdaw.sasl.oauthbearer.principal.prefix',
  'jackdaw.sasl.oauthbearer.shared.users',
  'jackdaw.shutdown.disk.timeout.ms',
  'jackdaw.validation.threads',
  'log.format',
  'log.level',
  'metrics.per.partition',
  'schema.registry.security.protocol',
  'share.delivery.order',
  'share.delivery.paused',
  'share.delivery.rate.interval.ms',
  'share.delivery.rate.limit',
  'share.release.backoff.max.ms',
  'share.release.backoff.mode',
  'share.release.backoff.ms',
]);

function describe(resource: DescribedResource, view = new ConfigView(new Map())): ConfigEntry[] {
  return describeConfigs(resource, { view, includeSynonyms: true, includeDocumentation: true });
}

function lineOf({ name, configType, readOnly, synonyms, value }: ConfigEntry, isBroker: boolean): string {
  const fallback = synonyms.find((synonym) => synonym.source === configSources.defaultConfig && synonym.name === name);
  const text = isBroker ? (fallback?.value ?? null) : value;
  return `${types[configType]} ${readOnly ? 'restart' : 'dynamic'} ${text === '' ? "''" : text}`;
}

test('config names, types, defaults and update modes match Kafka 4.4.0, apart from deliberate differences', () => {
  const path = new URL('../../../test/config/testdata/kafka-4.4.0-configs.txt', import.meta.url);
  const expected = readFileSync(path, 'utf8').trimEnd().split('\n');
  const none = new Map<string, string>();
  const resources: DescribedResource[] = [
    { type: 'broker' },
    { type: 'topic', overrides: none },
    { type: 'group', overrides: none },
    { type: 'client-metrics', overrides: none },
  ];
  const kafkaNames = new Set(expected.map((line) => line.split(' ')[1]));
  const actual = resources.flatMap((resource) =>
    describe(resource)
      .filter(({ name }) => !own.has(name) && (kafkaNames.has(name) || !limitKeys.includes(name)))
      .map((entry) => {
        assert.ok(entry.documentation, entry.name);
        return `${resource.type} ${entry.name} ${lineOf(entry, resource.type === 'broker')}`;
      }),
  );
  const adapted = expected.map((line) => {
    const [type = '', name = ''] = line.split(' ');
    const ours = deliberate.get(name);
    const text = ours === undefined ? line : `${type} ${name} ${ours}`;
    return limitKeys.includes(name) ? text.replace(' restart ', ' dynamic ') : text;
  });
  assert.deepEqual(actual, adapted);
});

test('every pool and ceiling has a key of its own, which can be changed for the cluster at runtime', () => {
  assert.equal(new Set(limitKeys).size, limitKeys.length);
  for (const key of limitKeys) assert.equal(brokerConfigKeys.get(key)?.updateMode, 'cluster-wide', key);
});

test('a config that Kafka removed is described only if set, with its value hidden', () => {
  const named = (view: ConfigView): ConfigEntry | undefined =>
    describe({ type: 'broker' }, view).find(({ name }) => name === 'zookeeper.connect');
  assert.equal(named(new ConfigView(new Map())), undefined);
  const set = named(new ConfigView(new Map([['zookeeper.connect', 'zk:2181']])));
  assert.deepEqual([set?.value, set?.isSensitive, set?.configSource], [null, true, configSources.staticBroker]);
});

test('replication throttle rates are described only once they are set', () => {
  const rate = 'leader.replication.throttled.rate';
  const view = new ConfigView(new Map());
  assert.ok(!describe({ type: 'broker' }, view).some(({ name }) => name === rate));
  const dynamic = { dynamicBroker: new Map([[rate, '1000']]), dynamicDefault: new Map([[rate, '3000']]) };
  assert.deepEqual(view.replaceDynamic(dynamic), []);
  const entry = describe({ type: 'broker' }, view).find(({ name }) => name === rate);
  assert.equal(entry?.value, '1000');
  assert.deepEqual(entry.synonyms, [
    { name: rate, value: '1000', source: configSources.dynamicBroker },
    { name: rate, value: '3000', source: configSources.dynamicDefaultBroker },
  ]);
});
