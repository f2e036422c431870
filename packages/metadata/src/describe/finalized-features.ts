/**
 * The cluster's finalized feature levels, as reported to clients.
 *
 * Levels 30 to 33 of `metadata.version` do not differ in any record that Jackdaw writes. If a cluster has no recorded level,
 * the highest one that all registered brokers support is reported.
 */
import { metadataVersionFeature, supportedFeatures } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import type { BrokerFeature } from '../records.ts';

/** Returns the level of each enabled feature, by name. */
export function finalizedFeatures(image: MetadataImage): ReadonlyMap<string, number> {
  const recorded = [...image.features].filter(([, level]) => level > 0);
  if (image.features.has(metadataVersionFeature)) return new Map(recorded);
  const brokerVersions = Array.from(image.brokers.values(), ({ features }) => highestMetadataVersion(features));
  return new Map([[metadataVersionFeature, Math.min(highestMetadataVersion(supportedFeatures), ...brokerVersions)], ...recorded]);
}

function highestMetadataVersion(features: readonly BrokerFeature[]): number {
  const feature = features.find(({ name }) => name === metadataVersionFeature);
  return feature?.maxSupportedVersion ?? Number.POSITIVE_INFINITY;
}
