/** Tests which features each version of ApiVersions reports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { supportedFeatures } from '@jackdaw/metadata';
import { apiVersionsResponse, decodeWhole, encodeBody, ErrorCode } from '@jackdaw/protocol';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { apiVersionsHandler } from '../../src/api/18-api-versions.ts';
import type { RequestContext } from '../../src/api/dispatch/handler.ts';

const recorded = new Map([
  ['eligible.leader.replicas.version', 1],
  ['group.version', 0],
]);
const image = { features: recorded, appliedIndex: 7, brokers: new Map() };
const features = { telemetry: { offerTo: () => false } };
const broker = { image: () => image, clusterId: () => 'this', nodeId: 2, features } as unknown as BrokerServices;
const software = { clientSoftwareName: 'apache-kafka-java', clientSoftwareVersion: '4.4.0' };

function responseFor(version: number, target: { clusterId?: string | null; nodeId?: number } = {}) {
  const context = { version, connection: {} } as RequestContext;
  const request = { ...software, clusterId: null, nodeId: -1, ...target };
  const body = apiVersionsHandler(() => [18]).handle(broker, request, context);
  return decodeWhole(apiVersionsResponse, version, encodeBody(apiVersionsResponse, version, body as never));
}

test('v3 omits features with a minimum level of 0, which Java clients 3.3 to 3.7 cannot parse', () => {
  const names = responseFor(3).supportedFeatures.map(({ name, minVersion }) => [name, minVersion]);
  assert.deepEqual(names, [
    ['metadata.version', 7],
    ['jackdaw.version', 7],
  ]);
});

test('v4 and later report all features with their supported levels', () => {
  for (let version = 4; version <= apiVersionsResponse.versions[1]; version++) {
    const reported = responseFor(version).supportedFeatures;
    const expected = supportedFeatures.filter(({ maxSupportedVersion }) => maxSupportedVersion > 0);
    assert.deepEqual(
      reported.map(({ name, minVersion, maxVersion }) => [name, minVersion, maxVersion]),
      expected.map((feature) => [feature.name, feature.minSupportedVersion, feature.maxSupportedVersion]),
    );
  }
});

test('a feature at level 0 is not finalized', () => {
  assert.deepEqual(
    responseFor(4).finalizedFeatures.map(({ name, minVersionLevel, maxVersionLevel }) => [
      name,
      minVersionLevel,
      maxVersionLevel,
    ]),
    [
      ['metadata.version', 33, 33],
      ['eligible.leader.replicas.version', 1, 1],
    ],
  );
});

test('a mismatched node id or cluster id returns REBOOTSTRAP_REQUIRED (KIP-1242)', () => {
  assert.equal(responseFor(5, { clusterId: 'this', nodeId: 2 }).errorCode, ErrorCode.NONE);
  for (const target of [
    { clusterId: 'other', nodeId: 2 },
    { clusterId: 'this', nodeId: 3 },
    { clusterId: 'this', nodeId: -2 },
  ]) {
    const { errorCode, apiKeys } = responseFor(5, target);
    assert.deepEqual([errorCode, apiKeys], [ErrorCode.REBOOTSTRAP_REQUIRED, []]);
  }
});

test('the node id and cluster id must be sent together or not at all', () => {
  for (const target of [{ clusterId: 'this' }, { nodeId: 2 }, { clusterId: 'other' }, { clusterId: '' }]) {
    assert.equal(responseFor(5, target).errorCode, ErrorCode.INVALID_REQUEST);
  }
});
