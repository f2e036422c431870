/**
 * What the log manager is opened with, and what it says of directories and partitions that it cannot use.
 */
import type { Clock, EventLoop } from '@jackdaw/base';
import type { Codecs } from '@jackdaw/protocol';
import type { LogDirectory } from '../directories/log-directory.ts';
import type { Processes } from '../directories/directory-lock.ts';
import type { Fs, StorageError } from '../disk/fs.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import type { LogConfig } from '../log-config.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import type { OpenSegmentsLimits } from '../segment/open-segments.ts';

export interface PartitionKey {
  topicName: string;
  topicId: string;
  partition: number;
}

export interface LogManagerOptions {
  fs: Fs;
  clock: Clock;
  /** `log.dirs`. */
  directories: readonly string[];
  /** Null: the one in the directories, or a new one. */
  clusterId: string | null;
  nodeId: number;
  /** Configuration of a log that is found at start; `updateConfig` corrects it once metadata is there. */
  configOf: (topicName: string) => LogConfig;
  /** `producer.id.expiration.ms`. */
  maxProducerIdExpirationMs: () => number;
  tailCache: { maxTotalBytes: number; maxBytesPerLog: number };
  openSegments?: OpenSegmentsLimits;
  codecs?: Codecs;
  processes: Processes;
  /** A new random id in Kafka's text form. */
  newUuid: () => string;
  onDurable: (log: PartitionLog) => void;
  /** A group commit of a log has succeeded and took so long. */
  onSynced?: (durationMs: number) => void;
  /** Another program has a file of this directory open, so that it cannot be moved away: that waits. */
  onDirectoryHeld?: (path: string) => void;
  /** A log directory has failed; all its logs are offline. */
  onDirectoryOffline: (directory: LogDirectory, error: StorageError) => void;
  /** New logs are made in other directories, as long as there are some. Default: none is. */
  isCordoned?: (path: string) => boolean;
  /** The node does not run without this one of the directories: `open` rejects when it cannot be used. Default: any will do. */
  indispensable?: string;
  maxParallelSyncs?: number;
  /** Each file of the journal is no longer. Default: 32 MiB. */
  maxJournalBytes?: number;
  /**
   * A log that is being opened was found damaged (B3). Called before it is cut: after that the next start would find nothing,
   * and whoever must know of the damage has to be told by what this leaves behind. May throw StorageError.
   */
  onDamage?: () => void;
  /** A file other than a segment is damaged, or the journal cannot be applied. Called at startup and later. */
  onDamagedFile?: DamageListener;
  /** Free bytes of a log directory below which records are refused; see SpaceGuard. Default: none. */
  minFreeBytes?: () => number;
  /** Runs a callback after the current turn of the event loop. */
  defer: (callback: () => void) => void;
  /** Where long work shares its turns with that of the rest of the process. Default: with that of these logs only. */
  loop?: EventLoop;
  /** Logs that are opened, closed or cleaned at the same time. Default 8. */
  maxConcurrency?: number;
}

/** A partition directory that could not be opened; it is left as it is. */
export interface UnreadablePartition {
  directory: string;
  error: StorageError;
}

/** One of `log.dirs` whose disk does not work. Nothing in it is served before the next start. */
export interface FailedDirectory {
  readonly path: string;
  readonly error: StorageError;
}
