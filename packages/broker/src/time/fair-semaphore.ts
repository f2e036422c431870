/** Grants bytes round-robin by user, and within one user round-robin by source. */

export interface Requester {
  readonly user: string;
  /** What the bytes are for, such as a topic or a group. */
  readonly source: string;
}

interface Waiter {
  readonly bytes: number;
  readonly grant: () => void;
}

export class FairSemaphore {
  readonly #maxBytes: number;
  readonly #reserveBytes: number;
  /** By user and then by source. Both maps are in the order of their next turn. */
  readonly #waiting = new Map<string, Map<string, Waiter[]>>();
  readonly #heldByUser = new Map<string, number>();
  #usedBytes = 0;

  /** The last `reserveBytes` go only to users who hold nothing. */
  constructor(maxBytes: number, reserveBytes: number) {
    this.#maxBytes = maxBytes;
    this.#reserveBytes = reserveBytes;
  }

  /** Resolves to the function that releases the bytes. More than the total is granted when nothing else is held. */
  acquire({ user, source }: Requester, bytes: number): Promise<() => void> {
    const release = (): void => {
      this.#add(user, -bytes);
      this.#grant();
    };
    return new Promise((resolve) => {
      const sources = this.#waiting.get(user) ?? new Map<string, Waiter[]>();
      const waiters = sources.get(source) ?? [];
      waiters.push({ bytes, grant: () => resolve(release) });
      this.#waiting.set(user, sources.set(source, waiters));
      this.#grant();
    });
  }

  #grant(): void {
    // An entry that is moved to the end of the map is visited again.
    for (const [user, sources] of this.#waiting) {
      const [source, waiters] = sources.entries().next().value as [string, Waiter[]];
      const { bytes, grant } = waiters[0] as Waiter;
      const freeBytes = this.#maxBytes - this.#usedBytes - bytes;
      if (this.#heldByUser.has(user) && freeBytes < this.#reserveBytes) continue;
      // Stop here, or smaller requests could starve this one.
      if (this.#usedBytes > 0 && freeBytes < 0) return;
      waiters.shift();
      sources.delete(source);
      if (waiters.length > 0) sources.set(source, waiters);
      this.#waiting.delete(user);
      if (sources.size > 0) this.#waiting.set(user, sources);
      this.#add(user, bytes);
      grant();
    }
  }

  #add(user: string, bytes: number): void {
    this.#usedBytes += bytes;
    const heldBytes = (this.#heldByUser.get(user) ?? 0) + bytes;
    if (heldBytes > 0) this.#heldByUser.set(user, heldBytes);
    else this.#heldByUser.delete(user);
  }
}
