/** Tests when the controller lets a topic enable its tier, and how it tracks the objects of tiers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode, updateTiersKey, type IncrementalAlterConfigsResponse } from '@jackdaw/protocol';
import { decodeSnapshot, encodeSnapshot, supportedFeatures, tierCapability } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const withStore = { features: [...supportedFeatures, tierCapability] };
const on = { 'remote.storage.enable': 'true' };
const off = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' };

function newCluster(): TestController {
  const cluster = TestController.withBrokers([]);
  cluster.startBroker(1, withStore);
  cluster.createTopic('orders', [[1]]);
  return cluster;
}

function alter(cluster: TestController, changes: Readonly<Record<string, string>>) {
  const configs = Object.entries(changes).map(([name, value]) => ({ name, value, configOperation: 0 }));
  const request = { resources: [{ resourceType: 2, resourceName: 'orders', configs }], validateOnly: false };
  return (cluster.handle(ApiKey.IncrementalAlterConfigs, request).response as IncrementalAlterConfigsResponse).responses[0];
}

test('the controller needs no config of its own, but every live broker needs a store', () => {
  assert.equal(alter(newCluster(), on)?.errorCode, ErrorCode.NONE);
  const cluster = newCluster();
  cluster.startBroker(2);
  assert.match(alter(cluster, on)?.errorMessage ?? '', /disabled in the broker.* on broker\(s\) 2\.$/);
});

test("H6: a generation is remembered until a broker has purged it from the cluster's store", () => {
  const cluster = newCluster();
  const report = (storeId: string, purged: readonly object[]): unknown =>
    cluster.handle(updateTiersKey, { storeId, purged }).response;
  for (const configs of [on, off, on]) alter(cluster, configs);
  report('first', []);
  const copy = decodeSnapshot(encodeSnapshot(cluster.image), { index: 1, term: 1 });
  assert.deepEqual([...copy.tiers.toRecords()], [...cluster.image.tiers.toRecords()]);
  assert.deepEqual([copy.tiers.active.size, copy.tiers.deleting.size, copy.tiers.storeId], [1, 1, 'first']);

  cluster.handle(ApiKey.DeleteTopics, { topics: [], topicNames: ['orders'], timeoutMs: 1_000 });
  const deleting = [...cluster.image.tiers.deleting.values()];
  assert.equal(new Set(deleting.map(({ generation }) => generation)).size, 2);
  assert.deepEqual(report('second', deleting), { errorCode: 0, errorMessage: null, storeId: 'first', metadataOffset: -1 });
  assert.equal(cluster.image.tiers.deleting.size, 2);
  report('first', deleting);
  assert.deepEqual([cluster.image.tiers.isEmpty, cluster.image.tiers.storeId], [true, null]);
});
