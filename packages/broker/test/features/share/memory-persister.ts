/** An in-memory share coordinator whose writes can be made to fail. */
import { ErrorCode } from '@jackdaw/protocol';
import type { SharePartitionKey, SharePersister, ShareState, StateBatch } from '@jackdaw/share';

interface Kept {
  startOffset: number;
  readonly records: Map<number, StateBatch>;
}

export class MemoryPersister implements SharePersister {
  /** The error code that every write returns. */
  errorCode: ErrorCode = ErrorCode.NONE;
  writes = 0;
  readonly #states = new Map<string, Kept>();

  read(key: SharePartitionKey): Promise<ShareState> {
    const { startOffset, records } = this.#of(key);
    const batches = [...records.values()].toSorted((a, b) => a.firstOffset - b.firstOffset);
    return Promise.resolve({ stateEpoch: 1, startOffset, batches });
  }

  write(key: SharePartitionKey, state: ShareState): Promise<ErrorCode> {
    this.writes++;
    if (this.errorCode !== ErrorCode.NONE) return Promise.resolve(this.errorCode);
    const kept = this.#of(key);
    kept.startOffset = state.startOffset;
    for (const batch of state.batches) {
      for (let offset = batch.firstOffset; offset <= batch.lastOffset; offset++) {
        kept.records.set(offset, { ...batch, firstOffset: offset, lastOffset: offset });
      }
    }
    for (const offset of kept.records.keys()) if (offset < kept.startOffset) kept.records.delete(offset);
    return Promise.resolve(ErrorCode.NONE);
  }

  deleteAll(): void {
    this.#states.clear();
  }

  /** Yields the share partitions that have pending dead-letter records. */
  *pendingDeadLetters(): Generator<SharePartitionKey, void> {
    for (const [name, { records }] of this.#states) {
      if ([...records.values()].some(({ deliveryState }) => deliveryState === 3)) yield JSON.parse(name) as SharePartitionKey;
    }
  }

  #of(key: SharePartitionKey): Kept {
    const name = JSON.stringify(key);
    const kept = this.#states.get(name) ?? { startOffset: -1, records: new Map<number, StateBatch>() };
    this.#states.set(name, kept);
    return kept;
  }
}
