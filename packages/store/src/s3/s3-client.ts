/**
 * Addresses, signs and sends requests to one bucket, and converts error responses to StoreErrors.
 *
 * The signature covers a payload only through its checksum header (checksum.ts).
 */
import aws4 from 'aws4';
import type { HttpRequest, HttpResponse } from '../http/http-exchange.ts';
import {
  defaultMaxResponseBytes,
  encodeKey,
  searchOf,
  StoreConnection,
  ThrottledError,
  type Send,
} from '../http/store-connection.ts';
import { describeErrorDocument, textOf } from '../http/xml.ts';
import { StoreError, type ObjectBody, type StoreErrorKind } from '../object-store.ts';
import { defaultStallTimeoutMs, type StoreCall, type StoreCalls } from '../store-calls.ts';
import type { S3Settings } from '../store-settings.ts';
import { CredentialProvider } from './credential-provider.ts';
import type { Credentials } from './credential-source.ts';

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

/** Error codes that mean that the credentials are no longer valid. Some come with status 400. */
const credentialErrors: ReadonlySet<string | null> = new Set([
  'ExpiredToken',
  'InvalidToken',
  'InvalidAccessKeyId',
  'TokenRefreshRequired',
]);
/** Error codes that come with status 400 although a retry may succeed. */
const retriableErrors: ReadonlySet<string | null> = new Set(['RequestTimeout', 'IncompleteBody', 'BadDigest']);

export class S3Client {
  readonly #region: string;
  /** The URL of the bucket, without a trailing slash. */
  readonly #bucketUrl: string;
  readonly #connection: StoreConnection;
  readonly #credentials: CredentialProvider;

  constructor(settings: S3Settings, stallTimeoutMs = defaultStallTimeoutMs) {
    this.#region = settings.region;
    this.#bucketUrl = bucketUrlOf(settings);
    this.#connection = new StoreConnection(this.#bucketUrl, settings.proxy, stallTimeoutMs);
    this.#credentials = new CredentialProvider(settings.credentials, Date.now, settings.proxy);
  }

  get calls(): StoreCalls {
    return this.#connection.calls;
  }

  /** Resolves with a successful response, and rejects with a StoreError for any other. */
  send(request: S3Request, call: StoreCall): Promise<HttpResponse> {
    return this.#connection.send(request.method, (send) => this.#attempt(request, send, call), call);
  }

  close(): void {
    this.#connection.close();
    this.#credentials.close();
  }

  async #attempt(request: S3Request, send: Send, call: StoreCall): Promise<HttpResponse> {
    const { method, key, query = {}, body, maxResponseBytes = defaultMaxResponseBytes } = request;
    const url = new URL(`${this.#bucketUrl}/${encodeKey(key)}${searchOf(query)}`);
    const credentials = await this.#credentials.get();
    const headers = this.#sign(request, url, credentials);
    const response = await send({ method, url, headers, body, maxResponseBytes, into: request.into });
    if (response.status >= 200 && response.status < 300) return response;
    const code = textOf(response.body.toString(), 'Code');
    const hint = this.#hintFor(request, response, code);
    const message = `${call.name} failed: ${describeErrorDocument(response)}${hint && ` (${hint})`}`;
    const { cache } = this.#credentials;
    if (cache !== null && (response.status === 401 || credentialErrors.has(code))) throw cache.onRejected(credentials, message);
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
