/** Tests the config tables: parsing, validation, effective values and DescribeConfigs entries. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nearestName } from '@jackdaw/base';
import * as fc from 'fast-check';
import {
  brokerConfigKeys,
  canonicalConfigText,
  clientMetricsConfigKeys,
  configSources,
  ConfigView,
  describeConfigs,
  effectiveTopicConfig,
  effectiveTopicConfigText,
  groupConfigKeys,
  largestBatchBytes,
  parseConfigValue,
  topicConfigKeys,
  validateBrokerConfigChange,
  validateGroupConfig,
  validateTopicConfig,
  validateTopicConfigs,
  type BrokerKey,
  type ConfigKey,
  type ConfigMap,
  type ListKey,
  type NumberKey,
} from '../../src/config/exports.ts';
import { readKeyTable } from '../../src/config/key-table.ts';

const none: ConfigMap = new Map();

function keyOf(table: ReadonlyMap<string, ConfigKey>, name: string): ConfigKey {
  const key = table.get(name);
  assert.ok(key, name);
  return key;
}

function viewOf(entries: Record<string, string> = {}): ConfigView {
  return new ConfigView(new Map(Object.entries(entries)));
}

test('every default of every table is itself valid and canonical', () => {
  for (const table of [brokerConfigKeys, topicConfigKeys, groupConfigKeys, clientMetricsConfigKeys]) {
    for (const key of table.values()) {
      const parsed = parseConfigValue(key, key.defaultValue);
      assert.ok(parsed.ok, parsed.ok ? '' : parsed.error);
      if (key.defaultValue !== null && key.type !== 'double') {
        assert.equal(canonicalConfigText(key, key.defaultValue), key.defaultValue, key.name);
      }
    }
  }
});

test('every synonym of a topic configuration is a broker key', () => {
  for (const key of [...topicConfigKeys.values(), ...groupConfigKeys.values()]) {
    for (const synonym of key.synonyms) assert.ok(brokerConfigKeys.has(synonym.name), `${key.name} → ${synonym.name}`);
  }
});

test('a topic config and its broker-level synonym have the same default', () => {
  for (const name of topicConfigKeys.keys()) {
    const key = keyOf(topicConfigKeys, name);
    assert.equal(effectiveTopicConfigText(name, none, viewOf()), key.defaultValue, name);
  }
});

test('a malformed table row is rejected', () => {
  assert.throws(() => readKeyTable('a int 1 - ro', { status: 'honoured' }), /5 columns/);
  assert.throws(() => readKeyTable('a int 1 - ro high', { status: 'honoured' }), /documentation/);
  assert.throws(() => readKeyTable('a number 1 - ro high\n doc', { status: 'honoured' }), /type/);
});

test("invalid values are rejected with Kafka's messages", () => {
  const cases: [string, string, string][] = [
    ['retention.ms', 'abc', 'Invalid value abc for configuration retention.ms: Not a number of type LONG'],
    ['retention.ms', '-2', 'Invalid value -2 for configuration retention.ms: Value must be at least -1'],
    [
      'retention.ms',
      '9223372036854775808',
      'Invalid value 9223372036854775808 for configuration retention.ms: Not a number of type LONG',
    ],
    ['segment.bytes', '1048575', 'Invalid value 1048575 for configuration segment.bytes: Value must be at least 1048576'],
    ['segment.bytes', '2147483648', 'Invalid value 2147483648 for configuration segment.bytes: Not a number of type INT'],
    ['min.insync.replicas', '0', 'Invalid value 0 for configuration min.insync.replicas: Value must be at least 1'],
    ['cleanup.policy', 'delet', 'Invalid value delet for configuration cleanup.policy: String must be one of: compact, delete'],
    ['cleanup.policy', 'delete,delete', "Configuration 'cleanup.policy' values must not be duplicated."],
    ['cleanup.policy', 'delete,', "Configuration 'cleanup.policy' values must not be empty."],
    [
      'min.cleanable.dirty.ratio',
      '1.5',
      'Invalid value 1.5 for configuration min.cleanable.dirty.ratio: Value must be no more than 1',
    ],
    ['preallocate', 'yes', 'Invalid value yes for configuration preallocate: Expected value to be either true or false'],
    [
      'compression.gzip.level',
      '0',
      'Invalid value 0 for configuration compression.gzip.level: Value must be between 1 and 9 or equal to -1',
    ],
  ];
  for (const [name, value, text] of cases) assert.equal(validateTopicConfig(name, value), text);
});

test('valid values are accepted: empty and combined policies, the largest long, and spaces in lists', () => {
  for (const [name, value] of [
    ['cleanup.policy', ''],
    ['cleanup.policy', ' compact , delete '],
    ['flush.messages', '9223372036854775807'],
    ['compression.gzip.level', '-1'],
    ['leader.replication.throttled.replicas', '0:1,1:2'],
    ['leader.replication.throttled.replicas', '*'],
    ['unclean.leader.election.enable', 'TRUE'],
  ] as const) {
    assert.equal(validateTopicConfig(name, value), null, `${name}=${value}`);
  }
  assert.match(validateTopicConfig('leader.replication.throttled.replicas', 'x') ?? '', /literal '\*'/);
});

test('a long beyond 2^53 is clamped as a number and keeps its digits as text', () => {
  const key = keyOf(topicConfigKeys, 'flush.messages');
  assert.deepEqual(parseConfigValue(key, '9223372036854775807'), { ok: true, value: Number.MAX_SAFE_INTEGER });
  assert.equal(canonicalConfigText(key, ' +9223372036854775807 '), '9223372036854775807');
});

test('an unknown topic config is rejected with a suggestion', () => {
  assert.equal(
    validateTopicConfig('retention.mss', '1'),
    'Unknown topic config name: retention.mss (did you mean retention.ms?)',
  );
  assert.match(validateTopicConfig('__proto__', '1') ?? '', /^Unknown topic config name: __proto__/);
  assert.match(validateTopicConfig('retention.ms', null) ?? '', /Null value/);
});

test('a minimum compaction lag above the maximum is rejected', () => {
  assert.equal(validateTopicConfigs(new Map([['min.compaction.lag.ms', '5']])), null);
  assert.match(
    validateTopicConfigs(
      new Map([
        ['min.compaction.lag.ms', '5'],
        ['max.compaction.lag.ms', '4'],
      ]),
    ) ?? '',
    /conflict topic config setting min.compaction.lag.ms \(5\) > max.compaction.lag.ms \(4\)/,
  );
});

test('dynamic broker config changes respect the update mode', () => {
  const change = (name: string, value: string, scope: 'broker' | 'cluster'): string | null =>
    validateBrokerConfigChange({ name, value, scope });
  assert.equal(change('log.retention.ms', '1000', 'cluster'), null);
  assert.equal(change('num.partitions', '3', 'broker'), 'Cannot update these configs dynamically: [num.partitions]');
  assert.match(change('ssl.keystore.location', '/x', 'cluster') ?? '', /broker id must be specified/);
  assert.match(change('log.retention.ms', 'x', 'broker') ?? '', /Not a number/);
  assert.match(change('nonsense', 'x', 'broker') ?? '', /^Unknown broker config name/);
  for (const name of ['leader.replication.throttled.rate', 'replica.alter.log.dirs.io.max.bytes.per.second']) {
    for (const scope of ['broker', 'cluster'] as const) assert.equal(change(name, '1000', scope), null);
    assert.match(change(name, '-1', 'broker') ?? '', /Value must be at least 0/);
  }
  assert.equal(validateGroupConfig('share.auto.offset.reset', 'by_duration:PT1H'), null);
  assert.match(validateGroupConfig('share.auto.offset.reset', 'never') ?? '', /earliest/);
});

test('retention precedence is topic override, milliseconds, minutes, hours, then the default', () => {
  const hours = viewOf({ 'log.retention.hours': '2' });
  const minutes = viewOf({ 'log.retention.hours': '2', 'log.retention.minutes': '3' });
  const millis = viewOf({ 'log.retention.hours': '2', 'log.retention.minutes': '3', 'log.retention.ms': '4' });
  assert.equal(effectiveTopicConfig(none, viewOf()).retentionMs, 604_800_000);
  assert.equal(effectiveTopicConfig(none, hours).retentionMs, 7_200_000);
  assert.equal(effectiveTopicConfig(none, minutes).retentionMs, 180_000);
  assert.equal(effectiveTopicConfig(none, millis).retentionMs, 4);
  assert.equal(effectiveTopicConfig(new Map([['retention.ms', '5']]), millis).retentionMs, 5);
  assert.equal(effectiveTopicConfig(none, viewOf({ 'log.retention.hours': '-1' })).retentionMs, -1);
});

test('an invalid override is ignored', () => {
  assert.equal(effectiveTopicConfig(new Map([['segment.bytes', 'big']]), viewOf()).segmentBytes, 1_073_741_824);
});

test('the effective topic config has typed values', () => {
  const config = effectiveTopicConfig(
    new Map([
      ['cleanup.policy', 'compact'],
      ['message.timestamp.type', 'LogAppendTime'],
      ['compression.type', 'zstd'],
    ]),
    viewOf({ 'min.insync.replicas': '2', 'message.max.bytes': '2000000' }),
  );
  assert.equal(config.isCompacting, true);
  assert.equal(config.isDeleting, false);
  assert.equal(config.messageTimestampType, 'LogAppendTime');
  assert.equal(config.compressionType, 'zstd');
  assert.equal(config.minInsyncReplicas, 2);
  assert.equal(config.maxMessageBytes, 2_000_000);
  assert.equal(config.flushMs, Number.MAX_SAFE_INTEGER);
});

test('the maximum message size is capped at what inter-broker links can carry', () => {
  const view = new ConfigView(new Map([['message.max.bytes', '300000000']]));
  const expected = new Map([['max.message.bytes', '200000000']]);
  for (const overrides of [none, expected])
    assert.equal(effectiveTopicConfig(overrides, view).maxMessageBytes, largestBatchBytes);
  assert.equal(effectiveTopicConfig(new Map([['max.message.bytes', '1000']]), view).maxMessageBytes, 1_000);
});

test('precedence is per-broker override, cluster default, then static value', () => {
  const view = viewOf({ 'log.retention.ms': '1' });
  assert.equal(view.number('log.retention.ms'), 1);
  assert.deepEqual(view.replaceDynamic({ dynamicBroker: none, dynamicDefault: new Map([['log.retention.ms', '2']]) }), []);
  assert.equal(view.number('log.retention.ms'), 2);
  view.replaceDynamic({
    dynamicBroker: new Map([['log.retention.ms', '3']]),
    dynamicDefault: new Map([['log.retention.ms', '2']]),
  });
  assert.equal(view.number('log.retention.ms'), 3);
  view.replaceDynamic({ dynamicBroker: none, dynamicDefault: none });
  assert.equal(view.number('log.retention.ms'), 1);
});

test('invalid or disallowed dynamic configs are skipped with a warning', () => {
  const view = viewOf();
  const warnings = view.replaceDynamic({
    dynamicBroker: new Map([
      ['num.partitions', '9'],
      ['unknown', 'x'],
    ]),
    dynamicDefault: new Map([
      ['ssl.keystore.location', '/x'],
      ['message.max.bytes', 'many'],
    ]),
  });
  assert.equal(warnings.length, 4);
  assert.equal(view.number('num.partitions'), 1);
  assert.equal(view.number('message.max.bytes'), 1_048_588);
});

test("DescribeConfigs of a topic reports the source and synonyms in Kafka's order", () => {
  const view = viewOf({ 'log.segment.bytes': '2097152' });
  view.replaceDynamic({ dynamicBroker: new Map([['log.segment.bytes', '3145728']]), dynamicDefault: none });
  const entries = describeConfigs(
    { type: 'topic', overrides: new Map([['segment.bytes', '4194304']]) },
    { view, includeSynonyms: true, names: ['segment.bytes'] },
  );
  assert.deepEqual(entries, [
    {
      name: 'segment.bytes',
      value: '4194304',
      readOnly: false,
      configSource: configSources.dynamicTopic,
      isSensitive: false,
      synonyms: [
        { name: 'segment.bytes', value: '4194304', source: 1 },
        { name: 'log.segment.bytes', value: '3145728', source: 2 },
        { name: 'log.segment.bytes', value: '2097152', source: 4 },
        { name: 'log.segment.bytes', value: '1073741824', source: 5 },
      ],
      configType: 3,
      documentation: null,
    },
  ]);
});

test('retention.ms defaults to log.retention.hours and, as in Kafka, lists no synonym', () => {
  const [entry] = describeConfigs(
    { type: 'topic', overrides: none },
    { view: viewOf(), includeSynonyms: true, names: ['retention.ms'] },
  );
  assert.equal(entry?.value, '604800000');
  assert.deepEqual(entry?.synonyms, []);
  assert.equal(entry?.configSource, configSources.defaultConfig);
});

test('DescribeConfigs of a broker lists every config, hides secrets and marks read-only ones', () => {
  const view = viewOf({
    'ssl.keystore.password': 'hunter2',
    'listener.name.x.sasl.jaas.config': 'secret',
    'log.retention.hours': '1',
  });
  const entries = describeConfigs({ type: 'broker' }, { view, includeSynonyms: true, includeDocumentation: true });
  assert.equal(entries.length, [...brokerConfigKeys.values()].filter((key) => !key.isDynamicOnly).length + 1);
  assert.ok(!JSON.stringify(entries).includes('hunter2'));
  assert.ok(!JSON.stringify(entries).includes('"secret"'));
  const byName = new Map(entries.map((entry) => [entry.name, entry]));
  assert.equal(byName.get('node.id')?.readOnly, true);
  assert.equal(byName.get('log.retention.ms')?.readOnly, false);
  assert.deepEqual(byName.get('log.retention.hours')?.synonyms, [
    { name: 'log.retention.hours', value: '1', source: 4 },
    { name: 'log.retention.hours', value: '168', source: 5 },
  ]);
  assert.equal(byName.get('ssl.keystore.password')?.isSensitive, true);
  assert.ok((byName.get('num.partitions')?.documentation ?? '').length > 10);
});

test('DescribeConfigs of the cluster default lists only dynamic configs', () => {
  const view = viewOf({ 'message.max.bytes': '10' });
  view.replaceDynamic({ dynamicBroker: none, dynamicDefault: new Map([['message.max.bytes', '20']]) });
  const entries = describeConfigs({ type: 'cluster-default' }, { view, includeSynonyms: true });
  assert.deepEqual(
    entries.map(({ name, value, configSource, synonyms }) => ({ name, value, configSource, count: synonyms.length })),
    [{ name: 'message.max.bytes', value: '20', configSource: 3, count: 1 }],
  );
});

test('DescribeConfigs of a group falls back to the broker config or the built-in default', () => {
  const view = viewOf({ 'group.consumer.session.timeout.ms': '50000' });
  const entries = describeConfigs({ type: 'group', overrides: none }, { view, includeSynonyms: true });
  const byName = new Map(entries.map((entry) => [entry.name, entry]));
  assert.equal(byName.get('consumer.session.timeout.ms')?.value, '50000');
  assert.equal(byName.get('consumer.session.timeout.ms')?.configSource, 4);
  assert.deepEqual(byName.get('share.isolation.level')?.synonyms, [
    { name: 'share.isolation.level', value: 'read_committed', source: 5 },
  ]);
});

test('a misspelled name gets a suggestion, and an unrelated one does not', () => {
  assert.equal(nearestName('num.partitons', brokerConfigKeys.keys()), 'num.partitions');
  assert.equal(nearestName('advertized.listeners', brokerConfigKeys.keys()), 'advertised.listeners');
  assert.equal(nearestName('qqqq', brokerConfigKeys.keys()), null);
});

test('parsing never throws, and the canonical form of a valid value is valid', async () => {
  const keys = [...topicConfigKeys.values()];
  await fc.assert(
    fc.property(
      fc.constantFrom(...keys),
      fc.oneof(fc.string(), fc.integer().map(String), fc.bigInt().map(String)),
      (key, text) => {
        if (!parseConfigValue(key, text).ok) return;
        assert.ok(parseConfigValue(key, canonicalConfigText(key, text)).ok);
      },
    ),
    { numRuns: 500 },
  );
});

test('the compiler rejects a misspelled config key and an accessor of the wrong type', () => {
  type Accepts<Name> = Name extends Parameters<ConfigView['number']>[0] ? true : false;
  // This declaration compiles only if `number` accepts exactly the first name.
  const accepted: [Accepts<'num.partitions'>, Accepts<'num.partition'>, Accepts<'log.dirs'>] = [true, false, false];
  const isNumeric = ['num.partitions', 'num.partition', 'log.dirs'].map((name) => brokerConfigKeys.get(name)?.type === 'int');
  assert.deepEqual(accepted, isNumeric);
});

test('the compiler infers the names of the broker configs, by type, from the tables', () => {
  type Has<Names, Name> = [Name] extends [Names] ? true : false;
  // A table whose text the compiler cannot read would lose its names, or turn a union into `string`.
  const inferred: [
    Has<NumberKey, 'log.retention.ms' | 'jackdaw.console.max.bytes'>,
    Has<ListKey, 'jackdaw.ignored.guards'>,
    Has<NumberKey, 'log.dirs'>,
    Has<BrokerKey, 'log.retention.msec'>,
  ] = [true, true, false, false];
  const typeOf = (name: string): string | undefined => brokerConfigKeys.get(name)?.type;
  assert.deepEqual(inferred, [
    typeOf('log.retention.ms') === 'long' && typeOf('jackdaw.console.max.bytes') === 'long',
    typeOf('jackdaw.ignored.guards') === 'list',
    typeOf('log.dirs') === 'long',
    typeOf('log.retention.msec') !== undefined,
  ]);
});
