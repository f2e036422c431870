/**
 * Matches each client batch of a schedule partition with the `written` notes in front of it, and holds the records of open
 * transactions until they commit.
 */
import { type Offset, expectDefined } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchCrc,
  batchProducerId,
  batchRecordsCount,
  isTransactionalBatch,
  readEndTxnMarker,
} from '@jackdaw/protocol';
import { recordsBytes, routeBytes } from './memory-estimate.ts';
import { notesBefore, type PlannedRecord, type Writer, type WrittenNote } from './notes.ts';

/** A record in the log, and the plan for its delivery. */
export interface WrittenRecord {
  readonly offset: Offset;
  readonly record: PlannedRecord;
  readonly writer: Writer;
}

interface OpenTransaction {
  readonly records: WrittenRecord[];
  /** The targets of the records, for which a commit may create routes. */
  readonly targets: Set<string>;
  sizeBytes: number;
}

export class WrittenRecords {
  readonly #onScheduled: (record: WrittenRecord) => void;
  /** The notes that describe the next client batch. */
  #written: { readonly notes: WrittenNote[]; endOffset: Offset } = { notes: [], endOffset: -1 };
  /** The open transactions, by producer ID. */
  readonly #transactions = new Map<number, OpenTransaction>();

  /** `onScheduled` is called for each record when it takes effect: at once, or when its transaction commits. */
  constructor(onScheduled: (record: WrittenRecord) => void) {
    this.#onScheduled = onScheduled;
  }

  /** Yields the estimated memory of each open transaction. */
  *sizes(): Generator<readonly [writer: Writer, bytes: number]> {
    for (const { records, targets, sizeBytes } of this.#transactions.values()) {
      yield [expectDefined(records[0], 'an open transaction has a record').writer, sizeBytes + routeBytes * targets.size];
    }
  }

  /** Returns the lowest offset in an open transaction, or Infinity if there is none. */
  firstNeeded(): Offset {
    let lowest = Infinity;
    for (const { records } of this.#transactions.values()) lowest = Math.min(lowest, records[0]?.offset ?? Infinity);
    return lowest;
  }

  onWritten(note: WrittenNote, offset: Offset): void {
    const { notes, endOffset } = this.#written;
    const isNext = endOffset === offset && notes[0]?.crc === note.crc;
    this.#written = { notes: isNext ? [...notes, note] : [note], endOffset: offset + 1 };
  }

  onData(batch: Uint8Array): void {
    const { endOffset } = this.#written;
    const noteCount = notesBefore(batchRecordsCount(batch, 0));
    // Any earlier notes belong to a rejected attempt to write the same batch.
    const notes = this.#written.notes.slice(-noteCount);
    this.#written = { notes: [], endOffset: -1 };
    const baseOffset = batchBaseOffset(batch, 0);
    const [note] = notes;
    // A batch without a matching note was written before scheduling was enabled for the topic.
    if (note === undefined || endOffset !== baseOffset || note.crc !== batchCrc(batch, 0)) return;
    // If a corrupt note was dropped, the remaining ones would be applied to the wrong records.
    if (notes.length < noteCount) return;
    const transaction = isTransactionalBatch(batch, 0) ? this.#transactionOf(batchProducerId(batch, 0)) : null;
    let offset = baseOffset;
    for (const { records } of notes) {
      if (transaction !== null) transaction.sizeBytes += recordsBytes(records, true, transaction.targets);
      for (const record of records) {
        const written = { offset: offset++, record, writer: note.writer };
        if (transaction === null) this.#onScheduled(written);
        else transaction.records.push(written);
      }
    }
  }

  onMarker(batch: Uint8Array): void {
    const marker = readEndTxnMarker(batch);
    if (marker === null) return;
    const records = this.#transactions.get(marker.producerId)?.records ?? [];
    this.#transactions.delete(marker.producerId);
    if (marker.isCommit) for (const record of records) this.#onScheduled(record);
  }

  #transactionOf(producerId: number): OpenTransaction {
    const transaction = this.#transactions.get(producerId) ?? { records: [], targets: new Set(), sizeBytes: 0 };
    this.#transactions.set(producerId, transaction);
    return transaction;
  }
}
