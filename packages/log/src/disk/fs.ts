/**
 * The file system abstraction through which this package does all its I/O.
 *
 * Two implementations pass the same conformance suite: `NodeFs` for real disks, and `MemoryFs`, which simulates power loss,
 * full disks and failed syncs. Synchronous calls normally touch only the page cache. Calls that may wait for the disk, such as
 * large reads and syncs, return a Promise. Failures are reported as `StorageError`.
 */
import { dirname } from 'node:path';

/** An opaque handle to an open file, valid only for the `Fs` that returned it. */
export type FileHandle = number & { readonly __file?: 'FileHandle' };

/**
 * `read` opens an existing file read-only. `write` creates the file if needed. `exclusive` creates it and fails if it exists.
 * `direct` is like `read`, but `Fs.read` then bypasses the page cache where the platform allows it.
 */
export type OpenMode = 'read' | 'direct' | 'write' | 'exclusive';

export interface FileStat {
  sizeBytes: number;
  /** The wall-clock time of the last content change. */
  modifiedMs: number;
  isDirectory: boolean;
  /** Identifies the file on this machine for as long as it is open. Absent in a simulated file system. */
  fileId?: string;
}

/** The capacity and free space of a file system. */
export interface DiskSpace {
  /** The space available to an unprivileged process, including what is only preallocated for this process's files. */
  freeBytes: number;
  totalBytes: number;
}

export interface Fs {
  open(path: string, mode: OpenMode): FileHandle;
  close(file: FileHandle): void;
  size(file: FileHandle): number;
  /**
   * Writes `buffers` consecutively at `position`, without syncing. Returns the number of bytes written, which may be fewer than
   * requested (B12). Use `writeFully` to retry short writes.
   */
  write(file: FileHandle, buffers: readonly Uint8Array[], position: number): number;
  /** Synchronously reads up to `target.length` bytes, or fewer at end of file or if interrupted. Use only for small reads. */
  readSmall(file: FileHandle, target: Uint8Array, position: number): number;
  /** Like `readSmall`, but does not block the event loop. */
  read(file: FileHandle, target: Uint8Array, position: number): Promise<number>;
  /** Allocates the buffer for reading a large batch, and may wait for memory. If absent, the buffer is allocated at once. */
  readonly allocate?: (sizeBytes: number) => Promise<Uint8Array>;
  truncate(file: FileHandle, sizeBytes: number): void;
  /**
   * Makes a file's content and size durable, but not its directory entry (see `syncDirectory`). The file must be open for
   * writing, as Windows requires.
   */
  dataSync(file: FileHandle): Promise<void>;
  /** Like `dataSync`, but blocks the event loop. Use only where the sync must complete before the next operation (B7). */
  dataSyncNow(file: FileHandle): void;
  /**
   * Makes creations, renames and removals inside `path` durable (B8). The directory is opened at once, so it may be renamed
   * before the sync ends. The sync occupies no thread until `turn` has resolved.
   */
  syncDirectory(path: string, turn?: Promise<void>): Promise<void>;
  syncDirectoryNow(path: string): void;

  /** Returns null if `path` does not exist. */
  stat(path: string): FileStat | null;
  space(path: string): DiskSpace;
  /** Returns the names of a directory's entries, in no particular order. */
  list(path: string): string[];
  /** Creates a directory and any missing parents. Succeeds if it already exists. */
  makeDirectory(path: string): void;
  /** Renames a file, atomically replacing `to`. On Windows and in `MemoryFs`, this fails if `to` is open. */
  rename(from: string, to: string): void;
  /**
   * Renames a directory. On platforms where open files prevent that, waits until they are closed. Calls `onHeld` if the wait is
   * long, which suggests that another program has a file open.
   */
  moveDirectory(from: string, to: string, onHeld?: () => void): Promise<void>;
  /** Creates a hard link. Fails if `to` exists. */
  link(from: string, to: string): void;
  /** Removes a file. Succeeds if it does not exist. */
  unlink(path: string): void;
  /** Like `unlink`, but does not block the event loop. Deleting a large file can be slow. */
  remove(path: string): Promise<void>;
  /** Removes an empty directory. Succeeds if it does not exist. */
  removeDirectory(path: string): void;
}

/** What a failed disk operation means for the log directory. */
export type StorageErrorKind =
  /** No space or quota left. Recoverable without a restart once space is free (B10). */
  | 'noSpace'
  /** The process or the system has too many open files. The disk is healthy, and the error is transient. */
  | 'noDescriptors'
  /** The device failed. The log directory goes offline and the operation is never retried (B9). */
  | 'io'
  /** Another program has the file open, which blocks the operation on Windows. The error is transient. */
  | 'held'
  /** The file or directory does not exist. */
  | 'notFound'
  /** The file or directory already exists. */
  | 'exists'
  /** The directory was taken offline by an earlier failure. */
  | 'offline'
  /** The content on disk is invalid, for example an unreadable metadata file or another cluster's directory. */
  | 'corrupt';

/** A failed disk operation; `cause` is the platform's error. */
export class StorageError extends Error {
  override readonly name = 'StorageError';
  readonly kind: StorageErrorKind;
  readonly path: string;

  constructor(kind: StorageErrorKind, path: string, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.kind = kind;
    this.path = path;
  }
}

/**
 * Whether the error is transient (disk full, file in use, or too many open files), so that a write that only speeds up recovery
 * can be postponed.
 */
export function isTransientError(error: unknown): boolean {
  return error instanceof StorageError && (error.kind === 'noSpace' || error.kind === 'held' || error.kind === 'noDescriptors');
}

/** Writes all of `buffers` at `position`, retrying short writes. Returns the number of bytes written. */
export function writeFully(fs: Fs, file: FileHandle, buffers: readonly Uint8Array[], position: number): number {
  let totalBytes = 0;
  for (const buffer of buffers) totalBytes += buffer.length;
  let writtenBytes = fs.write(file, buffers, position);
  while (writtenBytes < totalBytes) {
    const rest = dropBytes(buffers, writtenBytes);
    const moreBytes = fs.write(file, rest, position + writtenBytes);
    if (moreBytes === 0) throw new StorageError('io', '', 'a write made no progress');
    writtenBytes += moreBytes;
  }
  return totalBytes;
}

/** The part of `buffers` after their first `count` bytes, without copying. */
function dropBytes(buffers: readonly Uint8Array[], count: number): Uint8Array[] {
  const rest: Uint8Array[] = [];
  let toDrop = count;
  for (const buffer of buffers) {
    if (toDrop >= buffer.length) toDrop -= buffer.length;
    else {
      rest.push(toDrop === 0 ? buffer : buffer.subarray(toDrop));
      toDrop = 0;
    }
  }
  return rest;
}

/** Reads exactly `target.length` bytes off the event loop unless the file ends first; returns the bytes read. */
export async function readFully(fs: Fs, file: FileHandle, target: Uint8Array, position: number): Promise<number> {
  let total = 0;
  while (total < target.length) {
    const count = await fs.read(file, total === 0 ? target : target.subarray(total), position + total);
    if (count === 0) break;
    total += count;
  }
  return total;
}

/**
 * Creates a directory and any missing parents, and syncs each new entry (B8). Otherwise a crash could lose the directory along
 * with everything written inside it.
 */
export function makeDirectoryDurable(fs: Fs, path: string): void {
  if (fs.stat(path) !== null) return;
  const parent = dirname(path);
  if (parent !== path) makeDirectoryDurable(fs, parent);
  fs.makeDirectory(path);
  fs.syncDirectoryNow(parent);
}

/** Reads a whole small file. Returns null if it does not exist. */
export function readSmallFile(fs: Fs, path: string): Uint8Array | null {
  if (fs.stat(path) === null) return null;
  const file = fs.open(path, 'read');
  try {
    return readSmallRange(fs, file, 0, fs.size(file));
  } finally {
    fs.close(file);
  }
}

/** Synchronously reads `sizeBytes` at `position`, or fewer if the file ends first. */
export function readSmallRange(fs: Fs, file: FileHandle, position: number, sizeBytes: number): Uint8Array {
  const bytes = new Uint8Array(sizeBytes);
  let total = 0;
  while (total < sizeBytes) {
    const count = fs.readSmall(file, bytes.subarray(total), position + total);
    if (count === 0) break;
    total += count;
  }
  return bytes.subarray(0, total);
}
