/**
 * Checks that controller-only nodes support a feature level. They do not register, so UpdateFeatures has to query them.
 */
import type { NodeId } from '@jackdaw/base';
import { failedUpdateFeatures, invalidUpdate, reasonNotSupported, type BrokerFeature } from '@jackdaw/metadata';
import type { UpdateFeaturesRequest, UpdateFeaturesResponseDraft } from '@jackdaw/protocol';

export interface ControllerFeatures {
  readonly id: NodeId;
  /** Null if the controller did not respond. */
  readonly features: readonly BrokerFeature[] | null;
}

/** Returns an error response if any controller does not support the update, and otherwise null. */
export function checkControllerFeatures(
  request: UpdateFeaturesRequest,
  controllers: readonly ControllerFeatures[],
): UpdateFeaturesResponseDraft | null {
  for (const { feature: name, maxVersionLevel: level } of request.featureUpdates) {
    for (const { id, features } of controllers) {
      const reason =
        features === null
          ? `Controller ${id} did not respond, and may not support this feature.`
          : reasonNotSupported(`Controller ${id}`, features, { name, level });
      if (reason !== null) return failedUpdateFeatures(invalidUpdate(name, level, reason), request);
    }
  }
  return null;
}
