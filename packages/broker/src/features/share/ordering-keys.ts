/** Supplies the records' keys to a share partition that delivers in the order of keys. Fetches read them ahead of delivery. */
import type { Offset } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { logBatches } from '@jackdaw/share';
import type { PartitionRead } from '../../core/fetch/read-partition.ts';
import { readKeys } from './read-keys.ts';
import {
  keyReaderOf,
  readableEndOf,
  type SharePartitionAccess,
  type SharePartitionLeaderOptions,
} from './share-partition-context.ts';

export class OrderingKeys {
  /** The group's setting when the state was loaded. */
  isOrdered = false;
  readonly #options: SharePartitionLeaderOptions;
  readonly #partition: SharePartitionAccess;
  #isReading = false;

  constructor(options: SharePartitionLeaderOptions, partition: SharePartitionAccess) {
    this.#options = options;
    this.#partition = partition;
  }

  /** Returns the offset at which a fetch should call `read`, or null. */
  nextUnread(owner: string): Offset | null {
    const state = this.#partition.state();
    if (!this.isOrdered || this.#isReading || state === null) return null;
    const offset = state.nextUnreadKey();
    if (offset === null || offset >= readableEndOf(this.#options)) return null;
    const isKnown = offset < state.endOffset || offset === state.startOffset;
    return isKnown || this.#options.charges.roomFor(owner) > 0 ? offset : null;
  }

  /** Learns the keys of the records that `readLog` returns. Other fetches wait for the result instead of repeating the read. */
  async read(fromOffset: Offset, readLog: () => Promise<PartitionRead>): Promise<Pick<PartitionRead, 'errorCode' | 'download'>> {
    this.#isReading = true;
    try {
      const read = await readLog();
      if (read.sizeBytes === 0) return read;
      const keys = await readKeys(keyReaderOf(this.#options), fromOffset, logBatches(read.records, read.abortedTransactions));
      this.#partition.state()?.addKeys(keys);
      this.#partition.onChanged();
      return { errorCode: ErrorCode.NONE };
    } finally {
      this.#isReading = false;
    }
  }
}
