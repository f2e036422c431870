/**
 * What the broker writes beside the records of a schedule topic: control batches, which no client can write and no consumer sees.
 *
 * Before each batch of a client stands who wrote it and when each record is due. Before records go to their target stands which,
 * and with which sequence numbers of an idempotent producer. A leader that takes over and finds no end of that sends the very
 * same again: the target's leader knows the batch by its numbers if it is there.
 */
import { utf8Decode, utf8Encode, type Offset } from '@jackdaw/base';
import { batchHeaderBytes, batchProducerId, batchRecordsCount, encodeBatch, RecordCursor } from '@jackdaw/protocol';

/** For whom a record is delivered, and where that client was: access control lists can name both. */
export interface Writer {
  readonly principal: string;
  readonly host: string;
}

export interface PlannedRecord {
  /** −1: the record only cancels what has its id. */
  readonly dueMs: number;
  /** Empty: it goes to the dead letters. */
  readonly target: string;
  readonly id: string | null;
}

/** About the batch that follows: its records in order, or some of them with more in the next note. */
export interface WrittenNote {
  readonly kind: 'written';
  /** Of that batch: a note whose batch was refused stands before another one. */
  readonly crc: number;
  readonly writer: Writer;
  readonly records: readonly PlannedRecord[];
}

/** In the log: a leader that takes over reads millions of them. */
interface StoredWrittenNote extends Omit<WrittenNote, 'records'> {
  readonly targets: readonly string[];
  /** Of each record. */
  readonly dueMs: readonly number[];
  /** Index of each record's target; absent where there is one for all. */
  readonly to?: readonly number[];
  /** With the record's index. */
  readonly ids: readonly (readonly [number, string])[];
}

/** Records with one writer and one target. */
export interface RouteName {
  /** In notes of release 0.3.0, dead letters have a writer with an empty principal. */
  readonly writer: Writer;
  /** Empty: the dead letters of the partition. */
  readonly target: string;
}

/** One batch in one partition. */
export interface Shipment {
  readonly partition: number;
  readonly baseSequence: number;
  readonly offsets: readonly Offset[];
  /** Why each is a dead letter. */
  readonly reasons?: readonly string[];
}

/** These are on their way from now on. */
export interface RoundNote {
  readonly kind: 'round';
  readonly route: RouteName;
  readonly topic: string;
  readonly topicId: string;
  readonly producerId: number;
  /** Timestamp of the new records. */
  readonly atMs: number;
  readonly shipments: readonly Shipment[];
}

export interface Refusal {
  readonly offsets: readonly Offset[];
  readonly reason: string;
  /** False: the same records may be taken under other numbers. */
  readonly isFinal: boolean;
}

/** The round of that route is over: its records are there, but for these. */
export interface SettledNote {
  readonly kind: 'settled';
  readonly route: RouteName;
  readonly atMs: number;
  readonly refusals: readonly Refusal[];
}

/** These cannot be sent at all. */
export interface FailedNote {
  readonly kind: 'failed';
  readonly route: RouteName;
  readonly atMs: number;
  readonly offsets: readonly Offset[];
  readonly reason: string;
}

/** Somebody has deleted these before they were due. */
export interface DroppedNote {
  readonly kind: 'dropped';
  readonly route: RouteName;
  readonly offsets: readonly Offset[];
}

/** An operator wants these to be delivered now. They wait. */
export interface HastenedNote {
  readonly kind: 'hastened';
  readonly atMs: number;
  readonly offsets: readonly Offset[];
}

/** An operator does not want these to be delivered. They wait. */
export interface CancelledNote {
  readonly kind: 'cancelled';
  readonly atMs: number;
  readonly offsets: readonly Offset[];
}

export type ScheduleNote = WrittenNote | RoundNote | SettledNote | FailedNote | DroppedNote | HastenedNote | CancelledNote;

/** Kafka's own types of control records are small numbers. */
const noteType = 0x4a53;
const keyBytes = 4;
/** A control batch is read whole when a log is opened, so it stays far below a megabyte. */
const recordsPerNote = 500;

export function encodeNotes(notes: readonly ScheduleNote[], timestamp: number): Uint8Array {
  const batches = notes.map((note) => {
    const key = new Uint8Array(keyBytes);
    new DataView(key.buffer).setInt16(2, noteType);
    const value = utf8Encode(JSON.stringify(note.kind === 'written' ? stored(note) : note));
    return encodeBatch({ records: [{ key, value, timestamp }], isControl: true });
  });
  const bytes = new Uint8Array(batches.reduce((sum, batch) => sum + batch.length, 0));
  let position = 0;
  for (const batch of batches) {
    bytes.set(batch, position);
    position += batch.length;
  }
  return bytes;
}

/** What stands before a batch. */
export function encodeWritten(written: Omit<WrittenNote, 'kind'>, timestamp: number): Uint8Array {
  const notes: WrittenNote[] = [];
  for (let from = 0; from < written.records.length; from += recordsPerNote) {
    notes.push({ ...written, kind: 'written', records: written.records.slice(from, from + recordsPerNote) });
  }
  return encodeNotes(notes, timestamp);
}

/** What an operator has decided about records that wait. */
export function encodeDecision(kind: 'hastened' | 'cancelled', offsets: readonly Offset[], atMs: number): Uint8Array {
  const notes: ScheduleNote[] = [];
  for (let from = 0; from < offsets.length; from += recordsPerNote) {
    notes.push({ kind, atMs, offsets: offsets.slice(from, from + recordsPerNote) });
  }
  return encodeNotes(notes, atMs);
}

/** How many offsets that takes. */
export function notesBefore(recordsCount: number): number {
  return Math.ceil(recordsCount / recordsPerNote);
}

/** Null: a control batch of another kind. Throws for what no broker has written. */
export function readNote(batch: Uint8Array): ScheduleNote | null {
  if (batchProducerId(batch, 0) >= 0 || batchRecordsCount(batch, 0) !== 1) return null;
  const cursor = new RecordCursor(batch, batchHeaderBytes);
  cursor.advance();
  const key = cursor.key();
  const value = cursor.value();
  if (key === null || value === null || key.length !== keyBytes) return null;
  if (new DataView(key.buffer, key.byteOffset, keyBytes).getInt16(2) !== noteType) return null;
  const note = JSON.parse(utf8Decode(value)) as Exclude<ScheduleNote, WrittenNote> | StoredWrittenNote;
  return note.kind === 'written' ? restored(note) : note;
}

function stored({ records, ...note }: WrittenNote): StoredWrittenNote {
  const targets = [...new Set(records.map(({ target }) => target))];
  return {
    ...note,
    targets,
    dueMs: records.map(({ dueMs }) => dueMs),
    ...(targets.length > 1 && { to: records.map(({ target }) => targets.indexOf(target)) }),
    ids: records.flatMap(({ id }, index) => (id === null ? [] : [[index, id] as const])),
  };
}

function restored({ targets, dueMs, to, ids, ...note }: StoredWrittenNote): WrittenNote {
  const idOf = new Map(ids);
  const records = dueMs.map((due, index) => {
    return { dueMs: due, target: targets[to?.[index] ?? 0] ?? '', id: idOf.get(index) ?? null };
  });
  return { ...note, records };
}
