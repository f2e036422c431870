/**
 * Keeps a job that crashes its worker from taking other jobs with it to the dead-letter topic.
 *
 * A crash uses up an attempt of every job that the worker held, and those jobs tend to be redelivered together. From the third
 * attempt on, the leader reports whether a job's previous attempt was interrupted. The worker then stops fetching, and runs each
 * such suspect alone. A crash in a last attempt counts only if the worker has first told the leader that the job runs alone.
 *
 * Killing a worker also makes suspects, and running long ones in turn would take hours, so these pauses are limited to a small
 * share of the worker's time. The limit does not apply to a job whose last attempt the leader has excused.
 *
 * A crash ends the whole process, so its other workers pause too, and only one suspect in the process has its turn at a time.
 * Their handlers may run for hours, or wait for each other's queues, so workers hold each other up for a limited time. After
 * that, only their interrupted jobs still wait for the turn to end, and those for a few minutes at most.
 *
 * Apache Kafka does not report interruptions. There, a job on one of its last two attempts starts at once and pauses its own
 * worker's fetching, even after ordinary errors.
 */
import { firstIsolatedAttempt, previousAttempts } from '@jackdaw/protocol';
import type { HeldJob } from './held-job.ts';
import type { ProcessWorker, ProcessWorkers } from './process-workers.ts';

const maxPauseMs = 10_000;
const pauseFraction = 0.1;
/** A repeated last attempt can exceed the pause budget by hours, which must not disable isolation for even longer. */
const maxOverdraftMs = 1_000;
/** How long a worker pauses for other workers' suspects, or waits for other workers' handlers, without a break. */
const maxSharedPauseMs = 60_000;
/** How long interrupted jobs wait for another worker's turn to end. The job that has the turn may be waiting for one of them. */
const maxTurnWaitMs = 300_000;
/** How long fetches stay sequential after the worker starts or sees a redelivery. */
const sequentialFetchMs = 10_000;

export interface CrashIsolationOptions {
  readonly worker: ProcessWorker;
  readonly workers: ProcessWorkers;
  /** Returns the group's `share.delivery.count.limit`. */
  readonly maxAttempts: () => number;
  /** Must stay true until the leader has confirmed the job's outcome. */
  readonly isHeld: (job: HeldJob) => boolean;
  /** Asks for the locks to be renewed now, which tells the leaders whether each job runs alone. */
  readonly renewLocks: () => void;
  /** Called repeatedly while an excused job keeps the worker paused beyond the usual limit. */
  readonly onLongPause: (job: HeldJob) => void;
}

export class CrashIsolation {
  readonly #options: CrashIsolationOptions;
  readonly #suspects = new Set<HeldJob>();
  /** The suspect whose turn it is. No other job starts until the leader knows that this one is no longer running alone. */
  #current: HeldJob | undefined;
  #pauseBudgetMs = maxPauseMs;
  #isPaused = false;
  /** Since when some worker of the process has been isolating jobs. */
  #sharedSinceMs: number | undefined;
  #isSharedPauseOver = false;
  /** The worker that has the turn, and since when. */
  #turn: { readonly worker: ProcessWorker | null; readonly sinceMs: number } = { worker: null, sinceMs: 0 };
  #updatedAtMs: number;
  #sequentialUntilMs: number;

  constructor(options: CrashIsolationOptions, nowMs: number) {
    this.#options = options;
    this.#updatedAtMs = nowMs;
    this.#sequentialUntilMs = nowMs + sequentialFetchMs;
    options.workers.all.add(options.worker);
  }

  /** Lets the other workers go on, even if this one has abandoned a handler that is still running. */
  close(): void {
    this.#options.workers.all.delete(this.#options.worker);
    this.#publish(false, false);
  }

  onAcquired(job: HeldJob, nowMs: number): void {
    const { attempt, previousAttempt } = job.acquired;
    if (attempt > 1) this.#sequentialUntilMs = nowMs + sequentialFetchMs;
    if (attempt < firstIsolatedAttempt || previousAttempt === previousAttempts.reported) return;
    const { attempts = this.#options.maxAttempts() } = job.policy;
    if (wasInterrupted(job) || attempt >= attempts - 1) this.#suspects.add(job);
  }

  /** Returns true if only one fetch may be in flight, because two leaders could each return a last attempt. */
  isSequential(nowMs: number): boolean {
    return nowMs < this.#sequentialUntilMs;
  }

  mayStart(job: HeldJob): boolean {
    if (this.#current !== undefined) return job === this.#current && job.isIsolationConfirmed;
    const { turn } = this.#options.workers;
    if (turn !== null) {
      const isWaitOver = turn === this.#turn.worker && this.#updatedAtMs - this.#turn.sinceMs >= maxTurnWaitMs;
      return isWaitOver || (this.#isSharedPauseOver && !wasInterrupted(job));
    }
    return !wasInterrupted(job) || !this.#suspects.has(job);
  }

  /** Gives the next suspect its turn once no handler is running. Returns whether fetching must pause. */
  update(nowMs: number): boolean {
    const { isolating } = this.#options.workers;
    const elapsedMs = nowMs - this.#updatedAtMs;
    this.#updatedAtMs = nowMs;
    const changeMs = elapsedMs * pauseFraction - (this.#isPaused ? elapsedMs : 0);
    this.#pauseBudgetMs = Math.max(-maxOverdraftMs, Math.min(maxPauseMs, this.#pauseBudgetMs + changeMs));
    for (const job of this.#suspects) {
      if (!this.#options.isHeld(job)) this.#suspects.delete(job);
      else if (this.#pauseBudgetMs < 1) this.#onBudgetUsed(job);
    }
    const current = this.#current;
    if (current !== undefined && (!this.#options.isHeld(current) || (!current.isAlone && current.isIsolationConfirmed))) {
      this.#current = undefined;
    }
    const next = this.#suspects.size > 0 ? [...this.#suspects].find(wasInterrupted) : undefined;
    if (this.#current === undefined && next !== undefined && this.#mayTakeTurn()) {
      this.#current = next;
      this.#declare(next, true);
    }
    this.#publish((this.#current ?? next) !== undefined, this.#current !== undefined);
    const { turn } = this.#options.workers;
    if (turn !== this.#turn.worker) this.#turn = { worker: turn, sinceMs: nowMs };
    this.#sharedSinceMs = isolating.size > 0 ? (this.#sharedSinceMs ?? nowMs) : undefined;
    this.#isSharedPauseOver = nowMs - (this.#sharedSinceMs ?? nowMs) >= maxSharedPauseMs;
    this.#isPaused = this.#suspects.size > 0 || this.#current !== undefined;
    return this.#isPaused || (isolating.size > 0 && !this.#isSharedPauseOver);
  }

  #mayTakeTurn(): boolean {
    const { worker, workers } = this.#options;
    if ((workers.turn ?? worker) !== worker) return false;
    return this.#isSharedPauseOver ? worker.isIdle() : [...workers.all].every((one) => one.isIdle());
  }

  /** Updates this worker's part of the shared state, and wakes the others if it has changed. */
  #publish(isIsolating: boolean, hasTurn: boolean): void {
    const { worker, workers } = this.#options;
    const hadTurn = workers.turn === worker;
    if (isIsolating === workers.isolating.has(worker) && hasTurn === hadTurn) return;
    if (isIsolating) workers.isolating.add(worker);
    else workers.isolating.delete(worker);
    if (hasTurn !== hadTurn) workers.turn = hasTurn ? worker : null;
    for (const other of workers.all) if (other !== worker) other.wake();
  }

  /** Stops isolating this job permanently, so that it does not pause the worker again once pauses are allowed. */
  #onBudgetUsed(job: HeldJob): void {
    if (job.acquired.previousAttempt === previousAttempts.excused) return this.#options.onLongPause(job);
    this.#suspects.delete(job);
    if (job.isAlone) this.#declare(job, false);
  }

  #declare(job: HeldJob, isAlone: boolean): void {
    job.isAlone = isAlone;
    job.isIsolationConfirmed = false;
    this.#options.renewLocks();
  }
}

export function wasInterrupted({ acquired }: HeldJob): boolean {
  return acquired.previousAttempt === previousAttempts.interrupted || acquired.previousAttempt === previousAttempts.excused;
}
