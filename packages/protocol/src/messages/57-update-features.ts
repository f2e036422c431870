/**
 * UpdateFeatures (api key 57): upgrades or downgrades feature levels. Versions 0-2, flexible from 0.
 *
 * v1 distinguishes safe from unsafe downgrades. v2 returns one result for all features.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int8, message, nullable, since, string, until, withDefault } from '../schema.ts';

export const updateFeaturesRequest = message(
  { name: 'UpdateFeaturesRequest', key: 57, versions: [0, 2], flexibleFrom: 0 },
  {
    timeoutMs: withDefault(int32, 60000),
    featureUpdates: array({
      feature: string,
      /** The new level. 0 disables the feature. */
      maxVersionLevel: int16,
      allowDowngrade: until(0, boolean),
      /** 1 for an upgrade, 2 for a safe (lossless) downgrade, 3 for an unsafe downgrade. */
      upgradeType: since(1, int8, 1),
    }),
    validateOnly: since(1, boolean, false),
  },
);
export type UpdateFeaturesRequest = Body<typeof updateFeaturesRequest>;

export const updateFeaturesResponse = message(
  { name: 'UpdateFeaturesResponse', key: 57, versions: [0, 2], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    results: until(
      1,
      array({
        feature: string,
        errorCode: int16,
        errorMessage: nullable(string),
      }),
    ),
  },
);
export type UpdateFeaturesResponse = Body<typeof updateFeaturesResponse>;
export type UpdateFeaturesResponseDraft = Draft<typeof updateFeaturesResponse>;

export const updateFeaturesApi = api({ name: 'UpdateFeatures', key: 57 }, [updateFeaturesRequest, updateFeaturesResponse]);
