/** Builds the copies of a repeating record that the leader appends to its own partition. See `RepeatingRecords`. */
import { expectDefined, utf8Encode } from '@jackdaw/base';
import { batchCrc, codecGzip, codecNone, encodeBatch, type Codecs, type RecordToWrite } from '@jackdaw/protocol';
import { sizeOf } from './compose.ts';
import { encodeWritten, type PlannedRecord, type RepeatStep } from './notes.ts';
import { occurrenceHeader, repeatHeaders } from './plan-record.ts';
import type { RepeatingRecord } from './repeating-records.ts';
import type { NextOccurrence } from './repetition.ts';
import type { StoredRecord } from './stored-record.ts';

export interface CopySource {
  readonly record: RepeatingRecord;
  readonly stored: StoredRecord;
  readonly nowMs: number;
  /** The largest batch that the schedule topic accepts. */
  readonly maxBytes: number;
  readonly codecs: Codecs;
}

export interface EncodedCopy {
  readonly note: Uint8Array;
  readonly batch: Uint8Array;
}

/** Bounds the pending records that one repeating record can add while it catches up. */
const maxOccurrencesPerCopy = 100;
const maxCopyBytes = 256 << 10;

/** Encodes the first of the occurrences that are planned for `times`, and as many more as fit. */
export function encodeOccurrences(source: CopySource, times: readonly number[], next: NextOccurrence): EncodedCopy {
  const { record, stored, nowMs, maxBytes } = source;
  const fitting = Math.floor(Math.min(maxBytes, maxCopyBytes) / sizeOf(stored));
  const chosen = times.slice(0, Math.min(Math.max(fitting, 1), maxOccurrencesPerCopy));
  const kept = stored.headers.filter(({ key }) => !repeatHeaders.has(key) && key !== occurrenceHeader);
  const records = chosen.map((atMs) => {
    const headers = [...kept, { key: occurrenceHeader, value: utf8Encode(String(atMs)) }];
    return { key: stored.key, value: stored.value, headers, timestamp: nowMs };
  });
  // An operator may have asked for an occurrence before its time.
  const planned = chosen.map((atMs) => ({ dueMs: Math.min(atMs, nowMs), target: record.target, id: null }));
  const nextDueMs = next(expectDefined(chosen.at(-1), 'a copy has an occurrence'));
  return encodeCopy(source, { kind: 'fired', nextDueMs }, records, planned);
}

/** Encodes the record that takes the place of the source at the end of the log. */
export function encodeMove(source: CopySource): EncodedCopy {
  const { key, value, headers } = source.stored;
  const { dueMs, target } = source.record;
  const record = { key, value, headers, timestamp: source.nowMs };
  return encodeCopy(source, { kind: 'moved', nextDueMs: dueMs }, [record], [{ dueMs, target, id: null }]);
}

function encodeCopy(
  { record: { offset, id, repeat, writer }, nowMs, maxBytes, codecs }: CopySource,
  step: Pick<RepeatStep, 'kind' | 'nextDueMs'>,
  records: readonly RecordToWrite[],
  planned: readonly PlannedRecord[],
): EncodedCopy {
  const plain = encodeBatch({ records, codec: codecNone }, codecs);
  // The client may have produced the record compressed, in which case it may fit only in that form.
  const batch = plain.length <= maxBytes ? plain : encodeBatch({ records, codec: codecGzip }, codecs);
  const written = { crc: batchCrc(batch, 0), writer, records: planned, step: { ...step, from: offset, id, repeat } };
  return { note: encodeWritten(written, nowMs), batch };
}
