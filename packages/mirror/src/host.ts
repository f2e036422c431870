/**
 * The interfaces that a broker implements to run mirrors.
 */
import type { ClientPlatform, Cluster } from '@jackdaw/client';

/** A partition of a mirrored topic that this broker leads. An instance is valid for one leader epoch. */
export interface CopiedPartition {
  /** The local topic name, which may differ from `sourceTopic`. */
  readonly topic: string;
  readonly partition: number;
  readonly sourceTopic: string;
  /** The source's topic ID, used to detect a recreated topic. Empty if the source does not have topic IDs. */
  readonly sourceTopicId: string;
  readonly leaderEpoch: number;
  /** Becomes false permanently when the leadership ends. Nothing may be appended afterwards. */
  readonly isLeader: boolean;
  /** True if the ISR is large enough and this broker is not fenced. */
  readonly mayAppend: boolean;
  /** When mirroring should end, or null if it should continue. */
  readonly end: 'when complete' | 'now' | null;
  /** Whether the topic is compacted, in which case the source may have rewritten batches that were already copied. */
  readonly isCompacted: boolean;
  /** How long compaction at the source keeps tombstones and transaction markers. */
  readonly deleteRetentionMs: number;
  /** The wall-clock time at which the local topic was created, or −1 if that is unknown. */
  readonly createdAtMs: number;
  /** Whether the local topic has a delivery delay. If not, every appended record becomes visible. */
  readonly isDelayed: boolean;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  /** The end of the copied records that are replicated, without the markers of `finish`. Null while it is unknown. */
  readonly copiedEndOffset: number | null;
  /** Reads the last batch of the log, or returns null if the log is empty. */
  lastBatch(): Promise<Uint8Array | null>;
  /**
   * Appends batches at their existing offsets, which must continue the log. Throws CorruptRecordError for an invalid checksum,
   * and propagates storage errors.
   */
  append(batches: Uint8Array): void;
  /** Invokes the callback once all records below `endOffset` are replicated, or when this broker loses leadership. */
  whenReplicated(endOffset: number, callback: () => void): void;
  /** Reports the end that the source's consumers can see. A delayed partition shows no record beyond it until it is promoted. */
  onSourceVisibleEnd(offset: number): void;
  /** Advances the log start offset to match the source's, but not beyond what consumers can see here. */
  deleteBefore(offset: number): void;
  /**
   * Ends mirroring: aborts open transactions and clears the source's producer state, because producer IDs may be reused in this
   * cluster.
   */
  finish(): void;
  /**
   * True once this leader or a previous one has called `finish`, after which nothing may be copied. Valid only after
   * `lastBatch` has resolved.
   */
  readonly isEnding: boolean;
  /** True once the end of mirroring is replicated to the ISR. */
  readonly isFinished: boolean;
}

export interface MirrorHost {
  /** Provides the clock, timers and connections to the source cluster. */
  readonly platform: ClientPlatform;
  /** Reports a problem. It is called for every occurrence, so the host must suppress repeats in its log. */
  onProblem(problem: { readonly mirror: string; readonly text: string }): void;
}

/** Connects to the source cluster. Rejects with a client error, or with an error that names the invalid config. */
export type Connect = () => Promise<Cluster>;
