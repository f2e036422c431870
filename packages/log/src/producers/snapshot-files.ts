/**
 * Manages a log's producer snapshot files, and tracks which of them are durable.
 *
 * Snapshots are written without a sync, because they can be rebuilt while the log has the records (B5). Before records are
 * deleted, the snapshot that covers them must be made durable (C1).
 */

import { type Offset, sometimes } from '@jackdaw/base';
import { join } from 'node:path';
import { syncOrFail, syncOrFailNow } from '../disk/final-sync.ts';
import { readSmallRange, writeFully } from '../disk/fs.ts';
import { rewriteFile } from '../files/rewrite-file.ts';
import { offsetOfFileName, segmentFileName, snapshotSuffix } from '../files/file-names.ts';
import type { PartitionDirectory } from '../files/partition-directory.ts';
import { readProducerSnapshot, writeProducerSnapshot } from './producer-snapshot.ts';
import type { ProducerTable } from './producer-table.ts';

export class SnapshotFiles {
  readonly #directory: PartitionDirectory;
  /** The snapshot offsets, in ascending order. */
  #offsets: Offset[] = [];
  /** The offsets of non-empty snapshots that have been written but not synced. */
  readonly #unsynced = new Set<Offset>();
  /** The offsets of snapshots that this process has synced. Files from an earlier run are not assumed to be durable. */
  readonly #durable = new Set<Offset>();
  #deletions = 0;

  constructor(directory: PartitionDirectory) {
    this.#directory = directory;
  }

  /** Offsets at which there is a snapshot, ascending. */
  get offsets(): readonly Offset[] {
    return this.#offsets;
  }

  /** Initializes the snapshot list from the file names in the log's directory. */
  find(fileNames: readonly string[]): void {
    const offsets = fileNames.map((name) => offsetOfFileName(name, snapshotSuffix)).filter((offset) => offset !== null);
    this.#offsets = offsets.sort((a, b) => a - b);
  }

  /** Loads a snapshot into an empty table. Returns false if the file is corrupt or missing. */
  read(offset: Offset, producers: ProducerTable): boolean {
    const { fs } = this.#directory;
    const path = this.#pathOf(offset);
    if (fs.stat(path) === null) return false;
    const file = fs.open(path, 'read');
    try {
      const read = (position: number, sizeBytes: number): Uint8Array => readSmallRange(fs, file, position, sizeBytes);
      return readProducerSnapshot({ sizeBytes: fs.size(file), read }, producers);
    } finally {
      fs.close(file);
    }
  }

  /** Writes a snapshot without syncing. On failure, removes the file and throws StorageError. */
  write(offset: Offset, producers: ProducerTable): void {
    const { fs } = this.#directory;
    const path = this.#pathOf(offset);
    const file = fs.open(path, 'write');
    try {
      fs.truncate(file, 0);
      writeProducerSnapshot(producers, (bytes, position) => writeFully(fs, file, [bytes], position));
    } catch (error) {
      // An untracked partial file would never be deleted by retention.
      fs.unlink(path);
      throw error;
    } finally {
      fs.close(file);
    }
    if (producers.size > 0) {
      sometimes('log: producer snapshot written');
      this.#unsynced.add(offset);
    }
    this.#offsets.push(offset);
    this.#offsets.sort((a, b) => a - b);
  }

  delete(matches: (offset: Offset) => boolean): void {
    const { fs } = this.#directory;
    this.#offsets = this.#offsets.filter((offset) => {
      if (!matches(offset)) return true;
      this.#deletions++;
      this.#durable.delete(offset);
      fs.unlink(this.#pathOf(offset));
      return false;
    });
  }

  // Durability --------------------------------------------------------------------------------------------------

  isDurable(offset: Offset): boolean {
    return this.#durable.has(offset);
  }

  get hasUnsynced(): boolean {
    return this.#unsynced.size > 0;
  }

  /**
   * Writes the first snapshot at or above the recovery point again, because its sync may have failed in the previous run (B9).
   * Call this after recovery, which has deleted or recreated the later ones. Rejects with StorageError.
   */
  async rewriteInherited(recoveryPoint: Offset): Promise<void> {
    const offset = this.#offsets.find((one) => one >= recoveryPoint);
    if (offset === undefined || this.#unsynced.has(offset)) return;
    await rewriteFile(this.#directory.fs, this.#pathOf(offset), 0);
    this.#unsynced.add(offset);
  }

  /**
   * Syncs the new snapshots as part of a group commit. Once the recovery point has passed a segment roll, recovery no longer
   * recreates the snapshot there (C1). Rejects with StorageError.
   */
  async syncNew(): Promise<void> {
    for (const offset of this.#unsynced) {
      this.#unsynced.delete(offset);
      await this.sync(offset);
    }
  }

  /** Syncs the snapshot at `offset` and its directory entry, if it still exists. Rejects with StorageError. */
  async sync(offset: Offset): Promise<void> {
    const { fs } = this.#directory;
    const deletions = this.#deletions;
    const path = this.#pathOf(offset);
    if (fs.stat(path) === null) return;
    const file = fs.open(path, 'write');
    try {
      await syncOrFail(fs, file, path);
    } finally {
      fs.close(file);
    }
    await fs.syncDirectory(this.#directory.path);
    // The snapshot may have been deleted and rewritten during the sync.
    if (deletions === this.#deletions) this.#durable.add(offset);
  }

  /** Synchronously syncs a snapshot's content. The caller must sync the directory. Throws StorageError. */
  syncNow(offset: Offset): void {
    const { fs } = this.#directory;
    const file = fs.open(this.#pathOf(offset), 'write');
    try {
      syncOrFailNow(fs, file, this.#pathOf(offset));
    } finally {
      fs.close(file);
    }
  }

  #pathOf(offset: Offset): string {
    return join(this.#directory.path, segmentFileName(offset, snapshotSuffix));
  }
}
