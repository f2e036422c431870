/**
 * The group, transaction and share coordinators as state machines: one `GroupShard` per partition of `__consumer_offsets`, one
 * `TransactionShard` per partition of `__transaction_state`, and one `ShareStateShard` per partition of `__share_group_state`.
 *
 * They do no I/O. Their inputs are requests, time and append results, and their outputs are responses, appends and events.
 */
export type { AssignorInput, AssignorMember, AssignorTopic, Partitions } from './consumer/assignors/input.ts';
export type { AddedPartitionsMode } from './types.ts';
export type { DescribedConsumerGroup, DescribedShareGroup, OffsetFetchOfGroup } from './messages.ts';
export { partitionFor } from './partition-for.ts';
export {
  defaultConsumerGroupConfig,
  defaultGroupConfig,
  defaultShareGroupConfig,
  defaultStreamsGroupConfig,
  type Append,
  type ConsumerGroupConfig,
  type CoordinatorRecord,
  type DeletedTopic,
  type EndOfTransaction,
  type GroupConfig,
  type GroupCounts,
  type GroupOffset,
  type GroupView,
  type GroupEvent,
  type GroupShardOptions,
  type InternalTopicCreator,
  type NewSharePartition,
  type Now,
  type OpenRecords,
  type RequestContext,
  type ShareGroupConfig,
  type SharePartition,
  type ShareStateRequest,
  type ShareStatePort,
  type SnapshotPart,
  type StreamsGroupConfig,
  type TopicResolver,
  type TransactionOfRecord,
  type TransactionPart,
} from './types.ts';
export type { GroupShardApi, Reply } from './shard-api.ts';
export { memoryFullError, StateMemory } from './state-memory.ts';
export { GroupShard } from './group-shard.ts';
export { liveResetError } from './offsets/live-reset.ts';
export type { VisibleOffsets } from './offsets/added-partitions.ts';
export { resumeOffsetOf } from './offsets/reset-fence.ts';
export { OffsetJumps } from './offsets/offset-jumps.ts';
export { StandaloneConsumers } from './offsets/standalone-consumers.ts';
export { isAdminTool } from './offsets/admin-tools.ts';
export { isImpliedOffset, offsetFetchGroupsOf, offsetFetchResponseOf } from './offsets/offset-fetch.ts';
export { assignors, type Assignor } from './consumer/assignor.ts';
export { maxStepsPerCall, PatternMatcher } from './consumer/pattern-matcher.ts';
export { compilePattern, type SubscriptionPattern } from './consumer/subscription-pattern.ts';
export { topicsOfSubtopologies } from './streams/topology.ts';
export { maxMemberIdLength, maxTickIntervalMs } from './limits.ts';
export { transactionStatuses } from './transactions/transaction-records.ts';
export { TransactionShard } from './transactions/transaction-shard.ts';
export { markerOutcome, type MarkerOutcome } from './transactions/markers.ts';
export { transactionError, type DescribedTransaction, type ListedTransaction } from './transactions/describe-transactions.ts';
export type { TransactionFilter } from './transactions/describe-transactions.ts';
export {
  defaultTransactionConfig,
  type MarkerRequest,
  type OpenPartitions,
  type NewProducerId,
  type ProducerIdentity,
  type TopicPartition,
  type TransactionConfig,
  type TransactionCounts,
  type TransactionEvent,
  type TransactionStatus,
} from './transactions/types.ts';
export { shareStateKeyText, ShareStateShard } from './share-state/share-state-shard.ts';
export { applyBatches } from './share-state/state-batches.ts';
export {
  defaultShareStateConfig,
  type ShareStateCall,
  type ShareStateConfig,
  type ShareStateEvent,
  type ShareStateFailure,
  shareStateFailure,
  type ShareStateKey,
  type ShareStatePosition,
  type ShareStateRead,
  type ShareStateResult,
  type ShareStateSummary,
  type StateBatch,
} from './share-state/types.ts';
export type { GroupGrowth } from './group-size.ts';
export type { CommitEffect } from './types.ts';
export type { OwnerLookup } from './partition-owners.ts';
export { StoredPositions, type StoredOffset, type StoredShareState } from './stored-positions.ts';
