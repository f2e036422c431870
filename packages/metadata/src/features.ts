/**
 * The cluster's feature flags: what each level means, and which levels this build supports.
 *
 * Two releases run side by side during a rolling upgrade, and a broker stops if it reads an unknown record (F15). So new record
 * types, formats and inter-broker calls wait for the newest level of `jackdaw.version`, each behind a `supports…` function here.
 * The operator raises the level after upgrading every node. New clusters start at the latest level.
 */

import type { ValidationError } from '@jackdaw/base';
import type { ImageContents } from './image-parts.ts';
import type { BrokerFeature } from './records.ts';

export const metadataVersionFeature = 'metadata.version';
export const jackdawVersionFeature = 'jackdaw.version';
export const transactionVersionFeature = 'transaction.version';
/** Level 1 enables consumer groups with server-side assignment (KIP-848). */
export const groupVersionFeature = 'group.version';
/** Level 1 enables share groups (KIP-932), and level 2 their dead-letter topics (KIP-1191). */
export const shareVersionFeature = 'share.version';
/** Level 1 enables streams groups (KIP-1071). */
export const streamsVersionFeature = 'streams.version';
/** At level 0 the voter set is static. At level 1 it is stored in the metadata log and can change (KIP-853). */
export const kraftVersionFeature = 'kraft.version';

/** The lowest `jackdaw.version` that this build can run. Its controller raises a lower one (controller/bootstrap.ts). */
export const minJackdawLevel = 7;

/** The newest level, named after its main feature. It enables everything that a broker of release 0.8.0 cannot handle. */
const recopyLevel = 8;

/** Features and levels that this build can run; a broker sends them when it registers. */
export const supportedFeatures: readonly BrokerFeature[] = [
  // Kafka's levels: 7 is 3.3-IV3, its oldest; 33 is 4.4-IV2.
  { name: metadataVersionFeature, minSupportedVersion: 7, maxSupportedVersion: 33 },
  // 0: the original protocol. 1: extended state records. 2: an epoch bump per transaction (KIP-890).
  { name: transactionVersionFeature, minSupportedVersion: 0, maxSupportedVersion: 2 },
  { name: groupVersionFeature, minSupportedVersion: 0, maxSupportedVersion: 1 },
  { name: shareVersionFeature, minSupportedVersion: 0, maxSupportedVersion: 2 },
  { name: streamsVersionFeature, minSupportedVersion: 0, maxSupportedVersion: 1 },
  { name: 'eligible.leader.replicas.version', minSupportedVersion: 0, maxSupportedVersion: 1 },
  { name: kraftVersionFeature, minSupportedVersion: 0, maxSupportedVersion: 1 },
  { name: jackdawVersionFeature, minSupportedVersion: minJackdawLevel, maxSupportedVersion: recopyLevel },
];

/** A broker that has a store for tiered topics adds this to the features in its registration. It is never finalized. */
export const tierCapability: BrokerFeature = { name: 'jackdaw.tier', minSupportedVersion: 0, maxSupportedVersion: 1 };

export function hasTierCapability({ features }: { readonly features: readonly BrokerFeature[] }): boolean {
  return features.some(({ name }) => name === tierCapability.name);
}

/** A broker that has backup enabled adds this to the features in its registration. It is never finalized. */
export const backupCapability: BrokerFeature = { name: 'jackdaw.backup', minSupportedVersion: 0, maxSupportedVersion: 1 };

export function hasBackupCapability({ features }: { readonly features: readonly BrokerFeature[] }): boolean {
  return features.some(({ name }) => name === backupCapability.name);
}

/** Returns the cluster's finalized `jackdaw.version` level. Metadata of release 0.1.0 has none, which counts as 0. */
export function jackdawLevel(image: Pick<ImageContents, 'features'>): number {
  return image.features.get(jackdawVersionFeature) ?? 0;
}

/** Whether an earlier release wrote this metadata, and the level has yet to be raised. False before a cluster's first records. */
export function isBelowMinLevel(image: Pick<ImageContents, 'features' | 'clusterId'>): boolean {
  return image.clusterId !== null && jackdawLevel(image) < minJackdawLevel;
}

/** Whether a leader may ask a follower to copy its log afresh (B21). A follower of 0.8.0 would stop following instead. */
export function supportsRecopy(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether a `log.retention.ms` below −1 may be stored as it is. It means no limit, but it crashes a broker of 0.8.0. */
export function supportsAnyNegativeRetention(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether a topic may set `jackdaw.acks1.mode`. A controller of 0.8.0 would reject later changes to that topic's configs. */
export function supportsAcksOneMode(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether a topic may set `jackdaw.schema.origin`. A controller of 0.8.0 would reject later changes to that topic's configs. */
export function supportsSchemaOrigin(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/**
 * Whether leaders record when batches with old timestamps arrive (B24). A broker of 0.8.0 would delete them by their timestamps.
 */
export function supportsArrivalTimes(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether `min.insync.replicas` may be unset. A broker of 0.8.0 would then use 1 where the controller uses 2. */
export function supportsUnsetMinIsr(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether the metadata can record that a topic grows with the cluster. */
export function supportsTopicGrowth(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether a partition leader may send ReportOffsetJumps, which a broker of 0.8.0 does not know. */
export function supportsOffsetJumps(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether registrations carry what the brokers' config files say, and the metadata remembers the settings that protect data. */
export function supportsRememberedSettings(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether the metadata records the cluster's writes to the object store, and so can tell when the store differs (H12). */
export function supportsStoreRecords(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether registrations record the paths of log directories. A controller of 0.8.0 would drop them. */
export function supportsLogDirPaths(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/**
 * Whether the id of a job or a scheduled record selects its partition, and removing a job frees its id. A broker of 0.8.0 would
 * partition by key, and keep the id.
 */
export function supportsIdPartitioning(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether a leader may be asked to search its log for unscheduled records, which a broker of 0.8.0 cannot do. */
export function supportsUnscheduledSearch(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/**
 * Whether the metadata can record which ACLs a mirror has copied, whether its source topics are protected, and the obstacles that
 * a promotion has accepted. A controller of 0.8.0 would drop or reject them.
 */
export function supportsCompleteMoves(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Whether share groups read only committed records by default. A broker of 0.8.0 would deliver the others too. */
export function supportsCommittedShareReads(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= recopyLevel;
}

/** Returns why a node does not support a feature level, or null if it does. An unknown feature is supported at level 0. */
export function reasonNotSupported(
  node: string,
  features: readonly BrokerFeature[],
  { name, level }: { name: string; level: number },
): ValidationError | null {
  const feature = features.find((one) => one.name === name && one.maxSupportedVersion > 0);
  if (feature === undefined) return level === 0 ? null : `${node} does not support this feature.`;
  const { minSupportedVersion: min, maxSupportedVersion: max } = feature;
  return level >= min && level <= max ? null : `${node} only supports versions ${min}-${max}`;
}
