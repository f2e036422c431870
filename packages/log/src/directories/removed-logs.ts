/**
 * Logs that leave a log directory: renamed for deletion, whose files go after `file.delete.delay.ms`, or put aside for an
 * operator to look at (B16). In a directory that has failed nothing is touched any more: what is there is looked at again when a
 * start finds it.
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
  /** A new random id in Kafka's text form. */
  readonly newUuid: () => string;
  /** Another program has a file of this directory open, so that it cannot be moved away: that waits. */
  readonly onDirectoryHeld?: (path: string) => void;
}

interface PendingDelete {
  readonly directory: LogDirectory;
  readonly path: string;
  /** Wall-clock time from which it may go. */
  readonly dueMs: number;
}

export class RemovedLogs {
  readonly #options: RemovedLogsOptions;
  /** Logs that are being moved away, by the names of their directories in lower case. */
  readonly #leaving = new Map<string, Promise<unknown>>();
  #pendingDeletes: PendingDelete[] = [];

  constructor(options: RemovedLogsOptions) {
    this.#options = options;
  }

  /** A directory that waited to be deleted when the last process ended. */
  onFound(directory: LogDirectory, path: string): void {
    this.#pendingDeletes.push({ directory, path, dueMs: 0 });
  }

  /** What was a log until now, and has its new name already. */
  deleteLater(directory: LogDirectory, path: string, delayMs: number): void {
    this.#pendingDeletes.push({ directory, path, dueMs: this.#options.clock.wallMs() + delayMs });
  }

  /** Resolves when no log of this name, in whatever case, is on its way out any more. */
  async whenGone(name: string): Promise<void> {
    await this.#leaving.get(name.toLowerCase());
  }

  /** Takes a log out of use; returns where it lies from now on, or null when its disk has failed. Rejects with StorageError. */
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
    if (parsed === null) throw new StorageError('corrupt', log.directory, `${log.name} is no name of a partition`);
    const nameOf = kind === 'deleted' ? deletedDirectoryName : strayDirectoryName;
    return nameOf(parsed.topicName, parsed.partition, uniqueSuffix(this.#options.newUuid));
  }

  /** Removes what was renamed for deletion long enough ago. */
  async removeDue(nowMs: number): Promise<void> {
    const due = this.#pendingDeletes.filter((entry) => entry.dueMs <= nowMs && !entry.directory.isOffline);
    this.#pendingDeletes = this.#pendingDeletes.filter((entry) => entry.dueMs > nowMs && !entry.directory.isOffline);
    // What leaves the disk while a checkpoint names it would be missed at the next start.
    for (const directory of new Set(due.map((entry) => entry.directory))) await directory.checkpointRecoveryPoints();
    for (const { directory, path } of due) await directory.forgetHighWatermarkOf(path);
    for (const entry of due) {
      sometimes('log: deleted directory removed');
      try {
        await this.#removeDirectory(entry.path);
      } catch (error) {
        if (!(error instanceof StorageError) || error.kind !== 'held') throw error;
        // Somebody looks at it: the next time, then.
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

/** Part of a directory's name; without the characters that mean something there. */
export function uniqueSuffix(newUuid: () => string): string {
  return newUuid().replaceAll(/[-_]/g, '');
}
