/**
 * Platform-specific file handling for Windows and macOS.
 *
 * Windows cannot replace an open file, or rename a directory that contains one. Virus scanners and indexers often open newly
 * written files briefly, so denied operations are retried.
 */
import { closeSync, constants, lstatSync, openSync, readdirSync, rmdirSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * How long a synchronous retry may block the process. Scanners need only milliseconds, and on other platforms a denial is
 * permanent.
 */
const maxBlockedMs = process.platform === 'win32' ? 1_000 : 0;
/** The retry backoff starts at 1 ms and doubles up to this limit. */
const maxBackoffMs = 100;
/** A file that stays open this long is not being held by a scanner, so `onHeld` is called. */
const heldAfterMs = 3_000;

/** Node's error codes for ERROR_ACCESS_DENIED and ERROR_SHARING_VIOLATION on Windows, and for a held lock on macOS. */
const accessDeniedCodes: ReadonlySet<unknown> = new Set(['EPERM', 'EACCES', 'EBUSY', 'EAGAIN']);

/** Whether the error means that the file is in use or that permission is denied. Windows does not distinguish the two. */
export function isAccessDenied(error: unknown): boolean {
  return error instanceof Error && 'code' in error && accessDeniedCodes.has(error.code);
}

/** Synchronously retries an operation that is denied, for up to `maxMs`, and then rethrows the error. */
export function retryIfDenied<T>(operation: () => T, maxMs: number = maxBlockedMs): T {
  for (let backoffMs = 1, waitedMs = 0; ; waitedMs += backoffMs, backoffMs = Math.min(2 * backoffMs, maxBackoffMs)) {
    try {
      return operation();
    } catch (error) {
      if (!isAccessDenied(error) || waitedMs >= maxMs) throw error;
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, backoffMs);
  }
}

/** Asynchronously retries an operation that is denied, with no time limit. */
export async function retryUntilAllowed<T>(operation: () => T, onHeld: () => void = () => undefined): Promise<T> {
  let hasNotified = false;
  for (let backoffMs = 1, waitedMs = 0; ; waitedMs += backoffMs, backoffMs = Math.min(2 * backoffMs, maxBackoffMs)) {
    try {
      return operation();
    } catch (error) {
      if (!isAccessDenied(error)) throw error;
    }
    if (!hasNotified && waitedMs >= heldAfterMs) {
      hasNotified = true;
      onHeld();
    }
    await sleep(backoffMs, undefined, { ref: false });
  }
}

// Exclusive file locks ------------------------------------------------------------------------------------------

/** libuv's UV_FS_O_EXLOCK and UV_FS_O_TEMPORARY: open the file exclusively, and delete it on close. */
const heldByWindows = 0x1000_0000 | 0x0040;
/** O_EXLOCK and O_NONBLOCK: take an exclusive lock, and fail instead of waiting for it. */
const heldByMacOs = 0x0020 | 0x0004;

export interface HeldFile {
  readonly descriptor: number;
  release(): void;
}

/**
 * Creates a file if necessary and takes an OS-level lock on it. The OS releases the lock when this process, and any that
 * inherit the descriptor, have exited. Returns `taken` if another process still holds the lock after the timeout, or null if
 * the platform has no such locks, as on Linux.
 */
export function holdFile(path: string, timeoutMs = 0): HeldFile | 'taken' | null {
  const { platform } = process;
  if (platform !== 'win32' && platform !== 'darwin') return null;
  const flags = constants.O_RDWR | constants.O_CREAT | (platform === 'win32' ? heldByWindows : heldByMacOs);
  try {
    const descriptor = retryIfDenied(() => openSync(path, flags, 0o644), timeoutMs);
    return { descriptor, release: () => closeSync(descriptor) };
  } catch (error) {
    if (isAccessDenied(error)) return 'taken';
    // Some macOS file systems do not support locks.
    if (platform === 'darwin') return null;
    throw error;
  }
}

// These use only `unlink` and `rmdir`, whose error codes on Windows the retries above rely on.

/** Removes a file. Succeeds if it does not exist. */
export function removeFile(path: string): void {
  try {
    unlinkSync(path);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
  }
}

/** Removes a file or a directory tree without following symbolic links. Succeeds if the path does not exist. */
export function removeTree(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return removeFile(path);
  for (const name of readdirSync(path)) removeTree(join(path, name));
  rmdirSync(path);
}
