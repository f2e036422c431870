/**
 * Spreads requests across event-loop turns. When hundreds of clients send at once, as in a rebalance, all their sockets become
 * readable in the same turn, which would delay timers and other clients.
 *
 * Detecting the end of every turn would be too costly. Requests therefore start freely for a few milliseconds after the last
 * known turn boundary, and then wait for the next turn, which takes microseconds on an idle broker. Waiting connections are
 * served round-robin by user, so opening more connections gains a user nothing.
 */
import { RoundRobinQueue, type EventLoop } from '@jackdaw/base';

/** The time per turn for starting requests. Reading the waiting connections' sockets takes additional time. */
const budgetMs = 8;

export class RequestTurns {
  readonly #loop: EventLoop;
  readonly #waiting = new RoundRobinQueue<string, () => void>();
  /** Requests that may take a whole turn. Only one starts per turn, so a small request never waits behind many of them. */
  readonly #waitingLong = new RoundRobinQueue<string, () => void>();
  #isPlanned = false;
  #beganMs = 0;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** Whether a request may start now. If not, `resume` is called when it may. */
  mayBegin(owner: string, resume: () => void, isLong = false): boolean {
    if (!isLong && this.#waiting.size === 0 && this.#loop.clock.monotonicMs() - this.#beganMs < budgetMs) return true;
    (isLong ? this.#waitingLong : this.#waiting).push(owner, resume);
    this.#plan();
    return false;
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
