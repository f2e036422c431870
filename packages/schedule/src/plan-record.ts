/**
 * When a record of a schedule topic is due, and where it goes: from its headers, or from the settings of a topic for retries.
 */
import { durationMs, utf8Decode } from '@jackdaw/base';
import type { DecodedRecord, RecordHeader } from '@jackdaw/protocol';
import type { PlannedRecord } from './notes.ts';
import { parseTimestamp } from './timestamp.ts';

/** Of one topic. */
export type ScheduleSettings =
  | { readonly kind: 'schedule'; readonly deadLetterTopic: string }
  /** Each record goes back to `to` after the next delay. */
  | { readonly kind: 'retry'; readonly to: string; readonly delaysMs: readonly number[]; readonly deadLetterTopic: string };

/** A text says what is wrong with the record. */
export type SchedulePlan = PlannedRecord | string;

/** How often a record was tried again; the broker sets it, and consumers hand it on. */
export const attemptHeader = 'retry-attempt';
export const scheduleHeaders: ReadonlySet<string> = new Set(['deliver-at', 'deliver-after', 'deliver-to', 'deliver-id']);

/** Longer values of the headers that the broker interprets are never decoded. */
export const maxScheduleHeaderBytes = 1_024;
const maxIdLength = 200;
const maxTextLength = 300;
/** Later than that is a mistake of units. */
const maxAheadMs = 3_660 * 86_400_000;
/** Milliseconds since 1970 have more digits, for a long time now. */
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
    if (length > maxScheduleHeaderBytes) return `${name} has ${length} bytes, and can have at most ${maxScheduleHeaderBytes}`;
  }
  const id = textOf(headers, 'deliver-id');
  if (id !== null && (id === '' || id.length > maxIdLength))
    return `deliver-id has 1 to ${maxIdLength} characters, not ${id.length}`;
  const at = textOf(headers, 'deliver-at');
  const after = textOf(headers, 'deliver-after');
  if (id !== null && (value === null || value.length === 0)) return { dueMs: -1, target: '', id };
  if (at === null && after === null) return 'the record has neither the header deliver-at nor deliver-after';
  if (at !== null && after !== null) return 'the record has both headers, deliver-at and deliver-after: one says when it is due';
  const target = textOf(headers, 'deliver-to') ?? '';
  if (target === '') return 'the record has no header deliver-to with the topic to which it goes';
  const dueMs = at === null ? dueAfter(after ?? '', nowMs) : dueAt(at);
  if (typeof dueMs === 'string') return dueMs;
  if (dueMs > nowMs + maxAheadMs) return `the record is due in more than ${maxAheadMs / 86_400_000} days`;
  return { dueMs, target, id };
}

function dueAfter(text: string, nowMs: number): number | string {
  const delayMs = durationMs(text);
  return delayMs === null ? `deliver-after is '${shown(text)}', not a duration like 500, 30s, 10m, 2h or 7d` : nowMs + delayMs;
}

function dueAt(text: string): number | string {
  if (/^\d{1,16}$/.test(text)) {
    if (Number(text) >= minMillis) return Number(text);
    return `deliver-at is ${text}, which is before 1974: it takes milliseconds since 1970, not seconds`;
  }
  const dueMs = parseTimestamp(text);
  if (dueMs !== null) return dueMs;
  return `deliver-at is '${shown(text)}', not milliseconds since 1970 or a time with its zone like 2030-01-31T08:00:00Z`;
}

function shown(text: string): string {
  return text.slice(0, maxTextLength);
}

function textOf(headers: readonly RecordHeader[], name: string): string | null {
  const value = headers.findLast(({ key }) => key === name)?.value ?? null;
  return value === null || value.length > maxScheduleHeaderBytes ? null : utf8Decode(value);
}
