/**
 * Reads one backup's objects in the store:
 *
 * - backups/BACKUP-ID/points/SEQUENCE
 * - backups/BACKUP-ID/bundles/SEQUENCE-RANDOM
 *
 * The key of a restore point contains no time, so that two leaders that write the same sequence number collide. A search by time
 * is therefore a binary search that reads the points' headers. Calls that fail because the store is unavailable are retried.
 */
import { exponentialBackoffMs, type Clock, type Scheduler } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import { StoreError, type ObjectInfo, type ObjectStore, type StoreErrorKind } from '@jackdaw/store';
import { sleep } from '../../../runtime/time/sleep.ts';
import { backupDamaged, isBackupError, type BackupError } from './backup-error.ts';
import type { BundleId, Extent } from './catalog.ts';
import { decodePoint, decodePointHeader, maxHeaderBytes, type PointHeader, type RestorePoint } from './point-format.ts';

export interface FolderAccess {
  readonly store: ObjectStore;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** How often a call is attempted. The backoff doubles each time. */
  readonly attempts: number;
}

export interface ListedPoint {
  readonly sequence: number;
  readonly etag: string;
}

const backupsPrefix = 'backups/';
const maxPointBytes = 1024 * 1024 * 1024;
const firstBackoffMs = 200;

export class BackupFolder {
  readonly backupId: string;
  readonly store: ObjectStore;
  readonly #access: FolderAccess;
  readonly #pointsPrefix: string;
  readonly #bundlesPrefix: string;

  constructor(access: FolderAccess, backupId: string) {
    this.backupId = backupId;
    this.store = access.store;
    this.#access = access;
    this.#pointsPrefix = `${backupsPrefix}${backupId}/points/`;
    this.#bundlesPrefix = `${backupsPrefix}${backupId}/bundles/`;
  }

  static async listAll(access: FolderAccess): Promise<BackupFolder[]> {
    const folders: BackupFolder[] = [];
    for (let startAfter = backupsPrefix; ;) {
      const page = await retrying(access, () => access.store.list(backupsPrefix, { delimiter: '/', startAfter }));
      const ids = page.prefixes.map((prefix) => prefix.slice(backupsPrefix.length, -1));
      for (const id of ids) if (/^[\da-f]+$/.test(id)) folders.push(new BackupFolder(access, id));
      if (!page.isTruncated) return folders;
      startAfter = [...page.prefixes, ...page.objects.map(({ key }) => key)].toSorted().at(-1) ?? startAfter;
    }
  }

  pointKey(sequence: number): string {
    return `${this.#pointsPrefix}${padded(sequence)}`;
  }

  bundleKey({ sequence, id }: BundleId): string {
    return `${this.#bundlesPrefix}${padded(sequence)}-${id.toString(16).padStart(12, '0')}`;
  }

  retrying<T>(call: () => Promise<T>): Promise<T> {
    return retrying(this.#access, call);
  }

  /** Yields the points from `sequence` on, oldest first. */
  async *points(sequence: number, pageSize = 1_000): AsyncGenerator<ListedPoint> {
    const startAfter = sequence > 0 ? this.pointKey(sequence - 1) : this.#pointsPrefix;
    for await (const { key, etag } of this.#list(this.#pointsPrefix, startAfter, pageSize)) {
      const name = key.slice(this.#pointsPrefix.length);
      if (/^\d{12}$/.test(name)) yield { sequence: Number(name), etag };
    }
  }

  /** Yields the bundles in the order of their sequence numbers. */
  async *bundles(): AsyncGenerator<BundleId> {
    for await (const { key } of this.#list(this.#bundlesPrefix, this.#bundlesPrefix, 1_000)) {
      const [, sequence, id] = /^(\d{12})-([\da-f]{12})$/.exec(key.slice(this.#bundlesPrefix.length)) ?? [];
      if (sequence !== undefined && id !== undefined) yield { sequence: Number(sequence), id: Number.parseInt(id, 16) };
    }
  }

  /** Finds the newest point, even if it is corrupt. */
  newestPoint(): Promise<ListedPoint | null> {
    return findLast(async (sequence) => {
      for await (const point of this.points(sequence, 1)) return point;
      return null;
    });
  }

  /** Finds the newest point up to a time. Points whose header is corrupt are skipped. */
  async pointAt(timeMs: number, onDamaged: (error: BackupError) => void = () => undefined): Promise<PointHeader | null> {
    let found = await findLast(async (sequence) => {
      const header = await this.firstPointFrom(sequence, onDamaged);
      return header !== null && header.timeMs <= timeMs ? header : null;
    });
    let next = found && (await this.firstPointFrom(found.sequence + 1));
    if (found === null || next === null) return found;
    // The next points may be from a clock that was ahead, and hide later ones. Its lead cannot exceed the step to the first one.
    const limitMs = timeMs + next.timeMs - found.timeMs;
    for (; next !== null && next.timeMs <= limitMs; next = await this.firstPointFrom(next.sequence + 1))
      if (next.timeMs <= timeMs && next.timeMs >= found.timeMs) found = next;
    return found;
  }

  async firstPointFrom(from: number, onDamaged: (error: BackupError) => void = () => undefined): Promise<PointHeader | null> {
    for await (const { sequence } of this.points(from, 1)) {
      try {
        const header = await this.readHeader(sequence);
        if (header !== null) return header;
      } catch (error) {
        if (!isBackupError(error, 'BACKUP_DAMAGED')) throw error;
        onDamaged(error);
      }
    }
    return null;
  }

  /** Resolves to null if the point does not exist. Rejects with BackupError if it is corrupt. */
  async readHeader(sequence: number): Promise<PointHeader | null> {
    const bytes = await this.#read(this.pointKey(sequence), { start: 0, length: maxHeaderBytes });
    return bytes && decodePointHeader(bytes, sequence);
  }

  /** Resolves to null if the point does not exist. Rejects with BackupError if it is corrupt. */
  async readPoint(sequence: number): Promise<RestorePoint | null> {
    const bytes = await this.#read(this.pointKey(sequence), { start: 0, length: maxPointBytes });
    return bytes && (await decodePoint(bytes, sequence, this.#access));
  }

  /** Returns the extent's batches. Rejects with BackupError if they are missing or corrupt. */
  async readExtent({ bundle, position, sizeBytes, crc }: Extent): Promise<Buffer> {
    const key = this.bundleKey(bundle);
    const bytes = await this.#read(key, { start: position, length: sizeBytes });
    if (bytes === null) throw backupDamaged(`the object ${key} is missing`);
    if (bytes.length !== sizeBytes || crc32c(bytes) !== crc) throw backupDamaged(`the object ${key} fails its checksum`);
    return bytes;
  }

  /** The result is short or empty if the object ends before the range does. */
  async #read(key: string, range: { readonly start: number; readonly length: number }): Promise<Buffer | null> {
    try {
      return (await this.retrying(() => this.store.get(key, { range }))).body;
    } catch (error) {
      if (isStoreError(error, 'notFound')) return null;
      const info = isStoreError(error, 'invalid') ? await this.retrying(() => this.store.head(key)) : null;
      if (info !== null && info.sizeBytes <= range.start) return Buffer.alloc(0);
      throw error;
    }
  }

  async *#list(prefix: string, after: string, maxKeys: number): AsyncGenerator<ObjectInfo> {
    for (let startAfter: string | undefined = after; startAfter !== undefined;) {
      const options: { startAfter: string; maxKeys: number } = { startAfter, maxKeys };
      const page = await this.retrying(() => this.store.list(prefix, options));
      yield* page.objects;
      startAfter = page.isTruncated ? page.objects.at(-1)?.key : undefined;
    }
  }
}

export function isStoreError(error: unknown, kind: StoreErrorKind): boolean {
  return error instanceof StoreError && error.kind === kind;
}

/** Gives up when the store is closed, so that an abandoned download does not keep the process alive. */
async function retrying<T>({ store, scheduler, attempts }: FolderAccess, call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await call();
    } catch (error) {
      if (attempt >= attempts || store.closeSignal.aborted || !isStoreError(error, 'unavailable')) throw error;
    }
    await sleep(scheduler, exponentialBackoffMs(firstBackoffMs, Infinity, attempt - 1), store.closeSignal);
  }
}

/**
 * Finds the last acceptable restore point by a binary search without a known upper bound. `probe` returns the first point at or
 * after a sequence number, or null if there is none or it is not acceptable.
 */
async function findLast<Point extends { readonly sequence: number }>(
  probe: (sequence: number) => Promise<Point | null>,
): Promise<Point | null> {
  let last: Point | null = null;
  for (let [low, high] = [0, Infinity]; low < high;) {
    const middle = high === Infinity ? 2 * low : Math.floor((low + high) / 2);
    const found = await probe(middle);
    if (found === null) high = middle;
    else [last, low] = [found, found.sequence + 1];
  }
  return last;
}

function padded(sequence: number): string {
  return String(sequence).padStart(12, '0');
}
