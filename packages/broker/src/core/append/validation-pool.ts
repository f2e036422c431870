/**
 * The worker threads that validate compressed batches. A thread starts when the others are busy, and stops when it is idle.
 *
 * Jobs are dispatched round-robin by user. A job's bytes are copied only when a thread has room for it, so waiting jobs need no
 * memory beyond that of their requests. The threads are only an optimization: if one fails, its jobs have no results and the
 * event loop validates their batches.
 */
import { errorMessageOf, RoundRobinQueue, sometimes, type Clock, type Timer, type Timers } from '@jackdaw/base';
import { maxJobsPerWorker, type ValidationJob, type ValidationResults, type ValidationWorker } from '@jackdaw/codecs';
import type { Platform } from '../../runtime/platform/platform.ts';

export interface ValidationPoolOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly maxThreads: number;
  readonly startWorker: Platform['startValidationWorker'];
  readonly onFailure: (reason: string) => void;
}

interface Task {
  readonly job: ValidationJob;
  readonly resolve: (results: ValidationResults) => void;
}

interface Thread {
  readonly worker: ValidationWorker;
  readonly running: Task[];
  isReady: boolean;
  /** The number of consecutive watchdog checks that found no progress. */
  quietChecks: number;
}

const watchdogIntervalMs = 5_000;
/**
 * A thread counts as stuck after this many watchdog checks without progress. Checks are counted instead of time, so that a pause
 * of the whole process does not look like a stuck thread.
 */
const checksUntilStuck = 2;
const checksUntilIdle = 6;
const restartBackoffMs = 30_000;
const noResults: ValidationResults = [];

export class ValidationPool {
  readonly #options: ValidationPoolOptions;
  readonly #threads = new Set<Thread>();
  readonly #waiting = new RoundRobinQueue<string, Task>();
  #watchdog: Timer | null = null;
  #noStartBeforeMs = 0;

  constructor(options: ValidationPoolOptions) {
    this.#options = options;
  }

  /** Returns whether a thread is running. If none is, it starts one for later requests. */
  prepare(): boolean {
    if (this.#threads.size === 0) this.#maybeStartThread();
    return this.#hasReadyThread();
  }

  /** Never rejects. The results are empty if no thread could run the job. */
  run(owner: string, job: ValidationJob): Promise<ValidationResults> {
    return new Promise((resolve) => {
      this.#waiting.push(owner, { job, resolve });
      this.#dispatch();
    });
  }

  close(): void {
    this.#noStartBeforeMs = Number.POSITIVE_INFINITY;
    this.#watchdog?.cancel();
    for (const thread of this.#threads) this.#stop(thread);
    this.#dispatch();
  }

  #hasReadyThread(): boolean {
    for (const { isReady } of this.#threads) if (isReady) return true;
    return false;
  }

  #dispatch(): void {
    while (this.#waiting.size > 0) {
      const thread = this.#threadWithRoom();
      if (thread === null && this.#hasReadyThread()) return this.#maybeStartThread();
      const task = this.#waiting.shift() as Task;
      if (thread === null) task.resolve(noResults);
      else this.#post(thread, task);
    }
  }

  /** Prefers the oldest threads, so that the others become idle when the load drops. */
  #threadWithRoom(): Thread | null {
    for (const thread of this.#threads) if (thread.isReady && thread.running.length < maxJobsPerWorker) return thread;
    return null;
  }

  #post(thread: Thread, task: Task): void {
    if (thread.running.length === 0) thread.quietChecks = 0;
    thread.running.push(task);
    thread.worker.post(task.job);
  }

  #maybeStartThread(): void {
    const { clock, timers, maxThreads, startWorker } = this.#options;
    if (startWorker === undefined || this.#threads.size >= maxThreads || clock.monotonicMs() < this.#noStartBeforeMs) return;
    for (const { isReady } of this.#threads) if (!isReady) return;
    try {
      const worker = startWorker({
        onReady: () => this.#onProgress(thread, null),
        onResults: (results) => this.#onProgress(thread, results),
        onError: (error) => {
          if (this.#threads.has(thread)) this.#fail(thread, error.message);
          this.#dispatch();
        },
      });
      const thread: Thread = { worker, running: [], isReady: false, quietChecks: 0 };
      this.#threads.add(thread);
      this.#watchdog ??= timers.setTimer(watchdogIntervalMs, () => this.#checkThreads());
    } catch (error) {
      this.#backOff(errorMessageOf(error));
    }
  }

  #onProgress(thread: Thread, results: ValidationResults | null): void {
    if (!this.#threads.has(thread)) return;
    thread.isReady = true;
    thread.quietChecks = 0;
    if (results !== null) thread.running.shift()?.resolve(results);
    this.#dispatch();
  }

  #checkThreads(): void {
    for (const thread of this.#threads) {
      const isWorking = thread.running.length > 0 || !thread.isReady;
      thread.quietChecks++;
      if (isWorking && thread.quietChecks > checksUntilStuck) this.#fail(thread, 'it stopped responding');
      else if (thread.quietChecks > checksUntilIdle) this.#stop(thread);
    }
    const { timers } = this.#options;
    this.#watchdog = this.#threads.size === 0 ? null : timers.setTimer(watchdogIntervalMs, () => this.#checkThreads());
    this.#dispatch();
  }

  #fail(thread: Thread, reason: string): void {
    if (thread.running.length > 0) sometimes('broker: a validation thread failed with a job');
    this.#stop(thread);
    this.#backOff(reason);
  }

  #backOff(reason: string): void {
    this.#noStartBeforeMs = this.#options.clock.monotonicMs() + restartBackoffMs;
    this.#options.onFailure(reason);
  }

  #stop(thread: Thread): void {
    this.#threads.delete(thread);
    thread.worker.terminate();
    for (const { resolve } of thread.running.splice(0)) resolve(noResults);
  }
}
