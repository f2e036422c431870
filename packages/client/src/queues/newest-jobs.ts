/**
 * Searches partitions backward, and merges their jobs by time. A log can only be read forward, so each partition is read in
 * windows that start small at its end and then double. A recent job is therefore found quickly however long the history is.
 */
import { clampRanges, type OffsetRange } from '../redrive/offset-ranges.ts';
import type { PageRecord, RecordFilter } from '../redrive/page-reader.ts';
import { decodeCursor, encodeCursor, type CursorPartition } from './job-cursor.ts';
import { readRanges, type JobScan, type QueueJob } from './job-store.ts';

const firstWindowOffsets = 64;
const maxWindowOffsets = 32_768;

export class NewestJobs {
  readonly #partitions: BackwardReader[];

  /** With the `cursor` of an earlier search, this one continues after the last job that it returned. */
  constructor(scans: readonly JobScan[], filter: RecordFilter, cursor?: string) {
    const endOffsetOf = cursor === undefined ? () => Infinity : decodeCursor(cursor);
    this.#partitions = scans.map((scan) => new BackwardReader(scan, filter, endOffsetOf(partitionOf(scan))));
  }

  /** Lists how far each partition has been searched. */
  get cursor(): string {
    const unfinished = this.#partitions.filter(({ isDone }) => !isDone);
    return encodeCursor(unfinished.map(({ scan, endOffset }) => ({ ...partitionOf(scan), endOffset })));
  }

  /** Returns the next older job without moving past it, or null if there is none from `sinceMs` on. */
  async peek(sinceMs = -Infinity): Promise<QueueJob | null> {
    for (let newest = this.#newest(); newest !== undefined && newest.newestMs >= sinceMs; newest = this.#newest()) {
      const job = newest.jobs.at(-1);
      if (job !== undefined) return job;
      await newest.readMore();
    }
    return null;
  }

  async next(): Promise<QueueJob | null> {
    const job = await this.peek();
    this.#newest()?.jobs.pop();
    return job;
  }

  /** Returns the partition that may have the newest job. */
  #newest(): BackwardReader | undefined {
    let newest: BackwardReader | undefined;
    for (const one of this.#partitions) if (!one.isDone && (newest === undefined || one.newestMs > newest.newestMs)) newest = one;
    return newest;
  }
}

class BackwardReader {
  readonly scan: JobScan;
  /** The jobs that have been read but not returned, in ascending order. */
  jobs: QueueJob[] = [];
  readonly #filter: RecordFilter;
  /** Everything from this offset on has been read, apart from `#pages`. */
  #readFrom: number;
  /** The timestamp of the first record of the last window. */
  #reachedMs = Infinity;
  #windowOffsets = firstWindowOffsets;
  #ranges: readonly OffsetRange[] = [];
  /** The last window's pages that have matching records. They are read again in their turn, so that only one is in memory. */
  readonly #pages: OffsetRange[] = [];

  constructor(scan: JobScan, filter: RecordFilter, endOffset: number) {
    this.scan = scan;
    this.#filter = filter;
    this.#readFrom = Math.min(endOffset, scan.bounds.to);
  }

  /** The offset after the last one that may have a job to return. */
  get endOffset(): number {
    const job = this.jobs.at(-1);
    return job === undefined ? (this.#pages.at(-1)?.to ?? this.#readFrom) : job.record.offset + 1;
  }

  get isDone(): boolean {
    return this.endOffset <= this.scan.bounds.from;
  }

  /** The latest time that the next job can have, if the producers' clocks agree. */
  get newestMs(): number {
    return this.jobs.at(-1)?.timestamp ?? (this.#pages.length > 0 ? Infinity : this.#reachedMs);
  }

  async readMore(): Promise<void> {
    const page = this.#pages.pop();
    if (page !== undefined) return await this.#read(clampRanges(this.#ranges, page), this.#filter);
    const window = { from: Math.max(this.scan.bounds.from, this.#readFrom - this.#windowOffsets), to: this.#readFrom };
    this.#windowOffsets = Math.min(2 * this.#windowOffsets, maxWindowOffsets);
    this.#ranges = await this.scan.rangesIn(window);
    let firstMs: number | undefined;
    await this.#read(this.#ranges, (record) => {
      firstMs ??= record.timestamp;
      return this.#filter(record);
    });
    this.#reachedMs = firstMs ?? this.#reachedMs;
    this.#readFrom = window.from;
  }

  /** Keeps the jobs of the last page that has matching records, and remembers where the earlier such pages are. */
  async #read(ranges: readonly OffsetRange[], filter: RecordFilter): Promise<void> {
    const { source, partition } = this.scan;
    let records: PageRecord[] = [];
    for await (const page of readRanges(source, partition, ranges, filter)) {
      const [first, last] = [records[0], records.at(-1)];
      if (first !== undefined && last !== undefined) this.#pages.push({ from: first.offset, to: last.offset + 1 });
      records = page.map(([record]) => record);
    }
    this.jobs = records.length === 0 ? [] : await this.scan.toJobs(records);
  }
}

function partitionOf({ source, partition }: JobScan): CursorPartition {
  return { topicId: source.topic.topicId, partition };
}
