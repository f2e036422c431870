/**
 * A share group (KIP-932): its epoch, members and assignments. Several members may be assigned the same partition.
 *
 * As in a KIP-848 consumer group, the target assignment is recomputed after an epoch bump, and the state changes only through
 * `set`, in log order. There is no revocation step, because partition leaders decide which member acquires each record.
 */
import { ErrorCode } from '@jackdaw/protocol';
import type { Partitions } from '../consumer/assignor.ts';
import { type GroupEpoch, firstEpoch, firstTarget, type TargetEpoch } from '../consumer/group-record.ts';
import type { RecordBasedGroup } from '../consumer/change.ts';
import { noPartitions } from '../consumer/member.ts';
import type { CoordinatorRecord } from '../types.ts';
import { encodeShareGroupRecord } from './group-record-codec.ts';
import type { StatePartitionMetadata, KnownTopics, ShareGroupRecord } from './group-record.ts';
import { blankShareProfile, newShareProgress, ShareMember, type ShareSession } from './member.ts';

const noStatePartitions: StatePartitionMetadata = { initializing: new Map(), initialized: new Map(), deleting: new Map() };

export class ShareGroup implements RecordBasedGroup<ShareGroupRecord> {
  readonly type = 'share';
  readonly protocolType = 'share';
  readonly groupId: string;
  isCommitted = false;
  /** Whether the group is being deleted or its coordinator has resigned. */
  isDead = false;
  /** The undo records of each uncommitted change, oldest first. */
  readonly pendingChanges: (readonly ShareGroupRecord[])[] = [];
  /** The topic metadata version that the group last checked, or −1 to force a check. */
  seenTopicsVersion = -1;
  /** The time of the last target assignment on the shard's clock, or null if unknown. */
  assignedAtMs: number | null = null;
  /** The initialized partitions that the target assignment is known to cover, or null to force a check. */
  covered: KnownTopics | null = null;
  /** Topics whose partitions are being initialized by this coordinator. */
  readonly initializingTopicIds = new Set<string>();
  /** Sessions by member id. They are stored apart from the members, so that they survive a rolled-back removal. */
  readonly sessions = new Map<string, ShareSession>();
  #group: GroupEpoch = firstEpoch;
  #target: TargetEpoch = firstTarget;
  #kept = noStatePartitions;
  readonly #members = new Map<string, ShareMember>();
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

  get generationId(): number {
    return this.epoch;
  }

  get members(): ReadonlyMap<string, ShareMember> {
    return this.#members;
  }

  get kept(): StatePartitionMetadata {
    return this.#kept;
  }

  /** Names of all topics that some member subscribes to, whether they exist or not. */
  get subscribedTopics(): ReadonlySet<string> {
    if (this.#subscribedTopics !== null) return this.#subscribedTopics;
    const all = new Set<string>();
    for (const { profile } of this.#members.values()) for (const name of profile.topicNames) all.add(name);
    this.#subscribedTopics = all;
    return all;
  }

  get state(): string {
    if (this.isDead) return 'Dead';
    return this.#members.size === 0 ? 'Empty' : 'Stable';
  }

  get committedState(): string {
    return this.committed().state;
  }

  /** Returns a view of the group without its uncommitted changes. */
  committed(): ShareGroup {
    if (this.pendingChanges.length === 0 && !this.isDead) return this;
    const copy = new ShareGroup(this.groupId);
    for (const record of this.groupRecords()) copy.set(record);
    for (const record of this.pendingChanges.flat().toReversed()) copy.set(record);
    return copy;
  }

  isEmpty(): boolean {
    return this.#members.size === 0 && !this.isDead;
  }

  /** A share group never expires. It exists until it is deleted explicitly. */
  isUnused(): boolean {
    return false;
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic);
  }

  offsetDeleteError(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  acceptCommit(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  /** As in Kafka, OffsetFetch on a share group returns no offsets instead of an error. */
  fetchError(): number {
    return ErrorCode.NONE;
  }

  expiryBase(): null {
    return null;
  }

  set(record: ShareGroupRecord): ShareGroupRecord {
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
      case 'kept': {
        const before = this.#kept;
        this.#kept = record.value ?? noStatePartitions;
        return { kind: 'kept', value: before };
      }
      case 'member':
        return { ...record, value: this.#setProfile(record) };
      case 'target':
        return { ...record, value: this.#setTarget(record.memberId, record.value) };
      case 'progress':
        return { ...record, value: this.#setProgress(record) };
    }
  }

  /** Yields records for the group's full state, in the order that Kafka writes them. */
  *groupRecords(): Generator<ShareGroupRecord> {
    const members = [...this.#members.values()];
    for (const { memberId, profile } of members) yield { kind: 'member', memberId, value: profile };
    yield { kind: 'group', value: this.#group };
    for (const { memberId, target } of members) yield { kind: 'target', memberId, value: target };
    yield { kind: 'target-epoch', value: this.#target };
    for (const { memberId, progress } of members) yield { kind: 'progress', memberId, value: progress };
    if (this.#kept !== noStatePartitions) yield { kind: 'kept', value: this.#kept };
  }

  recordOf(record: ShareGroupRecord): CoordinatorRecord {
    return encodeShareGroupRecord(this.groupId, record);
  }

  snapshotRecords(): readonly CoordinatorRecord[] {
    return this.isDead ? [] : Array.from(this.groupRecords(), (record) => this.recordOf(record));
  }

  /** Returns the tombstones that delete the group, which must have no members. */
  tombstones(): readonly CoordinatorRecord[] {
    return (['target-epoch', 'kept', 'group'] as const).map((kind) => this.recordOf({ kind, value: null }));
  }

  /** Called when loading is complete. Drops members that have no member metadata record. */
  onLoaded(): void {
    for (const { memberId, profile } of this.#members.values()) if (profile === blankShareProfile) this.#members.delete(memberId);
    this.isCommitted = true;
  }

  reopen(): void {
    this.isDead = false;
  }

  close(): void {
    this.isDead = true;
    for (const { deadline } of this.sessions.values()) deadline.cancel();
  }

  onRolledBack(): void {
    this.covered = null;
  }

  forgetRemoved(): void {
    for (const [memberId, { deadline }] of this.sessions) {
      if (this.#members.has(memberId)) continue;
      deadline.cancel();
      this.sessions.delete(memberId);
    }
  }

  #slot(memberId: string): ShareMember {
    let member = this.#members.get(memberId);
    if (member === undefined) this.#members.set(memberId, (member = new ShareMember(memberId, this.sessions)));
    return member;
  }

  #setProfile({ memberId, value }: Extract<ShareGroupRecord, { readonly kind: 'member' }>): typeof value {
    const before = this.#members.get(memberId)?.profile ?? blankShareProfile;
    if (value === null) this.#members.delete(memberId);
    else this.#slot(memberId).profile = value;
    this.#subscribedTopics = null;
    return before === blankShareProfile ? null : before;
  }

  #setTarget(memberId: string, target: Partitions | null): Partitions | null {
    if (target === null && !this.#members.has(memberId)) return null;
    const member = this.#slot(memberId);
    const before = member.target;
    member.target = target ?? noPartitions;
    return before;
  }

  #setProgress({ memberId, value }: Extract<ShareGroupRecord, { readonly kind: 'progress' }>): typeof value {
    if (value === null && !this.#members.has(memberId)) return null;
    const member = this.#slot(memberId);
    const before = member.progress;
    member.progress = value ?? newShareProgress;
    return before;
  }
}
