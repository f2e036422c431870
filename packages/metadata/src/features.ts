/**
 * The cluster's feature flags: what each level means, and which levels this build supports.
 *
 * Two releases run side by side during a rolling upgrade, and a broker stops if it reads an unknown record (F15). So record
 * types, record versions and inter-broker calls added after 0.1.0 are gated on `jackdaw.version`. The operator raises the level
 * after upgrading every node. New clusters start at the latest level.
 */

import { dedupUntilFinishedKey, dedupWindowKey, promotedFromKey, queueRevisionKey, queueRoleKey } from '@jackdaw/protocol';
import { protectedKey } from './config/protection-keys.ts';
import { restoreIncompleteKey } from './config/restore-keys.ts';
import { schemaContextKey } from './config/schema-context.ts';
import type { ValidationError } from '@jackdaw/base';
import type { ImageContents } from './image-parts.ts';
import type { BrokerFeature } from './records.ts';
import { auditTrailKey } from './config/audit-keys.ts';

export const metadataVersionFeature = 'metadata.version';
export const jackdawVersionFeature = 'jackdaw.version';
export const transactionVersionFeature = 'transaction.version';
/** Level 1 enables consumer groups with server-side assignment (KIP-848). */
export const groupVersionFeature = 'group.version';
/** Level 1 enables share groups (KIP-932), and level 2 their dead-letter topics (KIP-1191). */
export const shareVersionFeature = 'share.version';
/** Level 1 enables streams groups (KIP-1071). It needs `jackdaw.version` 3. */
export const streamsVersionFeature = 'streams.version';
/** At level 0 the voter set is static. At level 1 it is stored in the metadata log and can change (KIP-853). */
export const kraftVersionFeature = 'kraft.version';

/**
 * Levels of `jackdaw.version`. A cluster of 0.1.0 has none, which is 0.
 *
 * 1: AlterPartitionReassignments and other calls to the controller that 0.1.0 does not have; voters that change at run time;
 *    records of users, tokens, access control lists and quotas; transactions. Release 0.2.0 has it.
 * 2: everything in release 0.3.0 that other brokers must understand.
 * 3: everything that came after 0.3.0 and that other brokers must understand, such as FenceSchedules and mirror records.
 * 4: everything that came after 0.4.0, such as a restored cluster's own folder in the object store.
 * 5: everything that came after 0.5.0, such as sidelined brokers.
 * 6: everything that came after 0.6.0, such as leadership handovers.
 * 7: everything that came after 0.7.0, such as the offset from which a live reset has skipped.
 * 8: everything that came after 0.8.0.
 */
export const jackdawLevels = {
  none: 0,
  elasticAndSecure: 1,
  guarded: 2,
  since040: 3,
  since050: 4,
  since060: 5,
  since070: 6,
  since080: 7,
  since090: 8,
} as const;

/** The lowest `jackdaw.version` that this build can run. Its controller raises a lower one (controller/bootstrap.ts). */
export const minJackdawLevel = 7;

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
  { name: jackdawVersionFeature, minSupportedVersion: minJackdawLevel, maxSupportedVersion: jackdawLevels.since090 },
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

/** Features that 0.1.0 has: their levels do not depend on `jackdaw.version`. */
export const oldFeatures: ReadonlySet<string> = new Set([metadataVersionFeature, 'eligible.leader.replicas.version']);

/** Returns the cluster's finalized `jackdaw.version` level. */
export function jackdawLevel(image: Pick<ImageContents, 'features'>): number {
  return image.features.get(jackdawVersionFeature) ?? jackdawLevels.none;
}

/** Whether an earlier release wrote this metadata, and the level has yet to be raised. False before a cluster's first records. */
export function isBelowMinLevel(image: Pick<ImageContents, 'features' | 'clusterId'>): boolean {
  return image.clusterId !== null && jackdawLevel(image) < minJackdawLevel;
}

/** Whether broker registrations record the machine. */
export function supportsMachines(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since040;
}

/** Whether all brokers know ordered and paused share groups, UpdateShareLocks, and stored due times and lock holders. */
export function supportsJobFeatures(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since050;
}

/** Whether all brokers can postpone, retry and remove single jobs, store their errors, and limit a queue's rate. */
export function supportsJobControl(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since060;
}

/** Whether every release that may open a log directory replays its journal without reading it into memory. */
export function supportsLargeJournal(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since060;
}

/** Whether all brokers know which brokers are sidelined, and keep them out of ISRs. */
export function supportsSidelining(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since060;
}

/** Whether all brokers can hand a partition over to its next leader before the election. */
export function supportsHandover(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since070;
}

/** Whether all share coordinators store which of a queue's jobs did not complete. */
export function supportsJobOutcomes(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since070;
}

/** Whether all brokers protect the offsets of a live reset when they become the group's coordinator. */
export function supportsLiveResets(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since070;
}

/** Whether all brokers know the offset from which a live reset has skipped. */
export function supportsSkippedRanges(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since080;
}

/** Whether all brokers keep a user's groups in forwarded requests and with scheduled records. */
export function supportsGroupAcls(image: Pick<ImageContents, 'features'>): boolean {
  return jackdawLevel(image) >= jackdawLevels.since060;
}

/** Whether coordinators may write the records of streams groups, which 0.3.0 would skip. */
export function supportsStreamsGroups(image: Pick<ImageContents, 'features'>): boolean {
  return (image.features.get(streamsVersionFeature) ?? 0) > 0 && jackdawLevel(image) >= jackdawLevels.since040;
}

/** Returns the lowest `jackdaw.version` at which a feature may be enabled. */
export function requiredJackdawLevel(feature: string): number {
  if (feature === streamsVersionFeature) return jackdawLevels.since040;
  return oldFeatures.has(feature) || feature === jackdawVersionFeature ? jackdawLevels.none : jackdawLevels.elasticAndSecure;
}

/** Returns the lowest `jackdaw.version` at which every broker knows a topic config that was added after 0.3.0. */
export function topicConfigLevel(name: string): number {
  if (name === protectedKey || name === auditTrailKey) return jackdawLevels.since060;
  if (name === queueRoleKey || name === promotedFromKey) return jackdawLevels.since070;
  if (name === queueRevisionKey) return jackdawLevels.since080;
  if (name === dedupWindowKey) return jackdawLevels.since050;
  if (name === dedupUntilFinishedKey) return jackdawLevels.since060;
  return name === schemaContextKey || name === restoreIncompleteKey ? jackdawLevels.since040 : jackdawLevels.none;
}

/** False for a topic config that an older release does not know, as long as such a broker can join the cluster. */
export function supportsTopicConfig(image: Pick<ImageContents, 'features'>, name: string): boolean {
  return jackdawLevel(image) >= topicConfigLevel(name);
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
