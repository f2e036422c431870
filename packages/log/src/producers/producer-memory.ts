/**
 * Charges the producer state of all logs to one ledger, on behalf of the users whose batches created it.
 *
 * A log only counts. The broker decides whether to accept a client's batch before it appends it.
 */
import { Ledger, noOwner } from '@jackdaw/base';

/**
 * The memory charged per producer: a `ProducerTable` row, its part of the hash index and page overhead, and 20 bytes toward its
 * extension. An extension is never rejected, so this advance limits how far a pool that is full of rows can still grow.
 */
export const bytesPerProducer = 104;
/** The further memory charged once a producer has more than one batch in a partition. */
export const bytesPerExtension = 76;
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
  #extensionBytes = 0;

  constructor(ledger = new Ledger(Number.POSITIVE_INFINITY)) {
    this.ledger = ledger;
  }

  /**
   * The usage that counts against known producers. It omits extensions, which the number of rows already bounds, so that the
   * second batches of some producers cannot lock the others out.
   */
  get usedWithoutExtensions(): number {
    return this.ledger.used - this.#extensionBytes;
  }

  /**
   * Whether usage is so far above the capacity that logs must skip optional state, such as an entry for a producer that is known
   * only from a marker.
   */
  get isExhausted(): boolean {
    return this.usedWithoutExtensions > this.ledger.capacity * exhaustedMultiple;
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

  /** Charges the owner of some rows for their extensions, or releases them if `count` is negative. */
  addExtensions(ownerId: number, count: number): void {
    this.#extensionBytes += count * bytesPerExtension;
    this.ledger.add(this.#owners[ownerId] as string, count * bytesPerExtension);
  }

  release(ownerId: number, bytes: number): void {
    const owner = this.#owners[ownerId] as string;
    this.ledger.add(owner, -bytes);
    if (owner === noOwner || this.ledger.usedBy(owner) > 0) return;
    this.#ownerIds.delete(owner);
    this.#freeOwnerIds.push(ownerId);
  }
}
