/**
 * Removes logs from a log directory. A deleted log is renamed, and its files are removed after `file.delete.delay.ms`. A stray
 * log is renamed and kept for an operator to inspect (B16). A failed log directory is left untouched until the next startup.
 */

import { sometimes, type Clock } from '@jackdaw/base';
import { join } from 'node:path';
import { deletedDirectoryName, parsePartitionDirectory, strayDirectoryName } from '../files/file-names.ts';
import { StorageError, type Fs } from '../disk/fs.ts';
import type { LogDirectory } from './log-directory.ts';
import type { PartitionLog } from '../partition/partition-log.ts';

export interface RemovedLogsOptions {
  readonly fs: Fs;
  readonly clock: Clock;
  /** Generates a random UUID in Kafka's string format. */
  readonly newUuid: () => string;
  /** Called when a directory rename has to wait because another program has one of its files open. */
  readonly onDirectoryHeld?: (path: string) => void;
}

interface PendingDelete {
  readonly directory: LogDirectory;
  readonly path: string;
  /** The wall-clock time after which the directory may be deleted. */
  readonly dueMs: number;
}

/**
 * The maximum number of deleted logs that wait for removal. Beyond it, the oldest are removed without waiting for
 * `file.delete.delay.ms`, which may be unlimited.
 */
const maxPendingDeletes = 20_000;

export class RemovedLogs {
  readonly #options: RemovedLogsOptions;
  /** The renames in progress, keyed by the lowercased directory name. */
  readonly #leaving = new Map<string, Promise<unknown>>();
  #pendingDeletes: PendingDelete[] = [];

  constructor(options: RemovedLogsOptions) {
    this.#options = options;
  }

  /** Schedules the immediate deletion of a `-delete` directory found at startup. */
  onFound(directory: LogDirectory, path: string): void {
    this.#pendingDeletes.push({ directory, path, dueMs: 0 });
  }

  /** Schedules the deletion of a log directory that has already been renamed. */
  deleteLater(directory: LogDirectory, path: string, delayMs: number): void {
    this.#pendingDeletes.push({ directory, path, dueMs: this.#options.clock.wallMs() + delayMs });
  }

  /** Resolves once no log with this name, compared case-insensitively, is being removed. */
  async whenGone(name: string): Promise<void> {
    await this.#leaving.get(name.toLowerCase());
  }

  /** Closes a log and renames its directory. Returns the new path, or null if the disk has failed. Rejects with StorageError. */
  async moveAway(directory: LogDirectory, log: PartitionLog, kind: 'deleted' | 'stray'): Promise<string | null> {
    const { fs, onDirectoryHeld } = this.#options;
    directory.remove(log);
    if (directory.isOffline) {
      void log.abandon();
      return null;
    }
    const from = log.directory;
    const path = join(directory.path, this.#newName(log, kind));
    const moving = log.abandon().then(() => fs.moveDirectory(from, path, () => onDirectoryHeld?.(from)));
    const key = log.name.toLowerCase();
    this.#leaving.set(
      key,
      moving.catch(() => undefined),
    );
    try {
      await moving;
      await fs.syncDirectory(directory.path);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      directory.goOffline(error);
      throw error;
    } finally {
      this.#leaving.delete(key);
    }
    if (kind === 'deleted') this.deleteLater(directory, path, log.config.fileDeleteDelayMs);
    return path;
  }

  #newName(log: PartitionLog, kind: 'deleted' | 'stray'): string {
    const parsed = parsePartitionDirectory(log.name);
    if (parsed === null) throw new StorageError('corrupt', log.directory, `${log.name} is not a valid partition directory name`);
    const nameOf = kind === 'deleted' ? deletedDirectoryName : strayDirectoryName;
    return nameOf(parsed.topicName, parsed.partition, uniqueSuffix(this.#options.newUuid));
  }

  /** Deletes the renamed logs in `directories` whose delay has expired. */
  async removeDue(nowMs: number, directories: readonly LogDirectory[]): Promise<void> {
    const pending = this.#pendingDeletes.filter(({ directory }) => !directory.isOffline);
    const isDue = ({ directory, dueMs }: PendingDelete, index: number): boolean =>
      directories.includes(directory) && (dueMs <= nowMs || index < pending.length - maxPendingDeletes);
    const due = pending.filter(isDue);
    this.#pendingDeletes = pending.filter((entry, index) => !isDue(entry, index));
    // Update the checkpoints first. Otherwise the next startup would report the deleted logs as missing.
    for (const directory of new Set(due.map((entry) => entry.directory))) await directory.checkpointRecoveryPoints();
    for (const { directory, path } of due) await directory.forgetHighWatermarkOf(path);
    for (const entry of due) {
      sometimes('log: deleted directory removed');
      try {
        await this.#removeDirectory(entry.path);
      } catch (error) {
        if (!(error instanceof StorageError) || error.kind !== 'held') throw error;
        // Another program has a file open. Retry in the next round.
        this.#pendingDeletes.push(entry);
      }
    }
  }

  async #removeDirectory(path: string): Promise<void> {
    const { fs } = this.#options;
    for (const name of fs.list(path)) await fs.remove(join(path, name));
    fs.removeDirectory(path);
  }
}

/** Returns a random id for a directory name, without the characters that act as separators. */
export function uniqueSuffix(newUuid: () => string): string {
  return newUuid().replaceAll(/[-_]/g, '');
}
