/** Sends the requests of Azure's Blob service to one container. Each object is a block blob that is written with one request. */
import { getFips } from 'node:crypto';
import type { AccessToken } from '../http/access-token.ts';
import type { BucketApi, ListedPage, ListQuery, Read } from '../http/bucket-store.ts';
import { checksumHeadersOf } from '../http/checksum.ts';
import { CredentialCache } from '../http/credential-cache.ts';
import type { HttpRequest, HttpResponse } from '../http/http-exchange.ts';
import { describeStatus, etagOf, malformed, maxListResponseBytes, objectInfoOf } from '../http/responses.ts';
import {
  defaultMaxResponseBytes,
  encodeKey,
  searchOf,
  ServerBusyError,
  StoreConnection,
  type Send,
} from '../http/store-connection.ts';
import { elementsOf, textOf } from '../http/xml.ts';
import { StoreError, type ObjectBody, type ObjectInfo, type PutOptions, type StoreErrorKind } from '../object-store.ts';
import { defaultStallTimeoutMs, type StoreCall, type StoreCalls } from '../store-calls.ts';
import { azureTokenService, sharedKeyOf } from './azure-authorization.ts';
import type { AzureSettings } from './azure-settings.ts';

interface AzureRequest extends Partial<Pick<HttpRequest, 'headers' | 'body' | 'maxResponseBytes' | 'into'>> {
  readonly method: HttpRequest['method'];
  /** The rest of the URL after the container's name. */
  readonly path: string;
}

const apiVersion = '2023-11-03';

const kindsByErrorCode: ReadonlyMap<string | null, StoreErrorKind> = new Map([
  ['BlobNotFound', 'notFound'],
  ['ConditionNotMet', 'preconditionFailed'],
  // Azure rejects `If-None-Match: *` with status 409 instead of 412.
  ['BlobAlreadyExists', 'preconditionFailed'],
  ['Md5Mismatch', 'unavailable'],
  ['BlobArchived', 'denied'],
  ['BlobImmutableDueToPolicy', 'denied'],
  ['BlobImmutableDueToLegalHold', 'denied'],
]);

const hintsByErrorCode: ReadonlyMap<string | null, string> = new Map([
  ['AuthorizationPermissionMismatch', 'the credentials need the role Storage Blob Data Contributor, or the same permissions'],
  ['BlobArchived', 'the object is archived: rehydrate it, and remove the lifecycle rule that archived it'],
]);

export class AzureApi implements BucketApi {
  readonly #settings: AzureSettings;
  readonly #connection: StoreConnection;
  /** Null if the credentials are an account key or a SAS token. */
  readonly #tokens: CredentialCache<AccessToken> | null;

  constructor(settings: AzureSettings) {
    const { endpoint, credentials, proxy } = settings;
    this.#settings = settings;
    this.#connection = new StoreConnection(endpoint, proxy, defaultStallTimeoutMs);
    const isStatic = credentials.kind === 'accountKey' || credentials.kind === 'sas';
    this.#tokens = isStatic ? null : new CredentialCache(azureTokenService(credentials, proxy));
  }

  get calls(): StoreCalls {
    return this.#connection.calls;
  }

  async put(name: string, body: ObjectBody, { ifMatch, ifAbsent }: PutOptions, call: StoreCall): Promise<string> {
    const headers = {
      'content-type': 'application/octet-stream',
      'x-ms-blob-type': 'BlockBlob',
      ...(getFips() === 0 && (await checksumHeadersOf(body, 'md5', call))),
      ...(ifMatch !== undefined && { 'if-match': ifMatch }),
      ...(ifAbsent === true && { 'if-none-match': '*' }),
    };
    const response = await this.#send({ method: 'PUT', path: `/${encodeKey(name)}`, headers, body }, call);
    return etagOf(response.headers.etag, call);
  }

  async get(name: string, read: Read, call: StoreCall): Promise<{ response: HttpResponse; etag: string }> {
    const response = await this.#send({ method: 'GET', path: `/${encodeKey(name)}`, ...read }, call);
    return { response, etag: etagOf(response.headers.etag, call) };
  }

  async head(name: string, call: StoreCall): Promise<ObjectInfo> {
    const { headers } = await this.#send({ method: 'HEAD', path: `/${encodeKey(name)}` }, call);
    return objectInfoOf(
      { key: name, size: headers['content-length'], etag: headers.etag, modified: headers['last-modified'] },
      call,
    );
  }

  async list({ prefix, startFrom, delimiter, pageSize, pageToken }: ListQuery, call: StoreCall): Promise<ListedPage> {
    const path = searchOf({
      restype: 'container',
      comp: 'list',
      prefix: prefix || null,
      delimiter,
      maxresults: String(pageSize),
      marker: pageToken,
      // A marker replaces `startFrom`. With a delimiter, Azure does not support a `startFrom` of several path segments.
      startFrom: pageToken === null && delimiter === null ? startFrom : null,
    });
    const xml = (await this.#send({ method: 'GET', path, maxResponseBytes: maxListResponseBytes }, call)).body.toString();
    // Another document, such as a proxy's login page, must not pass for an empty container.
    if (!xml.includes('</EnumerationResults>')) throw malformed(call, 'it is not a complete listing');
    const nameOf = (element: string): string => textOf(element, 'Name') ?? '';
    // An account with a hierarchical namespace lists its directories as blobs.
    const blobs = elementsOf(xml, 'Blob').filter((blob) => textOf(blob, 'ResourceType') !== 'directory');
    const objects = blobs.map((blob) => {
      const [size, etag, modified] = ['Content-Length', 'Etag', 'Last-Modified'].map((field) => textOf(blob, field) ?? undefined);
      return objectInfoOf({ key: nameOf(blob), size, etag, modified }, call);
    });
    return { objects, prefixes: elementsOf(xml, 'BlobPrefix').map(nameOf), nextToken: textOf(xml, 'NextMarker') || null };
  }

  async delete(name: string, call: StoreCall): Promise<void> {
    // Azure otherwise refuses to delete a blob that has snapshots, as one does after it was recovered through soft delete.
    const headers = { 'x-ms-delete-snapshots': 'include' };
    await this.#send({ method: 'DELETE', path: `/${encodeKey(name)}`, headers }, call);
  }

  close(): void {
    this.#connection.close();
    this.#tokens?.close();
  }

  #send(request: AzureRequest, call: StoreCall): Promise<HttpResponse> {
    return this.#connection.send(request.method, (send) => this.#attempt(request, send, call), call);
  }

  async #attempt(request: AzureRequest, send: Send, call: StoreCall): Promise<HttpResponse> {
    const { endpoint, bucket, credentials } = this.#settings;
    const { method, path, body, into, maxResponseBytes = defaultMaxResponseBytes } = request;
    const signature = credentials.kind === 'sas' ? `${path.startsWith('?') ? '&' : '?'}${credentials.query}` : '';
    const url = new URL(`${endpoint}/${bucket}${path}${signature}`);
    const token = await this.#tokens?.get();
    const headers: Record<string, string> = {
      ...request.headers,
      'x-ms-version': apiVersion,
      'x-ms-date': new Date().toUTCString(),
    };
    if (token !== undefined) headers['authorization'] = `Bearer ${token.token}`;
    if (credentials.kind === 'accountKey') headers['authorization'] = sharedKeyOf({ method, url, headers, body }, credentials);
    const response = await send({ method, url, headers, body, into, maxResponseBytes });
    if (response.status >= 200 && response.status < 300) return response;
    const error = errorOf(response, 'if-match' in headers, call);
    throw response.status === 401 && token && this.#tokens ? this.#tokens.onRejected(token, error.message) : error;
  }
}

function errorOf(response: HttpResponse, hasIfMatch: boolean, call: StoreCall): StoreError {
  const { status, headers, body } = response;
  const xml = body.toString();
  const code = headers['x-ms-error-code']?.toString() ?? textOf(xml, 'Code');
  const hint = hintsByErrorCode.has(code) ? ` (${hintsByErrorCode.get(code)})` : '';
  const message = `${call.name} failed: ${describeStatus(response, code, explanationIn(xml))}${hint}`;
  if (code === 'ServerBusy') return new ServerBusyError('unavailable', message);
  const kind = kindsByErrorCode.get(code);
  if (kind !== undefined) return new StoreError(kind === 'notFound' && hasIfMatch ? 'preconditionFailed' : kind, message);
  if (status === 401 || status === 403) return new StoreError('denied', message);
  return new StoreError(status === 408 || status === 429 || status >= 500 ? 'unavailable' : 'invalid', message);
}

function explanationIn(xml: string): string | undefined {
  // Every failed authentication has the same message, so only this detail tells an expired token from a wrong key.
  const detail = textOf(xml, 'AuthenticationErrorDetail');
  // The message's later lines have only a request id and the time, and would make every error differ.
  if (detail === null) return textOf(xml, 'Message')?.split('\n')[0];
  // The detail of a wrong signature quotes the signature and the signed text.
  if (/string to sign|MAC signature/i.test(detail))
    return "the signature does not match; check the account's name, and its key or SAS token";
  return /date header too old/i.test(detail)
    ? "the request's date is too old; check this machine's clock"
    : detail.split('\n')[0];
}
