/**
 * Determines a record's due time and target: from its headers in a schedule topic, and from the topic config in a retry topic.
 */
import { parseDuration, utf8Decode, type ValidationError, expectDefined } from '@jackdaw/base';
import type { DecodedRecord, RecordHeader } from '@jackdaw/protocol';
import type { PlannedRecord } from './notes.ts';
import { parseTimestamp } from './timestamp.ts';

/** The scheduling config of a topic. */
export type ScheduleSettings =
  | { readonly kind: 'schedule'; readonly deadLetterTopic: string }
  /** A retry topic redelivers each record to `to` after the delay for its attempt. */
  | { readonly kind: 'retry'; readonly to: string; readonly delaysMs: readonly number[]; readonly deadLetterTopic: string };

export type SchedulePlan = PlannedRecord | ValidationError;

/** The header with a record's retry count. The broker sets it, and consumers pass it on when they retry the record. */
export const attemptHeader = 'retry-attempt';
export const scheduleHeaders: ReadonlySet<string> = new Set(['deliver-at', 'deliver-after', 'deliver-to', 'deliver-id']);

/** Longer values of the headers that the broker interprets are never decoded. */
export const maxScheduleHeaderBytes = 1_024;
const maxIdLength = 200;
const maxTextLength = 300;
/** A due time more than ten years ahead is almost certainly in the wrong unit. */
const maxAheadMs = 3_660 * 86_400_000;
/** A smaller `deliver-at` value is before 1974 and was probably given in seconds. */
const minMillis = 100_000_000_000;

type GivenRecord = Pick<DecodedRecord, 'value' | 'headers'>;

export function planRecord(record: GivenRecord, settings: ScheduleSettings, nowMs: number): SchedulePlan {
  return settings.kind === 'retry' ? planRetry(record, settings, nowMs) : planDelivery(record, nowMs);
}

function planRetry(
  { headers }: GivenRecord,
  { to, delaysMs }: Extract<ScheduleSettings, { kind: 'retry' }>,
  nowMs: number,
): PlannedRecord {
  const delayMs = delaysMs[attemptOf(headers)];
  return delayMs === undefined ? { dueMs: nowMs, target: '', id: null } : { dueMs: nowMs + delayMs, target: to, id: null };
}

export function attemptOf(headers: readonly RecordHeader[]): number {
  const text = textOf(headers, attemptHeader) ?? '';
  return /^\d{1,6}$/.test(text) ? Number(text) : 0;
}

function planDelivery({ value, headers }: GivenRecord, nowMs: number): SchedulePlan {
  for (const name of scheduleHeaders) {
    const length = headers.findLast(({ key }) => key === name)?.value?.length ?? 0;
    if (length > maxScheduleHeaderBytes) return `${name} has ${length} bytes, but the limit is ${maxScheduleHeaderBytes}`;
  }
  const id = textOf(headers, 'deliver-id');
  if (id !== null && (id === '' || id.length > maxIdLength))
    return `deliver-id must have 1 to ${maxIdLength} characters, not ${id.length}`;
  const at = textOf(headers, 'deliver-at');
  const after = textOf(headers, 'deliver-after');
  if (id !== null && (value === null || value.length === 0)) return { dueMs: -1, target: '', id };
  if (at === null && after === null) return 'the record has neither a deliver-at nor a deliver-after header';
  if (at !== null && after !== null) return 'the record has both headers, deliver-at and deliver-after; set only one';
  const target = textOf(headers, 'deliver-to') ?? '';
  if (target === '') return 'the record has no deliver-to header with its target topic';
  const dueMs = at === null ? dueAfter(expectDefined(after, 'a record without deliver-at has deliver-after'), nowMs) : dueAt(at);
  if (typeof dueMs === 'string') return dueMs;
  if (dueMs > nowMs + maxAheadMs) return `the record is due in more than ${maxAheadMs / 86_400_000} days`;
  return { dueMs, target, id };
}

function dueAfter(text: string, nowMs: number): number | ValidationError {
  const delayMs = parseDuration(text);
  return typeof delayMs === 'string' ? `deliver-after: ${delayMs}` : nowMs + delayMs;
}

function dueAt(text: string): number | ValidationError {
  if (/^\d{1,16}$/.test(text)) {
    if (Number(text) >= minMillis) return Number(text);
    return `deliver-at is ${text}, which is before 1974: use milliseconds since 1970, not seconds`;
  }
  const dueMs = parseTimestamp(text);
  if (dueMs !== null) return dueMs;
  return (
    `deliver-at is '${shown(text)}'; use milliseconds since 1970, or a timestamp with a time zone such as ` +
    '2030-01-31T08:00:00Z'
  );
}

function shown(text: string): string {
  return text.slice(0, maxTextLength);
}

function textOf(headers: readonly RecordHeader[], name: string): string | null {
  const value = headers.findLast(({ key }) => key === name)?.value ?? null;
  return value === null || value.length > maxScheduleHeaderBytes ? null : utf8Decode(value);
}
