/**
 * A shared write-ahead journal that makes the tails of many logs durable with one fsync. The segments are synced later.
 *
 * The journal alternates between two files. While one is written, the logs with data in the other are synced individually
 * ("settled"), after which that file can be reused. `journal-pacing.ts` sets the file size and the pace. After an unclean
 * shutdown, startup replays the journal into the logs (`restore-logs.ts`). A clean shutdown syncs all logs and removes it.
 */
import { assert, buggify, sometimes, YoungMap, YoungSet, type BytePosition, type Clock, type Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { journalFiles } from '../files/file-names.ts';
import { isTransientError, StorageError, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';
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
import { maxFileBytesOn, minEntryBytes, settlingPace, targetFileBytes, type SettlingPace } from './journal-pacing.ts';

/** The unsynced tail of a log, about to be journaled. */
export interface JournalTail extends EntryToWrite {
  /** Marks the tail as durable. Returns false, with no effect, if the log was truncated in the meantime. */
  readonly confirm: () => boolean;
}

export interface Journaled {
  readonly name: string;
  readonly isOffline: boolean;
  /** Returns the log's unsynced tail, or null if it exceeds `maxBytes` or the log's own files must be synced. */
  journalTail(maxBytes: number): JournalTail | null;
}

export interface SyncJournalOptions {
  readonly fs: Fs;
  readonly clock: Clock;
  /** The log directory. */
  readonly directory: string;
  /** A random UUID in Kafka's string format, unknown to clients. */
  readonly secret: string;
  /** Throws a `noSpace` StorageError if the disk lacks room for `bytes`. */
  readonly expectRoom: (bytes: number) => void;
  readonly onFailure: (error: StorageError) => void;
  /** Called with the duration of each successful sync of a frame. */
  readonly onSynced?: ((durationMs: number) => void) | undefined;
  readonly maxFileBytes?: number | undefined;
}

export interface JournalRound<Log> {
  /** The logs that this round has considered. The others did not fit into the frame. */
  readonly logs: readonly Log[];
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
  /** The size of this generation for pacing, in which each entry counts as at least `minEntryBytes`. */
  usedBytes: number;
  /** The logs with data in this file that may not be synced in their segments yet, each with the number of its last frame. */
  readonly pending: Map<Log, number>;
}

/**
 * The largest unsynced tail that is journaled. A larger one is synced in its segment, because writing it twice is not worth the
 * saved fsync.
 */
export const maxTailBytes = 64 << 10;
const maxFrameBytes = 4 << 20;
const zeroPage = new Uint8Array(4096);
/** An upper bound on the size of a frame header plus the control entry that allows the other journal file to be overwritten. */
const frameMarginBytes = 100;
/** The number of rounds for which the journal is skipped after a transient error, such as a full disk. */
const pauseAfterFull = 1_000;

export class SyncJournal<Log extends Journaled> {
  readonly #options: SyncJournalOptions;
  #diskBytes = Number.POSITIVE_INFINITY;
  readonly #files: readonly [JournalFile<Log>, JournalFile<Log>];
  #current: JournalFile<Log>;
  #state: 'closed' | 'new' | 'preparing' | 'ready' = 'closed';
  #busy: Promise<unknown> | null = null;
  #isLastFrameDurable = true;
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
  readonly #pendingUpdates = new YoungMap<string, LogUpdate>();
  /** The log names whose control entries are in the frame that is being synced. */
  readonly #syncingUpdates = new YoungSet<string>();
  /** The number of unsettled logs in the other file when it became full. */
  #logsToSettle = 0;

  constructor(options: SyncJournalOptions) {
    this.#options = options;
    const [first, second] = journalFiles.map((name): JournalFile<Log> => {
      const path = join(options.directory, name);
      const state = { generation: 0, endPosition: firstFramePosition, sizeBytes: 0, usedBytes: 0, firstNumber: 1 };
      return { path, handle: null, ...state, pending: new Map<Log, number>() };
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

  get #maxFileBytes(): number {
    return this.#options.maxFileBytes ?? maxFileBytesOn(this.#diskBytes);
  }

  /** Set while the journal creates its files or syncs a frame. No round can begin until it resolves. */
  get busy(): Promise<unknown> | null {
    return this.#busy;
  }

  /** How urgent it is to sync the `unsettled` logs. No round can begin while the journal is overloaded. */
  get pace(): SettlingPace {
    if (this.#state !== 'ready') return 'ahead';
    return settlingPace(this.#logsToSettle, this.#otherFile().pending.size, this.#current.usedBytes, this.#maxFileBytes);
  }

  /** The logs that must be synced before the full file can be reused. */
  unsettled(): Iterable<Log> {
    return this.#otherFile().pending.keys();
  }

  /** Journals the unsynced tails of these logs and starts a sync. Returns null if none of them can be journaled now. */
  begin(candidates: Iterable<Log>): JournalRound<Log> | null {
    if (this.#state === 'closed' || this.#busy !== null || this.pace === 'overloaded') return null;
    const logs: Log[] = [];
    const tails = new Map<Log, JournalTail>();
    let sizeBytes = 0;
    for (const log of candidates) {
      const tail = log.journalTail(maxTailBytes);
      if (tail !== null) {
        sizeBytes += sizeOfEntry(tail);
        if (sizeBytes > maxFrameBytes) break;
        tails.set(log, tail);
      }
      logs.push(log);
    }
    if (tails.size === 0 || !this.#isReady()) return null;
    const number = this.#nextNumber;
    const file = this.#write([...tails.values()]);
    if (file === null) return null;
    for (const log of tails.keys()) file.pending.set(log, number);
    return { logs, done: this.#whileBusy(this.#sync(file)).then((isSynced) => confirmed(isSynced ? tails : [])) };
  }

  /** Call this before syncing a log's segments, and call the returned function once the sync has succeeded. */
  beginSettling(log: Log): () => void {
    const number = this.#nextNumber;
    return () => {
      if (!this.#mayRelease(log)) return;
      // The sync does not cover the frames that were written after it began.
      for (const { pending } of this.#files) if ((pending.get(log) ?? number) < number) pending.delete(log);
      this.#recordSettled(log.name, number);
    };
  }

  /** Whether the journal has entries of this log that it may give up. Stops the journal if the log is offline. */
  #mayRelease(log: Log): boolean {
    // A deleted log is no longer pending, and must not settle the entries of a new log with its name.
    if (!this.#files.some(({ pending }) => pending.has(log))) return false;
    // An offline log skips its syncs, so the journal may have the only durable copy. Keep it as it is for recovery.
    if (log.isOffline) this.#state = 'closed';
    return !log.isOffline;
  }

  /**
   * Durably invalidates the log's entries from `offset` on. Call this before the log is truncated, or else recovery may find
   * entries that do not continue the log, and take that for damage. Blocks the event loop for a sync, unless the journal has no
   * entries of this log. On a full disk, the control entry waits for the next frame. A failed sync calls `onFailure`.
   */
  recordTruncationNow(name: string, offset: Offset): void {
    // The entries of a settled log still count until the control entry that says so is durable.
    const hasEntries = this.#lastNumbers.has(name) || this.#pendingUpdates.has(name) || this.#syncingUpdates.has(name);
    if (!hasEntries || this.#state !== 'ready') return;
    const { settled = null, truncatedTo = null } = this.#pendingUpdates.get(name) ?? {};
    this.#pendingUpdates.set(name, { settled, truncatedTo: Math.min(truncatedTo ?? offset, offset) });
    this.#pause = 0;
    // A round may be syncing its frame, which must be durable before another frame follows it.
    if (this.#syncNow() && this.#write([]) !== null) this.#syncNow();
  }

  /** Makes the last frame durable, if it is not yet. Returns false if the disk has failed. */
  #syncNow(): boolean {
    if (this.#isLastFrameDurable) return true;
    try {
      this.#options.fs.dataSyncNow(this.#current.handle as FileHandle);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#options.onFailure(error);
      return false;
    }
    this.#isLastFrameDurable = true;
    this.#syncingUpdates.clear();
    return true;
  }

  /**
   * Writes the pending control entries without waiting for the next round. Returns null if there are none or the write cannot
   * start.
   */
  writeControlEntries(): Promise<boolean> | null {
    if (this.#pendingUpdates.size === 0 || this.#state !== 'ready' || this.#busy !== null) return null;
    const file = this.#write([]);
    return file === null ? null : this.#whileBusy(this.#sync(file));
  }

  #recordSettled(name: string, number: number): void {
    const last = this.#lastNumbers.get(name);
    if (last === undefined) return;
    this.#pendingUpdates.set(name, { truncatedTo: this.#pendingUpdates.get(name)?.truncatedTo ?? null, settled: number });
    if (last < number) this.#lastNumbers.delete(name);
  }

  /** Stops tracking a log that was closed or deleted. */
  forget(log: Log): void {
    if (this.#mayRelease(log)) for (const { pending } of this.#files) pending.delete(log);
  }

  /** Transfers tracking from `former` to the log object that replaces it. */
  replace(former: Log, log: Log): void {
    for (const { pending } of this.#files) {
      const number = pending.get(former);
      pending.delete(former);
      if (number !== undefined) pending.set(log, number);
    }
  }

  /** Durably invalidates the entries for `name` before a new log with that name is created. Rejects with StorageError. */
  async forgetName(name: string): Promise<void> {
    this.#recordSettled(name, this.#nextNumber);
    // The journal backs off after a full disk. The new log cannot be created without this write, so end the backoff.
    if (this.#pendingUpdates.has(name)) this.#pause = 0;
    while ((this.#pendingUpdates.has(name) || this.#syncingUpdates.has(name)) && this.#state === 'ready') {
      const syncing = this.#busy ?? this.writeControlEntries();
      if (syncing === null) throw new StorageError('noSpace', this.#options.directory, 'the sync journal is out of space');
      await syncing;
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
      void this.#whileBusy(this.#prepare());
    }
    return this.#state === 'ready';
  }

  async #prepare(): Promise<void> {
    const { fs, directory, secret, expectRoom } = this.#options;
    try {
      this.#diskBytes = fs.space(directory).totalBytes;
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
    if (isTransientError(error)) this.#pause = pauseAfterFull;
    else this.#options.onFailure(error);
  }

  /** Writes a frame without syncing it. Returns the file, or null if there is no room or the write fails. */
  #write(tails: readonly EntryToWrite[]): JournalFile<Log> | null {
    const { fs, secret, expectRoom } = this.#options;
    assert(this.#isLastFrameDurable, 'a frame is written only after the previous one is durable');
    if (this.#pause > 0 && --this.#pause > 0) return null;
    const entries = [...[...this.#pendingUpdates].flatMap(entriesOf), ...tails];
    let sizeBytes = frameMarginBytes;
    for (const entry of entries) sizeBytes += sizeOfEntry(entry);
    this.#maybeSwitchFiles(sizeBytes);
    const file = this.#current;
    const isReleasing = !this.#isOtherReleased && this.#otherFile().pending.size === 0;
    if (isReleasing) entries.unshift(...entriesOf([everyLog, { settled: file.firstNumber, truncatedTo: null }]));
    try {
      const growth = file.endPosition + sizeBytes - file.sizeBytes;
      if (growth > 0) expectRoom(growth);
      const frame = encodeFrame(secret, { generation: file.generation, number: this.#nextNumber, entries });
      const end = file.endPosition + frame.length;
      // Overwrite stale frames in whole pages. The kernel would have to read a partly overwritten page that is no longer cached.
      const padding = zeroPage.subarray(end % zeroPage.length);
      const isPadded = end + padding.length <= file.sizeBytes;
      writeFully(fs, file.handle as FileHandle, isPadded ? [frame, padding] : [frame], file.endPosition);
      this.#isLastFrameDurable = false;
      file.endPosition = end;
      file.usedBytes += Math.max(frame.length, entries.length * minEntryBytes);
      if (buggify('log: journal full early')) file.usedBytes += this.#maxFileBytes;
      file.sizeBytes = Math.max(file.sizeBytes, file.endPosition);
      for (const { name } of tails) this.#lastNumbers.set(name, this.#nextNumber);
      for (const name of this.#pendingUpdates.keys()) this.#syncingUpdates.add(name);
      this.#pendingUpdates.clear();
      this.#isOtherReleased ||= isReleasing;
      this.#nextNumber++;
      return file;
    } catch (error) {
      this.#onError(error);
      return null;
    }
  }

  /** Switches to the other file if the current one has no room for `sizeBytes`, and the other one may be overwritten. */
  #maybeSwitchFiles(sizeBytes: number): void {
    const former = this.#current;
    const next = this.#otherFile();
    if (former.usedBytes === 0 || former.usedBytes + sizeBytes <= targetFileBytes(former.pending.size, this.#maxFileBytes))
      return;
    // A synced frame must have released the other file, which happens only after all its logs have settled. Without that control
    // entry, recovery would mistake a torn overwrite for corruption.
    if (!this.#isOtherReleased) return;
    assert(next.pending.size === 0, 'a journal file is reused only after all its logs have settled', next.pending.size);
    this.#isOtherReleased = false;
    sometimes('log: journal goes on in its other file');
    next.generation = former.generation + 1;
    next.endPosition = firstFramePosition;
    next.usedBytes = 0;
    next.firstNumber = this.#nextNumber;
    this.#current = next;
    for (const [name, number] of this.#lastNumbers) if (number < former.firstNumber) this.#lastNumbers.delete(name);
    this.#logsToSettle = former.pending.size;
  }

  #otherFile(): JournalFile<Log> {
    return this.#current === this.#files[0] ? this.#files[1] : this.#files[0];
  }

  #whileBusy<T>(work: Promise<T>): Promise<T> {
    assert(this.#busy === null, 'the journal runs one sync at a time');
    const busy = work.then((result) => {
      this.#busy = null;
      this.#syncingUpdates.clear();
      return result;
    });
    this.#busy = busy;
    return busy;
  }

  async #sync({ handle }: JournalFile<Log>): Promise<boolean> {
    const { fs, clock, onSynced } = this.#options;
    const startedMs = clock.monotonicMs();
    try {
      await fs.dataSync(handle as FileHandle);
      this.#isLastFrameDurable = true;
      onSynced?.(clock.monotonicMs() - startedMs);
      return this.#state === 'ready';
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      // Even if the cause is a full disk, the frame may be missing, and no later frame may follow it (B9).
      if (this.#state === 'ready') this.#options.onFailure(error);
      return false;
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

function confirmed<Log>(tails: Iterable<readonly [Log, JournalTail]>): ReadonlySet<Log> {
  const durable = new Set<Log>();
  for (const [log, tail] of tails) if (tail.confirm()) durable.add(log);
  return durable;
}
