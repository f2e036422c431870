/**
 * A KIP-848 consumer group: its epoch, members and partition ownership.
 *
 * The group epoch is bumped when members, subscriptions or subscribed topics change. The coordinator then computes a target
 * assignment, which each member converges to through its heartbeats. The state changes only through `set`, in log order, and
 * all counters are derived from it.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { consumerProtocolType } from '../consumer-protocol.ts';
import type { Committer, ExpiryBase } from '../group.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { Partitions } from './assignor.ts';
import type { RecordBasedGroup } from './change.ts';
import { acceptCommit, fetchError } from './commit.ts';
import { recordOf } from './group-record-codec.ts';
import { type GroupRecord, firstEpoch, firstTarget, type MatchedTopics } from './group-record.ts';
import { blankProfile, ConsumerMember, type MemberProfile, type MemberProgress, newProgress, noPartitions } from './member.ts';
import { Ownership } from './ownership.ts';
import type { PatternMatcher } from './pattern-matcher.ts';

export class ConsumerGroup implements RecordBasedGroup<GroupRecord> {
  readonly type = 'consumer';
  readonly protocolType = consumerProtocolType;
  readonly groupId: string;
  isCommitted = false;
  /** Whether the group is being deleted or its coordinator has resigned. */
  isDead = false;
  /** The undo records of each uncommitted change, oldest first. */
  readonly pendingChanges: (readonly GroupRecord[])[] = [];
  /** The topic metadata version that the group last checked, or −1 to force a check. */
  seenTopicsVersion = -1;
  /** The time of the last target assignment on the shard's clock, or null if unknown. */
  assignedAtMs: number | null = null;
  /** The topic metadata version and time of the last pattern scan, or null to force a scan. */
  patternsSeen: { readonly version: number; readonly atMs: number } | null = null;
  readonly matchers = new Map<string, PatternMatcher>();
  readonly ownership = new Ownership();
  #group = firstEpoch;
  #target = firstTarget;
  #hasOldTopics = false;
  readonly #members = new Map<string, ConsumerMember>();
  /** Removed members and their timers, kept for a rollback until the log accepts the change. */
  readonly #removed = new Map<string, ConsumerMember>();
  /** Instance id → member id. */
  readonly #staticMembers = new Map<string, string>();
  readonly #patterns = new Map<string, MatchedTopics>();
  /** The number of members that subscribe to each topic. The maps below count patterns, assignors and protocols likewise. */
  readonly #topicNames = new Map<string, number>();
  readonly #patternCounts = new Map<string, number>();
  readonly #assignorVotes = new Map<string, number>();
  readonly #classicProtocols = new Map<string, number>();
  #classicMembers = 0;
  #subscribedTopics: ReadonlySet<string> | null = null;

  constructor(groupId: string) {
    this.groupId = groupId;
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

  get hasOldTopics(): boolean {
    return this.#hasOldTopics;
  }

  get generationId(): number {
    return this.epoch;
  }

  get members(): ReadonlyMap<string, ConsumerMember> {
    return this.#members;
  }

  get classicMemberCount(): number {
    return this.#classicMembers;
  }

  /** The topics matched by each subscription pattern. */
  get patterns(): ReadonlyMap<string, MatchedTopics> {
    return this.#patterns;
  }

  staticMember(instanceId: string): ConsumerMember | undefined {
    const memberId = this.#staticMembers.get(instanceId);
    return memberId === undefined ? undefined : this.#members.get(memberId);
  }

  subscribedPatterns(): string[] {
    return [...this.#patternCounts.keys()];
  }

  /** How many classic members offer this protocol. */
  classicProtocolCount(name: string): number {
    return this.#classicProtocols.get(name) ?? 0;
  }

  /** How many members subscribe by this regular expression. */
  patternCount(pattern: string): number {
    return this.#patternCounts.get(pattern) ?? 0;
  }

  /** Names of all topics that some member subscribes to, whether they exist or not. */
  get subscribedTopics(): ReadonlySet<string> {
    if (this.#subscribedTopics !== null) return this.#subscribedTopics;
    const all = new Set(this.#topicNames.keys());
    for (const pattern of this.#patternCounts.keys()) {
      for (const topic of this.#patterns.get(pattern)?.topics ?? []) all.add(topic);
    }
    this.#subscribedTopics = all;
    return all;
  }

  /** Returns the assignor that most members prefer. Ties, or no preferences, go to the earliest in `names`. */
  preferredAssignor(names: readonly string[]): string {
    let preferred = names[0] ?? '';
    let most = 0;
    for (const name of names) {
      const votes = this.#assignorVotes.get(name) ?? 0;
      if (votes <= most) continue;
      preferred = name;
      most = votes;
    }
    return preferred;
  }

  get state(): string {
    if (this.isDead) return 'Dead';
    if (this.#members.size === 0) return 'Empty';
    if (this.epoch > this.targetEpoch) return 'Assigning';
    for (const member of this.#members.values()) if (!member.isReconciledTo(this.targetEpoch)) return 'Reconciling';
    return 'Stable';
  }

  get committedState(): string {
    const { state } = this.committed();
    return state;
  }

  /** Returns a view of the group without its uncommitted changes. */
  committed(): ConsumerGroup {
    if (this.pendingChanges.length === 0 && !this.isDead) return this;
    const copy = new ConsumerGroup(this.groupId);
    for (const record of this.groupRecords()) copy.set(record);
    for (const record of this.pendingChanges.flat().toReversed()) copy.set(record);
    return copy;
  }

  isEmpty(): boolean {
    return this.#members.size === 0 && !this.isDead;
  }

  isUnused(): boolean {
    return this.isEmpty() && this.pendingChanges.length === 0;
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic);
  }

  offsetDeleteError(): number {
    return ErrorCode.NONE;
  }

  acceptCommit(committer: Committer): number {
    return acceptCommit(this, committer);
  }

  fetchError(memberId: string | null, memberEpoch: number): number {
    return fetchError(this, memberId, memberEpoch);
  }

  expiryBase(): ExpiryBase {
    return ({ commitTimestampMs }) => commitTimestampMs;
  }

  /** Applies a record, and returns the record that undoes it. */
  set(record: GroupRecord): GroupRecord {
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
      case 'old-topics': {
        const before = this.#hasOldTopics ? true : null;
        this.#hasOldTopics = record.value !== null;
        return { kind: 'old-topics', value: before };
      }
      case 'pattern': {
        const before = this.#patterns.get(record.pattern) ?? null;
        if (record.value === null) this.#patterns.delete(record.pattern);
        else this.#patterns.set(record.pattern, record.value);
        this.#subscribedTopics = null;
        return { ...record, value: before };
      }
      case 'member':
        return { ...record, value: this.#setProfile(record.memberId, record.value) };
      case 'target':
        return { ...record, value: this.#setTarget(record.memberId, record.value) };
      case 'progress':
        return { ...record, value: this.#setProgress(record.memberId, record.value) };
    }
  }

  /** Yields records for the group's full state, in the order that Kafka writes them. */
  *groupRecords(): Generator<GroupRecord> {
    const members = [...this.#members.values()];
    for (const { memberId, profile } of members) yield { kind: 'member', memberId, value: profile };
    yield { kind: 'group', value: this.#group };
    if (this.#hasOldTopics) yield { kind: 'old-topics', value: true };
    for (const [pattern, value] of this.#patterns) yield { kind: 'pattern', pattern, value };
    for (const { memberId, target } of members) yield { kind: 'target', memberId, value: target };
    yield { kind: 'target-epoch', value: this.#target };
    for (const { memberId, progress } of members) yield { kind: 'progress', memberId, value: progress };
  }

  recordOf(record: GroupRecord): CoordinatorRecord {
    return recordOf(this.groupId, record);
  }

  onRolledBack(): void {
    this.patternsSeen = null;
  }

  snapshotRecords(): readonly CoordinatorRecord[] {
    if (this.isDead) return [];
    return Array.from(this.groupRecords(), (record) => recordOf(this.groupId, record));
  }

  tombstones(): readonly CoordinatorRecord[] {
    return Array.from(this.#removals(), (record) => recordOf(this.groupId, record));
  }

  /** Yields tombstones in Kafka's order, with the group's own record last. */
  *#removals(): Generator<GroupRecord> {
    const memberIds = [...this.#members.keys()];
    for (const memberId of memberIds) yield { kind: 'progress', memberId, value: null };
    for (const memberId of memberIds) yield { kind: 'target', memberId, value: null };
    yield { kind: 'target-epoch', value: null };
    for (const memberId of memberIds) yield { kind: 'member', memberId, value: null };
    for (const pattern of this.#patterns.keys()) yield { kind: 'pattern', pattern, value: null };
    yield { kind: 'old-topics', value: null };
    yield { kind: 'group', value: null };
  }

  /** Called when loading is complete. Drops members that have no member metadata record. */
  onLoaded(): void {
    for (const { memberId, profile } of this.#members.values()) {
      if (profile === blankProfile) this.set({ kind: 'member', memberId, value: null });
    }
    this.isCommitted = true;
  }

  reopen(): void {
    this.isDead = false;
  }

  close(): void {
    this.isDead = true;
    for (const { sessionDeadline, rebalanceDeadline } of this.#members.values()) {
      sessionDeadline?.cancel();
      rebalanceDeadline?.cancel();
    }
  }

  /** Called once the log has accepted the last change, so that removed members need not be kept for a rollback. */
  forgetRemoved(): void {
    this.#removed.clear();
  }

  #slot(memberId: string): ConsumerMember {
    let member = this.#members.get(memberId);
    if (member !== undefined) return member;
    member = this.#removed.get(memberId) ?? new ConsumerMember(memberId);
    this.#members.set(memberId, member);
    return member;
  }

  #setProfile(memberId: string, profile: MemberProfile | null): MemberProfile | null {
    const before = this.#members.get(memberId)?.profile ?? blankProfile;
    this.#count(before, -1);
    if (before.instanceId !== null && this.#staticMembers.get(before.instanceId) === memberId) {
      this.#staticMembers.delete(before.instanceId);
    }
    if (profile === null) this.#remove(memberId);
    else {
      this.#slot(memberId).profile = profile;
      this.#count(profile, 1);
      if (profile.instanceId !== null) this.#staticMembers.set(profile.instanceId, memberId);
    }
    this.#subscribedTopics = null;
    return before === blankProfile ? null : before;
  }

  #remove(memberId: string): void {
    const member = this.#members.get(memberId);
    if (member === undefined) return;
    this.ownership.move(memberId, member.progress, newProgress);
    this.#members.delete(memberId);
    Object.assign(member, { profile: blankProfile, target: noPartitions, progress: newProgress });
    this.#removed.set(memberId, member);
  }

  #setTarget(memberId: string, target: Partitions | null): Partitions | null {
    if (target === null && !this.#members.has(memberId)) return null;
    const member = this.#slot(memberId);
    const before = member.target;
    member.target = target ?? noPartitions;
    return before;
  }

  #setProgress(memberId: string, progress: MemberProgress | null): MemberProgress | null {
    if (progress === null && !this.#members.has(memberId)) return null;
    const member = this.#slot(memberId);
    const before = member.progress;
    member.progress = progress ?? newProgress;
    this.ownership.move(memberId, before, member.progress);
    return before;
  }

  #count(profile: MemberProfile, change: 1 | -1): void {
    for (const topic of profile.topicNames) add(this.#topicNames, topic, change);
    if (profile.topicPattern !== null && profile.topicPattern !== '') add(this.#patternCounts, profile.topicPattern, change);
    if (profile.assignor !== null) add(this.#assignorVotes, profile.assignor, change);
    if (profile.classic === null) return;
    this.#classicMembers += change;
    for (const name of new Set(profile.classic.protocols.map((protocol) => protocol.name)))
      add(this.#classicProtocols, name, change);
  }
}

function add(counts: Map<string, number>, key: string, change: 1 | -1): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
