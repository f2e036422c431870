/**
 * Opens logs, connecting each to its log directory and to the shared tail cache and open-file limits.
 */
import { basename } from 'node:path';
import type { LogDirectory } from '../directories/log-directory.ts';
import type { RemovedLogs } from '../directories/removed-logs.ts';
import { highWatermarkFile, recoveryPointFile } from '../files/file-names.ts';
import type { LogMoves, LogToOpen } from '../moves/log-moves.ts';
import { PartitionLog } from '../partition/partition-log.ts';
import { SmallRolls } from '../partition/small-rolls.ts';
import { TailCacheBudget } from '../reading/tail-cache.ts';
import { OpenSegments } from '../segment/open-segments.ts';
import type { LogManagerOptions } from './log-manager-options.ts';
import type { StrayLogs } from './stray-logs.ts';

/** The components that the log manager's modules share. */
export interface ManagerParts {
  readonly opener: LogOpener;
  readonly removed: RemovedLogs;
  readonly moves: LogMoves;
  readonly strays: StrayLogs;
}

/** The default number of logs that are opened, closed or cleaned concurrently. */
export const defaultConcurrency = 8;

/** The name prefix of internal topics, which hold cluster state. */
const internalTopicPrefix = '__';

export class LogOpener {
  readonly #options: LogManagerOptions;
  readonly #tailCache: TailCacheBudget;
  readonly #openSegments: OpenSegments;
  readonly #smallRolls: SmallRolls;

  constructor(options: LogManagerOptions, countSegments: () => number) {
    this.#options = options;
    this.#tailCache = new TailCacheBudget(options.tailCache, options.clock);
    this.#openSegments = new OpenSegments(options.openSegments);
    this.#smallRolls = new SmallRolls(options.clock, countSegments);
  }

  /**
   * Opens a log. A restored stray directory is recovered in full, because no checkpoint or clean shutdown marker covers it.
   * Rejects with StorageError.
   */
  async open(
    directory: LogDirectory,
    { path, ...log }: LogToOpen,
    { wasStray = false, fs = this.#options.fs } = {},
  ): Promise<PartitionLog> {
    const { clock, maxProducerIdExpirationMs, codecs, onSynced } = this.#options;
    const { name } = log;
    const isCheckpointed = !log.isNew && !wasStray;
    // The copy of a moving log has no high watermark, and may be opened long after the run in which it was written.
    const isCopy = basename(path) !== name;
    if (isCheckpointed) await directory.dropStaleEntries(log, this.#options.onDamage);
    return PartitionLog.open({
      fs,
      clock,
      maxProducerIdExpirationMs,
      producerMemory: this.#options.producerMemory,
      ...log,
      ...(codecs === undefined ? {} : { codecs }),
      ...(onSynced === undefined ? {} : { onSynced }),
      directory: path,
      mayHaveGaps: this.#options.mayHaveGaps?.(name) ?? false,
      // A log without a checkpoint entry gets recovery point 0, so that it is scanned in full.
      recoveryPoint: isCheckpointed ? (directory.recoveryPoints.get(name) ?? 0) : 0,
      highWatermark: isCheckpointed ? (directory.highWatermarks.get(name) ?? 0) : 0,
      rewriteOffset: isCheckpointed && !isCopy ? directory.rewriteOffsetOf(name, log.config) : 0,
      logStartOffset: isCheckpointed ? (directory.logStartOffsets.get(name) ?? 0) : 0,
      isLogStartIdentified: directory.isLogStartIdentified(name),
      compactedOffset: isCheckpointed ? (directory.compactedOffsets.get(name) ?? 0) : 0,
      hadCleanShutdown: log.isNew || (isCheckpointed && directory.wasCleanlyShutDown),
      hadOlderWriter: wasStray || directory.hadOlderWriter,
      isRecoveryPointCorrupt: isCheckpointed && directory.damagedCheckpoints.has(recoveryPointFile),
      isHighWatermarkCorrupt: isCheckpointed && directory.damagedCheckpoints.has(highWatermarkFile),
      journaled: isCheckpointed ? directory.journaled.ranges.get(name)?.get(log.topicId) : undefined,
      flusher: directory.flusher,
      tailCache: this.#tailCache,
      openSegments: this.#openSegments,
      smallRolls: this.#smallRolls,
      maxUnindexedBytes: this.#options.maxUnindexedBytes,
      onDamage: this.#options.onDamage,
      onDamagedFile: this.#options.onDamagedFile,
      onCorrupt: () =>
        this.#options.defer(() => {
          const opened = directory.logs.get(name);
          if (opened !== undefined) this.#options.onCorrupt?.(opened);
        }),
      isDiskStalled: () => directory.isStalled,
      onFull: () => directory.space.onFull(),
      expectRoom: (bytes, isUpkeep) => {
        // Journal replay is exempt, because these records already passed the space check before the crash.
        if (directory.journaled.ranges.size > 0) return;
        directory.space.expectRoom(bytes, isUpkeep || name.startsWith(internalTopicPrefix));
      },
      persistRecoveryPoint: (recoveryPoint) => directory.persistRecoveryPoint(name, recoveryPoint),
      lowerHighWatermark: (limit) => directory.lowerHighWatermark(name, limit),
      lowerCompactedOffset: (limit) => directory.lowerCompactedOffset(name, limit),
      requestStartCheckpoint: () => directory.requestStartCheckpoint(),
      persistLogStart: (startOffset) => directory.persistLogStart(name, startOffset),
      onFailure: (error) => directory.goOffline(error),
    });
  }
}
