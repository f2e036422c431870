/**
 * The directory of one log: where it lies, which changes when the log moves, and what is still to be done in it.
 *
 * A name that has changed is not durable before the directory is synced (B8), and files that are no longer part of the log stay
 * for `file.delete.delay.ms`, for those who are reading them.
 */

import { dirname } from 'node:path';
import { StorageError, type Fs } from '../disk/fs.ts';
import { deletedSuffix } from './file-names.ts';

export class PartitionDirectory {
  readonly fs: Fs;
  #path: string;
  /** Names in it have changed since it was synced last. */
  #hasNewNames = true;
  /** It was made just now, and its own name has not been synced yet. */
  #isNew: boolean;
  /** Files that wait to be removed, with the wall-clock time from which they may go. */
  readonly #removals = new Map<string, number>();

  constructor(fs: Fs, path: string, isNew = false) {
    this.fs = fs;
    this.#path = path;
    this.#isNew = isNew;
  }

  get path(): string {
    return this.#path;
  }

  // Names -------------------------------------------------------------------------------------------------------

  get hasUnsyncedNames(): boolean {
    return this.#hasNewNames || this.#isNew;
  }

  /** A file was made or renamed in it: the next `syncNames` makes that durable. */
  onNamesChanged(): void {
    this.#hasNewNames = true;
  }

  /** Makes the names in it durable, and its own. Rejects with StorageError. */
  async syncNames(): Promise<void> {
    if (this.#hasNewNames) {
      // Cleared first: a roll during the sync sets it again.
      this.#hasNewNames = false;
      await this.fs.syncDirectory(this.#path);
    }
    if (!this.#isNew) return;
    this.#isNew = false;
    await this.fs.syncDirectory(dirname(this.#path));
  }

  /** Where an order must hold before the next call. Throws StorageError. */
  syncNow(): void {
    this.fs.syncDirectoryNow(this.#path);
  }

  /** Gives the directory another name, which is not durable yet. No file in it may be open. Throws StorageError. */
  rename(path: string): void {
    const former = this.#path;
    this.fs.rename(former, path);
    this.#path = path;
    for (const [name, dueMs] of [...this.#removals]) {
      this.#removals.delete(name);
      this.#removals.set(path + name.slice(former.length), dueMs);
    }
  }

  // Files that are no longer part of the log --------------------------------------------------------------------

  /**
   * Renames a file, if it is there, so that no start takes it for a part of the log. `removal` is another number each time: a
   * reader may have open what was removed from the same place before, and Windows replaces no open file. Throws StorageError.
   */
  removeLater(path: string, { dueMs, removal }: { dueMs: number; removal: number }): void {
    if (this.fs.stat(path) === null) return;
    const usual = path + deletedSuffix;
    const name = this.#removals.has(usual) ? `${path}.${removal}${deletedSuffix}` : usual;
    this.fs.rename(path, name);
    this.#removals.set(name, dueMs);
    this.#hasNewNames = true;
  }

  /** Removes the files that are due; a large one may take the disk a while. Rejects with StorageError. */
  async removeDue(nowMs: number): Promise<void> {
    // Until all renames are durable, a `.deleted` file is what tells a deleted segment from a lost one.
    if (this.#hasNewNames && [...this.#removals.values()].some((dueMs) => dueMs <= nowMs))
      await this.fs.syncDirectory(this.#path);
    for (const [path, dueMs] of this.#removals) {
      if (dueMs > nowMs) continue;
      try {
        await this.fs.remove(path);
      } catch (error) {
        // Of no use to the log any more: it goes when whoever reads it is done.
        if (error instanceof StorageError && error.kind === 'held') continue;
        this.#removals.delete(path);
        throw error;
      }
      this.#removals.delete(path);
    }
  }
}
