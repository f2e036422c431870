/**
 * Charges the producer state of all logs to one ledger, on behalf of the users whose batches created it.
 *
 * A log only counts. The broker decides whether to accept a client's batch before it appends it.
 */
import { Ledger, noOwner } from '@jackdaw/base';

/**
 * The memory charged per producer: a `ProducerTable` row, plus its part of the hash index and page overhead. A row never grows.
 */
export const bytesPerProducer = 180;
/**
 * The memory charged for an open transaction in one partition, or for its pending verification. Includes the memory that its
 * marker will need.
 */
export const bytesPerTransaction = 1_024;

/**
 * Once usage exceeds the capacity by this factor, even known producers cannot open transactions. Only the brokers' internal
 * writes may still add state.
 */
const exhaustedMultiple = 1.5;

export class ProducerMemory {
  readonly ledger: Ledger;
  /** The names of the users who are charged, indexed by owner id. A producer's row stores the id instead of the name. */
  readonly #owners = [noOwner];
  readonly #ownerIds = new Map([[noOwner, 0]]);
  readonly #freeOwnerIds: number[] = [];

  constructor(ledger = new Ledger(Number.POSITIVE_INFINITY)) {
    this.ledger = ledger;
  }

  /**
   * Whether usage is so far above the capacity that logs must skip optional state, such as an entry for a producer that is known
   * only from a marker.
   */
  get isExhausted(): boolean {
    return this.ledger.used > this.ledger.capacity * exhaustedMultiple;
  }

  /** Charges `owner`, and returns the id to pass to `release`. */
  charge(owner: string, bytes: number): number {
    this.ledger.add(owner, bytes);
    let ownerId = this.#ownerIds.get(owner);
    if (ownerId === undefined) {
      ownerId = this.#freeOwnerIds.pop() ?? this.#owners.length;
      this.#owners[ownerId] = owner;
      this.#ownerIds.set(owner, ownerId);
    }
    return ownerId;
  }

  release(ownerId: number, bytes: number): void {
    const owner = this.#owners[ownerId] as string;
    this.ledger.add(owner, -bytes);
    if (owner === noOwner || this.ledger.usedBy(owner) > 0) return;
    this.#ownerIds.delete(owner);
    this.#freeOwnerIds.push(ownerId);
  }
}
