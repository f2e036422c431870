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

export async function download(cluster: Cluster, logs: LogReader, request: DownloadRequest): Promise<void> {
  const { topic, query, positions, limit, scope, schemaOf, format } = request;
  const { response, signal, owner } = scope;
  const { terms, isCommittedOnly } = query;
  response.writeHead(200, {
    'content-type': contentTypes[format],
    'content-disposition': `attachment; filename="${topic}.${format}"`,
    'cache-control': 'no-store',
  });
  if (format === 'csv') response.write(byteOrderMark + csvHeader);
  const form = format === 'csv' ? 'csv' : 'line';
  const step = { topic, terms, isCommittedOnly, isBackward: false, form, maxText, signal, owner } as const;
  let open: readonly OffsetRange[] = positions.stretches;
  let left = scope.request.method === 'HEAD' ? 0 : limit;
  let unevaluated: Unevaluated | undefined;
  let firstDeleted: RecordPosition | undefined;
  while (left > 0) {
    const unread = open.filter(({ from, to }) => from < to).map((stretch) => ({ ...stretch, offset: stretch.from }));
    if (unread.length === 0) break;
    const parts = await logs.take(cluster, {
      ...step,
      schemaOf,
      wanted: unread,
      maxRecordText: maxDownloadedRecordText,
      limit: Math.min(left, Number.MAX_SAFE_INTEGER),
    });
    const rest = unreadFirst(parts).map(({ partition, from, to }) => ({ partition, from, to }));
    const lines = parts
      .flatMap(({ partition, found }) => found.map((record) => lineOf(request, partition, record)))
      .slice(0, left);
    const unevaluatedSoFar = parts.reduce((total, part) => addUnevaluated(total, part.unevaluated, part), unevaluated);
    for (const { partition, deletedOffset: offset } of parts)
      if (offset !== undefined) firstDeleted ??= { topic, partition, offset };
    // Drop the scan results, so that only the output lines stay in memory while the download waits for a slow client.
    parts.length = 0;
    const cost = lines.reduce((sum, line) => sum + writeCostOf(line), 0);
    if (!scope.tryReserveAhead(cost)) {
      // Release the lines while waiting for memory, then repeat the step.
      lines.length = 0;
      await scope.reserveAhead(cost);
      continue;
    }
    open = rest;
    unevaluated = unevaluatedSoFar;
    left -= lines.length;
    if (lines.length > 0) await writeAndDrain(scope, lines.splice(0).join(''));
  }
  // The HTTP status has already been sent, so report deleted records with an error line in the file itself.
  if (firstDeleted !== undefined) response.write(errorLineOf(format, firstDeleted, deletedText));
  response.end(unevaluated === undefined ? undefined : unevaluatedLineOf(request, unevaluated));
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
