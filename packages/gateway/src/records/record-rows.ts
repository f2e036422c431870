/**
 * Formats records for a v2 response: `[{"topic", "key", "value", "partition", "offset"}]`.
 */
import { Slices } from '@jackdaw/base';
import type { ConsumedRecord } from '@jackdaw/client';
import type { RouteResponse, Call } from '../http/call.ts';
import { mediaTypeOf } from '../http/media-types.ts';
import { RestError } from '../http/rest-error.ts';
import { decodeData, type DataFormat, type DataSource } from './data-formats.ts';
import { statusMember } from './record-statuses.ts';

/** The response size limit. Escaping and schemas can make the JSON many times larger than the records. */
const maxRowsBytes = 8 * 1024 * 1024;

export interface Rows {
  readonly response: RouteResponse;
  /** The number of records in the response, which is at least one if there are any. */
  readonly count: number;
}

/** Builds the response. It ends before a record that cannot be converted, and throws if that is the first one. */
export async function rowsOf(call: Call, records: readonly ConsumedRecord[], format: DataFormat): Promise<Rows> {
  call.schemas.onRecordsReceived();
  for (;;) {
    const rowsOrSize = await fittingRows(call, records, format);
    if (typeof rowsOrSize !== 'number') return rowsOrSize;
    await call.scope.reserveAhead(rowsOrSize);
  }
}

/**
 * Formats as many records as fit in memory. If not even the first fits, returns the bytes that it needs instead. Its row is then
 * discarded, so that it takes no memory while the request waits.
 */
async function fittingRows(call: Call, records: readonly ConsumedRecord[], format: DataFormat): Promise<Rows | number> {
  const { host, schemas, scope } = call;
  const slices = new Slices('records for an HTTP response', host, { owner: scope.owner });
  const rows: string[] = [];
  let length = 0;
  for (const record of records) {
    if (slices.isOver) await new Promise<void>(slices.next);
    let row: string;
    try {
      row = await rowOf(record, format, { slices, schemas });
    } catch (error) {
      // If a later record cannot be converted, return the records before it, and leave the error to the next read. A client that
      // skips the offset named in the error would otherwise miss them.
      if (rows.length > 0 && error instanceof RestError) break;
      throw error;
    }
    const size = Buffer.byteLength(row) + 1;
    length += size;
    if (rows.length === 0) {
      if (!scope.tryReserve(size)) return size;
    } else if (length > maxRowsBytes || !scope.tryReserve(size)) break;
    rows.push(row);
  }
  scope.signal.throwIfAborted();
  return { response: { status: 200, text: `[${rows.join(',')}]`, contentType: mediaTypeOf(format) }, count: rows.length };
}

async function rowOf(
  record: ConsumedRecord,
  format: DataFormat,
  { slices, schemas }: Pick<DataSource, 'slices' | 'schemas'>,
): Promise<string> {
  const { topic, partition, offset } = record;
  const location = `of ${topic}-${partition} at offset ${offset}`;
  const source = { record: `the record ${location}`, slices, schemas, isConfluentRoute: true };
  const keyText = await decodeData(format, record, 'key', { what: `the key ${location}`, ...source });
  const valueText = await decodeData(format, record, 'value', { what: `the value ${location}`, ...source });
  const position = `"partition":${partition},"offset":${offset}`;
  return `{"topic":${JSON.stringify(topic)},"key":${keyText},"value":${valueText},${position}${statusMember(record)}}`;
}
