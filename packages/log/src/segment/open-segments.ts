/**
 * Limits the open segment files, and the in-memory indexes of sealed segments, across all logs.
 *
 * Files are opened on demand. When a limit is exceeded, the least recently used sealed segments are closed. Active segments have
 * their own limit and are closed in the order in which they were opened, so that an append needs no bookkeeping. A segment that
 * is pinned by a read or a sync is never closed (B14). A file with unsynced data may be closed, because a sync covers the writes
 * made through any descriptor.
 */
import { assert } from '@jackdaw/base';
import { ActiveIndexes } from './active-indexes.ts';
import { IndexPages } from './index-pages.ts';

/** What this cache needs to know of a segment. */
export interface Evictable {
  readonly isPinned: boolean;
  /** Bytes of memory in loaded indexes. */
  readonly indexBytes: number;
  /** Closes the file and drops the indexes unless they are unsaved; they load again when needed. */
  evict(): void;
  closeIfUnpinned(): void;
}

export interface OpenSegmentsLimits {
  /** The limit on sealed segments. */
  maxOpenSegments: number;
  /** The limit on the open files of active segments. Default: none. */
  maxActiveFiles?: number;
  /**
   * File descriptors numbered `first` or higher are reserved for syncs and checkpoints. Active segments may hold at most
   * `maxActiveFiles` of them.
   */
  reserve?: { readonly first: number; readonly maxActiveFiles: number };
  maxIndexBytes: number;
  /** The limit on the pages of transaction indexes in memory. */
  maxTransactionIndexBytes?: number;
  /** The limit on the indexes of active segments. Default: none. */
  maxActiveIndexBytes?: number;
}

export const defaultOpenSegmentsLimits: OpenSegmentsLimits = { maxOpenSegments: 512, maxIndexBytes: 64 << 20 };

export class OpenSegments {
  readonly transactionPages: IndexPages;
  readonly activeIndexes: ActiveIndexes;
  readonly #limits: OpenSegmentsLimits;
  /** The index size of each open segment, least recently used first. */
  readonly #sizes = new Map<Evictable, number>();
  #indexBytes = 0;
  /** The active segments whose files may be open, oldest first. */
  readonly #active = new Set<Evictable>();
  readonly #activeInReserve = new Set<Evictable>();

  constructor(limits: OpenSegmentsLimits = defaultOpenSegmentsLimits) {
    this.#limits = limits;
    this.transactionPages = new IndexPages(limits.maxTransactionIndexBytes);
    this.activeIndexes = new ActiveIndexes(limits.maxActiveIndexBytes);
  }

  get count(): number {
    return this.#sizes.size;
  }

  /** Marks the segment as most recently used, which may evict others. */
  touch(segment: Evictable): void {
    this.forget(segment);
    this.#sizes.set(segment, segment.indexBytes);
    this.#indexBytes += segment.indexBytes;
    for (const [other] of this.#sizes) {
      if (this.#sizes.size <= this.#limits.maxOpenSegments && this.#indexBytes <= this.#limits.maxIndexBytes) return;
      if (other === segment || other.isPinned) continue;
      this.forget(other);
      other.evict();
    }
  }

  /** Tracks an active segment's open file, which may close others. */
  addActive(segment: Evictable, descriptor: number): void {
    this.forget(segment);
    const { maxActiveFiles = Number.POSITIVE_INFINITY, reserve } = this.#limits;
    // The OS assigns the lowest free file descriptor, so a high number means that the process is running out of descriptors.
    const isInReserve = reserve !== undefined && descriptor >= reserve.first;
    const [open, limit] = isInReserve ? [this.#activeInReserve, reserve.maxActiveFiles] : [this.#active, maxActiveFiles];
    open.add(segment);
    for (const other of open) {
      if (open.size <= limit) return;
      if (other === segment || other.isPinned) continue;
      open.delete(other);
      other.closeIfUnpinned();
    }
  }

  /** Stops tracking a segment. */
  forget(segment: Evictable): void {
    this.#active.delete(segment);
    this.#activeInReserve.delete(segment);
    this.#indexBytes -= this.#sizes.get(segment) ?? 0;
    this.#sizes.delete(segment);
    assert(this.#sizes.size > 0 || this.#indexBytes === 0, 'index memory is released with its segment', this.#indexBytes);
  }
}
