/**
 * What a log is opened with, and whom it tells of what happens to it.
 */
import type { Clock, Offset } from '@jackdaw/base';
import type { Codecs } from '@jackdaw/protocol';
import type { Fs, StorageError } from '../disk/fs.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import type { JournaledRange } from '../journal/found-journal.ts';
import type { LogConfig } from '../log-config.ts';
import type { LogFlusher } from '../flush/log-flusher.ts';
import type { OpenSegments } from '../segment/open-segments.ts';
import type { PartitionLog } from './partition-log.ts';
import type { TailCacheBudget } from '../reading/tail-cache.ts';

export interface PartitionLogOptions {
  fs: Fs;
  clock: Clock;
  /** `<topic>-<partition>`. */
  name: string;
  directory: string;
  topicId: string;
  config: LogConfig;
  recoveryPoint: Offset;
  /** The saved high watermark. With `flushMode` `durable`, every record below it was once on disk. */
  highWatermark?: Offset;
  logStartOffset: Offset;
  /** From the cleaner's checkpoint. Default: nothing has been compacted. */
  compactedOffset?: Offset;
  hadCleanShutdown: boolean;
  /** `producer.id.expiration.ms`. */
  maxProducerIdExpirationMs: () => number;
  flusher: LogFlusher<PartitionLog>;
  tailCache: TailCacheBudget;
  openSegments: OpenSegments;
  /** Opens compressed batches for timestamp lookups; without it the batch's base offset is the answer. */
  codecs?: Codecs;
  /** Throws StorageError of kind `noSpace` when so many bytes more must not be appended now. Default: the disk decides. */
  expectRoom?: (bytes: number, isUpkeep: boolean) => void;
  /** The disk has refused a write of this log for lack of space. */
  onFull?: () => void;
  /** Writes the recovery point of this log to disk before returning. Default: there is none to lower. */
  persistRecoveryPoint?: (recoveryPoint: Offset) => void;
  /** Lowers the checkpointed high watermark to `limit` before returning. */
  lowerHighWatermark?: (limit: Offset) => void;
  /** Has the log starts of the directory written to disk soon. Default: `durableStartOffset` stays behind. */
  requestStartCheckpoint?: () => void;
  /** Writes the start of this log to disk before returning. Default: there is none to lower. */
  persistLogStart?: (startOffset: Offset) => void;
  /** A group commit has succeeded and took so long: the fdatasync of its segments, and of names that were new. */
  onSynced?: (durationMs: number) => void;
  /** The disk failed; the whole log directory is to go offline. Called once. */
  onFailure?: (error: StorageError) => void;
  /** Opening has found records damaged or gone, and is about to cut the log there. */
  onDamage?: (() => void) | undefined;
  onDamagedFile?: DamageListener | undefined;
  /** What the journal has of the log, and puts back once it is open. */
  journaled?: JournaledRange | undefined;
  /** The directory was made just now and its name is not durable yet. */
  isNew?: boolean;
}
