/** The record format of a job: the data as JSON in the value, and the id in a header. Any Kafka producer can write one. */
import { types } from 'node:util';
import { errorMessageOf, isErrorObject } from '@jackdaw/base';
import { jobHeaders, jobIdOf, occurrenceHeader, type AcquiredRecord } from '@jackdaw/client';
import { dedupIdHeader } from '@jackdaw/protocol';
import { parseJson, stringifyJson } from './bigint-json.ts';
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

/** Headers that this library or the brokers interpret. */
const reservedHeaders: ReadonlySet<string> = new Set([jobHeaders.id, dedupIdHeader, occurrenceHeader]);
const isReserved = (name: string): boolean => reservedHeaders.has(name) || /^(deliver-(at|after|to|id)$|__dlq\.)/.test(name);
/** The brokers interpret these only for a repeating job, so any other job may have them as its own. */
const repeatHeaders = /^deliver-(cron|every|timezone)$/;
/**
 * Programs for release 0.4.0 may use these names for their own headers, which follow the id. The library puts its own before the
 * id, and hides only those from the handler.
 */
const policyHeaders: ReadonlySet<string> = new Set([jobHeaders.attempts, jobHeaders.backoffMs, jobHeaders.maxBackoffMs]);
const lossyChecks = [types.isMap, types.isSet, types.isPromise, types.isArrayBuffer, types.isDate, isErrorObject];
const strictUtf8 = new TextDecoder('utf-8', { fatal: true });
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

export function encodeData(data: unknown): string {
  let json: string | undefined;
  try {
    json = stringifyJson(data, rejectLossyValue);
  } catch (error) {
    throw new TypeError(`The job's data cannot be written as JSON: ${errorMessageOf(error)}`, { cause: error });
  }
  if (json === undefined)
    throw new TypeError(`The job's data is ${shown(data)}, which cannot be written as JSON. Pass null for none.`);
  return json;
}

/** Throws for a value that would silently become `null` or `{}`, such as NaN. */
function rejectLossyValue(holder: Readonly<Record<string, unknown>>, key: string, converted: unknown): void {
  // Check the original value if the converted one is null, because `toJSON` has already turned an invalid Date into null.
  const value = converted === null ? holder[key] : converted;
  const isLossy =
    typeof value === 'number' ? !Number.isFinite(value) : typeof value === 'object' && value !== null && isLossyObject(value);
  if (isLossy)
    throw new TypeError(
      `${key === '' ? 'it' : shown(key)} is ${shown(value)}. Convert it to a string, an array or a plain object.`,
    );
}

/**
 * Whether JSON would drop the object's contents. An instance without enumerable properties may have them in the internal slots
 * of a built-in class, or in private fields. Any other instance is merely empty.
 */
function isLossyObject(value: object): boolean {
  if (Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype) return false;
  if (lossyChecks.some((isLossy) => isLossy(value))) return true;
  if (Object.keys(value).length > 0 || types.isBoxedPrimitive(value)) return false;
  // A collection loses nothing if it is empty. An iterator cannot be tested without consuming it.
  if (Symbol.iterator in value && !('next' in value)) return (value as Iterable<unknown>)[Symbol.iterator]().next().done !== true;
  return Object.prototype.toString.call(value) !== '[object Object]' || hasPrivateFields(value);
}

/** Private fields are invisible to reflection, so this searches the source of the object's classes for a use of one. */
function hasPrivateFields(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype !== null && (/\bthis\.#[\w$]+(?![\w$(])/.test(String(prototype.constructor)) || hasPrivateFields(prototype));
}

/** Returns the headers that the handler's side needs: the job's policy, its id, and the caller's own headers. */
export function encodeHeaders(id: string, policy: readonly JobHeader[], headers: unknown, isRepeating: boolean): JobHeader[] {
  if (typeof headers !== 'object' || headers === null || Symbol.iterator in headers) {
    throw new TypeError(`headers must be a plain object with string values, not ${shown(headers)}.`);
  }
  const encoded = [...policy, { key: jobHeaders.id, value: id }];
  for (const [key, value] of Object.entries(headers)) {
    if (isReserved(key) || (isRepeating && repeatHeaders.test(key)) || (policy.length > 0 && policyHeaders.has(key))) {
      throw new TypeError(`The header name ${shown(key)} is reserved. Use another name.`);
    }
    if (typeof value !== 'string') throw new TypeError(`The header ${shown(key)} must be a string, not ${shown(value)}.`);
    encoded.push({ key, value });
  }
  return encoded;
}

/** Throws if the value is not JSON. */
export function decodeJob({ record, sharePartition }: AcquiredRecord): DecodedJob {
  const { value, headers } = record;
  if (value === null) throw new SyntaxError('the value is null');
  const data = parseJson(strictUtf8.decode(value));
  const idIndex = headers.findIndex(({ key }) => key === jobHeaders.id);
  const entries: [string, string][] = [];
  for (const [index, header] of headers.entries()) {
    const isPolicy = index < idIndex && (policyHeaders.has(header.key) || header.key === jobHeaders.timeoutMs);
    if (isPolicy || isReserved(header.key)) continue;
    entries.push([header.key, header.value === null ? '' : utf8.decode(header.value)]);
  }
  return { id: jobIdOf(record, sharePartition.topicId), data, headers: Object.fromEntries(entries) };
}
