/** Reads an OAuth access token from the response of a token endpoint or a metadata service. */
import { StoreError } from '../object-store.ts';
import { isHeaderText } from '../setting-values.ts';
import type { StoreCall } from '../store-calls.ts';
import type { HttpResponse } from './http-exchange.ts';
import { describeStatus, parseJsonObject } from './responses.ts';

export interface AccessToken {
  readonly token: string;
  readonly expiresMs: number;
}

/** `retriableStatuses` are those that this service uses for temporary failures, besides the usual ones. */
export function accessTokenOf(response: HttpResponse, call: StoreCall, retriableStatuses: readonly number[] = []): AccessToken {
  const { status, body } = response;
  if (status !== 200) {
    const kind = status >= 500 || [408, 429, ...retriableStatuses].includes(status) ? 'unavailable' : 'denied';
    throw new StoreError(kind, `${call.name} failed: ${describeStatus(response)}`);
  }
  const { access_token: token, expires_in: seconds, expires_on: endSeconds = Infinity } = parseJsonObject(body.toString());
  // Azure's metadata service sends the numbers as strings, and may return a cached token, so its end takes precedence.
  const expiresMs = Math.min(Date.now() + Number(seconds) * 1_000, Number(endSeconds) * 1_000);
  if (typeof token === 'string' && isHeaderText(token) && Number.isFinite(expiresMs)) return { token, expiresMs };
  throw new StoreError('unavailable', `${call.name} failed: the response has no access token or lifetime`);
}
