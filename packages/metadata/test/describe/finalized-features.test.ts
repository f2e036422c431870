/** Tests finalized feature levels in new clusters and in those created by an older release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, type BrokerRegistrationResponse } from '@jackdaw/protocol';
import { finalizedFeatures, jackdawLevel, MetadataImage } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

/** The features with which 0.1.0 brokers register. */
const featuresOf010 = [
  { name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 30 },
  { name: 'eligible.leader.replicas.version', minSupportedVersion: 0, maxSupportedVersion: 1 },
];

test('a new cluster is at the newest levels, and a broker of 0.1.0 cannot join it', () => {
  const cluster = TestController.withBrokers([1, 2]);
  const levels = finalizedFeatures(cluster.committed);
  assert.deepEqual(Object.fromEntries(levels), {
    'metadata.version': 33,
    'transaction.version': 2,
    'group.version': 1,
    'share.version': 2,
    'streams.version': 1,
    'eligible.leader.replicas.version': 1,
    'jackdaw.version': 8,
    'kraft.version': 1,
  });
  const { response } = cluster.register(3, { features: featuresOf010 });
  assert.equal((response as BrokerRegistrationResponse).errorCode, ErrorCode.UNSUPPORTED_VERSION);
});

test('a cluster created by 0.1.0 keeps its feature levels', () => {
  const image = new MetadataImage();
  image.replay({ type: 'featureLevel', name: 'metadata.version', featureLevel: 30 });
  assert.deepEqual([...finalizedFeatures(image)], [['metadata.version', 30]]);
  assert.equal(jackdawLevel(image), 0);
});
