/**
 * The unfinished operations of one kind in one directory. Each running operation occupies a thread of libuv's pool, and a hung
 * disk never gives it back. So only a limited number run at a time, and the rest wait here in order.
 */
import { YoungSet, type Clock } from '@jackdaw/base';

export class DiskQueue {
  readonly #clock: Clock;
  readonly #maxRunning: number;
  /** The running and the waiting operations, oldest first. */
  readonly #pending = new YoungSet<{ readonly sinceMs: number }>();
  readonly #waiting: (() => void)[] = [];
  #running = 0;
  #finishedCount = 0;
  #finishedTotalMs = 0;
  #lastFinishedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, maxRunning: number) {
    this.#clock = clock;
    this.#maxRunning = maxRunning;
  }

  /** The age of the oldest unfinished operation, or 0 if there is none. */
  get pendingMs(): number {
    const [oldest] = this.#pending;
    return oldest === undefined ? 0 : this.#clock.monotonicMs() - oldest.sinceMs;
  }

  /** How long operations have been pending without any of them finishing. A slow disk resets this, and a hung one does not. */
  get stalledMs(): number {
    return Math.min(this.pendingMs, this.#clock.monotonicMs() - this.#lastFinishedMs);
  }

  /**
   * Returns the mean duration of the operations since the last call, but at least `stalledMs`. Null if there were none. The wait
   * for a thread does not count, because a backlog of work is no sign of a slow disk.
   */
  takeMeanMs(): number | null {
    const meanMs = this.#finishedTotalMs / Math.max(1, this.#finishedCount);
    const isIdle = this.#finishedCount + this.#pending.size === 0;
    this.#finishedCount = 0;
    this.#finishedTotalMs = 0;
    return isIdle ? null : Math.max(meanMs, this.stalledMs);
  }

  /** How long the queue has been empty. */
  get idleMs(): number {
    return this.#pending.size > 0 ? 0 : this.#clock.monotonicMs() - this.#lastFinishedMs;
  }

  /** Starts the operation now if a thread is available to it, and otherwise when one is. */
  run<T>(operation: () => Promise<T>): Promise<T> {
    return this.prepare((turn) => (turn === undefined ? operation() : turn.then(operation)));
  }

  /** Calls the operation at once. If it is given a `turn`, it must await that before it uses a thread. */
  prepare<T>(operation: (turn?: Promise<void>) => Promise<T>): Promise<T> {
    let start = (): void => undefined;
    const turn = this.#running < this.#maxRunning ? undefined : new Promise<void>((resolve) => (start = resolve));
    const result = operation(turn);
    if (turn === undefined) this.#running++;
    else this.#waiting.push(start);
    const entry = { sinceMs: this.#clock.monotonicMs() };
    let startedMs = entry.sinceMs;
    void turn?.then(() => (startedMs = this.#clock.monotonicMs()));
    this.#pending.add(entry);
    const onSettled = (): void => {
      this.#pending.delete(entry);
      this.#finishedCount++;
      this.#finishedTotalMs += this.#clock.monotonicMs() - startedMs;
      // An operation may fail before its turn, and has no thread to pass on until then.
      if (turn === undefined) this.#startNext();
      else void turn.then(() => this.#startNext());
    };
    result.then(onSettled, onSettled);
    return result;
  }

  #startNext(): void {
    this.#lastFinishedMs = this.#clock.monotonicMs();
    const start = this.#waiting.shift();
    if (start === undefined) this.#running--;
    else start();
  }
}
