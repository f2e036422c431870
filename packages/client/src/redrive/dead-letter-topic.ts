/**
 * A snapshot of the records of a dead-letter topic that have not been redriven. Dead letters that arrive later are not part of
 * it, so a job that fails again during a redrive is not sent a second time.
 */
import { ErrorCode } from '@jackdaw/protocol';
import { findTopic } from '../admin/find-topic.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import { clampRanges, mergeRanges, subtractRanges, type OffsetRange } from './offset-ranges.ts';
import { PageReader, type PageReaderOptions, type PageRecord } from './page-reader.ts';
import { RedriveLog } from './redrive-log.ts';

/** Offsets of the dead-letter topic. */
export interface DeadLetterRange extends OffsetRange {
  readonly partition: number;
}

/**
 * The dead-letter records in a range of consecutive offsets of one partition. An offset without a record has nothing to redrive,
 * unless the range is `unreadable`.
 */
export interface DeadLetterPage extends DeadLetterRange {
  readonly records: readonly PageRecord[];
  /** Why the offsets cannot be read, or null. */
  readonly unreadable: string | null;
}

export class DeadLetterTopic {
  readonly name: string;
  readonly reader: PageReader;
  readonly log: RedriveLog;

  private constructor(name: string, reader: PageReader, log: RedriveLog) {
    this.name = name;
    this.reader = reader;
    this.log = log;
  }

  static async open(cluster: Cluster, name: string, options: PageReaderOptions): Promise<DeadLetterTopic> {
    const topic = await findTopic(cluster, name);
    if (topic === null) throw new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `topic "${name}" does not exist`);
    const reader = new PageReader(cluster, options);
    return new DeadLetterTopic(name, reader, await RedriveLog.load(reader, topic));
  }

  /** The number of dead letters that have been neither redriven nor discarded. */
  get count(): number {
    return this.log.remainingCount;
  }

  /** Returns the selected offsets that have not been handled. Null selects all. Throws for an offset that never existed. */
  remaining(selection: readonly DeadLetterRange[] | null): DeadLetterRange[] {
    for (const { partition, to } of selection ?? []) {
      const endOffset = this.log.endOffsetOf(partition);
      if (endOffset !== undefined && to <= endOffset) continue;
      const reason = endOffset === undefined ? `it has no partition ${partition}` : `that partition's end offset is ${endOffset}`;
      throw new KafkaError(ErrorCode.OFFSET_OUT_OF_RANGE, `${this.name} has no record ${partition}:${to - 1}; ${reason}`);
    }
    return this.log.remaining.flatMap((remaining, partition) => {
      const selected = selection === null ? remaining : mergeRanges(selection.filter((range) => range.partition === partition));
      return subtractRanges(remaining, subtractRanges(remaining, selected)).map((range) => ({ partition, ...range }));
    });
  }

  /** Reads ranges that {@link remaining} has returned. */
  async *pages(ranges: readonly DeadLetterRange[]): AsyncGenerator<DeadLetterPage, void> {
    let last: DeadLetterPage | null = null;
    for (const { partition, from: start, to } of ranges) {
      for (let from = start; from < to; from = last.to) {
        if (last?.partition !== partition || from < last.from || from >= last.to) last = await this.#read(partition, from);
        const records = last.records.filter(({ offset }) => offset >= from && offset < to);
        yield { ...last, ...clampRanges([last], { from, to })[0], records };
      }
    }
  }

  async #read(partition: number, from: number): Promise<DeadLetterPage> {
    const page = await this.reader.readCommitted({ topic: this.name, partition }, from);
    const range = { partition, from, to: page.nextOffset };
    return page.kind === 'records'
      ? { ...range, records: page.records, unreadable: null }
      : { ...range, records: [], unreadable: page.reason };
  }
}
