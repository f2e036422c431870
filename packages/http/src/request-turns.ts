/**
 * Schedules the requests of an HTTP application round-robin by user.
 *
 * A step is the synchronous work that a request does between two awaits. Each step runs in its own callback, so that the
 * scheduler can time it, and many short steps share one event loop iteration. After a long step, the user who ran it is paused.
 * Other users' requests need several iterations each, and without the pause they would wait for a long step in every iteration.
 */
import type { Clock, Scheduler } from '@jackdaw/base';

/** A user's running requests take priority over new ones, which limits the number of partial responses in memory. */
export type StepKind = 'start' | 'resume' | 'continue';

interface UserSteps {
  readonly inProgress: (() => void)[];
  readonly starting: (() => void)[];
  isPaused: boolean;
  /**
   * True while a burst of connections is arriving from this user. The user's new requests are held back during that time,
   * because Node accepts only one connection per event loop iteration, and another user's connection may be queued behind the
   * burst.
   */
  isBursting: boolean;
}

/** The number of callbacks that are scheduled per event loop iteration. */
interface Round {
  callbacks: number;
  endMs: number | null;
}

export const turnMs = 8;
const maxCallbacksPerRound = 64;
const minBurstRequests = 8;
/** After running a long step, a user is paused for this fraction of the step's duration. */
const pauseFraction = 1 / 2;

export class RequestTurns {
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  /** The queued steps by owner, in round-robin order. */
  readonly #users = new Map<string, UserSteps>();
  #nextRound: Round | null = null;
  #running: { readonly owner: string; readonly startMs: number } | null = null;

  constructor(clock: Clock, scheduler: Scheduler) {
    this.#clock = clock;
    this.#scheduler = scheduler;
  }

  /** Resolves when the step may run. Each request occupies a connection, so the connection limits bound the queue. */
  wait(owner: string, kind: StepKind): Promise<void> {
    return new Promise((resolve) => {
      const steps = this.#stepsOf(owner);
      const { inProgress, starting } = steps;
      if (kind === 'start' && starting.length >= minBurstRequests) steps.isBursting = true;
      if (kind === 'continue') inProgress.unshift(resolve);
      else (kind === 'resume' ? inProgress : starting).push(resolve);
      this.#schedule(1);
    });
  }

  #stepsOf(owner: string): UserSteps {
    const steps = this.#users.get(owner) ?? { inProgress: [], starting: [], isPaused: false, isBursting: false };
    this.#users.set(owner, steps);
    return steps;
  }

  #schedule(steps: number): void {
    if (steps === 0) return;
    // The final callback of a round does not run a step. It only measures how long the previous step took.
    const requested = (this.#nextRound?.callbacks ?? 1) + steps;
    const round = (this.#nextRound ??= { callbacks: 0, endMs: null });
    for (; round.callbacks < Math.min(requested, maxCallbacksPerRound); round.callbacks++) {
      this.#scheduler.defer(() => this.#onCallback(round));
    }
  }

  #onCallback(round: Round): void {
    const nowMs = this.#clock.monotonicMs();
    if (round.endMs === null) this.#nextRound = null;
    round.endMs ??= nowMs + turnMs;
    this.#endStep(nowMs);
    if (--round.callbacks > 0) {
      if (nowMs < round.endMs) this.#startStep(nowMs);
      return;
    }
    for (const steps of this.#users.values()) steps.isBursting = false;
    this.#schedule(this.#runnableSteps());
  }

  #startStep(startMs: number): void {
    for (const [owner, steps] of this.#users) {
      if (steps.isPaused || (steps.isBursting && steps.inProgress.length === 0)) continue;
      const begin = steps.inProgress.shift() ?? steps.starting.shift();
      this.#users.delete(owner);
      if (begin === undefined) continue;
      if (countOf(steps) > 0) this.#users.set(owner, steps);
      this.#running = { owner, startMs };
      begin();
      return;
    }
  }

  #endStep(nowMs: number): void {
    const running = this.#running;
    this.#running = null;
    if (running === null || nowMs - running.startMs <= turnMs) return;
    const steps = this.#stepsOf(running.owner);
    steps.isPaused = true;
    this.#scheduler.setTimer((nowMs - running.startMs) * pauseFraction, () => {
      steps.isPaused = false;
      if (countOf(steps) === 0) this.#users.delete(running.owner);
      this.#schedule(countOf(steps));
    });
  }

  #runnableSteps(): number {
    let count = 0;
    for (const steps of this.#users.values()) if (!steps.isPaused) count += countOf(steps);
    return count;
  }
}

function countOf({ inProgress, starting }: UserSteps): number {
  return inProgress.length + starting.length;
}
