/**
 * Tracks transaction state while a compaction scans the log in order (Kafka's CleanedTransactionMetadata).
 *
 * Compaction stays below the last stable offset, so every transaction it sees is complete. Aborted records are removed, and
 * committed records are treated like any others. A marker is kept while its transaction has a batch in the log, and then for
 * `delete.retention.ms`, so that a consumer or a follower that has the batches still receives it.
 */
import { NumberMap, NumberSet, type Offset } from '@jackdaw/base';
import { batchBaseOffset, batchProducerId, isControlBatch, isTransactionalBatch } from '@jackdaw/protocol';
import type { AbortedTransaction } from '../segment/transaction-index-file.ts';

export class CompactedTransactions {
  #aborted: readonly AbortedTransaction[] = [];
  #byMarker: ReadonlyMap<Offset, AbortedTransaction> = new Map();
  #next = 0;
  /** For each producer id, the latest aborted transaction that starts at or before the scan position. */
  #begun = new NumberMap<AbortedTransaction>();
  /** The producers whose current transaction has a batch in the compacted output. */
  readonly #kept = new NumberSet();

  /**
   * Sets the aborted transactions that overlap the batches to be scanned next. They are supplied piecemeal, because the list for
   * the whole log might not fit in memory.
   */
  setAborted(aborted: readonly AbortedTransaction[]): void {
    this.#next = 0;
    this.#begun = new NumberMap();
    this.#aborted = [...aborted].sort((a, b) => a.firstOffset - b.firstOffset);
    this.#byMarker = new Map(aborted.map((entry) => [entry.lastOffset, entry]));
  }

  /** Whether a data batch belongs to an aborted transaction. Must be called for batches in offset order. */
  isAborted(batch: Uint8Array): boolean {
    const offset: Offset = batchBaseOffset(batch, 0);
    for (
      let next = this.#aborted[this.#next];
      next !== undefined && next.firstOffset <= offset;
      next = this.#aborted[this.#next]
    ) {
      this.#begun.set(next.producerId, next);
      this.#next++;
    }
    if (!isTransactionalBatch(batch, 0) || isControlBatch(batch, 0)) return false;
    const last = this.#begun.get(batchProducerId(batch, 0));
    return last !== undefined && offset < last.lastOffset;
  }

  /** Records that a data batch is retained, even if it is now empty. */
  onKept(batch: Uint8Array): void {
    if (isTransactionalBatch(batch, 0)) this.#kept.add(batchProducerId(batch, 0));
  }

  /** Ends the producer's transaction at this marker. Returns whether any of the transaction's batches were retained. */
  onMarker(batch: Uint8Array): boolean {
    return this.#kept.delete(batchProducerId(batch, 0));
  }

  /** Returns the transaction that this marker aborted, if any. */
  abortedBy(marker: Uint8Array): AbortedTransaction | undefined {
    return this.#byMarker.get(batchBaseOffset(marker, 0));
  }
}
