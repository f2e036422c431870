/**
 * Prefetches the next log read while a consumer processes its last response, so that the next fetch completes immediately.
 *
 * A consumer that is catching up requests the same amount repeatedly, and would wait each time for disk I/O and CRC checks.
 * Prefetched data is as good as a fresh read, unless the log has since been truncated or the consumer may not see all of it. In
 * those cases it is dropped.
 */
import { buggify, scaledToMemory, sometimes, type Timer, type Timers } from '@jackdaw/base';
import type { PartitionLog, ReadOptions, ReadResult } from '@jackdaw/log';

/** The memory for outstanding prefetches on a large broker. Further consumers read from disk on demand. */
const maxTotalBytes = 8 << 20;
/** Larger fetches are not prefetched, which bounds the memory. */
const maxBytes = 1 << 20;
/**
 * A prefetch starts only after a read of at least this size. A shorter read probably hit the end of a segment or of the readable
 * range.
 */
const minPrefetchBytes = maxBytes / 4;
/** A prefetch is dropped after this long. Its consumer has stopped, or is too slow to benefit. */
const prefetchTtlMs = 2_000;

type ReadableLog = Pick<PartitionLog, 'read' | 'truncations'>;
type Data = Extract<ReadResult, { kind: 'data' }>;

interface Prefetch {
  readonly log: ReadableLog;
  readonly options: ReadOptions;
  readonly truncations: number;
  /** Resolves to null if the read failed or returned no data. */
  readonly reading: Promise<Data | null>;
  /** The result of `reading` once it has resolved, so that a fetch can use it without awaiting. */
  data: Data | null;
  expiryTimer: Timer | null;
}

export class ReadAhead {
  readonly #timers: Timers;
  readonly #reads = new Set<Prefetch>();
  readonly #maxReads: number;

  constructor(timers: Timers, memoryBytes = Infinity) {
    this.#timers = timers;
    this.#maxReads = Math.floor(scaledToMemory(maxTotalBytes, memoryBytes) / maxBytes);
  }

  /** Like `log.read`, but uses prefetched data if there is any. */
  read(log: ReadableLog, options: ReadOptions): ReadResult | Promise<ReadResult> {
    const prefetch = this.#take(log, options);
    if (prefetch === null) return this.#readNow(log, options);
    if (prefetch.data !== null) return this.#serve(prefetch, prefetch.data, options);
    return prefetch.reading.then((data) => this.#serve(prefetch, data, options));
  }

  /** Whether a prefetch for this read has been started. */
  has(log: ReadableLog, options: ReadOptions): boolean {
    return this.#find(log, options) !== null;
  }

  #readNow(log: ReadableLog, options: ReadOptions): ReadResult | Promise<ReadResult> {
    const result = log.read(options);
    if (!(result instanceof Promise)) return result;
    return result.then((read) => {
      if (read.kind === 'data') this.#prefetchNext(log, read, options);
      return read;
    });
  }

  #serve({ log, truncations }: Prefetch, data: Data | null, options: ReadOptions): ReadResult | Promise<ReadResult> {
    const isWhole = data !== null && (isLong(data) || data.nextOffset === options.maxOffset);
    if (!isWhole || data.sizeBytes > options.maxBytes || data.nextOffset > options.maxOffset || truncations !== log.truncations) {
      sometimes('broker: what was read ahead is of no use');
      giveBack(data, options);
      return this.#readNow(log, options);
    }
    sometimes('broker: consumer gets what was read ahead');
    this.#prefetchNext(log, data, options);
    return data;
  }

  #prefetchNext(log: ReadableLog, read: Data, options: ReadOptions): void {
    const { nextOffset } = read;
    if (!isLong(read) || nextOffset >= options.maxOffset) return;
    if (options.maxBytes > maxBytes || this.#reads.size >= this.#maxReads) return;
    const { truncations } = log;
    const next = { ...options, fetchOffset: nextOffset, minOneBatch: false };
    const result = log.read(next);
    // A synchronous result means that the data is already in memory.
    if (!(result instanceof Promise)) return;
    const reading = result.then(
      (read) => {
        const data = read.kind === 'data' && read.sizeBytes > 0 ? read : null;
        prefetch.data = data;
        return data;
      },
      // Ignore the error. The consumer's next fetch repeats the read and reports it.
      () => null,
    );
    const prefetch: Prefetch = { log, options: next, truncations, reading, data: null, expiryTimer: null };
    prefetch.expiryTimer = this.#timers.setTimer(prefetchTtlMs, () => {
      this.#reads.delete(prefetch);
      void reading.then((data) => giveBack(data, next));
    });
    this.#reads.add(prefetch);
  }

  #take(log: ReadableLog, options: ReadOptions): Prefetch | null {
    const prefetch = this.#find(log, options);
    if (prefetch !== null) this.#reads.delete(prefetch);
    prefetch?.expiryTimer?.cancel();
    return prefetch;
  }

  #find(log: ReadableLog, { fetchOffset, withAborted }: ReadOptions): Prefetch | null {
    for (const prefetch of this.#reads) {
      if (prefetch.log === log && prefetch.options.fetchOffset === fetchOffset && prefetch.options.withAborted === withAborted)
        return prefetch;
    }
    return null;
  }
}

/**
 * Whether a read is long enough to start or serve a prefetch. Logs are short in the simulator, so there any read may count as
 * long.
 */
function isLong({ sizeBytes }: Data): boolean {
  return sizeBytes >= minPrefetchBytes || (sizeBytes > 0 && buggify('broker: short reads are read on from'));
}

function giveBack(data: Data | null, { buffers }: ReadOptions): void {
  for (const chunk of data?.chunks ?? []) buffers?.giveBack(chunk);
}
