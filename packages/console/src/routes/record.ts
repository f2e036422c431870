/** The route that returns exactly one record, in full. A page of messages truncates values, and skips a deleted offset. */
import { limitTable } from '@jackdaw/base';
import { ApiError, badRequest, wholeIn } from '@jackdaw/http';
import type { Bytes, Message } from '../contract.ts';
import { JsonText, type Call, type Route } from '../http/call.ts';
import { maxDownloadedRecordText } from '../messages/download.ts';
import { expectOnline } from '../messages/offline-partitions.ts';
import { firstPositions } from '../messages/positions.ts';
import { recordQueryOf } from '../messages/query.ts';
import { withSchemas } from '../schemas/decoded-messages.ts';
import { expectAuthorized } from './messages.ts';
import { topicOf } from './topics.ts';

/** A longer record would take too long to parse and decode on the event loop. It can still be downloaded. */
const maxDecodedRecordText = 2 * limitTable.httpDataBytes.value;

/** A line has this field before the record's own data. */
const timestampField = /"timestamp":(-?\d+)/;

type LineBytes = string | { readonly base64: string } | null;

/** A record in the JSON form of a download. */
interface Line extends Pick<Message, 'partition' | 'offset' | 'timestamp' | 'status'> {
  readonly key: LineBytes;
  readonly value: LineBytes;
  readonly headers: readonly { readonly key: string; readonly value: LineBytes }[];
}

export const recordRoutes: readonly Route[] = [{ method: 'GET', path: '/topics/:name/record', handle: getRecord }];

async function getRecord(call: Call): Promise<JsonText> {
  const { host, query, scope, user, name: topic } = call;
  const format = query.get('format');
  if (format !== null && format !== 'ndjson') throw badRequest(`invalid format=${format.slice(0, 40)}; use ndjson, or omit it`);
  const line = await readLine(call, format === null ? maxDecodedRecordText : maxDownloadedRecordText);
  if (format !== null) return new JsonText(line);
  const message = JSON.stringify(messageOf(JSON.parse(line) as Line));
  const json = await withSchemas(host.schemas, message, { topic, user, readAtMs: host.clock.monotonicMs() });
  scope.reserve(json.length);
  return new JsonText(json);
}

async function readLine(call: Call, maxRecordText: number): Promise<string> {
  const { query, logs, scope, withClient } = call;
  const state = topicOf(call, call.name);
  const topic = state.name;
  expectAuthorized(call, topic, 'READ');
  const { partition, isCommittedOnly } = recordQueryOf(query);
  if (partition === null || !query.has('offset')) throw badRequest('specify a record, as in ?partition=0&offset=17');
  const offset = wholeIn(query, 'offset', { min: 0, max: Number.MAX_SAFE_INTEGER, fallback: 0 });
  const terms = { contains: '' };
  const recordQuery = { partition, from: offset, isCommittedOnly, terms };
  expectOnline(state, recordQuery);
  const { signal, owner } = scope;
  const step = { topic, terms, isCommittedOnly, isBackward: false, form: 'line', limit: 1, maxText: 1, signal, owner } as const;
  const line = await withClient(async (cluster) => {
    const [range] = (await firstPositions(cluster, topic, recordQuery)).stretches;
    let isUnread = range?.from === offset && offset < range.to;
    while (isUnread) {
      const wanted = [{ partition, from: offset, to: offset + 1, offset }];
      const [part] = await logs.take(cluster, { ...step, wanted, maxRecordText });
      const found = part?.found.find((record) => record.offset === offset);
      if (found !== undefined) return found.json;
      isUnread = part?.from === offset && offset < part.to;
    }
    return null;
  });
  const position = `offset ${offset} of ${topic}-${partition}`;
  if (line === null) {
    const reasons = isCommittedOnly ? 'it may have been deleted, or not be committed' : 'it may have been deleted';
    throw new ApiError(404, 'RECORD_NOT_FOUND', `there is no record at ${position}; ${reasons}`);
  }
  if (line === '') {
    const problem = `the record at ${position} exceeds ${maxRecordText} characters as JSON, or has too many headers`;
    throw new ApiError(413, 'MESSAGE_TOO_LARGE', `${problem}; read it with \`jackdaw consume\``);
  }
  await scope.reserveSoon(line.length);
  // The offset alone does not identify a record, because the topic may have been created again or truncated.
  const expected = query.get('timestamp');
  if (expected !== null && timestampField.exec(line)?.[1] !== expected)
    throw new ApiError(404, 'RECORD_NOT_FOUND', `${position} now has another record, with a different timestamp`);
  return line;
}

function messageOf({ partition, offset, timestamp, status, key, value, headers }: Line): Message {
  return {
    partition,
    offset,
    timestamp,
    ...(status !== undefined && { status }),
    key: bytesOf(key),
    value: bytesOf(value),
    headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value) })),
  };
}

function bytesOf(data: LineBytes): Bytes | null {
  if (data === null) return null;
  if (typeof data === 'string') return { text: data, size: Buffer.byteLength(data) };
  return { base64: data.base64, size: Buffer.byteLength(data.base64, 'base64') };
}
