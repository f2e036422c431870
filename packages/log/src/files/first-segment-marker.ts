/**
 * Records the base offset of a log's first segment in the name of an empty file, so that recovery can tell a lost first segment
 * from one that retention deleted.
 *
 * The log start offset checkpoint cannot serve this purpose: it is written after a deletion, and cannot be written on a full
 * disk. The marker is renamed before the segments are deleted, in the same directory, and needs no sync: until the directory has
 * been synced, the deleted segments are still there as `.deleted` files.
 *
 * A log with one segment needs no marker, because the recovery point and the high watermark reveal its loss.
 */
import type { Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { isTransientError } from '../disk/fs.ts';
import { firstSegmentPrefix, offsetOfFileName, segmentFileName } from './file-names.ts';
import type { PartitionDirectory } from './partition-directory.ts';

export class FirstSegmentMarker {
  readonly #directory: PartitionDirectory;
  #baseOffset: Offset | null = null;

  constructor(directory: PartitionDirectory) {
    this.#directory = directory;
  }

  /** Null if there is no marker. */
  get baseOffset(): Offset | null {
    return this.#baseOffset;
  }

  /** Finds the marker among the directory's files. If a crash left several, keeps the highest. Throws StorageError. */
  load(fileNames: readonly string[]): void {
    const offsets = fileNames
      .filter((name) => name.startsWith(firstSegmentPrefix))
      .flatMap((name) => offsetOfFileName(name.slice(firstSegmentPrefix.length), '') ?? [])
      .sort((a, b) => a - b);
    this.#baseOffset = offsets.pop() ?? null;
    for (const offset of offsets) this.#directory.fs.unlink(this.#pathOf(offset));
    if (offsets.length > 0) this.#directory.syncNow();
  }

  /** Moves the marker to `baseOffset`, or removes it. Throws StorageError. */
  set(baseOffset: Offset | null): void {
    if (baseOffset === this.#baseOffset) return;
    const { fs } = this.#directory;
    if (this.#baseOffset !== null) fs.unlink(this.#pathOf(this.#baseOffset));
    this.#baseOffset = null;
    if (baseOffset === null) return;
    try {
      fs.close(fs.open(this.#pathOf(baseOffset), 'write'));
      this.#baseOffset = baseOffset;
    } catch (error) {
      // Ignore a transient error such as a full disk, which must not stop retention. The next roll or deletion creates the
      // marker.
      if (!isTransientError(error)) throw error;
    }
  }

  #pathOf(baseOffset: Offset): string {
    return join(this.#directory.path, firstSegmentPrefix + segmentFileName(baseOffset, ''));
  }
}
