/**
 * A small Kafka client, used by the CLI, the HTTP applications, the tests and the benchmarks. It works with Apache Kafka 4.x
 * too.
 *
 * Start with `Cluster.connect`. The admin functions, `Producer`, `Consumer`, `GroupConsumer` and `ShareConsumer` all take a
 * cluster.
 */
export {
  apis,
  auditOutcomes,
  jobHeaders,
  jobPolicyOf,
  maxJobAttempts,
  maxJobTimeoutMs,
  queueNames,
  redriveLogOf,
  releaseSettingsOf,
  type AuditChange,
  type AuditEvent,
  type AuditOutcome,
  type DiskStall,
  type JobPolicy,
  type QueueNames,
} from '@jackdaw/protocol';
export { BatchReader, type RecordContents } from './batch-reader.ts';
export { Cluster, type CoordinatorKind, type NodeCallOptions, type RetryOptions } from './cluster.ts';
export { Connection, type CallOptions, type VersionRange } from './connection.ts';
export type {
  AcknowledgeType,
  Assignment,
  ConsumerOptions,
  GroupConsumerOptions,
  ShareConsumerOptions,
  StartPosition,
} from './consumer-options.ts';
export { errorText } from './error-texts.ts';
export { ConnectionError, isRetriable, KafkaError, TimeoutError, UnsupportedError } from './errors.ts';
export { fetchBatches, type FetchBatchesParams, type FetchedRange } from './fetch-batches.ts';
export {
  eachFetchedBatch,
  maxDecompressedBytes,
  readFetched,
  type AbortedTransaction,
  type FetchedBatch,
  type FetchedBytes,
  type FetchedRecords,
} from './fetched-batches.ts';
export type { BrokerMetadata, ClusterMetadata, PartitionMetadata, TopicMetadata } from './metadata.ts';
export { filterWarnings } from './filter-warnings.ts';
export {
  oldTimestampWarning,
  readRetentionConfigs,
  retainsFromArrival,
  timestampUnitWarning,
  type RetentionConfigs,
} from './old-timestamps.ts';
export { findKeyHolders, type KeyHolders, type StoredKey } from './find/key-holders.ts';
export { TooManyKeysError } from './find/latest-index.ts';
export { findLatestRecords, maxLatestKeys, type LatestRecords } from './find/latest-records.ts';
export { RecordSelector, type RecordSelection } from './find/record-selector.ts';
export type { KeyDecoder } from './find/scan-keys.ts';
export type { PartitionerName } from './key-partitioners.ts';
export { murmur2, partitionForKey } from './murmur2.ts';
export {
  formatAddress,
  parseAddress,
  parseBootstrap,
  resolveOptions,
  type ClientOptions,
  type PasswordLogin,
  type SaslOptions,
  type TokenLogin,
} from './options.ts';
export type { Address, BrokerSocket, ClientPlatform, ConnectOptions } from './platform.ts';
export type { CompressionName, ProducerOptions, TransactionalProducerOptions } from './producer-options.ts';
export { bytesData, recordData } from './record-data.ts';
export { recordSearch, SearchCandidates, type RecordSearch, type SearchedRecord } from './record-search.ts';
export {
  partitionKey,
  type ConsumedRecord,
  type Delivery,
  type DeliveryListener,
  type ProducerRecord,
  type RecordHeader,
  type TopicPartition,
} from './records.ts';
export {
  schemaFrameOf,
  schemaKeyOf,
  withIdPrefix,
  type FramedRecord,
  type RecordPart,
  type SchemaFrame,
  type SchemaName,
} from './schema-frame.ts';
export { csvErrorRowOf, csvHeader, csvRowOf, type RecordPosition } from './record-csv.ts';
export { findRecordSchema, foreignSchemaText, type RecordSchema, type SchemaLookups } from './record-schema.ts';
export {
  findOpenTransactions,
  openTransactionsHeader,
  openTransactionsText,
  readStatusRanges,
  withStatus,
  withStatuses,
  type OpenTransaction,
  type StatusRange,
  type StatusReader,
} from './transaction-status.ts';
export { sleepUnlessAborted } from './sleep.ts';
export { softwareVersion } from './software-version.ts';
export { realTime } from './real-time.ts';
export { systemClientPlatform } from './system-client-platform.ts';
export {
  applyOffsetReset,
  describeGroupActivity,
  expectInactive,
  isInactive,
  OffsetChangeError,
  planOffsetReset,
  type GroupActivity,
  type PartitionOffset,
  type PlannedReset,
  type ResetTarget,
} from './admin/offset-reset.ts';
export {
  canResetLive,
  explainLiveReset,
  liveResetEffects,
  protectedOffsetsText,
  protectionText,
  maxOwnerWaitMs,
  partitionOwnerText,
  replacedOffsets,
  resetLiveOffsets,
  uncommittedPolicies,
  waitForOwners,
  type LiveReset,
  type LiveResetOptions,
} from './admin/live-reset.ts';
export {
  applyLiveSkip,
  applySkip,
  copyRecords,
  expectConsumerGroup,
  expectCopyDestination,
  planSkip,
  readRecordSpan,
  recordsToCopy,
  type RecordCopier,
  type RecordSpan,
} from './admin/skip-records.ts';
export {
  describeGroupPositions,
  explainUnreadRecords,
  maxUnreadRecords,
  readUnreadRecords,
  type GroupPosition,
  type UnreadRecord,
  type UnreadRecords,
} from './admin/unread-records.ts';
export { PageReader, type PageReaderOptions } from './redrive/page-reader.ts';
export { findMissingUnits, previewConfigChange, type ConfigPreview } from './admin/config-preview.ts';
export {
  applyTrim,
  deliveryDelayKey,
  hasDeliveryDelay,
  planTrims,
  epochTimeProblem,
  type Trim,
  type TrimBoundary,
} from './admin/trim.ts';
export { apiNameOf, type AnyApi, type Api } from './wire.ts';
export {
  brokerVersions,
  describeCluster,
  hasHiddenTopics,
  mayAlterCluster,
  alterReplicaLogDirs,
  describeLogDirs,
  storageFanOut,
  type BrokerStorage,
  describeQuorum,
  toQuorumDescription,
  electLeaders,
  unregisterBroker,
  unregisterController,
  type ClusterDescription,
  type DescribedBroker,
  type LogDirDescription,
  type ReplicaLogDir,
  type QuorumDescription,
  type QuorumReplica,
} from './admin/cluster-info.ts';
export {
  listClients,
  listMetricsSubscriptions,
  summaryMetricPrefixes,
  type ClientInstance,
  type ClientList,
  type ClientStatistics,
  type ConnectedClient,
} from './admin/clients.ts';
export {
  describeTopicUsage,
  explainUnobserved,
  minUnusedMs,
  type TopicUsage,
  type UsageReport,
  type TopicUser,
  type UsageCoverage,
} from './admin/topic-usage.ts';
export { acceptedRisksKey, FailureDomains, failureRiskText, type FailureRisk } from './health/failure-domains.ts';
export { votersByMachine, type QuorumAddresses } from './health/voter-machines.ts';
export { findingText, type FindingKind, type HealthFinding } from './health/finding.ts';
export { hungDiskMs } from '@jackdaw/metadata';
export { findHungDisk, withHungDisk } from './health/hung-disks.ts';
export { assessHealth, directoriesOf, unknownFacts, type HealthFacts } from './health/rules.ts';
export { countPartition, noPartitionProblems, type PartitionProblems } from './health/partition-problems.ts';
export { keptPartitionsText, sickBrokerRemedy, sickBrokerText } from './health/sick-broker-text.ts';
export {
  silentVoters,
  surveyHealth,
  type ClusterMembers,
  type ControllerResponse,
  type HealthSurvey,
  type NodePosition,
  type NodeReport,
  type SurveySource,
} from './health/survey.ts';
export { findNearLimits, nearLimitWarning, type BrokerLimit } from './admin/limits.ts';
export { describePrincipal, fetchGroupAclWarning, type PrincipalDescription } from './admin/principal.ts';
export { describeSickBrokers, readmitBroker, sidelineBroker, type BrokerFault, type SickBroker } from './admin/sick-brokers.ts';
export { BrokerFanOut, type OnUnreachable } from './admin/broker-fan-out.ts';
export { previewRetentionChanges } from './admin/config-preview.ts';
export { checkAcl, fetchAclObstacle } from './admin/acl-checks.ts';
export {
  aclFilterToWire,
  aclOf,
  aclText,
  mayCreateAcls,
  createAcls,
  deleteAcls,
  listAcls,
  type Acl,
  type AclFilter,
  type AclOptions,
} from './admin/acls.ts';
export {
  alterConfigs,
  alterTopicConfigs,
  isDynamicConfig,
  describeConfigs,
  listConfigResources,
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  type ConfigResourceType,
  type ConfigSource,
  type DescribeConfigsOptions,
  type DescribedConfigs,
  type TopicConfigChanges,
} from './admin/configs.ts';
export {
  describeFeatures,
  isJackdawCluster,
  updateFeatures,
  type FeatureDescription,
  type FeatureDescriptions,
  type FeatureUpdate,
} from './admin/features.ts';
export { listMirrors, mirrorLag, problemOf, type MirroredPartition, type MirroredTopic } from './admin/mirrors.ts';
export {
  describeMirrors,
  mirrorTopicStatusOf,
  type MirrorPartitionStatus,
  type MirrorProblem,
  type MirrorQuery,
  type MirrorStatus,
  type MirrorTopicStatus,
  type PromotedTopic,
} from './admin/mirror-status.ts';
export { alterMirrorTopics, promotionObstacle, type PromotionAction, type PromotionObstacle } from './admin/mirror-promotion.ts';
export {
  describeMirrorSource,
  fetchMirrorSource,
  type MirrorSourceListing,
  type MirrorSourceQuery,
} from './admin/mirror-source.ts';
export { addVoter, quorumRisk, removeVoter, type NewVoter, type VoterIdentity } from './admin/voters.ts';
export {
  alterShareOffsets,
  describeShareGroup,
  fetchGroupPositions,
  fetchShareOffsets,
  withAddedPartitions,
  type ShareGroupDescription,
  type ShareOffset,
} from './admin/share-groups.ts';
export {
  commitOffsets,
  deleteGroups,
  deleteOffsets,
  describeGroup,
  fetchOffsets,
  fetchStableOffsets,
  partitionsWithPendingOffsets,
  listGroups,
  type CommitMember,
  type CommittedOffset,
  type DescribedGroup,
  type GroupFilter,
  type ListedGroup,
  type OffsetToCommit,
} from './admin/groups.ts';
export type { AssignedMember, GroupDescription, GroupMember, StreamsDetails, StreamsTask } from './admin/group-description.ts';
export { describeProcessors, lagOfTask, type ProcessorGraph, type ProcessorNode } from './admin/streams-groups.ts';
export { listOffsets, type FoundOffset, type ListOffsetsOptions, type OffsetQuery, type OffsetSpec } from './admin/offsets.ts';
export type { Outcome } from './admin/outcome.ts';
export {
  alterReassignments,
  listReassignments,
  readBalancePace,
  type OngoingReassignment,
  type PartitionOutcome,
  type Reassignment,
  type ReassignmentOptions,
} from './admin/reassignments.ts';
export {
  alterQuotas,
  listQuotas,
  quotaEntityText,
  type EntityQuotas,
  type QuotaEntity,
  type QuotaEntityType,
} from './admin/quotas.ts';
export {
  alterScheduledRecords,
  listScheduledRecords,
  listStuckSchedules,
  type Repetition,
  type ScheduledRecord,
  type ScheduledRecordsChange,
  type ScheduledRecordsQuery,
  type StuckSchedule,
} from './admin/schedules.ts';
export { listOverdueQueues, overdueQueueWarning } from './admin/overdue-queues.ts';
export { cronMisreadingOf } from './cron-misreading.ts';
export {
  checkNewUserName,
  createUser,
  deleteUser,
  importUsers,
  listUsers,
  scramMechanismNames,
  setPassword,
  type ImportedUser,
  type NewPassword,
  type ScramMechanismName,
  type StoredUser,
  type User,
} from './admin/users.ts';
export {
  createPartitions,
  createTopics,
  deleteRecords,
  deleteTopics,
  describeTopics,
  findUndeletable,
  listTopics,
  listTopicsInPages,
  previewTopicConfigs,
  type ChangeOptions,
  type CreatedTopic,
  type DescribedTopic,
  type NewTopic,
  type PartitionIncrease,
} from './admin/topics.ts';
export {
  abortHangingTransaction,
  abortTransaction,
  describeProducers,
  describeTransaction,
  fenceProducer,
  findHangingTransactions,
  listTransactions,
  type HangingTransaction,
  type ListedTransaction,
  type PartitionProducer,
  type TransactionDescription,
  type TransactionFilter,
} from './admin/transactions.ts';
export { Producer } from './producer.ts';
export { withSender } from './record-sender.ts';
export { ScheduleRouter } from './schedule-router.ts';
export { countSchedules } from './admin/count-schedules.ts';
export { describeIds, type IdRules } from './admin/describe-ids.ts';
export { createQueue, describeQueueSupport, type InspectedQueue, type QueueResource } from './queues/create-queue.ts';
export { parseQueueOptions, toCount, toDurationMs, toFlag } from './queues/parse-options.ts';
export { CancellationResults } from './queues/cancellation-results.ts';
export { describeDependent, type TopicDependent } from './admin/topic-dependents.ts';
export { dropScheduledRecords } from './queues/drop-scheduled.ts';
export { companionsOf, topicsNamedBy, type Companions, type TopicCatalog } from './moves/companions.ts';
export { unacceptedObstacles, type Obstacle } from './moves/obstacles.ts';
export { topicParts, type ForEachTopicPart, type TopicPart } from './moves/topic-parts.ts';
export { unfinishedJobs, type JobProgress } from './moves/unfinished-jobs.ts';
export { parseFormerTopics } from './redrive/former-topics.ts';
export { parseRedriveEntry, redriveEntryOf, redriveKeysOf } from './redrive/redrive-log.ts';
export { clampRanges, mergeRanges, rangeAt, subtractRanges, type OffsetRange } from './redrive/offset-ranges.ts';
export { findQueues } from './queues/find-queues.ts';
export { deleteQueue } from './queues/delete-queue.ts';
export {
  defaultListedJobs,
  explainUnchanged,
  JobAdmin,
  maxListedJobs,
  type JobPage,
  type JobPageQuery,
  type TimedJob,
} from './queues/job-admin.ts';
export { jobStates, type JobAction, type JobPosition, type JobQuery, type JobState, type QueueJob } from './queues/job-store.ts';
export { searchedFinishedJobs } from './queues/queued-jobs.ts';
export { declareQueue, isUnsafe as isUnsafeQueueChange } from './queues/declare-queue.ts';
export { changesOf as queueChangesOf, queueSettingsMaxAgeMs, updateQueue } from './queues/update-queue.ts';
export { optionDifferenceOf } from './queues/option-conflicts.ts';
export { setQueuePaused } from './queues/pause-queue.ts';
export { needsJackdaw, QueueError, throwWithHint } from './queues/queue-error.ts';
export {
  checkNewQueueName,
  orderKey,
  partitionsKey,
  planQueue,
  rateIntervalKey,
  rateLimitKey,
  replicationFactorKey,
  unlimited,
  type QueueOptions,
} from './queues/queue-plan.ts';
export {
  describeQueue,
  filterQueues,
  listQueues,
  type CountName,
  type FlagName,
  type QueueStatus,
} from './queues/queue-status.ts';
export { jobIdOf, occurrenceHeader } from './job-id.ts';
export { TransactionalProducer } from './transactional-producer.ts';
export { bulkReadOptions } from './consumer-options.ts';
export { Consumer } from './consumer.ts';
export { maxAssignmentElements, readAssignment } from './group-protocol.ts';
export { GroupConsumer } from './group-consumer.ts';
export { ShareConsumer, type AcknowledgementFailure } from './share-consumer.ts';
export { findTopic } from './admin/find-topic.ts';
export { redriveLogConfigs } from './redrive/redrive-log-topic.ts';
export { DeadLetterTopic, type DeadLetterRange } from './redrive/dead-letter-topic.ts';
export { listDeadLetters, type ListedDeadLetter } from './redrive/list-dead-letters.ts';
export {
  discardDeadLetters,
  otherGroupsOf,
  redrive,
  type RedriveOptions,
  type RedriveReport,
  type RedriveTarget,
  type SendRecord,
} from './redrive/redrive.ts';
export {
  describeGroupLag,
  groupLagHistory,
  listGroupLags,
  topicLagHistories,
  type GroupLag,
  type LagOptions,
  type LagPoint,
  type LagStatus,
} from './admin/group-lag.ts';
export {
  ageOfRecord,
  catchUpMsOf,
  defaultStuckAfterMs,
  warningsOf,
  type LagTrend,
  type LagWarning,
} from './admin/lag-assessment.ts';
export { describeShareBacklog, describeShareProgress, type ShareBacklog } from './admin/share-backlog.ts';
export {
  updateShareLocks,
  type LockRequest,
  type LockResponse,
  type LockResult,
  type LockUpdate,
  type PartitionLockUpdates,
} from './share-locks.ts';
export { ShareFetchLoop, type ShareLeader } from './share-fetch-loop.ts';
export { ShareMembership } from './share-membership.ts';
export {
  ShareSession,
  type AcknowledgementErrors,
  type AcquiredRecord,
  type SharedPartition,
  type ShareFetchResult,
  type SharedRecord,
} from './share-session.ts';
export { searchAuditTrail, type AuditQuery } from './admin/audit.ts';
export { ResponseDiscardedError, type CallGate } from './call-gate.ts';
export { CopyError } from './copy/copy-error.ts';
export type { CopyEvents, CopyFilter, CopyParams, SourceSchema } from './copy/copy-params.ts';
export { copyTopic } from './copy/copy-topic.ts';
export { describeBackup, type BackupStatus } from './admin/backup.ts';
