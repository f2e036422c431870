/**
 * Limits how many of libuv's threads the directory stores of this process may occupy.
 *
 * The pool has four threads by default, and partition logs need them for fsync. A slow or hung store, such as an unreachable
 * NFS mount, must not delay producers.
 */
import { errorMessageOf } from '@jackdaw/base';
import { StoreError } from '../object-store.ts';
import type { StoreCall } from '../store-calls.ts';

const maxConcurrentFileCalls = 2;

let running = 0;
/** The callbacks that start the waiting operations, in order of arrival. */
const waiting = new Set<() => void>();

/**
 * Runs one file system operation when a thread is free. It is skipped if the store call has been aborted by then. A failure
 * becomes a StoreError whose cause is the system's error.
 */
export async function fileCall<Result>(call: StoreCall, operation: () => Promise<Result>): Promise<Result> {
  await acquire(call.signal);
  try {
    return await operation();
  } catch (cause) {
    const code = (cause as NodeJS.ErrnoException).code ?? '';
    const isDenied = ['EACCES', 'EPERM', 'EROFS'].includes(code);
    const kind = isDenied ? 'denied' : ['ENAMETOOLONG', 'ENOTDIR', 'EISDIR', 'EEXIST'].includes(code) ? 'invalid' : 'unavailable';
    throw new StoreError(kind, `${call.name} failed: ${errorMessageOf(cause)}`, { cause });
  } finally {
    call.onProgress();
    release();
  }
}

/** Like `fileCall`, but resolves with null if the operation fails with one of these error codes. */
export async function tryFileCall<Result>(
  call: StoreCall,
  codes: readonly string[],
  operation: () => Promise<Result>,
): Promise<Result | null> {
  return await fileCall(call, () =>
    operation().catch((error: NodeJS.ErrnoException) => {
      if (codes.includes(error.code ?? '')) return null;
      throw error;
    }),
  );
}

/** The error codes for a path that does not exist. */
export const missing: readonly string[] = ['ENOENT', 'ENOTDIR'];

/**
 * Returns a copy of a store call that cannot be aborted. It is used to close and remove files after the original call has ended
 * or been aborted.
 */
export function cleanupOf({ name, onProgress }: StoreCall): StoreCall {
  return { name, onProgress, signal: new AbortController().signal };
}

async function acquire(signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  if (running < maxConcurrentFileCalls) {
    running++;
    return;
  }
  await new Promise<void>((resolve, reject) => {
    const onAbort = (): void => {
      waiting.delete(start);
      reject(signal.reason as StoreError);
    };
    const start = (): void => {
      signal.removeEventListener('abort', onAbort);
      resolve();
    };
    signal.addEventListener('abort', onAbort);
    waiting.add(start);
  });
}

function release(): void {
  const [next] = waiting;
  if (next === undefined) {
    running--;
    return;
  }
  waiting.delete(next);
  next();
}
