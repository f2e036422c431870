/** Requests OAUTHBEARER access tokens from a token endpoint (RFC 6749), and caches each until it is close to expiry. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { Backoff } from '@jackdaw/base';
import type { HttpProxy } from '@jackdaw/proxy';
import { HttpError, requestJson } from './http-json.ts';

/** The grant and the client's credentials. Undefined form fields are left out. */
export interface TokenRequest {
  readonly form: Readonly<Record<string, string | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface TokenSource {
  readonly url: string;
  /** Called for each attempt, because a provider may accept an assertion only once. */
  readonly newRequest: () => TokenRequest;
  readonly tls: ConnectionOptions;
  readonly proxy?: HttpProxy | undefined;
  readonly timeoutMs: number;
  readonly retryBackoffMs: number;
  /** How long an overloaded or failing provider is retried. */
  readonly maxRetryMs: number;
  /** The fraction of its lifetime after which a token is refreshed. */
  readonly refreshFactor: number;
}

/** Returns a function that resolves to a valid token, and renews a rejected one. Concurrent calls share one request. */
export function accessTokens(source: TokenSource): (rejected?: string) => Promise<string> {
  let current = Promise.resolve('');
  /** Null during a refresh. */
  let cached: string | null = null;
  let freshUntilMs = 0;
  const refresh = async (): Promise<string> => {
    freshUntilMs = Infinity;
    cached = null;
    try {
      const { token, lifetimeMs } = await requestWithRetries(source);
      freshUntilMs = performance.now() + lifetimeMs * source.refreshFactor;
      cached = token;
      return token;
    } catch (error) {
      freshUntilMs = 0;
      throw error;
    }
  };
  return (rejected) => {
    if (performance.now() >= freshUntilMs || rejected === cached) current = refresh();
    return current;
  };
}

interface FreshToken {
  readonly token: string;
  readonly lifetimeMs: number;
}

async function requestWithRetries(source: TokenSource): Promise<FreshToken> {
  const deadlineMs = performance.now() + source.maxRetryMs;
  const backoff = new Backoff(Math.max(1, source.retryBackoffMs), source.maxRetryMs);
  for (;;) {
    try {
      return await requestToken(source);
    } catch (error) {
      const delayMs = backoff.nextMs();
      const isRetriable = error instanceof HttpError && (error.status >= 500 || error.status === 429);
      if (!isRetriable || performance.now() + delayMs >= deadlineMs) throw error;
      await sleep(delayMs);
    }
  }
}

async function requestToken({ url, newRequest, tls, proxy, timeoutMs }: TokenSource): Promise<FreshToken> {
  const { form, headers } = newRequest();
  const body = new URLSearchParams();
  for (const [name, value] of Object.entries(form)) if (value !== undefined) body.set(name, value);
  const response = await requestJson({
    url,
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/x-www-form-urlencoded' },
    body: body.toString(),
    timeoutMs,
    tls,
    proxy,
  });
  const fields = new Map<string, unknown>(typeof response === 'object' && response !== null ? Object.entries(response) : []);
  // Google responds to the JWT bearer grant with an ID token, which Kafka accepts too.
  const token = fields.get('access_token') ?? fields.get('id_token');
  if (typeof token !== 'string' || token === '') throw new HttpError(`${new URL(url).origin} returned no access token`, 200);
  const seconds = Number(fields.get('expires_in'));
  return { token, lifetimeMs: Number.isFinite(seconds) ? seconds * 1_000 : 0 };
}
