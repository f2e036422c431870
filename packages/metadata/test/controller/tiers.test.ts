/** Tests when the controller lets a topic enable its tier, and how it tracks the objects of tiers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ApiKey,
  confirmBackupKey,
  ErrorCode,
  recordManifestKey,
  reportStoreAheadKey,
  storeActions,
  updateTiersKey,
  type IncrementalAlterConfigsResponse,
} from '@jackdaw/protocol';
import { anyRevision, decodeSnapshot, encodeSnapshot, supportedFeatures, tierCapability } from '../../src/index.ts';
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

function newTieredCluster() {
  const cluster = newCluster();
  alter(cluster, on);
  const [topicId = '', generation] = [...cluster.image.tiers.active][0] ?? [];
  const record = (revision: number, endOffset: number, leaderEpoch = 0): unknown => {
    const request = { topicId, generation, partition: 0, leaderEpoch, revision, startOffset: 0, endOffset };
    return (cluster.handle(recordManifestKey, request).response as { errorCode: ErrorCode }).errorCode;
  };
  return { cluster, record, mark: () => cluster.image.tiers.manifestOf(topicId, 0) };
}

test("H12: only the current leader's latest request changes the record of a manifest, which ends with the tier", () => {
  const { cluster, record, mark } = newTieredCluster();
  record(2, 100);
  record(2, 50);
  record(1, 50);
  assert.equal(record(3, 150, 1), ErrorCode.FENCED_LEADER_EPOCH);
  assert.deepEqual(mark(), { leaderEpoch: 0, revision: 2, startOffset: 0, endOffset: 100 });
  for (const configs of [off, on]) alter(cluster, configs);
  assert.equal(record(3, 150), ErrorCode.FENCED_LEADER_EPOCH);
  assert.equal(mark(), null);
});

test('H12: a store that is ahead stops all manifests until it is claimed, also after a snapshot', () => {
  const { cluster, record, mark } = newTieredCluster();
  record(2, 100);
  cluster.handle(ApiKey.AlterStore, { action: storeActions.claim });
  assert.equal(mark()?.revision, 2);
  cluster.handle(reportStoreAheadKey, { foreignObject: 'a point' });
  assert.equal(record(3, 100), ErrorCode.INVALID_REQUEST);
  for (const copy of [cluster.image.clone(), decodeSnapshot(encodeSnapshot(cluster.image), { index: 1, term: 1 })]) {
    assert.deepEqual([...copy.tiers.toRecords()], [...cluster.image.tiers.toRecords()]);
    assert.equal(copy.storeState.foreignObject, 'a point');
  }
  cluster.handle(ApiKey.AlterStore, { action: storeActions.claim });
  assert.deepEqual([mark()?.revision, mark()?.endOffset], [anyRevision, 100]);
  assert.equal(record(9, 100), ErrorCode.NONE);
  assert.equal(mark()?.revision, 9);
});

test('H12: the heartbeat only rises, survives a snapshot, and starts anew after a claim', () => {
  const { cluster } = newTieredCluster();
  const beat = (heartbeat: number): number => {
    cluster.handle(updateTiersKey, { storeId: 's', purged: [], needsCommit: true, heartbeat });
    return cluster.image.storeState.heartbeat;
  };
  assert.deepEqual([5, 3].map(beat), [5, 5]);
  const { storeState } = cluster.image;
  assert.deepEqual(decodeSnapshot(encodeSnapshot(cluster.image), { index: 1, term: 1 }).storeState, storeState);
  cluster.handle(reportStoreAheadKey, { foreignObject: 'a heartbeat' });
  assert.equal(beat(6), 5);
  cluster.handle(ApiKey.AlterStore, { action: storeActions.claim });
  assert.deepEqual(cluster.image.storeState, { ...storeState, heartbeat: 0 });
});

test('H12: only an operator lowers the number of the restore points', () => {
  const cluster = newCluster();
  const confirm = (pointSequence: number): unknown => cluster.handle(confirmBackupKey, { proposedId: 'ab', pointSequence });
  for (const pointSequence of [5, 1]) confirm(pointSequence);
  assert.equal(cluster.image.backupSequence, 5);
  cluster.handle(ApiKey.AlterStore, { action: storeActions.startBackupOver });
  confirm(1);
  assert.deepEqual([cluster.image.backupSequence, cluster.image.storeState.acceptsAnyPoint], [1, false]);
});
