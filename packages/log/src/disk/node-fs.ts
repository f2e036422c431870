/**
 * The `Fs` implementation for real disks, based on node:fs.
 *
 * Appends are deliberately synchronous: a synchronous write to the page cache uses 3–10 times less CPU than one through the
 * thread pool. Syncs and large reads do use the thread pool, because they may block.
 *
 * Windows differs in two ways: an open file may block renames and deletions, and syncing a directory requires write access.
 */

import * as nodeFs from 'node:fs';
import { dirname } from 'node:path';
import { dataDirectoryMode, dataFileMode, errorMessageOf } from '@jackdaw/base';
import { readDirect } from './direct-read.ts';
import {
  StorageError,
  type DiskSpace,
  type FileHandle,
  type FileStat,
  type Fs,
  type OpenMode,
  type StorageErrorKind,
} from './fs.ts';
import { Preallocation } from './preallocation.ts';
import { relinkDirectory } from './relink-directory.ts';
import { retryIfDenied, retryUntilAllowed, isAccessDenied, removeFile } from '../system-files.ts';

const isWindows = process.platform === 'win32';

/** The most buffers passed to one `pwritev`. POSIX guarantees at least 16, and Linux allows 1024. */
const maxBuffersPerWrite = 512;

const openFlags: Record<OpenMode, number> = {
  read: nodeFs.constants.O_RDONLY,
  direct: nodeFs.constants.O_RDONLY,
  write: nodeFs.constants.O_RDWR | nodeFs.constants.O_CREAT,
  exclusive: nodeFs.constants.O_RDWR | nodeFs.constants.O_CREAT | nodeFs.constants.O_EXCL,
};

export class NodeFs implements Fs {
  readonly #preallocation = new Preallocation();
  readonly #directPaths = new Map<FileHandle, string>();

  open(path: string, mode: OpenMode): FileHandle {
    const file = attemptOnName(path, () => nodeFs.openSync(path, openFlags[mode], dataFileMode));
    if (mode === 'direct') this.#directPaths.set(file, path);
    else if (mode !== 'read') this.#preallocation.onOpen(file, path);
    return file;
  }

  close(file: FileHandle): void {
    this.#preallocation.onClose(file);
    this.#directPaths.delete(file);
    attempt('', () => nodeFs.closeSync(file));
  }

  size(file: FileHandle): number {
    return attempt('', () => nodeFs.fstatSync(file).size);
  }

  /** Handles errors inline instead of through the `attempt` wrapper, to avoid allocating a closure for every batch. */
  write(file: FileHandle, buffers: readonly Uint8Array[], position: number): number {
    try {
      const first = buffers[0];
      const writtenBytes =
        buffers.length === 1 && first !== undefined
          ? nodeFs.writeSync(file, first, 0, first.length, position)
          : nodeFs.writevSync(file, buffers.slice(0, maxBuffersPerWrite), position);
      this.#preallocation.onWrite(file, position, writtenBytes);
      return writtenBytes;
    } catch (error) {
      throw toStorageError('', error);
    }
  }

  readSmall(file: FileHandle, target: Uint8Array, position: number): number {
    return attempt('', () => nodeFs.readSync(file, target, 0, target.length, position));
  }

  read(file: FileHandle, target: Uint8Array, position: number): Promise<number> {
    const path = this.#directPaths.get(file);
    if (path === undefined) return readCached(file, target, position);
    return readDirect(path, target, position).then(
      (count) => count ?? readCached(file, target, position),
      (error: unknown) => {
        // ENOSPC comes from the write-back that precedes the read, so it is not transient (see `final-sync.ts`).
        throw codeOf(error) === 'ENOSPC'
          ? new StorageError('io', path, errorMessageOf(error), error)
          : toStorageError(path, error);
      },
    );
  }

  truncate(file: FileHandle, sizeBytes: number): void {
    attempt('', () => nodeFs.ftruncateSync(file, sizeBytes));
  }

  dataSync(file: FileHandle): Promise<void> {
    return new Promise((resolve, reject) => {
      nodeFs.fdatasync(file, (error) => (error === null ? resolve() : reject(toStorageError('', error))));
    });
  }

  dataSyncNow(file: FileHandle): void {
    attempt('', () => nodeFs.fdatasyncSync(file));
  }

  async syncDirectory(path: string, turn?: Promise<void>): Promise<void> {
    const directory = openDirectory(path);
    if (directory === null) return;
    try {
      if (turn !== undefined) await turn;
      await new Promise<void>((resolve, reject) => {
        nodeFs.fsync(directory, (error) => {
          if (error === null || isSyncDenied(error)) resolve();
          else reject(toStorageError(path, error));
        });
      });
    } finally {
      this.close(directory);
    }
  }

  syncDirectoryNow(path: string): void {
    const directory = openDirectory(path);
    if (directory === null) return;
    try {
      nodeFs.fsyncSync(directory);
    } catch (error) {
      if (!isSyncDenied(error)) throw toStorageError(path, error);
    } finally {
      this.close(directory);
    }
  }

  stat(path: string): FileStat | null {
    const stat = attempt(path, () => nodeFs.statSync(path, { throwIfNoEntry: false }));
    if (stat === undefined) return null;
    return { sizeBytes: stat.size, modifiedMs: stat.mtimeMs, isDirectory: stat.isDirectory(), fileId: `${stat.dev}:${stat.ino}` };
  }

  space(path: string): DiskSpace {
    return attempt(path, () => this.#preallocation.space(path));
  }

  list(path: string): string[] {
    return attempt(path, () => nodeFs.readdirSync(path));
  }

  makeDirectory(path: string): void {
    attempt(path, () => nodeFs.mkdirSync(path, { recursive: true, mode: dataDirectoryMode }));
  }

  rename(from: string, to: string): void {
    try {
      attemptOnName(from, () => nodeFs.renameSync(from, to));
    } catch (error) {
      // Within one parent directory, EXDEV cannot mean that the target is on another disk.
      const isInLowerLayer = error instanceof StorageError && codeOf(error.cause) === 'EXDEV' && dirname(from) === dirname(to);
      if (!isInLowerLayer || this.stat(from)?.isDirectory !== true) throw error;
      attempt(from, () => relinkDirectory(from, to, (path) => this.syncDirectoryNow(path)));
    }
  }

  async moveDirectory(from: string, to: string, onHeld?: () => void): Promise<void> {
    if (!isWindows) return this.rename(from, to);
    await retryUntilAllowed(() => nodeFs.renameSync(from, to), onHeld).catch((error: unknown) => {
      throw toStorageError(from, error);
    });
  }

  link(from: string, to: string): void {
    attemptOnName(from, () => nodeFs.linkSync(from, to));
  }

  unlink(path: string): void {
    if (isWindows) attemptOnName(path, () => removeFile(path));
    else attempt(path, () => removeFile(path));
  }

  remove(path: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const onRemoved = (error: NodeJS.ErrnoException | null): void => {
        if (error === null || error.code === 'ENOENT') resolve();
        else reject(isWindows ? heldOr(path, error) : toStorageError(path, error));
      };
      nodeFs.unlink(path, onRemoved);
    });
  }

  removeDirectory(path: string): void {
    if (this.stat(path) !== null) attemptOnName(dirname(path), () => nodeFs.rmdirSync(path));
  }
}

function readCached(file: FileHandle, target: Uint8Array, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    nodeFs.read(file, target, 0, target.length, position, (error, count) => {
      if (error === null) resolve(count);
      else reject(toStorageError('', error));
    });
  });
}

function attempt<T>(path: string, operation: () => T): T {
  try {
    return operation();
  } catch (error) {
    throw toStorageError(path, error);
  }
}

/** Like `attempt`, but retries on Windows, which rejects renames and deletions while another program has the file open. */
function attemptOnName<T>(path: string, operation: () => T): T {
  if (!isWindows) return attempt(path, operation);
  try {
    return retryIfDenied(operation);
  } catch (error) {
    throw heldOr(path, error);
  }
}

function heldOr(path: string, error: unknown): StorageError {
  // On Windows, a deleted file stays in its directory until it is closed.
  const isHeld = isAccessDenied(error) || codeOf(error) === 'ENOTEMPTY';
  if (!isHeld) return toStorageError(path, error);
  return new StorageError(
    'held',
    path,
    `${errorMessageOf(error)}: the file is in use by another program or is not writable`,
    error,
  );
}

/**
 * Opens a directory for syncing. Returns null if Windows denies the write access that this needs. Durability then depends on
 * the file system's journal, which preserves the order of directory changes.
 */
function openDirectory(path: string): FileHandle | null {
  if (!isWindows) return attempt(path, () => nodeFs.openSync(path, nodeFs.constants.O_RDONLY));
  try {
    return nodeFs.openSync(path, nodeFs.constants.O_RDWR);
  } catch (error) {
    if (isAccessDenied(error) || codeOf(error) === 'EISDIR') return null;
    throw toStorageError(path, error);
  }
}

function isSyncDenied(error: unknown): boolean {
  return isWindows && isAccessDenied(error);
}

const kindOfCode = new Map<string, StorageErrorKind>([
  ['ENOSPC', 'noSpace'],
  ['EDQUOT', 'noSpace'],
  ['EFBIG', 'noSpace'],
  ['EMFILE', 'noDescriptors'],
  ['ENFILE', 'noDescriptors'],
  ['ENOENT', 'notFound'],
  ['EEXIST', 'exists'],
]);

function toStorageError(path: string, cause: unknown): StorageError {
  if (cause instanceof StorageError) return cause;
  return new StorageError(kindOfCode.get(codeOf(cause)) ?? 'io', path, errorMessageOf(cause), cause);
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}
