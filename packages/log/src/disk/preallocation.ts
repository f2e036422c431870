/**
 * Counts the space that a file system has preallocated for this process's growing files as free (B10).
 *
 * XFS allocates up to a growing file's own size beyond its end. `statfs` counts that space as used, although XFS takes it back as
 * soon as a write needs it. A broker that trusted `statfs` would reject that very write, and call a half-empty volume full.
 *
 * `stat` shows a file's extra blocks, but not whether the file system would give them back. Elsewhere, a file can have more
 * blocks than bytes for good, because of parity, extra copies or large clusters. Counting those would use up the reserve for
 * metadata, so only XFS is scanned.
 */
import { statfsSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { diskSpaceOf, type FileSystemStats } from './disk-space.ts';
import type { DiskSpace, FileHandle } from './fs.ts';

/** The system calls, which tests replace. */
export interface SpaceQueries {
  statfs(path: string): FileSystemStats & { readonly type: number };
  /** Returns undefined if the file does not exist. `blocks` counts units of 512 bytes. */
  stat(path: string): { readonly dev: number; readonly size: number; readonly blocks: number } | undefined;
  monotonicMs(): number;
}

/** A file system that preallocates, and the result of its last scan. */
interface Volume {
  readonly device: number;
  /** The files that may have preallocated space, which can outlast their closing. */
  readonly candidates: Set<string>;
  preallocatedBytes: number;
  /** The free space at the last scan, including `preallocatedBytes`, less what this process has written since. */
  maxFreeBytes: number;
  nextScanMs: number;
}

interface OpenFile {
  readonly path: string;
  /** Undefined until the first write, and null if the file is in no directory that is known to preallocate. */
  volume: Volume | null | undefined;
}

/** The type by which `statfs` identifies XFS. */
export const xfsType = 0x5846_5342;
/** A smaller file gets no preallocation. A file may also need this much for rounding to whole blocks. */
const minFileBytes = 64 << 10;
/** The most that a file's extent map takes, as a share of its size. */
const extentMapShare = 1 / 256;
/** Limits a scan to about 10 ms. The preallocation of further files counts as used. */
const maxScannedFiles = 2_000;
/** A scan's result is reused for this many times its duration, so that scans take at most 1 % of the event loop's time. */
const reuseFactor = 100;
const maxReuseMs = 1_000;

const systemQueries: SpaceQueries = {
  statfs: (path) => statfsSync(path),
  stat: (path) => statSync(path, { throwIfNoEntry: false }),
  monotonicMs: () => performance.now(),
};

export class Preallocation {
  readonly #queries: SpaceQueries;
  readonly #openFiles = new Map<FileHandle, OpenFile>();
  /** The volumes of the directories whose space has been queried. A scan thus never touches another disk, which may hang. */
  readonly #volumeOfDirectory = new Map<string, Volume>();

  constructor(queries = systemQueries) {
    this.#queries = queries;
  }

  onOpen(file: FileHandle, path: string): void {
    this.#openFiles.set(file, { path, volume: undefined });
  }

  onClose(file: FileHandle): void {
    this.#openFiles.delete(file);
  }

  onWrite(file: FileHandle, position: number, sizeBytes: number): void {
    const open = this.#volumeOfDirectory.size === 0 ? undefined : this.#openFiles.get(file);
    if (open === undefined) return;
    if (open.volume === undefined) open.volume = this.#volumeOfFile(open.path);
    const { volume } = open;
    if (volume === null) return;
    volume.maxFreeBytes -= sizeBytes;
    if (position + sizeBytes >= minFileBytes && volume.candidates.size < maxScannedFiles) volume.candidates.add(open.path);
  }

  /** Returns the size and the free space of the file system that holds `directory`. Throws the system's error. */
  space(directory: string): DiskSpace {
    const stats = this.#queries.statfs(directory);
    const { freeBytes, totalBytes } = diskSpaceOf(stats);
    if (stats.type !== xfsType) return { freeBytes, totalBytes };
    const volume = this.#volumeOfDirectory.get(directory) ?? this.#addDirectory(directory);
    if (this.#queries.monotonicMs() >= volume.nextScanMs) this.#scan(volume, freeBytes);
    // XFS may have taken the space back since the scan, in which case `freeBytes` already includes it.
    return { freeBytes: Math.max(freeBytes, Math.min(freeBytes + volume.preallocatedBytes, volume.maxFreeBytes)), totalBytes };
  }

  #volumeOfFile(path: string): Volume | null {
    for (const [directory, volume] of this.#volumeOfDirectory) if (path.startsWith(join(directory, sep))) return volume;
    return null;
  }

  #addDirectory(directory: string): Volume {
    const device = this.#queries.stat(directory)?.dev ?? -1;
    const known = [...this.#volumeOfDirectory.values()].find((volume) => volume.device === device);
    const volume = known ?? { device, candidates: new Set(), preallocatedBytes: 0, maxFreeBytes: 0, nextScanMs: 0 };
    this.#volumeOfDirectory.set(directory, volume);
    for (const open of this.#openFiles.values()) open.volume = undefined;
    return volume;
  }

  /** `freeBytes` must have been queried before the scan, so that space which XFS takes back meanwhile is not counted twice. */
  #scan(volume: Volume, freeBytes: number): void {
    const startMs = this.#queries.monotonicMs();
    let preallocatedBytes = 0;
    for (const path of volume.candidates) {
      const file = this.#queries.stat(path);
      // A partition's directory may be a symbolic link to another disk.
      const extraBytes = file?.dev === volume.device ? file.blocks * 512 - neededBytes(file.size) : 0;
      if (extraBytes > 0) preallocatedBytes += extraBytes;
      else volume.candidates.delete(path);
    }
    const endMs = this.#queries.monotonicMs();
    volume.preallocatedBytes = preallocatedBytes;
    volume.maxFreeBytes = freeBytes + preallocatedBytes;
    volume.nextScanMs = endMs + Math.min(maxReuseMs, reuseFactor * (endMs - startMs));
  }
}

/** The most that a file of this size occupies without preallocation. */
function neededBytes(sizeBytes: number): number {
  return Math.ceil(sizeBytes * (1 + extentMapShare)) + minFileBytes;
}
