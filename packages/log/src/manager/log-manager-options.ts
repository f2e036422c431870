/**
 * The log manager's options, and the types that describe unusable directories and partitions.
 */
import type { Clock, EventLoop, Offset } from '@jackdaw/base';
import type { Codecs } from '@jackdaw/protocol';
import type { LogDirectory } from '../directories/log-directory.ts';
import type { Processes } from '../directories/directory-lock.ts';
import type { StallDetection } from '../directories/stall-guard.ts';
import type { VolumeGuard } from '../directories/volume-guard.ts';
import type { Fs, StorageError } from '../disk/fs.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import type { LogConfig } from '../log-config.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import type { PartitionLogOptions } from '../partition/partition-log-options.ts';
import type { TailCacheOptions } from '../reading/tail-cache.ts';
import type { OpenSegmentsLimits } from '../segment/open-segments.ts';

export interface PartitionKey {
  topicName: string;
  topicId: string;
  partition: number;
  /** True if an earlier run may have had this log. If it has to be created, it is marked (`files/recreated-marker.ts`). */
  readonly mayHaveExisted?: boolean;
}

export interface LogManagerOptions {
  fs: Fs;
  /** The guard that `fs` belongs to. It watches each locked directory. By default, directories are not checked. */
  volumes?: VolumeGuard | undefined;
  clock: Clock;
  /** `log.dirs`. */
  directories: readonly string[];
  /** The expected cluster id. If null, the id stored in the directories is used, or a new one is generated. */
  clusterId: string | null;
  nodeId: number;
  /**
   * The broker's defaults. A log found at startup has them until `getOrCreate` gives it its topic's config, but without a cleanup
   * policy, because the default one may be wrong for the topic.
   */
  defaultConfig: LogConfig;
  /** Whether Kafka's log cleaner may have left offset gaps in the log with this name. By default no log has any. */
  mayHaveGaps?: (name: string) => boolean;
  /** `producer.id.expiration.ms`. */
  maxProducerIdExpirationMs: () => number;
  /** By default the producer state is not counted. */
  producerMemory?: PartitionLogOptions['producerMemory'];
  tailCache: TailCacheOptions;
  openSegments?: OpenSegmentsLimits;
  maxUnindexedBytes?: PartitionLogOptions['maxUnindexedBytes'];
  codecs?: Codecs;
  processes: Processes;
  /** Without this, no directory ever counts as stalled. */
  stalls?: StallDetection;
  /** Generates a random UUID in Kafka's string format. */
  newUuid: () => string;
  onDurable: (log: PartitionLog) => void;
  /** Called when an open log's `damagedFrom` may have changed. */
  onCorrupt?: (log: PartitionLog) => void;
  /** Called with the duration of each successful group commit. */
  onSynced?: (durationMs: number) => void;
  /** Called when a directory rename has to wait because another program has one of its files open. */
  onDirectoryHeld?: (path: string) => void;
  /** Called when a log directory fails and all its logs go offline. */
  onDirectoryOffline: (directory: LogDirectory, error: StorageError) => void;
  /** New logs avoid a cordoned directory unless all online directories are cordoned. By default none is cordoned. */
  isCordoned?: (path: string) => boolean;
  /** A directory that the node cannot run without. `open` rejects if it is unusable. By default any one directory suffices. */
  indispensable?: string;
  maxParallelSyncs?: number;
  /** The maximum size of each journal file. Default: see `journal-pacing.ts`. */
  maxJournalBytes?: number;
  /**
   * Called when a log is found to be corrupt (B3), before it is truncated. The truncation removes the evidence, so this
   * callback must persist the fact if it is needed after a restart. May throw StorageError.
   */
  onDamage?: () => void;
  /**
   * Called when a file other than a segment is damaged, or the journal cannot be applied. This can happen at startup or later.
   */
  onDamagedFile?: DamageListener;
  /**
   * Called at startup if two log directories both have a log of the same partition, and the discarded log has records that the
   * kept one lacks.
   */
  onConflictingLogs?: (conflict: LogConflict) => void;
  /** Returns the free space below which a log directory rejects appends (see SpaceGuard). By default no space is reserved. */
  minFreeBytes?: () => number;
  /** Runs a callback after the current turn of the event loop. */
  defer: (callback: () => void) => void;
  /** The event loop on which long tasks are time-sliced. By default, only the log manager's tasks share the time slices. */
  loop?: EventLoop;
  /** The number of logs that are opened, closed or cleaned concurrently. Default: 8. */
  maxConcurrency?: number;
}

export interface LogConflict {
  /** `<topic>-<partition>`. */
  readonly name: string;
  readonly kept: LogExtent;
  readonly stray: LogExtent;
}

export interface LogExtent {
  readonly directory: string;
  readonly logStartOffset: Offset;
  readonly logEndOffset: Offset;
}

/** A partition directory that could not be opened and was left untouched. */
export interface UnreadablePartition {
  directory: string;
  error: StorageError;
}

/** A directory in `log.dirs` whose disk has failed. Its logs stay offline until the next restart. */
export interface FailedDirectory {
  readonly path: string;
  readonly error: StorageError;
}
