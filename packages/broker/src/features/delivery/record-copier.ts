/**
 * Bounds the memory and CPU time that a broker spends on copying stored records to other topics: scheduled deliveries and dead
 * letters. A few stored bytes can decompress to 100 MiB, and thousands of partitions can have records to copy at the same time.
 */
import { FairSemaphore, limitTable, Slices, type EventLoop } from '@jackdaw/base';
import { DecompressedTooLargeError, uncompressedRecords, type Codecs } from '@jackdaw/protocol';
import { acquirePermit, withPermit } from '../../runtime/time/permits.ts';
import type { FairTaskQueue } from '../../runtime/time/task-queue.ts';

/** A record up to this size is copied even if its target only accepts it compressed. */
export const maxCopiedRecordBytes = limitTable.copiedRecordBytes.value;
/** A task should return what it has after decompressing this much, so that other partitions get a turn. */
export const maxDecompressedBytesPerTask = 64 * 1024 * 1024;
/**
 * The memory limit for all records that are being read for copying. Batches that are being sent have a separate limit of the same
 * size.
 */
const maxCopyBytes = 32 * 1024 * 1024;
const largeBatchBytes = 4 * 1024 * 1024;
/**
 * The owner name under which all large copies enter the large-batch queue. Together they get the same share of it as one
 * producer.
 */
const largeCopyOwner = 'record copies';

export interface RecordCopierOptions {
  readonly loop: EventLoop;
  readonly codecs: Codecs;
  /** Shared with Produce, so that the broker holds one large batch at a time. */
  readonly largeBatches: Pick<FairTaskQueue, 'run'>;
}

export interface CopyTask {
  readonly user: string;
  /** What the records are for, such as a topic or a group. */
  readonly source: string;
  readonly maxRecordBytes: number;
}

export class RecordCopier {
  readonly #options: RecordCopierOptions;
  readonly #reading = new FairSemaphore(maxCopyBytes, { reserve: maxCopiedRecordBytes });
  readonly #sending = new FairSemaphore(maxCopyBytes, { reserve: maxCopiedRecordBytes });
  #slices: Slices | null = null;

  constructor(options: RecordCopierOptions) {
    this.#options = options;
  }

  /** Runs a task that holds records of up to `maxRecordBytes`, once there is memory for it. */
  read<T>({ user, source, maxRecordBytes }: CopyTask, task: () => Promise<T>): Promise<T> {
    const amount = Math.max(maxRecordBytes, maxCopiedRecordBytes);
    return withPermit(this.#reading, { owner: user, source, amount }, async () => {
      await this.#yieldIfDue();
      return task();
    });
  }

  /**
   * Builds a batch as a {@link read} task, and sends it. While it is in flight only its actual size is counted, so a slow target
   * does not hold up other readers. `send` is skipped if `build` returns something other than a batch.
   */
  async copy<Skipped, Sent>(
    copy: CopyTask,
    build: () => Promise<Uint8Array | { readonly skipped: Skipped }>,
    send: (batch: Uint8Array) => Promise<Sent>,
  ): Promise<Skipped | Sent> {
    const built = await this.read(copy, async () => {
      const batch = await build();
      if (!(batch instanceof Uint8Array)) return batch;
      return {
        batch,
        permit: await acquirePermit(this.#sending, { owner: copy.user, source: copy.source, amount: batch.length }),
      };
    });
    if ('skipped' in built) return built.skipped;
    try {
      return await send(built.batch);
    } finally {
      built.permit.release();
    }
  }

  /** Decompresses a batch for `use`, which must copy the bytes that it keeps. Throws what `uncompressedRecords` throws. */
  async withRecords<T>(batch: Uint8Array, maxDecompressedBytes: number, use: (records: Uint8Array) => T): Promise<T> {
    const { codecs, loop, largeBatches } = this.#options;
    await this.#yieldIfDue();
    try {
      return use(uncompressedRecords(batch, codecs, { maxDecompressedBytes: Math.min(maxDecompressedBytes, largeBatchBytes) }));
    } catch (error) {
      if (!(error instanceof DecompressedTooLargeError) || maxDecompressedBytes <= largeBatchBytes) throw error;
    }
    return await largeBatches.run(largeCopyOwner, async () => {
      await new Promise<void>(new Slices('record copies', loop, { owner: largeCopyOwner }).next);
      return use(uncompressedRecords(batch, codecs, { maxDecompressedBytes }));
    });
  }

  /** All tasks share one time slice, so many short ones cannot add up to a long turn. */
  async #yieldIfDue(): Promise<void> {
    this.#slices ??= new Slices('record copies', this.#options.loop);
    if (this.#slices.isOver) await new Promise<void>(this.#slices.next);
  }
}
