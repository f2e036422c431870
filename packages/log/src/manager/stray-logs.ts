/**
 * Lists the `-stray` directories that hold records, as found at startup. The metadata may assign their partitions to this broker
 * again, for example after it has been restored (B16).
 */
import { join } from 'node:path';
import type { LogDirectory } from '../directories/log-directory.ts';
import { StorageError, type Fs } from '../disk/fs.ts';
import { logSuffix } from '../files/file-names.ts';
import { loadTopicId } from '../files/partition-metadata.ts';
import type { PartitionKey } from './log-manager-options.ts';

export interface StrayLog {
  readonly directory: LogDirectory;
  readonly path: string;
}

export class StrayLogs {
  readonly #fs: Fs;
  /** Keyed by topic id and partition, because a long topic name is shortened in a stray's name. */
  readonly #found = new Map<string, StrayLog[]>();

  constructor(fs: Fs) {
    this.#fs = fs;
  }

  onFound(stray: StrayLog, partition: number): void {
    const topicId = unlessUnreadable(() => loadTopicId(this.#fs, stray.path));
    if (topicId === null) return;
    const key = `${topicId} ${partition}`;
    this.#found.set(key, [...(this.#found.get(key) ?? []), stray]);
  }

  /** Returns the partition's strays, except those that have been restored or removed since startup. */
  of({ topicId, partition }: PartitionKey): readonly StrayLog[] {
    const strays = this.#found.get(`${topicId} ${partition}`) ?? [];
    return strays.filter(
      ({ directory, path }) => !directory.isOffline && unlessUnreadable(() => this.#hasRecords(path)) === true,
    );
  }

  #hasRecords(path: string): boolean {
    return this.#fs.list(path).some((name) => name.endsWith(logSuffix) && (this.#fs.stat(join(path, name))?.sizeBytes ?? 0) > 0);
  }
}

/**
 * Runs `read`, and returns null if the stray directory cannot be read. A stray is kept only for the operator, so an unreadable
 * one must not take its log directory offline.
 */
function unlessUnreadable<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    return null;
  }
}
