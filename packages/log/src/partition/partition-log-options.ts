/**
 * The options and callbacks for opening a partition log.
 */
import type { Clock, Offset } from '@jackdaw/base';
import type { Codecs } from '@jackdaw/protocol';
import type { Fs, StorageError } from '../disk/fs.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import type { JournaledRange } from '../journal/found-journal.ts';
import type { LogConfig } from '../log-config.ts';
import type { SharedFlusher } from '../flush/log-flusher.ts';
import type { ProducerMemory } from '../producers/producer-memory.ts';
import type { OpenSegments } from '../segment/open-segments.ts';
import type { TailCacheBudget } from '../reading/tail-cache.ts';
import type { SmallRolls } from './small-rolls.ts';

export interface PartitionLogOptions {
  fs: Fs;
  clock: Clock;
  /** `<topic>-<partition>`. */
  name: string;
  directory: string;
  topicId: string;
  /** The config for after recovery, which depends only on its `flushMode`. */
  config: LogConfig;
  /** See `RecoveryConfig`. Default: false. */
  mayHaveGaps?: boolean;
  recoveryPoint: Offset;
  /** The saved high watermark. With `flushMode` `durable`, every record below it was once on disk. */
  highWatermark?: Offset;
  /** Recovery rewrites the records from this offset or from the recovery point, whichever is higher (B9). Default: 0. */
  rewriteOffset?: Offset;
  logStartOffset: Offset;
  /** False if the checkpoint does not say which topic id `logStartOffset` was written for. Default: true. */
  isLogStartIdentified?: boolean;
  /** The offset from the cleaner checkpoint. Default: 0. */
  compactedOffset?: Offset;
  /** Called when `PartitionLog.damagedFrom` may have changed, possibly in the middle of another operation on the log. */
  onCorrupt?: () => void;
  hadCleanShutdown: boolean;
  /** True if Kafka or an older Jackdaw release may have modified the log's files. See `LogDirectory`. Default: false. */
  hadOlderWriter?: boolean;
  /** True if the checkpoint file is corrupt, so that the offset is unknown rather than 0. */
  isRecoveryPointCorrupt?: boolean;
  isHighWatermarkCorrupt?: boolean;
  /** `producer.id.expiration.ms`. */
  maxProducerIdExpirationMs: () => number;
  /** Accounts for the memory of the log's producer state. By default that memory is not counted. */
  producerMemory?: ProducerMemory | undefined;
  flusher: SharedFlusher;
  tailCache: TailCacheBudget;
  openSegments: OpenSegments;
  /** Limits how often small segments roll, across all logs of a broker. By default the log has a separate limit. */
  smallRolls?: SmallRolls;
  /** A log of at most this size closes without index files and without a producer snapshot. Default: 0. */
  maxUnindexedBytes?: number | undefined;
  /** Used to decompress batches in timestamp lookups. Without codecs, a lookup returns the batch's base offset. */
  codecs?: Codecs;
  /** Throws a `noSpace` StorageError if the disk lacks room for `bytes`. By default no space is reserved. */
  expectRoom?: (bytes: number, isUpkeep: boolean) => void;
  isDiskStalled?: () => boolean;
  /** Called when a write fails because the disk is full. */
  onFull?: () => void;
  /** Synchronously checkpoints a lowered recovery point. */
  persistRecoveryPoint?: (recoveryPoint: Offset) => void;
  /** Synchronously lowers the checkpointed high watermark to `limit`. */
  lowerHighWatermark?: (limit: Offset) => void;
  /** Synchronously lowers the checkpointed compacted offset to `limit`. */
  lowerCompactedOffset?: (limit: Offset) => void;
  /** Schedules a checkpoint of the log start offsets. Without it, `durableStartOffset` never advances. */
  requestStartCheckpoint?: () => void;
  /** Synchronously checkpoints a lowered log start offset. */
  persistLogStart?: (startOffset: Offset) => void;
  /** Called with the duration of each successful group commit, including any directory sync. */
  onSynced?: (durationMs: number) => void;
  /** Called once if the disk fails, to take the whole log directory offline. */
  onFailure?: (error: StorageError) => void;
  /** Called when recovery finds corrupt or missing records, before it truncates the log. */
  onDamage?: (() => void) | undefined;
  onDamagedFile?: DamageListener | undefined;
  /** The offset range that the journal will replay into this log after it is opened. */
  journaled?: JournaledRange | undefined;
  /** True if the directory was just created and its entry is not durable yet. */
  isNew?: boolean;
}
