/**
 * What a share coordinator keeps: for each share group and partition, how far the group is in it (KIP-932).
 *
 * The leader of the partition gives out the records and decides what becomes of them. It writes the outcome here, so that the
 * next leader goes on from there.
 */
import {
  errorName,
  type InitializeShareGroupStateRequest,
  type ReadShareGroupStateRequest,
  type ShareSnapshotKey,
  type ShareSnapshotValue,
  type ShareUpdateValue,
  type WriteShareGroupStateRequest,
} from '@jackdaw/protocol';
import type { Reply } from '../shard-api.ts';
import type { Append, Now } from '../types.ts';

/** Also what FindCoordinator has as the key of a share coordinator, in one text: see `shareStateKeyText`. */
export type ShareStateKey = Readonly<ShareSnapshotKey>;

/** How far a group is in a partition. */
export interface ShareStatePosition extends ShareStateKey {
  readonly startOffset: number;
  /** Records behind the start that are done. */
  readonly deliveryCompleteCount: number;
}

/** The state of one group in one partition, as its record has it. Immutable: a change puts another in its place. */
export type ShareStateValue = Readonly<ShareSnapshotValue>;

/** What has changed since the snapshot of the same epoch. */
export type ShareStateUpdate = Readonly<ShareUpdateValue>;

/** Records first…last in one state. */
export type StateBatch = Readonly<ShareSnapshotValue['stateBatches'][number]>;

export interface ShareStateConfig {
  /** `share.coordinator.snapshot.update.records.per.snapshot` */
  readonly updatesPerSnapshot: number;
  /** `share.coordinator.write.timeout.ms`: how long an answer waits for its records to be committed. */
  readonly writeTimeoutMs: number;
  /** Groups and partitions in one shard; by default `maxShareStates` of limits.ts. */
  readonly maxStates?: number;
}

/** Kafka 4.4's defaults. */
export const defaultShareStateConfig: ShareStateConfig = { updatesPerSnapshot: 500, writeTimeoutMs: 5_000 };

/** What the requests say of one partition. */
export type InitializeShareState = Readonly<InitializeShareGroupStateRequest['topics'][number]['partitions'][number]>;
export type ReadShareState = Readonly<ReadShareGroupStateRequest['topics'][number]['partitions'][number]>;
export type WriteShareState = Readonly<WriteShareGroupStateRequest['topics'][number]['partitions'][number]>;

/** One of them, and where the answer goes. */
export interface ShareStateCall<Asked, Result> {
  readonly key: ShareStateKey;
  readonly asked: Asked;
  readonly now: Now;
  readonly reply: Reply<Result>;
}

export interface ShareStateResult {
  readonly errorCode: number;
  /** Null when there is no error. */
  readonly errorMessage: string | null;
}

export interface ShareStateRead extends ShareStateResult {
  readonly stateEpoch: number;
  readonly startOffset: number;
  readonly stateBatches: readonly StateBatch[];
}

export interface ShareStateSummary extends ShareStateResult {
  readonly stateEpoch: number;
  readonly leaderEpoch: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
}

/** Answers any of the requests. */
export type ShareStateFailure = ShareStateRead & ShareStateSummary;

export function shareStateFailure(errorCode: number, errorMessage: string = errorName(errorCode)): ShareStateFailure {
  return { errorCode, errorMessage, stateEpoch: 0, leaderEpoch: 0, startOffset: 0, deliveryCompleteCount: -1, stateBatches: [] };
}

export type ShareStateEvent =
  | { readonly kind: 'share-record-skipped'; readonly recordType: number }
  | { readonly kind: 'share-limit-reached'; readonly limit: string; readonly groupId: string };

export interface ShareStateShardOptions {
  readonly config: ShareStateConfig;
  readonly append: Append;
  /** How many more state batches all shards of the broker may store. Unlimited by default. */
  readonly freeBatches?: () => number;
  /** How many partitions a topic has; 0 when there is no such topic. */
  readonly partitionCountOf: (topicId: string) => number;
  readonly onEvent: (event: ShareStateEvent) => void;
}
