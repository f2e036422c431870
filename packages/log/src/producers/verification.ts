/**
 * Tracks producers that are about to start a transaction in this partition. Their batches must wait until the coordinator
 * confirms that the partition is part of the transaction (KIP-890, C7).
 *
 * A transaction marker invalidates any verification started before it, so that a late response is not applied to the next
 * transaction. The lowest waiting sequence number must be appended first. Otherwise a later batch could overtake it and cause
 * it to be rejected.
 */

import { NumberMap } from '@jackdaw/base';
import { bytesPerTransaction, type ProducerMemory } from './producer-memory.ts';

/** A failed verification is kept to order the producer's retries, until the producer has not retried for this long. */
const maxIdleMs = 5 * 60_000;

export interface VerificationAttempt {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  /** True if the client bumps its epoch for each transaction, so that sequence numbers restart at 0. */
  readonly supportsEpochBump: boolean;
  /** The user who is charged for the verification. */
  readonly owner: string;
}

export interface Verification {
  readonly producerEpoch: number;
  lowestSequence: number;
  readonly supportsEpochBump: boolean;
  /** True once the transaction has started here or ended, which invalidates this verification. */
  isOver: boolean;
}

interface OpenVerification extends Verification {
  readonly ownerId: number;
  /** The monotonic time of the latest attempt. */
  attemptedMs: number;
}

export class Verifications {
  /** Null while it would be empty. A map that outlived its entries would leave garbage for a full collection. */
  #open: NumberMap<OpenVerification> | null = null;
  #memory: ProducerMemory | null;

  constructor(memory: ProducerMemory | null) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#open?.size ?? 0;
  }

  begin({ producerId, producerEpoch, baseSequence, supportsEpochBump, owner }: VerificationAttempt, nowMs: number): Verification {
    const known = this.#open?.get(producerId);
    if (known !== undefined && known.producerEpoch >= producerEpoch) {
      if (known.producerEpoch === producerEpoch) known.lowestSequence = Math.min(known.lowestSequence, baseSequence);
      known.attemptedMs = nowMs;
      return known;
    }
    this.end(producerId);
    const verification = {
      producerEpoch,
      lowestSequence: baseSequence,
      supportsEpochBump,
      isOver: false,
      ownerId: this.#memory?.charge(owner, bytesPerTransaction) ?? 0,
      attemptedMs: nowMs,
    };
    (this.#open ??= new NumberMap()).set(producerId, verification);
    return verification;
  }

  /** Invalidates the producer's verification, after one of its batches or markers has been appended. */
  end(producerId: number): void {
    const verification = this.#open?.get(producerId);
    if (verification === undefined) return;
    verification.isOver = true;
    if (this.size === 1) this.#open = null;
    else this.#open?.delete(producerId);
    this.#memory?.release(verification.ownerId, bytesPerTransaction);
  }

  removeIdle(nowMs: number): void {
    for (const [producerId, { attemptedMs }] of this.#open ?? []) if (nowMs - attemptedMs >= maxIdleMs) this.end(producerId);
  }

  /** Stops charging the memory of the pending verifications, because the log has been closed. */
  release(): void {
    for (const { ownerId } of this.#open?.values() ?? []) this.#memory?.release(ownerId, bytesPerTransaction);
    this.#memory = null;
  }
}
