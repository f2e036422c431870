/**
 * Parses the query parameters that select records.
 */
import { parseDuration, parseTimestamp } from '@jackdaw/base';
import { recordSearch, RecordSelector, type RecordSelection } from '@jackdaw/client';
import { badRequest, wholeIn } from '@jackdaw/http';
import type { Filters } from './scan-request.ts';

/** A start position in the form that `Consumer` accepts. */
export type StartPosition = number | 'earliest' | 'latest' | { readonly timestamp: number };

export interface RecordQuery {
  /** Null selects all partitions. */
  readonly partition: number | null;
  /** `latest` selects the most recent records, newest first. */
  readonly from: StartPosition;
  readonly isCommittedOnly: boolean;
  readonly terms: Filters;
}

const maxPartition = 1_000_000;

export function recordQueryOf(query: URLSearchParams): RecordQuery {
  const isolation = query.get('isolation') ?? 'read_committed';
  if (isolation !== 'read_uncommitted' && isolation !== 'read_committed') {
    throw badRequest(`invalid isolation=${isolation.slice(0, 40)}; use read_uncommitted or read_committed`);
  }
  // Ignoring this parameter would return, download or resend every record.
  if ((query.get('where') ?? '') !== '')
    throw badRequest('there is no parameter where; use match, as in json.order.country == "DE"');
  const match = query.get('match') ?? '';
  const terms = { contains: query.get('contains') ?? '', ...(match !== '' && { match }), ...selectionOf(query) };
  // Called only for validation. They throw if the text is too long, or the time range is empty.
  recordSearch(terms.contains);
  RecordSelector.of(terms);
  const isAll = (query.get('partition') ?? '') === '';
  return {
    partition: isAll ? null : wholeIn(query, 'partition', { min: 0, max: maxPartition, fallback: 0 }),
    from: startOf(query.get('from') ?? 'end'),
    isCommittedOnly: isolation === 'read_committed',
    terms,
  };
}

/** As with the other parameters, an empty value is the same as none. */
function selectionOf(query: URLSearchParams): RecordSelection {
  const [key = '', since = '', until = ''] = ['key', 'since', 'until'].map((name) => query.get(name) ?? '');
  return {
    ...(key !== '' && { key }),
    ...(since !== '' && { sinceMs: boundOf(since, 'since') }),
    ...(until !== '' && { untilMs: boundOf(until, 'until') }),
  };
}

/** Accepts the times of `jackdaw consume --since`, and also the `@` that `from` requires. */
function boundOf(given: string, name: string): number {
  const text = given.replace(/^@/, '');
  if (/^(?:now$|-|\d+$)/.test(text)) return timeOf(`@${text}`);
  const ms = parseTimestamp(text, { isUtcByDefault: true });
  if (typeof ms === 'string') throw badRequest(`invalid ${name}: ${ms}`);
  return ms;
}

function startOf(text: string): StartPosition {
  if (text === '' || text === 'end') return 'latest';
  if (text === 'start') return 'earliest';
  if (/^\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  return { timestamp: timeOf(text) };
}

/** Parses a time such as `@1730000000000`, `@2026-01-31T12:00:00Z`, `@now` or `@-1h`. */
export function timeOf(text: string): number {
  if (text === '@now') return Date.now();
  if (text.startsWith('@-')) return Math.max(0, Date.now() - ageOf(text.slice(2)));
  const time = text.slice(1);
  // `Date.parse` would roll February 30 over into March.
  const date = /^\d{4}-\d\d-\d\d/.exec(time)?.[0];
  const parsedDate = date === undefined ? 0 : parseTimestamp(date, { isUtcByDefault: true });
  if (typeof parsedDate === 'string') throw badRequest(`invalid time: ${parsedDate}`);
  const ms = /^\d+$/.test(time) ? Number(time) : Date.parse(time);
  if (text.startsWith('@') && Number.isSafeInteger(ms)) return ms;
  throw badRequest(`invalid position "${text.slice(0, 60)}"; use start, end, an offset, or a time such as @2026-01-31T12:00Z`);
}

function ageOf(text: string): number {
  if (/^\d{1,20}$/.test(text)) throw badRequest(`the age ${text} has no unit; use a value such as ${text}h or ${text}d`);
  const ms = parseDuration(text);
  if (typeof ms === 'string') throw badRequest(`invalid relative time: ${ms}`);
  return ms;
}
