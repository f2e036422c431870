/**
 * The interface common to all group types, used for listing, offsets, snapshots and resignation.
 *
 * Type-specific logic lives in subfolders such as `classic/`. Those operations use lookups such as `classicGroup` in
 * `shard-state.ts`, which treat a group of another type as missing.
 */
import type { ErrorCode } from '@jackdaw/protocol';
import type { OffsetCommitRequest } from './messages.ts';
import type { CoordinatorRecord, GroupView } from './types.ts';

/** The member or client that is committing offsets. */
export interface Committer extends Pick<
  OffsetCommitRequest,
  'groupId' | 'memberId' | 'groupInstanceId' | 'generationIdOrMemberEpoch'
> {
  readonly apiVersion: number;
  /** Returns the commit's partitions, excluding those that do not exist. */
  readonly partitions: () => Iterable<CommittedPartition>;
  /** Whether the commit is transactional. Before version 3 it names no member and is fenced by producer epoch only (KIP-447). */
  readonly isTransactional: boolean;
}

export interface CommittedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

/** Returns the wall-clock time from which an offset's retention is measured. */
export type ExpiryBase = (value: { readonly commitTimestampMs: number }) => number;

export interface Group extends GroupView {
  /** The group type, as reported by ListGroups. */
  readonly type: 'classic' | 'consumer' | 'share' | 'streams';
  readonly lastSubscribedTopics: Set<string> | null;
  /** Whether any of the group's records is committed. Until then, the group is not listed. */
  isCommitted: boolean;
  /** The state reported to clients, which does not reflect an uncommitted deletion. */
  readonly committedState: string;
  /** Whether the group has no members and may therefore be deleted. */
  isEmpty(): boolean;
  /** Whether the group has no members and none about to join, so that it can be removed with its last offset. */
  isUnused(): boolean;
  /** Whether a member subscribes to the topic. Returns true if unknown, so that offsets in use are never removed. */
  isSubscribedTo(topic: string): boolean;
  /** Returns the error for an OffsetDelete request, or NONE if it is allowed. */
  offsetDeleteError(): ErrorCode;
  /** Validates an offset commit and returns NONE or an error. An accepted commit may also renew the member's session. */
  acceptCommit(committer: Committer): ErrorCode;
  /** Validates an OffsetFetch and returns NONE or an error. Non-members pass null and −1. */
  fetchError(memberId: string | null, memberEpoch: number): ErrorCode;
  /** Returns the function that gives each offset's retention start, or null if no offsets may expire now. */
  expiryBase(): ExpiryBase | null;
  /** Returns records for the group's full state, including uncommitted changes. */
  snapshotRecords(): readonly CoordinatorRecord[];
  /** Returns the tombstones that delete the group. */
  tombstones(): readonly CoordinatorRecord[];
  /** Shuts the group down: fails its pending requests and cancels its timers. */
  close(errorCode: ErrorCode, wallMs: number): void;
  /** Restores the group as empty after its tombstones could not be written. */
  reopen(wallMs: number): void;
}
