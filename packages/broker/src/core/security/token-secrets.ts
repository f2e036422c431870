/**
 * Computes the HMACs of delegation tokens from their ids, and caches them while the tokens exist.
 */
import type { AccessDelta } from '@jackdaw/metadata';
import { tokenHmac } from './scram-keys.ts';

/**
 * The limit on cached HMACs: twice the number of tokens in a busy cluster. A controller is not notified of deleted tokens, so its
 * cache would otherwise grow forever.
 */
const maxCacheEntries = 20_000;

export class TokenSecrets {
  readonly #known = new Map<string, Uint8Array>();
  /** Null if `delegation.token.secret.key` is not set, which disables delegation tokens. */
  readonly hmacOf: ((tokenId: string) => Uint8Array) | null;

  constructor(secretKey: string | null) {
    this.hmacOf = secretKey === null || secretKey === '' ? null : (tokenId) => this.#hmacOf(secretKey, tokenId);
  }

  publish({ tokens }: AccessDelta): void {
    for (const [tokenId, token] of tokens) if (token === null) this.#known.delete(tokenId);
  }

  #hmacOf(secretKey: string, tokenId: string): Uint8Array {
    let hmac = this.#known.get(tokenId);
    if (this.#known.size >= maxCacheEntries) this.#known.clear();
    if (hmac === undefined) this.#known.set(tokenId, (hmac = tokenHmac(secretKey, tokenId)));
    return hmac;
  }
}
