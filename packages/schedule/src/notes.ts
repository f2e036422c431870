/**
 * Notes are the control batches in which the broker stores the state of a schedule partition. Clients can neither write nor
 * read them.
 *
 * Each client batch is preceded by a note with its writer and the due time of each record. Each delivery is preceded by a note
 * with the records and the idempotent producer's sequence numbers. If a new leader finds a delivery without an outcome, it
 * resends the identical batch, which the target's leader deduplicates.
 */
import { utf8Decode, utf8Encode, type Offset } from '@jackdaw/base';
import { batchHeaderBytes, batchProducerId, batchRecordsCount, encodeBatch, RecordCursor } from '@jackdaw/protocol';
import { hasNoteShape } from './note-shapes.ts';
import type { Repetition } from './repetition.ts';

/** The principal and host of the client that produced a record. Its delivery is authorized against their ACLs. */
export interface Writer {
  readonly principal: string;
  readonly host: string;
  /** Those of the client's groups that had ACLs at the time, sorted. Absent if there were none. */
  readonly groups?: readonly string[];
}

export interface PlannedRecord {
  /** The due time, or −1 if the record only cancels the pending record with the same ID. */
  readonly dueMs: number;
  /** The target topic, or `toDeadLetters`. */
  readonly target: string;
  readonly id: string | null;
  /** Set for a repeating record, whose `dueMs` is its first occurrence. */
  readonly repeat?: Repetition;
}

/** Describes a batch that the leader copied from a repeating record. */
export interface RepeatStep {
  /** `fired`: each record of the batch is an occurrence. `moved`: its only record takes the place of the original. */
  readonly kind: 'fired' | 'moved';
  /** The offset of the original. */
  readonly from: Offset;
  /** The original's `deliver-id`, or its exact key if it is binary. */
  readonly id: string;
  readonly repeat: Repetition;
  /** The first occurrence that is not in the log yet. */
  readonly nextDueMs: number;
}

/** Describes the records of the client batch that follows. A large batch needs several consecutive notes. */
export interface WrittenNote {
  readonly kind: 'written';
  /** The batch's checksum. If the batch was rejected, its note is followed by an unrelated batch, which this detects. */
  readonly crc: number;
  readonly writer: Writer;
  readonly records: readonly PlannedRecord[];
  readonly step?: RepeatStep;
}

/** The compact form of a WrittenNote in the log. A new leader may have to read millions of them. */
interface StoredWrittenNote extends Omit<WrittenNote, 'records'> {
  readonly targets: readonly string[];
  /** The due time of each record. */
  readonly dueMs: readonly number[];
  /** Each record's index into `targets`. Omitted if all records have the same target. */
  readonly to?: readonly number[];
  /** Pairs of record index and `deliver-id`. */
  readonly ids: readonly (readonly [number, string])[];
  /** Pairs of record index and repetition. Omitted if no record repeats. */
  readonly repeats?: readonly (readonly [number, Repetition])[];
}

/** The target of records that go to the dead-letter topic, whose name is looked up when they are delivered. */
export const toDeadLetters = '';

/** Identifies a route: the records that have the same writer and target. */
export interface RouteName {
  /** In notes written by release 0.3.0, dead letters have a writer with an empty principal. */
  readonly writer: Writer;
  /** The target topic, or `toDeadLetters`. */
  readonly target: string;
}

/** One batch of a delivery round, for one partition of the target topic. */
export interface Shipment {
  readonly partition: number;
  readonly baseSequence: number;
  readonly offsets: readonly Offset[];
  /** For dead letters, the reason why each record could not be delivered. */
  readonly reasons?: readonly string[];
  /**
   * Present if the records are a queue's jobs and carry their ids, so that the target rejects duplicates. It lists the records
   * whose ids a cancellation has freed.
   */
  readonly freedIds?: readonly Offset[];
}

/** Records the start of a delivery round, before its batches are sent. */
export interface RoundNote {
  readonly kind: 'round';
  readonly route: RouteName;
  readonly topic: string;
  readonly topicId: string;
  readonly producerId: number;
  /** The timestamp of the delivered records. */
  readonly atMs: number;
  readonly shipments: readonly Shipment[];
}

export interface Rejection {
  readonly offsets: readonly Offset[];
  readonly reason: string;
  /** True if the target's rejection is final. False if the records can be sent again with new producer sequence numbers. */
  readonly isFinal: boolean;
}

/** Records the end of a route's delivery round. All records were delivered, or were duplicates, except the rejected ones. */
export interface SettledNote {
  readonly kind: 'settled';
  readonly route: RouteName;
  readonly atMs: number;
  readonly refusals: readonly Rejection[];
}

/** Records that cannot be delivered and become dead letters. */
export interface FailedNote {
  readonly kind: 'failed';
  readonly route: RouteName;
  readonly atMs: number;
  readonly offsets: readonly Offset[];
  readonly reason: string;
}

/** Records that were deleted from the log before they were due. */
export interface DroppedNote {
  readonly kind: 'dropped';
  readonly route: RouteName;
  readonly offsets: readonly Offset[];
}

/** Pending records that an operator has asked to deliver now. */
export interface HastenedNote {
  readonly kind: 'hastened';
  readonly atMs: number;
  readonly offsets: readonly Offset[];
}

/** Pending records that an operator has cancelled. */
export interface CancelledNote {
  readonly kind: 'cancelled';
  readonly atMs: number;
  readonly offsets: readonly Offset[];
}

export type ScheduleNote = WrittenNote | RoundNote | SettledNote | FailedNote | DroppedNote | HastenedNote | CancelledNote;

/** The control record type of notes. It is far above Kafka's own types, to avoid collisions. */
const noteType = 0x4a53;
const keyBytes = 4;
/** Limits a note to well under a megabyte, because control batches are read in full when a log is opened. */
export const recordsPerNote = 500;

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

/** Encodes the notes that precede a client batch. */
export function encodeWritten(written: Omit<WrittenNote, 'kind'>, timestamp: number): Uint8Array {
  const notes: WrittenNote[] = [];
  for (let from = 0; from < written.records.length; from += recordsPerNote) {
    notes.push({ ...written, kind: 'written', records: written.records.slice(from, from + recordsPerNote) });
  }
  return encodeNotes(notes, timestamp);
}

/** Encodes an operator's request to deliver or cancel pending records. */
export function encodeDecision(kind: 'hastened' | 'cancelled', offsets: readonly Offset[], atMs: number): Uint8Array {
  const notes: ScheduleNote[] = [];
  for (let from = 0; from < offsets.length; from += recordsPerNote) {
    notes.push({ kind, atMs, offsets: offsets.slice(from, from + recordsPerNote) });
  }
  return encodeNotes(notes, atMs);
}

/** Returns the number of notes, and therefore offsets, that precede a batch with this many records. */
export function notesBefore(recordsCount: number): number {
  return Math.ceil(recordsCount / recordsPerNote);
}

/** Decodes a note. Returns null for other control batches, and for a malformed note. */
export function readNote(batch: Uint8Array): ScheduleNote | null {
  if (batchProducerId(batch, 0) >= 0 || batchRecordsCount(batch, 0) !== 1) return null;
  const value = parseNote(batch);
  if (!hasNoteShape(value)) return null;
  const note = value as Exclude<ScheduleNote, WrittenNote> | StoredWrittenNote;
  return note.kind === 'written' ? restored(note) : note;
}

function parseNote(batch: Uint8Array): unknown {
  try {
    const cursor = new RecordCursor(batch, batchHeaderBytes);
    cursor.advance();
    const key = cursor.key();
    const value = cursor.value();
    if (key === null || value === null || key.length !== keyBytes) return null;
    if (new DataView(key.buffer, key.byteOffset, keyBytes).getInt16(2) !== noteType) return null;
    return JSON.parse(utf8Decode(value));
  } catch {
    return null;
  }
}

function stored({ records, ...note }: WrittenNote): StoredWrittenNote {
  const targets = [...new Set(records.map(({ target }) => target))];
  const repeats = records.flatMap(({ repeat }, index) => (repeat === undefined ? [] : [[index, repeat] as const]));
  return {
    ...note,
    targets,
    dueMs: records.map(({ dueMs }) => dueMs),
    ...(targets.length > 1 && { to: records.map(({ target }) => targets.indexOf(target)) }),
    ids: records.flatMap(({ id }, index) => (id === null ? [] : [[index, id] as const])),
    ...(repeats.length > 0 && { repeats }),
  };
}

function restored({ targets, dueMs, to, ids, repeats, ...note }: StoredWrittenNote): WrittenNote {
  const idOf = new Map(ids);
  const repeatOf = repeats === undefined ? undefined : new Map(repeats);
  const records = dueMs.map((due, index) => {
    const record = { dueMs: due, target: targets[to?.[index] ?? 0] ?? '', id: idOf.get(index) ?? null };
    const repeat = repeatOf?.get(index);
    return repeat === undefined ? record : { ...record, repeat };
  });
  return { ...note, records };
}
