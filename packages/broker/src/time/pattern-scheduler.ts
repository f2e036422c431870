/**
 * Runs all work on the regular expressions of clients: subscriptions, the gateway's `topic_pattern` and ListTransactions.
 *
 * A task is a generator whose steps take a few milliseconds. All tasks together get at most one time slice per event-loop turn.
 * Users take turns step by step, so more connections, groups or patterns gain a user nothing.
 */
import { RoundRobinQueue, Slices, type EventLoop } from '@jackdaw/base';

/** The maximum number of one user's tasks. */
const maxPatternTasks = 256;
/** Once all users together have this many tasks, only a user without any may add one. */
const maxTotalPatternTasks = 4_096;

export const tooManyPatternsMessage =
  `too many regular expressions are being matched; the limit is ${maxPatternTasks} for a user ` +
  `and ${maxTotalPatternTasks} for the broker, so retry later or use simpler ones`;

export type PatternOutcome<T> = { readonly kind: 'done'; readonly value: T } | { readonly kind: 'cancelled' | 'rejected' };

export interface PatternTaskOptions {
  readonly owner: string;
  /** Checked before each step. */
  readonly isCancelled?: () => boolean;
}

interface Task {
  readonly owner: string;
  /** Runs one step, and returns whether the task has ended. */
  readonly step: () => boolean;
}

export class PatternScheduler {
  readonly #loop: EventLoop;
  readonly #tasks = new RoundRobinQueue<string, Task>();
  readonly #counts = new Map<string, number>();
  readonly #backgroundKeys = new Set<string>();
  #isRunning = false;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** Runs `steps` to the end. If the scheduler is idle, the first steps may run before this returns. */
  run<T>(steps: Iterator<void, T>, { owner, isCancelled }: PatternTaskOptions): Promise<PatternOutcome<T>> {
    if (!this.#hasRoom(owner, 1)) return Promise.resolve({ kind: 'rejected' });
    this.#counts.set(owner, (this.#counts.get(owner) ?? 0) + 1);
    return new Promise((resolve, reject: (error: Error) => void) => {
      const step = (): boolean => {
        try {
          const result = isCancelled?.() === true ? null : steps.next();
          if (result === null) resolve({ kind: 'cancelled' });
          else if (result.done === true) resolve({ kind: 'done', value: result.value });
          else return false;
        } catch (error) {
          reject(error as Error);
        }
        return true;
      };
      this.#tasks.push(owner, { owner, step });
      if (this.#isRunning) return;
      this.#isRunning = true;
      const slices = new Slices('regular expressions', this.#loop);
      if (slices.isOver) slices.next(() => this.#runSlice(slices));
      else this.#runSlice(slices);
    });
  }

  /**
   * Starts a task that no client waits for, unless one with this key is running or the queue is half full. The other half is left
   * to requests.
   */
  runInBackground(steps: Iterator<void, void>, owner: string, key: string): void {
    if (this.#backgroundKeys.has(key) || !this.#hasRoom(owner, 0.5)) return;
    this.#backgroundKeys.add(key);
    void this.run(steps, { owner }).finally(() => this.#backgroundKeys.delete(key));
  }

  #hasRoom(owner: string, share: number): boolean {
    const count = this.#counts.get(owner) ?? 0;
    return count === 0 || (count < share * maxPatternTasks && this.#tasks.size < share * maxTotalPatternTasks);
  }

  #runSlice(slices: Slices): void {
    for (let task = this.#tasks.shift(); task !== undefined; task = this.#tasks.shift()) {
      if (task.step()) this.#release(task.owner);
      else this.#tasks.push(task.owner, task);
      if (this.#tasks.size > 0 && slices.isOver) {
        slices.next(() => this.#runSlice(slices));
        return;
      }
    }
    this.#isRunning = false;
  }

  #release(owner: string): void {
    const count = (this.#counts.get(owner) ?? 0) - 1;
    if (count > 0) this.#counts.set(owner, count);
    else this.#counts.delete(owner);
  }
}
