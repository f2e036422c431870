/**
 * Sends the requests of Google Cloud Storage's JSON API to one bucket.
 *
 * Google's writes are conditional on an object's generation, a number that changes with every write. It serves as the ETag here.
 */
import { getFips, randomUUID } from 'node:crypto';
import { reasonIn } from '@jackdaw/proxy';
import type { AccessToken } from '../http/access-token.ts';
import type { BucketApi, ListedPage, ListQuery, Read } from '../http/bucket-store.ts';
import { checksumHeadersOf } from '../http/checksum.ts';
import { CredentialCache } from '../http/credential-cache.ts';
import type { HttpRequest, HttpResponse } from '../http/http-exchange.ts';
import {
  asJsonObject,
  describeStatus,
  etagOf,
  malformed,
  maxListResponseBytes,
  objectInfoOf,
  parseJsonObject,
} from '../http/responses.ts';
import { defaultMaxResponseBytes, searchOf, StoreConnection, ThrottledError, type Send } from '../http/store-connection.ts';
import { sizeOf, slicesOf } from '../object-body.ts';
import { StoreError, type ObjectBody, type ObjectInfo, type PutOptions } from '../object-store.ts';
import { defaultStallTimeoutMs, type StoreCall, type StoreCalls } from '../store-calls.ts';
import type { GcsSettings } from './gcs-settings.ts';
import { googleTokenService } from './google-tokens.ts';

interface GcsRequest extends Partial<Pick<HttpRequest, 'headers' | 'body' | 'maxResponseBytes' | 'into'>> {
  readonly method: HttpRequest['method'];
  /** The rest of the URL after the endpoint. */
  readonly path: string;
}

/** Status 404 without Google's message for a missing object. The bucket may be missing, or the endpoint may be wrong. */
class UnexplainedNotFoundError extends StoreError {}

const listedFields = 'kind,nextPageToken,prefixes,items(name,size,generation,updated)';

export class GcsApi implements BucketApi {
  readonly #endpoint: string;
  /** The path of the bucket's objects. */
  readonly #objects: string;
  readonly #connection: StoreConnection;
  /** Null if requests are anonymous. */
  readonly #tokens: CredentialCache<AccessToken> | null;

  constructor({ endpoint, bucket, credentials, proxy }: GcsSettings) {
    this.#endpoint = endpoint;
    this.#objects = `/storage/v1/b/${bucket}/o`;
    this.#connection = new StoreConnection(endpoint, proxy, defaultStallTimeoutMs);
    this.#tokens = credentials.kind === 'anonymous' ? null : new CredentialCache(googleTokenService(credentials, proxy));
  }

  get calls(): StoreCalls {
    return this.#connection.calls;
  }

  async put(name: string, content: ObjectBody, options: PutOptions, call: StoreCall): Promise<string> {
    const search = searchOf({ uploadType: 'multipart', name, ifGenerationMatch: generationOf(options, call) });
    const path = `/upload${this.#objects}${search}`;
    const md5Hash = getFips() === 0 ? (await checksumHeadersOf(content, 'md5', call))['content-md5'] : undefined;
    const response = await this.#send({ method: 'POST', path, ...multipartOf({ name, md5Hash }, content, call) }, call);
    return infoOf(parseJsonObject(response.body.toString()), call).etag;
  }

  async get(name: string, read: Read, call: StoreCall): Promise<{ response: HttpResponse; etag: string }> {
    const response = await this.#sendToObject(name, { method: 'GET', path: '?alt=media', ...read }, call);
    return { response, etag: etagOf(response.headers['x-goog-generation']?.toString(), call) };
  }

  async head(name: string, call: StoreCall): Promise<ObjectInfo> {
    const { body } = await this.#sendToObject(name, { method: 'GET', path: '' }, call);
    return infoOf(parseJsonObject(body.toString()), call);
  }

  async list({ prefix, startFrom, delimiter, pageSize, pageToken }: ListQuery, call: StoreCall): Promise<ListedPage> {
    const query = { prefix, startOffset: startFrom, delimiter, maxResults: String(pageSize), pageToken, fields: listedFields };
    const request = { method: 'GET', path: this.#objects + searchOf(query), maxResponseBytes: maxListResponseBytes } as const;
    const { kind, items, prefixes, nextPageToken } = parseJsonObject((await this.#send(request, call)).body.toString());
    // Another document, such as a proxy's login page, must not pass for an empty bucket.
    if (kind !== 'storage#objects') throw malformed(call, 'it is not a complete listing');
    return {
      objects: Array.isArray(items) ? items.map((item) => infoOf(item, call)) : [],
      prefixes: Array.isArray(prefixes) ? prefixes.map(String) : [],
      nextToken: typeof nextPageToken === 'string' && nextPageToken !== '' ? nextPageToken : null,
    };
  }

  async delete(name: string, call: StoreCall): Promise<void> {
    await this.#sendToObject(name, { method: 'DELETE', path: '' }, call);
  }

  close(): void {
    this.#connection.close();
    this.#tokens?.close();
  }

  /** `request.path` is the rest of the URL after the object's name. A listing decides whether an unexplained 404 is true. */
  async #sendToObject(name: string, request: GcsRequest, call: StoreCall): Promise<HttpResponse> {
    try {
      return await this.#send({ ...request, path: `${this.#objects}/${encodeURIComponent(name)}${request.path}` }, call);
    } catch (error) {
      if (!(error instanceof UnexplainedNotFoundError)) throw error;
      const { objects } = await this.list({ prefix: name, startFrom: null, delimiter: null, pageSize: 1, pageToken: null }, call);
      throw new StoreError(objects[0]?.key === name ? 'unavailable' : 'notFound', error.message);
    }
  }

  #send(request: GcsRequest, call: StoreCall): Promise<HttpResponse> {
    return this.#connection.send(request.method, (send) => this.#attempt(request, send, call), call);
  }

  async #attempt(request: GcsRequest, send: Send, call: StoreCall): Promise<HttpResponse> {
    const { method, path, body, into, maxResponseBytes = defaultMaxResponseBytes } = request;
    const token = await this.#tokens?.get();
    const headers = { ...request.headers, ...(token !== undefined && { authorization: `Bearer ${token.token}` }) };
    const response = await send({ method, url: new URL(this.#endpoint + path), headers, body, into, maxResponseBytes });
    if (response.status >= 200 && response.status < 300) return response;
    const error = errorOf(response, call);
    throw response.status === 401 && token && this.#tokens ? this.#tokens.onRejected(token, error.message) : error;
  }
}

/** Returns the generation that a write requires. To Google, 0 means that the object must not exist. */
function generationOf({ ifMatch, ifAbsent }: PutOptions, call: StoreCall): string | null {
  if (ifMatch === undefined) return ifAbsent === true ? '0' : null;
  const generation = /^"([1-9]\d*)"$/.exec(ifMatch)?.[1];
  if (generation === undefined)
    throw new StoreError('preconditionFailed', `${call.name} failed: no object has the ETag ${ifMatch}`);
  return generation;
}

/** Puts the object's metadata, with the checksum for the server to verify, into one request with the content. */
function multipartOf(metadata: object, content: ObjectBody, call: StoreCall): Pick<HttpRequest, 'headers' | 'body'> {
  const boundary = randomUUID();
  const partOf = (type: string): string => `--${boundary}\r\nContent-Type: ${type}\r\n\r\n`;
  const head = Buffer.from(
    `${partOf('application/json; charset=UTF-8')}${JSON.stringify(metadata)}\r\n${partOf('application/octet-stream')}`,
  );
  const tail = Buffer.from(`\r\n--${boundary}--\r\n`);
  async function* chunks(): AsyncGenerator<Buffer> {
    yield head;
    yield* slicesOf(call.name, content);
    yield tail;
  }
  const sizeBytes = head.length + sizeOf(content) + tail.length;
  return { headers: { 'content-type': `multipart/related; boundary=${boundary}` }, body: { sizeBytes, chunks } };
}

function infoOf(resource: unknown, call: StoreCall): ObjectInfo {
  const fields = asJsonObject(resource);
  const field = (name: string): string | undefined => (typeof fields[name] === 'string' ? fields[name] : undefined);
  return objectInfoOf(
    { key: field('name') ?? '', size: field('size'), etag: field('generation'), modified: field('updated') },
    call,
  );
}

function errorOf(response: HttpResponse, call: StoreCall): StoreError {
  const { status, body } = response;
  const text = body.toString().trim();
  const error = asJsonObject(parseJsonObject(text)['error']);
  const { reason } = asJsonObject(asJsonObject(error['errors'])[0]);
  const detail = reasonIn(text);
  const message = `${call.name} failed: ${describeStatus(response)}`;
  if (status === 429 || reason === 'rateLimitExceeded') return new ThrottledError('unavailable', message);
  if (status === 401 || status === 403 || reason === 'orgPolicyConstraintFailed') return new StoreError('denied', message);
  if (status === 412) return new StoreError('preconditionFailed', message);
  if (status === 404) {
    return detail.startsWith('No such object')
      ? new StoreError('notFound', message)
      : new UnexplainedNotFoundError('invalid', message);
  }
  // 409 is a race between writes. An upload that fails its checksum gets status 400, although a retry may succeed.
  const isRetriable = status === 408 || status === 409 || status >= 500 || detail.includes("doesn't match calculated");
  return new StoreError(isRetriable ? 'unavailable' : 'invalid', message);
}
