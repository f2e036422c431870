/**
 * Mirrors topics from another cluster, preserving offsets. `Copier` copies records into the partitions that this broker leads
 * (see `host.ts`). `MetadataCopier` copies everything else and runs on one broker per mirror (see `target.ts`).
 *
 * The broker's half, which implements both interfaces, is `packages/broker/src/features/mirror`.
 */
export { enableAuthorizer, unenforcedAcls } from './acl-copier.ts';
export { covers } from './acl-plan.ts';
export { addCompanions, readCatalog } from './topic-catalog.ts';
export { Copier, type CopierOptions } from './copier.ts';
export { connectTo, definitionOf, sourceOptions, type MirrorDefinition } from './definition.ts';
export { listSelectedGroups } from './group-listing.ts';
export type { Connect, CopiedPartition, MirrorHost } from './host.ts';
export { MetadataCopier, type MetadataCopierOptions, type SyncStatus } from './metadata-copier.ts';
export { isExcluded, isSelected, type Selection } from './names.ts';
export type { CopyProgress } from './partition-copy.ts';
export type {
  FinishedCopy,
  GroupKey,
  JobStates,
  LocalAcl,
  LocalOffset,
  NewMirroredTopic,
  TargetCluster,
  TargetTopic,
  TopicCopy,
} from './target.ts';
export { checkPromotion, withCompanions } from './promotion-check.ts';
export { promotionObstacles, promotionRemarks } from './promotion-obstacles.ts';
export { isClusterSpecific, settingsToCopy, skippedSettings, type LocalConfigs } from './topic-settings.ts';
export { compareInventories } from './compare-inventories.ts';
export { findingCodes, type FindingCode } from './finding-codes.ts';
export type { Finding, LocalInventory, SourceInventory } from './findings.ts';
export type { ScanProgress } from './scan-monitor.ts';
export { topicConfigsError } from './source-denials.ts';
export { describeSourcePage } from './source-inventory.ts';
export { maxSourceSessions, SourceSessions, type MirrorSource } from './source-sessions.ts';
export { findStreamsProblems } from './streams-problems.ts';
export { hasStreamsSuffix, possibleOwners } from './streams-topics.ts';
export { stateDirectoryWarnings } from './streams-state.ts';
export { fetchChunk } from './verify-records.ts';
export { mirrorStatus, sourceIdleMs, verifyMirror, type Verification, type VerifyOptions } from './verify.ts';
