/**
 * Limits the number of open event streams. One user may use all slots. When none is free, a user with less than an equal share
 * still gets one, and the user with the most streams loses the newest.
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

  /** Holds a slot until the response is closed. Throws status 503 if there is none for this user. */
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
