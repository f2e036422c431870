/**
 * Prints the records of one poll, many in each write, and tracks which of them have reached the output.
 */
import { partitionKey, type ConsumedRecord } from '@jackdaw/client';
import type { Output } from '../output/output.ts';
import { joined, type Piece, type RecordWriter } from '../output/record-format.ts';

export interface PrinterSetup {
  readonly out: Output;
  readonly write: RecordWriter;
  /** Called once for each record within the limits. */
  readonly matches: (record: ConsumedRecord) => boolean;
  readonly maxMessages: number;
  /** Output is written once it reaches about this size, and after the last record of a poll. */
  readonly writeBytes: number;
  readonly mustPrintAll: boolean;
  readonly signal: AbortSignal;
}

/** Each partition's end offset, keyed by `partitionKey`. Undefined if reading does not stop at the end. */
export type EndOffsets = ReadonlyMap<string, number> | undefined;

export class RecordPrinter {
  readonly #setup: PrinterSetup;
  #printedCount = 0;
  #handledCount = 0;
  /** The output that has been formatted but not written, and the number of records in it. */
  #pieces: Piece[] = [];
  #unwrittenCount = 0;
  /** The index of the next record to format. */
  #next = 0;

  constructor(setup: PrinterSetup) {
    this.#setup = setup;
  }

  /** The number of records whose output has been written, in all polls. */
  get printedCount(): number {
    return this.#printedCount;
  }

  /** How many records at the start of the last poll have been written or filtered out. */
  get handledCount(): number {
    return this.#handledCount;
  }

  /** Returns false if the output has failed or is still unwritten, in which case the caller must not poll again. */
  async print(records: readonly ConsumedRecord[], ends: EndOffsets): Promise<boolean> {
    const { out, maxMessages, signal } = this.#setup;
    this.#next = this.#handledCount = 0;
    while (this.#next < records.length && this.#printedCount < maxMessages && !signal.aborted) {
      let isWritten: boolean;
      try {
        this.#formatSome(records, ends);
      } finally {
        // The records before one that cannot be formatted are printed too.
        if (this.#pieces.length > 0) out.raw(joined(this.#pieces));
        if (out.isPending) await out.flush(signal);
        // Check the output itself, without waiting for the signal. stdout reports an error only on the next tick, and another
        // poll before then would acknowledge the unprinted records.
        isWritten = !out.isPending && out.failure === undefined;
        if (isWritten) {
          this.#printedCount += this.#unwrittenCount;
          this.#handledCount = this.#next;
        }
        this.#pieces = [];
        this.#unwrittenCount = 0;
      }
      if (!isWritten) return false;
    }
    return true;
  }

  /** Formats the next records, until there is enough for one write. */
  #formatSome(records: readonly ConsumedRecord[], ends: EndOffsets): void {
    const { write, matches, maxMessages, writeBytes, mustPrintAll } = this.#setup;
    const maxCount = maxMessages - this.#printedCount;
    let length = 0;
    let previous: ConsumedRecord | undefined;
    let endOffset = Infinity;
    for (; this.#next < records.length && length < writeBytes && this.#unwrittenCount < maxCount; this.#next++) {
      const record = records[this.#next] as ConsumedRecord;
      if (record.partition !== previous?.partition || record.topic !== previous.topic)
        endOffset = ends?.get(partitionKey(record.topic, record.partition)) ?? Infinity;
      previous = record;
      if (record.offset < endOffset && matches(record)) {
        for (const piece of write(record)) {
          this.#pieces.push(piece);
          length += piece.length;
        }
        this.#unwrittenCount++;
      } else if (mustPrintAll) throw new Error('a record of a share group cannot be skipped');
    }
  }
}
