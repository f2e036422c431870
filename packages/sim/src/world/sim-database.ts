/**
 * An in-memory `Database` for the quorum's log, with exactly LevelDB's guarantees.
 *
 * Batches are atomic and ordered. A crash keeps everything up to the last synced batch and a random prefix of the rest, like a
 * write-ahead log with a torn tail.
 */
import { Buffer } from 'node:buffer';
import type { Prng } from '@jackdaw/base';
import type { Database, DatabaseOperation } from '@jackdaw/broker';
import { StorageError } from '@jackdaw/log';
import { ProcessDied, type SimProcess } from './process.ts';

/** The keys of the Raft log entries that the database has acknowledged as written. */
export interface WrittenLog {
  readonly keys: ReadonlySet<string>;
  /** Incremented whenever `keys` is modified. */
  readonly changes: number;
}

const entryPrefix = 'e';

export class DatabaseDisk {
  /**
   * The log entries that the database has acknowledged as written. This reflects the view of the last process to open the
   * database.
   */
  written: WrittenLog = { keys: new Set(), changes: 0 };
  /** All write batches, oldest first. The `#durable` field counts the leading batches that are guaranteed to survive a crash. */
  #batches: DatabaseOperation[][] = [];
  #durable = 0;
  /** While true, every write fails. */
  isFailing = false;
  /** If true, the database is corrupt and cannot be opened until the disk is wiped. */
  isDamaged = false;
  readonly #syncMs: () => number;

  constructor(syncMs: () => number) {
    this.#syncMs = syncMs;
  }

  /** Returns the current key-value content. */
  content(): Map<string, Buffer> {
    const content = new Map<string, Buffer>();
    for (const batch of this.#batches) {
      for (const operation of batch) {
        if (operation.type === 'put') content.set(operation.key, operation.value);
        else content.delete(operation.key);
      }
    }
    return content;
  }

  /** Simulates a power loss, dropping a random suffix of the unsynced batches, or all of them if `prng` is null. */
  crash(prng: Prng | null): void {
    const unsynced = this.#batches.length - this.#durable;
    this.#batches.length = this.#durable + (prng === null ? 0 : prng.below(unsynced + 1));
    this.#durable = this.#batches.length;
    this.#fold();
  }

  /** Returns a copy of the durable state, for use as an old disk image. */
  image(): DatabaseDisk {
    const copy = new DatabaseDisk(this.#syncMs);
    copy.#batches = this.#batches.slice(0, this.#durable);
    copy.#durable = copy.#batches.length;
    return copy;
  }

  wipe(): void {
    this.#batches = [];
    this.#durable = 0;
    this.isDamaged = false;
  }

  open(process: SimProcess): Promise<Database> {
    if (this.isDamaged) return Promise.reject(new StorageError('corrupt', 'raft', 'simulated damage of the database'));
    return Promise.resolve(this.#opened(process));
  }

  #opened(process: SimProcess): Database {
    const content = this.content();
    const keys = new Set([...content.keys()].filter((key) => key.startsWith(entryPrefix)));
    const written = { keys, changes: 1 };
    this.written = written;
    return {
      get: (key) => this.#resolveInProcess(process, content.get(key)),
      entries: (from, to) =>
        this.#resolveInProcess(
          process,
          [...content].filter(([key]) => key >= from && key < to).toSorted(([a], [b]) => (a < b ? -1 : 1)),
        ),
      write: async (operations, isSynced) => {
        const mine = copied(operations);
        await this.#write(process, { content, operations: mine, isSynced });
        trackEntries(written, mine);
      },
      close: () => this.#resolveInProcess(process, undefined),
    };
  }

  #resolveInProcess<T>(process: SimProcess, value: T): Promise<T> {
    return new Promise((resolve) => void process.after(0, 'database', () => resolve(value)));
  }

  #write(
    process: SimProcess,
    write: { content: Map<string, Buffer>; operations: DatabaseOperation[]; isSynced: boolean },
  ): Promise<void> {
    if (process.isDead) throw new ProcessDied();
    if (this.isFailing) return Promise.reject(new StorageError('io', 'raft', 'EIO: simulated database failure'));
    this.#batches.push(write.operations);
    for (const operation of write.operations) {
      if (operation.type === 'put') write.content.set(operation.key, operation.value);
      else write.content.delete(operation.key);
    }
    const mine = this.#batches.length;
    const batches = this.#batches;
    return new Promise((resolve) => {
      if (!write.isSynced) process.after(0, 'database', resolve);
      else {
        // The device completes the sync even if the process is paused or dead.
        process.loop.after(this.#syncMs(), {
          owner: null,
          label: 'database sync',
          callback: () => {
            if (process.isDead && this.#batches !== batches) return;
            this.#durable = Math.max(this.#durable, Math.min(mine, this.#batches.length));
            process.after(0, 'database', resolve);
          },
        });
      }
    });
  }

  /** Merges all write batches into a single batch. This is called only when all of the batches are durable. */
  #fold(): void {
    const operations = [...this.content()].map(([key, value]): DatabaseOperation => ({ type: 'put', key, value }));
    this.#batches = [operations];
    this.#durable = 1;
  }
}

function trackEntries(written: { readonly keys: Set<string>; changes: number }, operations: readonly DatabaseOperation[]): void {
  for (const { type, key } of operations) {
    if (!key.startsWith(entryPrefix)) continue;
    if (type === 'put') written.keys.add(key);
    else written.keys.delete(key);
    written.changes++;
  }
}

function copied(operations: readonly DatabaseOperation[]): DatabaseOperation[] {
  return operations.map((one) => (one.type === 'put' ? { ...one, value: Buffer.from(one.value) } : one));
}
