/** Tests that a broker can apply every config that passes validation, and ignores a stored one that does not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  brokerConfigKeys,
  configSources,
  ConfigView,
  describeConfigs,
  effectiveTopicConfig,
  resetDurationMs,
  validateBrokerConfigChange,
  validateGroupConfig,
} from '../../src/config/exports.ts';

type Configs = Record<string, string>;

const none = new Map<string, string>();
const mapOf = (configs: Configs = {}) => new Map(Object.entries(configs));

function viewOf({ broker, cluster, file }: { broker?: Configs; cluster?: Configs; file?: Configs }): ConfigView {
  const view = new ConfigView(mapOf(file));
  view.replaceDynamic({ dynamicBroker: mapOf(broker), dynamicDefault: mapOf(cluster) });
  return view;
}

test('a broker ignores exactly the values that validation rejects, and topics can inherit all others', () => {
  const values = ['-9223372036854775808', '-3', '-2', '-1', '0', '1', '2147483648', '9223372036854775807', '0.5', ''];
  for (const { name, updateMode } of brokerConfigKeys.values()) {
    // A limit of 0 per address depends on a second config.
    if (updateMode === 'read-only' || name === 'max.connections.per.ip') continue;
    for (const value of values) {
      for (const scope of ['broker', 'cluster'] as const) {
        const view = viewOf({ [scope]: { [name]: value } });
        assert.equal(view.ignored[0]?.reason ?? null, validateBrokerConfigChange({ name, value, scope }), `${name}=${value}`);
        assert.ok(effectiveTopicConfig(mapOf({ 'remote.storage.enable': 'true' }), view).segmentMs >= 1);
      }
    }
  }
});

test('values that crash a broker or block their own correction are rejected with the minimum', () => {
  for (const [name, value, min] of [
    ['log.roll.ms', '0', 1],
    ['log.roll.jitter.ms', '-1', 0],
    ['log.flush.interval.ms', '-1', 0],
    ['log.retention.ms', '0', 1],
    ['max.connections', '0', 1],
    ['listener.name.outside.max.connections', '0', 1],
    ['max.connection.creation.rate', '0', 1],
    ['jackdaw.console.max.bytes', '0', 4_194_304],
    ['jackdaw.http.max.request.bytes', '0', 1_000],
    ['jackdaw.max.response.bytes', '10', 1_048_576],
  ] as const) {
    const error = validateBrokerConfigChange({ name, value, scope: 'broker' }) ?? '';
    assert.ok(error.startsWith(`Invalid value ${value} for configuration ${name}: Value must be at least ${min}`), error);
  }
});

test('every negative log.retention.ms means no limit', () => {
  const view = viewOf({ cluster: { 'log.retention.ms': '-5' }, file: { 'log.retention.hours': '1' } });
  assert.deepEqual(view.ignored, []);
  assert.equal(effectiveTopicConfig(none, view).retentionMs, -1);
});

test('an invalid stored retention does not fall back to a shorter default', () => {
  const file = { 'log.retention.ms': '1000', 'log.retention.bytes': '1000' };
  const view = viewOf({ file, broker: { 'log.retention.ms': '30d', 'log.retention.bytes': '1T', 'log.cleanup.policy': 'keep' } });
  assert.equal(view.ignored.length, 3);
  const overrides = mapOf({ 'retention.ms': '-5', 'retention.bytes': '1T', 'cleanup.policy': 'keep' });
  for (const config of [effectiveTopicConfig(none, view), effectiveTopicConfig(overrides, viewOf({ file }))])
    assert.deepEqual([config.retentionMs, config.retentionBytes, config.isDeleting], [-1, -1, false]);
  assert.equal(effectiveTopicConfig(none, viewOf({ file, cluster: { 'log.retention.ms': '0' } })).retentionMs, 1_000);
});

test('max.connections.per.ip=0 applies only together with overrides', () => {
  const [limit, overrides] = ['max.connections.per.ip', 'max.connections.per.ip.overrides'] as const;
  assert.equal(viewOf({ cluster: { [limit]: '0' } }).number(limit), 2 ** 31 - 1);
  assert.equal(viewOf({ cluster: { [limit]: '0' }, file: { [overrides]: '10.0.0.1:5' } }).number(limit), 0);
  const emptied = viewOf({ cluster: { [overrides]: '' }, file: { [limit]: '0', [overrides]: '10.0.0.1:5' } });
  assert.equal(emptied.string(overrides), '10.0.0.1:5');
});

test('DescribeConfigs lists an ignored value, so that tools can remove it', () => {
  const view = viewOf({ broker: { 'log.roll.ms': '0' }, cluster: { 'log.roll.ms': '-1' } });
  const describe = (type: 'broker' | 'cluster-default') =>
    describeConfigs({ type }, { view, names: ['log.roll.ms'] }).map(({ value, configSource }) => [value, configSource]);
  assert.deepEqual(describe('broker'), [['0', configSources.dynamicBroker]]);
  assert.deepEqual(describe('cluster-default'), [['-1', configSources.dynamicDefaultBroker]]);
});

test("share.auto.offset.reset accepts the durations that Kafka's does", () => {
  const valid = { P1DT2H: 93_600_000, pt1h: 3_600_000, 'PT1.5S': 1_500, 'PT1,5S': 1_500, 'PT1H-30M': 1_800_000, PT0S: 0 };
  for (const [duration, ms] of Object.entries(valid)) {
    assert.equal(validateGroupConfig('share.auto.offset.reset', `by_duration:${duration}`), null);
    assert.equal(resetDurationMs(`by_duration:${duration}`), ms);
  }
  for (const duration of ['P1Y', 'P1W', 'P', 'PT', 'P1DT', 'PT-1H', '-PT1H', 'P1.5D', 'PT1M1H', 'P99999999999999999999D'])
    assert.match(validateGroupConfig('share.auto.offset.reset', `by_duration:${duration}`) ?? '', /must be earliest/, duration);
});

test('a stored value of a removed key is reported and listed, so that it can be unset, and a new one is rejected', () => {
  const name = 'jackdaw.console.max.sessions';
  const reason = `${name} no longer exists, because this limit is now fixed`;
  assert.equal(validateBrokerConfigChange({ name, value: '5', scope: 'cluster' }), reason);
  const view = viewOf({ cluster: { [name]: '5' } });
  assert.deepEqual(view.ignored, [{ scope: 'cluster', name, value: '5', reason }]);
  const entries = describeConfigs({ type: 'cluster-default' }, { view });
  assert.deepEqual(
    entries.map((entry) => [entry.name, entry.value]),
    [[name, '5']],
  );
});
