/**
 * The `.lock` file, which restricts a log directory to one process at a time.
 *
 * The file identifies its holder by process id, start time and boot id. A lock left by a killed process is therefore recognized
 * as stale even if the id has been reused, and never needs manual removal. It does not protect against processes that cannot
 * see each other, such as containers that share a volume.
 *
 * Windows and macOS do not expose process start times but provide OS file locks. There the process also locks a second file,
 * and the content of `.lock` matters only if its writer did not hold that OS lock.
 */

import { utf8Decode, utf8Encode, sometimes } from '@jackdaw/base';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { heldLockFile, lockFile } from '../files/file-names.ts';
import { readSmallFile, StorageError, writeFully, type Fs } from '../disk/fs.ts';
import { holdFile, type HeldFile } from '../system-files.ts';

/** Identifies a process in a lock file. */
export interface ProcessIdentity {
  processId: number;
  /** The process start time in platform-specific units, or empty if unknown. */
  startTime: string;
  /** An id that changes at each boot, or empty if unknown. */
  bootId: string;
}

export interface Processes {
  readonly self: ProcessIdentity;
  /** Whether this exact process is still running, as opposed to another one with the same id. */
  isAlive(identity: ProcessIdentity): boolean;
  /** Takes an OS-level lock on a file, on platforms that support it. */
  readonly hold?: (path: string) => HeldFile | 'taken' | null;
}

export interface DirectoryLock {
  release(): void;
}

interface Holder extends ProcessIdentity {
  /** True if the process also holds the OS-level lock. */
  readonly isHolding?: boolean;
}

/** Acquires the lock, or throws an `exists` StorageError that names the holder. `token` must be unique per lock. */
export function lockDirectory(fs: Fs, directory: string, options: { processes: Processes; token: string }): DirectoryLock {
  const held = options.processes.hold?.(join(directory, heldLockFile)) ?? null;
  if (held === 'taken') throw inUse(directory, parseHolder(readText(fs, join(directory, lockFile)) ?? ''));
  try {
    const lock = takeLockFile(fs, directory, { ...options, isHolding: held !== null });
    const release = (): void => {
      try {
        lock.release();
      } finally {
        held?.release();
      }
    };
    return { release };
  } catch (error) {
    held?.release();
    throw error;
  }
}

/** Whether the directory's lock file names a process that is still running. Throws StorageError. */
export function isLockedByRunningProcess(fs: Fs, directory: string, processes: Processes): boolean {
  const holder = parseHolder(readText(fs, join(directory, lockFile)) ?? '');
  return holder !== null && processes.isAlive(holder);
}

function takeLockFile(
  fs: Fs,
  directory: string,
  { processes, token, isHolding }: { processes: Processes; token: string; isHolding: boolean },
): DirectoryLock {
  const path = join(directory, lockFile);
  const content = JSON.stringify({ ...processes.self, token, ...(isHolding ? { isHolding } : {}) });
  // The first attempt may only remove a stale lock, so try twice.
  for (let attempt = 0; attempt < 2; attempt++) {
    if (createExclusively(fs, path, content)) return { release: () => releaseIfOurs(fs, path, content) };
    const held = readText(fs, path);
    const holder = held === null ? null : parseHolder(held);
    // If both this process and the recorded holder use the exclusive OS lock, the holder must have exited, because this process
    // has that lock now.
    const isGone = holder === null || (isHolding && holder.isHolding === true);
    if (!isGone && processes.isAlive(holder)) throw inUse(directory, holder);
    sometimes('log: lock of a dead process taken over');
    if (held !== null) removeStale(fs, path, { held, token });
  }
  throw new StorageError('exists', path, `another process is starting on log directory ${directory}`);
}

function inUse(directory: string, holder: ProcessIdentity | null): StorageError {
  const holderName = holder === null ? 'another process' : `process ${holder.processId}`;
  const message = `log directory ${directory} is in use by ${holderName}; stop it first or use another directory`;
  return new StorageError('exists', join(directory, lockFile), message);
}

function createExclusively(fs: Fs, path: string, content: string): boolean {
  try {
    const file = fs.open(path, 'exclusive');
    try {
      writeFully(fs, file, [utf8Encode(content)], 0);
    } finally {
      fs.close(file);
    }
    return true;
  } catch (error) {
    if (error instanceof StorageError && error.kind === 'exists') return false;
    throw error;
  }
}

/** Removes a stale lock file by renaming it. Restores the file if another process had just acquired the lock. */
function removeStale(fs: Fs, path: string, stale: { held: string; token: string }): void {
  const aside = `${path}.${stale.token}`;
  try {
    fs.rename(path, aside);
    if (readText(fs, aside) !== stale.held) fs.link(aside, path);
  } catch (error) {
    // These errors mean that another process won the race for the lock. The next attempt finds that process's lock file.
    if (!(error instanceof StorageError) || (error.kind !== 'notFound' && error.kind !== 'exists')) throw error;
  } finally {
    fs.unlink(aside);
  }
}

function releaseIfOurs(fs: Fs, path: string, content: string): void {
  if (readText(fs, path) === content) fs.unlink(path);
}

function readText(fs: Fs, path: string): string | null {
  const bytes = readSmallFile(fs, path);
  return bytes === null ? null : utf8Decode(bytes);
}

/** Returns null for a partly written file, which is treated as having no holder. */
function parseHolder(text: string): Holder | null {
  try {
    const value: unknown = JSON.parse(text);
    if (typeof value !== 'object' || value === null) return null;
    const { processId, startTime, bootId, isHolding } = value as Record<string, unknown>;
    if (typeof processId !== 'number' || typeof startTime !== 'string' || typeof bootId !== 'string') return null;
    return { processId, startTime, bootId, isHolding: isHolding === true };
  } catch {
    return null;
  }
}

const killedProcessMs = 1_000;

/** Inspects this machine's processes. Start times come from /proc; without /proc, only process ids are compared. */
export function systemProcesses(): Processes & { startTimeOf(processId: number): string } {
  const bootId = readProc('/proc/sys/kernel/random/boot_id');
  const self = { processId: process.pid, startTime: startTimeOf(process.pid), bootId };
  return {
    self,
    startTimeOf,
    // A killed process may take a moment to release its lock.
    hold: (path) => holdFile(path, killedProcessMs),
    isAlive(identity) {
      if (identity.bootId !== bootId || !exists(identity.processId)) return false;
      const { state, startTime } = statOf(identity.processId);
      // A zombie keeps its process id until its parent reaps it, but it can no longer write.
      return identity.startTime === startTime && !deadStates.includes(state);
    },
  };
}

function exists(processId: number): boolean {
  try {
    process.kill(processId, 0);
    return true;
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}

/** The zombie and dead states in /proc/<pid>/stat. */
const deadStates = ['Z', 'X', 'x'];

function startTimeOf(processId: number): string {
  return statOf(processId).startTime;
}

/** Reads fields 3 and 22 of /proc/<pid>/stat. The name in field 2 may contain spaces, so fields are counted from its end. */
function statOf(processId: number): { state: string; startTime: string } {
  const stat = readProc(`/proc/${processId}/stat`);
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { state: fields[0] ?? '', startTime: fields[19] ?? '' };
}

function readProc(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}
