/**
 * A shared write-ahead journal that makes the tails of many logs durable with one fsync. The segments are synced later.
 *
 * The journal alternates between two files. While one is written, the logs with data in the other are synced individually
 * ("settled"), after which that file can be reused. After an unclean shutdown, startup replays the journal into the logs
 * (`restore-logs.ts`). A clean shutdown syncs all logs and removes the journal.
 */
import { buggify, pushAll, sometimes, type BytePosition, type Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { journalFiles } from '../files/file-names.ts';
import { StorageError, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';
import {
  truncatedMark,
  encodeFrame,
  encodeHeader,
  everyLog,
  firstFramePosition,
  settledMark,
  sizeOfEntry,
  type EntryToWrite,
} from './journal-frames.ts';

/** The unsynced tail of a log, about to be journaled. */
export interface JournalTail extends EntryToWrite {
  /** Marks the tail as durable. Returns false, with no effect, if the log was truncated in the meantime. */
  readonly confirm: () => boolean;
}

export interface Journaled {
  readonly name: string;
  /** Returns the log's unsynced tail, or null if it exceeds `maxBytes` or the log's own files must be synced. */
  journalTail(maxBytes: number): JournalTail | null;
}

export interface SyncJournalOptions {
  readonly fs: Fs;
  /** The log directory. */
  readonly directory: string;
  /** A random UUID in Kafka's string format, unknown to clients. */
  readonly secret: string;
  /** Throws a `noSpace` StorageError if the disk lacks room for `bytes`. */
  readonly expectRoom: (bytes: number) => void;
  readonly onFailure: (error: StorageError) => void;
  readonly maxFileBytes?: number | undefined;
}

export interface JournalRound<Log> {
  readonly logs: ReadonlySet<Log>;
  /** Resolves to the logs whose journaled tails are now durable. The set is empty if the disk failed. */
  readonly done: Promise<ReadonlySet<Log>>;
}

interface JournalFile<Log> {
  readonly path: string;
  handle: FileHandle | null;
  generation: number;
  endPosition: BytePosition;
  /** The file's size. Bytes beyond `endPosition` are stale frames. */
  sizeBytes: BytePosition;
  /** The sequence number of the first frame in this generation. */
  firstNumber: number;
  /** The logs with data in this file that may not be synced in their segments yet. */
  readonly pending: Set<Log>;
}

/** The default size limit per file. Crash recovery reads both files into memory. */
const defaultMaxFileBytes = 32 << 20;
/**
 * The largest unsynced tail that is journaled. A larger one is synced in its segment, because writing it twice is not worth the
 * saved fsync.
 */
export const maxTailBytes = 64 << 10;
const maxFrameBytes = 8 << 20;
/** An upper bound on the size of a frame header plus the control entry that allows the other journal file to be overwritten. */
const frameMarginBytes = 100;
/** The number of rounds for which the journal is skipped after a disk-full error. */
const pauseAfterFull = 1_000;

export class SyncJournal<Log extends Journaled> {
  readonly #options: SyncJournalOptions;
  readonly #maxFileBytes: number;
  readonly #files: readonly [JournalFile<Log>, JournalFile<Log>];
  #current: JournalFile<Log>;
  #state: 'closed' | 'new' | 'preparing' | 'ready' = 'closed';
  #isBusy = false;
  #pause = 0;
  #nextNumber = 1;
  /** True if the other file may be overwritten, because it is empty or a frame in the current file has released it. */
  #isOtherReleased = true;
  /**
   * The number of the last frame with data for each log name. An entry is removed once the log's segments have been synced past
   * that frame.
   */
  readonly #lastNumbers = new Map<string, number>();
  /** The pending control entries (settled or truncated) for the next frame, keyed by log name. */
  readonly #pendingUpdates = new Map<string, LogUpdate>();
  readonly #idleWaiters: (() => void)[] = [];
  /** The logs that must be synced before the full file can be reused. */
  #unsettled: Log[] = [];

  constructor(options: SyncJournalOptions) {
    this.#options = options;
    this.#maxFileBytes = options.maxFileBytes ?? defaultMaxFileBytes;
    const [first, second] = journalFiles.map((name): JournalFile<Log> => {
      const path = join(options.directory, name);
      const state = { generation: 0, endPosition: firstFramePosition, sizeBytes: 0, firstNumber: 1 };
      return { path, handle: null, ...state, pending: new Set<Log>() };
    }) as [JournalFile<Log>, JournalFile<Log>];
    this.#files = [first, second];
    this.#current = first;
  }

  /** Deletes the previous run's journal, which must have been replayed, and enables journaling. Throws StorageError. */
  open(): void {
    const { fs, directory } = this.#options;
    const left = this.#files.filter(({ path }) => fs.stat(path) !== null);
    for (const { path } of left) fs.unlink(path);
    if (left.length > 0) fs.syncDirectoryNow(directory);
    this.#state = 'new';
  }

  /** Journals the unsynced tails of these logs and starts a sync. Returns null if all of them must be synced individually. */
  begin(logs: Iterable<Log>): JournalRound<Log> | null {
    if (this.#state === 'closed' || this.#isBusy) return null;
    const entries: JournalTail[] = [];
    const taken = new Set<Log>();
    let sizeBytes = 0;
    for (const log of logs) {
      const tail = log.journalTail(maxTailBytes);
      if (tail === null) continue;
      if (sizeBytes + sizeOfEntry(tail) > maxFrameBytes) break;
      sizeBytes += sizeOfEntry(tail);
      entries.push(tail);
      taken.add(log);
    }
    if (taken.size === 0 || !this.#isReady()) return null;
    const file = this.#write(entries);
    if (file === null) return null;
    for (const log of taken) file.pending.add(log);
    return { logs: taken, done: this.#sync(file).then((isSynced) => confirmed(taken, isSynced ? entries : [])) };
  }

  /** Returns and clears the list of logs that must be synced to free a journal file. */
  takeUnsettled(): readonly Log[] {
    if (this.#unsettled.length === 0) return this.#unsettled;
    const logs = this.#unsettled;
    this.#unsettled = [];
    return logs;
  }

  /** Call this before syncing a log's segments, and call the returned function once the sync has succeeded. */
  beginSettling(log: Log): () => void {
    const full = this.#otherFile();
    const { generation } = full;
    const number = this.#nextNumber;
    return () => {
      // Clear the log only from the journal file that was full when the sync began. The current file may have received more of
      // this log's data during the sync.
      if (full.generation === generation) full.pending.delete(log);
      this.#recordSettled(log.name, number);
    };
  }

  /** Queues a control entry stating that the log was truncated to `offset`. */
  recordTruncation(name: string, offset: Offset): void {
    if (!this.#lastNumbers.has(name)) return;
    const { settled = null, truncatedTo = null } = this.#pendingUpdates.get(name) ?? {};
    this.#pendingUpdates.set(name, { settled, truncatedTo: Math.min(truncatedTo ?? offset, offset) });
  }

  /**
   * Writes the pending control entries without waiting for the next round. Returns null if there are none or the write cannot
   * start.
   */
  writeControlEntries(): Promise<boolean> | null {
    if (this.#pendingUpdates.size === 0 || this.#state !== 'ready' || this.#isBusy) return null;
    const file = this.#write([]);
    return file === null ? null : this.#sync(file);
  }

  #recordSettled(name: string, number: number): void {
    const last = this.#lastNumbers.get(name);
    if (last === undefined) return;
    this.#pendingUpdates.set(name, { truncatedTo: this.#pendingUpdates.get(name)?.truncatedTo ?? null, settled: number });
    if (last < number) this.#lastNumbers.delete(name);
  }

  /** Stops tracking a log that was closed or deleted. */
  forget(log: Log): void {
    for (const { pending } of this.#files) pending.delete(log);
  }

  /** Transfers tracking from `former` to the log object that replaces it. */
  replace(former: Log, log: Log): void {
    for (const { pending } of this.#files) if (pending.delete(former)) pending.add(log);
  }

  /** Durably invalidates the entries for `name` before a new log with that name is created. Rejects with StorageError. */
  async forgetName(name: string): Promise<void> {
    this.#recordSettled(name, this.#nextNumber);
    while (this.#pendingUpdates.has(name) && this.#state === 'ready') {
      const written = this.writeControlEntries();
      if (written !== null) await written;
      else if (this.#isBusy) await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
      else throw new StorageError('noSpace', this.#options.directory, 'the sync journal is out of space');
    }
  }

  /** Deletes the journal after all logs have been closed cleanly. Throws StorageError. */
  remove(): void {
    this.close();
    for (const { path } of this.#files) this.#options.fs.unlink(path);
  }

  close(): void {
    this.#state = 'closed';
    for (const file of this.#files) {
      const { handle } = file;
      file.handle = null;
      try {
        if (handle !== null) this.#options.fs.close(handle);
      } catch (error) {
        // Ignore errors from a failed disk.
        if (!(error instanceof StorageError)) throw error;
      }
    }
  }

  #isReady(): boolean {
    if (this.#state === 'new' && --this.#pause < 0) {
      this.#state = 'preparing';
      void this.#prepare();
    }
    return this.#state === 'ready';
  }

  async #prepare(): Promise<void> {
    const { fs, directory, secret, expectRoom } = this.#options;
    try {
      for (const file of this.#files) {
        expectRoom(firstFramePosition);
        file.handle = fs.open(file.path, 'write');
        fs.truncate(file.handle, 0);
        writeFully(fs, file.handle, [encodeHeader(secret)], 0);
        file.sizeBytes = firstFramePosition;
        await fs.dataSync(file.handle);
        if (this.#state === 'closed') return;
      }
      await fs.syncDirectory(directory);
      if (this.#state === 'preparing') this.#state = 'ready';
    } catch (error) {
      if (this.#state === 'closed') return;
      this.close();
      this.#state = 'new';
      this.#onError(error);
    }
  }

  #onError(error: unknown): void {
    if (!(error instanceof StorageError)) throw error;
    if (error.kind === 'noSpace') this.#pause = pauseAfterFull;
    else this.#options.onFailure(error);
  }

  /** Writes a frame without syncing it. Returns the file, or null if there is no room or the write fails. */
  #write(tails: readonly EntryToWrite[]): JournalFile<Log> | null {
    const { fs, secret, expectRoom } = this.#options;
    if (this.#pause > 0 && --this.#pause > 0) return null;
    const entries = [...[...this.#pendingUpdates].flatMap(entriesOf), ...tails];
    let sizeBytes = frameMarginBytes;
    for (const entry of entries) sizeBytes += sizeOfEntry(entry);
    // A frame with only control entries may exceed the size limit: it is small, and a caller may be waiting for it.
    if (!this.#makeRoom(sizeBytes) && tails.length > 0) return null;
    const file = this.#current;
    const isReleasing = !this.#isOtherReleased && this.#otherFile().pending.size === 0;
    if (isReleasing) entries.unshift(...entriesOf([everyLog, { settled: file.firstNumber, truncatedTo: null }]));
    try {
      const growth = file.endPosition + sizeBytes - file.sizeBytes;
      if (growth > 0) expectRoom(growth);
      const frame = encodeFrame(secret, { generation: file.generation, number: this.#nextNumber, entries });
      writeFully(fs, file.handle as FileHandle, [frame], file.endPosition);
      file.endPosition += frame.length;
      file.sizeBytes = Math.max(file.sizeBytes, file.endPosition);
      for (const { name } of tails) this.#lastNumbers.set(name, this.#nextNumber);
      this.#pendingUpdates.clear();
      this.#isOtherReleased ||= isReleasing;
      this.#nextNumber++;
      return file;
    } catch (error) {
      this.#onError(error);
      return null;
    }
  }

  /** Switches to the other file if the current one is full. Returns false if the other file still has unsettled data. */
  #makeRoom(sizeBytes: number): boolean {
    const former = this.#current;
    const isFull = former.endPosition + sizeBytes > this.#maxFileBytes || buggify('log: journal full early');
    if (!isFull) return true;
    const next = this.#otherFile();
    if (next.pending.size > 0) return false;
    // Do not switch yet. First write one more frame to the full file, with the control entry that allows the other file to be
    // overwritten. Without that entry, recovery would mistake a torn overwrite for corruption.
    if (!this.#isOtherReleased) return true;
    this.#isOtherReleased = false;
    sometimes('log: journal goes on in its other file');
    next.generation = former.generation + 1;
    next.endPosition = firstFramePosition;
    next.firstNumber = this.#nextNumber;
    this.#current = next;
    for (const [name, number] of this.#lastNumbers) if (number < former.firstNumber) this.#lastNumbers.delete(name);
    pushAll(this.#unsettled, former.pending);
    return true;
  }

  #otherFile(): JournalFile<Log> {
    return this.#current === this.#files[0] ? this.#files[1] : this.#files[0];
  }

  async #sync({ handle }: JournalFile<Log>): Promise<boolean> {
    this.#isBusy = true;
    try {
      await this.#options.fs.dataSync(handle as FileHandle);
      return this.#state === 'ready';
    } catch (error) {
      if (this.#state === 'ready') this.#onError(error);
      return false;
    } finally {
      this.#isBusy = false;
      for (const wake of this.#idleWaiters.splice(0)) wake();
    }
  }
}

interface LogUpdate {
  /** The log no longer needs the frames numbered below this. */
  readonly settled: number | null;
  readonly truncatedTo: Offset | null;
}

function entriesOf([name, { settled, truncatedTo }]: readonly [string, LogUpdate]): EntryToWrite[] {
  const controlEntry = { name, topicId: '', sizeBytes: 0, copyTo: () => undefined };
  const entries = [];
  if (truncatedTo !== null) entries.push({ ...controlEntry, from: truncatedMark, to: truncatedTo });
  if (settled !== null) entries.push({ ...controlEntry, from: settledMark, to: settled });
  return entries;
}

function confirmed<Log>(logs: ReadonlySet<Log>, tails: readonly JournalTail[]): ReadonlySet<Log> {
  const durable = new Set<Log>();
  const all = [...logs];
  for (const [i, tail] of tails.entries()) if (tail.confirm()) durable.add(all[i] as Log);
  return durable;
}
