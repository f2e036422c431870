/**
 * The data types that a group type supplies to `ModernGroup`, and the state that only it has.
 */
import type { CommonRecord } from './group-record.ts';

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

/** A group type whose members are fenced by their epochs. */
export interface EpochSchema extends GroupSchema {
  readonly progress: { readonly memberEpoch: number; readonly previousMemberEpoch: number };
}

export type CommonRecordOf<S extends GroupSchema> = CommonRecord<S['profile'], S['target'], S['progress']>;

export type RecordOf<S extends GroupSchema> = CommonRecordOf<S> | S['extensionRecord'];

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

/** The state of a new member. */
export interface MemberDefaults<S extends GroupSchema> {
  /** A placeholder for a member whose metadata record has not been loaded yet. It is compared by identity. */
  readonly blankProfile: S['profile'];
  readonly emptyTarget: S['target'];
  readonly newProgress: S['progress'];
}
