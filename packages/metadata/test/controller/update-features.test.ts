/** Tests UpdateFeatures: which level changes are allowed, and the errors for those that are not. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, ErrorCode, type UpdateFeaturesResponse } from '@jackdaw/protocol';
import { finalizedFeatures, jackdawLevel, supportedFeatures } from '../../src/index.ts';
import { heartbeatBody, registrationBody, TestController } from '../fixtures.ts';

/** The features of a release that supports `jackdaw.version` up to this level, and no `kraft.version`. */
const featuresUpTo = (level: number) => [
  ...supportedFeatures.filter(({ name }) => name !== 'jackdaw.version' && name !== 'kraft.version'),
  { name: 'jackdaw.version', minSupportedVersion: 0, maxSupportedVersion: level },
];

/** Returns a cluster at this level, with static voters, in which broker 1 runs the release that introduced the level. */
function clusterAt(level: number): TestController {
  const cluster = TestController.withBrokers([]);
  cluster.committed.replay({ type: 'featureLevel', name: 'kraft.version', featureLevel: 0 });
  cluster.useLevel(level);
  cluster.handle(ApiKey.BrokerRegistration, registrationBody(1, { features: featuresUpTo(level) }));
  return cluster;
}

function upgradeBroker(cluster: TestController): void {
  cluster.nowMs += 60_000;
  cluster.tick();
  cluster.startBroker(1, { incarnationId: 'J'.padEnd(21, '0') + 'A' });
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

test('F15: the feature level can be raised once the last broker has been upgraded', () => {
  const cluster = clusterAt(7);
  const early = update(cluster, { 'jackdaw.version': 8 });
  assert.equal(early.errorCode, ErrorCode.INVALID_UPDATE_VERSION);
  assert.match(early.errorMessage ?? '', /Broker 1 only supports versions 0-7/);

  upgradeBroker(cluster);
  assert.equal(update(cluster, { 'jackdaw.version': 8 }, { validateOnly: true }).errorCode, 0);
  assert.equal(jackdawLevel(cluster.committed), 7);
  assert.equal(update(cluster, { 'jackdaw.version': 8 }).errorCode, 0);
  assert.equal(jackdawLevel(cluster.committed), 8);
});

test('F15: a new controller raises jackdaw.version to the minimum, and no other feature', () => {
  for (const level of [0, 1, 6, 7, 8]) {
    const cluster = clusterAt(level);
    const before = new Map(cluster.committed.features);
    cluster.failOver();
    assert.equal(cluster.bootstrap().records.length, level < 7 ? 1 : 0);
    assert.deepEqual(new Map(cluster.committed.features), before.set('jackdaw.version', Math.max(level, 7)));
  }
});

test('F15: a broker of an earlier release that has missed the automatic raise is rejected', () => {
  const cluster = clusterAt(6);
  cluster.bootstrap();
  const errorOf = (apiKey: number, body: object) => (cluster.handle(apiKey, body).response as { errorCode: number }).errorCode;
  assert.equal(
    errorOf(ApiKey.BrokerHeartbeat, heartbeatBody(1, cluster.committed.brokers.get(1)?.brokerEpoch ?? -1)),
    ErrorCode.STALE_BROKER_EPOCH,
  );
  assert.equal(
    errorOf(ApiKey.BrokerRegistration, registrationBody(1, { features: featuresUpTo(6) })),
    ErrorCode.UNSUPPORTED_VERSION,
  );
});

test('E8, F15: kraft.version 1 requires support from every broker and cannot be downgraded', () => {
  const cluster = clusterAt(7);
  assert.match(update(cluster, { 'kraft.version': 1 }).errorMessage ?? '', /Broker 1 does not support this feature/);
  upgradeBroker(cluster);
  assert.equal(update(cluster, { 'kraft.version': 1 }).errorCode, 0);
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
  assert.match(update(cluster, { 'jackdaw.version': 7 }, { upgradeType: 3 }).errorMessage ?? '', /never lowered/);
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
