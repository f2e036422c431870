/** UpdateFeatures v0–2: upgrades or downgrades feature levels. Forwarded to the controller. */
import { apis, type UpdateFeaturesRequest } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { boundedTimeoutMs } from './shared/image-waits.ts';

const [upgrade, safeDowngrade] = [1, 2];

export const updateFeaturesHandler = defineHandler({
  api: apis.updateFeatures,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request, { version }) => {
    const forwarded = version === 0 ? withUpgradeTypes(request) : request;
    return broker.controller.call(controllerApis.updateFeatures, forwarded, boundedTimeoutMs(request.timeoutMs));
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error, results: [] }),
});

/** Derives the upgrade types for a v0 request, which only has the `allowDowngrade` flag. */
function withUpgradeTypes(request: UpdateFeaturesRequest): UpdateFeaturesRequest {
  const featureUpdates = request.featureUpdates.map((update) => {
    return { ...update, upgradeType: update.allowDowngrade ? safeDowngrade : upgrade };
  });
  return { ...request, featureUpdates };
}
