/**
 * Parses an event stream's parameters from the URL and the Last-Event-ID header.
 */
import { limitTable } from '@jackdaw/base';
import type { TopicState } from '@jackdaw/http';
import type { Call } from '../http/call.ts';
import { timeOf, validTimes } from '../http/times.ts';
import { isolationIn, oneOf, type IsolationLevel } from '../http/query-choices.ts';
import { queryNameCheck } from '../http/query-names.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { dataFormats, type DataFormat } from '../records/data-formats.ts';
import { partitionIn } from '../topics/find-topic.ts';
import { offsetsIn, type Offsets } from './positions.ts';

/** EventSource polyfills send `lastEventId` when they reconnect. */
const expectQueryNames = queryNameCheck('last-event-id', 'lastEventId', 'partition', 'from', 'format', 'key_format', 'isolation');

export interface EventQuery {
  /** Null selects all partitions, including those added later. */
  readonly partitions: readonly number[] | null;
  readonly from: 'earliest' | 'latest' | { readonly timestamp: number };
  /** The offsets at which to resume, from the client's last event id. Null if it sent none. */
  readonly after: Offsets | null;
  readonly value: DataFormat;
  readonly key: DataFormat;
  readonly isolationLevel: IsolationLevel;
}

export function eventQueryOf({ query, request: { headers } }: Call, topic: TopicState): EventQuery {
  expectQueryNames(query);
  const header = headers['last-event-id'];
  // Prefer the header to the query parameter. A reconnecting browser sends its latest event id in the header, but reuses its
  // original URL.
  const last =
    typeof header === 'string' && header !== '' ? header : (query.get('last-event-id') ?? query.get('lastEventId') ?? '');
  const partitions = partitionsIn(query.get('partition') ?? '', topic);
  const count = partitions?.length ?? topic.partitions.size;
  const max = limitTable.streamPartitions.value;
  if (count > max) {
    const remedy = 'select fewer, such as partition=0,1,2';
    throw new RestError(restCodes.badRequest, `the stream would read ${count} partitions, but the limit is ${max}; ${remedy}`);
  }
  return {
    partitions,
    from: startIn(query.get('from') ?? 'latest'),
    after: last === '' ? null : offsetsIn(last, topic),
    value: formatIn(query, 'format', 'json'),
    key: formatIn(query, 'key_format', 'text'),
    isolationLevel: isolationIn(query),
  };
}

function partitionsIn(text: string, { partitions }: TopicState): number[] | null {
  if (text === '') return null;
  return [...new Set(text.split(',').map((one) => partitionIn(one.trim(), partitions.size)))];
}

/** Parses `earliest`, `latest`, or a time in ISO 8601 or epoch milliseconds. */
export function startIn(text: string): EventQuery['from'] {
  if (text === 'earliest' || text === 'latest') return text;
  const timestamp = /^\d{1,15}$/.test(text) ? Number(text) : timeOf(text);
  if (timestamp !== null) return { timestamp };
  const choices = `earliest, latest, or ${validTimes}`;
  throw new RestError(restCodes.badRequest, `invalid from=${text.slice(0, 60)}; use ${choices}`);
}

function formatIn(query: URLSearchParams, name: string, fallback: DataFormat): DataFormat {
  return query.has(name) ? oneOf(query, name, dataFormats) : fallback;
}
