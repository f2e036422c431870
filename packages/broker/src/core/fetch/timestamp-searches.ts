/**
 * Shares the event loop among the timestamp searches of all users. A search reads and decompresses a batch, so a tiny request can
 * cost as much as the largest batch in the log.
 *
 * A user runs a few searches at a time, however many connections it has. A search that meets a large batch is repeated in the
 * queue for large batches, and holds neither the batch nor its segment while it waits there. It then reads the batch in slices.
 */
import { FairSemaphore, Slices, type EventLoop } from '@jackdaw/base';
import { streamRecords } from '@jackdaw/codecs';
import { firstMatchIn, type TimestampOffset } from '@jackdaw/log';
import { CorruptCompressedError, CorruptRecordError, DecompressedTooLargeError, ErrorCode, isError } from '@jackdaw/protocol';
import { maxQuickSearchBytes } from '../replica/partition-reader.ts';
import { withPermit } from '../../runtime/time/permits.ts';
import type { FairTaskQueue } from '../../runtime/time/task-queue.ts';

export const maxSearchesPerUser = 4;

export type SearchResult = TimestampOffset | null | ErrorCode;

export interface SearchClient {
  readonly owner: string;
  readonly isClosed: boolean;
}

export interface TimestampSearchesOptions {
  readonly loop: EventLoop;
  readonly largeBatches: Pick<FairTaskQueue, 'run'>;
  readonly maxRecordBytes: () => number;
}

export class TimestampSearches {
  readonly #options: TimestampSearchesOptions;
  readonly #semaphore = new FairSemaphore(Infinity, { maxPerOwner: maxSearchesPerUser });

  constructor(options: TimestampSearchesOptions) {
    this.#options = options;
  }

  /** `search` is called once or twice, with the number of bytes to which it may decompress a batch. */
  async run(client: SearchClient, search: (maxBytes: number) => Promise<SearchResult>): Promise<SearchResult> {
    const { owner } = client;
    const slices = new Slices('ListOffsets', this.#options.loop, { owner });
    const searchInTurn = async (): Promise<SearchResult> => {
      await new Promise<void>(slices.next);
      return client.isClosed ? ErrorCode.REQUEST_TIMED_OUT : await search(maxQuickSearchBytes);
    };
    const quickResult = await withPermit(this.#semaphore, { owner, amount: 1 }, async () => {
      const found = await searchInTurn();
      return isError(found) || found?.unsearched === undefined ? found : 'large';
    });
    if (quickResult !== 'large') return quickResult;
    return await this.#options.largeBatches.run(owner, async () => {
      const found = await searchInTurn();
      return isError(found) || found === null ? found : await this.#searchLargeBatch(found, slices);
    });
  }

  async #searchLargeBatch({ unsearched, ...first }: TimestampOffset, slices: Slices): Promise<TimestampOffset> {
    if (unsearched === undefined) return first;
    try {
      for (const records of streamRecords(unsearched.batch, this.#options.maxRecordBytes())) {
        const found = firstMatchIn(unsearched.batch, records, unsearched.matches);
        if (found !== null) return found;
        if (slices.isOver) await new Promise<void>(slices.next);
      }
    } catch (error) {
      const isUnreadable = error instanceof CorruptCompressedError || error instanceof CorruptRecordError;
      if (!isUnreadable && !(error instanceof DecompressedTooLargeError)) throw error;
    }
    // The batch cannot be searched, so return its first offset. A consumer that starts there misses nothing.
    return first;
  }
}
