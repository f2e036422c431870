/**
 * Reserves the last free space on a disk for metadata, checkpoints and deletion (B10).
 *
 * While free space is below the reserve, produce requests fail with a disk-full error. They succeed again as soon as space is
 * freed, without a restart. Internal topics, which hold group offsets, may use half of the reserve. So may compaction, which
 * frees more than it uses. Free space is queried once per few MiB appended.
 */

import { StorageError, type DiskSpace, type Fs } from '../disk/fs.ts';

/** The reserve never exceeds this fraction of the disk. */
const maxShareOfDisk = 0.05;
/** The most that may be appended between two free-space checks, since other processes also write to the disk. */
const maxCreditBytes = 16 << 20;

export class SpaceGuard {
  readonly #fs: Fs;
  readonly #path: string;
  readonly #minFreeBytes: () => number;
  /** The number of bytes that may be appended before the next free-space check. */
  #creditBytes = 0;
  /** The number of log writes that have failed for lack of space. */
  rejectedWrites = 0;

  constructor(options: { fs: Fs; path: string; minFreeBytes: () => number }) {
    this.#fs = options.fs;
    this.#path = options.path;
    this.#minFreeBytes = options.minFreeBytes;
  }

  /** Throws a `noSpace` StorageError if appending `bytes` would use reserved space. */
  expectRoom(bytes: number, isInternal: boolean): void {
    if (this.#creditBytes >= bytes) {
      this.#creditBytes -= bytes;
      return;
    }
    this.#creditBytes = 0;
    const minFreeBytes = this.#minFreeBytes();
    if (minFreeBytes <= 0) return;
    const space = this.#fs.space(this.#path);
    const floorBytes = floorOf(space, minFreeBytes) * (isInternal ? 0.5 : 1);
    const roomBytes = space.freeBytes - floorBytes - bytes;
    if (roomBytes < 0) {
      const message = `${this.#path} has only ${space.freeBytes} bytes free, and ${Math.ceil(floorBytes)} bytes are reserved`;
      throw new StorageError('noSpace', this.#path, message);
    }
    if (!isInternal) this.#creditBytes = Math.min(maxCreditBytes, roomBytes / 4);
  }

  /** Queries the disk. `freeBytes` excludes the reserve, and is negative once the reserve is in use. Throws StorageError. */
  usableSpace(): DiskSpace {
    const space = this.#fs.space(this.#path);
    return { ...space, freeBytes: space.freeBytes - floorOf(space, this.#minFreeBytes()) };
  }

  /** Called when the disk turns out to be full. Forces a new free-space check, so that freed space goes to metadata first. */
  onFull(): void {
    this.rejectedWrites++;
    this.#creditBytes = 0;
  }
}

function floorOf(space: DiskSpace, minFreeBytes: number): number {
  return Math.min(minFreeBytes, space.totalBytes * maxShareOfDisk);
}
