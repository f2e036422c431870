/**
 * Routes that browse, tail, download and produce a topic's records.
 */
import { Slices } from '@jackdaw/base';
import {
  filterWarnings,
  openTransactionsHeader,
  openTransactionsText,
  timestampUnitWarning,
  type ProducerRecord,
  type RecordPart,
} from '@jackdaw/client';
import {
  ApiError,
  badRequest,
  expectNoMisuse,
  fieldsOf,
  openEventStream,
  optionalText,
  optionalWhole,
  textOf,
  wholeIn,
  type Fields,
} from '@jackdaw/http';
import type { FilterWarnings, ProducedMessage } from '../contract.ts';
import { responseSent, JsonText, type Call, type Route } from '../http/call.ts';
import { download, type DownloadFormat } from '../messages/download.ts';
import type { SchemaLookup } from '../messages/log-reader.ts';
import { expectOnline, skippedPartitionsOf } from '../messages/offline-partitions.ts';
import { firstPositions, openTransactionsAt, positionsOfCursor } from '../messages/positions.ts';
import { recordQueryOf, type RecordQuery } from '../messages/query.ts';
import { readPage } from '../messages/read-page.ts';
import { tail } from '../messages/tail.ts';
import { withSchemas } from '../schemas/decoded-messages.ts';
import { topicOf } from './topics.ts';

const maxPage = 500;
/** Once decoding has added this much to a page, or taken this long, the remaining messages are shown as bytes. */
const maxDecodedPageLength = 4 * 1024 * 1024;
const maxDecodeMs = 10_000;

export const messageRoutes: readonly Route[] = [
  { method: 'GET', path: '/topics/:name/messages', handle: pageOfMessages },
  {
    method: 'POST',
    path: '/topics/:name/messages',
    fields: ['key', 'value', 'headers', 'partition', 'isRaw'],
    unsupported: ['timestamp'],
    handle: produce,
  },
  { method: 'GET', path: '/topics/:name/tail', handle: follow },
  { method: 'GET', path: '/topics/:name/filter', handle: checkFilters },
  {
    method: 'GET',
    path: '/topics/:name/download',
    handle: async (call) => {
      const { withClient, query, scope, logs } = call;
      const state = topicOf(call, call.name);
      const topic = state.name;
      const format = formatOf(query);
      const limit = wholeIn(query, 'limit', { min: 1, max: Number.MAX_SAFE_INTEGER, fallback: Number.POSITIVE_INFINITY });
      // Authorize before streaming. The HTTP status is sent before the first Fetch, so a denial by the broker could only close
      // the connection.
      expectAuthorized(call, topic, 'READ');
      const recordQuery = await checkedQueryOf(call, topic);
      expectOnline(state, recordQuery);
      // A download always reads forward, so a query for the newest records downloads the whole log.
      const from = recordQuery.from === 'latest' ? 'earliest' : recordQuery.from;
      await withClient(async (cluster) => {
        const positions = await firstPositions(cluster, topic, { ...recordQuery, from });
        const open = await openTransactionsAt(cluster, topic, recordQuery, positions);
        if (open.length > 0) scope.response.setHeader(openTransactionsHeader, openTransactionsText(open));
        await download(cluster, logs, {
          topic,
          query: recordQuery,
          positions,
          format,
          limit,
          scope,
          schemaOf: schemaLookupOf(call),
        });
      });
      return responseSent;
    },
  },
];

/** Parses the query, and has the scanning thread compile its expression, so that an invalid one fails even on an empty topic. */
export async function checkedQueryOf({ query, host, scope }: Call, topic: string): Promise<RecordQuery> {
  const recordQuery = recordQueryOf(query);
  const { terms } = recordQuery;
  if (terms.match === undefined) return recordQuery;
  const request = { topic, parts: [], terms, isBackward: false, form: 'message', limit: 0, maxText: 0 } as const;
  await scope.resumeAfter(host.scan(request, scope.owner));
  scope.signal.throwIfAborted();
  return recordQuery;
}

export function expectAuthorized({ rights }: Call, topic: string, operation: 'READ' | 'WRITE'): void {
  if (rights.authorize('TOPIC', topic, operation)) return;
  throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `not authorized to ${operation.toLowerCase()} topic ${topic}`);
}

/**
 * Checks the permission and the query without reading any records. The response has a body only if there are warnings. A page
 * whose tail has failed also calls this route, because a browser cannot read an event stream's error.
 */
async function checkFilters(call: Call): Promise<FilterWarnings | undefined> {
  const { name: topic } = topicOf(call, call.name);
  expectAuthorized(call, topic, 'READ');
  const { terms, from } = await checkedQueryOf(call, topic);
  const times = [typeof from === 'object' ? from.timestamp : undefined, terms.sinceMs, terms.untilMs];
  const timeWarnings = times.flatMap((time) => (time === undefined ? [] : (timestampUnitWarning(time) ?? [])));
  const warnings = [...filterWarnings(terms, 'Expression'), ...timeWarnings];
  return warnings.length === 0 ? undefined : { warnings };
}

function formatOf(query: URLSearchParams): DownloadFormat {
  const format = query.get('format') ?? 'ndjson';
  if (format === 'ndjson' || format === 'csv') return format;
  throw badRequest(`invalid format=${format.slice(0, 40)}; use ndjson or csv`);
}

async function pageOfMessages(call: Call): Promise<JsonText> {
  const { withClient, query, host, logs, scope } = call;
  const state = topicOf(call, call.name);
  const topic = state.name;
  const recordQuery = await checkedQueryOf(call, topic);
  const limit = wholeIn(query, 'limit', { min: 1, max: maxPage, fallback: 50 });
  const cursor = query.get('cursor') ?? '';
  const skipped = cursor === '' ? skippedPartitionsOf(state, recordQuery) : [];
  const { messages, scanned, next, unevaluated, open } = await withClient(async (cluster) => {
    const positions =
      cursor === '' ? await firstPositions(cluster, topic, recordQuery, new Set(skipped)) : positionsOfCursor(cursor);
    const found = cursor === '' ? await openTransactionsAt(cluster, topic, recordQuery, positions) : [];
    const page = await readPage(cluster, logs, {
      ...recordQuery,
      topic,
      positions,
      limit,
      clock: host.clock,
      scope,
      schemaOf: schemaLookupOf(call),
    });
    return { ...page, open: found.map(({ partition, offset }) => ({ partition, offset })) };
  });
  const shown: string[] = [];
  const slices = new Slices('messages with schemas', host, { owner: scope.owner });
  const readAtMs = host.clock.monotonicMs();
  const deadlineMs = readAtMs + maxDecodeMs;
  let decodedLength = 0;
  for (const message of messages) {
    if (slices.isOver) await new Promise<void>(slices.next);
    const mayDecode = decodedLength < maxDecodedPageLength && host.clock.monotonicMs() < deadlineMs;
    const json = mayDecode ? await withSchemas(host.schemas, message, { topic, user: call.user, readAtMs }) : message;
    const growth = Math.max(0, json.length - message.length);
    scope.reserve(growth);
    decodedLength += growth;
    shown.push(json);
  }
  const rest = {
    scanned,
    next,
    ...(skipped.length > 0 && { offlinePartitions: skipped }),
    ...(open.length > 0 && { openTransactions: open }),
    unevaluated,
  };
  return new JsonText(`{"messages":[${shown.join(',')}],${JSON.stringify(rest).slice(1)}`);
}

async function follow(call: Call): Promise<typeof responseSent> {
  const { withClient, host, request, scope, user, logs } = call;
  const { name: topic } = topicOf(call, call.name);
  expectAuthorized(call, topic, 'READ');
  const recordQuery = await checkedQueryOf(call, topic);
  const stream = openEventStream(scope);
  if (request.method === 'HEAD') return responseSent;
  const { clock, scheduler: timers } = host;
  const following = withClient((cluster) =>
    tail(cluster, logs, {
      topic,
      query: recordQuery,
      stream,
      clock,
      timers,
      scope,
      schemaOf: schemaLookupOf(call),
      shown: (json, readAtMs) => withSchemas(host.schemas, json, { topic, user, readAtMs }),
    }),
  );
  // On an error, end the stream. The page reconnects automatically and gets the error then.
  following.catch(() => undefined).finally(() => stream.end());
  return responseSent;
}

export function schemaLookupOf({ host: { schemas }, user }: Call): SchemaLookup | undefined {
  return schemas === null ? undefined : (name) => schemas.schemaOf(name, user);
}

async function produce(call: Call): Promise<ProducedMessage> {
  const { withClient, body, rights, producers } = call;
  const { name: topic, partitions } = topicOf(call, call.name);
  const fields = fieldsOf(body);
  const partition = optionalWhole(fields, 'partition', { min: 0, max: partitions.size - 1 });
  if (fields['value'] === undefined) throw badRequest('value is required; use null for a tombstone');
  const { isRaw = false } = fields;
  if (typeof isRaw !== 'boolean') throw badRequest('isRaw must be true or false');
  const headers = headersOf(fields['headers']);
  const key = await dataOf(call, fields, 'key', { isRaw, headers });
  const value = await dataOf(call, fields, 'value', { isRaw, headers });
  const record: ProducerRecord = {
    topic,
    key: key.bytes,
    value: value.bytes,
    headers,
    ...(partition !== undefined && { partition }),
  };
  const mayWrite = rights.on('TOPIC', topic, 'WRITE');
  const delivery = await withClient((cluster) => producers.send(cluster, record, { mayWrite }));
  return {
    partition: delivery.partition,
    offset: delivery.offset,
    ...(key.schemaId !== undefined && { keySchemaId: key.schemaId }),
    ...(value.schemaId !== undefined && { valueSchemaId: value.schemaId }),
  };
}

/** Text is serialized with the topic's schema if there is one, because the topic's consumers could not read it otherwise. */
async function dataOf(
  { host, user, name: topic }: Call,
  body: Fields,
  part: RecordPart,
  { isRaw, headers }: { readonly isRaw: boolean; readonly headers: readonly { readonly key: string }[] },
): Promise<{ readonly bytes: Uint8Array | null; readonly schemaId?: number }> {
  const given = body[part] ?? null;
  if (given === null) return { bytes: null };
  const fields = fieldsOf(given, part);
  expectNoMisuse(fields, ['text', 'base64', 'message']);
  const bytes = bytesOf(fields, part);
  const message = optionalText(fields, 'message');
  const isJson = !isRaw && fields['text'] !== undefined;
  const encoded = isJson ? ((await host.schemas?.encode({ topic, part, json: bytes, message, headers }, user)) ?? null) : null;
  if (encoded !== null) return encoded;
  if (message !== undefined) throw badRequest(`${part}.message needs text that is serialized with a Protobuf schema; remove it`);
  return { bytes };
}

function bytesOf({ text, base64 }: Fields, name: string): Uint8Array {
  if (typeof text === 'string' && base64 === undefined) return Buffer.from(text);
  const isBase64 = typeof base64 === 'string' && text === undefined && /^[A-Za-z0-9+/]*={0,2}$/.test(base64);
  if (isBase64 && base64.length % 4 === 0) return Buffer.from(base64, 'base64');
  throw badRequest(`${name} must be {"text": "…"}, {"base64": "…"} or null`);
}

function headersOf(headers: unknown): { key: string; value: string | Uint8Array | null }[] {
  if (headers === undefined) return [];
  if (!Array.isArray(headers)) throw badRequest('headers must be a list of {"key": "…", "value": "…"}');
  return headers.map((header: unknown) => {
    const fields = fieldsOf(header, 'a header');
    const [key, { value }] = [textOf(fields, 'key'), fields];
    if (typeof value === 'string' || value === null) return { key, value };
    return { key, value: bytesOf(fieldsOf(value, "a header's value"), "a header's value") };
  });
}
