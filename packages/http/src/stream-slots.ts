/**
 * Limits the number of open event streams. A single user may take all the slots. When no slot is free, a user who has less than
 * an equal share can still open a stream. To make room, the newest stream of the user with the most streams is closed.
 */
import { FairBudget } from '@jackdaw/base';
import { unavailable, type ApiError } from './problem.ts';
import { onClosed, type RequestScope } from './request-scope.ts';

export class StreamSlots {
  readonly #budget: FairBudget;

  constructor(maxStreams: number) {
    this.#budget = new FairBudget(maxStreams);
  }

  get used(): number {
    return this.#budget.used;
  }

  /** Holds a slot until the response is closed. Throws a 503 error if no slot is available to this user. */
  take(scope: RequestScope): void {
    scope.signal.throwIfAborted();
    const slot = this.#budget.open(scope.owner, () => scope.abort(this.#tooMany(scope.owner)));
    if (!slot.tryGrow(1)) throw this.#tooMany(scope.owner);
    onClosed(scope, () => slot.release());
  }

  #tooMany(owner: string): ApiError {
    const { capacity } = this.#budget;
    const usage = `reached its limit of ${capacity} open event streams, of which ${owner} has ${this.#budget.usedBy(owner)}`;
    return unavailable(`this broker has ${usage}; close some, or use another broker`, 'TOO_MANY_STREAMS');
  }
}
