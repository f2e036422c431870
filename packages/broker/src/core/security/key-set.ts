/**
 * An identity provider's public keys (JWKS). They are fetched at startup, periodically, and when a token matches none of them,
 * because providers rotate their keys. If the provider is unreachable, the previous keys stay in use.
 */
import type { Clock } from '@jackdaw/base';
import { requestJson } from '@jackdaw/client/security';
import type { JWK } from 'jose';

export interface KeySetOptions {
  readonly url: string;
  readonly refreshMs: number;
  readonly ca: readonly string[] | undefined;
  readonly clock: Clock;
  readonly onFailure: (error: unknown) => void;
}

/** Tokens that match no key trigger at most one request to the provider in this interval. */
const unknownKeyRefreshMs = 10_000;
const responseTimeoutMs = 10_000;
/** Only asymmetric keys are accepted, because a published symmetric key would let anyone forge tokens. */
const keyTypes = ['RSA', 'EC', 'OKP'];

export class KeySet {
  readonly #options: KeySetOptions;
  #keys: readonly JWK[] = [];
  #fetchedMs = Number.NEGATIVE_INFINITY;
  #lastAttemptMs = Number.NEGATIVE_INFINITY;
  #fetching: Promise<void> | null = null;

  constructor(options: KeySetOptions) {
    this.#options = options;
  }

  /** Calls `check` with each key that has this id, or has no id. Returns the first non-null result, or null. */
  async firstOf<T>(keyId: string | null, check: (key: JWK) => Promise<T | null>): Promise<T | null> {
    const found = await this.#firstNow(keyId, check);
    const now = this.#options.clock.monotonicMs();
    if (found !== null) {
      if (now - this.#fetchedMs > this.#options.refreshMs) void this.refresh();
      return found;
    }
    if (this.#fetching === null && now - this.#lastAttemptMs < unknownKeyRefreshMs) return null;
    await this.refresh();
    return this.#firstNow(keyId, check);
  }

  /** Fetches the keys again. Failures go to `onFailure`, so the promise never rejects. */
  refresh(): Promise<void> {
    this.#lastAttemptMs = this.#options.clock.monotonicMs();
    this.#fetching ??= this.#fetch().finally(() => {
      this.#fetching = null;
    });
    return this.#fetching;
  }

  async #fetch(): Promise<void> {
    const { url, ca, clock, onFailure } = this.#options;
    try {
      const keys = keysIn(await requestJson({ url, ca, timeoutMs: responseTimeoutMs }));
      if (keys.length === 0) throw new Error('the key set contains no signing key');
      this.#keys = keys;
      this.#fetchedMs = clock.monotonicMs();
    } catch (error) {
      onFailure(error);
    }
  }

  async #firstNow<T>(keyId: string | null, check: (key: JWK) => Promise<T | null>): Promise<T | null> {
    for (const key of this.#keys) {
      if (keyId !== null && key.kid !== undefined && key.kid !== keyId) continue;
      const found = await check(key);
      if (found !== null) return found;
    }
    return null;
  }
}

function keysIn(keySet: unknown): JWK[] {
  const keys: unknown = isObject(keySet) ? keySet['keys'] : undefined;
  if (!Array.isArray(keys)) throw new Error('the response is not a JSON Web Key Set');
  return keys.filter((key): key is JWK => {
    return isObject(key) && keyTypes.includes(String(key['kty'])) && (key['use'] === undefined || key['use'] === 'sig');
  });
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
