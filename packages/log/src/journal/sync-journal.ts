/**
 * One sync for the ends of many logs, in the place of one for each: what is on the disk here is durable, though the logs' own
 * files are synced later.
 *
 * Two files take turns. While one is written, the logs that have something in the other are synced by themselves; when all are,
 * that one is begun again from its start. After any stop but a clean one, a start appends what is here to the logs that lack it
 * (`restore-logs.ts`). A clean stop leaves no journal: then the logs' files alone are complete.
 */
import { buggify, sometimes, type BytePosition, type Offset } from '@jackdaw/base';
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

/** The end of a log that is about to be written here. */
export interface JournalTail extends EntryToWrite {
  /** It is on the disk. False when the log was truncated meanwhile: then nothing may be said of it. */
  readonly confirm: () => boolean;
}

export interface Journaled {
  readonly name: string;
  /**
   * What of this log is not on the disk; null when that is more than `maxBytes`, or only a sync of its own files makes it safe.
   */
  journalTail(maxBytes: number): JournalTail | null;
}

export interface SyncJournalOptions {
  readonly fs: Fs;
  /** The log directory. */
  readonly directory: string;
  /** A random id in Kafka's text form, which no client knows. */
  readonly secret: string;
  /** Throws StorageError of kind `noSpace` when so many bytes more must not be written now. */
  readonly expectRoom: (bytes: number) => void;
  readonly onFailure: (error: StorageError) => void;
  readonly maxFileBytes?: number | undefined;
}

export interface JournalRound<Log> {
  readonly logs: ReadonlySet<Log>;
  /** Those of which everything that they had when the round began is durable now; none when the disk has failed. */
  readonly done: Promise<ReadonlySet<Log>>;
}

interface JournalFile<Log> {
  readonly path: string;
  handle: FileHandle | null;
  generation: number;
  endPosition: BytePosition;
  /** How long the file is: behind the end are old frames. */
  sizeBytes: BytePosition;
  /** The number of its first frame. */
  firstNumber: number;
  /** Logs with something in it that is not in their own files for certain. */
  readonly pending: Set<Log>;
}

/** A start after a crash reads both files into memory. */
const usualFileBytes = 32 << 20;
/** A longer end is written faster than the sync that this saves, and would be written twice. */
export const maxTailBytes = 64 << 10;
const maxFrameBytes = 8 << 20;
/** More than the header of a frame and the note that releases the other file. */
const frameMarginBytes = 100;
/** Rounds to wait after the disk was too full for the journal. */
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
  /** The other file is empty, or a frame in the current one says that no log needs it. Only then may it be overwritten. */
  #isOtherReleased = true;
  /** The last frame that has something of a log, by the log's name; gone once it is noted that the log does not need it. */
  readonly #lastNumbers = new Map<string, number>();
  /** What the next frame says of logs that have something in those before it. */
  readonly #notes = new Map<string, Note>();
  readonly #idleWaiters: (() => void)[] = [];
  /** Logs to be synced, so that the file that is full can be begun again. */
  #unsettled: Log[] = [];

  constructor(options: SyncJournalOptions) {
    this.#options = options;
    this.#maxFileBytes = options.maxFileBytes ?? usualFileBytes;
    const [first, second] = journalFiles.map((name): JournalFile<Log> => {
      const path = join(options.directory, name);
      const state = { generation: 0, endPosition: firstFramePosition, sizeBytes: 0, firstNumber: 1 };
      return { path, handle: null, ...state, pending: new Set<Log>() };
    }) as [JournalFile<Log>, JournalFile<Log>];
    this.#files = [first, second];
    this.#current = first;
  }

  /** May be used from now on: what the last process left is in the logs' files. Throws StorageError. */
  open(): void {
    const { fs, directory } = this.#options;
    const left = this.#files.filter(({ path }) => fs.stat(path) !== null);
    for (const { path } of left) fs.unlink(path);
    if (left.length > 0) fs.syncDirectoryNow(directory);
    this.#state = 'new';
  }

  /** Writes what little these logs have to sync. Null when each has to be synced by itself. */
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

  /** Logs that a sync of their own has to be found for, since the last time this was asked. */
  takeUnsettled(): readonly Log[] {
    if (this.#unsettled.length === 0) return this.#unsettled;
    const logs = this.#unsettled;
    this.#unsettled = [];
    return logs;
  }

  /** To be called when a log's files are about to be synced; the result once they are. */
  beginSettling(log: Log): () => void {
    const full = this.#otherFile();
    const { generation } = full;
    const number = this.#nextNumber;
    return () => {
      // Of the file that is being written, more may have come meanwhile.
      if (full.generation === generation) full.pending.delete(log);
      this.#note(log.name, number);
    };
  }

  /** The log ends there now. */
  noteTruncation(name: string, offset: Offset): void {
    if (!this.#lastNumbers.has(name)) return;
    const { settled = null, truncatedTo = null } = this.#notes.get(name) ?? {};
    this.#notes.set(name, { settled, truncatedTo: Math.min(truncatedTo ?? offset, offset) });
  }

  /**
   * Says what logs do not need any more, which else waits for the next round. Null when there is nothing to say, or no way to.
   */
  writeNotes(): Promise<boolean> | null {
    if (this.#notes.size === 0 || this.#state !== 'ready' || this.#isBusy) return null;
    const file = this.#write([]);
    return file === null ? null : this.#sync(file);
  }

  #note(name: string, number: number): void {
    const last = this.#lastNumbers.get(name);
    if (last === undefined) return;
    this.#notes.set(name, { truncatedTo: this.#notes.get(name)?.truncatedTo ?? null, settled: number });
    if (last < number) this.#lastNumbers.delete(name);
  }

  /** The log was closed: its files are complete, or gone. */
  forget(log: Log): void {
    for (const { pending } of this.#files) pending.delete(log);
  }

  /** The log goes on as another object. */
  replace(former: Log, log: Log): void {
    for (const { pending } of this.#files) if (pending.delete(former)) pending.add(log);
  }

  /** Before a log is made where there was one of the same name: what is here belongs to that. Rejects with StorageError. */
  async forgetName(name: string): Promise<void> {
    this.#note(name, this.#nextNumber);
    while (this.#notes.has(name) && this.#state === 'ready') {
      const written = this.writeNotes();
      if (written !== null) await written;
      else if (this.#isBusy) await new Promise<void>((resolve) => this.#idleWaiters.push(resolve));
      else throw new StorageError('noSpace', this.#options.directory, 'the sync journal has no room');
    }
  }

  /** After a clean stop of all logs. Throws StorageError. */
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
        // The disk is dead.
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

  /** Into the page cache; null when there is no room for it. */
  #write(tails: readonly EntryToWrite[]): JournalFile<Log> | null {
    const { fs, secret, expectRoom } = this.#options;
    if (this.#pause > 0 && --this.#pause > 0) return null;
    const entries = [...[...this.#notes].flatMap(entriesOf), ...tails];
    let sizeBytes = frameMarginBytes;
    for (const entry of entries) sizeBytes += sizeOfEntry(entry);
    // What only says something of other frames is little, and somebody may wait for it.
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
      this.#notes.clear();
      this.#isOtherReleased ||= isReleasing;
      this.#nextNumber++;
      return file;
    } catch (error) {
      this.#onError(error);
      return null;
    }
  }

  /** Goes on in the other file when this one is full. False when that still has what is nowhere else. */
  #makeRoom(sizeBytes: number): boolean {
    const former = this.#current;
    const isFull = former.endPosition + sizeBytes > this.#maxFileBytes || buggify('log: journal full early');
    if (!isFull) return true;
    const next = this.#otherFile();
    if (next.pending.size > 0) return false;
    // One more frame goes into the full file, to release the other. Recovery would otherwise take a torn overwrite for damage.
    if (!this.#isOtherReleased) return true;
    this.#isOtherReleased = false;
    sometimes('log: journal goes on in its other file');
    next.generation = former.generation + 1;
    next.endPosition = firstFramePosition;
    next.firstNumber = this.#nextNumber;
    this.#current = next;
    for (const [name, number] of this.#lastNumbers) if (number < former.firstNumber) this.#lastNumbers.delete(name);
    this.#unsettled.push(...former.pending);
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

interface Note {
  /** It needs nothing of the frames before this number. */
  readonly settled: number | null;
  readonly truncatedTo: Offset | null;
}

function entriesOf([name, { settled, truncatedTo }]: readonly [string, Note]): EntryToWrite[] {
  const note = { name, topicId: '', sizeBytes: 0, copyTo: () => undefined };
  const entries = [];
  if (truncatedTo !== null) entries.push({ ...note, from: truncatedMark, to: truncatedTo });
  if (settled !== null) entries.push({ ...note, from: settledMark, to: settled });
  return entries;
}

function confirmed<Log>(logs: ReadonlySet<Log>, tails: readonly JournalTail[]): ReadonlySet<Log> {
  const durable = new Set<Log>();
  const all = [...logs];
  for (const [i, tail] of tails.entries()) if (tail.confirm()) durable.add(all[i] as Log);
  return durable;
}
