/**
 * Spreads requests across event-loop turns. When hundreds of clients send at once, as in a rebalance, all their sockets become
 * readable in the same turn, which would delay timers and other clients.
 *
 * Detecting the end of every turn would be too costly. Requests therefore start freely for a few milliseconds after the last
 * known turn boundary, and then wait for the next turn, which takes microseconds on an idle broker. Waiting connections are
 * served round-robin by user, so opening more connections gains a user nothing.
 *
 * A request that overruns the budget cannot be interrupted, and a client needs many turns to connect or to produce. If each of
 * those turns held another such request, it would wait for all of them. So while other users are active, a long request is
 * followed by a pause in which its user starts no more.
 */
import { RoundRobinQueue, type Clock, type Scheduler } from '@jackdaw/base';

/** The time per turn for starting requests. Reading the waiting connections' sockets takes additional time. */
const budgetMs = 8;
/** A request that holds the event loop for longer than this pauses its user for half as long. */
const longStepMs = 20;
/** After a step this long, even a user who is alone pauses, because heartbeats and the quorum need several turns too. */
const veryLongStepMs = 100;
const maxPauseMs = 500;
/** A user counts as alone once no other has started a request for this long. */
const contentionMs = 2_000;

interface Loop {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/** The requests of a paused user. */
interface Held {
  readonly short: (() => void)[];
  readonly long: (() => void)[];
}

export class RequestTurns {
  readonly #loop: Loop;
  readonly #waiting = new RoundRobinQueue<string, () => void>();
  /** Requests that may take a whole turn. Only one starts per turn, so a small request never waits behind many of them. */
  readonly #waitingLong = new RoundRobinQueue<string, () => void>();
  readonly #paused = new Map<string, Held>();
  #lastOwner: string | null = null;
  /** When a request last followed one of a different user. */
  #contendedMs = Number.NEGATIVE_INFINITY;
  #isPlanned = false;
  #beganMs = 0;

  constructor(loop: Loop) {
    this.#loop = loop;
  }

  /** Whether a request may start now. If not, `resume` is called when it may. */
  mayBegin(owner: string, resume: () => void, isLong = false): boolean {
    const held = this.#paused.size === 0 ? undefined : this.#paused.get(owner);
    if (held !== undefined) {
      (isLong ? held.long : held.short).push(resume);
      return false;
    }
    if (!isLong && this.#waiting.size === 0 && this.#loop.clock.monotonicMs() - this.#beganMs < budgetMs) return true;
    (isLong ? this.#waitingLong : this.#waiting).push(owner, resume);
    this.#plan();
    return false;
  }

  /** Reports that a request of `owner` has held the event loop since `startMs`. */
  charge(owner: string, startMs: number): void {
    if (owner !== this.#lastOwner) {
      if (this.#lastOwner !== null) this.#contendedMs = startMs;
      this.#lastOwner = owner;
    }
    const spentMs = this.#loop.clock.monotonicMs() - startMs;
    const isAlone = startMs - this.#contendedMs > contentionMs;
    if (spentMs <= (isAlone ? veryLongStepMs : longStepMs) || this.#paused.has(owner)) return;
    const held = { short: takeAll(this.#waiting, owner), long: takeAll(this.#waitingLong, owner) };
    this.#paused.set(owner, held);
    this.#loop.scheduler.setTimer(Math.min(spentMs / 2, maxPauseMs), () => {
      this.#paused.delete(owner);
      for (const resume of held.short) this.#waiting.push(owner, resume);
      for (const resume of held.long) this.#waitingLong.push(owner, resume);
      this.#plan();
    });
  }

  #plan(): void {
    if (this.#isPlanned || this.#waiting.size + this.#waitingLong.size === 0) return;
    this.#isPlanned = true;
    this.#loop.scheduler.defer(this.#onTurn);
  }

  readonly #onTurn = (): void => {
    const { clock } = this.#loop;
    this.#beganMs = clock.monotonicMs();
    try {
      while (this.#waiting.size > 0 && clock.monotonicMs() - this.#beganMs < budgetMs) this.#waiting.shift()?.();
      this.#waitingLong.shift()?.();
    } finally {
      this.#isPlanned = false;
      this.#plan();
    }
  };
}

function takeAll<T>(queue: RoundRobinQueue<string, T>, owner: string): T[] {
  const items: T[] = [];
  for (let item = queue.shiftKey(owner); item !== undefined; item = queue.shiftKey(owner)) items.push(item);
  return items;
}
