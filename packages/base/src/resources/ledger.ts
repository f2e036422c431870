/**
 * Records how much of one resource, such as memory or session slots, each user holds.
 *
 * A ledger only counts. Three policies decide what happens when it is full: `FairBudget` revokes, `FairSemaphore` waits and
 * `Quota` rejects.
 */
import { YoungMap } from '../young-collections.ts';

/** The owner of what belongs to no user, or to an unknown one, such as state that was loaded from a log. */
export const noOwner = '';

/** The capacity of a ledger whose size can change, or that borrows from a total. */
export interface Capacity {
  amount(): number;
  /** Called after the ledger's usage has changed. */
  onUsed?(used: number): void;
}

export class Ledger {
  readonly #capacity: Capacity;
  /** Only owners that currently hold something. */
  readonly #usedByOwner = new YoungMap<string, number>();
  readonly #releaseListeners = new Set<() => void>();
  #used = 0;

  constructor(capacity: number | Capacity) {
    this.#capacity = typeof capacity === 'number' ? { amount: () => capacity } : capacity;
  }

  /** Read it each time, because it changes with the configuration and with the other pools. It can drop below `used`. */
  get capacity(): number {
    return this.#capacity.amount();
  }

  get used(): number {
    return this.#used;
  }

  /** Negative if the ledger is overdrawn. */
  get free(): number {
    return this.capacity - this.#used;
  }

  get usedByOwner(): Omit<YoungMap<string, number>, 'set' | 'delete' | 'clear'> {
    return this.#usedByOwner;
  }

  usedBy(owner: string): number {
    return this.#usedByOwner.get(owner) ?? 0;
  }

  /**
   * An equal share of the capacity: it is divided among the owners that hold something, counting `owner` even if it holds
   * nothing.
   */
  fairShareOf(owner: string): number {
    return this.capacity / (this.#usedByOwner.size + (this.#usedByOwner.has(owner) ? 0 : 1));
  }

  /** Charges a whole number to `owner`, even beyond the capacity. A negative amount releases. */
  add(owner: string, amount: number): void {
    if (amount === 0) return;
    const used = this.usedBy(owner) + amount;
    if (used === 0) this.#usedByOwner.delete(owner);
    else this.#usedByOwner.set(owner, used);
    this.#used += amount;
    this.#capacity.onUsed?.(this.#used);
    if (amount < 0) for (const listener of this.#releaseListeners) listener();
  }

  /** Replaces the usage of `owner`, for state that is measured instead of counted. */
  set(owner: string, amount: number): void {
    this.add(owner, amount - this.usedBy(owner));
  }

  /**
   * Calls `listener` synchronously after every release, and returns a function that removes it. A listener must not use a
   * `FairBudget` of this ledger before a later turn, because that budget may be in the middle of a revocation.
   */
  onRelease(listener: () => void): () => void {
    this.#releaseListeners.add(listener);
    return () => void this.#releaseListeners.delete(listener);
  }
}

/** Returns `source` if it is a ledger, or a new ledger with that capacity. A policy can thus be given either. */
export function ledgerOf(source: Ledger | number): Ledger {
  return typeof source === 'number' ? new Ledger(source) : source;
}
