/** Tests UpdateFeatures: which level changes are allowed, and the errors for those that are not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode, type UpdateFeaturesResponse } from '@jackdaw/protocol';
import { finalizedFeatures, jackdawLevel } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const featuresOf010 = [
  { name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 30 },
  { name: 'eligible.leader.replicas.version', minSupportedVersion: 0, maxSupportedVersion: 1 },
];

/** Returns a cluster created by 0.1.0, in which brokers 2 and 3 have been upgraded. */
function upgradedCluster(): TestController {
  const cluster = TestController.withBrokers([]);
  cluster.committed.replay({ type: 'featureLevel', name: 'jackdaw.version', featureLevel: 0 });
  cluster.committed.replay({ type: 'featureLevel', name: 'transaction.version', featureLevel: 0 });
  cluster.committed.replay({ type: 'featureLevel', name: 'group.version', featureLevel: 0 });
  cluster.committed.replay({ type: 'featureLevel', name: 'share.version', featureLevel: 0 });
  cluster.committed.replay({ type: 'featureLevel', name: 'streams.version', featureLevel: 0 });
  cluster.committed.replay({ type: 'featureLevel', name: 'kraft.version', featureLevel: 0 });
  cluster.committed.replay({ type: 'featureLevel', name: 'metadata.version', featureLevel: 30 });
  cluster.failOver();
  cluster.startBroker(1, { features: featuresOf010 });
  cluster.startBroker(2);
  cluster.startBroker(3);
  return cluster;
}

function update(
  cluster: TestController,
  levels: Readonly<Record<string, number>>,
  { upgradeType = 1, validateOnly = false } = {},
): UpdateFeaturesResponse {
  const featureUpdates = Object.entries(levels).map(([feature, maxVersionLevel]) => {
    return { feature, maxVersionLevel, allowDowngrade: false, upgradeType };
  });
  return cluster.handle(ApiKey.UpdateFeatures, { timeoutMs: 1_000, featureUpdates, validateOnly }, 2)
    .response as UpdateFeaturesResponse;
}

test('F15: the feature level can be raised once the last 0.1.0 broker has been upgraded', () => {
  const cluster = upgradedCluster();
  const early = update(cluster, { 'jackdaw.version': 1 });
  assert.equal(early.errorCode, ErrorCode.INVALID_UPDATE_VERSION);
  assert.match(early.errorMessage ?? '', /Broker 1 does not support this feature/);
  assert.equal(jackdawLevel(cluster.committed), 0);

  cluster.nowMs += 60_000;
  cluster.tick();
  cluster.startBroker(1, { incarnationId: 'J'.padEnd(21, '0') + 'A' });
  assert.equal(update(cluster, { 'jackdaw.version': 1 }, { validateOnly: true }).errorCode, 0);
  assert.equal(jackdawLevel(cluster.committed), 0);
  assert.equal(update(cluster, { 'jackdaw.version': 1, 'metadata.version': 33 }).errorCode, 0);
  assert.equal(jackdawLevel(cluster.committed), 1);
  assert.equal(finalizedFeatures(cluster.committed).get('metadata.version'), 33);
});

test('F15: streams.version 1 requires jackdaw.version 3, which may be raised in the same request', () => {
  const cluster = upgradedCluster();
  cluster.nowMs += 60_000;
  cluster.tick();
  cluster.startBroker(1, { incarnationId: 'J'.padEnd(21, '0') + 'A' });
  assert.match(update(cluster, { 'streams.version': 1, 'jackdaw.version': 2 }).errorMessage ?? '', /needs jackdaw\.version 3/);
  assert.equal(update(cluster, { 'streams.version': 1, 'jackdaw.version': 3 }).errorCode, 0);
});

test('E8, F15: kraft.version 1 requires support from every broker and cannot be downgraded', () => {
  const cluster = upgradedCluster();
  assert.match(update(cluster, { 'kraft.version': 1 }).errorMessage ?? '', /Broker 1 does not support this feature/);
  cluster.nowMs += 60_000;
  cluster.tick();
  cluster.startBroker(1, { incarnationId: 'J'.padEnd(21, '0') + 'A' });
  assert.match(update(cluster, { 'kraft.version': 1 }).errorMessage ?? '', /needs jackdaw\.version 1 or higher/);
  assert.equal(update(cluster, { 'jackdaw.version': 1, 'kraft.version': 1 }).errorCode, 0, 'both in one request');
  assert.equal(finalizedFeatures(cluster.committed).get('kraft.version'), 1);
  for (const upgradeType of [2, 3]) {
    const back = update(cluster, { 'kraft.version': 0 }, { upgradeType });
    assert.match(back.errorMessage ?? '', /Can't downgrade the version of this feature\./);
  }
});

test('the updates in a request are applied atomically', () => {
  const cluster = TestController.withBrokers([1]);
  const response = update(cluster, { 'metadata.version': 32, 'no.such.feature': 1 }, { upgradeType: 2 });
  assert.match(
    response.errorMessage ?? '',
    /failed for all features .* no\.such\.feature\. The controller does not support this feature/,
  );
  assert.equal(finalizedFeatures(cluster.committed).get('metadata.version'), 33);
});

test('a downgrade must be explicit, and jackdaw.version cannot be downgraded', () => {
  const cluster = TestController.withBrokers([1]);
  assert.match(update(cluster, { 'metadata.version': 30 }).errorMessage ?? '', /without setting the upgrade type/);
  assert.equal(update(cluster, { 'metadata.version': 30 }, { upgradeType: 2 }).errorCode, 0);
  assert.equal(finalizedFeatures(cluster.committed).get('metadata.version'), 30);
  assert.match(update(cluster, { 'jackdaw.version': 0 }, { upgradeType: 3 }).errorMessage ?? '', /never lowered/);
  assert.match(update(cluster, { 'metadata.version': 40 }).errorMessage ?? '', /only supports versions 7-33/);
  assert.match(update(cluster, { 'metadata.version': 31 }, { upgradeType: 9 }).errorMessage ?? '', /upgrade type/);
});

test('setting the current level writes nothing', () => {
  const cluster = TestController.withBrokers([1]);
  const before = cluster.committed.appliedIndex;
  const levels = Object.fromEntries(finalizedFeatures(cluster.committed));
  assert.equal(update(cluster, levels).errorCode, 0);
  assert.equal(cluster.committed.appliedIndex, before);
});
