/** Transactions, reassignments and mirrors. */
import type { Page } from './envelopes.ts';

export interface TransactionRow {
  readonly id: string;
  readonly state: string;
  readonly producerId: number;
  readonly coordinator: number;
  readonly startedAt: number | null;
  readonly timeoutMs: number;
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
  /** True if the user has `WRITE` on the transactional id, which an abort needs. */
  readonly canAbort?: boolean;
}

export interface Transactions extends Page<TransactionRow> {
  /** Present if some brokers did not respond, so that the transactions that they coordinate are missing. */
  readonly unreachableBrokers?: readonly number[];
}

export interface AbortRequest {
  /** The row's `startedAt`. If that transaction is no longer open, the request fails with 409 `TRANSACTION_ENDED`. */
  readonly startedAt?: number;
}

export interface PlannedMove {
  readonly topic: string;
  readonly partition: number;
  /** The target replicas, with the preferred leader first. */
  readonly to: readonly number[];
}

/** The reassignments that were started, or would be in a dry run. */
export interface StartedMoves {
  readonly moves: readonly (PlannedMove & { readonly from: readonly number[] })[];
}

export interface CancelRequest {
  /** Only these reassignments are cancelled. One that has ended, or has another target by now, is left out of the response. */
  readonly moves?: readonly PlannedMove[];
}

export interface CancelledMoves {
  readonly cancelled: readonly { readonly topic: string; readonly partition: number }[];
}

export interface Moves {
  readonly isPaused: boolean;
  readonly moves: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly from: readonly number[];
    readonly to: readonly number[];
    readonly copied: number;
    readonly total: number;
  }[];
}

export interface MirrorRow {
  readonly name: string;
  /** The source cluster's `bootstrap.servers`. */
  readonly source: string;
  readonly isPaused: boolean;
  /** The number of topics being mirrored. */
  readonly topics: number;
  /** Whether a promotion is in progress that can still be cancelled. */
  readonly canCancel: boolean;
  /** Reasons why the mirror cannot copy something that it should, excluding problems of individual topics. Null if unknown. */
  readonly problems: readonly string[] | null;
}

export interface MirroredTopicRow {
  readonly topic: string;
  readonly mirror: string;
  /** `mirroring`, `finishing` (promoted once the last record is copied) or `promoting` (promoted without waiting). */
  readonly state: string;
  /** Present while the topic's mirror is paused, so that nothing is copied. */
  readonly isPaused?: true;
  readonly partitions: number;
  /** The mirror lag in offsets, or null if unknown. */
  readonly missing: number | null;
  /** How far the copy is behind the source, or null if unknown. */
  readonly lagMs: number | null;
  /** The time since the source last responded for every partition, or null if unknown. */
  readonly lastContactAgeMs: number | null;
  /** The sum of the partitions' log end offsets. Clients compute the copy rate from successive responses. */
  readonly copied: number;
  /** The error that is stopping a partition from being mirrored, if any. */
  readonly problem: string | null;
}

export interface Mirrors extends Page<MirroredTopicRow> {
  readonly mirrors: readonly MirrorRow[];
}

/** Null means unknown. */
export interface Backup {
  /** Whether a running broker has backup enabled. */
  readonly isEnabled: boolean;
  /** The broker that makes the restore points. */
  readonly leaderId: number | null;
  readonly store: string | null;
  readonly backupId: string | null;
  readonly intervalMs: number;
  readonly retentionMs: number;
  readonly newestPoint: {
    readonly point: number;
    readonly timeMs: number;
    readonly ageMs: number;
    readonly sizeBytes: number;
  } | null;
  /** The partitions whose records are still being uploaded for the next point. */
  readonly pendingPartitions: number | null;
  readonly problems: readonly string[];
}

export interface RestorePoints {
  /** Newest first. */
  readonly points: readonly RestorePoint[];
  /** The value of `before` for the next page, or null if there are no older points. */
  readonly next: number | null;
}

export interface RestorePoint {
  readonly point: number;
  /** Null if the point is corrupt, and cannot be restored. */
  readonly contents: {
    readonly timeMs: number;
    readonly topics: number;
    readonly partitions: number;
    readonly sizeBytes: number;
    /** With `?topic=`, whether the point has that topic. Absent if that is unknown. */
    readonly hasTopic?: boolean;
  } | null;
}
