/**
 * Serializes changes to a development cluster's state file among concurrent `dev` commands.
 */
import { mkdirSync, rmdirSync, statSync } from 'node:fs';

/** A change takes milliseconds, so a lock of this age was left by a process that was killed. */
const staleMs = 10_000;
const retryMs = 5;

/** Runs `change` while holding the lock at `path`. It is synchronous, because it is also used when the process exits. */
export function withLock<T>(path: string, change: () => T): T {
  while (!tryLock(path)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, retryMs);
  try {
    return change();
  } finally {
    unlock(path);
  }
}

function tryLock(path: string): boolean {
  try {
    mkdirSync(path);
    return true;
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'EEXIST')) throw error;
  }
  const lockedMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
  if (Math.abs(Date.now() - lockedMs) > staleMs) unlock(path);
  return false;
}

/**
 * Removes the lock directory. It avoids `rmSync`, which on Windows silently ignores paths with non-ASCII characters in Node 24 up
 * to 24.13.
 */
function unlock(path: string): void {
  try {
    rmdirSync(path);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
  }
}
