/**
 * Serializes changes to a file among concurrent commands: a development cluster's state, or the tokens of a login.
 */
import { mkdirSync, rmdirSync, statSync, utimes } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** A holder releases or renews its lock much sooner, so one of this age was left by a process that was killed. */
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

/** Like `withLock`, for a change that waits for the network. */
export async function withAsyncLock<T>(path: string, change: () => T | Promise<T>): Promise<T> {
  // The outer lock prevents two waiters from both removing a stale lock, in which case the second could remove a new one.
  while (!withLock(`${path}.acquire`, () => tryLock(path))) await sleep(10 * retryMs);
  const renewal = setInterval(() => utimes(path, new Date(), new Date(), () => undefined), staleMs / 10);
  const release = (): void => unlock(path);
  process.once('exit', release);
  try {
    return await change();
  } finally {
    clearInterval(renewal);
    process.off('exit', release);
    release();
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

/** Removes the lock directory, if it exists. */
function unlock(path: string): void {
  try {
    rmdirSync(path);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
  }
}
