/**
 * Limits the work that a Produce request does per event-loop turn.
 *
 * A typical request is appended in the turn in which it arrives. One with many bytes, many partitions or highly compressed
 * batches continues in later turns, and later requests on its connection queue behind it.
 */
import { Slices } from '@jackdaw/base';
import { compressionEffort } from '@jackdaw/codecs';
import {
  batchHeaderBytes,
  codecGzip,
  DecompressedTooLargeError,
  uncompressedRecords,
  type CodecId,
  type Codecs,
} from '@jackdaw/protocol';
import type { Platform } from '../../runtime/platform/platform.ts';
import { FairTaskQueue, TaskQueue } from '../../runtime/time/task-queue.ts';

/** The bytes that one request may validate or decompress per turn. A batch that decompresses to more counts as large. */
const maxBytesPerTurn = 4 * 1024 * 1024;
/** A request also yields after this much time, because the byte count misses some work, such as hundreds of segment rolls. */
const maxTurnMs = 50;
/** The fixed cost of one partition, expressed as the number of bytes that take as long to validate. */
const partitionBytes = 2048;
/**
 * The time that validation takes per byte. It converts the worst-case time of a compression into bytes of the per-turn allowance.
 */
const validationNsPerByte = 4;

/** Interrupts the validation of a large batch, which {@link AppendWork.withDecompressed} then decompresses. */
export class LargeBatchError extends Error {
  override readonly name = 'LargeBatchError';
  readonly input: CompressedBatch;

  constructor(input: CompressedBatch) {
    super('the batch is too large to decompress in this turn');
    this.input = input;
  }
}

/** Interrupts the validation of a batch whose recompression is slow, and must wait in a queue that serves users round-robin. */
export class SlowCompressionError extends Error {
  override readonly name = 'SlowCompressionError';
}

interface CompressedBatch {
  readonly codec: CodecId;
  readonly bytes: Uint8Array;
  readonly maxBytes: number;
}

/** The queues that all Produce requests on a broker share. */
export class AppendQueues {
  readonly platform: Pick<Platform, 'clock' | 'scheduler' | 'decompressGzip' | 'batchMemory'>;
  /** Only one large batch is in memory at a time. */
  readonly largeBatches: FairTaskQueue;
  readonly #byConnection = new WeakMap<object, TaskQueue>();

  constructor(platform: AppendQueues['platform']) {
    this.platform = platform;
    const { batchMemory } = platform;
    this.largeBatches = new FairTaskQueue(batchMemory && (() => batchMemory.whenAvailable()));
  }

  /** Whether an earlier request of the connection is still appending. */
  isBusy(connection: object): boolean {
    return this.#byConnection.get(connection)?.isIdle === false;
  }

  inOrder<T>(connection: object, task: () => Promise<T>): Promise<T> {
    const queue = this.#byConnection.get(connection) ?? new TaskQueue();
    this.#byConnection.set(connection, queue);
    return queue.run(task);
  }
}

/**
 * The codecs for one request. They count its work, and throw {@link LargeBatchError} or {@link SlowCompressionError} instead of
 * blocking the event loop.
 */
export class AppendWork implements Codecs {
  readonly #codecs: Codecs;
  readonly #queues: AppendQueues;
  readonly #owner: string;
  #slices: Slices | null = null;
  #isDeferred = false;
  #turnBytes = 0;
  #turnStartMs: number;
  /** The cached decompression of the current batch. `result` returns the records, or rethrows the decompression error. */
  #current: { readonly bytes: Uint8Array; readonly result: () => Uint8Array; readonly hasOverflowed?: boolean } | null = null;

  constructor(codecs: Codecs, queues: AppendQueues, owner: string) {
    this.#owner = owner;
    this.#codecs = codecs;
    this.#queues = queues;
    this.#turnStartMs = queues.platform.clock.monotonicMs();
  }

  get isTurnOver(): boolean {
    if (this.#turnBytes >= maxBytesPerTurn) return true;
    return this.#turnBytes > 0 && this.#queues.platform.clock.monotonicMs() - this.#turnStartMs >= maxTurnMs;
  }

  /** Whether the current batch has failed to decompress because its output exceeds the limit. */
  get hasOverflowed(): boolean {
    return this.#current?.hasOverflowed === true;
  }

  addPartition(records: Uint8Array): void {
    this.#turnBytes += partitionBytes + records.length;
  }

  /** Charges the work of an append check, expressed as the number of bytes that take as long to validate. */
  addCost(bytes: number): void {
    this.#turnBytes += bytes;
  }

  /**
   * Waits until the next deferred batch may be appended. A request that may compress always waits for at least one time slice.
   * Slices are scheduled per user, so this keeps a user's many connections from each compressing a batch in the same event-loop
   * turn.
   */
  async beginDeferredBatch(mayCompress: boolean): Promise<void> {
    this.#isDeferred = true;
    if (this.isTurnOver || (mayCompress && this.#slices === null)) await this.nextTurn();
  }

  async nextTurn(): Promise<void> {
    this.#slices ??= new Slices('Produce', this.#queues.platform, { owner: this.#owner });
    await new Promise<void>(this.#slices.next);
    this.#turnBytes = 0;
    this.#turnStartMs = this.#queues.platform.clock.monotonicMs();
  }

  /** Decompresses the first batch of `records`, whatever its size, and keeps the result cached while `use` runs. */
  async withDecompressed(records: Uint8Array, maxDecompressedBytes: number, use: () => Promise<void>): Promise<void> {
    try {
      if (records.length >= batchHeaderBytes) uncompressedRecords(records, this, { maxDecompressedBytes });
    } catch (error) {
      // Ignore other errors: validation will hit them again and report them to the producer.
      if (error instanceof LargeBatchError) return this.runLarge(() => this.#useLargeBatch(error.input, use));
    }
    return use();
  }

  /** Runs `task` in the broker's queue for large batches, which serves users round-robin. */
  runLarge<T>(task: () => Promise<T>): Promise<T> {
    return this.#queues.largeBatches.run(this.#owner, task);
  }

  async #useLargeBatch({ codec, bytes, maxBytes }: CompressedBatch, use: () => Promise<void>): Promise<void> {
    await this.nextTurn();
    const { decompressGzip } = this.#queues.platform;
    try {
      const isAsync = codec === codecGzip && decompressGzip !== undefined;
      const records = isAsync ? await decompressGzip(bytes, maxBytes) : this.#codecs.decompress(codec, bytes, maxBytes);
      this.#current = { bytes, result: () => records };
    } catch (error) {
      this.#cacheFailure(bytes, error);
    }
    await this.nextTurn();
    try {
      await use();
    } finally {
      this.#current = null;
      this.#turnBytes = maxBytesPerTurn;
    }
  }

  decompress(codec: CodecId, bytes: Uint8Array, maxBytes: number): Uint8Array {
    const current = this.#current;
    if (current?.bytes.buffer === bytes.buffer && current.bytes.byteOffset === bytes.byteOffset) return current.result();
    // If decompression fails, assume that it used the whole allowance.
    let spentBytes = Math.min(maxBytes, maxBytesPerTurn);
    const cost = { blockBytes: 0 };
    try {
      const records = this.#codecs.decompress(codec, bytes, spentBytes, cost);
      spentBytes = Math.max(records.length, cost.blockBytes);
      this.#current = { bytes, result: () => records };
      return records;
    } catch (error) {
      const isLarge = error instanceof DecompressedTooLargeError && maxBytes > maxBytesPerTurn;
      if (isLarge) throw new LargeBatchError({ codec, bytes, maxBytes });
      this.#cacheFailure(bytes, error);
      throw error;
    } finally {
      this.#turnBytes += spentBytes;
    }
  }

  /**
   * Caches a decompression failure, so that validation fails with the same error, even if memory has become available since.
   * Append checks skip a batch that they cannot decompress, and rely on validation to reject it.
   */
  #cacheFailure(bytes: Uint8Array, error: unknown): void {
    const result = (): never => {
      throw error;
    };
    const hasOverflowed = error instanceof DecompressedTooLargeError && error.reason === 'output';
    this.#current = { bytes, result, hasOverflowed };
  }

  /** Drops the decompressed records, so that a waiting request does not keep them in memory. */
  endBatch(): void {
    this.#current = null;
  }

  compress(codec: CodecId, bytes: Uint8Array, level?: number): Uint8Array {
    const costBytes = compressionEffort(codec, bytes.length, level).worstCaseNs / validationNsPerByte;
    this.#turnBytes += costBytes;
    if (costBytes > maxBytesPerTurn && !this.#isDeferred) throw new SlowCompressionError();
    return this.#codecs.compress(codec, bytes, level);
  }

  isReadableByAll(codec: CodecId, bytes: Uint8Array): boolean {
    return this.#codecs.isReadableByAll?.(codec, bytes) ?? true;
  }
}
