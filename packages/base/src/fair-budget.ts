/**
 * A limited resource, such as bytes of memory or stream slots, that the users of one broker share.
 *
 * One user may take all idle capacity. When the budget is full, a user who stays within an equal share (the capacity divided by
 * the number of active users) reclaims capacity from the users above that share: their newest revocable leases are revoked.
 * Every other request is denied at once, so that the caller can return an error or apply backpressure.
 */
import { assert } from './assert.ts';

/** The part of a budget that one request, session or stream holds. */
export interface Lease {
  readonly amount: number;
  /** Returns false, and changes nothing, if the amount is not available or the lease has ended. */
  tryGrow(amount: number): boolean;
  /** Returns part of the lease to the budget. Does nothing once the lease has ended. */
  shrink(amount: number): void;
  /** Ends the lease and returns all of it. Idempotent. */
  release(): void;
}

interface Holding {
  readonly owner: string;
  readonly onRevoked: (() => void) | null;
  amount: number;
  hasEnded: boolean;
}

interface Account {
  used: number;
  /** The owner's non-empty leases, oldest first. */
  readonly holdings: Set<Holding>;
}

export class FairBudget {
  readonly capacity: number;
  /** Only owners that currently hold something. */
  readonly #accounts = new Map<string, Account>();
  #used = 0;

  constructor(capacity: number) {
    assert(capacity >= 0, 'the capacity of a budget is not negative', capacity);
    this.capacity = capacity;
  }

  get used(): number {
    return this.#used;
  }

  usedBy(owner: string): number {
    return this.#accounts.get(owner)?.used ?? 0;
  }

  /**
   * Opens an empty lease. `owner` is the principal, or the client's address if it is not authenticated.
   * `onRevoked` must free the resource and fail the request; the lease has already ended when it is called.
   * A lease without the callback is never revoked.
   */
  open(owner: string, onRevoked: (() => void) | null = null): Lease {
    const holding: Holding = { owner, onRevoked, amount: 0, hasEnded: false };
    return {
      get amount() {
        return holding.amount;
      },
      tryGrow: (amount) => this.#tryGrow(holding, amount),
      shrink: (amount) => this.#shrink(holding, amount),
      release: () => this.#release(holding),
    };
  }

  #tryGrow(holding: Holding, amount: number): boolean {
    assert(amount >= 0, 'a lease grows by an amount that is not negative', amount);
    if (holding.hasEnded) return false;
    if (amount === 0) return true;
    const victims = this.#used + amount > this.capacity ? this.#leasesToRevoke(holding.owner, amount) : [];
    if (victims === null) return false;
    for (const victim of victims) this.#release(victim);
    const account = this.#accounts.get(holding.owner) ?? { used: 0, holdings: new Set() };
    this.#accounts.set(holding.owner, account);
    account.holdings.add(holding);
    account.used += amount;
    holding.amount += amount;
    this.#used += amount;
    // The callbacks run last because they may use this budget.
    for (const victim of victims) victim.onRevoked?.();
    return true;
  }

  /** The leases to revoke so that `amount` fits, or null if the owner would exceed its share or too little is revocable. */
  #leasesToRevoke(owner: string, amount: number): Holding[] | null {
    const share = this.capacity / (this.#accounts.size + (this.#accounts.has(owner) ? 0 : 1));
    if (this.usedBy(owner) + amount > share) return null;
    const victims: Holding[] = [];
    let missing = this.#used + amount - this.capacity;
    const overShare = [...this.#accounts.values()].filter(({ used }) => used > share).toSorted((a, b) => b.used - a.used);
    for (const account of overShare) {
      let remaining = account.used;
      for (const holding of [...account.holdings].toReversed()) {
        if (remaining <= share) break;
        if (holding.onRevoked === null) continue;
        victims.push(holding);
        remaining -= holding.amount;
        missing -= holding.amount;
        if (missing <= 0) return victims;
      }
    }
    return null;
  }

  #shrink(holding: Holding, amount: number): void {
    if (holding.hasEnded || amount === 0) return;
    const account = this.#accounts.get(holding.owner);
    assert(account !== undefined && amount > 0 && amount <= holding.amount, 'a lease returns only what it holds', amount);
    holding.amount -= amount;
    account.used -= amount;
    this.#used -= amount;
    if (holding.amount === 0) account.holdings.delete(holding);
    if (account.holdings.size === 0) this.#accounts.delete(holding.owner);
  }

  #release(holding: Holding): void {
    this.#shrink(holding, holding.amount);
    holding.hasEnded = true;
  }
}
