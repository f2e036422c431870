/** Validates and describes the responses of object stores. */
import { printableReason, reasonIn } from '@jackdaw/proxy';
import { StoreError, type ObjectInfo } from '../object-store.ts';
import type { StoreCall } from '../store-calls.ts';
import type { HttpResponse } from './http-exchange.ts';

export type JsonObject = Readonly<Record<string, unknown>>;

/** The size limit for a listing response, which is enough for 1,000 keys of the maximum length. */
export const maxListResponseBytes = 8 * 1024 * 1024;
/** The limit on consecutive empty pages in one listing. A versioned bucket returns them for long runs of deleted keys. */
export const maxEmptyPages = 1_000;

/** Describes an error response in one line. Without a detail that is a string, it uses the reason in a JSON or plain body. */
export function describeStatus({ status, body, secrets }: HttpResponse, ...details: readonly unknown[]): string {
  const text = details.filter((detail) => typeof detail === 'string').join(': ');
  return `HTTP ${status} ${printableReason(text || reasonIn(body.toString()), secrets)}`.trim();
}

/** Returns an empty object for anything but a JSON object. The parser's error is dropped, because it may quote a secret. */
export function parseJsonObject(text: string): JsonObject {
  try {
    return asJsonObject(JSON.parse(text));
  } catch {
    return {};
  }
}

export function asJsonObject(value: unknown): JsonObject {
  return typeof value === 'object' && value !== null ? (value as JsonObject) : {};
}

/** Checks that the response is the requested range, because a proxy may ignore the Range header. */
export function checkRange(
  { status, headers, body }: HttpResponse,
  range: { start: number; length: number },
  call: StoreCall,
): void {
  if (status === 200 && range.start === 0 && body.length > 0) return;
  const [, first, total] = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers['content-range'] ?? '') ?? [];
  const expectedBytes = Math.min(range.length, Number(total) - range.start);
  // Azurite responds with an empty range if it starts at the object's end.
  if (status === 206 && Number(first) === range.start && body.length === expectedBytes && expectedBytes > 0) return;
  throw new StoreError('invalid', `${call.name} failed: the server did not return the range that starts at ${range.start}`);
}

export function objectInfoOf(
  {
    key,
    size,
    etag,
    modified,
  }: { key: string; size: string | undefined; etag: string | undefined; modified: string | undefined },
  call: StoreCall,
): ObjectInfo {
  const modifiedMs = Date.parse(modified ?? '');
  if (!/^\d{1,15}$/.test(size ?? '') || Number.isNaN(modifiedMs)) throw malformed(call, 'an object has no size or time');
  return { key, sizeBytes: Number(size), etag: etagOf(etag, call), modifiedMs };
}

/** Adds the quotes that some servers omit in listings, so that ETags from all calls can be compared. */
export function etagOf(text: string | undefined, call: StoreCall): string {
  if (text === undefined || text === '') throw malformed(call, 'an object has no ETag');
  return text.endsWith('"') ? text : `"${text}"`;
}

export function malformed(call: StoreCall, problem: string): StoreError {
  return new StoreError('unavailable', `${call.name} returned an unexpected response: ${problem}`);
}

export function nullIfNotFound(error: unknown): null {
  if (error instanceof StoreError && error.kind === 'notFound') return null;
  throw error;
}
