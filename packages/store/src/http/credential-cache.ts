/**
 * Caches temporary credentials, and renews them in the background before they expire. An outage of the credential service
 * therefore affects no request until the cached credentials have expired.
 */
import { readFile } from 'node:fs/promises';
import { errorMessageOf } from '@jackdaw/base';
import { routeNoteOf, type HttpProxy } from '@jackdaw/proxy';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { StoreError } from '../object-store.ts';
import { StoreCalls, type StoreCall } from '../store-calls.ts';
import { exchange, type HttpRequest, type HttpResponse } from './http-exchange.ts';
import { defaultMaxResponseBytes, RejectedCredentialsError } from './store-connection.ts';

export interface CredentialService<Credentials> {
  /** Names the service in errors. */
  readonly url: string;
  /** `noProxy` for a metadata service, which identifies the caller by its connection. */
  readonly proxy: HttpProxy | undefined;
  readonly request: (call: CredentialCall) => Promise<Credentials>;
}

export interface CredentialCall extends StoreCall {
  readonly send: (request: Pick<HttpRequest, 'method' | 'url' | 'headers' | 'body'>) => Promise<HttpResponse>;
}

const renewBeforeExpiryMs = 5 * 60_000;
/** Credentials that expire sooner than this are not used, because they might expire on the way to the server. */
const minValidityMs = 10_000;
/** The shortest interval between background renewals, in case the service fails or returns the same credentials. */
const renewBackoffMs = 10_000;
const stallTimeoutMs = 10_000;

export class CredentialCache<Credentials extends { readonly expiresMs: number }> {
  readonly #service: CredentialService<Credentials>;
  readonly #wallMs: () => number;
  readonly #calls: StoreCalls;
  #cached: Credentials | null = null;
  #renewal: Promise<Credentials> | null = null;
  #lastRenewalMs = Number.NEGATIVE_INFINITY;

  constructor(service: CredentialService<Credentials>, wallMs: () => number = Date.now) {
    this.#service = service;
    this.#wallMs = wallMs;
    this.#calls = new StoreCalls(stallTimeoutMs, routeNoteOf(new URL(service.url), service.proxy));
  }

  /** Rejects with a `denied` or `unavailable` StoreError. */
  async get(): Promise<Credentials> {
    const nowMs = this.#wallMs();
    const cached = this.#cached;
    if (cached === null || cached.expiresMs - nowMs < minValidityMs) return await this.#renew();
    if (cached.expiresMs - nowMs < renewBeforeExpiryMs && nowMs - this.#lastRenewalMs >= renewBackoffMs) {
      // Renew in the background, and ignore a failure while the cached credentials are valid. If renewal keeps failing, the first
      // call after they expire reports the error.
      this.#renew().catch(() => undefined);
    }
    return cached;
  }

  /** Discards credentials that the server has rejected, and returns the error that makes the connection retry with new ones. */
  onRejected(credentials: object, message: string): RejectedCredentialsError {
    if (this.#cached === credentials) this.#cached = null;
    return new RejectedCredentialsError('denied', message);
  }

  close(): void {
    this.#calls.close();
  }

  #renew(): Promise<Credentials> {
    this.#lastRenewalMs = this.#wallMs();
    const { url, proxy, request } = this.#service;
    this.#renewal ??= this.#calls
      .run(`the request for credentials to ${new URL(url).origin}`, {}, async (call) => {
        const send: CredentialCall['send'] = (parts) =>
          exchange({ ...parts, agent: false, proxy, maxResponseBytes: defaultMaxResponseBytes }, call);
        this.#cached = await request({ ...call, send });
        return this.#cached;
      })
      .finally(() => (this.#renewal = null));
    return this.#renewal;
  }
}

/** Reads a token or a key. Call this for every renewal, because Kubernetes rotates such files. */
export async function readSecretFile(path: string): Promise<string> {
  try {
    return legacyHookDecode(await readFile(path)).trim();
  } catch (cause) {
    throw new StoreError('denied', `cannot read the token or key for the store: ${errorMessageOf(cause)}`, { cause });
  }
}

export function postForm(url: string, form: Readonly<Record<string, string>>, call: CredentialCall): Promise<HttpResponse> {
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  return call.send({ method: 'POST', url: new URL(url), headers, body: Buffer.from(new URLSearchParams(form).toString()) });
}
