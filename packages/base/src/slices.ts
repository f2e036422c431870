/**
 * Runs a long task in time slices, and yields to the event loop between them so that requests are not delayed.
 *
 * ```ts
 * const slices = new Slices('compaction', loop);
 * for (const topic of [...topics]) {
 *   if (slices.isOver) await new Promise<void>(slices.next);
 *   …
 * }
 * ```
 *
 * Revalidate state after yielding: the topic may have been deleted. At most one slice runs per event-loop turn, however many
 * tasks are waiting. A pure package exposes its steps as a generator, and its driver does the slicing.
 */
import type { Clock, Scheduler } from './clock.ts';
import { buggify } from './probes.ts';
import { RoundRobinQueue } from './round-robin-queue.ts';
import { resumeWork, settleWork } from './turns.ts';

/** The length of a slice. It leaves room for other work within the goal of 20 ms per event-loop turn. */
const sliceMs = 8;

/** The clock and scheduler that sliced tasks need. `Platform` implements this interface. */
export interface EventLoop {
  readonly clock: Clock;
  readonly scheduler: Pick<Scheduler, 'defer'>;
}

export interface SliceOptions {
  readonly isUrgent?: boolean;
  readonly owner?: string | undefined;
}

export class Slices {
  /** Urgent tasks get every second turn, so that leader changes are not queued behind large listings or disk work. */
  readonly isUrgent: boolean;
  /** Tasks with the same owner, such as the requests of one user, share one place in the round-robin order. */
  readonly owner: string | undefined;
  readonly #work: string;
  readonly #loop: EventLoop;
  #sliceStartMs: number;
  #endMs: number;
  #spentMs = 0;

  /**
   * Starts the first slice immediately. That slice is shorter if another task has already run in this turn. `work` is the
   * task's name in stall reports.
   */
  constructor(work: string, loop: EventLoop, { isUrgent = false, owner }: SliceOptions = {}) {
    this.isUrgent = isUrgent;
    this.owner = owner;
    this.#work = work;
    this.#loop = loop;
    this.#sliceStartMs = loop.clock.monotonicMs();
    this.#endMs = queueOf(loop.scheduler).endOfSlice(this.#sliceStartMs);
  }

  /**
   * Whether the current slice is used up. This reads the clock, so a loop with very cheap steps should not check it on every
   * iteration.
   */
  get isOver(): boolean {
    return this.#loop.clock.monotonicMs() >= this.#endMs || buggify('base: slice ends early');
  }

  /** The total time spent in slices, excluding the waits between them. */
  get spentMs(): number {
    return this.#spentMs + this.#loop.clock.monotonicMs() - this.#sliceStartMs;
  }

  /** Calls `begin` when the next slice may start. It is bound so that it can be passed to `new Promise`. */
  readonly next = (begin: () => void): void => {
    const { clock, scheduler } = this.#loop;
    const queue = queueOf(scheduler);
    settleWork(this.#work);
    this.#spentMs = this.spentMs;
    queue.add(this, () => {
      resumeWork(this.#work);
      this.#sliceStartMs = clock.monotonicMs();
      this.#endMs = queue.beginSlice(this.#sliceStartMs);
      begin();
    });
  };
}

/** One queue per event loop. The simulator runs many event loops in one process. */
const queues = new WeakMap<EventLoop['scheduler'], SliceQueue>();

function queueOf(scheduler: EventLoop['scheduler']): SliceQueue {
  let queue = queues.get(scheduler);
  if (queue === undefined) queues.set(scheduler, (queue = new SliceQueue(scheduler)));
  return queue;
}

/**
 * Starts one slice per event-loop turn. Tasks are served round-robin regardless of how many slices each has queued, so creating
 * thousands of directories does not delay other tasks.
 */
class SliceQueue {
  readonly #scheduler: EventLoop['scheduler'];
  readonly #urgent = new RoundRobinQueue<Slices | string, () => void>();
  readonly #others = new RoundRobinQueue<Slices | string, () => void>();
  #isScheduled = false;
  #wasUrgent = false;
  #hasBegunInThisTurn = false;
  #endMs = Number.NEGATIVE_INFINITY;

  constructor(scheduler: EventLoop['scheduler']) {
    this.#scheduler = scheduler;
  }

  beginSlice(nowMs: number): number {
    this.#endMs = nowMs + sliceMs;
    return this.#endMs;
  }

  /**
   * Returns the deadline for a task's first slice, which is not queued. Tasks share one deadline if they start in the same turn,
   * or right after each other. Otherwise a chain of tasks, each with one long step, would never yield.
   */
  endOfSlice(nowMs: number): number {
    if (this.#hasBegunInThisTurn || nowMs < this.#endMs + sliceMs) return this.#endMs;
    this.#hasBegunInThisTurn = true;
    this.#scheduler.defer(() => {
      this.#hasBegunInThisTurn = false;
    });
    return this.beginSlice(nowMs);
  }

  add(slices: Slices, begin: () => void): void {
    (slices.isUrgent ? this.#urgent : this.#others).push(slices.owner ?? slices, begin);
    this.#scheduleNext();
  }

  #scheduleNext(): void {
    if (this.#isScheduled || this.#urgent.size + this.#others.size === 0) return;
    this.#isScheduled = true;
    this.#scheduler.defer(() => {
      this.#isScheduled = false;
      this.#wasUrgent = this.#others.size === 0 || (this.#urgent.size > 0 && !this.#wasUrgent);
      const begin = (this.#wasUrgent ? this.#urgent : this.#others).shift();
      this.#scheduleNext();
      begin?.();
    });
  }
}
