/** Tests how the controller derives the cluster's values from what the brokers' config files say. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode, type BrokerRegistrationResponseDraft } from '@jackdaw/protocol';
import {
  ConfigView,
  effectiveTopicConfig,
  findConfigMismatches,
  rememberedKeys,
  rememberedValueOf,
  synonymSettingsOf,
  writtenValueOf,
} from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const retention = 'log.retention.ms';
const policy = 'log.cleanup.policy';
const week = '604800000';

type Value = string | null;

function report(cluster: TestController, brokerId: number, name: string, value: Value): BrokerRegistrationResponseDraft {
  const { response } = cluster.register(brokerId, { fileSettings: value === null ? [] : [{ name, value }] });
  cluster.heartbeat(brokerId);
  return response as BrokerRegistrationResponseDraft;
}

/** Starts three brokers at level 7, raises the level, and lets them report these values. */
function upgraded(name: string, values: readonly Value[]): TestController {
  const cluster = TestController.withBrokers([1, 2, 3], { initialFeatures: new Map([['jackdaw.version', 7]]) });
  report(cluster, 1, name, 'ignored');
  assert.equal(cluster.image.brokers.get(1)?.fileSettings, null);
  const featureUpdates = [{ feature: 'jackdaw.version', maxVersionLevel: 8, upgradeType: 1 }];
  cluster.handle(ApiKey.UpdateFeatures, { timeoutMs: 0, validateOnly: false, featureUpdates });
  for (const [index, value] of values.entries()) report(cluster, index + 1, name, value);
  return cluster;
}

function setDefault(cluster: TestController, name: string, value: string): number | undefined {
  const resources = [{ resourceType: 4, resourceName: '', configs: [{ name, value, configOperation: 0 }] }];
  const { response } = cluster.handle(ApiKey.IncrementalAlterConfigs, { resources, validateOnly: false });
  return (response as { responses: { errorCode: number }[] }).responses[0]?.errorCode;
}

function retentionOn({ committed }: TestController, file: Readonly<Record<string, string>>): number {
  const view = new ConfigView(new Map(Object.entries(file)));
  view.replaceDynamic({ dynamicBroker: new Map(), dynamicDefault: committed.overridesOf(4, '') });
  return effectiveTopicConfig(new Map(), view, null).retentionMs;
}

/** Each row starts with these files, and then changes those of brokers 1 to 3 in turn. */
const rows: readonly (readonly [title: string, name: string, first: Value[], next: Value[], expected: string[]])[] = [
  ['a longer retention applies at once', retention, ['5', '5', '5'], ['-1'], ['5', '-1']],
  ['a shorter retention waits for every file', retention, [null, null, null], ['5', '7', '6'], [week, week, week, '7']],
  ['a removed line does not shorten retention', retention, ['-1', '-1', '-1'], ['5', '5', null], ['-1', '-1', '-1', '-1']],
  ['a file without the line asks for the default', retention, ['5', '5', null], ['5', '5', '5'], [week, week, week, '5']],
  ['offsets expire once every file says so', 'offsets.retention.minutes', [null, '9', '9'], ['9'], ['unlimited', '9']],
  [
    'another policy waits for every file',
    policy,
    [null, null, null],
    ['compact', 'compact', 'compact'],
    ['delete', 'delete', 'delete', 'compact'],
  ],
  ['policies that differ from the start remove only what all would', policy, ['compact', 'compact', null], [], ['']],
  [
    'less protection waits for every file',
    'jackdaw.protected.default',
    ['true', null, null],
    ['false', 'false', 'false'],
    ['true', 'true', 'true', 'false'],
  ],
  [
    'logins are required once every broker requires them',
    'logins',
    [null, 'required', 'required'],
    ['required'],
    ['off', 'required'],
  ],
  [
    'logins are given up once every file says so',
    'logins',
    ['required', 'required', 'required'],
    ['off', 'off', 'off'],
    ['required', 'required', 'required', 'off'],
  ],
];

for (const [title, name, first, next, expected] of rows) {
  test(title, () => {
    const cluster = upgraded(name, first);
    const values = [rememberedValueOf(cluster.committed, name)];
    for (const [index, value] of next.entries()) {
      assert.equal(report(cluster, index + 1, name, value).errorCode, ErrorCode.NONE);
      values.push(rememberedValueOf(cluster.committed, name));
    }
    assert.deepEqual(values, expected);
  });
}

/** Restarts the brokers one at a time with a file like `ms=-1 hours=168`, and returns the cluster's retention. */
function rollOut(cluster: TestController, lines: string): string | undefined {
  const key = rememberedKeys.find(({ name }) => name === retention) ?? assert.fail();
  const file = new Map(lines.split(' ').map((line) => `log.retention.${line}`.split('=') as [string, string]));
  const value = writtenValueOf(key, file);
  const fileSettings = value === undefined ? [] : [{ name: retention, value }, ...synonymSettingsOf(key, file)];
  for (const brokerId of [1, 2, 3]) {
    cluster.register(brokerId, { fileSettings });
    cluster.heartbeat(brokerId);
    cluster.tick();
  }
  return rememberedValueOf(cluster.committed, retention);
}

const synonymRows: readonly (readonly [title: string, files: string[], expected: string])[] = [
  ['a synonym that was overridden does not shorten retention', ['ms=-1 minutes=1', 'minutes=1'], '-1'],
  [
    'removing one synonym after another does not shorten retention',
    ['ms=-1 minutes=1 hours=2', 'minutes=1 hours=2', 'hours=2'],
    '-1',
  ],
  [
    'an overridden synonym does not shorten retention after a file without any line',
    ['ms=-1 hours=2', 'bytes=1', 'hours=2'],
    '-1',
  ],
  ["a sample file's default does not shorten what a higher line has set", ['ms=-1', 'hours=168'], '-1'],
  ['an overridden synonym with a longer retention applies', ['ms=5 hours=168', 'hours=168'], week],
  ['a synonym with a new value shortens retention', ['ms=-1 hours=168', 'hours=168', 'hours=1'], '3600000'],
  ['a synonym that replaces the higher line shortens retention', ['ms=-1', 'hours=1'], '3600000'],
  ["the higher line with the synonym's value shortens retention", ['ms=-1 hours=168', 'hours=168', `ms=${week} hours=168`], week],
  ['a synonym that the files have since agreed on can take any value', ['ms=-1 hours=168', 'hours=-1', 'hours=168'], week],
];

for (const [title, files, expected] of synonymRows) {
  test(title, () => {
    const cluster = upgraded(retention, ['5', '5', '5']);
    assert.equal(files.map((file) => rollOut(cluster, file)).at(-1), expected);
    const leftovers = findConfigMismatches(cluster.committed).flatMap(({ groups }) => groups.map((one) => one.leftoverLine));
    assert.deepEqual(leftovers, expected === '-1' ? [`log.retention.${files.at(-1)}`] : []);
  });
}

test('after the level is raised, brokers go by their own files until all have reported', () => {
  const cluster = upgraded(retention, ['5', '5']);
  cluster.tick();
  assert.equal(retentionOn(cluster, {}), Number(week));
  report(cluster, 3, retention, '-1');
  assert.equal(retentionOn(cluster, { 'log.retention.hours': '1' }), -1);
});

test('a broker that is down blocks a shorter retention until it is unregistered', () => {
  const cluster = upgraded(retention, ['5', '5', '-1']);
  cluster.heartbeat(3, { wantFence: true });
  cluster.tick();
  assert.equal(retentionOn(cluster, {}), -1);
  cluster.handle(ApiKey.UnregisterBroker, { brokerId: 3 });
  assert.equal(retentionOn(cluster, {}), 5);
});

test("a broker's longer retention applies before it has registered", () => {
  assert.equal(retentionOn(upgraded(retention, ['5', '5', '5']), { 'log.retention.minutes': '1' }), 60_000);
});

test('a dynamic default wins at once, and clients cannot change a remembered value', () => {
  const cluster = upgraded(retention, ['-1', '-1', null]);
  assert.equal(findConfigMismatches(cluster.committed).length, 1);
  assert.equal(setDefault(cluster, `jackdaw.static.${retention}`, '5'), ErrorCode.INVALID_REQUEST);
  setDefault(cluster, retention, '5');
  assert.deepEqual([retentionOn(cluster, { [retention]: '-1' }), findConfigMismatches(cluster.committed)], [5, []]);
});

test('a refused broker keeps its earlier registration', () => {
  const cluster = upgraded('logins', ['required', 'required', 'required']);
  const { errorCode, droppedSettings } = report(cluster, 2, 'logins', null);
  assert.deepEqual([errorCode, droppedSettings], [ErrorCode.INVALID_REGISTRATION, ['logins']]);
  assert.deepEqual(findConfigMismatches(cluster.committed), []);
});

test('a key that is not remembered is a mismatch only if the files differ, and its values stay hidden', () => {
  assert.deepEqual(findConfigMismatches(upgraded('min.insync.replicas', ['a', 'a', 'a']).committed), []);
  const groups = [
    { value: '', leftoverLine: null, brokerIds: [1] },
    { value: null, leftoverLine: null, brokerIds: [2] },
    { value: '', leftoverLine: null, brokerIds: [3] },
  ];
  assert.deepEqual(findConfigMismatches(upgraded('super.users', ['a', null, 'b']).committed), [
    { name: 'super.users', clusterValue: null, isRemembered: false, groups },
  ]);
});
