/**
 * Provides OAUTHBEARER access tokens, either through the client credentials grant (RFC 6749, 4.4) or from a file that another
 * process keeps up to date. A token is cached until it is close to expiry.
 */
import { Buffer } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { requestJson } from './http-json.ts';

export interface TokenSource {
  /** The token endpoint (`https://…/token`), or the `file:` URL of a file that contains the token. */
  readonly url: string;
  readonly clientId: string;
  readonly clientSecret: string;
  readonly scope?: string | undefined;
  readonly ca?: readonly string[] | undefined;
}

const responseTimeoutMs = 10_000;
/** The fraction of its lifetime after which a token is refreshed, like Kafka's `sasl.login.refresh.window.factor`. */
const refreshFactor = 0.8;

/** Returns a function that resolves to a valid token, refreshing it when necessary. */
export function accessTokens(source: TokenSource): () => Promise<string> {
  let token = '';
  let freshUntilMs = 0;
  return async () => {
    if (performance.now() < freshUntilMs) return token;
    const response = source.url.startsWith('file:') ? await readTokenFile(source.url) : await requestToken(source);
    token = response.token;
    freshUntilMs = performance.now() + response.lifetimeMs * refreshFactor;
    return token;
  };
}

interface FreshToken {
  readonly token: string;
  readonly lifetimeMs: number;
}

async function requestToken({ url, clientId, clientSecret, scope, ca }: TokenSource): Promise<FreshToken> {
  const credentials = Buffer.from(`${clientId}:${clientSecret}`).toString('base64');
  const response = await requestJson({
    url,
    method: 'POST',
    headers: { authorization: `Basic ${credentials}`, 'content-type': 'application/x-www-form-urlencoded' },
    body: new URLSearchParams({ grant_type: 'client_credentials', ...(scope === undefined ? {} : { scope }) }).toString(),
    timeoutMs: responseTimeoutMs,
    ca,
  });
  const token: unknown = typeof response === 'object' && response !== null ? Reflect.get(response, 'access_token') : undefined;
  if (typeof token !== 'string' || token === '') throw new Error(`${new URL(url).origin} returned no access token`);
  const seconds: unknown = Reflect.get(response as object, 'expires_in');
  return { token, lifetimeMs: typeof seconds === 'number' ? seconds * 1_000 : 0 };
}

/** Reads the token from a file. It is never cached, because the file can be replaced at any time. */
async function readTokenFile(url: string): Promise<FreshToken> {
  return { token: (await readFile(new URL(url), 'utf8')).trim(), lifetimeMs: 0 };
}
