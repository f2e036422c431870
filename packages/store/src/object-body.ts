/** Streams the body of a write, and validates the options of writes and reads. All stores share these rules. */
import { StoreError, type GetOptions, type ObjectBody, type PutOptions } from './object-store.ts';

/** S3's limit for a single PUT. */
const maxObjectBytes = 5 * 2 ** 30;
const defaultMaxReadBytes = 64 * 2 ** 20;
/** Larger buffers are written in slices, so that a slow transfer shows progress and can be aborted. */
const maxSliceBytes = 2 ** 20;

export function sizeOf(body: ObjectBody): number {
  return Buffer.isBuffer(body) ? body.length : body.sizeBytes;
}

export function checkPut(key: string, body: ObjectBody, { ifMatch, ifAbsent }: PutOptions): void {
  const sizeBytes = sizeOf(body);
  if (!Number.isInteger(sizeBytes) || sizeBytes < 0 || sizeBytes > maxObjectBytes) {
    throw new StoreError('invalid', `cannot write ${sizeBytes} bytes to ${key}: the size must be 0 to ${maxObjectBytes}`);
  }
  if (ifMatch === undefined) return;
  if (ifAbsent === true) throw new StoreError('invalid', `cannot write ${key} with both ifMatch and ifAbsent`);
  // S3 servers ignore an empty If-Match header, and treat * as any ETag.
  if (ifMatch === '*' || !/^[\x21-\x7e]+$/.test(ifMatch)) {
    throw new StoreError('invalid', `cannot write ${key}: ifMatch is not an ETag`);
  }
}

/** Throws `preconditionFailed` unless the write may replace an object with this ETag. Null means that there is no object. */
export function checkPrecondition(url: string, etag: string | null, { ifMatch, ifAbsent }: PutOptions): void {
  if (ifAbsent === true && etag !== null) throw new StoreError('preconditionFailed', `${url} already exists`);
  if (ifMatch !== undefined && ifMatch !== etag) throw new StoreError('preconditionFailed', `${url} has been changed or deleted`);
}

/**
 * Yields the body in slices, and throws if it does not have its declared size. The last byte is held back until the source has
 * ended, because S3 stores an object as soon as it has that byte, even if the source then fails a final check.
 */
export async function* slicesOf(key: string, body: ObjectBody): AsyncGenerator<Buffer, void> {
  if (Buffer.isBuffer(body)) return yield* sliced(body);
  let receivedBytes = 0;
  let lastByte: Buffer | null = null;
  for await (const chunk of body.chunks()) {
    receivedBytes += chunk.length;
    if (receivedBytes > body.sizeBytes) break;
    const isLast = receivedBytes === body.sizeBytes && chunk.length > 0;
    if (isLast) lastByte = Buffer.from(chunk.subarray(-1));
    yield* sliced(isLast ? chunk.subarray(0, -1) : chunk);
  }
  if (receivedBytes !== body.sizeBytes) {
    const actual = receivedBytes > body.sizeBytes ? 'more' : receivedBytes;
    throw new StoreError('invalid', `the body of ${key} should have ${body.sizeBytes} bytes, but has ${actual}`);
  }
  if (lastByte !== null) yield lastByte;
}

function* sliced(bytes: Buffer): Generator<Buffer, void> {
  for (let start = 0; start < bytes.length; start += maxSliceBytes) yield bytes.subarray(start, start + maxSliceBytes);
}

/** Validates a read, and returns the most bytes that it may return. */
export function readLimitOf(key: string, { range, maxBytes }: GetOptions): number {
  if (range === undefined) return maxBytes ?? defaultMaxReadBytes;
  const { start, length } = range;
  if (!Number.isSafeInteger(start) || !Number.isSafeInteger(length) || start < 0 || length < 1) {
    throw new StoreError('invalid', `cannot read ${length} bytes at ${start} of ${key}: the range is empty or malformed`);
  }
  return Math.min(length, maxBytes ?? length);
}

/** Returns the part of an object of `sizeBytes` that a read asks for. Throws `invalid` if it does not exist or is too large. */
export function selectRange(url: string, sizeBytes: number, options: GetOptions): { start: number; length: number } {
  const limitBytes = readLimitOf(url, options);
  const { start, length: requested } = options.range ?? { start: 0, length: sizeBytes };
  if (options.range !== undefined && start >= sizeBytes) {
    throw new StoreError('invalid', `cannot read ${url} at ${start}: it has only ${sizeBytes} bytes`);
  }
  const length = Math.min(requested, sizeBytes - start);
  if (length > limitBytes) throw new StoreError('invalid', `cannot read ${length} bytes of ${url}: the limit is ${limitBytes}`);
  return { start, length };
}
