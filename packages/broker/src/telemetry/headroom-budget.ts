/**
 * Shares a capacity between users without ever taking anything away from one. A user may hold at most as much as remains free,
 * so one user can get half of the capacity, a second a quarter, and so on.
 */
export class HeadroomBudget {
  readonly #capacity: number;
  readonly #usedByOwner = new Map<string, number>();
  #used = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  get used(): number {
    return this.#used;
  }

  tryTake(owner: string, amount: number): boolean {
    if ((this.#usedByOwner.get(owner) ?? 0) + amount > this.#capacity - this.#used - amount) return false;
    this.#add(owner, amount);
    return true;
  }

  release(owner: string, amount: number): void {
    this.#add(owner, -amount);
  }

  #add(owner: string, amount: number): void {
    this.#used += amount;
    const used = (this.#usedByOwner.get(owner) ?? 0) + amount;
    if (used > 0) this.#usedByOwner.set(owner, used);
    else this.#usedByOwner.delete(owner);
  }
}
