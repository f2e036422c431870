/**
 * A classic group's members, generation and state (Kafka's ClassicGroup).
 *
 *    Empty → PreparingRebalance → CompletingRebalance → Stable, and back to PreparingRebalance when membership changes.
 *
 * This class keeps its indexes consistent and completes parked requests. `rebalance.ts` and the request handlers decide when
 * the state changes. Members are kept in join order.
 */
import { ElementBudget, ErrorCode } from '@jackdaw/protocol';
import { assert, expectDefined, sometimes } from '@jackdaw/base';
import { consumerProtocolType, maxEmbeddedElements, subscribedTopicsOf } from '../consumer-protocol.ts';
import { rememberSubscription } from '../last-subscription.ts';
import type { Deadline, Deadlines } from '../deadlines.ts';
import type { Committer, ExpiryBase, Group } from '../group.ts';
import type { JoinGroupProtocol, JoinGroupResponse, JoinGroupResponseMember, SyncGroupResponse } from '../messages.ts';
import { groupTombstone } from '../records.ts';
import { joinGroupError, syncGroupError } from '../responses.ts';
import type { Reply } from '../shard-api.ts';
import type { CoordinatorRecord } from '../types.ts';
import { acceptCommit } from './commit.ts';
import type { ClassicState } from './group-view.ts';
import { type ClassicMember, metadataFor } from './member.ts';

const validPreviousStates: Readonly<Record<ClassicState, readonly ClassicState[]>> = {
  // Dead → Empty happens only if the group's deletion could not be written.
  Empty: ['PreparingRebalance', 'Dead'],
  PreparingRebalance: ['Stable', 'CompletingRebalance', 'Empty'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
  Dead: ['Stable', 'PreparingRebalance', 'CompletingRebalance', 'Empty', 'Dead'],
};

interface LoadedFrom {
  /** The metadata record that the group was loaded from. Null for a group that only stores offsets. */
  readonly record: CoordinatorRecord | null;
}

export class ClassicGroup implements Group {
  readonly type = 'classic';
  readonly groupId: string;
  state: ClassicState = 'Empty';
  previousState: ClassicState = 'Dead';
  /** The wall-clock time of the last state change. Null if loaded from an old record format. */
  stateTimestampMs: number | null;
  /** Null for a group that only stores offsets. */
  protocolType: string | null = null;
  /** The protocol selected for this generation. Non-null in CompletingRebalance and Stable. */
  protocolName: string | null = null;
  generationId = 0;
  leaderId: string | null = null;
  /** Member ids issued with MEMBER_ID_REQUIRED that have not yet joined or expired. */
  readonly pendingMembers = new Map<string, Deadline>();
  /** The members of this generation that have not sent SyncGroup yet. */
  readonly pendingSync = new Set<string>();
  /**
   * The topics that the members subscribe to. Null if they are unknown, because the members are not consumers or a subscription
   * is malformed.
   */
  subscribedTopics: ReadonlySet<string> | null = null;
  lastSubscribedTopics: Set<string> | null = null;
  /** Whether a member has joined since the initial rebalance delay was last extended. */
  isNewMemberAdded = false;
  isCommitted = false;
  /** Set if the group was loaded without a leader, meaning that its rebalance never finished (see migration/downgrade.ts). */
  needsRebalance = false;
  /** The last committed metadata record, if any. `latestRecord` is the last submitted one, which snapshots use. */
  committedRecord: CoordinatorRecord | null = null;
  latestRecord: CoordinatorRecord | null = null;
  /** The number of metadata records in flight. */
  pendingWrites = 0;
  /** Runs `onJoinDeadline` when the join phase, or one step of the initial delay, times out. */
  readonly joinDeadline: Deadline;
  onJoinDeadline: () => void = () => {};
  /** Fires when the sync phase times out. */
  readonly syncDeadline: Deadline;
  onSyncDeadline: () => void = () => {};
  readonly #members = new Map<string, ClassicMember>();
  /** groupInstanceId → memberId. */
  readonly #staticMembers = new Map<string, string>();
  /** The number of members that support each protocol, by name. */
  readonly #supporters = new Map<string, number>();
  #awaitingJoin = 0;

  constructor(options: { readonly groupId: string; readonly wallMs: number | null; readonly deadlines: Deadlines }) {
    this.groupId = options.groupId;
    this.stateTimestampMs = options.wallMs;
    this.joinDeadline = options.deadlines.create(() => this.onJoinDeadline());
    this.syncDeadline = options.deadlines.create(() => this.onSyncDeadline());
  }

  get members(): ReadonlyMap<string, ClassicMember> {
    return this.#members;
  }

  /** The number of members with a parked JoinGroup. */
  get awaitingJoinCount(): number {
    return this.#awaitingJoin;
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId;
  }

  staticMemberId(groupInstanceId: string): string | null {
    return this.#staticMembers.get(groupInstanceId) ?? null;
  }

  hasAllMembersJoined(): boolean {
    return this.#members.size === this.#awaitingJoin && this.pendingMembers.size === 0;
  }

  /** The longest of the members' rebalance timeouts, in ms. */
  rebalanceTimeoutMs(): number {
    let longest = 0;
    for (const member of this.#members.values()) longest = Math.max(longest, member.rebalanceTimeoutMs);
    return longest;
  }

  usesConsumerProtocol(): boolean {
    return this.protocolType === consumerProtocolType;
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics?.has(topic) ?? this.usesConsumerProtocol();
  }

  get committedState(): string {
    return this.state === 'Dead' ? 'Empty' : this.state;
  }

  isEmpty(): boolean {
    return this.state === 'Empty';
  }

  isUnused(): boolean {
    return this.isEmpty() && this.pendingMembers.size === 0;
  }

  /** A non-empty group allows offset deletion only if its members are consumers, whose subscriptions are known. */
  offsetDeleteError(): ErrorCode {
    return this.isEmpty() || this.usesConsumerProtocol() ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP;
  }

  acceptCommit(committer: Committer): ErrorCode {
    return acceptCommit(this, committer);
  }

  /** OffsetFetch needs no member validation in a classic group. */
  fetchError(): ErrorCode {
    return ErrorCode.NONE;
  }

  expiryBase(): ExpiryBase | null {
    if (this.protocolType === null) return ({ commitTimestampMs }) => commitTimestampMs;
    if (this.isEmpty()) return ({ commitTimestampMs }) => this.stateTimestampMs ?? commitTimestampMs;
    const isKnown = this.state === 'Stable' && this.usesConsumerProtocol() && this.subscribedTopics !== null;
    return isKnown ? ({ commitTimestampMs }) => commitTimestampMs : null;
  }

  /** Returns the last submitted record, ignoring any rebalance in progress. */
  snapshotRecords(): readonly CoordinatorRecord[] {
    return this.state === 'Dead' || this.latestRecord === null ? [] : [this.latestRecord];
  }

  tombstones(): readonly CoordinatorRecord[] {
    return [groupTombstone(this.groupId)];
  }

  transitionTo(state: ClassicState, wallMs: number): void {
    assert(validPreviousStates[state].includes(this.state), `group ${this.groupId} cannot go from ${this.state} to ${state}`);
    this.previousState = this.state;
    this.state = state;
    this.stateTimestampMs = wallMs;
  }

  /** Returns 0, or the error for a request from an unknown or fenced member. */
  validateMember(memberId: string, groupInstanceId: string | null): ErrorCode {
    if (groupInstanceId !== null) {
      const current = this.staticMemberId(groupInstanceId);
      if (current === null) return ErrorCode.UNKNOWN_MEMBER_ID;
      if (current !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
    }
    return this.#members.has(memberId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
  }

  /** Whether a joining member shares at least one protocol with all current members. */
  supportsProtocols(protocolType: string, protocols: readonly JoinGroupProtocol[]): boolean {
    if (this.state === 'Empty') return protocolType !== '' && protocols.length > 0;
    return (
      this.protocolType === protocolType && protocols.some(({ name }) => (this.#supporters.get(name) ?? 0) === this.#members.size)
    );
  }

  /** Adds a member; the first one gives the group its protocol type and becomes its leader. */
  add(member: ClassicMember): void {
    assert(!this.#members.has(member.memberId), `member ${member.memberId} is in group ${this.groupId} already`);
    if (this.#members.size === 0) this.protocolType = member.protocolType;
    assert(this.protocolType === member.protocolType, `protocol type of group ${this.groupId} differs from its member's`);
    if (member.groupInstanceId !== null) {
      assert(!this.#staticMembers.has(member.groupInstanceId), `static member of group ${this.groupId} added twice`);
      this.#staticMembers.set(member.groupInstanceId, member.memberId);
    }
    this.leaderId ??= member.memberId;
    this.#put(member);
    this.removePendingMember(member.memberId);
  }

  /** Removes a member and fails its parked requests with UNKNOWN_MEMBER_ID, so that it rejoins if it is still alive. */
  remove(memberId: string): void {
    this.removePendingMember(memberId);
    this.pendingSync.delete(memberId);
    const member = this.#members.get(memberId);
    if (member === undefined) return;
    this.respondToJoin(member, joinGroupError(ErrorCode.UNKNOWN_MEMBER_ID));
    this.respondToSync(member, syncGroupError(ErrorCode.UNKNOWN_MEMBER_ID));
    member.session.cancel();
    this.#take(member);
    if (member.groupInstanceId !== null) this.#staticMembers.delete(member.groupInstanceId);
    if (this.leaderId === memberId) this.leaderId = this.#members.keys().next().value ?? null;
  }

  /**
   * Replaces a static member with one that has the same instance id but a new member id. Fences the old one's parked requests.
   */
  replaceStaticMember(oldMember: ClassicMember, newMember: ClassicMember): void {
    const groupInstanceId = expectDefined(newMember.groupInstanceId, 'a static member has an instance id');
    assert(this.#members.get(oldMember.memberId) === oldMember, `no member ${oldMember.memberId} to replace`);
    this.respondToJoin(oldMember, joinGroupError(ErrorCode.FENCED_INSTANCE_ID, oldMember.memberId));
    this.respondToSync(oldMember, syncGroupError(ErrorCode.FENCED_INSTANCE_ID));
    oldMember.session.cancel();
    this.#take(oldMember);
    this.#put(newMember);
    // Wait for the new member's SyncGroup instead of the old one's.
    if (this.pendingSync.delete(oldMember.memberId)) this.pendingSync.add(newMember.memberId);
    if (this.leaderId === oldMember.memberId) this.leaderId = newMember.memberId;
    this.#staticMembers.set(groupInstanceId, newMember.memberId);
  }

  updateMember(
    member: ClassicMember,
    update: Pick<ClassicMember, 'protocols' | 'rebalanceTimeoutMs' | 'sessionTimeoutMs'>,
  ): void {
    this.#countProtocols(member, -1);
    member.protocols = update.protocols;
    this.#countProtocols(member, 1);
    member.rebalanceTimeoutMs = update.rebalanceTimeoutMs;
    member.sessionTimeoutMs = update.sessionTimeoutMs;
  }

  removePendingMember(memberId: string): void {
    this.pendingMembers.get(memberId)?.cancel();
    this.pendingMembers.delete(memberId);
  }

  /** Parks a JoinGroup. Any earlier one is failed, because the client has abandoned its connection. */
  parkJoin(member: ClassicMember, reply: Reply<JoinGroupResponse>): void {
    if (member.awaitingJoin !== null) sometimes('groups: parked join replaced by its repetition');
    this.respondToJoin(member, joinGroupError(ErrorCode.REBALANCE_IN_PROGRESS, member.memberId));
    member.awaitingJoin = reply;
    this.#awaitingJoin++;
  }

  /** Responds to the member's parked JoinGroup. Returns whether there was one. */
  respondToJoin(member: ClassicMember, response: JoinGroupResponse): boolean {
    const reply = member.awaitingJoin;
    if (reply === null) return false;
    member.awaitingJoin = null;
    if (this.#members.get(member.memberId) === member) this.#awaitingJoin--;
    reply(response);
    return true;
  }

  parkSync(member: ClassicMember, reply: Reply<SyncGroupResponse>): void {
    this.respondToSync(member, syncGroupError(ErrorCode.REBALANCE_IN_PROGRESS));
    member.awaitingSync = reply;
  }

  respondToSync(member: ClassicMember, response: SyncGroupResponse): boolean {
    const reply = member.awaitingSync;
    if (reply === null) return false;
    member.awaitingSync = null;
    reply(response);
    return true;
  }

  /** Ensures that the leader is a member that has rejoined. Returns false if none has, so that no generation can form. */
  maybeElectNewLeader(): boolean {
    if (this.leaderId === null) return false;
    const leader = expectDefined(this.#members.get(this.leaderId), `leader of group ${this.groupId} is no member`);
    if (leader.awaitingJoin !== null) return true;
    for (const member of this.#members.values()) {
      if (member.awaitingJoin === null) continue;
      sometimes('groups: leader did not join and another leads');
      this.leaderId = member.memberId;
      return true;
    }
    return false;
  }

  /** Selects the protocol by vote. Each member votes for its first choice that all support, and ties go to the earliest. */
  selectProtocol(): string {
    assert(this.#members.size > 0, `group ${this.groupId} has no member to select a protocol`);
    const votes = new Map<string, number>();
    for (const member of this.#members.values()) {
      const choice = member.protocols.find(({ name }) => this.#supporters.get(name) === this.#members.size);
      const name = expectDefined(choice, `member ${member.memberId} supports none of the common protocols`).name;
      votes.set(name, (votes.get(name) ?? 0) + 1);
    }
    let selected = '';
    let most = 0;
    for (const [name, count] of votes) {
      if (count <= most) continue;
      selected = name;
      most = count;
    }
    return selected;
  }

  /** Starts the next generation, in CompletingRebalance, or in Empty if there are no members. */
  initNextGeneration(wallMs: number): void {
    this.generationId++;
    const isEmpty = this.#members.size === 0;
    this.protocolName = isEmpty ? null : this.selectProtocol();
    this.lastSubscribedTopics = isEmpty ? (rememberSubscription(this.subscribedTopics) ?? this.lastSubscribedTopics) : null;
    this.subscribedTopics = this.computeSubscribedTopics();
    this.transitionTo(isEmpty ? 'Empty' : 'CompletingRebalance', wallMs);
    this.pendingSync.clear();
  }

  computeSubscribedTopics(): ReadonlySet<string> | null {
    if (!this.usesConsumerProtocol()) return null;
    if (this.#members.size === 0) return new Set();
    if (this.protocolName === null) return null;
    const all = new Set<string>();
    const budget = new ElementBudget(maxEmbeddedElements);
    for (const member of this.#members.values()) {
      const metadata = metadataFor(member, this.protocolName);
      const topics = metadata === null ? null : subscribedTopicsOf(metadata, budget);
      if (topics === null) return null;
      for (const topic of topics) all.add(topic);
    }
    return all;
  }

  /** Returns the member list for the leader's JoinGroup response. */
  generationMembers(): JoinGroupResponseMember[] {
    const protocolName = expectDefined(this.protocolName, `group ${this.groupId} has no protocol`);
    return Array.from(this.#members.values(), (member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      metadata: expectDefined(metadataFor(member, protocolName), `member ${member.memberId} lacks ${protocolName}`),
    }));
  }

  /** Restores the remaining state from the group's record, after its members have been added. */
  onLoaded(loaded: Pick<ClassicGroup, 'generationId' | 'protocolType' | 'protocolName' | 'leaderId'> & LoadedFrom): void {
    this.generationId = loaded.generationId;
    this.protocolType = loaded.protocolType;
    this.protocolName = loaded.protocolName;
    this.needsRebalance = loaded.leaderId === null && this.#members.size > 0;
    const isMember = loaded.leaderId !== null && this.#members.has(loaded.leaderId);
    this.leaderId = isMember ? loaded.leaderId : (this.#members.keys().next().value ?? null);
    this.state = this.#members.size === 0 ? 'Empty' : 'Stable';
    this.isCommitted = true;
    this.committedRecord = loaded.record;
    this.latestRecord = loaded.record;
    this.subscribedTopics = this.computeSubscribedTopics();
  }

  reopen(wallMs: number): void {
    this.transitionTo('Empty', wallMs);
  }

  close(errorCode: ErrorCode, wallMs: number): void {
    this.transitionTo('Dead', wallMs);
    this.joinDeadline.cancel();
    this.syncDeadline.cancel();
    for (const pending of this.pendingMembers.values()) pending.cancel();
    this.pendingMembers.clear();
    for (const member of this.#members.values()) {
      member.session.cancel();
      this.respondToJoin(member, joinGroupError(errorCode, member.memberId));
      this.respondToSync(member, syncGroupError(errorCode));
    }
  }

  #put(member: ClassicMember): void {
    this.#members.set(member.memberId, member);
    this.#countProtocols(member, 1);
    if (member.awaitingJoin !== null) this.#awaitingJoin++;
  }

  #take(member: ClassicMember): void {
    this.#members.delete(member.memberId);
    this.#countProtocols(member, -1);
  }

  #countProtocols(member: ClassicMember, change: 1 | -1): void {
    for (const name of new Set(member.protocols.map((protocol) => protocol.name))) {
      const count = (this.#supporters.get(name) ?? 0) + change;
      if (count === 0) this.#supporters.delete(name);
      else this.#supporters.set(name, count);
    }
  }
}
