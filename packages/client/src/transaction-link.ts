/**
 * The interface through which the producer's sender interacts with the current transaction.
 */
import type { TopicPartition } from './records.ts';

export interface TransactionLink {
  readonly transactionalId: string;
  /** Whether the client must send AddPartitionsToTxn before a partition's first batch, as before KIP-890. */
  readonly addsPartitions: () => boolean;
  readonly addPartitions: (partitions: readonly TopicPartition[]) => Promise<void>;
  /** Returns the error that failed the transaction, if any. No more batches are sent after that. */
  readonly failure: () => Error | undefined;
  readonly onFailure: (error: Error) => void;
}
