/**
 * The decoded records of a consumer group. The group's state is the latest value for each record key.
 *
 * Every change is a list of these records, so loading, snapshots and rollback all share the same code.
 */
import type { Partitions } from './assignor.ts';
import type { MemberProfile, MemberProgress } from './member.ts';

/** The group epoch. It starts at 1, because a member epoch of 0 means a request to join. */
export interface GroupEpoch {
  readonly epoch: number;
  /** A hash of the subscribed topics, including their partition counts and racks (KIP-1101). */
  readonly metadataHash: number;
}

export const firstEpoch: GroupEpoch = { epoch: 1, metadataHash: 0 };

export interface TargetEpoch {
  /** The group epoch for which the target assignment was computed. */
  readonly epoch: number;
  /** The wall-clock time of the assignment, or 0 if unknown. */
  readonly timestampMs: number;
}

export const firstTarget: TargetEpoch = { epoch: 1, timestampMs: 0 };

export interface MatchedTopics {
  /** The matching topic names, sorted. */
  readonly topics: ReadonlySet<string>;
  /** The version of the topic metadata that was matched. */
  readonly version: number;
  readonly timestampMs: number;
}

/** A null value is a tombstone. */
export type GroupRecord =
  | { readonly kind: 'group'; readonly value: GroupEpoch | null }
  | { readonly kind: 'target-epoch'; readonly value: TargetEpoch | null }
  | { readonly kind: 'member'; readonly memberId: string; readonly value: MemberProfile | null }
  | { readonly kind: 'target'; readonly memberId: string; readonly value: Partitions | null }
  | { readonly kind: 'progress'; readonly memberId: string; readonly value: MemberProgress | null }
  | { readonly kind: 'pattern'; readonly pattern: string; readonly value: MatchedTopics | null }
  /** Kafka 4.0's subscription metadata. Only its existence is tracked, so that the next change can delete it. */
  | { readonly kind: 'old-topics'; readonly value: true | null };
