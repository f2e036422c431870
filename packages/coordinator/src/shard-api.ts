/**
 * The group coordinator's interface to the broker, implemented by `GroupShard`.
 *
 * Each `reply` is called exactly once, either synchronously or from a later call (an append result, a tick, another member's
 * request, or resignation). Replies must not throw; the broker only queues them.
 */
import type { ErrorCode } from '@jackdaw/protocol';
import type { Partitions } from './consumer/assignors/input.ts';
import type { GroupError } from './group-error.ts';
import type {
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse,
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  DeletableGroupResult,
  DescribedConsumerGroup,
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse,
  DescribedGroup,
  DescribedShareGroup,
  DescribedStreamsGroup,
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  ListedGroup,
  ListGroupsRequest,
  OffsetCommitRequest,
  OffsetCommitResponse,
  OffsetDeleteRequest,
  OffsetDeleteResponse,
  OffsetFetchOfGroup,
  OffsetFetchResponseGroup,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  StreamsDescribeOptions,
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
  StreamsGroupTopologyDescriptionUpdateRequest,
  SyncGroupRequest,
  SyncGroupResponse,
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from './messages.ts';
import type {
  CoordinatorRecord,
  DeletedTopic,
  EndOfTransaction,
  GroupCounts,
  GroupOffset,
  Now,
  OpenRecords,
  RequestContext,
  TransactionOfRecord,
} from './types.ts';

export type Reply<Response> = (response: Response) => void;

export interface GroupShardApi {
  joinGroup(request: JoinGroupRequest, context: RequestContext, reply: Reply<JoinGroupResponse>): void;
  syncGroup(request: SyncGroupRequest, context: RequestContext, reply: Reply<SyncGroupResponse>): void;
  heartbeat(request: HeartbeatRequest, context: RequestContext, reply: Reply<HeartbeatResponse>): void;
  /** Also handles versions 0–2, which carry a single `memberId`. */
  leaveGroup(request: LeaveGroupRequest, context: RequestContext, reply: Reply<LeaveGroupResponse>): void;
  /** Handles joins, heartbeats and leaves for consumer groups (KIP-848). */
  consumerGroupHeartbeat(
    request: ConsumerGroupHeartbeatRequest,
    context: RequestContext,
    reply: Reply<ConsumerGroupHeartbeatResponse>,
  ): void;
  /** Handles joins, heartbeats and leaves for share groups (KIP-932). */
  shareGroupHeartbeat(
    request: ShareGroupHeartbeatRequest,
    context: RequestContext,
    reply: Reply<ShareGroupHeartbeatResponse>,
  ): void;
  /** Handles joins, heartbeats and leaves for streams groups (KIP-1071). */
  streamsGroupHeartbeat(
    request: StreamsGroupHeartbeatRequest,
    context: RequestContext,
    reply: Reply<StreamsGroupHeartbeatResponse>,
  ): void;
  /** Keeps a streams group's topology description in memory and returns null, or returns the error. */
  updateTopologyDescription(request: StreamsGroupTopologyDescriptionUpdateRequest, context: RequestContext): GroupError | null;
  alterShareGroupOffsets(
    request: AlterShareGroupOffsetsRequest,
    context: RequestContext,
    reply: Reply<AlterShareGroupOffsetsResponse>,
  ): void;
  deleteShareGroupOffsets(
    request: DeleteShareGroupOffsetsRequest,
    context: RequestContext,
    reply: Reply<DeleteShareGroupOffsetsResponse>,
  ): void;
  /** Topics are identified by name or, from version 10, by an id that the shard resolves. */
  offsetCommit(request: OffsetCommitRequest, context: RequestContext, reply: Reply<OffsetCommitResponse>): void;
  /** Commits offsets in a transaction. They take effect with its commit marker. */
  transactionalCommit(request: TxnOffsetCommitRequest, context: RequestContext, reply: Reply<TxnOffsetCommitResponse>): void;
  /** Appends a transaction marker. The reply gets 0 or the log's error code. */
  endTransaction(end: EndOfTransaction, now: Now, reply: Reply<ErrorCode>): void;
  /** Fetches one group's offsets. `offsetFetchGroupsOf` and `offsetFetchResponseOf` split requests and merge responses. */
  offsetFetch(request: OffsetFetchOfGroup, context: RequestContext, reply: Reply<OffsetFetchResponseGroup>): void;
  offsetDelete(request: OffsetDeleteRequest, context: RequestContext, reply: Reply<OffsetDeleteResponse>): void;
  /** Returns the committed state of classic groups. The ids must belong to this shard (see `partitionFor`). */
  describeGroups(groupIds: readonly string[], context: RequestContext): DescribedGroup[];
  /** Returns the committed state of consumer groups (KIP-848). */
  describeConsumerGroups(groupIds: readonly string[], context: RequestContext): DescribedConsumerGroup[];
  describeShareGroups(groupIds: readonly string[], context: RequestContext): DescribedShareGroup[];
  describeStreamsGroups(
    groupIds: readonly string[],
    context: RequestContext,
    options: StreamsDescribeOptions,
  ): DescribedStreamsGroup[];
  /** Returns the partitions for which a share group has state, by topic id, or an error code. */
  sharePartitions(groupId: string, context: RequestContext): Partitions | ErrorCode;
  /** Lists this shard's groups that match the filters. The list is empty unless the shard is active. */
  listGroups(request: ListGroupsRequest, context: RequestContext): { errorCode: ErrorCode; groups: ListedGroup[] };
  /** Deletes groups. The ids must belong to this shard (see `partitionFor`). */
  deleteGroups(groupIds: readonly string[], context: RequestContext, reply: Reply<DeletableGroupResult[]>): void;

  /** Writes tombstones for every offset of these topics. */
  onTopicsDeleted(topics: readonly DeletedTopic[], now: Now): void;
  /** Expires sessions, rebalances and offsets. Call at `nextDeadlineMs` or a little later. */
  tick(now: Now): void;
  /**
   * Advances the shard's clock. Call this before delivering an append result, so that any timers that the result starts, such
   * as a new generation's sessions, count from now.
   */
  passTime(now: Now): void;
  /** The monotonic time of the next `tick`: at most `maxTickIntervalMs` away if the shard is active, otherwise Infinity. */
  nextDeadlineMs(): number;

  /** Replays one record, in log order, before `onLoaded`. Unknown record types are skipped. */
  replay(key: Uint8Array, value: Uint8Array | null, transaction?: TransactionOfRecord | null): void;
  /** Replays a transaction marker. */
  replayMarker(producerId: number, isCommit: boolean): void;
  /** Activates the shard after loading, and restarts the sessions of all members. */
  onLoaded(now: Now): void;
  /** Called when this broker stops leading the partition. Pending and future requests get NOT_COORDINATOR. */
  onResigned(): void;

  /** Returns records for the full live state. Once they are committed, the log before them can be deleted. */
  snapshotRecords(): CoordinatorRecord[];
  /** Returns the records of open transactions, which must follow the snapshot under their producers' ids. */
  openRecords(): OpenRecords[];
  /** Whether a snapshot may be written. It is briefly false after an append has failed. */
  readonly canSnapshot: boolean;
  counts(): GroupCounts;
  /** Yields every committed offset of an active shard. Consume it before making any other call on the shard. */
  committedOffsets(): Iterable<GroupOffset>;
}
