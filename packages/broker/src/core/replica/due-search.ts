/**
 * Searches the log of a delayed partition for records that have become due, while this broker leads it. A search starts when the
 * high watermark advances, or at the time when the previous search found that the next record is due.
 */
import { sometimes, type Clock, type Offset, type Timer, type Timers } from '@jackdaw/base';
import { batchBaseOffset, batchMaxTimestamp, eachBatch, isError } from '@jackdaw/protocol';
import type { DelayedEnd, PartitionLeader } from '@jackdaw/replication';
import type { Partition } from './partition.ts';

export interface DueSearchOptions {
  readonly partition: Pick<Partition, 'leader' | 'reader' | 'bounds'>;
  readonly end: Pick<DelayedEnd, 'dueOffset' | 'needsSearch'>;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Returns the offset from which records are not due, even if their delay has elapsed. */
  readonly maxDueOffset: () => Offset;
  /** Called with the end of the due records, unless the leader or the delay changed during the search. */
  readonly onFound: (leader: PartitionLeader, dueOffset: Offset) => void;
}

/** The end of the due records, and when the next one is due. `nextAtMs` is null if all committed records are due. */
interface DueRecords {
  readonly offset: Offset;
  readonly nextAtMs: number | null;
}

/** The backoff after a failed search. The log may be offline, about to close, or waiting for a repair. */
const retryMs = 1_000;
/** Timers do not react to wall-clock changes, so long waits are split up. */
const maxTimerMs = 1_000;
const maxReadBytes = 64 << 10;

export class DueSearch {
  readonly #options: DueSearchOptions;
  #delayMs = 0;
  #timer: Timer | null = null;
  #isSearching = false;
  #isClosed = false;

  constructor(options: DueSearchOptions) {
    this.#options = options;
  }

  setDelay(delayMs: number): void {
    if (delayMs === this.#delayMs) return;
    this.#delayMs = delayMs;
    this.restart();
  }

  /** Starts a search, unless none is needed or a search or a timer is already pending. */
  maybeStart(): void {
    const { leader } = this.#options.partition;
    if (leader === null || this.#isClosed || this.#isSearching || this.#timer !== null) return;
    if (!this.#options.end.needsSearch) return;
    this.#isSearching = true;
    void this.#search(leader);
  }

  /** Searches now instead of waiting for the timer. */
  restart(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.maybeStart();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #search(leader: PartitionLeader): Promise<void> {
    const { partition, timers, onFound } = this.#options;
    const delayMs = this.#delayMs;
    const found = this.#limited(await this.#find(leader));
    if (this.#isClosed) return;
    const isCurrent = partition.leader === leader && this.#delayMs === delayMs;
    if (isCurrent && found !== null) onFound(leader, found.offset);
    this.#isSearching = false;
    if (!isCurrent || found?.nextAtMs === null) this.maybeStart();
    else if (found === null) this.#timer = timers.setTimer(retryMs, () => this.restart());
    else this.#searchAt(found.nextAtMs);
  }

  /** Holds back the records from `maxDueOffset` on. The next search finds out whether that limit has been lifted. */
  #limited(found: DueRecords | null): DueRecords | null {
    const { clock, maxDueOffset } = this.#options;
    const offset = maxDueOffset();
    return found === null || found.offset <= offset ? found : { offset, nextAtMs: clock.wallMs() + retryMs };
  }

  /** Returns null if a read fails. */
  async #find(leader: PartitionLeader): Promise<DueRecords | null> {
    const { clock, end, partition } = this.#options;
    const { reader, bounds } = partition;
    const { highWatermark } = leader;
    const delayMs = this.#delayMs;
    const notDueFromMs = clock.wallMs() - delayMs + 1;
    const firstNotDue = await reader.offsetForTimestamp(leader, notDueFromMs, highWatermark);
    if (isError(firstNotDue)) return null;
    if (firstNotDue === null) return { offset: highWatermark, nextAtMs: null };
    if (firstNotDue.offset >= end.dueOffset) return { offset: firstNotDue.offset, nextAtMs: firstNotDue.timestamp + delayMs };
    // This record is already due, although it is too young by this broker's clock: a faster clock made it due. The time index
    // cannot find lower timestamps after it, so scan the batches.
    sometimes('broker: record that is due is too young for this clock');
    const fetchOffset = Math.max(end.dueOffset, bounds.localLogStartOffset);
    if (fetchOffset >= highWatermark) return { offset: highWatermark, nextAtMs: null };
    const read = await reader.read(leader, { fetchOffset, maxOffset: highWatermark, maxBytes: maxReadBytes, minOneBatch: true });
    if (isError(read) || read.kind !== 'data' || read.nextOffset <= fetchOffset) return null;
    for (const chunk of read.chunks) {
      for (const position of eachBatch(chunk)) {
        const timestamp = batchMaxTimestamp(chunk, position);
        if (timestamp >= notDueFromMs) return { offset: batchBaseOffset(chunk, position), nextAtMs: timestamp + delayMs };
      }
    }
    return { offset: read.nextOffset, nextAtMs: 0 };
  }

  #searchAt(atMs: number): void {
    const { clock, timers } = this.#options;
    this.#timer = timers.setTimer(Math.min(Math.max(1, atMs - clock.wallMs()), maxTimerMs), () => {
      if (clock.wallMs() < atMs) this.#searchAt(atMs);
      else this.restart();
    });
  }
}
