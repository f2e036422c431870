/**
 * An LRU cache that limits the open files and in-memory indexes of sealed segments across all logs.
 *
 * Each log keeps its active segment open. Sealed segments are opened on demand, and the least recently used are closed when a
 * limit is exceeded. A segment that is pinned by a read is never closed (B14).
 */
import { assert } from '@jackdaw/base';

/** What this cache needs to know of a segment. */
export interface Evictable {
  readonly isPinned: boolean;
  /** Bytes of memory in loaded indexes. */
  readonly indexBytes: number;
  /** Closes the file and drops the indexes; they load again when needed. */
  evict(): void;
}

export interface OpenSegmentsLimits {
  maxOpenSegments: number;
  maxIndexBytes: number;
}

export const defaultOpenSegmentsLimits: OpenSegmentsLimits = { maxOpenSegments: 512, maxIndexBytes: 64 << 20 };

export class OpenSegments {
  readonly #limits: OpenSegmentsLimits;
  /** The index size of each open segment, least recently used first. */
  readonly #sizes = new Map<Evictable, number>();
  #indexBytes = 0;

  constructor(limits: OpenSegmentsLimits = defaultOpenSegmentsLimits) {
    this.#limits = limits;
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

  /** Stops tracking a segment that was deleted or became active. */
  forget(segment: Evictable): void {
    this.#indexBytes -= this.#sizes.get(segment) ?? 0;
    this.#sizes.delete(segment);
    assert(this.#sizes.size > 0 || this.#indexBytes === 0, 'index memory is released with its segment', this.#indexBytes);
  }
}
