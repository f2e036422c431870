/**
 * Holds a transaction's first batch in a partition until the coordinator has verified the partition (KIP-890). Later batches
 * are appended immediately, except that those arriving during the verification queue behind the first, to preserve the
 * producer's order.
 */
import { YoungMap } from '@jackdaw/base';
import type { ProducerIdentity } from '@jackdaw/coordinator';
import type { Verification } from '@jackdaw/log';
import { ErrorCode } from '@jackdaw/protocol';
import type { LeaderPartition } from '../replica/topic-lookup.ts';
import type { TransactionalBroker } from './transactional-broker.ts';
import { verifyTransaction } from './verify-transaction.ts';

export interface FirstBatch extends ProducerIdentity {
  readonly leaderPartition: LeaderPartition;
  readonly baseSequence: number;
  /** Appends the batch, or fails it with the coordinator's error. Called exactly once. */
  readonly settle: (errorCode: ErrorCode, verification: Verification | undefined) => void;
}

export interface Transaction {
  readonly transactionalId: string;
  /** True if the broker adds partitions to the transaction on the client's behalf. */
  readonly mayAdd: boolean;
  /** The user who is charged for the verifications. */
  readonly owner: string;
}

interface Head {
  readonly batch: FirstBatch;
  readonly verification: Verification;
}

export class FirstBatches {
  /** The batches queued behind a first batch, by producer and partition. */
  readonly #behind = new YoungMap<string, FirstBatch[]>();

  /** Whether the batch must go through `append`. Otherwise it can be appended immediately. */
  mustWait(batch: Pick<FirstBatch, 'leaderPartition' | 'producerId' | 'producerEpoch'>): boolean {
    return (
      !batch.leaderPartition.producers.hasOpenTransaction(batch.producerId, batch.producerEpoch) || this.#behind.has(keyOf(batch))
    );
  }

  /** Verifies and appends one producer's batches. Resolves when all of them are settled. */
  async append(broker: TransactionalBroker, transaction: Transaction, batches: readonly FirstBatch[]): Promise<void> {
    const heads: Head[] = [];
    const followers: Promise<void>[] = [];
    for (const batch of batches) {
      const behind = this.#behind.get(keyOf(batch));
      if (behind !== undefined) {
        followers.push(new Promise((resolve) => behind.push(withCallback(batch, resolve))));
        continue;
      }
      this.#behind.set(keyOf(batch), []);
      heads.push({ batch, verification: beginVerification(batch, transaction) });
    }
    await Promise.all([this.#appendHeads(broker, transaction, heads), ...followers]);
  }

  async #appendHeads(broker: TransactionalBroker, transaction: Transaction, heads: readonly Head[]): Promise<void> {
    const [first] = heads;
    if (first === undefined) return;
    const { producerId, producerEpoch } = first.batch;
    const partitions = heads.map(({ batch: { leaderPartition } }) => ({
      topic: leaderPartition.replica.topicName,
      partition: leaderPartition.replica.partition,
    }));
    const again: Head[] = [];
    let errors: readonly ErrorCode[] = [];
    try {
      errors = await verifyTransaction(broker, { producerId, producerEpoch, partitions, ...transaction });
    } finally {
      for (const [index, { batch, verification }] of heads.entries()) {
        const errorCode = errors[index] ?? ErrorCode.UNKNOWN_SERVER_ERROR;
        if (errorCode === ErrorCode.NONE && mustVerifyAgain(batch, { verification, transaction })) {
          again.push({ batch, verification: beginVerification(batch, transaction) });
        } else this.#settle(batch, errorCode, verification);
      }
    }
    await this.#appendHeads(broker, transaction, again);
  }

  /**
   * Appends or fails a transaction's first batch and the batches queued behind it, all in one event-loop turn. If the first
   * failed, the queued ones fail too, so that they cannot overtake its retry.
   */
  #settle(head: FirstBatch, errorCode: ErrorCode, verification: Verification): void {
    const behind = this.#behind.get(keyOf(head)) ?? [];
    this.#behind.delete(keyOf(head));
    for (const batch of [head, ...behind]) {
      const { producerId, producerEpoch, leaderPartition } = batch;
      // A batch with another epoch belongs to another transaction, which needs its own verification.
      const isOther = producerEpoch !== head.producerEpoch;
      const isOpen = leaderPartition.producers.hasOpenTransaction(producerId, producerEpoch);
      batch.settle(isOther ? ErrorCode.CONCURRENT_TRANSACTIONS : errorCode, isOpen ? undefined : verification);
    }
  }
}

function beginVerification(
  { leaderPartition, producerId, producerEpoch, baseSequence }: FirstBatch,
  { mayAdd, owner }: Transaction,
): Verification {
  return leaderPartition.producers.beginVerification({
    producerId,
    producerEpoch,
    baseSequence,
    supportsEpochBump: mayAdd,
    owner,
  });
}

/**
 * Whether the partition must be verified again, because a transaction marker was appended during the verification.
 *
 * A producer that bumps its epoch for each transaction starts the next one without waiting for the markers. The marker may then
 * belong to its previous transaction, and only the coordinator can tell. Older producers wait for the markers, so for them the
 * marker has ended the current transaction, and verifying again is pointless.
 */
function mustVerifyAgain(
  { leaderPartition, producerId, producerEpoch }: Pick<FirstBatch, 'leaderPartition' | 'producerId' | 'producerEpoch'>,
  { verification, transaction }: { readonly verification: Verification; readonly transaction: Transaction },
): boolean {
  return transaction.mayAdd && verification.isOver && !leaderPartition.producers.hasOpenTransaction(producerId, producerEpoch);
}

function keyOf({ leaderPartition, producerId }: Pick<FirstBatch, 'leaderPartition' | 'producerId'>): string {
  return `${producerId} ${leaderPartition.replica.name}`;
}

function withCallback(batch: FirstBatch, onSettled: () => void): FirstBatch {
  return {
    ...batch,
    settle: (errorCode, verification) => {
      batch.settle(errorCode, verification);
      onSettled();
    },
  };
}
