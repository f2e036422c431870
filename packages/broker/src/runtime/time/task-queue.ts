/** Queues that run asynchronous tasks one at a time. */

/** Runs tasks in the order in which they were added. */
export class TaskQueue {
  #last: Promise<unknown> | null = null;

  get isIdle(): boolean {
    return this.#last === null;
  }

  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last === null ? task() : this.#last.then(task);
    const onDone = (): void => {
      if (this.#last === last) this.#last = null;
    };
    const last: Promise<unknown> = result.then(onDone, onDone);
    this.#last = last;
    return result;
  }
}

/** Runs tasks round-robin by user: each user has at most one task in the shared queue. */
export class FairTaskQueue {
  readonly #shared = new TaskQueue();
  readonly #byOwner = new Map<string, TaskQueue>();
  readonly #whenReady: (() => Promise<void>) | undefined;

  /** If `whenReady` is given, it is called and awaited before each task starts. */
  constructor(whenReady?: () => Promise<void>) {
    this.#whenReady = whenReady;
  }

  async run<T>(owner: string, task: () => Promise<T>): Promise<T> {
    const queue = this.#byOwner.get(owner) ?? new TaskQueue();
    this.#byOwner.set(owner, queue);
    try {
      return await queue.run(() => this.#shared.run(() => this.#whenReady?.().then(task) ?? task()));
    } finally {
      if (queue.isIdle) this.#byOwner.delete(owner);
    }
  }
}
