/** Cluster metadata: records, the image they build, and the active controller's decisions. */

export * from './access/exports.ts';
export type { BrokerBalanceRole, Layout, LayoutBroker, LayoutPartition, LayoutTopic, PlannedMove } from './balance/layout.ts';
export {
  brokerBalanceRole,
  grownReplicationFactor,
  layoutPartition,
  repairsAutomatically,
  replicaFactorKeys,
  targetReplicaCountOf,
  type BalanceGoals,
} from './balance/layout-rules.ts';
export { planInSteps, planMoves } from './balance/plan-moves.ts';
export { finish as finishSteps, type Steps } from './steps.ts';
export { balanceSettings } from './controller/balance-settings.ts';
export { hasOpenDirectory, unsetReplicationFactor } from './controller/new-partitions.ts';
export * from './config/exports.ts';
export {
  ActiveController,
  defaultMaxEntryBytes,
  uncleanElectionIntervalMs,
  type ActiveControllerOptions,
  type ControllerMoment,
} from './controller/active-controller.ts';
export { apiError, noError, type ApiError } from './controller/api-error.ts';
export { finalizedFeatures } from './describe/finalized-features.ts';
export {
  hasTierCapability,
  tierCapability,
  isBelowMinLevel,
  jackdawLevel,
  jackdawVersionFeature,
  kraftVersionFeature,
  metadataVersionFeature,
  minJackdawLevel,
  reasonNotSupported,
  groupVersionFeature,
  shareVersionFeature,
  streamsVersionFeature,
  supportedFeatures,
  supportsArrivalTimes,
  supportsOffsetJumps,
  supportsStoreRecords,
  supportsRecopy,
  supportsCommittedShareReads,
  supportsCompleteMoves,
  supportsIdPartitioning,
  supportsUnscheduledSearch,
  transactionVersionFeature,
} from './features.ts';
export { failedUpdateFeatures, invalidUpdate } from './controller/update-features.ts';
export { scramIterations } from './controller/alter-user-scram-credentials.ts';
export { controllerApiKeys } from './controller/dispatch.ts';
export { isElectionNeeded } from './controller/elect-leaders.ts';
export {
  alterationInParts,
  creationInParts,
  deletionInParts,
  electionInParts,
  extensionInParts,
  type RequestSplitter,
} from './controller/large-requests.ts';
export { largestConfigBytes, replicasPerBroker } from './controller/metadata-limits.ts';
export { maxPartitionsPerRequest, tooManyPartitions } from './controller/new-partitions.ts';
export { producerIdBlockSize } from './controller/allocate-producer-ids.ts';
export {
  addressOf,
  aliveBrokers,
  brokerOfLink,
  isDirectoryOnline,
  isReplicaOffline,
  linkListenerName,
  partitionStatus,
  type BrokerAddress,
  type PartitionStatus,
} from './describe/partition-status.ts';
export {
  hasVoterToSpare,
  machineRestartVerdict,
  namedPartitions,
  restartVerdict,
  someNames,
  votersThatSpareOne,
  type RestartVerdict,
  type SyncedPartition,
} from './describe/restart-safety.ts';
export { preferring } from './controller/successor-hints.ts';
export { canSeparateMachines, hasSharedMachines, sitesOf, unknownMachine, type MachineInstance } from './topology.ts';
export {
  decodeRecord,
  decodeRecordBatch,
  decodeSnapshot,
  encodeRecord,
  encodeRecordBatch,
  encodeSnapshot,
  encodeSnapshotInSteps,
  MetadataFormatError,
} from './record-codec.ts';
export { BrokerHeartbeats, type SessionLimits } from './controller/broker-heartbeats.ts';
export type { ControllerEvent, FencingReason, PartitionName } from './controller/events.ts';
export type {
  ControllerContext,
  ControllerDecision,
  ControllerReply,
  ControllerRequest,
  ControllerSettings,
  OperationResult,
} from './controller/operation.ts';
export { MetadataDelta, type BrokerChange, type ConfigChange, type DeletedTopic, type PartitionChange } from './delta.ts';
export { MetadataImage } from './image.ts';
export { unconfiguredPathOf } from './log-dir-paths.ts';
export { epochAfterRecovery, recoveredImage, spansRecovery } from './recovered-image.ts';
export { configKey, type BrokerRegistration, type ConfigResource, type TopicImage } from './image-parts.ts';
export {
  directoryIds,
  directoryOf,
  effectiveMinIsr,
  hasPreferredLeader,
  isReassigning,
  isReservedDirectory,
  mergePartitionChange,
  registrationFromRecord,
  registrationToRecord,
  type PartitionRegistration,
} from './partition-registration.ts';
export {
  brokerRegistrationChange,
  clusterIdConfig,
  configResourceTypes,
  leaderRecovered,
  leaderRecovering,
  noLeader,
  noLeaderChange,
  partitionChange,
  type BrokerEndpoint,
  type BrokerFeature,
  type BrokerRegistrationChangeRecord,
  type ClearElrRecord,
  type ConfigRecord,
  type FeatureLevelRecord,
  type FenceBrokerRecord,
  type LeaderRecoveryState,
  type MetadataRecord,
  type PartitionChangeRecord,
  type PartitionRecord,
  type ProducerIdsRecord,
  type RegisterBrokerRecord,
  type RemoveTopicRecord,
  type TopicRecord,
  type UnfenceBrokerRecord,
  type UnregisterBrokerRecord,
} from './records.ts';
export {
  hasCollisionChars,
  internalTopics,
  invalidTopicName,
  isInternalTopic,
  maxTopicNameLength,
  unifyCollisionChars,
} from './topic-name.ts';
export {
  allCoordinatorTopics,
  coordinatorTopicNamed,
  minCoordinatorSegmentBytes,
  coordinatorTopics,
  type CoordinatorTopic,
} from './coordinator-topics.ts';
export { hasImportedUser } from './controller/import-users.ts';
export { failedAlterMirrorTopics } from './controller/alter-mirror-topics.ts';
export { describedOverrides, mirrorStateKey, mirrorTopicConfigs, mirrorTopicKeys } from './mirrors/mirror-configs.ts';
export { diffMirrorImages, type MirrorTopic } from './mirrors/mirror-image.ts';
export { checkMirrorTopicConfigs } from './mirrors/mirror-transitions.ts';
export { haveReassignmentsPriority } from './controller/balance-settings.ts';
export { restoredImage } from './restored-image.ts';
export { brokersAwaitingRestore, isNeverRestored } from './restore-traces.ts';
export { supportsRememberedSettings } from './features.ts';
export {
  droppedSettings,
  findConfigMismatches,
  leftoverLineOf,
  rememberedValueOf,
  requiredSettingsOf,
  synonymSettingsOf,
} from './file-settings.ts';
export type { FileSetting } from './records.ts';
export { backupCapability, hasBackupCapability } from './features.ts';
export { isTierEnabled } from './config/validate-tier.ts';
export { isAuditTopic } from './audit-topic.ts';
export { deadLetterEnableKey, isBrokerTopic, isDefaultDeadLetterTopic } from './broker-topics.ts';
export { protectedKey } from './config/protection-keys.ts';
export { auditTrailKey } from './config/audit-keys.ts';
export { configKeyFor } from './controller/alter-config-rules.ts';
export { restoreIncompleteKey } from './config/restore-keys.ts';
export { sidelineSettings, type SidelineSettings } from './config/sideline-settings.ts';
export { hungDiskMs, noFaults, type HealthReport } from './controller/diagnosis.ts';
export type { Sideline, SidelineReason } from './image-parts.ts';
export { canSpare } from './sideline.ts';
export { incrementalChanges, replacingChanges } from './controller/alter-configs.ts';
export { isRepartitionTopic, protectionError, TopicProtection } from './controller/topic-protection.ts';
export { hasQueueConfigs, queueKindIn, queueOfTopic } from './queues.ts';
export { anyRevision, type ManifestMark } from './tier-image.ts';
