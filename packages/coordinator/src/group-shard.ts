/**
 * The group coordinator for one partition of `__consumer_offsets`. It dispatches each request to the module that implements it.
 *
 * A shard goes from loading to active to resigned, once. It returns COORDINATOR_LOAD_IN_PROGRESS while loading and
 * NOT_COORDINATOR after resigning. A broker that regains leadership creates a new shard.
 */
import type { PartitionOffsets } from './offsets/offset-store.ts';
import { assert, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { AppendQueue } from './append-queue.ts';
import { describeError, describeGroup } from './classic/describe-groups.ts';
import { heartbeat } from './classic/heartbeat.ts';
import { joinGroup } from './classic/join-group.ts';
import { leaveGroup } from './classic/leave-group.ts';
import { syncGroup } from './classic/sync-group.ts';
import type { Partitions } from './consumer/assignors/input.ts';
import { describeConsumerGroup } from './consumer/describe.ts';
import { consumerGroupHeartbeat } from './consumer/heartbeat.ts';
import { continueMatching, isMatching, isNewPattern } from './consumer/patterns.ts';
import { type Deadline, Deadlines } from './deadlines.ts';
import { type GroupError, groupError } from './group-error.ts';
import { growthOf, sizeOfGroup, type GroupGrowth } from './group-size.ts';
import { listGroups } from './list-groups.ts';
import { onGroupsLoaded, openRecords, replayMarker, replayRecord, snapshotRecords } from './loading.ts';
import { describeGroupError } from './modern/describe.ts';
import { heartbeatError } from './modern/heartbeat.ts';
import { TopicHashes } from './modern/metadata-hash.ts';
import { offsetCommit } from './offsets/offset-commit.ts';
import { offsetFetch } from './offsets/offset-fetch.ts';
import { OffsetStore } from './offsets/offset-store.ts';
import { deleteGroups, expireOffsets, offsetDelete, onTopicsDeleted } from './offsets/remove-offsets.ts';
import { endOffsetsOfTransaction, transactionalCommit } from './offsets/transactional-commit.ts';
import { TransactionalOffsets } from './offsets/transactional-offsets.ts';
import { joinGroupError, leaveGroupError, offsetFetchError, syncGroupError } from './responses.ts';
import type { GroupShardApi, Reply } from './shard-api.ts';
import type { ShardState } from './shard-state.ts';
import { describeShareGroup } from './share/describe.ts';
import { shareGroupHeartbeat } from './share/heartbeat.ts';
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  deleteShareGroupState,
  shareOffsetsError,
  sharePartitionsOf,
} from './share/offsets.ts';
import { removeDeletedShareTopics } from './share/state-partitions.ts';
import { describeStreamsGroup, describeStreamsGroupError } from './streams/describe.ts';
import { updateTopologyDescription } from './streams/description.ts';
import { streamsHeartbeatError } from './streams/heartbeat-response.ts';
import { streamsGroupHeartbeat } from './streams/heartbeat.ts';
import {
  defaultConsumerGroupConfig,
  defaultShareGroupConfig,
  defaultStreamsGroupConfig,
  type CoordinatorRecord,
  type DeletedTopic,
  type EndOfTransaction,
  type GroupCounts,
  type GroupOffset,
  type GroupShardOptions,
  type GroupView,
  type Now,
  type OpenRecords,
  type RequestContext,
  type ShareStatePort,
  type TransactionOfRecord,
} from './types.ts';
import type * as messages from './messages.ts';

type Phase = 'loading' | 'active' | 'resigned';

/** A default share state port whose operations never complete. */
const noShareStates: ShareStatePort = { initialize: () => {}, delete: () => {} };

export class GroupShard implements GroupShardApi {
  readonly #state: ShardState;
  readonly #expiry: Deadline;
  #phase: Phase = 'loading';

  constructor({ config, consumerConfigOf, newUuid, append, topics, onEvent, ...rest }: GroupShardOptions) {
    const deadlines = new Deadlines();
    const appends = new AppendQueue({ append, deadlines, timeoutMs: config.commitTimeoutMs });
    const groups: ShardState['groups'] = new Map();
    const offsets = new OffsetStore();
    const transactions = new TransactionalOffsets();
    const tables = { groups, offsets, transactions };
    this.#state = {
      config,
      consumerConfigOf: consumerConfigOf ?? (() => defaultConsumerGroupConfig),
      shareConfigOf: rest.shareConfigOf ?? (() => defaultShareGroupConfig),
      streamsConfigOf: rest.streamsConfigOf ?? (() => defaultStreamsGroupConfig),
      shareStates: rest.shareStates ?? noShareStates,
      topicHashes: new TopicHashes(),
      newUuid,
      topics,
      onEvent,
      ...tables,
      deadlines,
      appends,
      wallMs: 0,
      trustedWallMs: 0,
    };
    this.#expiry = deadlines.create(() => {
      expireOffsets(this.#state);
      this.#expiry.arm(config.offsetsRetentionCheckIntervalMs);
    });
  }

  joinGroup(request: messages.JoinGroupRequest, context: RequestContext, reply: Reply<messages.JoinGroupResponse>): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) joinGroup(this.#state, { request, context, reply });
    else reply({ ...joinGroupError(error), protocolName: context.apiVersion >= 7 ? null : '' });
  }

  syncGroup(request: messages.SyncGroupRequest, context: RequestContext, reply: Reply<messages.SyncGroupResponse>): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) syncGroup(this.#state, { request, context, reply });
    else reply(syncGroupError(error));
  }

  heartbeat(request: messages.HeartbeatRequest, context: RequestContext, reply: Reply<messages.HeartbeatResponse>): void {
    const error = this.#enter(context);
    // As in Kafka, heartbeats succeed while the coordinator is loading.
    const isLoading = error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS && request.groupId !== '';
    const errorCode = error === ErrorCode.NONE ? heartbeat(this.#state, request) : isLoading ? ErrorCode.NONE : error;
    reply({ throttleTimeMs: 0, errorCode });
  }

  leaveGroup(request: messages.LeaveGroupRequest, context: RequestContext, reply: Reply<messages.LeaveGroupResponse>): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) leaveGroup(this.#state, { request, context, reply });
    else reply(leaveGroupError(error));
  }

  consumerGroupHeartbeat(
    request: messages.ConsumerGroupHeartbeatRequest,
    context: RequestContext,
    reply: Reply<messages.ConsumerGroupHeartbeatResponse>,
  ): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) consumerGroupHeartbeat(this.#state, { request, context, reply });
    else reply(heartbeatError(groupError(error, '')));
  }

  shareGroupHeartbeat(
    request: messages.ShareGroupHeartbeatRequest,
    context: RequestContext,
    reply: Reply<messages.ShareGroupHeartbeatResponse>,
  ): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) shareGroupHeartbeat(this.#state, { request, context, reply });
    else reply(heartbeatError(groupError(error, '')));
  }

  streamsGroupHeartbeat(
    request: messages.StreamsGroupHeartbeatRequest,
    context: RequestContext,
    reply: Reply<messages.StreamsGroupHeartbeatResponse>,
  ): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) streamsGroupHeartbeat(this.#state, { request, context, reply });
    else reply(streamsHeartbeatError(groupError(error, '')));
  }

  updateTopologyDescription(
    request: messages.StreamsGroupTopologyDescriptionUpdateRequest,
    context: RequestContext,
  ): GroupError | null {
    const error = this.#enter(context);
    return error === ErrorCode.NONE ? updateTopologyDescription(this.#state, request, context) : groupError(error, '');
  }

  alterShareGroupOffsets(
    request: messages.AlterShareGroupOffsetsRequest,
    context: RequestContext,
    reply: Reply<messages.AlterShareGroupOffsetsResponse>,
  ): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) alterShareGroupOffsets(this.#state, { request, context, reply });
    else reply(shareOffsetsError(groupError(error, '')));
  }

  deleteShareGroupOffsets(
    request: messages.DeleteShareGroupOffsetsRequest,
    context: RequestContext,
    reply: Reply<messages.DeleteShareGroupOffsetsResponse>,
  ): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) deleteShareGroupOffsets(this.#state, { request, context, reply });
    else reply(shareOffsetsError(groupError(error, '')));
  }

  offsetCommit(
    request: messages.OffsetCommitRequest,
    context: RequestContext,
    reply: Reply<messages.OffsetCommitResponse>,
  ): void {
    const error = this.#enter(context);
    offsetCommit(this.#state, { request, context, reply }, error);
  }

  transactionalCommit(
    request: messages.TxnOffsetCommitRequest,
    context: RequestContext,
    reply: Reply<messages.TxnOffsetCommitResponse>,
  ): void {
    const error = this.#enter(context);
    transactionalCommit(this.#state, { request, context, reply }, error);
  }

  endTransaction(end: EndOfTransaction, now: Now, reply: Reply<ErrorCode>): void {
    const error = this.#enter(now);
    if (error === ErrorCode.NONE) endOffsetsOfTransaction(this.#state, end, reply);
    else reply(error);
  }

  offsetFetch(
    request: messages.OffsetFetchOfGroup,
    context: RequestContext,
    reply: Reply<messages.OffsetFetchResponseGroup>,
  ): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) offsetFetch(this.#state, { request, context, reply });
    else reply(offsetFetchError(request.group, error, context.apiVersion));
  }

  offsetDelete(
    request: messages.OffsetDeleteRequest,
    context: RequestContext,
    reply: Reply<messages.OffsetDeleteResponse>,
  ): void {
    const errorCode = this.#enter(context);
    if (errorCode === ErrorCode.NONE) offsetDelete(this.#state, { request, context, reply });
    else reply({ errorCode, throttleTimeMs: 0, topics: [] });
  }

  describeGroups(groupIds: readonly string[], context: RequestContext): messages.DescribedGroup[] {
    const error = this.#enter(context);
    return groupIds.map((groupId) =>
      error === ErrorCode.NONE ? describeGroup(this.#state, groupId, context.apiVersion) : describeError(groupId, error),
    );
  }

  describeConsumerGroups(groupIds: readonly string[], context: RequestContext): messages.DescribedConsumerGroup[] {
    const error = this.#enter(context);
    return groupIds.map((groupId) =>
      error === ErrorCode.NONE ? describeConsumerGroup(this.#state, groupId) : describeGroupError(groupId, groupError(error, '')),
    );
  }

  describeShareGroups(groupIds: readonly string[], context: RequestContext): messages.DescribedShareGroup[] {
    const error = this.#enter(context);
    return groupIds.map((groupId) =>
      error === ErrorCode.NONE ? describeShareGroup(this.#state, groupId) : describeGroupError(groupId, groupError(error, '')),
    );
  }

  describeStreamsGroups(
    groupIds: readonly string[],
    context: RequestContext,
    options: messages.StreamsDescribeOptions,
  ): messages.DescribedStreamsGroup[] {
    const error = this.#enter(context);
    return groupIds.map((groupId) =>
      error === ErrorCode.NONE
        ? describeStreamsGroup(this.#state, groupId, options)
        : describeStreamsGroupError(groupId, groupError(error, '')),
    );
  }

  sharePartitions(groupId: string, context: RequestContext): Partitions | ErrorCode {
    const error = this.#enter(context);
    return error === ErrorCode.NONE ? sharePartitionsOf(this.#state, groupId) : error;
  }

  listGroups(
    request: messages.ListGroupsRequest,
    context: RequestContext,
  ): { errorCode: ErrorCode; groups: messages.ListedGroup[] } {
    const error = this.#enter(context);
    // If the partition has moved, its new coordinator lists these groups.
    if (error === ErrorCode.NOT_COORDINATOR) return { errorCode: ErrorCode.NONE, groups: [] };
    return { errorCode: error, groups: error === ErrorCode.NONE ? listGroups(this.#state, request) : [] };
  }

  deleteGroups(groupIds: readonly string[], context: RequestContext, reply: Reply<messages.DeletableGroupResult[]>): void {
    const errorCode = this.#enter(context);
    if (errorCode !== ErrorCode.NONE) return reply([...new Set(groupIds)].map((groupId) => ({ groupId, errorCode })));
    deleteShareGroupState(this.#state, groupIds, (failed) => {
      const failures = Array.from(failed, ([groupId, error]) => ({ groupId, errorCode: error }));
      const request = groupIds.filter((groupId) => !failed.has(groupId));
      const hasResigned = this.#phase !== 'active';
      if (hasResigned) reply([...failures, ...request.map((groupId) => ({ groupId, errorCode: ErrorCode.NOT_COORDINATOR }))]);
      else deleteGroups(this.#state, { request, context, reply: (results) => reply([...failures, ...results]) });
    });
  }

  onTopicsDeleted(topics: readonly DeletedTopic[], now: Now): void {
    if (this.#enter(now) !== ErrorCode.NONE) return;
    onTopicsDeleted(this.#state, topics);
    removeDeletedShareTopics(this.#state, new Set(topics.map(({ topicId }) => topicId)));
  }

  tick(now: Now): void {
    if (this.#enter(now) === ErrorCode.NONE) this.#state.deadlines.runDue();
  }

  passTime(now: Now): void {
    if (this.#phase === 'active') this.#enter(now);
  }

  nextDeadlineMs(): number {
    return this.#phase === 'active' ? this.#state.deadlines.nextMonotonicMs() : Number.POSITIVE_INFINITY;
  }

  replay(key: Uint8Array, value: Uint8Array | null, transaction: TransactionOfRecord | null = null): void {
    assert(this.#phase === 'loading', 'records are replayed before the shard is loaded');
    replayRecord(this.#state, { key, value }, transaction);
  }

  replayMarker(producerId: number, isCommit: boolean): void {
    assert(this.#phase === 'loading', 'markers are replayed before the shard is loaded');
    replayMarker(this.#state, producerId, isCommit);
  }

  onLoaded(now: Now): void {
    assert(this.#phase === 'loading', 'a shard is loaded once');
    this.#phase = 'active';
    this.#enter(now);
    onGroupsLoaded(this.#state);
    this.#expiry.arm(this.#state.config.offsetsRetentionCheckIntervalMs);
  }

  onResigned(): void {
    if (this.#phase === 'resigned') return;
    this.#phase = 'resigned';
    const { groups, appends, wallMs } = this.#state;
    for (const group of groups.values()) group.close(ErrorCode.NOT_COORDINATOR, wallMs);
    appends.close(ErrorCode.NOT_COORDINATOR);
  }

  snapshotRecords(): CoordinatorRecord[] {
    assert(this.#phase === 'active', 'a snapshot needs the whole state');
    return snapshotRecords(this.#state);
  }

  openRecords(): OpenRecords[] {
    return openRecords(this.#state);
  }

  get canSnapshot(): boolean {
    return !this.#state.appends.hasFailedAppends;
  }

  *committedOffsets(): Generator<GroupOffset> {
    if (this.#phase === 'active') yield* this.#state.offsets.committedOffsets();
  }

  /** Returns the ids of the groups that have offsets, or none if the shard is not active. */
  groupIdsWithOffsets(): Iterable<string> {
    return this.#phase === 'active' ? this.#state.offsets.groupIds() : [];
  }

  /** Returns a read-only view of a group's committed and pending offsets. */
  offsetsByTopic(groupId: string): ReadonlyMap<string, PartitionOffsets> {
    return this.#state.offsets.byTopic(groupId) ?? new Map();
  }

  /** False while the shard is loading and after it has resigned. */
  get isActive(): boolean {
    return this.#phase === 'active';
  }

  /** Returns read-only views of the groups, or none if the shard is not active. */
  groups(): Iterable<GroupView> {
    return this.#phase === 'active' ? this.#state.groups.values() : [];
  }

  /** Returns null if the group does not exist or the shard is not active. */
  group(groupId: string): GroupView | null {
    return this.#phase === 'active' ? (this.#state.groups.get(groupId) ?? null) : null;
  }

  /** Estimated bytes of memory that the request would add. */
  growthOf(growth: GroupGrowth): number {
    return this.#phase === 'active' ? growthOf(this.#state, growth) : 0;
  }

  sizeOf(groupId: string): number {
    return sizeOfGroup(this.#state, groupId);
  }

  *sizes(): Generator<readonly [groupId: string, bytes: number]> {
    const { groups, transactions } = this.#state;
    for (const groupId of groups.keys()) yield [groupId, this.sizeOf(groupId)];
    for (const groupId of transactions.groupIds()) if (!groups.has(groupId)) yield [groupId, this.sizeOf(groupId)];
  }

  /** Whether a heartbeat with this regular expression has to compile it. */
  isNewPattern(groupId: string, pattern: string): boolean {
    return isNewPattern(this.#state, groupId, pattern);
  }

  isMatching(groupId: string): boolean {
    return this.#phase === 'active' && isMatching(this.#state, groupId);
  }

  /** Matches some more topics against the group's regular expressions. Returns whether any are left. */
  continueMatching(groupId: string): boolean {
    return this.#phase === 'active' && continueMatching(this.#state, groupId);
  }

  counts(): GroupCounts {
    const groupsByState = new Map<string, number>();
    let members = 0;
    for (const group of this.#state.groups.values()) {
      groupsByState.set(group.state, (groupsByState.get(group.state) ?? 0) + 1);
      members += group.members.size;
    }
    const { groups, offsets, appends } = this.#state;
    return { groups: groups.size, groupsByState, members, offsets: offsets.committedCount, pendingAppends: appends.size };
  }

  /** Updates the clocks at the start of every call. Returns NONE if the shard is active, otherwise the error to return. */
  #enter(now: Now): ErrorCode {
    // Do not advance the clock while loading, so that nothing expires however long it takes.
    if (this.#phase === 'loading') sometimes('groups: request while the partition is loaded');
    if (this.#phase === 'loading') return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    this.#state.wallMs = now.wallMs;
    this.#state.trustedWallMs = now.trustedWallMs;
    const latenessMs = this.#state.deadlines.advanceTo(now.nowMs);
    if (latenessMs > 0) this.#state.onEvent({ kind: 'clock-stalled', latenessMs });
    return this.#phase === 'active' ? ErrorCode.NONE : ErrorCode.NOT_COORDINATOR;
  }
}
