/**
 * Triggers minor garbage collections to free dead buffers before they pile up.
 *
 * Record bytes live outside V8's heap and are referenced by small, young objects, so a minor collection (1 to 3 ms) frees
 * nearly all of them. V8 starts too few of them by itself, and leaves the buffers to full collections (20 to 50 ms each).
 * Measured with Node 24 and producer-perf with 1 KiB records:
 * peak memory fell from 190 to 138 MB, CPU time by a tenth, and full collections from 16 to 1.
 */
import { getHeapStatistics } from 'node:v8';

/**
 * The growth in external memory that triggers a collection. A lower value would promote live buffers to the old generation,
 * which only a full collection frees.
 */
const maxGarbageBytes = 10 << 20;

export class BufferCollector {
  readonly #collect: (type: 'minor') => void;
  /** An estimate of live external memory: the lowest reading since the last collection. */
  #usedBytes = Infinity;

  constructor(collect: (type: 'minor') => void) {
    this.#collect = collect;
  }

  /** Runs a minor collection if enough garbage has accumulated. Takes the size of external memory, and returns what is left. */
  maybeCollect(bytes: number): number {
    this.#usedBytes = Math.min(this.#usedBytes, bytes);
    if (bytes - this.#usedBytes < maxGarbageBytes) return bytes;
    this.#collect('minor');
    this.#usedBytes = getHeapStatistics().external_memory;
    return this.#usedBytes;
  }
}
