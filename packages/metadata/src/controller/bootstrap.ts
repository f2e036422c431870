/**
 * The first records of a new cluster: feature levels, the cluster's id, the controller's `min.insync.replicas`, on which all
 * nodes must agree (Kafka's `ActivationRecordsGenerator` and `maybeGenerateElrSafetyRecords`), and its first users.
 * In a cluster of an earlier release, the first record raises `jackdaw.version` to the minimum.
 */

import { buggify } from '@jackdaw/base';
import { minIsrKey } from '@jackdaw/protocol';
import {
  isBelowMinLevel,
  jackdawLevel,
  jackdawVersionFeature,
  kraftVersionFeature,
  minJackdawLevel,
  supportedFeatures,
  supportsUnsetMinIsr,
} from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { clusterIdConfig, configResourceTypes, type FeatureLevelRecord, type MetadataRecord } from '../records.ts';
import type { ControllerEvent } from './events.ts';
import type { ControllerContext } from './operation.ts';
import { staticMinIsrRecord } from './store-min-isr.ts';
import { missingTierRecords } from './tiers.ts';

/** Returns a new controller's first records. An initialized cluster needs none, unless it has just been upgraded or restored. */
export function bootstrapRecords(image: MetadataImage, clusterId: string, context: ControllerContext): MetadataRecord[] {
  if (image.clusterId !== null) return [...minLevelRecords(image), ...missingTierRecords(image, context)];
  // Simulates a cluster created by 0.1.0 whose feature level has not been raised yet.
  const isVotersFixed = buggify('controller: the voters of a new cluster stay those of the configuration');
  const features = supportedFeatures.flatMap(({ name, maxSupportedVersion }): FeatureLevelRecord[] => {
    const featureLevel = context.settings.initialFeatures?.get(name) ?? maxSupportedVersion;
    return featureLevel === 0 || (isVotersFixed && name === kraftVersionFeature)
      ? []
      : [{ type: 'featureLevel', name, featureLevel }];
  });
  const clusterWide = { resourceType: configResourceTypes.broker, resourceName: '' };
  const { staticConfig } = context.settings;
  const levels = { features: new Map(features.map(({ name, featureLevel }) => [name, featureLevel])) };
  const minIsr: MetadataRecord = supportsUnsetMinIsr(levels)
    ? staticMinIsrRecord(staticConfig)
    : { type: 'config', ...clusterWide, name: minIsrKey, value: String(Number(staticConfig.get(minIsrKey) ?? 1)) };
  return [
    ...features,
    { type: 'config', ...clusterWide, name: clusterIdConfig, value: clusterId },
    minIsr,
    ...(context.settings.firstRecords ?? []),
  ];
}

/**
 * Raises `jackdaw.version` to the minimum. The broker activates a controller at a lower level only if no earlier release is
 * running, so the stale registrations of such brokers are ignored. Kafka's features remain the operator's choice.
 *
 * The import of bootstrap users must stay open (access/first-users.ts): below level 2, they exist only in the config files.
 */
function minLevelRecords(image: MetadataImage): MetadataRecord[] {
  return isBelowMinLevel(image) ? [{ type: 'featureLevel', name: jackdawVersionFeature, featureLevel: minJackdawLevel }] : [];
}

/** Reports the automatic raise, which cannot be undone. `image` is the metadata before it. */
export function bootstrapEvents(image: MetadataImage): ControllerEvent[] {
  if (!isBelowMinLevel(image)) return [];
  const previousLevel = jackdawLevel(image);
  return [{ type: 'feature-level-changed', feature: jackdawVersionFeature, newLevel: minJackdawLevel, previousLevel }];
}
