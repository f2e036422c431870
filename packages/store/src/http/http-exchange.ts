/**
 * Sends one HTTP request and reads the whole response into a buffer of limited size.
 *
 * Every exchange ends with its response fully read or its socket destroyed, because an unread response would occupy one of the
 * agent's sockets forever.
 */
import type { Agent, ClientRequest, IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { errorMessageOf } from '@jackdaw/base';
import { openRequest, proxyFor, routeNoteOf, secretsOf, type HttpProxy } from '@jackdaw/proxy';
import { sizeOf, slicesOf } from '../object-body.ts';
import { StoreError, type ObjectBody } from '../object-store.ts';
import type { StoreCall } from '../store-calls.ts';

export interface HttpRequest {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: ObjectBody | undefined;
  /** False opens a connection for this request alone. */
  readonly agent: Agent | false;
  readonly proxy: HttpProxy | undefined;
  /** A successful response with a larger body is rejected as `invalid`. */
  readonly maxResponseBytes: number;
  /** Receives the response body if its declared size fits. */
  readonly into?: Buffer | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The body of an error response may be truncated. */
  readonly body: Buffer;
  /** The request's credentials, which an error response may quote. Empty for a success. */
  readonly secrets: readonly string[];
}

/** A pooled connection broke before any response arrived. Most likely the server had closed it while it was idle. */
export class StaleConnectionError extends StoreError {}

const maxErrorBodyBytes = 16 * 1024;
/**
 * The largest request body that is sent without waiting for `100 Continue`. A server that rejects an upload closes the
 * connection, and while a large body is being sent, the resulting write error would hide the server's response.
 */
const maxEagerBodyBytes = 256 * 1024;
/** How long to wait for `100 Continue` before sending the body anyway, because some proxies never send it. */
const continueTimeoutMs = 1_000;
/**
 * How many bytes of a response are read before yielding to the event loop. Otherwise libuv reads up to 2 MiB from a socket at
 * once, and a few downloads would delay every other request.
 */
const maxBytesPerTurn = 128 * 1024;

/**
 * Sends the request and reads the whole response. Rejects with a StoreError, or with the error that the request body's source
 * threw.
 */
export async function exchange(request: HttpRequest, call: StoreCall): Promise<HttpResponse> {
  call.signal.throwIfAborted();
  const outgoing = begin(request, call);
  const responded = new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.on('response', resolve);
    outgoing.on('error', (error) => reject(connectionError(error, outgoing.reusedSocket, request, call)));
  });
  try {
    const incoming = await Promise.race([responded, sendBody(outgoing, request.body, call).then(() => responded)]);
    const status = incoming.statusCode ?? 0;
    if (status === 407 || isProxyChallenge(incoming, request)) {
      const note = routeNoteOf(request.url, request.proxy);
      throw new StoreError('unavailable', `${call.name} failed: the proxy requires a valid user name and password${note}`);
    }
    // MinIO resets a connection on which it has rejected a PUT, so the socket must not return to the pool.
    const isRejectedUpload = request.body !== undefined && status >= 300;
    if (isRejectedUpload) outgoing.shouldKeepAlive = false;
    const body = await readBody(incoming, request, call);
    if (isRejectedUpload || !outgoing.writableEnded) outgoing.destroy();
    return { status, headers: incoming.headers, body, secrets: status < 300 ? [] : credentialsIn(request) };
  } catch (error) {
    outgoing.destroy();
    throw error;
  }
}

function credentialsIn({ url, headers, body }: HttpRequest): string[] {
  const isForm = headers['content-type'] === 'application/x-www-form-urlencoded' && Buffer.isBuffer(body);
  return secretsOf({ url, headers, form: isForm ? body.toString() : '' });
}

function begin({ method, url, headers, body, agent, proxy }: HttpRequest, call: StoreCall): ClientRequest {
  const sizeBytes = body === undefined ? null : sizeOf(body);
  const framing = {
    ...(sizeBytes !== null && { 'content-length': String(sizeBytes) }),
    ...(sizeBytes !== null && sizeBytes > maxEagerBodyBytes && { expect: '100-continue' }),
  };
  try {
    return openRequest(url, { method, agent, proxy, signal: call.signal, headers: { ...headers, ...framing } });
  } catch (cause) {
    throw new StoreError('invalid', `${call.name} failed: ${errorMessageOf(cause)}`, { cause });
  }
}

/** Writes one slice at a time. Stops early if the request ends, whose outcome the caller learns from the request's events. */
async function sendBody(outgoing: ClientRequest, body: ObjectBody | undefined, call: StoreCall): Promise<void> {
  if (body === undefined) return void outgoing.end();
  let isOver = false;
  let resume: (() => void) | null = null;
  const stop = (): void => {
    isOver = true;
    resume?.();
  };
  outgoing.once('response', stop).once('close', stop);
  if (sizeOf(body) > maxEagerBodyBytes) {
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      resume = resolve;
      timer = setTimeout(resolve, continueTimeoutMs);
      outgoing.once('continue', resolve);
    });
    clearTimeout(timer);
    if (isOver) return;
  }
  let remainingBytes = sizeOf(body);
  for await (const slice of slicesOf(call.name, body)) {
    if (isOver) return;
    remainingBytes -= slice.length;
    // Ending the request with its last slice keeps the connection reusable even if the response is very fast.
    if (remainingBytes === 0) return void outgoing.end(slice);
    await new Promise<void>((resolve) => {
      resume = resolve;
      outgoing.write(slice, (error) => (error ? stop() : resolve()));
    });
    if (isOver || outgoing.destroyed) return;
    call.onProgress();
  }
  outgoing.end();
}

async function readBody(incoming: IncomingMessage, request: HttpRequest, call: StoreCall): Promise<Buffer> {
  const isError = (incoming.statusCode ?? 0) >= 300;
  const limitBytes = isError ? maxErrorBodyBytes : request.maxResponseBytes;
  const tooLarge = (size: string): StoreError =>
    new StoreError('invalid', `${call.name} failed: the response has ${size} bytes, and the limit is ${limitBytes}`);
  const declaredBytes = isError || request.method === 'HEAD' ? Number.NaN : Number(incoming.headers['content-length']);
  if (declaredBytes > limitBytes) throw tooLarge(String(declaredBytes));
  // Copying into one buffer as the chunks arrive halves the peak memory of a large read.
  const given = request.into !== undefined && declaredBytes <= request.into.length ? request.into : null;
  const whole = Number.isNaN(declaredBytes) ? null : (given ?? Buffer.allocUnsafeSlow(declaredBytes));
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  let pausedAtBytes = 0;
  await new Promise<void>((resolve, reject) => {
    incoming.on('data', (chunk: Buffer) => {
      call.onProgress();
      if (whole === null) chunks.push(chunk);
      else chunk.copy(whole, sizeBytes);
      sizeBytes += chunk.length;
      if (sizeBytes - pausedAtBytes >= maxBytesPerTurn) {
        pausedAtBytes = sizeBytes;
        incoming.pause();
        setImmediate(() => incoming.resume());
      }
      if (sizeBytes <= limitBytes) return;
      if (isError) resolve();
      else reject(tooLarge(`at least ${sizeBytes}`));
      incoming.destroy();
    });
    incoming.on('end', resolve);
    incoming.on('error', (cause) => {
      // Tolerate an incomplete body in an error response, because its status code is enough.
      if (isError) resolve();
      else
        reject(new StoreError('unavailable', `${call.name} failed: the response broke off after ${sizeBytes} bytes`, { cause }));
    });
  });
  return whole?.subarray(0, sizeBytes) ?? Buffer.concat(chunks);
}

/** tinyproxy rejects a wrong password with status 401 instead of 407. No object store asks for Basic authentication. */
function isProxyChallenge({ statusCode, headers }: IncomingMessage, { url, proxy }: HttpRequest): boolean {
  const isBasic = statusCode === 401 && /^basic\b/i.test(headers['www-authenticate'] ?? '');
  return isBasic && url.protocol === 'http:' && proxyFor(url, proxy) !== null;
}

function connectionError(cause: NodeJS.ErrnoException, isReused: boolean, request: HttpRequest, call: StoreCall): StoreError {
  // If a host has several addresses, Node reports an AggregateError that has a code but no message.
  const message = `${call.name} failed: ${cause.message.trim() || cause.code}${routeNoteOf(request.url, request.proxy)}`;
  const isStale = isReused && (cause.code === 'ECONNRESET' || cause.code === 'EPIPE');
  return isStale
    ? new StaleConnectionError('unavailable', message, { cause })
    : new StoreError('unavailable', message, { cause });
}
