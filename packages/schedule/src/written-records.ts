/**
 * Matches each client batch of a schedule partition with the `written` notes in front of it, and holds the records of open
 * transactions until they commit.
 *
 * The leader appends a batch and its notes together, but replication, truncation and recovery can end a log between any two of
 * them. The records are then not acknowledged, and the producer may send them again. So notes have no effect until their batch
 * follows, and a batch that needs n notes uses only those at the n offsets before it. Any others are orphans.
 */
import { expectDefined, NumberMap, type Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchCrc,
  batchLastOffset,
  batchProducerId,
  batchRecordsCount,
  isTransactionalBatch,
  maxRecordsAndHeaders,
  readEndTxnMarker,
} from '@jackdaw/protocol';
import { recordsBytes, routeBytes } from './memory-estimate.ts';
import {
  notesBefore,
  recordsPerNote,
  type PlannedRecord,
  type RepeatStep,
  type ScheduleNote,
  type Writer,
  type WrittenNote,
} from './notes.ts';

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

export interface WrittenRecordsEvents {
  /** Called for each record when it takes effect: at once, or when its transaction commits. */
  readonly onScheduled: (record: WrittenRecord) => void;
  /** Called instead of `onScheduled` for a batch that the leader copied from a repeating record. */
  readonly onCopied: (step: RepeatStep, records: readonly WrittenRecord[]) => void;
  /** Called for consecutive records without a readable note, which cannot be delivered. */
  readonly onUnscheduled: (firstOffset: Offset, count: number) => void;
}

const maxNotesPerBatch = notesBefore(maxRecordsAndHeaders);

export class WrittenRecords {
  readonly #events: WrittenRecordsEvents;
  /** The notes that may describe the next client batch, by offset. */
  readonly #notes = new Map<Offset, WrittenNote>();
  /**
   * The lowest offset at which the next client batch's notes can start. If a later offset has no entry in `#notes`, its note was
   * corrupt or has been deleted.
   */
  #notesFrom: Offset = 0;
  /** The open transactions, by producer ID. */
  readonly #transactions = new NumberMap<OpenTransaction>();

  constructor(events: WrittenRecordsEvents) {
    this.#events = events;
  }

  /** The number of records in open transactions. */
  get uncommitted(): number {
    let count = 0;
    for (const { records } of this.#transactions.values()) count += records.length;
    return count;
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

  /** `note` is null if it is malformed. */
  onNote(note: ScheduleNote | null, offset: Offset): void {
    if (note === null) return;
    if (note.kind !== 'written') return this.#startNotesAt(offset + 1);
    const previous = this.#notes.get(offset - 1);
    if (previous !== undefined && previous.crc !== note.crc) this.#startNotesAt(offset);
    this.#notes.set(offset, note);
    this.#notes.delete(offset - maxNotesPerBatch);
  }

  /**
   * Matches a client batch with the notes that precede it, which say when and where to deliver its records. `exactIds` maps
   * offsets to the lossless keys of binary `deliver-id`s, which the notes store only as lossy text.
   */
  onData(batch: Uint8Array, exactIds?: ReadonlyMap<Offset, string>): void {
    const baseOffset = batchBaseOffset(batch, 0);
    const recordsCount = batchRecordsCount(batch, 0);
    const firstNoteOffset = baseOffset - notesBefore(recordsCount);
    const hasRoomForNotes = firstNoteOffset >= this.#notesFrom;
    for (let from = 0; from < recordsCount; from += recordsPerNote) {
      const count = Math.min(recordsPerNote, recordsCount - from);
      const note = hasRoomForNotes ? this.#notes.get(firstNoteOffset + from / recordsPerNote) : undefined;
      if (note?.crc === batchCrc(batch, 0) && note.records.length === count)
        this.#apply(note, batch, baseOffset + from, exactIds);
      else this.#events.onUnscheduled(baseOffset + from, count);
    }
    this.#startNotesAt(batchLastOffset(batch, 0) + 1);
  }

  onMarker(batch: Uint8Array): void {
    this.#startNotesAt(batchLastOffset(batch, 0) + 1);
    const marker = readEndTxnMarker(batch);
    if (marker === null) return;
    const records = this.#transactions.get(marker.producerId)?.records ?? [];
    this.#transactions.delete(marker.producerId);
    if (marker.isCommit) for (const record of records) this.#events.onScheduled(record);
  }

  #startNotesAt(offset: Offset): void {
    if (this.#notes.size > 0) this.#notes.clear();
    this.#notesFrom = offset;
  }

  #apply(
    { records, writer, step }: WrittenNote,
    batch: Uint8Array,
    firstOffset: Offset,
    exactIds?: ReadonlyMap<Offset, string>,
  ): void {
    if (step !== undefined) {
      const copies = records.map((record, index) => ({ offset: firstOffset + index, record, writer }));
      return this.#events.onCopied(step, copies);
    }
    const transaction = isTransactionalBatch(batch, 0) ? this.#transactionOf(batchProducerId(batch, 0)) : null;
    if (transaction !== null) transaction.sizeBytes += recordsBytes(records, true, transaction.targets);
    let offset = firstOffset;
    for (const planned of records) {
      const id = planned.id === null ? undefined : exactIds?.get(offset);
      const record = id === undefined ? planned : { ...planned, id };
      const written = { offset: offset++, record, writer };
      if (transaction === null) this.#events.onScheduled(written);
      else transaction.records.push(written);
    }
  }

  #transactionOf(producerId: number): OpenTransaction {
    const transaction = this.#transactions.get(producerId) ?? { records: [], targets: new Set(), sizeBytes: 0 };
    this.#transactions.set(producerId, transaction);
    return transaction;
  }
}
