/**
 * UpdateFeatures v0–2: upgrades or downgrades feature levels. Forwarded to the controller.
 *
 * A 0.1.0 controller does not implement this API, so the request is rejected locally while any registered broker does not
 * support `jackdaw.version`.
 */
import { failedUpdateFeatures, invalidUpdate, jackdawVersionFeature, type MetadataImage } from '@jackdaw/metadata';
import { apis, type UpdateFeaturesRequest } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { boundedTimeoutMs, whenImageShows } from './shared/image-waits.ts';

const [upgrade, safeDowngrade] = [1, 2];
/** How long to wait for recent metadata changes to reach this broker. */
const updateMs = 1_000;

export const updateFeaturesHandler = defineHandler({
  api: apis.updateFeatures,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: async (broker, request, { version }) => {
    const [first] = request.featureUpdates;
    // The last broker of an old release may have just been upgraded, so wait briefly for this broker's metadata to show that.
    const isNew = (image: MetadataImage): boolean => brokerOfOldRelease(image) === null;
    await whenImageShows(broker, isNew, broker.clock.monotonicMs() + updateMs);
    const old = brokerOfOldRelease(broker.image());
    if (old !== null && first !== undefined) {
      const reason = `Broker ${old} runs a release that does not support feature levels: upgrade it first.`;
      return failedUpdateFeatures(invalidUpdate(first.feature, first.maxVersionLevel, reason), request);
    }
    const forwarded = version === 0 ? withUpgradeTypes(request) : request;
    return await broker.controller.call(controllerApis.updateFeatures, forwarded, boundedTimeoutMs(request.timeoutMs));
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error, results: [] }),
});

function brokerOfOldRelease(image: MetadataImage): number | null {
  for (const { brokerId, features } of image.brokers.values()) {
    if (!features.some(({ name }) => name === jackdawVersionFeature)) return brokerId;
  }
  return null;
}

/** Derives the upgrade types for a v0 request, which only has the `allowDowngrade` flag. */
function withUpgradeTypes(request: UpdateFeaturesRequest): UpdateFeaturesRequest {
  const featureUpdates = request.featureUpdates.map((update) => {
    return { ...update, upgradeType: update.allowDowngrade ? safeDowngrade : upgrade };
  });
  return { ...request, featureUpdates };
}
