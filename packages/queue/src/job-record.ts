/** The record format of a job: the data as JSON in the value, and the id in a header. Any Kafka producer can write one. */
import { errorMessageOf } from '@jackdaw/base';
import type { AcquiredRecord } from '@jackdaw/client';
import { shown } from './check-arguments.ts';

export interface JobHeader {
  readonly key: string;
  readonly value: string;
}

export interface DecodedJob {
  readonly id: string;
  readonly data: unknown;
  readonly headers: Readonly<Record<string, string>>;
}

const idHeader = 'job-id';
/** Headers that this library or the brokers interpret. */
const reservedHeaders = /^(job-id$|deliver-(at|after|to|id)$|__dlq\.)/;
const lossyClasses = [Map, Set, Promise, ArrayBuffer, Error, Date];
const strictUtf8 = new TextDecoder('utf-8', { fatal: true });
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

export function encodeData(data: unknown): string {
  let json: string | undefined;
  try {
    json = JSON.stringify(data, rejectLossyValues) as string | undefined;
  } catch (error) {
    throw new TypeError(`The job's data cannot be written as JSON: ${errorMessageOf(error)}`, { cause: error });
  }
  if (json === undefined)
    throw new TypeError(`The job's data is ${shown(data)}, which cannot be written as JSON. Pass null for none.`);
  return json;
}

/** A `JSON.stringify` replacer that throws for values that would silently become `null` or `{}`, such as NaN. */
function rejectLossyValues(this: Readonly<Record<string, unknown>>, key: string, converted: unknown): unknown {
  // Check the original value if the converted one is null, because `toJSON` has already turned an invalid Date into null.
  const value = converted === null ? this[key] : converted;
  const isLossy =
    typeof value === 'number'
      ? !Number.isFinite(value)
      : typeof value === 'object' && lossyClasses.some((lossyClass) => value instanceof lossyClass);
  if (isLossy)
    throw new TypeError(
      `${key === '' ? 'it' : shown(key)} is ${shown(value)}. Convert it to a string, an array or a plain object.`,
    );
  return converted;
}

export function encodeHeaders(id: string, headers: unknown = {}): JobHeader[] {
  if (typeof headers !== 'object' || headers === null || Symbol.iterator in headers) {
    throw new TypeError(`headers must be a plain object with string values, not ${shown(headers)}.`);
  }
  const encoded = [{ key: idHeader, value: id }];
  for (const [key, value] of Object.entries(headers)) {
    if (reservedHeaders.test(key)) throw new TypeError(`The header name ${shown(key)} is reserved. Use another name.`);
    if (typeof value !== 'string') throw new TypeError(`The header ${shown(key)} must be a string, not ${shown(value)}.`);
    encoded.push({ key, value });
  }
  return encoded;
}

/** Throws if the value is not JSON. A record without an id header is identified by its position. */
export function decodeJob({ record, sharePartition }: AcquiredRecord): DecodedJob {
  const { partition, offset, value, headers } = record;
  if (value === null) throw new SyntaxError('the value is null');
  const data: unknown = JSON.parse(strictUtf8.decode(value));
  let id = '';
  const entries: [string, string][] = [];
  for (const header of headers) {
    const text = header.value === null ? '' : utf8.decode(header.value);
    if (header.key === idHeader) id = text;
    else if (!reservedHeaders.test(header.key)) entries.push([header.key, text]);
  }
  return { id: id === '' ? `${sharePartition.topicId}:${partition}:${offset}` : id, data, headers: Object.fromEntries(entries) };
}
