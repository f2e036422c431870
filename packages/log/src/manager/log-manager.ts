/**
 * All partition logs of a broker, over one or more log directories (Kafka's LogManager).
 *
 * Opens what is there, creates and removes logs, keeps the checkpoints, and leaves the directories so that the next
 * start is quick. It has no timers: the broker calls `runRetention`, `runFlush` and the `checkpoint…` methods from its
 * own. A directory that nobody knows is put aside, never deleted (B16).
 */

import { Slices, sometimes, type EventLoop, type Offset } from '@jackdaw/base';
import { LogDirectory, type LogDirectoryOptions } from '../directories/log-directory.ts';
import { RemovedLogs } from '../directories/removed-logs.ts';
import { StorageError } from '../disk/fs.ts';
import type { DamagedFile, DamageListener } from '../files/damaged-file.ts';
import { partitionDirectoryName } from '../files/file-names.ts';
import type { LogConfig } from '../log-config.ts';
import { LogMoves } from '../moves/log-moves.ts';
import { visitAll } from '../parallel.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { runCompactions, type CompactionRun } from './compaction-run.ts';
import { settleDuplicates } from './duplicate-logs.ts';
import { FoundLogs } from './found-logs.ts';
import type { FailedDirectory, LogManagerOptions, PartitionKey, UnreadablePartition } from './log-manager-options.ts';
import { defaultConcurrency, LogOpener } from './log-opener.ts';
import { NewLogs } from './new-logs.ts';
import { RetentionClock } from './retention-clock.ts';

type SharedOptions = LogManagerOptions & Pick<LogDirectoryOptions, 'loop'> & { readonly counts: { damagedFiles: number } };

export class LogManager {
  readonly #options: SharedOptions;
  readonly #directories: readonly LogDirectory[];
  /** Those that could not be used when this was opened. */
  readonly #unusable: readonly FailedDirectory[];
  readonly #retentionClock: RetentionClock;
  readonly #loop: EventLoop;
  readonly #removed: RemovedLogs;
  readonly #found: FoundLogs;
  readonly #new: NewLogs;
  /** From one directory to another. */
  readonly moves: LogMoves;

  private constructor(options: SharedOptions, directories: readonly LogDirectory[], unusable: readonly FailedDirectory[]) {
    const opener = new LogOpener(options);
    const removed = new RemovedLogs(options);
    const moves = new LogMoves({ ...options, directories, removed, open: (directory, log) => opener.open(directory, log) });
    this.#options = options;
    this.#loop = options.loop;
    this.#directories = directories;
    this.#unusable = unusable;
    this.#removed = removed;
    this.#found = new FoundLogs(options, { opener, removed, moves });
    this.#new = new NewLogs(options, directories, { opener, removed, moves });
    this.moves = moves;
    this.#retentionClock = new RetentionClock(options.clock.wallMs(), options.clock.monotonicMs());
  }

  /**
   * Locks and opens all directories and every log in them. One whose disk fails is left out, as long as there is another
   * (KIP-112). Rejects with StorageError when none can be used, the indispensable one cannot, or one belongs to somebody else.
   */
  static async open(given: LogManagerOptions): Promise<LogManager> {
    const { clock, defer } = given;
    const counts = { damagedFiles: 0 };
    const onDamagedFile: DamageListener = (damage) => {
      counts.damagedFiles++;
      given.onDamagedFile?.(damage);
    };
    const options = { ...given, loop: given.loop ?? { clock, scheduler: { defer } }, counts, onDamagedFile };
    const directories: LogDirectory[] = [];
    const unusable: FailedDirectory[] = [];
    let { clusterId } = options;
    const onCopyDurable = (name: string): void => {
      const log = directories.find(({ logs }) => logs.has(name))?.logs.get(name);
      if (log !== undefined) options.onDurable(log);
    };
    try {
      for (const path of options.directories) {
        const directory = openDirectory({ ...options, clusterId, path, onCopyDurable });
        if (directory instanceof StorageError) unusable.push({ path, error: directory });
        else {
          directories.push(directory);
          clusterId = directory.clusterId;
        }
      }
      const manager = new LogManager(options, directories, unusable);
      manager.#expectUsable();
      for (const directory of directories) await manager.#found.open(directory);
      for (const directory of directories) if (!directory.isOffline) await manager.#found.restore(directory);
      for (const directory of directories) if (directory.hadFailed) await manager.#found.rewrite(directory);
      manager.#expectUsable();
      await settleDuplicates(directories, manager.#removed);
      await manager.moves.openFound();
      return manager;
    } catch (error) {
      for (const directory of directories) directory.unlock();
      throw error;
    }
  }

  #expectUsable(): void {
    const { failed } = this;
    const isEnough = failed.length < this.#options.directories.length;
    const fatal = failed.find(({ path }) => !isEnough || path === this.#options.indispensable);
    if (fatal !== undefined) throw fatal.error;
  }

  /** Those that worked when this was opened. */
  get directories(): readonly LogDirectory[] {
    return this.#directories;
  }

  get #online(): LogDirectory[] {
    return this.#directories.filter((directory) => !directory.isOffline);
  }

  /** All directories whose disks do not work. */
  get failed(): readonly FailedDirectory[] {
    const since = this.#directories.flatMap(({ path, failure }) => (failure === null ? [] : [{ path, error: failure }]));
    return [...this.#unusable, ...since];
  }

  get clusterId(): string {
    return this.#directories[0]?.clusterId ?? '';
  }

  get nodeId(): number {
    return this.#options.nodeId;
  }

  /** Ids of the directories that work. */
  get directoryIds(): string[] {
    return this.#online.map((directory) => directory.directoryId);
  }

  /** Broker epoch of the last run if all directories were left in order under the same one, else null (A18). */
  get previousBrokerEpoch(): number | null {
    const epochs = new Set(this.#directories.filter(({ isNew }) => !isNew).map(({ previousBrokerEpoch }) => previousBrokerEpoch));
    return epochs.size === 1 ? ([...epochs][0] ?? null) : null;
  }

  /** Partition directories that could not be opened. */
  get unreadable(): readonly UnreadablePartition[] {
    return this.#found.unreadable;
  }

  /** Directories of partitions that a checkpoint knows and the disk has lost. */
  get missing(): readonly string[] {
    return this.#found.missing;
  }

  /** Logs that were found damaged when they were opened, or not at all although they had records on disk (B3). */
  get damagedLogs(): number {
    let count = this.missing.length + this.#directories.filter(({ hasLostState }) => hasLostState).length;
    for (const { recovery } of this.logs()) if (recovery.lostDurableRecords || recovery.wasCutInTheMiddle) count++;
    return count;
  }

  /** Counts and reports damage to a file that another part of the broker keeps. */
  reportDamagedFile(damage: DamagedFile): void {
    this.#options.onDamagedFile?.(damage);
  }

  /** Calls to `onDamagedFile` so far. */
  get damagedFiles(): number {
    return this.#options.counts.damagedFiles;
  }

  /** Of several logs of that name (a former topic's may be in a directory that had failed) the first. */
  get(topicName: string, partition: number): PartitionLog | undefined {
    const name = partitionDirectoryName(topicName, partition);
    return this.#online.find((directory) => directory.logs.has(name))?.logs.get(name);
  }

  /** Partitions whose topics' names differ by case only would share a directory in one of these. */
  get ignoresCase(): boolean {
    return this.#directories.some((directory) => directory.ignoresCase);
  }

  /** The directory that holds a log, failed or not; undefined once the log has left it. */
  directoryOf(log: PartitionLog): LogDirectory | undefined {
    return this.#directories.find((directory) => directory.logs.get(log.name) === log);
  }

  /** All but those whose disks have failed. */
  *logs(): Generator<PartitionLog, void> {
    for (const directory of this.#online) yield* directory.logs.values();
  }

  /**
   * Of `replication-offset-checkpoint` as it was at start, in the directory of the log: another directory may still name a former
   * log. 0 when it is not there, or the log has been made since.
   */
  highWatermarkCheckpoint(log: PartitionLog): Offset {
    return this.directoryOf(log)?.highWatermarks.get(log.name) ?? 0;
  }

  /**
   * The log of a partition, created where `chooseDirectory` says when there is none. Rejects with TopicIdMismatchError when
   * the log that is there is another topic's, and with StorageError.
   */
  getOrCreate(key: PartitionKey, config: LogConfig): Promise<PartitionLog> {
    return this.#new.getOrCreate(key, config);
  }

  /** The log of a partition that does not come to this broker before long is to be made in this directory. */
  prefer(topicName: string, partition: number, directory: LogDirectory): void {
    this.#new.prefer(topicName, partition, directory);
  }

  // Removing ----------------------------------------------------------------------------------------------------

  /** Takes a log out of use; its files go after `file.delete.delay.ms`, by `removeDueFiles`. */
  async remove(log: PartitionLog): Promise<void> {
    await this.moves.cancel(log);
    const directory = this.directoryOf(log);
    if (directory !== undefined) await this.#removed.moveAway(directory, log, 'deleted');
  }

  /** Puts a log aside that metadata does not know: kept for an operator to look at (B16). Returns where. */
  async quarantine(log: PartitionLog): Promise<string | null> {
    sometimes('log: stray log put aside');
    const directory = this.directoryOf(log);
    return directory === undefined ? null : this.#removed.moveAway(directory, log, 'stray');
  }

  // Periodic work -----------------------------------------------------------------------------------------------

  /** Wall-clock milliseconds that no jump ahead has moved, for whatever deletes by age (B19). */
  trustedWallMs(nowMs: number = this.#options.clock.wallMs()): number {
    return this.#retentionClock.trust(nowMs, this.#options.clock.monotonicMs());
  }

  /** Retention of every log and removal of what is due. One log at a time, with the event loop free in between. */
  async runRetention(nowMs: number, highWatermarkOf: (log: PartitionLog) => Offset): Promise<void> {
    const trustedMs = this.trustedWallMs(nowMs);
    for (const log of [...this.logs()]) {
      // Its topic may have been deleted since this began.
      if (log.isOffline || this.directoryOf(log) === undefined) continue;
      try {
        await log.upkeep.retain(trustedMs, highWatermarkOf(log));
      } catch (error) {
        // A full disk must not keep other logs from freeing space; a broken one has gone offline by itself.
        if (!(error instanceof StorageError)) throw error;
      }
      await new Promise<void>((resolve) => this.#options.defer(resolve));
    }
    await this.removeDueFiles(nowMs);
  }

  /** Removes what was put away `file.delete.delay.ms` ago: segments of every log, and whole logs. */
  async removeDueFiles(nowMs: number): Promise<void> {
    const slices = new Slices('removal of deleted files', this.#loop);
    for (const log of [...this.logs()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      try {
        if (!log.isOffline) await log.upkeep.removeDueFiles(nowMs);
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
      }
    }
    await this.#removed.removeDue(nowMs);
  }

  /** Compacts the logs for which it pays, those with the largest share of new records first. */
  async runCompaction(run: CompactionRun): Promise<void> {
    const hasCompacted = await runCompactions([...this.logs()], { ...run, nowMs: this.trustedWallMs(), loop: this.#loop });
    if (hasCompacted) for (const directory of this.#directories) await directory.checkpointCompactedOffsets();
  }

  /** `flush.ms` of logs in page-cache mode. */
  async runFlush(monotonicMs: number): Promise<void> {
    const slices = new Slices('flush', this.#loop);
    for (const log of [...this.logs()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      // Its topic may have been deleted since this began.
      if (!log.isOffline && this.directoryOf(log) !== undefined) log.upkeep.flushIfDue(monotonicMs);
    }
  }

  async checkpointRecoveryPoints(): Promise<void> {
    for (const directory of this.#directories) await directory.checkpointRecoveryPoints();
  }

  async checkpointLogStartOffsets(): Promise<void> {
    for (const directory of this.#directories) await directory.checkpointLogStartOffsets();
  }

  async checkpointHighWatermarks(highWatermarkOf: (log: PartitionLog) => Offset): Promise<void> {
    for (const directory of this.#directories) await directory.checkpointHighWatermarks(highWatermarkOf);
  }

  /** What `checkpointDueOffsets` had written before the start; the highest, where directories differ. */
  dueOffsetsCheckpoint(): Map<string, Offset> {
    const offsets = new Map<string, Offset>();
    for (const { dueOffsets } of this.#directories) {
      for (const [key, offset] of dueOffsets) offsets.set(key, Math.max(offset, offsets.get(key) ?? 0));
    }
    return offsets;
  }

  /** Writes offsets by `<topic id>-<partition>` to every directory; whether at least one has taken them. */
  async checkpointDueOffsets(offsets: Map<string, Offset>): Promise<boolean> {
    const written = await Promise.all(this.#directories.map((directory) => directory.checkpointDueOffsets(offsets)));
    return written.includes(true);
  }

  /** Closes every log, writes the checkpoints and, where all went well, the marker with the broker's epoch. */
  async shutdown(options: { brokerEpoch: number }): Promise<void> {
    await this.moves.close();
    for (const directory of this.#directories) {
      await visitAll(
        [...directory.logs.values(), ...directory.copies.values()],
        this.#options.maxConcurrency ?? defaultConcurrency,
        async (log) => {
          try {
            await log.close();
          } catch (error) {
            if (!(error instanceof StorageError)) throw error;
            if (error.kind !== 'offline') directory.goOffline(error);
          }
        },
      );
      await directory.checkpointRecoveryPoints();
      await directory.checkpointLogStartOffsets();
      await directory.dueOffsetsSettled();
      directory.markCleanShutdown(options.brokerEpoch);
      directory.unlock();
    }
  }

  /** Lets go of all files and locks as they are, as a crash would; nothing is flushed or marked. */
  abandon(): void {
    for (const directory of this.#directories) {
      for (const log of [...directory.logs.values(), ...directory.copies.values()]) void log.abandon();
      directory.unlock();
    }
  }
}

/** The error when its disk does not work. Throws what is wrong with the directory otherwise. */
function openDirectory(
  options: SharedOptions & Pick<LogDirectoryOptions, 'path' | 'onCopyDurable'>,
): LogDirectory | StorageError {
  try {
    return new LogDirectory({ ...options, onFailure: (failed, error) => options.onDirectoryOffline(failed, error) });
  } catch (error) {
    if (error instanceof StorageError && (error.kind === 'io' || error.kind === 'notFound')) return error;
    throw error;
  }
}
