/**
 * Stops a schedule partition from accepting records while a config change that disables scheduling is in progress. Otherwise a
 * record could be acknowledged after the pending records were counted, and never be delivered.
 */
import type { Clock } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { AppendProgress } from '../../core/append/append-result.ts';

export class WriteFence {
  readonly #clock: Clock;
  /** The monotonic time at which each config change's fence expires. */
  readonly #expiryMs = new Map<string, number>();
  /**
   * The accepted batches that may not be in the log yet, oldest first. The append can be delayed: a transaction's first batch is
   * verified with its coordinator first.
   */
  readonly #accepted = new Set<AppendProgress>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isFenced(): boolean {
    for (const [id, expiryMs] of this.#expiryMs) if (expiryMs <= this.#clock.monotonicMs()) this.#expiryMs.delete(id);
    return this.#expiryMs.size > 0;
  }

  /** Whether every accepted batch has been appended or has failed. */
  get isDrained(): boolean {
    this.#forgetSettled();
    return this.#accepted.size === 0;
  }

  fence(id: string, durationMs: number): void {
    this.#expiryMs.set(id, this.#clock.monotonicMs() + durationMs);
  }

  release(id: string): void {
    this.#expiryMs.delete(id);
  }

  onAccepted(progress: AppendProgress): void {
    this.#forgetSettled();
    this.#accepted.add(progress);
  }

  #forgetSettled(): void {
    for (const progress of this.#accepted) {
      if (progress.lastOffset < 0 && progress.errorCode === ErrorCode.NONE) return;
      this.#accepted.delete(progress);
    }
  }
}
