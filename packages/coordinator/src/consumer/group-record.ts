/**
 * The decoded records of a consumer group.
 */
import type { CommonRecord } from '../modern/group-record.ts';
import type { Partitions } from './assignors/input.ts';
import type { MemberProfile, MemberProgress } from './member.ts';

export interface MatchedTopics {
  /** The matching topic names, sorted. */
  readonly topics: ReadonlySet<string>;
  /** The version of the topic metadata that was matched. */
  readonly version: number;
  readonly timestampMs: number;
}

/** The records that only consumer groups have. A null value is a tombstone. */
export type ConsumerExtensionRecord =
  | { readonly kind: 'pattern'; readonly pattern: string; readonly value: MatchedTopics | null }
  /** Kafka 4.0's subscription metadata. Only its existence is tracked, so that the next change can delete it. */
  | { readonly kind: 'old-topics'; readonly value: true | null };

export type ConsumerGroupRecord = CommonRecord<MemberProfile, Partitions, MemberProgress> | ConsumerExtensionRecord;
