/**
 * Streams complete records as newline-delimited JSON, up to the current log end offset, with backpressure.
 */
import type { Cluster } from '@jackdaw/client';
import { writeAndDrain, writeCostOf, type RequestScope } from '@jackdaw/http';
import { unreadFirst, type LogReader, type SchemaLookup } from './log-reader.ts';
import type { Positions, OffsetRange } from './positions.ts';
import type { RecordQuery } from './query.ts';
import type { FoundRecord } from './scan.ts';

export interface DownloadRequest {
  readonly topic: string;
  readonly query: RecordQuery;
  readonly schemaOf: SchemaLookup | undefined;
  readonly positions: Positions;
  /** The maximum number of records, or Infinity for all. */
  readonly limit: number;
  readonly scope: RequestScope;
}

/** The maximum number of characters buffered for sending. */
const maxText = 1024 * 1024;
/** The maximum length of one record as JSON, in characters. */
const maxDownloadedRecordText = 12 * 1024 * 1024;

export async function download(cluster: Cluster, logs: LogReader, request: DownloadRequest): Promise<void> {
  const { topic, query, positions, limit, scope, schemaOf } = request;
  const { response, signal, owner } = scope;
  const { terms, isCommittedOnly } = query;
  response.writeHead(200, {
    'content-type': 'application/x-ndjson; charset=utf-8',
    'content-disposition': `attachment; filename="${topic}.ndjson"`,
    'cache-control': 'no-store',
  });
  const step = { topic, terms, isCommittedOnly, isBackward: false, form: 'line', maxText, signal, owner } as const;
  let open: readonly OffsetRange[] = positions.stretches;
  let left = scope.request.method === 'HEAD' ? 0 : limit;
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
    const lines = parts.flatMap(({ partition, found }) => found.map((record) => lineOf(topic, partition, record))).slice(0, left);
    // Only the text is kept while the client is slow.
    parts.length = 0;
    const cost = lines.reduce((sum, line) => sum + writeCostOf(line), 0);
    if (!scope.tryReserveAhead(cost)) {
      // Release the lines while waiting for memory, then repeat the step.
      lines.length = 0;
      await scope.reserveAhead(cost);
      continue;
    }
    open = rest;
    left -= lines.length;
    if (lines.length > 0) await writeAndDrain(scope, lines.splice(0).join(''));
  }
  response.end();
}

function lineOf(topic: string, partition: number, { offset, timestamp, json }: FoundRecord): string {
  if (json !== '') return `${json}\n`;
  const error = `the record exceeds ${maxDownloadedRecordText} characters as JSON or has too many headers; use a Kafka client`;
  return `${JSON.stringify({ topic, partition, offset, timestamp, error })}\n`;
}
