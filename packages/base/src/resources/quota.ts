/**
 * The policy for state that cannot be taken back from a user, such as committed offsets or pending records.
 *
 * One user may fill the whole ledger. After that, the users who hold little share a reserve, so that one user's state, or state
 * that a failover has brought, cannot lock them out. Callers ask only before they create something new. They charge whatever
 * already runs, or is loaded from a log, directly to the ledger.
 */
import { ledgerOf, noOwner, type Ledger } from './ledger.ts';

/** A user who holds at most this fraction of the capacity may use the reserve. */
const smallUserShare = 1 / 32;
/**
 * The reserve: the fraction of the capacity that small users (see `smallUserShare`) may hold together, even if the ledger is
 * full.
 */
const reserveShare = 1 / 8;

export class Quota {
  readonly ledger: Ledger;

  constructor(source: Ledger | number) {
    this.ledger = ledgerOf(source);
  }

  /** How much more the user may hold. */
  roomFor(owner: string): number {
    const { capacity, used } = this.ledger;
    const free = Math.max(0, capacity - used);
    const maxSmall = capacity * smallUserShare;
    const ownRoom = maxSmall - this.ledger.usedBy(owner);
    if (free >= ownRoom) return Math.floor(free);
    let reserve = capacity * reserveShare;
    for (const [user, held] of this.ledger.usedByOwner) if (user !== noOwner && held <= maxSmall) reserve -= held;
    return Math.floor(Math.max(free, Math.min(ownRoom, reserve)));
  }

  allows(owner: string, amount: number): boolean {
    return amount <= this.ledger.free || amount <= this.roomFor(owner);
  }

  /** Charges the amount if it is allowed. Release it with `ledger.add`. */
  tryTake(owner: string, amount: number): boolean {
    if (!this.allows(owner, amount)) return false;
    this.ledger.add(owner, amount);
    return true;
  }
}
