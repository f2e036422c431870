/**
 * A group whose coordinator computes the assignment: a consumer group (KIP-848), a share group (KIP-932) or a streams group
 * (KIP-1071). The name is Kafka's.
 *
 * The group epoch is bumped when members, subscriptions or subscribed topics change. The coordinator then computes a target
 * assignment, which each member converges to through its heartbeats. The state changes only through `set`, in log order.
 * Everything that differs between group types comes from the group's `GroupDefinition`.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { Committer, ExpiryBase, Group } from '../group.ts';
import { rememberSubscription } from '../last-subscription.ts';
import type { ShardState } from '../shard-state.ts';
import type { CoordinatorRecord } from '../types.ts';
import { type AssignmentInputs, commonRecordKinds, firstEpoch, firstTarget } from './group-record.ts';
import { ModernMember } from './member.ts';
import type { CommonRecordOf, GroupExtension, GroupSchema, RecordOf, MemberDefaults } from './schema.ts';

export class ModernGroup<S extends GroupSchema> implements Group {
  readonly groupId: string;
  readonly type: Group['type'];
  readonly protocolType: string;
  readonly definition: GroupDefinition<S>;
  readonly extension: S['extension'] & GroupExtension<S>;
  isCommitted = false;
  /** Whether the group is being deleted or its coordinator has resigned. */
  isDead = false;
  /** The undo records of each uncommitted change, oldest first. */
  readonly pendingChanges: (readonly RecordOf<S>[])[] = [];
  /** The topic metadata version that the group last checked, or −1 to force a check. */
  seenTopicsVersion = -1;
  /** The time of the last target assignment on the shard's clock, or null if unknown. */
  assignedAtMs: number | null = null;
  /** The memory reserved for the group's assignment, or null until the first request after loading. */
  reservedBytes: number | null = 0;
  lastSubscribedTopics: Set<string> | null = null;
  #group = firstEpoch;
  #target = firstTarget;
  readonly #members = new Map<string, ModernMember<S>>();
  /** Removed members and their timers, kept for a rollback until the log accepts the change. */
  readonly #removed = new Map<string, ModernMember<S>>();
  /** Instance id → member id. */
  readonly #staticMembers = new Map<string, string>();
  #subscribedTopics: ReadonlySet<string> | null = null;

  constructor(groupId: string, definition: GroupDefinition<S>) {
    this.groupId = groupId;
    this.type = definition.type;
    this.protocolType = definition.protocolType;
    this.definition = definition;
    this.extension = definition.newExtension();
  }

  get epoch(): number {
    return this.#group.epoch;
  }

  /** The epoch of the target assignment. It is below the group epoch while the assignment is out of date. */
  get targetEpoch(): number {
    return this.#target.epoch;
  }

  get metadataHash(): number {
    return this.#group.metadataHash;
  }

  get inputs(): AssignmentInputs | undefined {
    return this.#group.inputs;
  }

  get generationId(): number {
    return this.epoch;
  }

  get members(): ReadonlyMap<string, ModernMember<S>> {
    return this.#members;
  }

  staticMember(instanceId: string): ModernMember<S> | undefined {
    const memberId = this.#staticMembers.get(instanceId);
    return memberId === undefined ? undefined : this.#members.get(memberId);
  }

  /** Names of all topics that some member subscribes to, whether they exist or not. */
  get subscribedTopics(): ReadonlySet<string> {
    return (this.#subscribedTopics ??= this.definition.subscribedTopics(this));
  }

  get state(): string {
    if (this.isDead) return 'Dead';
    return this.#members.size === 0 ? 'Empty' : this.definition.activeState(this);
  }

  get committedState(): string {
    return this.committed().state;
  }

  /** Returns a view of the group without its uncommitted changes. */
  committed(): ModernGroup<S> {
    if (this.pendingChanges.length === 0 && !this.isDead) return this;
    const copy = new ModernGroup(this.groupId, this.definition);
    for (const record of this.#records()) copy.set(record);
    for (const record of this.pendingChanges.flat().toReversed()) copy.set(record);
    return copy;
  }

  isEmpty(): boolean {
    return this.#members.size === 0 && !this.isDead;
  }

  isUnused(): boolean {
    return this.definition.offsetRules !== null && this.isEmpty() && this.pendingChanges.length === 0;
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic);
  }

  offsetDeleteError(): ErrorCode {
    return this.definition.offsetRules === null ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.NONE;
  }

  acceptCommit(committer: Committer): ErrorCode {
    return this.definition.offsetRules?.acceptCommit(this, committer) ?? ErrorCode.GROUP_ID_NOT_FOUND;
  }

  /** As in Kafka, OffsetFetch on a group type without offsets returns no offsets instead of an error. */
  fetchError(memberId: string | null, memberEpoch: number): ErrorCode {
    return this.definition.offsetRules?.fetchError(this, memberId, memberEpoch) ?? ErrorCode.NONE;
  }

  expiryBase(): ExpiryBase | null {
    return this.definition.offsetRules === null ? null : ({ commitTimestampMs }) => commitTimestampMs;
  }

  /** Applies a record, and returns the record that undoes it. */
  set(record: RecordOf<S>): RecordOf<S> {
    if (isCommonRecord<S>(record)) return this.#setCommon(record);
    this.#subscribedTopics = null;
    return this.extension.set(record);
  }

  snapshotRecords(): readonly CoordinatorRecord[] {
    return this.isDead ? [] : Array.from(this.#records(), (record) => this.definition.encode(this.groupId, record));
  }

  tombstones(): readonly CoordinatorRecord[] {
    return Array.from(this.#tombstones(), (record) => this.definition.encode(this.groupId, record));
  }

  /** Called when loading is complete. Drops members that have no member metadata record. */
  onLoaded(): void {
    for (const { memberId, profile } of this.#members.values()) {
      if (profile === this.definition.blankProfile) this.#setProfile(memberId, null);
    }
    this.forgetRemoved();
    this.isCommitted = true;
    this.reservedBytes = null;
  }

  reopen(): void {
    this.isDead = false;
  }

  close(): void {
    this.isDead = true;
    for (const member of this.#members.values()) member.cancelTimers();
  }

  /** Cancels the timers of removed members and drops them. Called once no rollback can bring them back. */
  forgetRemoved(): void {
    for (const member of this.#removed.values()) if (!this.#members.has(member.memberId)) member.cancelTimers();
    this.#removed.clear();
  }

  /** Yields records for the group's full state, in the order that Kafka writes them. */
  *#records(): Generator<RecordOf<S>> {
    const { extensionRecordsPosition } = this.definition;
    const members = [...this.#members.values()];
    for (const { memberId, profile } of members) yield { kind: 'member', memberId, value: profile };
    yield { kind: 'group', value: this.#group };
    if (extensionRecordsPosition === 'after-group-epoch') yield* this.extension.records();
    for (const { memberId, target } of members) yield { kind: 'target', memberId, value: target };
    yield { kind: 'target-epoch', value: this.#target };
    for (const { memberId, progress } of members) yield { kind: 'progress', memberId, value: progress };
    if (extensionRecordsPosition === 'last') yield* this.extension.records();
  }

  /** Yields tombstones in Kafka's order, with the group's own record last. */
  *#tombstones(): Generator<RecordOf<S>> {
    const memberIds = [...this.#members.keys()];
    for (const memberId of memberIds) yield { kind: 'progress', memberId, value: null };
    for (const memberId of memberIds) yield { kind: 'target', memberId, value: null };
    yield { kind: 'target-epoch', value: null };
    for (const memberId of memberIds) yield { kind: 'member', memberId, value: null };
    yield* this.extension.tombstones();
    yield { kind: 'group', value: null };
  }

  #setCommon(record: CommonRecordOf<S>): CommonRecordOf<S> {
    switch (record.kind) {
      case 'group': {
        const before = this.#group;
        this.#group = record.value ?? firstEpoch;
        return { kind: 'group', value: before };
      }
      case 'target-epoch': {
        const before = this.#target;
        this.#target = record.value ?? firstTarget;
        return { kind: 'target-epoch', value: before };
      }
      case 'member':
        return { ...record, value: this.#setProfile(record.memberId, record.value) };
      case 'target':
        return { ...record, value: this.#setTarget(record.memberId, record.value) };
      case 'progress':
        return { ...record, value: this.#setProgress(record.memberId, record.value) };
    }
  }

  #getOrCreateMember(memberId: string): ModernMember<S> {
    let member = this.#members.get(memberId);
    if (member !== undefined) return member;
    member = this.#removed.get(memberId) ?? new ModernMember(memberId, this.definition);
    this.#members.set(memberId, member);
    return member;
  }

  #setProfile(memberId: string, profile: S['profile'] | null): S['profile'] | null {
    if (profile === null && !this.#members.has(memberId)) return null;
    const isLastToLeave = profile === null && this.#members.size === 1 && this.definition.offsetRules !== null;
    this.lastSubscribedTopics = isLastToLeave ? rememberSubscription(this.subscribedTopics) : null;
    const { blankProfile } = this.definition;
    const member = this.#getOrCreateMember(memberId);
    const { profile: before, groupInstanceId: oldInstanceId } = member;
    if (oldInstanceId !== null && this.#staticMembers.get(oldInstanceId) === memberId) this.#staticMembers.delete(oldInstanceId);
    member.profile = profile ?? blankProfile;
    if (member.groupInstanceId !== null) this.#staticMembers.set(member.groupInstanceId, memberId);
    this.extension.onProfileChanged?.(before, member.profile);
    this.#subscribedTopics = null;
    if (profile === null) {
      this.#setProgress(memberId, null);
      this.#setTarget(memberId, null);
      this.#members.delete(memberId);
      this.#removed.set(memberId, member);
    }
    return before === blankProfile ? null : before;
  }

  #setTarget(memberId: string, target: S['target'] | null): S['target'] | null {
    if (target === null && !this.#members.has(memberId)) return null;
    const member = this.#getOrCreateMember(memberId);
    const before = member.target;
    member.target = target ?? this.definition.emptyTarget;
    return before;
  }

  #setProgress(memberId: string, progress: S['progress'] | null): S['progress'] | null {
    if (progress === null && !this.#members.has(memberId)) return null;
    const member = this.#getOrCreateMember(memberId);
    const before = member.progress;
    member.progress = progress ?? this.definition.newProgress;
    this.extension.onProgressChanged?.(memberId, before, member.progress);
    return before;
  }
}

/** Whether the group exists and is of the definition's type. */
export function isGroupOf<S extends GroupSchema>(
  group: Group | undefined,
  definition: GroupDefinition<S>,
): group is ModernGroup<S> {
  return group?.type === definition.type;
}

function isCommonRecord<S extends GroupSchema>(record: RecordOf<S>): record is CommonRecordOf<S> {
  return commonRecordKinds.has(record.kind);
}

/** The constants and rules that all groups of one type share. */
export interface GroupDefinition<S extends GroupSchema> extends MemberDefaults<S> {
  readonly type: Exclude<Group['type'], 'classic'>;
  readonly protocolType: string;
  /**
   * Where the records that are specific to this group type go in a snapshot. Snapshots follow the order in which Kafka writes.
   */
  readonly extensionRecordsPosition: 'after-group-epoch' | 'last';
  /** Null if groups of this type have no committed offsets. Such a group never expires, and exists until it is deleted. */
  readonly offsetRules: OffsetRules<S> | null;
  readonly newExtension: () => S['extension'] & GroupExtension<S>;
  readonly encode: (groupId: string, record: RecordOf<S>) => CoordinatorRecord;
  readonly configOf: (state: ShardState, groupId: string) => ModernGroupConfig;
  readonly isSameTarget: (a: S['target'], b: S['target']) => boolean;
  /** Returns the state to report for a live group that has members. */
  readonly activeState: (group: ModernGroup<S>) => string;
  /** Returns the names of all subscribed topics, whether they exist or not. The group caches the result. */
  readonly subscribedTopics: (group: ModernGroup<S>) => ReadonlySet<string>;
  /**
   * For group types in which members share partitions. Returns an upper bound on the additional partition assignments that
   * sharing causes, for the memory estimate.
   */
  readonly maxSharedPartitions?: (group: ModernGroup<S>, existingTopics: number) => number;
  /** Removes members that have left or timed out, normally with `removeMembers` of `sessions.ts`. */
  readonly removeMembers: (state: ShardState, group: ModernGroup<S>, departure: Departure<S>) => void;
  /** Returns the session timeout that the member chose, or undefined if the group's config applies. */
  readonly sessionTimeoutMsOf?: (member: ModernMember<S>) => number | undefined;
  /** Starts a member's timers other than its session, after loading or a failed removal. */
  readonly resumeTimers?: (state: ShardState, group: ModernGroup<S>, member: ModernMember<S>) => void;
  /**
   * Called when a session expires. It records a coverage point for the simulator, which checks that this happens in every group
   * type.
   */
  readonly onSessionExpired: () => void;
}

/** Validates requests for committed offsets. See the methods of the same names in `Group`. */
export interface OffsetRules<S extends GroupSchema> {
  readonly acceptCommit: (group: ModernGroup<S>, committer: Committer) => ErrorCode;
  readonly fetchError: (group: ModernGroup<S>, memberId: string | null, memberEpoch: number) => ErrorCode;
}

export interface ModernGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  readonly maxSize: number;
}

export interface Departure<S extends GroupSchema> {
  readonly members: readonly ModernMember<S>[];
  /** Called with NONE or the error code to return to the client. */
  readonly onDone: (errorCode: ErrorCode) => void;
}
