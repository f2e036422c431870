/**
 * Streams complete records as newline-delimited JSON or CSV, up to the current log end offset, with backpressure.
 */
import { limitTable } from '@jackdaw/base';
import { csvErrorRowOf, csvHeader, type Cluster, type RecordPosition } from '@jackdaw/client';
import { writeAndDrain, writeCostOf, type RequestScope } from '@jackdaw/http';
import type { Unevaluated } from '../contract.ts';
import { unreadFirst, type LogReader, type SchemaLookup } from './log-reader.ts';
import type { Positions, OffsetRange } from './positions.ts';
import type { RecordQuery } from './query.ts';
import { maxCsvRecordBytes } from './record-forms.ts';
import type { FoundRecord } from './scan-request.ts';
import { addUnevaluated } from './unevaluated.ts';

export type DownloadFormat = 'ndjson' | 'csv';

export interface DownloadRequest {
  readonly topic: string;
  readonly query: RecordQuery;
  readonly schemaOf: SchemaLookup | undefined;
  readonly positions: Positions;
  readonly format: DownloadFormat;
  /** The maximum number of records, or Infinity for all. */
  readonly limit: number;
  readonly scope: RequestScope;
}

/** The maximum number of characters buffered for sending. */
const maxText = 1024 * 1024;
/** The maximum length of one record as JSON, in characters. */
export const maxDownloadedRecordText = 6 * limitTable.httpDataBytes.value;
const deletedText = 'records are missing, starting with this one, because they were deleted during the download';
const contentTypes = { ndjson: 'application/x-ndjson; charset=utf-8', csv: 'text/csv; charset=utf-8' } as const;
/** Excel reads a CSV file as UTF-8 only if it starts with this mark. */
const byteOrderMark = '\ufeff';

interface Progress {
  /** The ranges that remain to be read. */
  readonly open: readonly OffsetRange[];
  /** The number of records that may still be sent. */
  readonly left: number;
  readonly unevaluated: Unevaluated | undefined;
  readonly firstDeleted: RecordPosition | undefined;
}

export async function download(cluster: Cluster, logs: LogReader, request: DownloadRequest): Promise<void> {
  const { topic, positions, limit, scope, format } = request;
  const { response } = scope;
  response.writeHead(200, {
    'content-type': contentTypes[format],
    'content-disposition': `attachment; filename="${topic}.${format}"`,
    'cache-control': 'no-store',
  });
  if (format === 'csv') response.write(byteOrderMark + csvHeader);
  const left = scope.request.method === 'HEAD' ? 0 : limit;
  let progress: Progress = { open: positions.stretches, left, unevaluated: undefined, firstDeleted: undefined };
  while (progress.left > 0 && progress.open.some(({ from, to }) => from < to)) {
    const sent = await sendStep(cluster, logs, request, progress);
    if (typeof sent === 'number') await scope.reserveAhead(sent);
    else progress = sent;
  }
  const { firstDeleted, unevaluated } = progress;
  // The HTTP status has already been sent, so report deleted records with an error line in the file itself.
  if (firstDeleted !== undefined) response.write(errorLineOf(format, firstDeleted, deletedText));
  response.end(unevaluated === undefined ? undefined : unevaluatedLineOf(request, unevaluated));
}

/**
 * Reads and sends the next records. If there is no memory for them, it discards them and returns the bytes that they need.
 *
 * A suspended function keeps even its temporary values alive, so this one returns instead of awaiting the client or the memory.
 */
async function sendStep(
  cluster: Cluster,
  logs: LogReader,
  request: DownloadRequest,
  before: Progress,
): Promise<Progress | number> {
  const { topic, query, scope, schemaOf, format } = request;
  const parts = await logs.take(cluster, {
    topic,
    terms: query.terms,
    isCommittedOnly: query.isCommittedOnly,
    isBackward: false,
    form: format === 'csv' ? 'csv' : 'line',
    maxText,
    signal: scope.signal,
    owner: scope.owner,
    schemaOf,
    wanted: before.open.filter(({ from, to }) => from < to).map((range) => ({ ...range, offset: range.from })),
    maxRecordText: maxDownloadedRecordText,
    limit: Math.min(before.left, Number.MAX_SAFE_INTEGER),
  });
  const lines = parts
    .flatMap(({ partition, found }) => found.map((record) => lineOf(request, partition, record)))
    .slice(0, before.left);
  const cost = lines.reduce((sum, line) => sum + writeCostOf(line), 0);
  if (!scope.tryReserveAhead(cost)) return cost;
  let { firstDeleted } = before;
  for (const { partition, deletedOffset: offset } of parts)
    if (offset !== undefined) firstDeleted ??= { topic, partition, offset };
  const after: Progress = {
    open: unreadFirst(parts).map(({ partition, from, to }) => ({ partition, from, to })),
    left: before.left - lines.length,
    unevaluated: parts.reduce((total, part) => addUnevaluated(total, part.unevaluated, part), before.unevaluated),
    firstDeleted,
  };
  return lines.length === 0 ? after : sendLines(scope, lines.join(''), after);
}

async function sendLines(scope: RequestScope, text: string, after: Progress): Promise<Progress> {
  await writeAndDrain(scope, text);
  return after;
}

function lineOf({ topic, format }: DownloadRequest, partition: number, { offset, timestamp, json }: FoundRecord): string {
  if (json !== '') return json;
  const limit = format === 'csv' ? `${maxCsvRecordBytes} bytes` : `${maxDownloadedRecordText} characters as JSON`;
  const position = { topic, partition, offset, timestamp };
  return errorLineOf(format, position, `the record exceeds ${limit} or has too many headers; use a Kafka client`);
}

function unevaluatedLineOf({ topic, format }: DownloadRequest, { count, first }: Unevaluated): string {
  const error = `${count} record(s) were left out because the expression has no result for them. For this one, ${first.reason}`;
  return errorLineOf(format, { topic, partition: first.partition, offset: first.offset }, error);
}

function errorLineOf(format: DownloadFormat, position: RecordPosition, error: string): string {
  return format === 'csv' ? csvErrorRowOf(position, error) : `${JSON.stringify({ ...position, error })}\n`;
}
