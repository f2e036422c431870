/**
 * Ensures that a broker's HTTP applications fetch large record batches one at a time.
 *
 * A Kafka fetch always returns its first batch in full, so a reader cannot predict how much memory it needs. For these
 * applications, the leader therefore returns only the offset and length of a batch larger than {@link maxDirectBatchBytes},
 * unless the fetch explicitly allows that size. The reader then queues here and fetches again. Users are served round-robin.
 */
import { limitTable, type Timers } from '@jackdaw/base';
import { fetchBatches, type Cluster, type FetchedBytes, type FetchedRange } from '@jackdaw/client';
import { batchSizeInBytes, isBatchPrefix, maxDirectBatchBytes } from '@jackdaw/protocol';
import { unavailable } from './problem.ts';

const maxTurnWaitMs = limitTable.httpWaitTime.value;
export const largeBatchBusy = 'LARGE_BATCH_BUSY';

/** The broker's memory budget. A batch counts against this budget while the batch is being read. */
export interface BatchMemory {
  overdraw(bytes: number): void;
  release(bytes: number): void;
}

export interface LargeBatchReader {
  readonly cluster: Cluster;
  readonly owner: string;
  /** Called when this reader reaches the front of the queue. Throws if the request has been cancelled. */
  readonly expectWanted: () => void;
}

export class LargeBatches {
  readonly #timers: Timers;
  readonly #memory: BatchMemory;
  /** The waiting readers by owner, in round-robin order. */
  readonly #waiting = new Map<string, Set<() => void>>();
  #isBusy = false;

  constructor(timers: Timers, memory: BatchMemory) {
    this.#timers = timers;
    this.#memory = memory;
  }

  /**
   * Fetches the large batch that the prefix in `fetched` refers to, and passes the batch to `use`. The callback must not keep a
   * reference to the batch's bytes.
   */
  async read<T>(fetched: FetchedBytes, reader: LargeBatchReader, use: (range: FetchedRange) => Promise<T>): Promise<T> {
    const { topic, partition, fromOffset: offset, bytes, aborted } = fetched;
    const maxBytes = batchSizeInBytes(bytes, 0);
    if (this.#isBusy) await this.#turn(reader.owner);
    this.#isBusy = true;
    let countedBytes = 0;
    try {
      reader.expectWanted();
      const isolationLevel = aborted === null ? 'read_uncommitted' : 'read_committed';
      const fetching = fetchBatches(reader.cluster, { topic, from: [{ partition, offset }], isolationLevel, maxBytes });
      const range = (await fetching)[0] as FetchedRange;
      countedBytes = range.bytes.length;
      this.#memory.overdraw(countedBytes);
      // After compaction or a leader change, the batch at this offset may be larger than announced, so the leader sends only a
      // prefix again. Pass no data then, and let the reader retry later.
      return await use(isBatchPrefix(range.bytes) ? { ...range, kind: 'later', bytes: new Uint8Array(0) } : range);
    } finally {
      this.#memory.release(countedBytes);
      this.#passTurn();
    }
  }

  #turn(owner: string): Promise<void> {
    const waiters = this.#waiting.get(owner) ?? new Set();
    this.#waiting.set(owner, waiters);
    return new Promise((resolve, reject) => {
      const timer = this.#timers.setTimer(maxTurnWaitMs, () => {
        waiters.delete(start);
        if (waiters.size === 0) this.#waiting.delete(owner);
        const problem = `batches above ${maxDirectBatchBytes} bytes are read one at a time, and this one waited too long`;
        reject(unavailable(`${problem}; retry, or use a Kafka client`, largeBatchBusy));
      });
      const start = (): void => {
        timer.cancel();
        resolve();
      };
      waiters.add(start);
    });
  }

  #passTurn(): void {
    for (const [owner, waiters] of this.#waiting) {
      for (const start of waiters) {
        waiters.delete(start);
        this.#waiting.delete(owner);
        if (waiters.size > 0) this.#waiting.set(owner, waiters);
        start();
        return;
      }
    }
    this.#isBusy = false;
  }
}
