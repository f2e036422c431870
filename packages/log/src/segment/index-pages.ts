/**
 * Holds the full pages of all transaction indexes of a broker: in memory up to a limit, and beyond it in temporary files.
 *
 * A log can have an aborted transaction for every 150 bytes, so its indexes may be larger than the broker's memory. Each log
 * directory gets one temporary file when it is first needed. The file is never synced and never read after a restart, because
 * `.txnindex` remains the durable copy.
 */
import { crc32c } from '@jackdaw/protocol';
import { join } from 'node:path';
import { readSmallRange, StorageError, writeFully, type FileHandle, type Fs } from '../disk/fs.ts';
import { indexPagesFile } from '../files/file-names.ts';

/** Enough for about 250,000 aborted transactions. */
const defaultMaxMemoryBytes = 8 * 1024 * 1024;

export interface Page {
  /** Throws StorageError. */
  read(): Uint8Array;
  /** Frees the page. Call it once. */
  release(): void;
}

export class IndexPages {
  readonly #maxMemoryBytes: number;
  #memoryBytes = 0;
  readonly #files = new Map<string, PageFile>();

  constructor(maxMemoryBytes = defaultMaxMemoryBytes) {
    this.#maxMemoryBytes = maxMemoryBytes;
  }

  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** Takes ownership of `bytes`. All pages must have the same size. */
  add(fs: Fs, logDirectory: string, bytes: Uint8Array): Page {
    if (this.#memoryBytes + bytes.length > this.#maxMemoryBytes) {
      const file = this.#files.get(logDirectory) ?? new PageFile(fs, join(logDirectory, indexPagesFile), bytes.length);
      this.#files.set(logDirectory, file);
      try {
        return file.write(bytes);
      } catch (error) {
        // If the write fails, keep the page in memory despite the limit. A full or failed disk also stops appends, so few more
        // pages can follow.
        if (!(error instanceof StorageError)) throw error;
      }
    }
    return this.#keep(bytes);
  }

  #keep(bytes: Uint8Array): Page {
    this.#memoryBytes += bytes.length;
    return { read: () => bytes, release: () => void (this.#memoryBytes -= bytes.length) };
  }
}

/** A file of equal slots. It exists only while a slot is in use. */
class PageFile {
  readonly #fs: Fs;
  readonly #path: string;
  readonly #pageBytes: number;
  #file: FileHandle | null = null;
  #slots = 0;
  #freeSlots: number[] = [];

  constructor(fs: Fs, path: string, pageBytes: number) {
    this.#fs = fs;
    this.#path = path;
    this.#pageBytes = pageBytes;
  }

  write(bytes: Uint8Array): Page {
    const slot = this.#freeSlots.pop() ?? this.#slots++;
    try {
      this.#file ??= this.#fs.open(this.#path, 'write');
      writeFully(this.#fs, this.#file, [bytes], slot * this.#pageBytes);
    } catch (error) {
      this.free(slot);
      throw error;
    }
    return new StoredPage(this, slot, crc32c(bytes));
  }

  read(slot: number | null, crc: number): Uint8Array {
    // A read of the log may still be in progress when the log closes.
    if (slot === null || this.#file === null) throw new StorageError('notFound', this.#path, 'the log is closed');
    const bytes = readSmallRange(this.#fs, this.#file, slot * this.#pageBytes, this.#pageBytes);
    if (crc32c(bytes) !== crc)
      throw new StorageError('io', this.#path, `${this.#path}: a page of a transaction index is corrupt; a restart rebuilds it`);
    return bytes;
  }

  free(slot: number): void {
    if (this.#freeSlots.push(slot) < this.#slots) return;
    const file = this.#file;
    [this.#file, this.#slots, this.#freeSlots] = [null, 0, []];
    try {
      if (file !== null) this.#fs.close(file);
      this.#fs.unlink(this.#path);
    } catch (error) {
      // Ignore a failed deletion. The next startup removes the file.
      if (!(error instanceof StorageError)) throw error;
    }
  }
}

class StoredPage implements Page {
  readonly #file: PageFile;
  #slot: number | null;
  readonly #crc: number;

  constructor(file: PageFile, slot: number, crc: number) {
    this.#file = file;
    this.#slot = slot;
    this.#crc = crc;
  }

  read(): Uint8Array {
    return this.#file.read(this.#slot, this.#crc);
  }

  release(): void {
    if (this.#slot !== null) this.#file.free(this.#slot);
    this.#slot = null;
  }
}
