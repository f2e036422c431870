/**
 * Opens and recovers the logs that exist in the log directories at startup.
 */
import { Slices, sometimes, type EventLoop } from '@jackdaw/base';
import { join } from 'node:path';
import type { LogDirectory } from '../directories/log-directory.ts';
import { restoreLogs } from '../directories/restore-logs.ts';
import { StorageError } from '../disk/fs.ts';
import { logSuffix, parsePartitionDirectory, partitionDirectoryName, unrestoredBatchesFile } from '../files/file-names.ts';
import { loadTopicId } from '../files/partition-metadata.ts';
import { markRecreated } from '../files/recreated-marker.ts';
import { saveSyncedOffset } from '../files/salvage-files.ts';
import type { LogConfig } from '../log-config.ts';
import { visitAll } from '../parallel.ts';
import type { PartitionLog } from '../partition/partition-log.ts';
import { LoadingFs } from './loading-fs.ts';
import type { LogManagerOptions, UnreadablePartition } from './log-manager-options.ts';
import { defaultConcurrency, type ManagerParts } from './log-opener.ts';

export class FoundLogs {
  readonly unreadable: UnreadablePartition[] = [];
  /** The partition directories that are listed in a checkpoint but missing from the disk. */
  readonly missing: string[] = [];
  readonly #options: LogManagerOptions & { readonly loop: EventLoop };
  readonly #parts: ManagerParts;
  readonly #maxConcurrency: number;
  /** The config of every found log until its topic is known. */
  readonly #provisionalConfig: LogConfig;
  /** The paths of the logs that have an `unrestored-batches` file. */
  readonly #incomplete = new Set<string>();

  constructor(options: LogManagerOptions & { readonly loop: EventLoop }, parts: ManagerParts) {
    this.#options = options;
    this.#parts = parts;
    this.#maxConcurrency = options.maxConcurrency ?? defaultConcurrency;
    this.#provisionalConfig = { ...options.defaultConfig, isDelete: false, isCompact: false };
  }

  /** Opens every log in a directory. An I/O error takes the directory offline. */
  async open(directory: LogDirectory): Promise<void> {
    try {
      const names = this.#options.fs.list(directory.path);
      // A small log loads without an asynchronous read, so thousands of them would otherwise block the event loop.
      const slices = new Slices('loading of logs', this.#options.loop);
      await visitAll(names, this.#maxConcurrency, async (name) => {
        if (slices.isOver) await new Promise<void>(slices.next);
        await this.#openFound(directory, name);
      });
      this.#findMissing(directory, names);
      if (!directory.wasCleanlyShutDown) await this.#makeNamesDurable(directory);
    } catch (error) {
      if (!(error instanceof StorageError) || error.kind !== 'io') throw error;
      directory.goOffline(error);
    }
    const isBehind = [...directory.logs.values()].some((log) => log.durableStartOffset < log.logStartOffset);
    if (isBehind) directory.requestStartCheckpoint();
  }

  async #openFound(directory: LogDirectory, name: string): Promise<void> {
    const parsed = parsePartitionDirectory(name);
    const path = join(directory.path, name);
    if (directory.isOffline || parsed === null || this.#options.fs.stat(path)?.isDirectory !== true) return;
    if (parsed.kind === 'deleted') sometimes('log: deleted directory found at the start');
    if (parsed.kind === 'deleted') this.#parts.removed.onFound(directory, path);
    if (parsed.kind === 'stray') this.#parts.strays.onFound({ directory, path }, parsed.partition);
    try {
      if (parsed.kind === 'future')
        this.#parts.moves.onFound(directory, path, partitionDirectoryName(parsed.topicName, parsed.partition));
      if (parsed.kind === 'live') directory.add(await this.#load(directory, name));
    } catch (error) {
      if (!(error instanceof StorageError) || error.kind === 'noDescriptors') throw error;
      if (error.kind !== 'corrupt') directory.goOffline(error);
      this.unreadable.push({ directory: path, error });
      if (error.kind !== 'corrupt') return;
      // Report the damage now. The unreadable log will be replaced with an empty one, after which a later startup could not tell
      // that records are missing.
      this.#options.onDamage?.();
      const consequence = 'the partition directory is kept under a name that ends in -stray, and the replica starts empty';
      this.#options.onDamagedFile?.({ path: error.path, problem: error.message, consequence });
    }
  }

  async #load(directory: LogDirectory, name: string): Promise<PartitionLog> {
    const path = join(directory.path, name);
    const fs = new LoadingFs(this.#options.fs, path);
    try {
      const topicId = loadTopicId(fs, path, this.#options.onDamagedFile) ?? '';
      const files = fs.list(path);
      if (!files.some((file) => file.includes(logSuffix))) markRecreated(fs, path);
      if (files.includes(unrestoredBatchesFile)) this.#incomplete.add(path);
      const config = this.#provisionalConfig;
      return await this.#parts.opener.open(directory, { name, topicId, config, isNew: false, path }, { fs });
    } finally {
      fs.forget();
    }
  }

  /**
   * Syncs the log directory. A killed process may have created a partition without syncing its entry, and the log would not do
   * so later (B8).
   */
  async #makeNamesDurable(directory: LogDirectory): Promise<void> {
    try {
      await this.#options.fs.syncDirectory(directory.path);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      directory.goOffline(error);
    }
  }

  /** Finds lost partitions. A deliberately deleted log is removed from the checkpoints first, so it is not reported. */
  #findMissing(directory: LogDirectory, names: readonly string[]): void {
    const found = new Set<string>();
    for (const name of names) {
      const parsed = parsePartitionDirectory(name);
      if (parsed !== null) found.add(partitionDirectoryName(parsed.topicName, parsed.partition));
    }
    const entries = [...directory.recoveryPoints, ...directory.highWatermarks];
    const hadRecords = new Set(entries.filter(([, offset]) => offset > 0).map(([name]) => name));
    for (const name of hadRecords) if (!found.has(name)) this.missing.push(join(directory.path, name));
  }

  /** Replays the journal left by a crash into the directory's logs. */
  async restore(directory: LogDirectory): Promise<void> {
    try {
      if (directory.hasLostState) this.#options.onDamage?.();
      if (directory.damagedCheckpoints.size > 0) await directory.resetDamagedCheckpoints();
      for (const log of await restoreLogs(directory, this.#options)) this.#incomplete.add(log.directory);
      this.#checkLogEnds(directory);
    } catch (error) {
      if (!(error instanceof StorageError) || error.kind === 'noSpace') throw error;
      directory.goOffline(error);
    }
  }

  /**
   * Finds logs that end below their checkpointed high watermark or recovery point, which a crash alone cannot cause. The high
   * watermark is saved more often, so it reveals more losses. It may cover journaled records, so the journal must be replayed
   * first.
   */
  #checkLogEnds({ logs, highWatermarks }: LogDirectory): void {
    for (const { name, current, recovery, logEndOffset } of logs.values()) {
      const { active } = current.segments;
      const highWatermark = current.config.flushMode === 'durable' ? (highWatermarks.get(name) ?? 0) : 0;
      const syncedOffset = Math.max(highWatermark, current.recoveryPointAtOpen);
      if (logEndOffset >= syncedOffset) continue;
      // Save the synced offset even if there is nothing to salvage. A sole replica must skip the lost offsets instead of reusing
      // them, and the next checkpoints will no longer show where they end.
      saveSyncedOffset(this.#options.fs, active.context.directory.path, syncedOffset);
      current.hasSalvage = true;
      if (recovery.lostDurableRecords || recovery.wasCutInTheMiddle) continue;
      recovery.lostDurableRecords = true;
      this.#options.onDamage?.();
      this.#options.onDamagedFile?.({
        path: active.path(logSuffix),
        problem: `the log ends here, but offsets ${logEndOffset}-${syncedOffset - 1} were committed`,
        consequence: 'they are fetched again if another replica has them',
        outcome: 'lost',
      });
    }
  }

  /**
   * Syncs the records that recovery found above the recovery points, and then gives up the journal's copy of them (B9). Until
   * then a log's durable offset is its old recovery point, which would understate the log in an election (A30) and lower its
   * saved high watermark. A log that fails takes the directory offline.
   */
  async finish(directory: LogDirectory): Promise<void> {
    await visitAll([...directory.logs.values()], this.#maxConcurrency, async (log) => {
      // First wait for any sync that the flusher started when the log was opened.
      await log.current.commits.settled();
      if (log.needsSync && (log.durableOffset < log.logEndOffset || log.recovery.rewrittenBytes > 0)) await log.syncOnce();
    });
    try {
      for (const log of [...directory.logs.values()])
        if (this.#incomplete.has(log.directory)) await this.#withhold(directory, log);
      if (!directory.isOffline) directory.finishRecovery();
    } catch (error) {
      if (!(error instanceof StorageError) || error.kind === 'noSpace') throw error;
      directory.goOffline(error);
    }
  }

  /** Closes a log that lacks journaled records, and keeps it from being served or replaced by an empty one (B22). */
  async #withhold(directory: LogDirectory, log: PartitionLog): Promise<void> {
    await log.close();
    // The broker's log abridges long errors, and names the partition and its directory in other fields.
    const message =
      `the replica is offline, because its log lacks records that recovery has kept in ${unrestoredBatchesFile}. Stop the ` +
      "broker. If another replica is in sync, move the partition's directory away. Otherwise move only that file away, to " +
      'serve the partition without those records';
    const error = new StorageError('offline', log.directory, message);
    directory.remove(log);
    directory.withheld.set(log.name, { log, error });
    this.unreadable.push({ directory: log.directory, error });
  }
}
