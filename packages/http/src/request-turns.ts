/**
 * Shares the event loop between the users of an HTTP application, round-robin.
 *
 * A step is what a request runs until it next waits. Each step starts in a callback of its own, so the scheduler can time it.
 * Many short steps run in one turn of the event loop. After a long step its user pauses, because the requests of other users
 * need several turns each and would otherwise wait for one long step in every one of them.
 */
import type { Clock, Scheduler } from '@jackdaw/base';

/** A user's requests in progress go before new ones, so that few half-built responses are in memory at a time. */
export type StepKind = 'start' | 'resume' | 'continue';

interface UserSteps {
  readonly inProgress: (() => void)[];
  readonly starting: (() => void)[];
  isPaused: boolean;
  /**
   * A burst of requests is still arriving, so none of them starts in this round. Node accepts one connection per turn of the
   * event loop, and another user's connection may be queued behind the burst.
   */
  isBursting: boolean;
}

/** The callbacks that are deferred to one turn of the event loop. */
interface Round {
  callbacks: number;
  endMs: number | null;
}

export const turnMs = 8;
const maxCallbacksPerRound = 64;
const minBurstRequests = 8;
/** The pause after a step that took longer than a turn, relative to the step. */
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

  /** Resolves when the step may run. Each request waits on its own connection, so the connection limits bound the queue. */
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
    // The last callback of a round only times the step before it.
    const wanted = (this.#nextRound?.callbacks ?? 1) + steps;
    const round = (this.#nextRound ??= { callbacks: 0, endMs: null });
    for (; round.callbacks < Math.min(wanted, maxCallbacksPerRound); round.callbacks++) {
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
