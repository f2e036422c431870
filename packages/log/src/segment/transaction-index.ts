/**
 * The index of aborted transactions whose markers are in one segment, in marker order (Kafka's TransactionIndex).
 *
 * A `read_committed` fetch includes aborted records, together with a list that lets the client skip them. `.txnindex` is written
 * when the segment is sealed or the log is closed, and only if it has entries. Recovery rebuilds it after a crash (B6).
 *
 * Entries are kept in the file's format. Full pages go to `IndexPages`, which may move them to disk, so every method that reads
 * entries can throw StorageError.
 */
import { floorIndex, type Offset } from '@jackdaw/base';
import { crc32c } from '@jackdaw/protocol';
import type { Page } from './index-pages.ts';
import { entryBytes, readEntries, writeEntry, type AbortedTransaction } from './transaction-index-file.ts';

const pageBytes = 128 * entryBytes;
const noBytes = new Uint8Array(0);

/** A full page, with the bounds that let a search skip it without reading it. */
interface FullPage {
  readonly page: Page;
  readonly minFirstOffset: Offset;
  readonly maxLastOffset: Offset;
  readonly maxLastStableOffset: Offset;
}

export class TransactionIndex {
  readonly #storePage: (bytes: Uint8Array) => Page;
  readonly #pages: FullPage[] = [];
  /** The entries after the last full page. */
  #tail = noBytes;
  #tailBytes = 0;
  /** No marker is above this offset. */
  #maxLastOffset: Offset = -1;
  #isClosed = false;

  constructor(storePage: (bytes: Uint8Array) => Page) {
    this.#storePage = storePage;
  }

  /** The size of the index file. */
  get sizeBytes(): number {
    return this.#pages.length * pageBytes + this.#tailBytes;
  }

  append(entry: AbortedTransaction): void {
    if (this.#tailBytes === this.#tail.length) {
      const grown = new Uint8Array(Math.max(entryBytes, this.#tail.length * 2));
      grown.set(this.#tail);
      this.#tail = grown;
    }
    writeEntry(this.#tail, this.#tailBytes, entry);
    this.#tailBytes += entryBytes;
    this.#maxLastOffset = Math.max(this.#maxLastOffset, entry.lastOffset);
    if (this.#tailBytes < pageBytes) return;
    const entries = readEntries(this.#tail);
    this.#pages.push({
      page: this.#storePage(this.#tail),
      minFirstOffset: entries.reduce((min, { firstOffset }) => Math.min(min, firstOffset), Infinity),
      maxLastOffset: entry.lastOffset,
      maxLastStableOffset: entries.reduce((max, { lastStableOffset }) => Math.max(max, lastStableOffset), 0),
    });
    [this.#tail, this.#tailBytes] = [noBytes, 0];
  }

  /**
   * Adds the transactions that overlap [fetchOffset, upperBoundOffset) to `found`. Returns true if later segments need not be
   * searched, because an entry's last stable offset has reached the upper bound.
   */
  collect(range: { fetchOffset: Offset; upperBoundOffset: Offset }, found: AbortedTransaction[]): boolean {
    const { fetchOffset, upperBoundOffset } = range;
    if (this.#maxLastOffset < fetchOffset) return false;
    const search = (bytes: Uint8Array): boolean =>
      readEntries(bytes).some((entry) => {
        if (entry.lastOffset < fetchOffset) return false;
        if (entry.firstOffset < upperBoundOffset) found.push(entry);
        return entry.lastStableOffset >= upperBoundOffset;
      });
    for (let i = this.#firstPageFrom(fetchOffset); i < this.#pages.length; i++) {
      const { page, minFirstOffset, maxLastStableOffset } = this.#pages[i] as FullPage;
      if (minFirstOffset < upperBoundOffset ? search(page.read()) : maxLastStableOffset >= upperBoundOffset) return true;
    }
    return search(this.#tail.subarray(0, this.#tailBytes));
  }

  /** Yields the entries whose marker is at or above `offset`. The index must not change meanwhile. */
  *entries(offset: Offset = 0): Generator<AbortedTransaction, void> {
    for (const chunk of this.#chunksFrom(this.#firstPageFrom(offset))) {
      yield* readEntries(chunk).filter(({ lastOffset }) => lastOffset >= offset);
    }
  }

  /** Yields the first `sizeBytes` of the index file in parts. The index must not change meanwhile. */
  *chunks(sizeBytes: number): Generator<Uint8Array, void> {
    let left = sizeBytes;
    for (const chunk of this.#chunksFrom(0)) {
      if (left <= 0) return;
      yield chunk.subarray(0, left);
      left -= chunk.length;
    }
  }

  /** Returns the CRC of the index file. */
  crc(): number {
    let crc = 0;
    for (const chunk of this.#chunksFrom(0)) crc = crc32c(chunk, 0, chunk.length, crc);
    return crc;
  }

  /** Removes the entries whose marker is at or above `offset`. */
  truncateTo(offset: Offset): void {
    const index = this.#firstPageFrom(offset);
    const [partial = noBytes] = this.#chunksFrom(index);
    const kept = readEntries(partial).filter(({ lastOffset }) => lastOffset < offset);
    this.#dropFrom(index);
    for (const entry of kept) this.append(entry);
  }

  clear(): void {
    this.#dropFrom(0);
  }

  /** Frees the pages. The entries are not removed, so that a late search fails rather than finding nothing. */
  close(): void {
    if (!this.#isClosed) for (const { page } of this.#pages) page.release();
    this.#isClosed = true;
  }

  #dropFrom(index: number): void {
    for (const { page } of this.#pages.splice(index)) if (!this.#isClosed) page.release();
    [this.#tail, this.#tailBytes] = [noBytes, 0];
  }

  /** Returns the index of the first page with a marker at or above `offset`, or the number of pages. */
  #firstPageFrom(offset: Offset): number {
    return floorIndex(this.#pages, offset - 1, ({ maxLastOffset }) => maxLastOffset) + 1;
  }

  *#chunksFrom(index: number): Generator<Uint8Array, void> {
    for (let i = index; i < this.#pages.length; i++) yield (this.#pages[i] as FullPage).page.read();
    if (this.#tailBytes > 0) yield this.#tail.subarray(0, this.#tailBytes);
  }
}
