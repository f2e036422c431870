/**
 * Reads request bodies. Memory for every byte is reserved before it is stored, so all concurrent bodies together stay within
 * the application's budget.
 */
import type { IncomingMessage } from 'node:http';
import { ApiError } from './problem.ts';
import type { RequestScope } from './request-scope.ts';

/** The time allowed from the end of the headers to the last byte of the body. */
export const bodyTimeoutMs = 30_000;
/** The body size to assume when admitting a request that has no Content-Length header. */
const assumedChunkedBytes = 256 * 1024;

/** Reads the whole body. Rejects with an `ApiError`, in which case the client may still be sending. */
export async function readBody(scope: RequestScope): Promise<Buffer> {
  const { request, timers, limits } = scope;
  const maxBytes = limits.valueOf('httpRequestBytes');
  const expectSize = (bytes: number): void => {
    if (!limits.admits('httpRequestBytes', bytes))
      throw new ApiError(413, 'BAD_REQUEST', limits.explain('httpRequestBytes', bytes));
  };
  expectIdentityEncoding(request);
  const declaredBytes = Number(request.headers['content-length'] ?? maxBytes);
  expectSize(Number(request.headers['content-length'] ?? 0));
  const isChunked = request.headers['transfer-encoding'] !== undefined;
  await scope.admit(isChunked ? Math.min(maxBytes, assumedChunkedBytes) : Number(request.headers['content-length'] ?? 0));
  const body = new BodyBuffer(scope, declaredBytes);
  const timer = timers.setTimer(bodyTimeoutMs, () =>
    scope.abort(new ApiError(408, 'REQUEST_TIMED_OUT', `the body did not arrive within ${bodyTimeoutMs / 1_000} s`)),
  );
  try {
    for await (const chunk of chunksOf(scope)) {
      expectSize(body.length + chunk.length);
      body.append(chunk);
    }
  } finally {
    timer.cancel();
  }
  return body.bytes;
}

/** Yields the body's chunks as they arrive. Throws as soon as the scope is aborted, even if the client is idle. */
export async function* chunksOf(scope: RequestScope): AsyncGenerator<Buffer, void> {
  const { request, signal } = scope;
  let wakeUp = (): void => undefined;
  const onEvent = (): void => wakeUp();
  request.on('readable', onEvent).on('end', onEvent);
  signal.addEventListener('abort', onEvent);
  try {
    for (;;) {
      signal.throwIfAborted();
      const chunk = request.read() as Buffer | null;
      if (chunk !== null) yield chunk;
      else if (request.complete) return;
      else await new Promise<void>((resolve) => (wakeUp = resolve));
    }
  } finally {
    request.off('readable', onEvent).off('end', onEvent);
    signal.removeEventListener('abort', onEvent);
  }
}

/** Compressed bodies are not supported (RFC 9110, section 15.5.16, and RFC 9112, section 6.1). */
export function expectIdentityEncoding({ headers }: IncomingMessage): void {
  const { 'content-encoding': content = '', 'transfer-encoding': transfer, 'content-length': length = '0' } = headers;
  if (transfer === undefined && Number(length) === 0) return;
  // Reject only known compression formats, because some clients mistakenly send a charset or a media type as the
  // Content-Encoding.
  if (/\b(gzip|deflate|compress|br|zstd|snappy|lz4)\b/i.test(content)) {
    const message = `Content-Encoding ${content.slice(0, 60)} is not supported; send the body uncompressed`;
    throw new ApiError(415, 'BAD_REQUEST', message).withHeader('accept-encoding', 'identity');
  }
  if (transfer !== undefined && transfer.toLowerCase() !== 'chunked') {
    throw new ApiError(501, 'BAD_REQUEST', `Transfer-Encoding ${transfer.slice(0, 60)} is not supported; send only chunked`);
  }
}

/** Copies chunks into one growing buffer. A list of chunks would cost an object for each byte of a body that trickles in. */
export class BodyBuffer {
  readonly #scope: Pick<RequestScope, 'reserve' | 'release'>;
  readonly #maxBytes: number;
  #buffer = Buffer.alloc(0);
  #length = 0;

  /** `maxBytes` caps the spare capacity: the buffer over-allocates as it grows, but not beyond this total size. */
  constructor(scope: Pick<RequestScope, 'reserve' | 'release'>, maxBytes: number) {
    this.#scope = scope;
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#length;
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  append(chunk: Buffer): void {
    const needed = this.#length + chunk.length;
    if (needed > this.#buffer.length) {
      const size = Math.max(needed, Math.min(this.#maxBytes, 2 * this.#buffer.length));
      this.#scope.reserve(size - this.#buffer.length);
      const larger = Buffer.allocUnsafe(size);
      larger.set(this.bytes);
      this.#buffer = larger;
    }
    this.#buffer.set(chunk, this.#length);
    this.#length = needed;
  }

  /** Releases the reservation. Views returned by `bytes` stay valid. */
  clear(): void {
    this.#scope.release(this.#buffer.length);
    this.#buffer = Buffer.alloc(0);
    this.#length = 0;
  }
}
