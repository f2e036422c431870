/** Tests where `min.insync.replicas` comes from, and how level 8 of `jackdaw.version` removes the former default. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, errorName, type MinIsrSetting } from '@jackdaw/protocol';
import { ConfigView, describeConfigs, minIsrSettingOf, staticMinIsrConfig } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const key = 'min.insync.replicas';

function startAtLevel7(staticConfig = new Map<string, string>()): TestController {
  const cluster = TestController.withBrokers([1, 2, 3], { staticConfig, initialFeatures: new Map([['jackdaw.version', 7]]) });
  cluster.createTopic('orders', [[1, 2, 3]]);
  return cluster;
}

function raiseLevel(cluster: TestController): void {
  const featureUpdates = [{ feature: 'jackdaw.version', maxVersionLevel: 8, upgradeType: 1 }];
  cluster.handle(ApiKey.UpdateFeatures, { timeoutMs: 0, validateOnly: false, featureUpdates });
}

/** Returns the config view of a broker with this value in its own config file, and the broker's warnings. */
function brokerView({ committed }: TestController, ownValue?: string): { view: ConfigView; warnings: string[] } {
  const view = new ConfigView(new Map(ownValue === undefined ? [] : [[key, ownValue]]));
  return { view, warnings: view.replaceDynamic({ dynamicBroker: new Map(), dynamicDefault: committed.overridesOf(4, '') }) };
}

function settingOf(cluster: TestController, topic = 'orders', ownValue?: string): MinIsrSetting {
  return minIsrSettingOf(cluster.committed.overridesOf(2, topic), brokerView(cluster, ownValue).view);
}

function setDefault(cluster: TestController, value: string | null, name = key): string {
  const configs = [{ name, value, configOperation: value === null ? 1 : 0 }];
  const request = { resources: [{ resourceType: 4, resourceName: '', configs }], validateOnly: false };
  const { responses } = cluster.handle(ApiKey.IncrementalAlterConfigs, request).response as {
    responses: { errorCode: number }[];
  };
  return errorName(responses[0]?.errorCode ?? -1);
}

function passSecond(cluster: TestController): void {
  cluster.nowMs += 1_000;
  for (const id of cluster.image.brokers.keys()) cluster.heartbeat(id);
  cluster.tick();
}

function elrOf({ image }: TestController): readonly number[] | undefined {
  return image.topicByName('orders')?.partitions.get(0)?.elr;
}

test('by default, the last two of three replicas stay eligible, and a partition with two replicas needs only one', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  cluster.createTopic('orders', [[1, 2, 3]]);
  const pair = cluster.createTopic('pair', [[1, 2]]);
  for (const isr of [[1, 2], [1]]) cluster.alterIsr('orders', isr);
  cluster.alterIsr('pair', [1]);
  assert.deepEqual([elrOf(cluster), cluster.image.partition(pair, 0)?.elr], [[2], []]);
});

test('the ELR is cleared when a reassignment lowers the default minimum', () => {
  const cluster = TestController.withBrokers([1, 2, 3]);
  cluster.createTopic('orders', [[1, 2, 3]]);
  for (const isr of [[1, 2], [1]]) cluster.alterIsr('orders', isr);
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }];
  cluster.handle(ApiKey.AlterPartitionReassignments, { timeoutMs: 0, allowReplicationFactorChange: true, topics });
  assert.deepEqual([cluster.image.topicByName('orders')?.partitions.get(0)?.replicas, elrOf(cluster)], [[1, 2], []]);
});

test('a change of the controller’s config file applies when it next becomes active, and clears the ELR', () => {
  const staticConfig = new Map<string, string>();
  const cluster = TestController.withBrokers([1, 2, 3], { staticConfig });
  cluster.createTopic('orders', [[1, 2, 3]]);
  for (const isr of [[1, 2], [1]]) cluster.alterIsr('orders', isr);
  const settings = ['1', '3', null].map((value) => {
    if (value === null) staticConfig.delete(key);
    else staticConfig.set(key, value);
    cluster.failOver();
    cluster.tick();
    assert.deepEqual(elrOf(cluster), []);
    return settingOf(cluster);
  });
  assert.deepEqual(settings, [1, 3, 'unset']);
});

test('a cluster-wide value overrides the config file until it is removed', () => {
  const cluster = TestController.withBrokers([1], { staticConfig: new Map([[key, '3']]) });
  assert.deepEqual([setDefault(cluster, '1'), settingOf(cluster)], ['NONE', 1]);
  cluster.failOver();
  cluster.tick();
  assert.equal(settingOf(cluster), 1);
  assert.match(
    brokerView(cluster, '3').warnings.join(),
    /=3 in this node's configuration is not in force.*cluster-wide value is 1/,
  );
  assert.deepEqual([setDefault(cluster, null), settingOf(cluster)], ['NONE', 3]);
  assert.deepEqual(brokerView(cluster, '3').warnings, []);
});

test('a broker uses the controller’s value instead of its own, and warns', () => {
  const cluster = TestController.withBrokers([1]);
  assert.equal(settingOf(cluster, 'orders', '1'), 'unset');
  assert.match(brokerView(cluster, '1').warnings.join(), /only the active controller's config file counts/);
});

test('clients can neither see nor change the stored copy of the controller’s value', () => {
  const cluster = TestController.withBrokers([1], { staticConfig: new Map([[key, '3']]) });
  for (const value of ['1', null]) assert.equal(setDefault(cluster, value, staticMinIsrConfig), 'INVALID_REQUEST');
  cluster.handle(ApiKey.AlterConfigs, { resources: [{ resourceType: 4, resourceName: '', configs: [] }], validateOnly: false });
  assert.equal(settingOf(cluster), 3);
  assert.deepEqual(describeConfigs({ type: 'cluster-default' }, brokerView(cluster)), []);
});

test('DescribeConfigs reports the default in force, also in the synonyms', () => {
  const described = [1, 2, 3, 5].map((replicaCount) => {
    const options = { view: new ConfigView(new Map()), names: [key], includeSynonyms: true, replicaCount };
    const [entry] = describeConfigs({ type: 'topic', overrides: new Map() }, options);
    return [entry?.value, ...(entry?.synonyms ?? []).map(({ value }) => value)].join();
  });
  assert.deepEqual(described, ['1,1', '1,1', '2,2', '2,2']);
});

test('at level 7, the cluster-wide value is stored as 0.8.0 needs it, and cannot be removed', () => {
  const cluster = startAtLevel7();
  passSecond(cluster);
  assert.deepEqual([...cluster.committed.overridesOf(4, '')], [[key, '1']]);
  assert.equal(setDefault(cluster, null), 'INVALID_CONFIG');
});

test('level 8 removes the cluster-wide 1 and the 1 on the brokers’ own topics, but not a user’s', () => {
  const cluster = startAtLevel7();
  const topics = ['__transaction_state', '__share_group_state', '_schemas', 'chosen'];
  for (const name of topics) cluster.createTopic(name, [[1, 2, 3]], [[key, '1']]);
  raiseLevel(cluster);
  assert.deepEqual(
    ['orders', ...topics].map((name) => settingOf(cluster, name)),
    ['unset', 'unset', 'unset', 'unset', 1],
  );
});

test('level 8 keeps what the controller’s config file sets, and any other cluster-wide value', () => {
  const withOne = startAtLevel7(
    new Map([
      [key, '1'],
      ['transaction.state.log.min.isr', '1'],
    ]),
  );
  withOne.createTopic('__transaction_state', [[1, 2, 3]], [[key, '1']]);
  const staticConfig = new Map<string, string>();
  const editedLater = startAtLevel7(staticConfig);
  staticConfig.set(key, '2');
  editedLater.failOver();
  const clusterWide = startAtLevel7();
  setDefault(clusterWide, '3');
  const clusters = [withOne, editedLater, clusterWide];
  for (const cluster of clusters) raiseLevel(cluster);
  assert.deepEqual(
    clusters.map((cluster) => settingOf(cluster)),
    [1, 2, 3],
  );
  assert.equal(withOne.committed.overridesOf(2, '__transaction_state').get(key), '1');
});

test('the higher minimum waits while it would stop writes, even across a failover', () => {
  const cluster = startAtLevel7();
  cluster.alterIsr('orders', [1]);
  raiseLevel(cluster);
  cluster.failOver();
  passSecond(cluster);
  assert.equal(settingOf(cluster), 1);
  cluster.alterIsr('orders', [1, 2]);
  passSecond(cluster);
  assert.equal(settingOf(cluster), 'unset');
});

test('a cluster-wide 1 that the operator sets after the upgrade stays, even if the upgrade was still waiting', () => {
  const cluster = startAtLevel7();
  cluster.alterIsr('orders', [1]);
  raiseLevel(cluster);
  setDefault(cluster, '1');
  cluster.alterIsr('orders', [1, 2, 3]);
  passSecond(cluster);
  assert.deepEqual([settingOf(cluster), cluster.committed.overridesOf(4, '').get(staticMinIsrConfig)], [1, 'unset']);
});
