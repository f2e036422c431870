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
import type { Clock } from './clock.ts';
import { buggify } from './probes.ts';
import { TurnScheduler, type EventLoop } from './turn-scheduler.ts';
import { resumeWork, settleWork } from './turns.ts';

/** A write needs several turns of the event loop, and periodic work may take a slice of each. */
const periodicSliceMs = 2;

export interface SliceOptions {
  readonly isUrgent?: boolean;
  /** True for work that recurs even on a quiet broker. Its slices are shorter, because they set the tail latency of writes. */
  readonly isPeriodic?: boolean;
  readonly owner?: string | undefined;
}

export class Slices {
  /** Urgent tasks get every second turn, so that leader changes are not queued behind large listings or disk work. */
  readonly isUrgent: boolean;
  /** The user that the task works for. Slices are scheduled round-robin by owner, so more tasks do not give a user more time. */
  readonly owner: string | undefined;
  readonly #work: string;
  readonly #clock: Clock;
  readonly #turns: TurnScheduler;
  readonly #maxSliceMs: number;
  #sliceStartMs: number;
  #endMs: number;
  #spentMs = 0;

  /**
   * Starts the first slice immediately. That slice is shorter if other work has already run in this turn. `work` is the
   * task's name in stall reports.
   */
  constructor(work: string, loop: EventLoop, { isUrgent = false, isPeriodic = false, owner }: SliceOptions = {}) {
    this.isUrgent = isUrgent;
    this.owner = owner;
    this.#work = work;
    this.#clock = loop.clock;
    this.#turns = TurnScheduler.of(loop);
    this.#maxSliceMs = isPeriodic ? periodicSliceMs : Infinity;
    this.#sliceStartMs = loop.clock.monotonicMs();
    this.#endMs = this.#deadlineMs();
  }

  /**
   * Whether the current slice is used up. This reads the clock, so a loop with very cheap steps should not check it on every
   * iteration.
   */
  get isOver(): boolean {
    return this.#clock.monotonicMs() >= this.#endMs || buggify('base: slice ends early');
  }

  /** The total time spent in slices, excluding the waits between them. */
  get spentMs(): number {
    return this.#spentMs + this.#clock.monotonicMs() - this.#sliceStartMs;
  }

  /** Calls `begin` when the next slice may start. It is bound so that it can be passed to `new Promise`. */
  readonly next = (begin: () => void): void => {
    settleWork(this.#work);
    this.#spentMs = this.spentMs;
    const run = (): void => {
      resumeWork(this.#work);
      this.#sliceStartMs = this.#clock.monotonicMs();
      this.#endMs = this.#deadlineMs();
      begin();
    };
    this.#turns.enqueue(this.isUrgent ? 'urgent' : 'slice', { owner: this.owner ?? this, run });
  };

  #deadlineMs(): number {
    return Math.min(this.#turns.deadlineAt(this.#sliceStartMs), this.#sliceStartMs + this.#maxSliceMs);
  }
}
