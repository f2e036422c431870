/**
 * Formats records for a v2 response: `[{"topic", "key", "value", "partition", "offset"}]`.
 */
import { Slices } from '@jackdaw/base';
import type { ConsumedRecord } from '@jackdaw/client';
import type { RouteResponse, Call } from '../http/call.ts';
import { mediaTypeOf } from '../http/media-types.ts';
import { RestError } from '../http/rest-error.ts';
import { JsonOutput, type Json } from '../json/json-output.ts';
import { decodeData, type DataFormat, type DataSource } from './data-formats.ts';
import { statusMember } from './record-statuses.ts';

/** The response size limit. Escaping and schemas can make the JSON many times larger than the records. */
const maxRowsBytes = 8 * 1024 * 1024;
/** Memory is reserved this far ahead if possible, because a reservation costs more than a small row does. */
const aheadBytes = 16 * 1024;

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
  const source: DataSource = { describe, slices, schemas, isConfluentRoute: true };
  const output = new JsonOutput();
  output.write('[');
  let count = 0;
  let keptBytes = output.sizeBytes;
  let reservedBytes = 0;
  let rowStart = { topic: '', text: '' };
  for (const record of records) {
    if (slices.isOver) await new Promise<void>(slices.next);
    let key: Json;
    let value: Json;
    try {
      const decodedKey = decodeData(format, record, 'key', source);
      key = decodedKey instanceof Promise ? await decodedKey : decodedKey;
      const decodedValue = decodeData(format, record, 'value', source);
      value = decodedValue instanceof Promise ? await decodedValue : decodedValue;
    } catch (error) {
      // If a later record cannot be converted, return the records before it, and leave the error to the next read. A client that
      // skips the offset named in the error would otherwise miss them.
      if (count > 0 && error instanceof RestError) break;
      throw error;
    }
    const { topic, partition, offset } = record;
    if (topic !== rowStart.topic) rowStart = { topic, text: `{"topic":${JSON.stringify(topic)},"key":` };
    if (count > 0) output.write(',');
    output.write(rowStart.text);
    output.write(key);
    output.write(',"value":');
    output.write(value);
    output.write(`,"partition":${partition},"offset":${offset}${statusMember(record)}}`);
    if (count > 0 && output.sizeBytes > maxRowsBytes) break;
    const missingBytes = output.sizeBytes - reservedBytes;
    if (missingBytes > 0) {
      const grantedBytes = [missingBytes + aheadBytes, missingBytes].find((bytes) => scope.tryReserve(bytes));
      if (grantedBytes === undefined && count === 0) return missingBytes;
      if (grantedBytes === undefined) break;
      reservedBytes += grantedBytes;
    }
    count++;
    keptBytes = output.sizeBytes;
  }
  scope.signal.throwIfAborted();
  return { response: { status: 200, text: output.toBytes(keptBytes, ']'), contentType: mediaTypeOf(format) }, count };
}

function describe({ topic, partition, offset }: ConsumedRecord, part: string): string {
  return `the ${part} of ${topic}-${partition} at offset ${offset}`;
}
