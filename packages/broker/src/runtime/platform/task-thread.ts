/**
 * A worker thread for tasks that would block the event loop for longer than clients, the quorum and other brokers can wait.
 *
 * It runs one task at a time. Users share its time equally (start-time fair queuing), so one user's expensive tasks delay
 * another user by at most one task. The thread starts with the first task and stops when it is idle. If a task exceeds the time
 * or memory limit, only that task fails, and the thread is replaced. The simulator has no threads, because their timing is not
 * deterministic.
 */
import { Worker } from 'node:worker_threads';
import type { Clock, Timer, Timers } from '@jackdaw/base';
import { outOfMemoryCode, TaskProcess } from './task-process.ts';

export interface TaskThreadOptions<Task, Result> {
  readonly clock: Clock;
  readonly timers: Timers;
  /** The worker's self-contained bundle, built by `npm run build`. */
  readonly program: URL;
  /** Runs the thread in a child process, which costs memory and time for each task, but cannot abort the broker. */
  readonly isIsolated?: boolean;
  /** The timeout for one task. */
  readonly timeoutMs: number | (() => number);
  /** Returns the heap limit of the next thread, if it needs more than the default. */
  readonly heapBytes?: () => number;
  /** How long the thread stays after its last task. Defaults to 30 s. */
  readonly idleMs?: number;
  /** Builds the message and the transfer list for a task. By default the task itself is sent. */
  readonly pack?: (task: Task) => { readonly message: unknown; readonly transfer: readonly ArrayBuffer[] };
  /** How long the thread sleeps after a result, to leave CPU time for other work. */
  readonly restMs?: (result: Result) => number;
  readonly tooLong: (task: Task) => Error;
  /** Builds the error for a task that has waited too long for its turn. */
  readonly busy: (message: string) => Error;
  readonly failed: (error: Error) => Error;
  readonly stopping: () => Error;
}

interface Job<Task, Result> {
  readonly task: Task;
  readonly account: Account<Task, Result>;
  readonly queuedMs: number;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: Error) => void;
}

interface Account<Task, Result> {
  readonly jobs: Job<Task, Result>[];
  /** The thread's time that this owner has used, on the scale of `#virtualMs`. The owner with the least runs next. */
  usedMs: number;
}

const defaultIdleMs = 30_000;
const maxQueueMs = 30_000;
const busyMessage = `the request waited more than ${maxQueueMs / 1_000} s for a worker thread; retry, or send fewer at a time`;
/**
 * Node can stop a worker that reaches this limit gradually. A single allocation that exceeds it by more than 16 MiB ends the
 * whole process, so tasks that are not isolated must limit the size of each string and array that they build.
 */
const defaultHeapBytes = 64 * 1024 * 1024;
const youngGenerationMb = 6;
/** By default, V8 reserves 512 MiB for the compiled code of each thread, and `ulimit -d` counts all of it. */
const codeRangeSizeMb = 32;
/**
 * A request submits its tasks one by one. So after a task, the thread waits this long for the same user's next one before it
 * starts the task of a user who has used much more time.
 */
const anticipationMs = 20;
const heavierByMs = 100;

export class TaskThread<Task, Result> {
  readonly #options: TaskThreadOptions<Task, Result>;
  readonly #accounts = new Map<string, Account<Task, Result>>();
  /** The `usedMs` of the running task's owner when the task began. An owner that was idle starts from here. */
  #virtualMs = 0;
  #running: Job<Task, Result> | null = null;
  #startedMs = 0;
  #worker: Worker | TaskProcess | null = null;
  /** Whether earlier tasks may have filled the worker's caches. */
  #isWorkerUsed = false;
  #timer: Timer | null = null;
  #restsUntilMs = 0;
  /** The highest `usedMs` among the owners that caused the current sleep. An owner with much less usage can skip it. */
  #restCauseUsedMs = 0;
  #anticipated: { readonly account: Account<Task, Result>; readonly untilMs: number } | null = null;
  #isClosed = false;

  constructor(options: TaskThreadOptions<Task, Result>) {
    this.#options = options;
  }

  /** `owner` is the principal, or the address of an anonymous client. */
  run(task: Task, owner: string): Promise<Result> {
    if (this.#isClosed) return Promise.reject(this.#options.stopping());
    return new Promise((resolve, reject) => {
      const account = this.#accounts.get(owner) ?? { jobs: [], usedMs: 0 };
      this.#accounts.set(owner, account);
      account.usedMs = Math.max(account.usedMs, this.#virtualMs);
      account.jobs.push({ task, account, queuedMs: this.#options.clock.monotonicMs(), resolve, reject });
      if (this.#running === null) this.#next();
    });
  }

  close(): void {
    this.#isClosed = true;
    const reason = this.#options.stopping();
    for (const { jobs } of this.#accounts.values()) for (const { reject } of jobs.splice(0)) reject(reason);
    this.#stopWorker();
    this.#finish()?.reject(reason);
  }

  #next(): void {
    const { clock, timers, idleMs = defaultIdleMs } = this.#options;
    this.#timer?.cancel();
    if (this.#isClosed) return;
    const nowMs = clock.monotonicMs();
    const account = this.#nextAccount(nowMs);
    if (account === null) {
      this.#timer = timers.setTimer(idleMs, () => {
        this.#stopWorker();
        this.#accounts.clear();
      });
      return;
    }
    const anticipated = this.#anticipated;
    const isAnticipating = anticipated !== null && anticipated.account.usedMs + heavierByMs < account.usedMs;
    const restsUntilMs = account.usedMs + heavierByMs < this.#restCauseUsedMs ? 0 : this.#restsUntilMs;
    const waitMs = Math.max(restsUntilMs, isAnticipating ? anticipated.untilMs : 0) - nowMs;
    if (waitMs > 0) {
      this.#timer = timers.setTimer(waitMs, () => this.#next());
      return;
    }
    this.#virtualMs = account.usedMs;
    this.#startedMs = nowMs;
    this.#send(account.jobs.shift() as Job<Task, Result>);
  }

  /** Returns the waiting owner with the least usage. Also rejects tasks that have waited too long, and removes idle owners. */
  #nextAccount(nowMs: number): Account<Task, Result> | null {
    let next: Account<Task, Result> | null = null;
    for (const [owner, account] of this.#accounts) {
      const { jobs, usedMs } = account;
      while (jobs[0] !== undefined && nowMs - jobs[0].queuedMs > maxQueueMs)
        jobs.shift()?.reject(this.#options.busy(busyMessage));
      if (jobs.length === 0 && usedMs <= this.#virtualMs) this.#accounts.delete(owner);
      if (jobs.length > 0 && (next === null || usedMs < next.usedMs)) next = account;
    }
    return next;
  }

  #send(job: Job<Task, Result>): void {
    const { timers, timeoutMs, tooLong, pack } = this.#options;
    this.#running = job;
    this.#timer = timers.setTimer(typeof timeoutMs === 'number' ? timeoutMs : timeoutMs(), () => this.#fail(tooLong(job.task)));
    try {
      this.#worker ??= this.#startWorker();
      const { message, transfer } = pack?.(job.task) ?? { message: job.task, transfer: [] };
      this.#worker.postMessage(message, transfer);
    } catch (error) {
      this.#fail(this.#options.failed(error instanceof Error ? error : new Error(String(error))));
    }
  }

  get #heapBytes(): number {
    return Math.max(defaultHeapBytes, this.#options.heapBytes?.() ?? 0);
  }

  #startWorker(): Worker | TaskProcess {
    const { program, isIsolated = false } = this.#options;
    const resourceLimits = {
      maxOldGenerationSizeMb: Math.ceil(this.#heapBytes / 2 ** 20),
      maxYoungGenerationSizeMb: youngGenerationMb,
      codeRangeSizeMb,
    };
    // Do not inherit this process's options. Under a test runner they would make the worker load the runner.
    const worker = isIsolated
      ? new TaskProcess(program, resourceLimits)
      : new Worker(program, { execArgv: [], env: {}, resourceLimits });
    worker.unref();
    const events = worker instanceof TaskProcess ? worker.events : worker;
    events.on('message', (result: Result) => {
      if (worker === this.#worker) this.#onResult(result);
    });
    events.on('error', (error: Error) => {
      if (worker === this.#worker) this.#onWorkerError(error);
    });
    return worker;
  }

  #onResult(result: Result): void {
    const { clock, restMs } = this.#options;
    const job = this.#finish();
    this.#isWorkerUsed = true;
    // If this task ran during the thread's sleep, add the skipped time to the next sleep, so that the thread's CPU share stays
    // the same.
    const skippedMs = Math.max(0, this.#restsUntilMs - this.#startedMs);
    this.#restCauseUsedMs = Math.max(skippedMs > 0 ? this.#restCauseUsedMs : 0, job?.account.usedMs ?? 0);
    this.#restsUntilMs = clock.monotonicMs() + skippedMs + (restMs?.(result) ?? 0);
    this.#anticipated = job === null ? null : { account: job.account, untilMs: clock.monotonicMs() + anticipationMs };
    job?.resolve(result);
    this.#next();
  }

  #onWorkerError(error: Error): void {
    const isOutOfMemory = 'code' in error && error.code === outOfMemoryCode;
    if (isOutOfMemory && this.#isWorkerUsed) {
      // Caches filled by earlier tasks, possibly of other users, may have used up the heap. Retry the task once in a new thread.
      this.#stopWorker();
      const job = this.#finish();
      job?.account.jobs.unshift(job);
      this.#next();
      return;
    }
    const cause = isOutOfMemory ? new Error(`it needs more than ${this.#heapBytes} bytes of memory`) : error;
    this.#fail(this.#options.failed(cause));
  }

  #fail(reason: Error): void {
    this.#stopWorker();
    this.#finish()?.reject(reason);
    this.#next();
  }

  /** Charges the running task's time to its owner, and returns the task. */
  #finish(): Job<Task, Result> | null {
    const job = this.#running;
    this.#running = null;
    this.#timer?.cancel();
    if (job !== null) job.account.usedMs += this.#options.clock.monotonicMs() - this.#startedMs;
    return job;
  }

  #stopWorker(): void {
    void this.#worker?.terminate();
    this.#worker = null;
    this.#isWorkerUsed = false;
  }
}
