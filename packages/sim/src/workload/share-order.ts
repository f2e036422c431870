/**
 * Checks a share group that is ordered by key: a record is delivered only after the earlier records with its key may have been
 * completed, and never again once a later one has been delivered.
 */
import { nodeCodecs } from '@jackdaw/broker';
import { batchSizeInBytes, decodeRecords, eachBatch } from '@jackdaw/protocol';
import type { WorkloadContext } from './context.ts';
import type { HandedOut, ShareBook } from './share-book.ts';

export class ShareOrder {
  readonly #context: WorkloadContext;
  readonly #book: ShareBook;
  /** For each partition and key, when each of its offsets first reached a worker. */
  readonly #deliveries = new Map<string, Map<number, number>>();

  constructor(context: WorkloadContext, book: ShareBook) {
    this.#context = context;
    this.#book = book;
  }

  onHandedOut({ session, about, firstOffset, lastOffset, sentMs, leaderEpoch }: HandedOut, bytes: Uint8Array): void {
    const records = [...eachBatch(bytes)].flatMap((position) => {
      const batch = bytes.subarray(position, position + batchSizeInBytes(bytes, position));
      return decodeRecords(batch, nodeCodecs, { maxDecompressedBytes: 1 << 20 });
    });
    for (const { offset, key } of records) {
      if (key === null || offset < firstOffset || offset > lastOffset) continue;
      const name = `${about.key} ${Buffer.from(key).toString()}`;
      const deliveries = this.#deliveries.get(name) ?? new Map<number, number>();
      this.#deliveries.set(name, deliveries);
      for (const [other, atMs] of deliveries) {
        const isEarly = other < offset && !this.#book.mayBeComplete(about, other);
        // A deposed leader may deliver a record again, and a response may be overtaken.
        const isLate = other > offset && atMs < sentMs && leaderEpoch >= 0;
        if (!isEarly && !isLate) continue;
        const error = `${name}: ${offset} is delivered ${isEarly ? `before ${other} is complete` : `after ${other}`}`;
        this.#context.recorder.add({ op: 'unexpected', process: session.worker, error });
      }
      if (!deliveries.has(offset)) deliveries.set(offset, this.#context.cluster.world.loop.nowMs);
    }
  }
}
