/**
 * Supervises the comparisons that read whole partitions: it reports their progress, enforces their time limit, and lets other
 * work run between batches, because the console compares records on a broker's event loop.
 */
import { sleepUnlessAborted, type ClientPlatform, type TopicPartition } from '@jackdaw/client';
import type { ComparedRange } from './compare-records.ts';

export interface ScanProgress extends TopicPartition {
  readonly offset: number;
  readonly endOffset: number;
}

export interface ScanOptions {
  /** The time limit for all partitions together. Those that are not finished by then are reported as unknown. */
  readonly scanTimeoutMs?: number;
  /** Called every few seconds while records are being read. */
  readonly onProgress?: (progress: ScanProgress) => void;
}

export class ScanTimeoutError extends Error {
  override readonly name = 'ScanTimeoutError';
}

const progressIntervalMs = 5_000;
const yieldIntervalMs = 20;

export class ScanMonitor {
  readonly #platform: ClientPlatform;
  readonly #options: ScanOptions;
  readonly #startMs: number;
  #reportedMs: number;
  #yieldedMs: number;

  constructor(platform: ClientPlatform, options: ScanOptions) {
    this.#platform = platform;
    this.#options = options;
    this.#startMs = this.#reportedMs = this.#yieldedMs = platform.clock.monotonicMs();
  }

  /**
   * Returns the range with an `onBatch` hook that reports progress, enforces the time limit and yields to the event loop. Throws
   * if the range has records and no time is left.
   */
  watch(range: ComparedRange): ComparedRange {
    if (range.startOffset < range.endOffset) this.#expectTimeLeft();
    return { ...range, onBatch: (offset) => this.#onBatch(range, offset) };
  }

  async #onBatch({ topic, partition, endOffset }: ComparedRange, offset: number): Promise<void> {
    const { clock, scheduler } = this.#platform;
    const nowMs = clock.monotonicMs();
    if (nowMs - this.#yieldedMs < yieldIntervalMs) return;
    this.#expectTimeLeft();
    if (nowMs - this.#reportedMs >= progressIntervalMs) {
      this.#reportedMs = nowMs;
      this.#options.onProgress?.({ topic, partition, offset: Math.min(offset, endOffset), endOffset });
    }
    await sleepUnlessAborted(scheduler, 0, undefined);
    this.#yieldedMs = clock.monotonicMs();
  }

  #expectTimeLeft(): void {
    const { scanTimeoutMs = Infinity } = this.#options;
    if (this.#platform.clock.monotonicMs() - this.#startMs < scanTimeoutMs) return;
    throw new ScanTimeoutError(`reading the compacted topics takes longer than ${scanTimeoutMs} ms`);
  }
}
