/**
 * Paces all work on large batches by the memory that the process's buffers use.
 *
 * Requests, responses and replication streams have their own memory limits. Work on a batch also needs memory for a moment: to
 * read it from disk, decompress it or rewrite it. Many components do that, so the total size of all buffers is measured instead
 * of counted. The measurement includes garbage, and callers have nothing to release.
 */
import type { Clock, Timers } from '@jackdaw/base';
import { sleep } from '../time/sleep.ts';
import { TaskQueue } from '../time/task-queue.ts';

export interface BatchMemoryOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly limitBytes: number;
  /** The size of all buffers, including those that are garbage. */
  readonly usedBytes: () => number;
  readonly collectGarbage: () => void;
}

/**
 * The longest that the first task in the queue waits for buffer memory before it proceeds anyway. The memory may belong to that
 * task, or to requests that wait for it, so waiting longer could deadlock.
 */
const maxBatchMemoryWaitMs = 1_000;
/** Replaces `maxBatchMemoryWaitMs` while the buffers exceed the limit by half, because the process may then run out of memory. */
const maxOverloadWaitMs = 5_000;
const pollMs = 20;
/** After a forced garbage collection, the next one waits for this multiple of its duration. */
const collectionPauseFactor = 4;

export class BatchMemory {
  readonly #options: BatchMemoryOptions;
  readonly #queue = new TaskQueue();
  #nextCollectionMs = -Infinity;
  #stateBytes = (): number => 0;

  constructor(options: BatchMemoryOptions) {
    this.#options = options;
  }

  /**
   * Excludes `stateBytes` from the measured memory. It is the size of the buffers that hold lasting state, which waiting would
   * not free.
   */
  exclude(stateBytes: () => number): void {
    this.#stateBytes = stateBytes;
  }

  /** Allocates an uninitialized buffer once it fits. Rejects with RangeError if the system has no memory for it. */
  allocate(sizeBytes: number): Promise<Uint8Array> {
    return this.#queue.run(async () => {
      await this.#waitFor(sizeBytes);
      return Buffer.allocUnsafeSlow(sizeBytes);
    });
  }

  /** Resolves when the buffers are within the limit. Call it before work whose size is not known yet, such as decompression. */
  async whenAvailable(): Promise<void> {
    if (!this.#fits(0)) await this.#queue.run(() => this.#waitFor(0));
  }

  async #waitFor(sizeBytes: number): Promise<void> {
    const { clock, timers, limitBytes } = this.#options;
    const startMs = clock.monotonicMs();
    // Wait for at most half of the limit, so that a batch near or above the limit proceeds at once when little else is in memory.
    const neededBytes = Math.min(sizeBytes, limitBytes / 2);
    while (!this.#fits(neededBytes)) {
      const waitedMs = clock.monotonicMs() - startMs;
      if (clock.monotonicMs() >= this.#nextCollectionMs) this.#collect();
      const maxWaitMs = this.#fits(neededBytes - limitBytes / 2) ? maxBatchMemoryWaitMs : maxOverloadWaitMs;
      if (waitedMs >= maxWaitMs || this.#fits(neededBytes)) return;
      await sleep(timers, pollMs);
    }
  }

  #fits(sizeBytes: number): boolean {
    return this.#options.usedBytes() - this.#stateBytes() + sizeBytes <= this.#options.limitBytes;
  }

  #collect(): void {
    const { clock, collectGarbage } = this.#options;
    const startMs = clock.monotonicMs();
    collectGarbage();
    const endMs = clock.monotonicMs();
    this.#nextCollectionMs = endMs + collectionPauseFactor * (endMs - startMs);
  }
}
