/**
 * Determines a record's due time and target: from its headers in a schedule topic, and from the topic config in a retry topic.
 */
import { expectDefined, limitTable, utf8Decode, type ValidationError } from '@jackdaw/base';
import type { DecodedRecord, RecordHeader } from '@jackdaw/protocol';
import { DueTimeCache } from './due-time-cache.ts';
import type { PlannedRecord } from './notes.ts';

/** The scheduling config of a topic. */
export type ScheduleSettings =
  | { readonly kind: 'schedule'; readonly deadLetterTopic: string }
  /** A retry topic redelivers each record to `to` after the delay for its attempt. */
  | { readonly kind: 'retry'; readonly to: string; readonly delaysMs: readonly number[]; readonly deadLetterTopic: string };

export type SchedulePlan = PlannedRecord | ValidationError;

/** The header with a record's retry count. The broker sets it, and consumers pass it on when they retry the record. */
export const attemptHeader = 'retry-attempt';
export const scheduleHeaders: ReadonlySet<string> = new Set(['deliver-at', 'deliver-after', 'deliver-to', 'deliver-id']);

/** The size limit for the value of a header that the broker interprets, such as `deliver-at`. Longer values are never decoded. */
export const maxScheduleHeaderBytes = 1_024;
const maxIdLength = limitTable.deliverIdLength.value;

type GivenRecord = Pick<DecodedRecord, 'value' | 'headers'>;

/**
 * Returns when and where a record must be delivered, or an error message if its headers are invalid. The records of a batch share
 * the cache `dueTimes`, which must have been created with the same `nowMs`.
 */
export function planRecord(
  record: GivenRecord,
  settings: ScheduleSettings,
  nowMs: number,
  dueTimes = new DueTimeCache(nowMs),
): SchedulePlan {
  return settings.kind === 'retry' ? planRetry(record, settings, nowMs) : planDelivery(record, dueTimes);
}

function planRetry(
  { value, headers }: GivenRecord,
  { to, delaysMs }: Extract<ScheduleSettings, { kind: 'retry' }>,
  nowMs: number,
): SchedulePlan {
  for (const name of scheduleHeaders) {
    if (valueOf(headers, name) === null || (name === 'deliver-to' && textOf(headers, name) === to)) continue;
    // A retry topic ignores `deliver-id`, because consumers copy a record's headers when they retry it. With a null value the
    // record is meant as a cancellation, and is rejected because it would be delivered as a tombstone.
    if (name === 'deliver-id' && value !== null) continue;
    return `${name} has no effect in a retry topic, whose config sets the delay and target; remove it, or use a schedule topic`;
  }
  const delayMs = delaysMs[attemptOf(headers)];
  return delayMs === undefined ? { dueMs: nowMs, target: '', id: null } : { dueMs: nowMs + delayMs, target: to, id: null };
}

export function attemptOf(headers: readonly RecordHeader[]): number {
  const text = textOf(headers, attemptHeader) ?? '';
  return /^\d{1,6}$/.test(text) ? Number(text) : 0;
}

function planDelivery({ value, headers }: GivenRecord, dueTimes: DueTimeCache): SchedulePlan {
  for (const name of scheduleHeaders) {
    const length = valueOf(headers, name)?.length ?? 0;
    if (length > maxScheduleHeaderBytes) return `${name} has ${length} bytes, but the limit is ${maxScheduleHeaderBytes}`;
  }
  const idBytes = valueOf(headers, 'deliver-id');
  const id = idBytes === null ? null : utf8Decode(idBytes);
  if (id !== null && (id === '' || id.length > maxIdLength))
    return `deliver-id must have 1 to ${maxIdLength} characters, not ${id.length}`;
  const at = textOf(headers, 'deliver-at');
  const after = textOf(headers, 'deliver-after');
  if (id !== null && (value === null || value.length === 0)) {
    // A record with a `deliver-id` and a null value cancels the pending record with that id. Some tools cannot send null, so an
    // empty value cancels too, unless the record also has a due time.
    if (value === null || (at === null && after === null)) return { dueMs: -1, target: '', id };
    return 'with a deliver-id and a due time, an empty value is ambiguous; send a value to schedule it, or null to cancel';
  }
  if (at === null && after === null) return 'the record has neither a deliver-at nor a deliver-after header';
  if (at !== null && after !== null) return 'the record has both headers, deliver-at and deliver-after; set only one';
  const target = textOf(headers, 'deliver-to') ?? '';
  if (target === '') return 'the record has no deliver-to header with its target topic';
  const dueMs =
    at === null ? dueTimes.after(expectDefined(after, 'a record without deliver-at has deliver-after')) : dueTimes.at(at);
  return typeof dueMs === 'string' ? dueMs : { dueMs, target, id };
}

function valueOf(headers: readonly RecordHeader[], name: string): Uint8Array | null {
  return headers.findLast(({ key }) => key === name)?.value ?? null;
}

function textOf(headers: readonly RecordHeader[], name: string): string | null {
  const value = valueOf(headers, name);
  return value === null || value.length > maxScheduleHeaderBytes ? null : utf8Decode(value).replace(/^\ufeff/, '');
}
