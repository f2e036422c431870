/**
 * The policy for work that can wait. Requests are granted round-robin by user, and within one user round-robin by source.
 *
 * ```ts
 * const permit = await new Promise<Permit | Denial>((resolve) => semaphore.acquire({ owner, amount }, resolve));
 * ```
 */
import { expectDefined } from '../assert.ts';
import type { Timer, Timers } from '../clock.ts';
import { RoundRobinQueue } from '../round-robin-queue.ts';
import { ledgerOf, type Ledger } from './ledger.ts';

export interface SemaphoreOptions {
  /** An amount of capacity that is held back for users who hold no permit yet. */
  readonly reserve?: number;
  /** The most that one user may hold. A user who holds nothing may exceed it with a single request. */
  readonly maxPerOwner?: number;
  /**
   * The maximum number of waiting requests. Beyond it, the newest request of the user with the most waiting requests is denied.
   */
  readonly maxWaiting?: number;
}

export interface PermitRequest {
  readonly owner: string;
  /** The amount to acquire, which must be positive. An amount above the capacity is granted once no other permit is held. */
  readonly amount: number;
  /** What the user needs the permit for, such as a topic or a group. A user's requests are granted round-robin by source. */
  readonly source?: string;
  readonly timeout?: { readonly timers: Timers; readonly ms: number };
}

export interface Permit {
  /** Returns the permit's amount to the semaphore. Idempotent. */
  release(): void;
}

export type Denial = 'timeout' | 'overflow' | 'cancelled';

interface Waiter {
  readonly request: PermitRequest;
  readonly settle: (result: Permit | Denial) => void;
  timer: Timer | null;
  isWaiting: boolean;
}

export class FairSemaphore {
  readonly ledger: Ledger;
  readonly #options: SemaphoreOptions;
  /** The waiting requests of each user, queued by source. The map is in the order in which the users are served. */
  readonly #waiting = new Map<string, RoundRobinQueue<string, Waiter>>();
  #waitingCount = 0;
  #isGranting = false;

  constructor(source: Ledger | number, options: SemaphoreOptions = {}) {
    this.ledger = ledgerOf(source);
    this.#options = options;
    this.ledger.onRelease(() => this.#grant());
  }

  get waitingCount(): number {
    return this.#waitingCount;
  }

  /** Calls `settle` once, possibly before it returns. Returns a function that cancels the request if it is still waiting. */
  acquire(request: PermitRequest, settle: (result: Permit | Denial) => void): () => void {
    const { owner, source = '', timeout } = request;
    const waiter: Waiter = { request, settle, timer: null, isWaiting: true };
    const queue = this.#waiting.get(owner) ?? new RoundRobinQueue<string, Waiter>();
    queue.push(source, waiter);
    this.#waiting.set(owner, queue);
    this.#waitingCount++;
    this.#grant();
    if (this.#waitingCount > (this.#options.maxWaiting ?? Infinity)) this.#dropNewestOfLargest(queue);
    if (waiter.isWaiting && timeout !== undefined) {
      waiter.timer = timeout.timers.setTimer(timeout.ms, () => this.#deny(waiter, 'timeout'));
    }
    return () => this.#deny(waiter, 'cancelled');
  }

  #grant(): void {
    // Guard against re-entry: a `settle` callback may acquire or release a permit, which calls this method again.
    if (this.#isGranting) return;
    this.#isGranting = true;
    try {
      for (let queue = this.#nextQueue(); queue !== null; queue = this.#nextQueue()) {
        const waiter = expectDefined(queue.shift(), 'a user in the queue has a waiting request');
        const { owner, amount } = waiter.request;
        this.#waiting.delete(owner);
        if (queue.size > 0) this.#waiting.set(owner, queue);
        this.ledger.add(owner, amount);
        this.#settle(waiter, this.#permitFor(owner, amount));
      }
    } finally {
      this.#isGranting = false;
    }
  }

  /** Returns the queue of the first user whose next request can be granted. */
  #nextQueue(): RoundRobinQueue<string, Waiter> | null {
    const { reserve = 0, maxPerOwner = Infinity } = this.#options;
    for (const [owner, queue] of this.#waiting) {
      const { amount } = expectDefined(queue.first, 'a user in the queue has a waiting request').request;
      const held = this.ledger.usedBy(owner);
      const free = this.ledger.free - amount;
      if (held > 0 && (free < reserve || held + amount > maxPerOwner)) continue;
      // If this request does not fit, the users after it wait too. Otherwise their smaller requests could starve it.
      return this.ledger.used > 0 && free < 0 ? null : queue;
    }
    return null;
  }

  #permitFor(owner: string, amount: number): Permit {
    let isHeld = true;
    return {
      release: () => {
        if (!isHeld) return;
        isHeld = false;
        this.ledger.add(owner, -amount);
      },
    };
  }

  #dropNewestOfLargest(own: RoundRobinQueue<string, Waiter>): void {
    let largest = own;
    for (const queue of this.#waiting.values()) if (queue.size > largest.size) largest = queue;
    this.#deny(expectDefined(largest.last, 'the longest queue is not empty'), 'overflow');
  }

  #deny(waiter: Waiter, denial: Denial): void {
    if (!waiter.isWaiting) return;
    const { owner, source = '' } = waiter.request;
    const queue = expectDefined(this.#waiting.get(owner), 'a waiting request is in the queue');
    queue.remove(source, waiter);
    if (queue.size === 0) this.#waiting.delete(owner);
    this.#settle(waiter, denial);
    this.#grant();
  }

  #settle(waiter: Waiter, result: Permit | Denial): void {
    waiter.isWaiting = false;
    waiter.timer?.cancel();
    this.#waitingCount--;
    waiter.settle(result);
  }
}
