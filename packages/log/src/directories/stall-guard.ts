/**
 * Keeps work that spans several log directories from waiting for one whose disk has stopped responding.
 */
import type { Timer, Timers } from '@jackdaw/base';

export interface StallDetection {
  readonly timers: Timers;
  /** How long operations in the log directory have been pending without any of them finishing. */
  readonly stalledMs: (path: string) => number;
  /** Receives the errors of work that was left running in the background. */
  readonly onError: (error: unknown) => void;
}

export class StallGuard {
  readonly #detection: StallDetection | undefined;
  readonly #timeoutMs: number;
  /** The directories in which work was left running. They get no more until it ends, which bounds the memory that it holds. */
  readonly #busy = new Set<string>();

  /** Without `detection`, the guard waits for all work. */
  constructor(detection: StallDetection | undefined, timeoutMs: number) {
    this.#detection = detection;
    this.#timeoutMs = timeoutMs;
  }

  /** Resolves to null if the work was skipped, or if the directory stalled and the work continues in the background. */
  run<T>(path: string, work: () => Promise<T>): Promise<T | null> {
    if (this.#detection === undefined) return work();
    const { timers, stalledMs, onError } = this.#detection;
    if (this.#busy.has(path) || stalledMs(path) >= this.#timeoutMs) return Promise.resolve(null);
    const running = work();
    let timer: Timer | undefined;
    const stalled = new Promise<null>((resolve) => {
      const check = (): void => {
        const leftMs = this.#timeoutMs - stalledMs(path);
        if (leftMs > 0) {
          timer = timers.setTimer(Math.ceil(leftMs), check);
          return;
        }
        this.#busy.add(path);
        void running.catch(onError).finally(() => this.#busy.delete(path));
        resolve(null);
      };
      check();
    });
    return Promise.race([running, stalled]).finally(() => timer?.cancel());
  }
}
