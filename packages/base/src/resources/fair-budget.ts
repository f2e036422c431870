/**
 * The policy for resources that can be taken back, such as the memory of a request or the slot of a stream.
 *
 * One user may take all idle capacity. When the budget is full, a user who stays within an equal share (the capacity divided by
 * the number of active users) reclaims capacity from the users above that share: their newest revocable leases are revoked.
 * Every other request is denied at once, so that the caller can return an error or apply backpressure.
 */
import { assert } from '../assert.ts';
import { YoungMap } from '../young-collections.ts';
import { ledgerOf, type Ledger } from './ledger.ts';

/** The part of a budget that one request, session or stream holds. */
export interface Lease {
  readonly amount: number;
  /** Returns false, and changes nothing, if the amount is not available or the lease has ended. */
  tryGrow(amount: number): boolean;
  /**
   * Grows the lease unconditionally, even beyond the budget's capacity. For an amount that the caller has admitted by some other
   * check.
   */
  overdraw(amount: number): void;
  /** Returns part of the lease to the budget. Does nothing once the lease has ended. */
  shrink(amount: number): void;
  /** Ends the lease and returns all of it. Idempotent. */
  release(): void;
}

interface Holding {
  readonly owner: string;
  readonly onRevoked: (() => void) | null;
  readonly isRevocable: () => boolean;
  amount: number;
  hasEnded: boolean;
}

const always = (): boolean => true;

export class FairBudget {
  readonly ledger: Ledger;
  /** Each owner's non-empty leases, oldest first. */
  readonly #holdings = new YoungMap<string, Set<Holding>>();

  constructor(source: Ledger | number) {
    this.ledger = ledgerOf(source);
  }

  get capacity(): number {
    return this.ledger.capacity;
  }

  get used(): number {
    return this.ledger.used;
  }

  usedBy(owner: string): number {
    return this.ledger.usedBy(owner);
  }

  /**
   * Opens an empty lease. `owner` is the principal, or the client's address if it is not authenticated.
   * `onRevoked` must free the resource and fail the request; the lease has already ended when it is called.
   * A lease without the callback is never revoked, and one with `isRevocable` only while that returns true.
   */
  open(owner: string, onRevoked: (() => void) | null = null, isRevocable = always): Lease {
    const holding: Holding = { owner, onRevoked, isRevocable, amount: 0, hasEnded: false };
    return {
      get amount() {
        return holding.amount;
      },
      tryGrow: (amount) => this.#tryGrow(holding, amount),
      overdraw: (amount) => this.#grow(holding, amount),
      shrink: (amount) => this.#shrink(holding, amount),
      release: () => this.#release(holding),
    };
  }

  #tryGrow(holding: Holding, amount: number): boolean {
    assert(amount >= 0, 'a lease grows by an amount that is not negative', amount);
    if (holding.hasEnded) return false;
    if (amount === 0) return true;
    const victims = amount > this.ledger.free ? this.#leasesToRevoke(holding.owner, amount) : [];
    if (victims === null) return false;
    for (const victim of victims) this.#release(victim);
    this.#grow(holding, amount);
    // The callbacks run last because they may use this budget.
    for (const victim of victims) victim.onRevoked?.();
    return true;
  }

  #grow(holding: Holding, amount: number): void {
    if (holding.hasEnded || amount === 0) return;
    this.#holdings.set(holding.owner, (this.#holdings.get(holding.owner) ?? new Set<Holding>()).add(holding));
    holding.amount += amount;
    this.ledger.add(holding.owner, amount);
  }

  /** The leases to revoke so that `amount` fits, or null if the owner would exceed its share or too little is revocable. */
  #leasesToRevoke(owner: string, amount: number): Holding[] | null {
    const share = this.ledger.fairShareOf(owner);
    if (this.usedBy(owner) + amount > share) return null;
    const victims: Holding[] = [];
    let missing = amount - this.ledger.free;
    const overShare = [...this.ledger.usedByOwner].filter(([, used]) => used > share).toSorted(([, a], [, b]) => b - a);
    for (const [user, used] of overShare) {
      let remaining = used;
      for (const holding of [...(this.#holdings.get(user) ?? [])].toReversed()) {
        if (remaining <= share) break;
        if (holding.onRevoked === null || !holding.isRevocable()) continue;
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
    const holdings = this.#holdings.get(holding.owner);
    assert(holdings !== undefined && amount > 0 && amount <= holding.amount, 'a lease returns only what it holds', amount);
    holding.amount -= amount;
    if (holding.amount === 0) holdings.delete(holding);
    if (holdings.size === 0) this.#holdings.delete(holding.owner);
    this.ledger.add(holding.owner, -amount);
  }

  #release(holding: Holding): void {
    this.#shrink(holding, holding.amount);
    holding.hasEnded = true;
  }
}
