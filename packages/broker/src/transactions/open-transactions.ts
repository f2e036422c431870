/**
 * Bounds the open transactions in a broker's logs, counting one for each partition that a transaction has written to.
 *
 * Their producer state cannot be evicted, so leaders reject a transaction's first batch instead. Once the limit is reached,
 * a user may still open transactions while holding less than what remains of a reserve.
 */
import type { Clock } from '@jackdaw/base';
import { allowanceOf } from '../coordinators/reserve.ts';

/** The broker allows one open transaction per this many bytes of its memory. */
export const memoryBytesPerOpenTransaction = 8_192;
/** Transactions that have ended still count until the next recount. */
const recountIntervalMs = 1_000;

export interface OpenTransactionsOptions {
  readonly limit: number;
  readonly clock: Clock;
  /** Returns all logs, including those of followers. */
  readonly logs: () => Iterable<{ openTransactions(): Iterable<{ readonly producerId: number }> }>;
  readonly onRejected: (owner: string, message: string) => void;
}

export class OpenTransactions {
  readonly #options: OpenTransactionsOptions;
  /** The user of each producer id. It is unknown for transactions that another leader accepted. */
  #owners = new Map<number, string>();
  readonly #countByOwner = new Map<string, number>();
  #count = 0;
  #countedMs = -Infinity;

  constructor(options: OpenTransactionsOptions) {
    this.#options = options;
  }

  /** Counts a transaction that is about to be opened in one partition and returns null, or returns why it is rejected. */
  tryOpen(owner: string, producerId: number): string | null {
    const { limit, clock, onRejected } = this.#options;
    if (clock.monotonicMs() - this.#countedMs >= recountIntervalMs) this.#recount();
    const own = this.#countByOwner.get(owner) ?? 0;
    const inherited = this.#countByOwner.get('') ?? 0;
    if (this.#count >= limit && own >= allowanceOf({ limit, used: this.#count, inherited })) {
      const message =
        `This broker's partitions have ${this.#count} open transactions, ${own} of them from this user, ` +
        `and the limit is ${limit}. ` +
        'Commit sooner, write to fewer partitions in each transaction, or give the broker more memory.';
      onRejected(owner, message);
      return message;
    }
    this.#add(owner, producerId);
    return null;
  }

  #recount(): void {
    const owners = this.#owners;
    this.#owners = new Map();
    this.#countByOwner.clear();
    this.#count = 0;
    this.#countedMs = this.#options.clock.monotonicMs();
    for (const log of this.#options.logs()) {
      for (const { producerId } of log.openTransactions()) this.#add(owners.get(producerId) ?? '', producerId);
    }
  }

  #add(owner: string, producerId: number): void {
    this.#count++;
    this.#countByOwner.set(owner, (this.#countByOwner.get(owner) ?? 0) + 1);
    this.#owners.set(producerId, owner);
  }
}
