/**
 * Manages all of a broker's partition logs across one or more log directories (Kafka's LogManager).
 *
 * It opens, creates and removes logs, writes the checkpoints, and shuts down cleanly so that the next startup is fast. It has
 * no timers: the broker schedules `runRetention`, `runFlush` and the `checkpoint…` methods, separately for each directory
 * so that a hung disk delays no other. A partition directory that the metadata does not list is renamed as a stray, never
 * deleted (B16).
 */

import { Slices, sometimes, type EventLoop, type Offset } from '@jackdaw/base';
import { dirname } from 'node:path';
import { LogDirectory, stallMs, type LogDirectoryOptions } from '../directories/log-directory.ts';
import { RemovedLogs } from '../directories/removed-logs.ts';
import { StallGuard } from '../directories/stall-guard.ts';
import { StorageError } from '../disk/fs.ts';
import type { DamagedFile, DamageListener } from '../files/damaged-file.ts';
import { partitionDirectoryName } from '../files/file-names.ts';
import type { LogConfig } from '../log-config.ts';
import { LogMoves } from '../moves/log-moves.ts';
import { visitAll } from '../parallel.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { runCompactions, type CompactionRun } from './compaction-run.ts';
import { resolveDuplicates } from './duplicate-logs.ts';
import { FoundLogs } from './found-logs.ts';
import type { FailedDirectory, LogManagerOptions, PartitionKey, UnreadablePartition } from './log-manager-options.ts';
import { defaultConcurrency, LogOpener } from './log-opener.ts';
import { NewLogs } from './new-logs.ts';
import { RetentionClock } from './retention-clock.ts';
import { StrayLogs } from './stray-logs.ts';

type SharedOptions = LogManagerOptions & Pick<LogDirectoryOptions, 'loop'> & { readonly counts: { damagedFiles: number } };

/**
 * The limit on deleted files that wait for removal. Beyond it, the logs with the most such files remove them without waiting for
 * `file.delete.delay.ms`, which may be unlimited.
 */
const maxPendingRemovals = 100_000;
/** Compaction moves on from a stalled directory only after this time, because the compaction left there keeps its memory. */
const compactionStallMs = 10_000;

export class LogManager {
  readonly #options: SharedOptions;
  readonly #directories: readonly LogDirectory[];
  /** The directories that could not be opened at startup. */
  readonly #unusable: readonly FailedDirectory[];
  readonly #loop: EventLoop;
  readonly #removed: RemovedLogs;
  readonly #found: FoundLogs;
  readonly #new: NewLogs;
  readonly #strays: StrayLogs;
  readonly #compactionGuard: StallGuard;
  readonly #dueOffsetGuard: StallGuard;
  /** Moves logs between log directories. */
  readonly moves: LogMoves;
  readonly retentionClock: RetentionClock;

  private constructor(options: SharedOptions, directories: readonly LogDirectory[], unusable: readonly FailedDirectory[]) {
    const opener = new LogOpener(options, () => [...this.logs()].reduce((sum, log) => sum + log.segmentCount, 0));
    const removed = new RemovedLogs(options);
    const moves = new LogMoves({ ...options, directories, removed, open: (directory, log) => opener.open(directory, log) });
    this.#options = options;
    this.#loop = options.loop;
    this.#directories = directories;
    this.#unusable = unusable;
    this.#removed = removed;
    this.#strays = new StrayLogs(options.fs);
    const parts = { opener, removed, moves, strays: this.#strays };
    this.#found = new FoundLogs(options, parts);
    this.#new = new NewLogs(options, directories, parts);
    this.moves = moves;
    const stalls = directories.length > 1 ? options.stalls : undefined;
    this.#compactionGuard = new StallGuard(stalls, compactionStallMs);
    this.#dueOffsetGuard = new StallGuard(stalls, stallMs);
    this.retentionClock = new RetentionClock(options.clock.wallMs(), options.clock.monotonicMs());
  }

  /**
   * Locks and opens all directories and their logs. A failed directory is skipped as long as another one works (KIP-112).
   * Rejects with StorageError if no directory is usable, the indispensable one is not, or one belongs to another node or
   * process.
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
      await Promise.all(directories.map((directory) => manager.#found.finish(directory)));
      manager.#expectUsable();
      await resolveDuplicates(directories, manager.#removed, options.onConflictingLogs);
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

  /** The directories that were opened at startup, including any that have failed since. */
  get directories(): readonly LogDirectory[] {
    return this.#directories;
  }

  get #online(): LogDirectory[] {
    return this.#directories.filter((directory) => !directory.isOffline);
  }

  /** All failed directories, whether they failed at startup or later. */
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

  /** The ids of the online directories. */
  get directoryIds(): string[] {
    return this.#online.map((directory) => directory.directoryId);
  }

  /** The previous run's broker epoch if all directories were shut down cleanly with the same epoch, and otherwise null (A18). */
  get previousBrokerEpoch(): number | null {
    const epochs = new Set(this.#directories.filter(({ isNew }) => !isNew).map(({ previousBrokerEpoch }) => previousBrokerEpoch));
    return epochs.size === 1 ? ([...epochs][0] ?? null) : null;
  }

  /** Partition directories that could not be opened. */
  get unreadable(): readonly UnreadablePartition[] {
    return this.#found.unreadable;
  }

  /** The partition directories that are listed in a checkpoint but missing from the disk. */
  get missing(): readonly string[] {
    return this.#found.missing;
  }

  /** The number of logs that were found corrupt at startup, or missing although they had durable records (B3). */
  get damagedLogs(): number {
    let count = this.missing.length + this.#directories.filter(({ hasLostState }) => hasLostState).length;
    for (const { recovery } of this.logs()) if (recovery.lostDurableRecords || recovery.wasCutInTheMiddle) count++;
    return count;
  }

  /** Counts and reports damage to a file that another part of the broker keeps. */
  reportDamagedFile(damage: DamagedFile): void {
    this.#options.onDamagedFile?.(damage);
  }

  /** The number of corrupt files reported so far. */
  get damagedFiles(): number {
    return this.#options.counts.damagedFiles;
  }

  /**
   * Returns the partition's log. If a deleted topic left a log of the same name in another directory, returns the first found.
   */
  get(topicName: string, partition: number): PartitionLog | undefined {
    const name = partitionDirectoryName(topicName, partition);
    return this.#online.find((directory) => directory.logs.has(name))?.logs.get(name);
  }

  /** Whether any directory is case-insensitive, so that topic names that differ only in case would collide. */
  get ignoresCase(): boolean {
    return this.#directories.some((directory) => directory.ignoresCase);
  }

  /** Returns the directory that holds a log, even if it has failed. Returns undefined once the log has been removed. */
  directoryOf(log: PartitionLog): LogDirectory | undefined {
    return this.#directories.find((directory) => directory.logs.get(log.name) === log);
  }

  /** Iterates over the logs in the online directories. */
  *logs(directories = this.#directories): Generator<PartitionLog, void> {
    for (const directory of directories) if (!directory.isOffline) yield* directory.logs.values();
  }

  /**
   * Returns the high watermark checkpointed before startup, or 0 if there is none or the log was created since. Only the log's
   * own directory is consulted, because others may have stale entries.
   */
  highWatermarkCheckpoint(log: PartitionLog): Offset {
    return this.directoryOf(log)?.highWatermarks.get(log.name) ?? 0;
  }

  /**
   * Returns the partition's log, creating it if necessary. Rejects with TopicIdMismatchError if the existing log has a
   * different topic id, or with StorageError.
   */
  getOrCreate(key: PartitionKey, config: LogConfig): Promise<PartitionLog> {
    return this.#new.getOrCreate(key, config);
  }

  /** Returns the paths of the `-stray` directories, found at startup, that hold records of this partition and topic id. */
  straysOf(key: PartitionKey): string[] {
    return this.#strays.of(key).map(({ path }) => path);
  }

  /**
   * Makes the partition's stray directory its log again. Returns null if the partition already has a directory or does not have
   * exactly one stray. Rejects with StorageError.
   */
  restoreStray(key: PartitionKey, config: LogConfig): Promise<PartitionLog | null> {
    return this.#new.restoreStray(key, config);
  }

  /** Sets the directory in which to create the partition's log if it is assigned to this broker later. */
  prefer(topicName: string, partition: number, directory: LogDirectory): void {
    this.#new.prefer(topicName, partition, directory);
  }

  // Removing ----------------------------------------------------------------------------------------------------

  /** Deletes a log. `removeDueFiles` removes its files after `file.delete.delay.ms`. */
  async remove(log: PartitionLog): Promise<void> {
    await this.moves.cancel(log);
    const directory = this.directoryOf(log);
    if (directory !== undefined) await this.#removed.moveAway(directory, log, 'deleted');
  }

  /** Renames a log that the metadata does not list, keeping it for an operator to inspect (B16). Returns the new path. */
  async quarantine(log: PartitionLog): Promise<string | null> {
    sometimes('log: stray log put aside');
    const directory = this.directoryOf(log);
    return directory === undefined ? null : this.#removed.moveAway(directory, log, 'stray');
  }

  // Periodic work -----------------------------------------------------------------------------------------------

  /** False from startup until this node's clock has been compared with the other nodes' (B19). */
  get mayDeleteByAge(): boolean {
    return !this.retentionClock.isComparisonPending;
  }

  /**
   * Returns the wall-clock time, corrected for forward jumps and for a lead over the other nodes. Use it for all age-based
   * deletion, and only while `mayDeleteByAge` is true (B19).
   */
  trustedWallMs(nowMs: number = this.#options.clock.wallMs()): number {
    return this.retentionClock.trust(nowMs, this.#options.clock.monotonicMs());
  }

  /** Returns the wall-clock time, corrected for a lag behind the other nodes. Use it for times from which an age counts (B19). */
  stampWallMs(): number {
    const { clock } = this.#options;
    return this.retentionClock.stamp(clock.wallMs(), clock.monotonicMs());
  }

  /** Applies retention to every log, yielding to the event loop between logs, and then removes expired deleted files. */
  async runRetention(
    nowMs: number,
    cleanupLimitOf: (log: PartitionLog) => Offset,
    directories = this.#directories,
    expiryLimitOf?: (log: PartitionLog) => Offset,
    onStartRaised?: (log: PartitionLog) => void,
  ): Promise<void> {
    const trustedMs = this.trustedWallMs(nowMs);
    const nextTurn = (): Promise<void> => new Promise((resolve) => this.#options.defer(resolve));
    for (const log of [...this.logs(directories)]) {
      const expiry = log.current.producers.expireInSteps(trustedMs);
      while (expiry.next().done !== true) await nextTurn();
      // The topic may have been deleted since this loop started.
      if (log.isOffline || this.directoryOf(log) === undefined) continue;
      try {
        const { deletedSegments } = await log.upkeep.retain(trustedMs, cleanupLimitOf(log), expiryLimitOf?.(log));
        if (deletedSegments > 0) onStartRaised?.(log);
      } catch (error) {
        // A full disk must not stop other logs from freeing space, and a failed disk has already gone offline.
        if (!(error instanceof StorageError)) throw error;
      }
      await nextTurn();
    }
    await this.removeDueFiles(nowMs, directories);
  }

  /** Removes the segments and logs that were marked as deleted at least `file.delete.delay.ms` ago. */
  async removeDueFiles(nowMs: number, directories = this.#directories): Promise<void> {
    const slices = new Slices('removal of deleted files', this.#loop, { isPeriodic: true });
    const logs = [...this.logs()];
    let pendingRemovals = 0;
    for (const log of logs) {
      if (slices.isOver) await new Promise<void>(slices.next);
      pendingRemovals += log.upkeep.pendingRemovals;
    }
    const isFull = pendingRemovals > maxPendingRemovals;
    for (const log of pendingRemovals === 0 ? [] : [...this.logs(directories)]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (log.upkeep.pendingRemovals === 0) continue;
      const isEarly = isFull && log.upkeep.pendingRemovals > maxPendingRemovals / logs.length;
      try {
        if (!log.isOffline) await log.upkeep.removeDueFiles(isEarly ? Number.POSITIVE_INFINITY : nowMs);
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
      }
    }
    await this.#removed.removeDue(nowMs, directories);
  }

  /** Compacts the eligible logs, highest dirty ratio first. */
  async runCompaction(run: CompactionRun): Promise<void> {
    const hasCompacted = await runCompactions({
      ...run,
      logs: () => [...this.logs()],
      nowMs: () => this.trustedWallMs(),
      loop: this.#loop,
      guard: (log, work) => this.#compactionGuard.run(dirname(log.directory), work),
    });
    if (!hasCompacted) return;
    for (const directory of this.#directories)
      await this.#compactionGuard.run(directory.path, () => directory.checkpointCompactedOffsets());
  }

  /** Flushes the page-cache-mode logs whose `flush.ms` has elapsed. */
  async runFlush(monotonicMs: number): Promise<void> {
    const slices = new Slices('flush', this.#loop, { isPeriodic: true });
    for (const log of [...this.logs()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      // The topic may have been deleted since this loop started.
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
    await Promise.all(this.#directories.map((directory) => directory.checkpointHighWatermarks(highWatermarkOf)));
  }

  /** Returns the due offsets read at startup. If directories disagree, the highest offset wins. */
  dueOffsetsCheckpoint(): Map<string, Offset> {
    const offsets = new Map<string, Offset>();
    for (const { dueOffsets } of this.#directories) {
      for (const [key, offset] of dueOffsets) offsets.set(key, Math.max(offset, offsets.get(key) ?? 0));
    }
    return offsets;
  }

  /**
   * Writes due offsets, keyed by `<topic id>-<partition>`, to every directory. Returns whether at least one write succeeded.
   * Waits for a stalled directory only if no other has stored them.
   */
  async checkpointDueOffsets(offsets: Map<string, Offset>): Promise<boolean> {
    const writes: Promise<boolean>[] = [];
    const writeTo = (directory: LogDirectory): Promise<boolean> => {
      const write = directory.checkpointDueOffsets(offsets);
      writes.push(write);
      return write;
    };
    const written = await Promise.all(
      this.#directories.map((directory) => this.#dueOffsetGuard.run(directory.path, () => writeTo(directory))),
    );
    return written.includes(true) || (await Promise.all(writes)).includes(true);
  }

  /** Closes every log and writes the checkpoints. Each healthy directory gets a clean shutdown marker with the broker epoch. */
  async shutdown(options: { brokerEpoch: number }): Promise<void> {
    await this.moves.close();
    const directories = this.#directories.filter(({ isHung }) => !isHung);
    await visitAll(directories, directories.length, (directory) => this.#shutDownDirectory(directory, options.brokerEpoch));
  }

  async #shutDownDirectory(directory: LogDirectory, brokerEpoch: number): Promise<void> {
    const logs = [...directory.logs.values(), ...directory.copies.values()];
    await visitAll(logs, this.#options.maxConcurrency ?? defaultConcurrency, async (log) => {
      try {
        await log.close();
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        if (error.kind !== 'offline') directory.goOffline(error);
      }
    });
    await directory.checkpointRecoveryPoints();
    await directory.checkpointLogStartOffsets();
    await directory.dueOffsetsSettled();
    await directory.markCleanShutdown(brokerEpoch);
    directory.unlock();
  }

  /** Releases all files and locks without flushing or writing a shutdown marker, as a crash would. */
  abandon(): void {
    for (const directory of this.#directories) {
      if (directory.isHung) continue;
      for (const log of [...directory.logs.values(), ...directory.copies.values()]) void log.abandon();
      directory.unlock();
    }
  }
}

/** Opens a log directory. Returns the error if its disk has failed or has no room for the lock, and throws any other error. */
function openDirectory(
  options: SharedOptions & Pick<LogDirectoryOptions, 'path' | 'onCopyDurable'>,
): LogDirectory | StorageError {
  try {
    return new LogDirectory({ ...options, onFailure: (failed, error) => options.onDirectoryOffline(failed, error) });
  } catch (error) {
    if (error instanceof StorageError && ['io', 'notFound', 'noSpace'].includes(error.kind)) return error;
    throw error;
  }
}
