/**
 * Spreads requests over turns of the event loop. When hundreds of clients ask at once, such as the members of a group that
 * rebalances, all their sockets are ready in the same turn, and a timer or another client would wait for all of them.
 *
 * Nobody can see where a turn ends without paying for it in each. So connections pass freely for a few milliseconds since the
 * last turn that is known, and after that wait for the next one: microseconds, when nobody else is there.
 * Waiting connections are served round-robin by user, so a user gains nothing by opening more of them.
 */
import { RoundRobinQueue, type EventLoop } from '@jackdaw/base';

/** What is begun in one turn. Reading the sockets of those who wait comes on top. */
const budgetMs = 8;

export class RequestTurns {
  readonly #loop: EventLoop;
  readonly #waiting = new RoundRobinQueue<string, () => void>();
  /** Requests that may take a whole turn. One begins in each turn, so a small request never waits behind many of them. */
  readonly #waitingLong = new RoundRobinQueue<string, () => void>();
  #isPlanned = false;
  #beganMs = 0;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** Whether requests may begin now. If not, `resume` is called when they may. */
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
