/**
 * What a group type supplies to `ModernGroup`: its data types, its rules, and the state that only it has.
 */
import type { ErrorCode } from '@jackdaw/protocol';
import type { Committer, Group } from '../group.ts';
import type { ShardState } from '../shard-state.ts';
import type { CoordinatorRecord } from '../types.ts';
import type { CommonRecord } from './group-record.ts';
import type { ModernGroup } from './group.ts';
import type { ModernMember } from './member.ts';

/** The data types of one group type. It is only used as a type argument. */
export interface GroupSchema {
  /** A member's metadata. Group types without static membership omit the instance id. */
  readonly profile: { readonly clientId: string; readonly instanceId?: string | null };
  /** A member's target assignment. */
  readonly target: object;
  /** A member's epoch and current assignment. */
  readonly progress: object;
  readonly extension: object;
  readonly extensionRecord: { readonly kind: string; readonly value: unknown };
}

export type CommonRecordOf<S extends GroupSchema> = CommonRecord<S['profile'], S['target'], S['progress']>;
export type RecordOf<S extends GroupSchema> = CommonRecordOf<S> | S['extensionRecord'];

/** The constants and rules that all groups of one type share. */
export interface GroupDefinition<S extends GroupSchema> {
  readonly type: Exclude<Group['type'], 'classic'>;
  readonly protocolType: string;
  /** A placeholder for a member whose metadata record has not been loaded yet. It is compared by identity. */
  readonly blankProfile: S['profile'];
  readonly emptyTarget: S['target'];
  readonly newProgress: S['progress'];
  /** Where the extension's records go in a snapshot, which follows the order that Kafka writes. */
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
  /** Removes members that have left or timed out, normally with `applyRemoval` and `submitRemoval`. */
  readonly removeMembers: (state: ShardState, group: ModernGroup<S>, departure: Departure<S>) => void;
  /** Returns the session timeout that the member chose, or undefined if the group's config applies. */
  readonly sessionTimeoutMsOf?: (member: ModernMember<S>) => number | undefined;
  /** Starts a member's timers other than its session, after loading or a failed removal. */
  readonly resumeTimers?: (state: ShardState, group: ModernGroup<S>, member: ModernMember<S>) => void;
  /** Marks the code path for the simulator, which requires an expired session in each group type. */
  readonly onSessionExpired: () => void;
}

/** The state that only groups of one type have. Each group owns one instance. */
export interface GroupExtension<S extends GroupSchema> {
  /** Applies a record, and returns the record that undoes it. */
  set(record: S['extensionRecord']): S['extensionRecord'];
  /** Returns records for the extension's full state. */
  records(): Iterable<S['extensionRecord']>;
  tombstones(): Iterable<S['extensionRecord']>;
  /** Invalidates state that was derived from a change that has been rolled back. */
  onRolledBack(): void;
  /** Updates indexes over the members. The profile of an absent member is the blank profile. */
  onProfileChanged?(before: S['profile'], after: S['profile']): void;
  onProgressChanged?(memberId: string, before: S['progress'], after: S['progress']): void;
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
