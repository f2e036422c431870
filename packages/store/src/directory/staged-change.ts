/**
 * One write or deletion in a directory store, with a lock on its key that is safe between processes and survives SIGKILL.
 *
 * A change is prepared in `staging/TOKEN/TOKEN/`. Renaming the outer directory to `locks/HASH-OF-KEY` takes the lock, because a
 * rename cannot replace a directory that is not empty. The change then takes effect by a rename out of the inner directory (a
 * write) or into it (a deletion).
 *
 * A waiter breaks a lock that does not change hands by removing the inner directory. If its holder was only slow, the holder's
 * rename now fails. Safety therefore depends neither on timing nor on process ids, which containers do not share.
 */
import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readdir, rename, rmdir, stat, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { dataDirectoryMode } from '@jackdaw/base';
import type { StoreCall } from '../store-calls.ts';
import { cleanupOf, fileCall, missing, tryFileCall } from './file-calls.ts';

/**
 * How long a waiter lets one process hold a key's lock before breaking it. A change needs the lock for only a few system calls,
 * so such a holder has probably been killed.
 */
const staleLockMs = 3_000;
const lockPollMs = 5;
/** The age at which a staged change is assumed to belong to a killed process. */
const abandonedMs = 6 * 3_600_000;
const objectName = 'object';
/** The error codes for a directory that is not empty. */
const notEmpty = ['ENOTEMPTY', 'EEXIST'];
/**
 * The error codes with which the rename fails if another change holds the lock. Windows reports EPERM, because it cannot rename a
 * directory over another one, even an empty one.
 */
const lockIsTaken = process.platform === 'win32' ? [...notEmpty, 'EPERM'] : notEmpty;

export class StagedChange {
  readonly #workDirectory: string;
  readonly #call: StoreCall;
  readonly #token = randomUUID();
  /** The outer directory: in `staging` at first, and in `locks` once the lock is held. */
  #directory: string;

  constructor(workDirectory: string, call: StoreCall) {
    this.#workDirectory = workDirectory;
    this.#call = call;
    this.#directory = join(workDirectory, 'staging', this.#token);
  }

  /** The path of the new content, or the path to which a deleted object is moved. It changes when the lock is taken. */
  get file(): string {
    return join(this.#directory, this.#token, objectName);
  }

  /**
   * Creates this change's staging directories. Fails if the store's work directory is missing, so that nothing is written to the
   * mount point of an unmounted disk.
   */
  async begin(): Promise<void> {
    await fileCall(this.#call, () => mkdir(this.#directory, dataDirectoryMode));
    await fileCall(this.#call, () => mkdir(join(this.#directory, this.#token), dataDirectoryMode));
  }

  async lock(key: string): Promise<void> {
    const call = this.#call;
    const lock = lockPathOf(this.#workDirectory, key);
    let holder = { token: '', sinceMs: 0 };
    while ((await tryFileCall(call, lockIsTaken, () => rename(this.#directory, lock))) === null) {
      const [token = ''] = (await tryFileCall(call, missing, () => readdir(lock))) ?? [];
      if (token !== holder.token) holder = { token, sinceMs: performance.now() };
      if (token === '') await removeIfEmpty(lock, call);
      else if (performance.now() - holder.sinceMs >= staleLockMs) await removeChange(lock, token, call);
      await sleep(lockPollMs);
    }
    this.#directory = lock;
  }

  /** Whether no other process has broken the lock so far. */
  async isIntact(): Promise<boolean> {
    return (await tryFileCall(this.#call, missing, () => stat(join(this.#directory, this.#token)))) !== null;
  }

  /** Releases the lock and removes what was staged. If that fails, a later change cleans up. */
  async end(): Promise<void> {
    await removeChange(this.#directory, this.#token, cleanupOf(this.#call)).catch(() => undefined);
  }
}

/** Creates the work directory, and removes the changes that killed processes have left in it. */
export async function prepareWorkDirectory(workDirectory: string, call: StoreCall): Promise<void> {
  for (const parent of [join(workDirectory, 'staging'), join(workDirectory, 'locks')]) {
    await fileCall(call, () => mkdir(parent, { recursive: true, mode: dataDirectoryMode }));
    for (const name of await fileCall(call, () => readdir(parent))) {
      const directory = join(parent, name);
      const stats = await tryFileCall(call, missing, () => stat(directory));
      if (stats === null || Date.now() - stats.mtimeMs < abandonedMs) continue;
      const [token = name] = (await tryFileCall(call, missing, () => readdir(directory))) ?? [];
      await removeChange(directory, token, call);
    }
  }
}

export function lockPathOf(workDirectory: string, key: string): string {
  return join(workDirectory, 'locks', createHash('sha256').update(key).digest('hex').slice(0, 32));
}

/**
 * Removes the files of the staged change with this token. If another change has taken the lock directory in the meantime, that
 * change is not affected.
 */
async function removeChange(directory: string, token: string, call: StoreCall): Promise<void> {
  await tryFileCall(call, missing, () => unlink(join(directory, token, objectName)));
  await removeIfEmpty(join(directory, token), call);
  await removeIfEmpty(directory, call);
}

/** Returns whether the directory was removed. */
export async function removeIfEmpty(directory: string, call: StoreCall): Promise<boolean> {
  return (await tryFileCall(call, [...missing, ...notEmpty], () => rmdir(directory))) !== null;
}
