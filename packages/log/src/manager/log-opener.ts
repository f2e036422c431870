/**
 * Opens logs: connects each with the directory that it lies in, and with the memory and the open files that all logs share.
 */
import type { LogDirectory } from '../directories/log-directory.ts';
import type { RemovedLogs } from '../directories/removed-logs.ts';
import { rangeOf } from '../journal/found-journal.ts';
import type { LogMoves, LogToOpen } from '../moves/log-moves.ts';
import { PartitionLog } from '../partition/partition-log.ts';
import { TailCacheBudget } from '../reading/tail-cache.ts';
import { OpenSegments } from '../segment/open-segments.ts';
import type { LogManagerOptions } from './log-manager-options.ts';

/** What the parts of the log manager share: who opens logs, who removes them, and who moves them. */
export interface ManagerParts {
  readonly opener: LogOpener;
  readonly removed: RemovedLogs;
  readonly moves: LogMoves;
}

/** Logs that are opened, closed or cleaned at the same time. */
export const defaultConcurrency = 8;

/** Topics that the cluster keeps its own state in. */
const internalTopicPrefix = '__';

export class LogOpener {
  readonly #options: LogManagerOptions;
  readonly #tailCache: TailCacheBudget;
  readonly #openSegments: OpenSegments;

  constructor(options: LogManagerOptions) {
    this.#options = options;
    this.#tailCache = new TailCacheBudget(options.tailCache);
    this.#openSegments = new OpenSegments(options.openSegments);
  }

  /** Rejects with StorageError. */
  open(directory: LogDirectory, { path, ...log }: LogToOpen): Promise<PartitionLog> {
    const { fs, clock, maxProducerIdExpirationMs, codecs, onSynced } = this.#options;
    const { name } = log;
    return PartitionLog.open({
      ...{ fs, clock, maxProducerIdExpirationMs, ...log },
      ...(codecs === undefined ? {} : { codecs }),
      ...(onSynced === undefined ? {} : { onSynced }),
      directory: path,
      // A directory that was used before and holds nothing for this name: the log is new or unknown, so it is walked.
      recoveryPoint: log.isNew ? 0 : (directory.recoveryPoints.get(name) ?? 0),
      highWatermark: log.isNew ? 0 : (directory.highWatermarks.get(name) ?? 0),
      logStartOffset: log.isNew ? 0 : (directory.logStartOffsets.get(name) ?? 0),
      compactedOffset: log.isNew ? 0 : (directory.compactedOffsets.get(name) ?? 0),
      hadCleanShutdown: log.isNew || directory.wasCleanlyShutDown,
      journaled: log.isNew ? undefined : rangeOf(directory.journaled, log),
      flusher: directory.flusher,
      tailCache: this.#tailCache,
      openSegments: this.#openSegments,
      onDamage: this.#options.onDamage,
      onDamagedFile: this.#options.onDamagedFile,
      onFull: () => directory.space.onFull(),
      expectRoom: (bytes, isUpkeep) => {
        // What the journal puts back had its room before the crash.
        if (directory.journaled.entries.size > 0) return;
        directory.space.expectRoom(bytes, isUpkeep || name.startsWith(internalTopicPrefix));
      },
      persistRecoveryPoint: (recoveryPoint) => directory.persistRecoveryPoint(name, recoveryPoint),
      lowerHighWatermark: (limit) => directory.lowerHighWatermark(name, limit),
      requestStartCheckpoint: () => directory.requestStartCheckpoint(),
      persistLogStart: (startOffset) => directory.persistLogStart(name, startOffset),
      onFailure: (error) => directory.goOffline(error),
    });
  }
}
