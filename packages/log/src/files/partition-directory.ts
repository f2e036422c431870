/**
 * The directory of one log: its path, which changes if the log moves, and its pending syncs and deletions.
 *
 * A created or renamed file is not durable until the directory is synced (B8). Files removed from the log are kept for
 * `file.delete.delay.ms`, so that reads in progress can finish.
 */

import { dirname } from 'node:path';
import { StorageError, type Fs } from '../disk/fs.ts';
import { deletedSuffix, offsetIndexSuffix, snapshotSuffix, timeIndexSuffix } from './file-names.ts';

/** The files that loading a log can rebuild from its batches. */
const derivedSuffixes = [offsetIndexSuffix, timeIndexSuffix, snapshotSuffix];

export class PartitionDirectory {
  readonly fs: Fs;
  #path: string;
  /** True if files have been created or renamed since the directory was last synced. */
  #hasNewNames = true;
  /** True if the directory was just created and its entry in the parent has not been synced. */
  #isNew: boolean;
  /**
   * The directory's names at a time when all were durable, or null if no such time is known. Comparing listings also finds the
   * changes that nothing reports to this class, such as those of a repair.
   */
  #durableListing: string | null = null;
  /** The files that await deletion, each with the wall-clock time at which it is due. */
  readonly #removals = new Map<string, number>();

  constructor(fs: Fs, path: string, isNew = false) {
    this.fs = fs;
    this.#path = path;
    this.#isNew = isNew;
  }

  get path(): string {
    return this.#path;
  }

  /** True until the directory's entry in its parent has been synced, if this process created it. */
  get isNew(): boolean {
    return this.#isNew;
  }

  // Names -------------------------------------------------------------------------------------------------------

  get hasUnsyncedNames(): boolean {
    return this.#hasNewNames || this.#isNew;
  }

  /** Records that a file was created or renamed, so that the next `syncNames` syncs the directory. */
  onNamesChanged(): void {
    this.#hasNewNames = true;
    this.#durableListing = null;
  }

  get hasDurableListing(): boolean {
    return this.#durableListing !== null;
  }

  /** Records that these names, which are all of the directory's, are durable. */
  setDurableListing(names: readonly string[]): void {
    this.#durableListing = listingOf(names);
  }

  /**
   * Syncs the directory, so that closing the log does not have to. `hasUnsyncedNames` stays as it is, because a concurrent group
   * commit must not rely on a sync that is still in progress. Rejects with StorageError.
   */
  async makeListingDurable(): Promise<void> {
    const names = this.fs.list(this.#path);
    await this.fs.syncDirectory(this.#path);
    this.setDurableListing(names);
  }

  /** Whether all names are known to be durable, except those of indexes and snapshots. Throws StorageError. */
  isListingDurable(): boolean {
    return this.#durableListing !== null && this.#durableListing === listingOf(this.fs.list(this.#path));
  }

  /** Syncs the directory and, if it is new, its parent. Rejects with StorageError. */
  async syncNames(): Promise<void> {
    if (this.#hasNewNames) {
      // Clear the flag first, so that a segment roll during the sync sets it again.
      this.#hasNewNames = false;
      await this.fs.syncDirectory(this.#path);
    }
    if (!this.#isNew) return;
    this.#isNew = false;
    await this.fs.syncDirectory(dirname(this.#path));
  }

  /** Syncs the directory synchronously, for changes that must be durable before the next operation. Throws StorageError. */
  syncNow(): void {
    this.fs.syncDirectoryNow(this.#path);
  }

  /** Renames the directory without syncing. None of its files may be open. Throws StorageError. */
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
   * Renames a file, if it exists, so that recovery ignores it, and schedules its deletion. `removal` must be unique: a reader
   * may still have an earlier deleted file of the same name open, and Windows cannot replace an open file. Throws StorageError.
   */
  removeLater(path: string, { dueMs, removal }: { dueMs: number; removal: number }): void {
    if (this.fs.stat(path) === null) return;
    const usual = path + deletedSuffix;
    const name = this.#removals.has(usual) ? `${path}.${removal}${deletedSuffix}` : usual;
    this.fs.rename(path, name);
    this.#removals.set(name, dueMs);
    this.onNamesChanged();
  }

  get pendingRemovals(): number {
    return this.#removals.size;
  }

  /** Asynchronously deletes the files whose delay has expired. Rejects with StorageError. */
  async removeDue(nowMs: number): Promise<void> {
    // Sync pending renames before removing files. Until the renames are durable, recovery needs the `.deleted` file to
    // distinguish a deleted segment from a lost one.
    const due = [...this.#removals].filter(([, dueMs]) => dueMs <= nowMs).map(([path]) => path);
    if (this.#hasNewNames && due.length > 0) await this.fs.syncDirectory(this.#path);
    for (const path of due) {
      // Skip a path that is outdated, because the directory was renamed while this loop was waiting.
      if (!this.#removals.has(path)) continue;
      try {
        await this.fs.remove(path);
      } catch (error) {
        // The file is still open elsewhere. Retry in a later round.
        if (error instanceof StorageError && error.kind === 'held') continue;
        this.#removals.delete(path);
        throw error;
      }
      this.#removals.delete(path);
    }
  }
}

function listingOf(names: readonly string[]): string {
  return names
    .filter((name) => !derivedSuffixes.some((suffix) => name.endsWith(suffix)))
    .sort()
    .join('/');
}
