/**
 * Runs a shard's work that visits every group or transactional id, such as expiry, in short steps.
 *
 * A task is a generator. It yields how many entries or records it has handled, and must hold no stale state across a `yield`,
 * because requests are served in between. The shard takes the first step itself, and the broker the others, in time slices.
 */

/**
 * A background task. It yields the number of entries or records that it has handled, or `wait` to be suspended until the broker's
 * next tick, for example while its appends are in flight.
 */
export type Task = Generator<number | 'wait', void>;

/**
 * How many entries or records a task handles in one step. It is small, because every shard may take a step in the same event-loop
 * turn.
 */
export const workPerStep = 64;

export class BackgroundTasks {
  readonly #running = new Map<string, Task>();
  #isStepping = false;

  get size(): number {
    return this.#running.size;
  }

  isRunning(name: string): boolean {
    return this.#running.has(name);
  }

  /** Starts the task and takes its first step, unless a task of that name is still running. */
  start(name: string, task: Task): void {
    if (this.#running.has(name)) return;
    this.#running.set(name, task);
    if (!this.#isStepping) this.#advance(name, task);
  }

  /** Advances every task by one step. Returns whether any can continue at once. */
  step(): boolean {
    let canContinue = false;
    for (const [name, task] of this.#running) canContinue = this.#advance(name, task) || canContinue;
    return canContinue;
  }

  clear(): void {
    this.#running.clear();
  }

  #advance(name: string, task: Task): boolean {
    this.#isStepping = true;
    try {
      for (let work = 0; work < workPerStep;) {
        const { done, value } = task.next();
        if (done === true) this.#running.delete(name);
        if (done === true || value === 'wait') return false;
        work += value;
      }
      return true;
    } finally {
      this.#isStepping = false;
    }
  }
}
