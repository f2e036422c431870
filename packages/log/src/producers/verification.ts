/**
 * Tracks producers that are about to start a transaction in this partition. Their batches must wait until the coordinator
 * confirms that the partition is part of the transaction (KIP-890, C7).
 *
 * A transaction marker invalidates any verification started before it, so that a late response is not applied to the next
 * transaction. The lowest waiting sequence number must be appended first. Otherwise a later batch could overtake it and cause
 * it to be rejected.
 */

import { NumberMap } from '@jackdaw/base';

/** The maximum number of pending verifications. Beyond it the oldest is dropped, and its producer must retry. */
const maxVerifications = 10_000;

export interface VerificationAttempt {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** True if the client bumps its epoch for each transaction, so that sequence numbers restart at 0. */
  readonly supportsEpochBump: boolean;
}

export interface Verification {
  readonly producerEpoch: number;
  lowestSequence: number;
  readonly supportsEpochBump: boolean;
  /** True once the transaction has started here or ended, which invalidates this verification. */
  isOver: boolean;
}

export class Verifications {
  readonly #open = new NumberMap<Verification>();

  get size(): number {
    return this.#open.size;
  }

  begin({ producerId, producerEpoch, baseSequence, supportsEpochBump }: VerificationAttempt): Verification {
    const known = this.#open.get(producerId);
    if (known !== undefined && known.producerEpoch >= producerEpoch) {
      if (known.producerEpoch === producerEpoch) known.lowestSequence = Math.min(known.lowestSequence, baseSequence);
      return known;
    }
    this.end(producerId);
    const verification = { producerEpoch, lowestSequence: baseSequence, supportsEpochBump, isOver: false };
    this.#open.set(producerId, verification);
    if (this.#open.size > maxVerifications) this.evictOldest(maxVerifications);
    return verification;
  }

  /** Invalidates the oldest verifications until `keep` remain. */
  evictOldest(keep: number): void {
    for (const producerId of this.#open.keys()) {
      if (this.#open.size <= keep) return;
      this.end(producerId);
    }
  }

  /** Invalidates the producer's verification, after one of its batches or markers has been appended. */
  end(producerId: number): void {
    const verification = this.#open.get(producerId);
    if (verification === undefined) return;
    verification.isOver = true;
    this.#open.delete(producerId);
  }
}
