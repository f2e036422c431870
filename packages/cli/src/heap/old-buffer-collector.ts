/**
 * Triggers full garbage collections when dead buffers threaten to exhaust a small broker's memory.
 *
 * Requests and responses that wait for a second survive minor collections, so only a full one frees their buffers. V8 starts that
 * after 64 MB or more of growth, whatever the process's memory limit. That is soon enough for a broker with 1 GiB or more.
 */
import { getHeapStatistics } from 'node:v8';

export class OldBufferCollector {
  readonly #collect: (type: 'full') => void;
  /** Buffers up to this total are no threat. */
  readonly #harmlessBytes: number;
  readonly #maxGarbageBytes: number;
  /** An estimate of live external memory: the lowest reading since the last collection. */
  #usedBytes = Infinity;

  constructor(collect: (type: 'full') => void, memoryBytes: number) {
    this.#collect = collect;
    this.#harmlessBytes = (memoryBytes * 3) / 8;
    this.#maxGarbageBytes = memoryBytes / 16;
  }

  /** `bytes` is the current size of external memory. Call this after any minor collection that is due. */
  maybeCollect(bytes: number): void {
    this.#usedBytes = Math.min(this.#usedBytes, bytes);
    if (bytes < this.#harmlessBytes || bytes - this.#usedBytes < this.#maxGarbageBytes) return;
    this.#collect('full');
    this.#usedBytes = getHeapStatistics().external_memory;
  }
}
