/**
 * Looks up SCRAM users and delegation tokens in the metadata image for the SASL server.
 *
 * A token acts as a user whose name is the token id and whose password is its HMAC in base64 (KIP-48). The metadata log holds
 * no SCRAM keys for tokens. They are derived off the event loop as soon as a token appears, so that they are ready for its
 * first login.
 */
import { Buffer } from 'node:buffer';
import { createHmac } from 'node:crypto';
import type { Clock } from '@jackdaw/base';
import { scramMechanisms, type AccessDelta, type MetadataImage } from '@jackdaw/metadata';
import type { CredentialStore, ScramCredential, ScramMechanism, TokenCredential } from './credentials.ts';
import type { Principal } from './principal.ts';
import { credentialOfSync, credentialOf, type Password } from './scram-keys.ts';

interface ImageCredentialsOptions {
  readonly image: () => MetadataImage;
  readonly clock: Clock;
  /** Returns a token's HMAC. Null if delegation tokens are disabled. */
  readonly secretOf: ((tokenId: string) => Uint8Array) | null;
}

/** The iteration count that Kafka uses for tokens, which all clients accept. */
const iterations = 4_096;

export class ImageCredentials implements CredentialStore {
  readonly #options: ImageCredentialsOptions;
  /** The derived credentials of existing tokens, by token id and mechanism. */
  readonly #derived = new Map<string, Map<ScramMechanism, ScramCredential>>();
  readonly #underived = new Set<string>();
  #isDeriving = false;

  constructor(options: ImageCredentialsOptions) {
    this.#options = options;
  }

  scram(user: string, mechanism: ScramMechanism): ScramCredential | null {
    return this.#options.image().access.users.get(user)?.get(scramMechanisms[mechanism]) ?? null;
  }

  token(tokenId: string, mechanism: ScramMechanism): TokenCredential | null {
    const { image, clock, secretOf } = this.#options;
    const token = image().access.tokens.get(tokenId);
    if (token === undefined || secretOf === null || token.expirationTimestamp <= clock.wallMs()) return null;
    const known = this.#derived.get(tokenId)?.get(mechanism) ?? credentialOfSync(mechanism, passwordOf(secretOf(tokenId)));
    this.#keep(tokenId, mechanism, known);
    return { ...known, owner: ownerOf(token.owner), expiresMs: token.expirationTimestamp };
  }

  publish({ tokens }: AccessDelta): void {
    for (const [tokenId, token] of tokens) {
      if (token === null) {
        this.#derived.delete(tokenId);
        this.#underived.delete(tokenId);
      } else if (!this.#derived.has(tokenId)) this.#underived.add(tokenId);
    }
    if (!this.#isDeriving && this.#underived.size > 0) void this.#derive();
  }

  #keep(tokenId: string, mechanism: ScramMechanism, credential: ScramCredential): void {
    const known = this.#derived.get(tokenId);
    if (known === undefined) this.#derived.set(tokenId, new Map([[mechanism, credential]]));
    else known.set(mechanism, credential);
  }

  /** Derives keys one at a time, so that thousands of tokens at startup do not occupy the thread pool needed for disk I/O. */
  async #derive(): Promise<void> {
    const { secretOf, image } = this.#options;
    this.#isDeriving = true;
    for (const tokenId of this.#underived) {
      this.#underived.delete(tokenId);
      if (secretOf === null) continue;
      for (const mechanism of Object.keys(scramMechanisms) as ScramMechanism[]) {
        const credential = await credentialOf(mechanism, passwordOf(secretOf(tokenId)));
        if (image().access.tokens.has(tokenId)) this.#keep(tokenId, mechanism, credential);
      }
    }
    this.#isDeriving = false;
  }
}

/** The salt is a one-way hash of the secret, so every broker computes the same salt without revealing the secret. */
function passwordOf(secret: Uint8Array): Password {
  const salt = Buffer.from(createHmac('sha256', secret).update('salt').digest('hex').slice(0, 26));
  return { password: Buffer.from(secret).toString('base64'), salt, iterations };
}

function ownerOf(principal: string): Principal {
  const colon = principal.indexOf(':');
  return { type: principal.slice(0, colon), name: principal.slice(colon + 1), isTokenAuthenticated: true };
}
