/**
 * The group coordinator for one partition of `__consumer_offsets`. It dispatches each request to the module that implements it.
 *
 * A shard goes from loading to active to resigned, once. It returns COORDINATOR_LOAD_IN_PROGRESS while loading and
 * NOT_COORDINATOR after resigning. A broker that regains leadership creates a new shard.
 */
import { assert, Limits, ManualClock, pushAll, sometimes } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { AppendQueue } from './append-queue.ts';
import { BackgroundTasks } from './background-tasks.ts';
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
import { GroupTable } from './group-table.ts';
import { settleGroups } from './idle-groups.ts';
import { settleIntervalMs } from './limits.ts';
import { listClassicConsumers, type ClassicConsumers } from './classic-consumers.ts';
import { listGroups } from './list-groups.ts';
import { onGroupsLoaded, replayMarker, replayRecord } from './loading.ts';
import { describeGroupError } from './modern/describe.ts';
import { heartbeatError } from './modern/heartbeat.ts';
import { TopicHashes } from './modern/metadata-hash.ts';
import { backfillPartitionCounts, isPlaceholder, visibleOffsets, type VisibleOffsets } from './offsets/added-partitions.ts';
import { liveResetError, resetLiveOffsets } from './offsets/live-reset.ts';
import { offsetCommit } from './offsets/offset-commit.ts';
import { protectedOffsetsOf, resumeOffsetOf, type ProtectedOffset } from './offsets/reset-fence.ts';
import { offsetFetch } from './offsets/offset-fetch.ts';
import { OffsetJumps } from './offsets/offset-jumps.ts';
import { OffsetStore } from './offsets/offset-store.ts';
import {
  deleteGroups,
  evictOffsets,
  expireOffsets,
  offsetDelete,
  removeDeletedTopics,
  type Eviction,
} from './offsets/remove-offsets.ts';
import { findDormantGroups, outdatedOffsetsOf, recentOffsetsOf } from './offsets/retention.ts';
import { StandaloneConsumers } from './offsets/standalone-consumers.ts';
import { endOffsetsOfTransaction, transactionalCommit } from './offsets/transactional-commit.ts';
import { TransactionalOffsets } from './offsets/transactional-offsets.ts';
import { partitionOwnersOf, type OwnerLookup } from './partition-owners.ts';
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
import { openRecords, snapshotParts } from './snapshot.ts';
import { ShardMemory } from './state-memory.ts';
import { streamsTopicsOf } from './streams-applications.ts';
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
  type SnapshotPart,
  type TransactionOfRecord,
} from './types.ts';
import type * as messages from './messages.ts';

type Phase = 'loading' | 'active' | 'resigned';

/**
 * During loading, the shard compacts the groups that it has read whenever this many have changed. This bounds its peak memory.
 */
const maxChangedWhileLoading = 128;

const backfillRetryMs = 10_000;

/** A default share state port whose operations never complete. */
const noShareStates: ShareStatePort = { initialize: () => {}, delete: () => {} };

/** The tables that all of a broker's shards share. If omitted, the shard has its own. */
type SharedTables = Partial<Pick<ShardState, 'jumps' | 'standaloneConsumers'>>;

export class GroupShard implements GroupShardApi {
  readonly #state: ShardState;
  readonly #expiry: Deadline;
  readonly #tasks = new BackgroundTasks();
  /** Deleted topics whose committed offsets the shard still has to find and remove. */
  readonly #deletedTopics: DeletedTopic[] = [];
  #phase: Phase = 'loading';
  #nextSettleMs = 0;
  /** When to search for offsets without a partition count. Infinity once a search has left none. */
  #nextBackfillMs = 0;

  constructor({ config, consumerConfigOf, newUuid, append, topics, onEvent, ...rest }: GroupShardOptions & SharedTables) {
    const deadlines = new Deadlines();
    const appends = new AppendQueue({ append, deadlines, timeoutMs: config.commitTimeoutMs });
    const groups = new GroupTable(new ShardMemory('groups', rest.memory ?? null));
    const offsets = new OffsetStore((groupId) => groups.markChanged(groupId));
    const transactions = new TransactionalOffsets((groupId) => groups.markChanged(groupId));
    const tables = { groups, offsets, transactions };
    this.#state = {
      config,
      addedPartitions: rest.addedPartitions ?? (() => 'from-reset'),
      liveResets: new Map(),
      jumps: rest.jumps ?? new OffsetJumps(),
      standaloneConsumers: rest.standaloneConsumers ?? new StandaloneConsumers(),
      limits: rest.limits ?? new Limits({ clock: new ManualClock(0) }),
      consumerConfigOf: consumerConfigOf ?? (() => defaultConsumerGroupConfig),
      shareConfigOf: rest.shareConfigOf ?? (() => defaultShareGroupConfig),
      streamsConfigOf: rest.streamsConfigOf ?? (() => defaultStreamsGroupConfig),
      shareStates: rest.shareStates ?? noShareStates,
      topicHashes: new TopicHashes(),
      newUuid,
      topics,
      onEvent: (event) => {
        // Mark the group as changed, so that its size is measured again. A membership change always emits an event, but does not
        // always write a record.
        if ('groupId' in event) groups.markChanged(event.groupId);
        onEvent(event);
      },
      ...tables,
      deadlines,
      appends,
      wallMs: 0,
      trustedWallMs: 0,
      loadedAtMs: 0,
      mayHaveOutdatedOffsets: false,
    };
    this.#expiry = deadlines.create(() => {
      this.#tasks.start('expiry', expireOffsets(this.#state));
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

  resetLiveOffsets(
    request: messages.ResetLiveOffsetsRequest,
    context: RequestContext,
    reply: Reply<messages.ResetLiveOffsetsResponse>,
  ): void {
    const error = this.#enter(context);
    if (error === ErrorCode.NONE) resetLiveOffsets(this.#state, { request, context, reply });
    else reply(liveResetError(error));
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
    // If the partition has moved to another broker, return no groups and no error. The new coordinator lists them.
    if (error === ErrorCode.NOT_COORDINATOR) return { errorCode: ErrorCode.NONE, groups: [] };
    return { errorCode: error, groups: error === ErrorCode.NONE ? listGroups(this.#state, request) : [] };
  }

  listClassicConsumers(): ClassicConsumers[] {
    return listClassicConsumers(this.#state);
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
    pushAll(this.#deletedTopics, topics);
    this.#tasks.start('deleted topics', removeDeletedTopics(this.#state, this.#deletedTopics));
    removeDeletedShareTopics(this.#state, new Set(topics.map(({ topicId }) => topicId)));
  }

  tick(now: Now): void {
    if (this.#enter(now) !== ErrorCode.NONE) return;
    const { deadlines, groups } = this.#state;
    deadlines.runDue();
    this.#maybeBackfill();
    if (groups.changedCount === 0 || deadlines.nowMs < this.#nextSettleMs) return;
    this.#nextSettleMs = deadlines.nowMs + settleIntervalMs;
    this.#tasks.start('settle', settleGroups(this.#state));
  }

  get hasTasks(): boolean {
    return this.#tasks.size > 0;
  }

  /** Takes one step of each background task. Returns whether any can continue at once. */
  continueTasks(now: Now): boolean {
    return this.#enter(now) === ErrorCode.NONE && this.#tasks.step();
  }

  passTime(now: Now): void {
    if (this.#phase === 'active') this.#enter(now);
  }

  nextDeadlineMs(): number {
    return this.#phase === 'active' ? this.#state.deadlines.nextMonotonicMs() : Number.POSITIVE_INFINITY;
  }

  replay(key: Uint8Array, value: Uint8Array | null, transaction: TransactionOfRecord | null = null): void {
    assert(this.#phase === 'loading', 'records are replayed before the shard is loaded');
    if (this.#state.groups.changedCount >= maxChangedWhileLoading) this.#settleNow();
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
    this.#state.loadedAtMs = now.wallMs;
    onGroupsLoaded(this.#state);
    this.#settleNow();
    if (this.#state.config.keepsOffsets) this.#tasks.start('dormant groups', findDormantGroups(this.#state));
    this.#expiry.arm(this.#state.config.offsetsRetentionCheckIntervalMs);
  }

  onResigned(): void {
    if (this.#phase === 'resigned') return;
    this.#phase = 'resigned';
    const { groups, appends, wallMs } = this.#state;
    this.#tasks.clear();
    groups.releaseMemory();
    for (const group of groups.activeGroups()) group.close(ErrorCode.NOT_COORDINATOR, wallMs);
    appends.close(ErrorCode.NOT_COORDINATOR);
    for (const reset of this.#state.liveResets.values()) reset.fail(ErrorCode.NOT_COORDINATOR);
  }

  snapshotParts(maxBytes: number): Iterable<SnapshotPart> {
    assert(this.#phase === 'active', 'a snapshot needs the whole state');
    return snapshotParts(this.#state, maxBytes);
  }

  snapshotRecords(): CoordinatorRecord[] {
    return [...this.snapshotParts(Infinity)].flatMap(({ records }) => records);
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

  /** Includes pending commits. Returns null if the partition has no offset, and undefined if the shard is not active. */
  committedOffsetOf(groupId: string, topic: string, partition: number): number | null | undefined {
    if (this.#phase !== 'active') return undefined;
    return this.#state.offsets.entry({ groupId, topic, partition })?.latest?.offset ?? null;
  }

  /** Returns the group's offsets that a live reset protects. */
  protectedOffsetsOf(groupId: string, now: Now): ProtectedOffset[] {
    return this.#enter(now) === ErrorCode.NONE ? protectedOffsetsOf(this.#state, groupId) : [];
  }

  /** Returns the ids of the groups that have offsets, or none if the shard is not active. */
  groupIdsWithOffsets(): Iterable<string> {
    return this.#phase === 'active' ? this.#state.offsets.groupIds() : [];
  }

  /** Returns a read-only view of a group's committed, pending and implied offsets. */
  offsetsByTopic(groupId: string): ReadonlyMap<string, VisibleOffsets> {
    return new Map(visibleOffsets(this.#state, groupId));
  }

  /** Like `offsetsByTopic`, without the outdated offsets of the topics and partitions that the group no longer reads. */
  recentOffsetsByTopic(groupId: string): ReadonlyMap<string, VisibleOffsets> {
    return recentOffsetsOf(this.#state, groupId);
  }

  /** Yields each group's outdated offsets. The list is empty for many groups, which lets the caller pause between any two. */
  *outdatedOffsets(): Generator<GroupOffset[]> {
    const state = this.#state;
    if (!state.mayHaveOutdatedOffsets) return;
    let hasAny = false;
    for (const groupId of state.groups.ids()) {
      if (!this.isActive) return;
      const outdated = outdatedOffsetsOf(state, groupId).filter(({ value }) => !isPlaceholder(value));
      hasAny ||= outdated.length > 0;
      yield outdated.map(({ key, value }) => ({ ...key, offset: resumeOffsetOf(value) }));
    }
    state.mayHaveOutdatedOffsets = hasAny;
  }

  /** Removes the groups' outdated offsets, and replies with the estimated bytes, or with null after an error. */
  evictOffsets(eviction: Eviction, now: Now, reply: Reply<number | null>): void {
    if (this.#enter(now) === ErrorCode.NONE) evictOffsets(this.#state, eviction, reply);
    else reply(null);
  }

  /** False while the shard is loading and after it has resigned. */
  get isActive(): boolean {
    return this.#phase === 'active';
  }

  /** Returns read-only views of the groups, or none if the shard is not active. */
  groups(): Iterable<GroupView> {
    return this.#phase === 'active' ? this.#state.groups.outlines() : [];
  }

  /** Like `groups`, without the dormant ones. */
  recentGroups(): Iterable<GroupView> {
    return this.#phase === 'active' ? this.#state.groups.recentOutlines() : [];
  }

  groupsWithMembers(): GroupView[] {
    return this.#phase === 'active' ? [...this.#state.groups.activeGroups()].filter(({ members }) => members.size > 0) : [];
  }

  /** Returns null if the group does not exist or the shard is not active. */
  group(groupId: string): GroupView | null {
    return this.#phase === 'active' ? (this.#state.groups.outline(groupId) ?? null) : null;
  }

  partitionOwnersOf(groupId: string): OwnerLookup {
    return this.#phase === 'active' ? partitionOwnersOf(this.#state, groupId) : () => null;
  }

  /** Returns the known topics of a group that may be a Kafka Streams application, and null for any other group. */
  streamsTopicsOf(groupId: string): readonly string[] | null {
    return this.#phase === 'active' ? streamsTopicsOf(this.#state, groupId) : null;
  }

  /** Estimated bytes of memory that the request would add. */
  growthOf(growth: GroupGrowth): number {
    return this.#phase === 'active' ? growthOf(this.#state, growth) : 0;
  }

  /** The group's estimated memory in bytes. */
  sizeOf(groupId: string): number {
    return sizeOfGroup(this.#state, groupId);
  }

  /** Charges the user for a group's growth and returns null, or returns why the request is rejected. */
  tryGrow(groupId: string, user: string, bytes: number): string | null {
    const { groups, offsets } = this.#state;
    return groups.tryGrow(groupId, { user, bytes, isNew: !groups.has(groupId) && !offsets.has(groupId) });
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

  get groupCount(): number {
    return this.#state.groups.size;
  }

  get offsetCount(): number {
    return this.#state.offsets.committedCount;
  }

  counts(): GroupCounts {
    const { groups, offsets, appends } = this.#state;
    const groupsByState = new Map<string, number>();
    const consumerGroupsByState = new Map<string, number>();
    const streamsGroupsByState = new Map<string, number>();
    const add = (to: Map<string, number>, state: string, count: number): void => {
      if (count > 0) to.set(state, (to.get(state) ?? 0) + count);
    };
    add(groupsByState, 'Empty', groups.idleCount);
    if (this.isActive) add(consumerGroupsByState, 'Empty', groups.idleConsumerGroupCount);
    let members = 0;
    for (const group of groups.activeGroups()) {
      add(groupsByState, group.state, 1);
      members += group.members.size;
      if (!this.isActive || !group.isCommitted) continue;
      if (group.type === 'consumer') add(consumerGroupsByState, group.committedState, 1);
      if (group.type === 'streams') add(streamsGroupsByState, group.committedState, 1);
    }
    return {
      groups: groups.size,
      groupsByState,
      consumerGroupsByState,
      streamsGroupsByState,
      members,
      offsets: offsets.committedCount,
      pendingAppends: appends.size,
    };
  }

  #maybeBackfill(): void {
    const { deadlines } = this.#state;
    if (deadlines.nowMs < this.#nextBackfillMs || this.#tasks.isRunning('backfill')) return;
    this.#nextBackfillMs = Infinity;
    const retryLater = (): void => void (this.#nextBackfillMs = deadlines.nowMs + backfillRetryMs);
    this.#tasks.start('backfill', backfillPartitionCounts(this.#state, retryLater));
  }

  #settleNow(): void {
    this.#tasks.start('settle', settleGroups(this.#state));
    while (this.#tasks.step());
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
