/**
 * A consumer group of KIP-848: its epoch, its members, and who has which partition.
 *
 * The group's epoch rises with its members, their subscriptions and their topics. For an epoch the coordinator computes what each
 * member shall have (its target), and each member gets there by its own heartbeats. The group changes by facts alone (`set`),
 * which are in the log in the same order; what is counted here follows from them.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { consumerProtocolType } from '../consumer-protocol.ts';
import type { Committer, ExpiryBase } from '../group.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { Partitions } from './assignor.ts';
import type { FactualGroup } from './change.ts';
import { acceptCommit, fetchError } from './commit.ts';
import { recordOf } from './fact-records.ts';
import { type Fact, firstEpoch, firstTarget, type MatchedTopics } from './fact.ts';
import { blankProfile, ConsumerMember, type MemberProfile, type MemberProgress, newProgress, noPartitions } from './member.ts';
import { Ownership } from './ownership.ts';
import type { PatternMatcher } from './pattern-matcher.ts';

export class ConsumerGroup implements FactualGroup<Fact> {
  readonly type = 'consumer';
  readonly protocolType = consumerProtocolType;
  readonly groupId: string;
  isCommitted = false;
  /** It is being deleted, or its shard is over. */
  isDead = false;
  /** For each change that is on its way into the log, oldest first: what was true before each of its facts. */
  readonly pendingChanges: (readonly Fact[])[] = [];
  /** Of the topics when the group last looked at them; −1 to have it look again. */
  seenTopicsVersion = -1;
  /** When the targets were computed, on the shard's clock; null when unknown. */
  assignedAtMs: number | null = null;
  /** When its regular expressions were last held against the topics, and which; null to do so again. */
  patternsSeen: { readonly version: number; readonly atMs: number } | null = null;
  readonly matchers = new Map<string, PatternMatcher>();
  readonly ownership = new Ownership();
  #group = firstEpoch;
  #target = firstTarget;
  #hasOldTopics = false;
  readonly #members = new Map<string, ConsumerMember>();
  /** With their deadlines, until the log has taken the change by which they go. */
  readonly #removed = new Map<string, ConsumerMember>();
  /** Instance id → member id. */
  readonly #staticMembers = new Map<string, string>();
  readonly #patterns = new Map<string, MatchedTopics>();
  /** How many members ask for each. */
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

  /** Of the targets: below the group's own while they are out of date. */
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

  /** What the regular expressions of the members have matched. */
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

  /** The one that most members name, the first of `names` when equal; also when none is named. */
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

  /** The group without what is still on its way into the log. */
  committed(): ConsumerGroup {
    if (this.pendingChanges.length === 0 && !this.isDead) return this;
    const copy = new ConsumerGroup(this.groupId);
    for (const fact of this.facts()) copy.set(fact);
    for (const fact of this.pendingChanges.flat().toReversed()) copy.set(fact);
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

  /** Takes the fact for true, and returns the one that was true before. */
  set(fact: Fact): Fact {
    switch (fact.kind) {
      case 'group': {
        const before = this.#group;
        this.#group = fact.value ?? firstEpoch;
        return { kind: 'group', value: before };
      }
      case 'target-epoch': {
        const before = this.#target;
        this.#target = fact.value ?? firstTarget;
        return { kind: 'target-epoch', value: before };
      }
      case 'old-topics': {
        const before = this.#hasOldTopics ? true : null;
        this.#hasOldTopics = fact.value !== null;
        return { kind: 'old-topics', value: before };
      }
      case 'pattern': {
        const before = this.#patterns.get(fact.pattern) ?? null;
        if (fact.value === null) this.#patterns.delete(fact.pattern);
        else this.#patterns.set(fact.pattern, fact.value);
        this.#subscribedTopics = null;
        return { ...fact, value: before };
      }
      case 'member':
        return { ...fact, value: this.#setProfile(fact.memberId, fact.value) };
      case 'target':
        return { ...fact, value: this.#setTarget(fact.memberId, fact.value) };
      case 'progress':
        return { ...fact, value: this.#setProgress(fact.memberId, fact.value) };
    }
  }

  /** All that is true, in the order in which Kafka writes a whole group. */
  *facts(): Generator<Fact> {
    const members = [...this.#members.values()];
    for (const { memberId, profile } of members) yield { kind: 'member', memberId, value: profile };
    yield { kind: 'group', value: this.#group };
    if (this.#hasOldTopics) yield { kind: 'old-topics', value: true };
    for (const [pattern, value] of this.#patterns) yield { kind: 'pattern', pattern, value };
    for (const { memberId, target } of members) yield { kind: 'target', memberId, value: target };
    yield { kind: 'target-epoch', value: this.#target };
    for (const { memberId, progress } of members) yield { kind: 'progress', memberId, value: progress };
  }

  recordOf(fact: Fact): CoordinatorRecord {
    return recordOf(this.groupId, fact);
  }

  onTakenBack(): void {
    this.patternsSeen = null;
  }

  snapshotRecords(): readonly CoordinatorRecord[] {
    if (this.isDead) return [];
    return Array.from(this.facts(), (fact) => recordOf(this.groupId, fact));
  }

  tombstones(): readonly CoordinatorRecord[] {
    return Array.from(this.#removals(), (fact) => recordOf(this.groupId, fact));
  }

  /** In Kafka's order: the group is there until its own record is removed. */
  *#removals(): Generator<Fact> {
    const memberIds = [...this.#members.keys()];
    for (const memberId of memberIds) yield { kind: 'progress', memberId, value: null };
    for (const memberId of memberIds) yield { kind: 'target', memberId, value: null };
    yield { kind: 'target-epoch', value: null };
    for (const memberId of memberIds) yield { kind: 'member', memberId, value: null };
    for (const pattern of this.#patterns.keys()) yield { kind: 'pattern', pattern, value: null };
    yield { kind: 'old-topics', value: null };
    yield { kind: 'group', value: null };
  }

  /** The log is read to its end: whoever has no record of his own is no member. */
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

  /** The log has the last change: nobody comes back because it is taken back. */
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
