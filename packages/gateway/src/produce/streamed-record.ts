/**
 * Parses a v3 record: `{"key": {"type": "STRING", "data": "a"}, "value": {"type": "JSON", "data": …}}`.
 */
import type { Slices } from '@jackdaw/base';
import type { ProducerRecord } from '@jackdaw/client';
import { checkNoSchemaHeader } from '@jackdaw/schemas';
import { JsonCursor, textIn } from '../json/json-cursor.ts';
import { bytesOfBase64 } from '../json/json-text.ts';
import { timeOf, validTimes } from '../http/times.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { andThen, type MaybePromise } from '../maybe-promise.ts';
import { expectReadableSize, maxRecordHeaders } from '../records/record-decoder.ts';
import { isUnset, nameIn, shownName, wholeIn } from './record-request.ts';
import { schemaFieldNames, streamWriter, type StreamContext, type StreamWriter } from './stream-schemas.ts';

export interface StreamedRecord {
  readonly partition: number | null;
  readonly key: StreamedData | null;
  readonly value: StreamedData | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  /** Epoch milliseconds, or null for the current time. */
  readonly timestamp: number | null;
}

export interface StreamedData {
  readonly format: StreamWriter;
  readonly bytes: Uint8Array | null;
}

type Writable<T> = { -readonly [Name in keyof T]: T[Name] };

const noHeaders: StreamedRecord['headers'] = [];
const noFields: ReadonlyMap<string, Buffer> = new Map();

export async function streamedRecordOf(bytes: Buffer, context: StreamContext): Promise<StreamedRecord> {
  const cursor = new JsonCursor(bytes);
  const record: Writable<StreamedRecord> = { partition: null, key: null, value: null, headers: noHeaders, timestamp: null };
  for (const name of cursor.members('a record')) {
    if (context.slices.isOver) await new Promise<void>(context.slices.next);
    if (cursor.takesNull()) continue;
    if (name === 'key' || name === 'value') {
      const data = dataAt(cursor, name, context);
      record[name] = data instanceof Promise ? await data : data;
    } else if (name === 'partition_id') record.partition = wholeIn(cursor.value(), name);
    else if (name === 'headers') record.headers = await headersAt(cursor, context.slices);
    else if (name === 'timestamp') record.timestamp = timeIn(cursor.value());
    else throw new RestError(restCodes.badRequest, `Unrecognized field: ${shownName(name)}`);
  }
  if (record.headers.length > 0) expectNoSchemaHeaders(record);
  expectReadableSize({ key: record.key?.bytes ?? null, value: record.value?.bytes ?? null, headers: record.headers });
  return record;
}

export function producerRecordOf(topic: string, { partition, key, value, headers, timestamp }: StreamedRecord): ProducerRecord {
  const record: Writable<ProducerRecord> = { topic, key: key?.bytes ?? null, value: value?.bytes ?? null, headers };
  if (partition !== null) record.partition = partition;
  if (timestamp !== null) record.timestamp = timestamp;
  return record;
}

function expectNoSchemaHeaders(record: StreamedRecord): void {
  for (const part of ['key', 'value'] as const) {
    const data = record[part];
    const hasSchema = data !== null && data.format.writer.schema !== null && data.bytes !== null;
    const problem = hasSchema ? checkNoSchemaHeader(record.headers, part) : null;
    if (problem !== null) throw new RestError(restCodes.badRequest, problem);
  }
}

function dataAt(cursor: JsonCursor, part: 'key' | 'value', context: StreamContext): MaybePromise<StreamedData> {
  let data: Buffer | null = null;
  let type: Buffer | null = null;
  let schemaFields: Map<string, Buffer> | undefined;
  for (const name of cursor.members(part)) {
    if (name !== 'data' && name !== 'type' && !schemaFieldNames.has(name)) {
      throw new RestError(restCodes.badRequest, `Unrecognized field: ${shownName(name)} of ${part}`);
    }
    const value = cursor.value();
    if (name === 'data') data = value;
    else if (isUnset(value)) continue;
    else if (name === 'type') type = value;
    else (schemaFields ??= new Map()).set(name, value);
  }
  const found = streamWriter(type === null ? null : nameIn(type, 'type'), schemaFields ?? noFields, part, context);
  return andThen(found, (format) => andThen(format.writer.write(data, context.slices), (bytes) => ({ format, bytes })));
}

async function headersAt(cursor: JsonCursor, slices: Slices): Promise<StreamedRecord['headers']> {
  const headers: { key: string; value: Uint8Array | null }[] = [];
  for (const _header of cursor.elements('headers')) {
    if (slices.isOver) await new Promise<void>(slices.next);
    if (headers.length >= maxRecordHeaders) {
      throw new RestError(restCodes.tooLarge, `a record has more than ${maxRecordHeaders} headers; use a Kafka client`);
    }
    let key: string | null = null;
    let value: Uint8Array | null = null;
    for (const name of cursor.members('a header')) {
      if (name === 'name') key = textIn(cursor.value());
      else if (name === 'value') value = cursor.takesNull() ? null : bytesOfBase64(textIn(cursor.value()));
      else throw new RestError(restCodes.badRequest, `Unrecognized field: ${shownName(name)} in a header`);
    }
    if (key === null) throw new RestError(restCodes.badRequest, 'a header needs a name, and a value in base64');
    headers.push({ key, value });
  }
  return headers;
}

function timeIn(value: Buffer): number {
  const text = textIn(value);
  const time = timeOf(text);
  if (time !== null) return time;
  throw new RestError(restCodes.badRequest, `invalid timestamp ${shownName(text)}; use ${validTimes}`);
}
