/**
 * UpdateFeatures (57): atomically upgrades or downgrades feature levels (KIP-584, KIP-778).
 *
 * A level is accepted only if every registered broker supports it, including fenced ones. Dedicated controllers are checked
 * beforehand (controller-service.ts). Rules and messages match Kafka's `FeatureControlManager`.
 */

import { sometimes, type ValidationError } from '@jackdaw/base';
import type { UpdateFeaturesRequest, UpdateFeaturesResponseDraft } from '@jackdaw/protocol';
import { finalizedFeatures } from '../describe/finalized-features.ts';
import {
  jackdawVersionFeature,
  kraftVersionFeature,
  metadataVersionFeature,
  reasonNotSupported,
  supportedFeatures,
} from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { apiError, type ApiError } from './api-error.ts';
import { Decision } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = UpdateFeaturesResponseDraft;
type FeatureUpdate = Pick<UpdateFeaturesRequest['featureUpdates'][number], 'feature' | 'maxVersionLevel' | 'upgradeType'>;

const upgrade = 1;
const safeDowngrade = 2;
const unsafeDowngrade = 3;

export function updateFeatures(
  image: MetadataImage,
  request: UpdateFeaturesRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const decision = new Decision(image, context);
  const levels = finalizedFeatures(image);
  for (const update of request.featureUpdates) {
    const { feature: name, maxVersionLevel: level } = update;
    const reason = validateUpdate(image, update, levels.get(name) ?? 0);
    if (reason !== null)
      return { records: [], response: failedUpdateFeatures(invalidUpdate(name, level, reason), request), events: [] };
    if (image.features.get(name) === level) continue;
    decision.push({ type: 'featureLevel', name, featureLevel: level });
    decision.events.push({ type: 'feature-level-changed', feature: name, newLevel: level, previousLevel: levels.get(name) ?? 0 });
    if (level > (levels.get(name) ?? 0)) sometimes('controller: feature level raised');
  }
  const response = { throttleTimeMs: 0, errorCode: 0, errorMessage: null, results: resultsOf(request, apiError('NONE')) };
  return request.validateOnly ? { records: [], response, events: [] } : decision.result(response);
}

export function failedUpdateFeatures(error: ApiError, request: UpdateFeaturesRequest): Response {
  const errorMessage = `The update failed for all features since the following feature had an error: ${error.errorMessage}`;
  return { throttleTimeMs: 0, ...apiErrorOf(error, errorMessage), results: resultsOf(request, error) };
}

/** Builds Kafka's error for an invalid feature level. */
export function invalidUpdate(feature: string, level: number, reason: string): ApiError {
  return apiError('INVALID_UPDATE_VERSION', `Invalid update version ${level} for feature ${feature}. ${reason}`);
}

function apiErrorOf({ errorCode }: ApiError, errorMessage: string): ApiError {
  return { errorCode, errorMessage };
}

/** Builds the per-feature results that response versions 0 and 1 require. */
function resultsOf({ featureUpdates }: UpdateFeaturesRequest, error: ApiError): Response['results'] {
  return featureUpdates.map(({ feature }) => ({ feature, ...error }));
}

function validateUpdate(
  image: MetadataImage,
  { feature: name, maxVersionLevel: level, upgradeType }: FeatureUpdate,
  current: number,
): ValidationError | null {
  if (![upgrade, safeDowngrade, unsafeDowngrade].includes(upgradeType)) {
    return 'The controller does not support the given upgrade type.';
  }
  if (level < 0) return 'A feature version cannot be less than 0.';
  const unsupported = checkNodeSupport(image, name, level);
  if (unsupported !== null) return unsupported;
  if (level < current && upgradeType === upgrade) {
    return "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.";
  }
  if (level > current && upgradeType !== upgrade) return "Can't downgrade to a newer version.";
  if (name === jackdawVersionFeature && level < current) {
    return 'The log may hold records that older releases cannot read, so the level is never lowered.';
  }
  if (name === kraftVersionFeature && level < current) return "Can't downgrade the version of this feature.";
  if (name === metadataVersionFeature && level === 0) return 'This feature cannot be disabled.';
  return null;
}

function checkNodeSupport(image: MetadataImage, name: string, level: number): ValidationError | null {
  const controllerError = reasonNotSupported('The controller', supportedFeatures, { name, level });
  if (controllerError !== null) return controllerError;
  for (const { brokerId, features } of image.brokers.values()) {
    const reason = reasonNotSupported(`Broker ${brokerId}`, features, { name, level });
    if (reason !== null) return reason;
  }
  return null;
}
