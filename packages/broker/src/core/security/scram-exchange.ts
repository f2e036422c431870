/**
 * SASL/SCRAM (RFC 5802, RFC 7677) for users and delegation tokens (KIP-48, KIP-84).
 *
 * The whole exchange is verified: both nonces, the channel binding `biws` (none) and the proof. An unknown user still gets a
 * challenge, with a stable salt, and fails at the same step as a wrong password.
 */
import { Buffer } from 'node:buffer';
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { minScramIterations, serverSignature, storedKeyOfProof } from '@jackdaw/client/security';
import type { CredentialStore, ScramCredential, ScramMechanism } from './credentials.ts';
import { scramMechanisms } from './http-login.ts';
import { userPrincipal, type Principal } from './principal.ts';
import { maxNameLength, saslFailure, type SaslExchange, type SaslStep } from './sasl-exchange.ts';
import { decoyKey, saltFor } from './scram-salts.ts';

export interface ScramOptions {
  readonly mechanism: ScramMechanism;
  readonly credentials: CredentialStore;
  /** Overrides the random server nonce in tests. */
  readonly nonce?: () => string;
}

interface Candidate {
  /** The user name as the client sent it. */
  readonly user: string;
  readonly credential: ScramCredential;
  readonly principal: Principal;
  readonly expiresMs: number | null;
  /** The reason why authentication fails regardless of the proof, or null if it may succeed. */
  readonly flaw: string | null;
}

const saslName = String.raw`(?:[^\0=,]|=2C|=3D)+`;
const printable = String.raw`[\x21-\x2b\x2d-\x7e]+`;
const extensions = String.raw`(?:,[A-Za-z]+=[^\0,]+)*`;
const clientFirst = new RegExp(`^n,(?:a=(${saslName}))?,((?:m=[^\\0,]+,)?n=(${saslName}),r=(${printable})(${extensions}))$`);
const clientFinal = new RegExp(`^(c=([A-Za-z0-9+/]*={0,2}),r=(${printable})${extensions}),p=([A-Za-z0-9+/]+={0,2})$`);

const maxNonceLength = 512;

export function scramExchange(options: ScramOptions): SaslExchange {
  let second: ((message: string) => SaslStep) | null = null;
  let candidate: Candidate | null = null;
  return {
    revocation: () => (candidate === null ? null : revocationOf(candidate, options)),
    step: (bytes) => {
      const message = bytes.toString('utf8');
      if (second !== null) {
        const finish = second;
        second = () => saslFailure(null, 'the SCRAM exchange has already finished');
        return finish(message);
      }
      const first = begin(message, options);
      if ('kind' in first) return first;
      ({ candidate } = first);
      second = (final) => finishLogin(final, first, options);
      return { kind: 'challenge', authBytes: Buffer.from(first.serverFirst) };
    },
  };
}

/** A user counts as deleted once it has no credential at all, so changing its password or its mechanism revokes nothing. */
function revocationOf({ user, principal, flaw }: Candidate, { credentials, mechanism }: ScramOptions): string | null {
  // Closing the connection of an unknown user early would reveal that the user does not exist.
  if (flaw !== null) return null;
  if (principal.isTokenAuthenticated)
    return credentials.token(user, mechanism) === null ? 'its delegation token has ended' : null;
  return scramMechanisms.some((one) => credentials.scram(user, one) !== null) ? null : 'its user was deleted';
}

interface ScramState {
  readonly candidate: Candidate;
  readonly header: string;
  readonly clientFirstBare: string;
  readonly serverFirst: string;
  readonly nonce: string;
}

function begin(message: string, options: ScramOptions): ScramState | SaslStep {
  const match = clientFirst.exec(message);
  if (match === null) return saslFailure(null, 'malformed SCRAM client-first message');
  const [, authorizationId, clientFirstBare = '', name = '', clientNonce = '', extensions = ''] = match;
  const user = plainName(name);
  if (user.length > maxNameLength || clientNonce.length > maxNonceLength)
    return saslFailure(null, 'the name or the nonce is too long');
  const isToken = /,tokenauth=true(,|$)/.test(extensions);
  const candidate = candidateFor(
    user,
    { isToken, authorizationId: authorizationId === undefined ? '' : plainName(authorizationId) },
    options,
  );
  const nonce = clientNonce + (options.nonce?.() ?? randomBytes(24).toString('base64url'));
  const { salt, iterations } = candidate.credential;
  const serverFirst = `r=${nonce},s=${Buffer.from(salt).toString('base64')},i=${iterations}`;
  const header = message.slice(0, message.length - clientFirstBare.length);
  return { candidate, header, clientFirstBare, serverFirst, nonce };
}

function finishLogin(message: string, state: ScramState, { mechanism }: ScramOptions): SaslStep {
  const { candidate, header, clientFirstBare, serverFirst, nonce } = state;
  const { user, credential, principal, expiresMs, flaw } = candidate;
  const match = clientFinal.exec(message);
  if (match === null) return saslFailure(user, 'malformed SCRAM client-final message');
  const [, withoutProof = '', binding = '', finalNonce = '', proofText = ''] = match;
  if (finalNonce !== nonce) return saslFailure(user, 'the nonce in the client-final message does not match');
  if (Buffer.from(binding, 'base64').toString('utf8') !== header)
    return saslFailure(user, 'the channel binding in the client-final message does not match');
  const conversation = `${clientFirstBare},${serverFirst},${withoutProof}`;
  const proof = Buffer.from(proofText, 'base64');
  const { storedKey, serverKey } = credential;
  if (proof.length !== storedKey.length) return saslFailure(user, 'the client proof has the wrong length');
  const isProven = timingSafeEqual(storedKeyOfProof(mechanism, proof, { storedKey, conversation }), storedKey);
  if (!isProven || flaw !== null) return saslFailure(user, flaw ?? 'wrong password');
  const serverFinal = Buffer.from(`v=${serverSignature(mechanism, serverKey, conversation).toString('base64')}`);
  return { kind: 'accepted', authBytes: serverFinal, principal, expiresMs };
}

function candidateFor(
  user: string,
  { isToken, authorizationId }: { readonly isToken: boolean; readonly authorizationId: string },
  options: ScramOptions,
): Candidate {
  const { credentials, mechanism } = options;
  const token = isToken ? credentials.token(user, mechanism) : null;
  const known = isToken ? token : credentials.scram(user, mechanism);
  const credential = known ?? decoy(user, options);
  const principal = token === null ? userPrincipal(user) : { ...token.owner, isTokenAuthenticated: true };
  return { user, credential, principal, expiresMs: token?.expiresMs ?? null, flaw: flawOf() };

  function flawOf(): string | null {
    if (known === null) return isToken ? 'unknown or expired delegation token' : 'unknown user';
    if (authorizationId !== '' && authorizationId !== user) return 'the authorization id differs from the user name';
    return known.iterations < minScramIterations ? `its credential has fewer than ${minScramIterations} iterations` : null;
  }
}

function decoy(user: string, { mechanism }: ScramOptions): ScramCredential {
  const key = decoyKey(mechanism === 'SCRAM-SHA-256' ? 32 : 64);
  return { salt: saltFor(mechanism, user), storedKey: key, serverKey: key, iterations: minScramIterations };
}

function plainName(saslName: string): string {
  return saslName.replaceAll('=2C', ',').replaceAll('=3D', '=');
}
