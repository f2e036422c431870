/**
 * SCRAM credentials as a broker stores them: only the keys needed to verify a password, never the password itself (RFC 5802).
 *
 * The SASL server looks them up on every login. Lookups are synchronous and served from memory, because the timing of a slower
 * lookup could reveal whether a user exists.
 */
import type { Principal } from './principal.ts';

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512';

export interface ScramCredential {
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  /** Authentication fails if this is below 4,096 (RFC 7677). */
  readonly iterations: number;
}

/** The credential of a delegation token. The token id is the user name and its HMAC is the password. */
export interface TokenCredential extends ScramCredential {
  /** The principal that the token authenticates as. */
  readonly owner: Principal;
  /** The token's expiry in wall-clock ms. The connection must re-authenticate by then. */
  readonly expiresMs: number;
}

export interface CredentialStore {
  /** Returns null if the user has no credential for this mechanism. */
  scram(user: string, mechanism: ScramMechanism): ScramCredential | null;
  /** Returns null if the token does not exist or has expired. */
  token(tokenId: string, mechanism: ScramMechanism): TokenCredential | null;
}

/** Combines stores. A lookup returns the result of the first store that has the user or token. */
export function layeredCredentials(...stores: readonly CredentialStore[]): CredentialStore {
  return {
    scram: (user, mechanism) => firstKnown(stores, (store) => store.scram(user, mechanism)),
    token: (tokenId, mechanism) => firstKnown(stores, (store) => store.token(tokenId, mechanism)),
  };
}

function firstKnown<T>(stores: readonly CredentialStore[], lookUp: (store: CredentialStore) => T | null): T | null {
  for (const store of stores) {
    const known = lookUp(store);
    if (known !== null) return known;
  }
  return null;
}
