/** Tests what health says about a broker whose config has lost the tier. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataImage } from '@jackdaw/metadata';
import { missingTier } from '../../../src/features/tier/missing-tier.ts';

test('a broker without a tier reports a fault only while the cluster has tiered topics', () => {
  const image = new MetadataImage();
  const feature = missingTier(
    () => image,
    () => undefined,
  );
  const causes = (): string[] | undefined => feature.tierFaults?.().map(({ cause }) => cause);
  assert.deepEqual(causes(), []);
  image.tiers.replay({ type: 'tier', topicId: 't', generation: 1, state: 0 });
  assert.deepEqual(causes(), ['not_configured']);
});
