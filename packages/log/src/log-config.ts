/**
 * The configuration of one partition log, with Kafka's names and defaults.
 *
 * The broker resolves topic overrides and broker defaults into a `LogConfig`, and `updateConfig` replaces it at run time.
 */

export interface LogConfig {
  segmentBytes: number;
  segmentMs: number;
  segmentJitterMs: number;
  segmentIndexBytes: number;
  indexIntervalBytes: number;
  /** −1 disables time-based retention. */
  retentionMs: number;
  /**
   * How precisely the leader records when batches arrive, if that is later than their timestamps (`arrivals/arrival-times.ts`).
   * If unset, it records nothing.
   */
  arrivalResolutionMs?: number;
  /** −1 disables size-based retention. */
  retentionBytes: number;
  /**
   * True if consumers do not see committed records immediately, as with a delivery delay. The offset up to which retention may
   * delete can then be far below the log end.
   */
  hidesRecords?: boolean;
  /**
   * True if the topic uses tiered storage. The log start offset then controls local deletion in place of retention, and even the
   * active segment is deleted once it lies entirely below that offset.
   */
  isTiered?: boolean;
  isDelete: boolean;
  isCompact: boolean;
  /** How long a tombstone is retained after the first compaction that sees it. */
  deleteRetentionMs: number;
  /** The fraction of uncompacted bytes, from 0 to 1, above which the log is compacted. */
  minCleanableDirtyRatio: number;
  /** Records younger than this are not compacted. */
  minCompactionLagMs: number;
  /** Records older than this are compacted regardless of the dirty ratio. */
  maxCompactionLagMs: number;
  fileDeleteDelayMs: number;
  maxMessageBytes: number;
  /** The limit on a batch's decompressed size, enforced when an append has to inspect its records. */
  maxDecompressedBytes: number;
  /** Records between two syncs in page-cache mode. */
  flushMessages: number;
  /** Milliseconds between two syncs in page-cache mode. */
  flushMs: number;
  /**
   * When an offset counts as durable: with `durable`, once it is synced; with `pageCache`, as soon as it is written, which is
   * Kafka's default behavior.
   */
  flushMode: 'durable' | 'pageCache';
}

export const defaultLogConfig: LogConfig = {
  segmentBytes: 1_073_741_824,
  segmentMs: 604_800_000,
  segmentJitterMs: 0,
  segmentIndexBytes: 10_485_760,
  indexIntervalBytes: 4096,
  retentionMs: 604_800_000,
  retentionBytes: -1,
  isDelete: true,
  isCompact: false,
  deleteRetentionMs: 86_400_000,
  minCleanableDirtyRatio: 0.5,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  fileDeleteDelayMs: 60_000,
  maxMessageBytes: 1_048_588,
  maxDecompressedBytes: 104_857_600,
  flushMessages: Number.MAX_SAFE_INTEGER,
  flushMs: Number.MAX_SAFE_INTEGER,
  flushMode: 'durable',
};
