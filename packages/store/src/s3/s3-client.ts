/**
 * Addresses, signs and sends requests to one bucket, and converts error responses to StoreErrors.
 *
 * The signature covers a payload only through its checksum header (checksum.ts).
 */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import aws4 from 'aws4';
import { StoreError, type ObjectBody, type StoreErrorKind } from '../object-store.ts';
import type { StoreCall } from '../store-calls.ts';
import type { S3Settings } from '../store-settings.ts';
import { CredentialProvider } from './credential-provider.ts';
import type { Credentials } from './credential-source.ts';
import { exchange, StaleConnectionError, type HttpRequest, type HttpResponse } from './http-exchange.ts';
import { describeErrorDocument, textOf } from './xml.ts';

export interface S3Request {
  readonly method: HttpRequest['method'];
  /** The key in the bucket, including the store's prefix. Empty for a request to the bucket itself. */
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: ObjectBody;
  readonly maxResponseBytes?: number;
  readonly into?: Buffer | undefined;
}

/** The limit on concurrent connections to the S3 server. Further requests wait for a free connection. */
const maxConnections = 64;
/** How long an idle connection is kept open. Amazon S3 closes idle connections after a little longer than this. */
const idleConnectionMs = 5_000;
const defaultMaxResponseBytes = 64 * 1024;

/** Error codes that mean that the credentials are no longer valid. Some come with status 400. */
const credentialErrors: ReadonlySet<string | null> = new Set([
  'ExpiredToken',
  'InvalidToken',
  'InvalidAccessKeyId',
  'TokenRefreshRequired',
]);
/** Error codes that come with status 400 although a retry may succeed. */
const retriableErrors: ReadonlySet<string | null> = new Set(['RequestTimeout', 'IncompleteBody', 'BadDigest']);

/**
 * The delay before a throttled request is retried. Cloudflare R2 accepts one write per second to a key, and rejects others with
 * status 429.
 */
const throttleBackoffMs = 1_100;
const maxThrottledAttempts = 4;

/** The server has rejected the request without executing it, so even a conditional write can be sent again. */
class ThrottledError extends StoreError {}

export class S3Client {
  readonly #region: string;
  /** The URL of the bucket, without a trailing slash. */
  readonly #bucketUrl: string;
  readonly #agent: HttpAgent;
  readonly #credentials: CredentialProvider;

  constructor(settings: S3Settings) {
    this.#region = settings.region;
    this.#bucketUrl = bucketUrlOf(settings);
    const Agent = this.#bucketUrl.startsWith('https:') ? HttpsAgent : HttpAgent;
    this.#agent = new Agent({ keepAlive: true, maxSockets: maxConnections, timeout: idleConnectionMs });
    this.#credentials = new CredentialProvider(settings.credentials);
  }

  /** Resolves with a successful response, and rejects with a StoreError for any other. */
  async send(request: S3Request, call: StoreCall): Promise<HttpResponse> {
    const isWrite = request.method === 'PUT' || request.method === 'DELETE';
    let staleError: StaleConnectionError | null = null;
    for (let throttled = 0; ;) {
      try {
        return await this.#attempt(request, staleError === null ? this.#agent : false, call);
      } catch (error) {
        if (error instanceof StaleConnectionError && staleError === null) staleError = error;
        else if (error instanceof ThrottledError && isWrite && ++throttled < maxThrottledAttempts) {
          await sleep(throttleBackoffMs, undefined, { signal: call.signal });
        } else {
          // If a retry after a stale connection fails its precondition, report the connection error instead. The server may have
          // executed the first attempt after all, which would itself make the condition fail.
          throw isPreconditionFailure(error) ? (staleError ?? error) : error;
        }
      }
    }
  }

  close(): void {
    this.#credentials.close();
    this.#agent.destroy();
  }

  async #attempt(request: S3Request, agent: HttpAgent | false, call: StoreCall): Promise<HttpResponse> {
    const { method, key, query = {}, body, maxResponseBytes = defaultMaxResponseBytes } = request;
    const search = Object.entries(query).map(([name, value]) => `${name}=${encodeComponent(value)}`);
    const url = new URL(`${this.#bucketUrl}/${encodeKey(key)}${search.length === 0 ? '' : '?'}${search.join('&')}`);
    const credentials = await this.#credentials.get();
    const headers = this.#sign(request, url, credentials);
    const response = await exchange({ method, url, headers, body, agent, maxResponseBytes, into: request.into }, call);
    if (response.status >= 200 && response.status < 300) return response;
    const code = textOf(response.body.toString(), 'Code');
    if (credentialErrors.has(code)) this.#credentials.invalidate(credentials);
    const hint = this.#hintFor(request, response, code);
    const message = `${call.name} failed: ${describeErrorDocument(response.status, response.body)}${hint && ` (${hint})`}`;
    if (response.status === 429) throw new ThrottledError('unavailable', message);
    throw new StoreError(errorKindOf(request, response.status, code), message);
  }

  /** Explains the errors whose cause the server's message does not show. Empty for all others. */
  #hintFor({ headers = {} }: S3Request, response: HttpResponse, code: string | null): string {
    const region = response.headers['x-amz-bucket-region'];
    if (typeof region === 'string' && region !== this.#region) return `the bucket is in region ${region}, not ${this.#region}`;
    if (code === 'InvalidObjectState')
      return 'the object is archived: restore it, and remove the lifecycle rule that archived it';
    const isConditional = 'if-match' in headers || 'if-none-match' in headers;
    return response.status === 501 && isConditional ? "Jackdaw needs a store that supports S3's conditional writes" : '';
  }

  #sign({ method, headers }: S3Request, url: URL, credentials: Credentials): Record<string, string> {
    const { accessKeyId, secretAccessKey, sessionToken } = credentials;
    const signed = aws4.sign(
      {
        service: 's3',
        region: this.#region,
        method,
        host: url.host,
        path: url.pathname + url.search,
        headers: { ...headers, 'X-Amz-Content-Sha256': 'UNSIGNED-PAYLOAD' },
      },
      { accessKeyId, secretAccessKey, ...(sessionToken !== null && { sessionToken }) },
    );
    return signed.headers as Record<string, string>;
  }
}

export function bucketUrlOf({ bucket, endpoint, isPathStyle }: S3Settings): string {
  return isPathStyle ? `${endpoint}/${bucket}` : endpoint.replace('://', `://${bucket}.`);
}

export function isPreconditionFailure(error: unknown): boolean {
  return error instanceof StoreError && error.kind === 'preconditionFailed';
}

export function encodeKey(key: string): string {
  return key.split('/').map(encodeComponent).join('/');
}

/** Signature version 4 escapes five more characters than `encodeURIComponent`. */
function encodeComponent(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);
}

function errorKindOf(request: S3Request, status: number, code: string | null): StoreErrorKind {
  if (status === 412) return 'preconditionFailed';
  if (status === 401 || status === 403 || credentialErrors.has(code)) return 'denied';
  if (status === 404) {
    // Only the error code `NoSuchKey` means that the object is missing; a 404 can also come from a missing bucket or a proxy. A
    // response to HEAD has no error code, so its 404 is taken at face value.
    if (code !== 'NoSuchKey' && request.method !== 'HEAD') return 'invalid';
    return request.headers?.['if-match'] === undefined ? 'notFound' : 'preconditionFailed';
  }
  // 409 is a race between conditional writes, and 307 is sent while the DNS name of a new bucket propagates.
  const isRetriable = [307, 408, 409, 429].includes(status) || (status >= 500 && status !== 501) || retriableErrors.has(code);
  return isRetriable ? 'unavailable' : 'invalid';
}
