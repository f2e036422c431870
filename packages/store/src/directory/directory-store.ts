/**
 * An object store in a directory, which several broker processes may share.
 *
 * A new object is written and synced in the hidden work directory, and then renamed into place under the key's lock
 * (staged-change.ts). Readers take no lock: an open file keeps its content even if the object is replaced.
 *
 * A caller whose write has failed may read the object back, and conclude that it is stored. So if this process has renamed an
 * object into place without syncing its directories, a read succeeds only once they have been synced.
 */
import { mkdir, open, rename, stat, utimes, type FileHandle } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { dataDirectoryMode, dataFileMode } from '@jackdaw/base';
import { pageSizeOf } from '../listing.ts';
import { checkPrecondition, checkPut, selectRange, slicesOf } from '../object-body.ts';
import { checkKey, checkPrefix } from '../object-keys.ts';
import {
  StoreError,
  type CallOptions,
  type GetOptions,
  type ListOptions,
  type ObjectBody,
  type ObjectInfo,
  type ObjectPage,
  type ObjectStore,
  type PutOptions,
} from '../object-store.ts';
import { defaultStallTimeoutMs, StoreCalls, type StoreCall } from '../store-calls.ts';
import { cleanupOf, fileCall, missing, tryFileCall } from './file-calls.ts';
import { objectInfoOf, pathOf, statObject, walkKeys } from './object-files.ts';
import { prepareWorkDirectory, removeIfEmpty, StagedChange } from './staged-change.ts';

export const workDirectoryName = '.jackdaw-store';
/** The resolutions of modification times to try, from that of current file systems to that of FAT. */
const timeStepsMs = [2, 2_000];
/** A deletion in another process may remove an empty folder just before an object is moved into it. */
const maxRenameAttempts = 10;

export class DirectoryStore implements ObjectStore {
  readonly url: string;
  readonly #root: string;
  readonly #workDirectory: string;
  readonly #calls: StoreCalls;
  /** True once the work directory is known to have existed. It is never created a second time. */
  #isPrepared = false;
  /** The objects that are in place, but whose directories have not been synced since. The value identifies the write. */
  readonly #unsynced = new Map<string, ObjectInfo>();

  /**
   * The constructor does not create the store's directory; the first write does. A store that is only read therefore needs no
   * write access.
   */
  constructor(path: string, stallTimeoutMs = defaultStallTimeoutMs) {
    this.#root = resolve(path);
    this.#workDirectory = join(this.#root, workDirectoryName);
    this.url = pathToFileURL(this.#root).href;
    this.#calls = new StoreCalls(stallTimeoutMs);
  }

  get closeSignal(): AbortSignal {
    return this.#calls.closeSignal;
  }

  async put(key: string, body: ObjectBody, options: PutOptions = {}): Promise<{ etag: string }> {
    checkKey(key);
    checkPut(key, body, options);
    return await this.#calls.run(`PUT ${this.url}/${key}`, options, (call) => this.#write(key, body, options, call));
  }

  async get(key: string, options: GetOptions = {}): Promise<{ body: Buffer; etag: string }> {
    checkKey(key);
    return await this.#calls.run(`GET ${this.url}/${key}`, options, (call) =>
      this.#withObject(key, call, async (file, { sizeBytes, etag }) => {
        const { start, length } = selectRange(`${this.url}/${key}`, sizeBytes, options);
        const { into } = options;
        const target = into !== undefined && length <= into.length ? into.subarray(0, length) : Buffer.allocUnsafeSlow(length);
        await this.#syncName(key, call);
        return { body: await readFully(file, target, start, call), etag };
      }),
    );
  }

  async head(key: string, options: CallOptions = {}): Promise<ObjectInfo | null> {
    checkKey(key);
    return await this.#calls.run(`HEAD ${this.url}/${key}`, options, async (call) => {
      const info = await statObject(this.#root, key, call);
      if (info === null) await this.#checkStillMounted(call);
      else await this.#syncName(key, call);
      return info;
    });
  }

  async list(prefix: string, options: ListOptions = {}): Promise<ObjectPage> {
    checkPrefix(prefix);
    const pageSize = pageSizeOf(options);
    const walk = {
      root: this.#root,
      prefix,
      startAfter: options.startAfter ?? '',
      groupsFolders: options.delimiter !== undefined,
    };
    return await this.#calls.run(`LIST ${this.url}/${prefix}`, options, async (call) => {
      const objects: ObjectInfo[] = [];
      const prefixes: string[] = [];
      for await (const name of walkKeys(walk, call)) {
        if (objects.length + prefixes.length === pageSize) return { objects, prefixes, isTruncated: true };
        if (name.endsWith('/')) {
          prefixes.push(name);
          continue;
        }
        const info = await statObject(this.#root, name, call);
        if (info === null) continue;
        await this.#syncName(name, call);
        objects.push(info);
      }
      await this.#checkStillMounted(call);
      return { objects, prefixes, isTruncated: false };
    });
  }

  async delete(key: string, options: CallOptions = {}): Promise<void> {
    checkKey(key);
    await this.#calls.run(`DELETE ${this.url}/${key}`, options, async (call) => {
      const path = pathOf(this.#root, key);
      await this.#withChange(call, async (change) => {
        await change.lock(key);
        if ((await statObject(this.#root, key, call)) === null) return;
        if ((await tryFileCall(call, missing, () => rename(path, change.file))) === null) throw lostLock(call);
        this.#unsynced.delete(key);
      });
      let folder = dirname(path);
      while (folder !== this.#root && (await removeIfEmpty(folder, call))) folder = dirname(folder);
      await syncDirectory(folder, call);
    });
  }

  close(): void {
    this.#calls.close();
  }

  async #write(key: string, body: ObjectBody, options: PutOptions, call: StoreCall): Promise<{ etag: string }> {
    const path = pathOf(this.#root, key);
    const { etag } = await this.#withChange(call, async (change) => {
      await writeDurably(change.file, slicesOf(key, body), call);
      await change.lock(key);
      const previous = await statObject(this.#root, key, call);
      checkPrecondition(`${this.url}/${key}`, previous?.etag ?? null, options);
      const info = await stampAfter(previous, { key, file: change.file }, call);
      for (let attempt = 0; attempt < maxRenameAttempts && (await change.isIntact()); attempt++) {
        await tryFileCall(call, ['ENOENT'], () => mkdir(dirname(path), { recursive: true, mode: dataDirectoryMode }));
        if ((await tryFileCall(call, ['ENOENT'], () => rename(change.file, path))) === null) continue;
        this.#unsynced.set(key, info);
        return info;
      }
      throw lostLock(call);
    });
    await this.#syncName(key, call);
    return { etag };
  }

  /** Makes the last write of this object durable, unless it already is. */
  async #syncName(key: string, call: StoreCall): Promise<void> {
    const write = this.#unsynced.get(key);
    if (write === undefined) return;
    // Sync every directory from the object up to the store's root. Any of them may have just been created, possibly by another
    // process.
    for (let entry = pathOf(this.#root, key); entry !== this.#root; entry = dirname(entry))
      await syncDirectory(dirname(entry), call);
    if (this.#unsynced.get(key) === write) this.#unsynced.delete(key);
  }

  async #withChange<Result>(call: StoreCall, work: (change: StagedChange) => Promise<Result>): Promise<Result> {
    if (!this.#isPrepared) await this.#prepare(call);
    const change = new StagedChange(this.#workDirectory, call);
    try {
      await change.begin();
      return await work(change);
    } finally {
      await change.end();
    }
  }

  async #prepare(call: StoreCall): Promise<void> {
    await prepareWorkDirectory(this.#workDirectory, call);
    for (let entry = this.#workDirectory; entry !== dirname(entry); entry = dirname(entry)) {
      await syncDirectory(dirname(entry), call).catch((error: unknown) => {
        // Ignore permission errors, because the process may not be allowed to read the directories above the store.
        if (!(error instanceof StoreError) || error.kind !== 'denied') throw error;
      });
    }
    this.#isPrepared = true;
  }

  async #withObject<Result>(
    key: string,
    call: StoreCall,
    work: (file: FileHandle, info: ObjectInfo) => Promise<Result>,
  ): Promise<Result> {
    const file = await tryFileCall(call, [...missing, 'EISDIR'], () => open(pathOf(this.#root, key), 'r'));
    try {
      const stats = file === null ? null : await fileCall(call, () => file.stat({ bigint: true }));
      if (file !== null && stats?.isFile() === true) return await work(file, objectInfoOf(key, stats));
    } finally {
      if (file !== null) await fileCall(cleanupOf(call), () => file.close());
    }
    await this.#checkStillMounted(call);
    throw new StoreError('notFound', `${this.url}/${key} does not exist`);
  }

  /** Throws if the store's work directory has disappeared, so that an unmounted disk is not mistaken for an empty store. */
  async #checkStillMounted(call: StoreCall): Promise<void> {
    if (!this.#isPrepared || (await tryFileCall(call, missing, () => stat(this.#workDirectory))) !== null) return;
    throw new StoreError('unavailable', `${call.name} failed: ${this.#root} has been removed or unmounted`);
  }
}

async function writeDurably(path: string, slices: AsyncIterable<Buffer>, call: StoreCall): Promise<void> {
  const file = await fileCall(call, () => open(path, 'wx', dataFileMode));
  try {
    for await (const slice of slices) await fileCall(call, () => file.writeFile(slice));
    await fileCall(call, () => file.sync());
  } finally {
    await fileCall(cleanupOf(call), () => file.close());
  }
}

/** Gives the staged file a later modification time than the object that it replaces, and therefore a new ETag. */
async function stampAfter(
  previous: ObjectInfo | null,
  staged: { key: string; file: string },
  call: StoreCall,
): Promise<ObjectInfo> {
  const previousMs = previous?.modifiedMs ?? 0;
  for (const stepMs of timeStepsMs) {
    const time = new Date(Math.max(Date.now(), previousMs + stepMs));
    await tryFileCall(call, missing, () => utimes(staged.file, time, time));
    const stats = await tryFileCall(call, missing, () => stat(staged.file, { bigint: true }));
    if (stats === null) throw lostLock(call);
    if (stats.mtimeMs > previousMs) return objectInfoOf(staged.key, stats);
  }
  throw new StoreError('invalid', `${call.name} failed: the file system does not store modification times`);
}

async function syncDirectory(path: string, call: StoreCall): Promise<void> {
  // Windows cannot sync a directory, and NTFS journals renames.
  if (process.platform === 'win32') return;
  await tryFileCall(call, missing, async () => {
    const directory = await open(path, 'r');
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  });
}

async function readFully(file: FileHandle, target: Buffer, position: number, call: StoreCall): Promise<Buffer> {
  for (let filled = 0; filled < target.length;) {
    const { bytesRead } = await fileCall(call, () => file.read(target, filled, target.length - filled, position + filled));
    if (bytesRead === 0) throw new StoreError('unavailable', `${call.name} failed: the file was truncated during the read`);
    filled += bytesRead;
  }
  return target;
}

function lostLock(call: StoreCall): StoreError {
  return new StoreError('unavailable', `${call.name} failed: it took so long that another writer took over the key's lock`);
}
