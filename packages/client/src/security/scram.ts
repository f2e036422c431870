/**
 * The cryptographic functions of SCRAM (RFC 5802, RFC 7677), for clients and servers.
 *
 * Deriving the salted password is deliberately slow, so it normally runs in the thread pool.
 */
import { Buffer } from 'node:buffer';
import { createHash, createHmac, pbkdf2, pbkdf2Sync } from 'node:crypto';
import { promisify } from 'node:util';

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512';

/** The minimum iteration count that RFC 7677 recommends. */
export const minScramIterations = 4096;

export interface ScramKeys {
  readonly storedKey: Buffer;
  readonly serverKey: Buffer;
}

const hashes = { 'SCRAM-SHA-256': { name: 'sha256', bytes: 32 }, 'SCRAM-SHA-512': { name: 'sha512', bytes: 64 } } as const;

export function isScramMechanism(name: string): name is ScramMechanism {
  return Object.hasOwn(hashes, name);
}

export function saltedPassword(
  mechanism: ScramMechanism,
  password: string,
  { salt, iterations }: { readonly salt: Uint8Array; readonly iterations: number },
): Promise<Buffer> {
  return promisify(pbkdf2)(password, salt, iterations, hashes[mechanism].bytes, hashes[mechanism].name);
}

/** The synchronous version of `saltedPassword`. It blocks the event loop for a few milliseconds. */
export function saltedPasswordNow(
  mechanism: ScramMechanism,
  password: string,
  { salt, iterations }: { readonly salt: Uint8Array; readonly iterations: number },
): Buffer {
  return pbkdf2Sync(password, salt, iterations, hashes[mechanism].bytes, hashes[mechanism].name);
}

/** Derives the keys that a server stores instead of the password. */
export function scramKeys(mechanism: ScramMechanism, salted: Uint8Array): ScramKeys {
  return { storedKey: hashOf(mechanism, clientKey(mechanism, salted)), serverKey: hmacOf(mechanism, salted, 'Server Key') };
}

/** Computes the ClientProof: the client key XORed with the client's signature of the exchange. */
export function clientProof(mechanism: ScramMechanism, salted: Uint8Array, authMessage: string): Buffer {
  const key = clientKey(mechanism, salted);
  return xor(key, hmacOf(mechanism, hashOf(mechanism, key), authMessage));
}

/** Recovers the StoredKey from a client's proof. The client is authenticated if it equals the key that the server has stored. */
export function storedKeyOfProof(
  mechanism: ScramMechanism,
  proof: Uint8Array,
  { storedKey, conversation: authMessage }: { readonly storedKey: Uint8Array; readonly conversation: string },
): Buffer {
  return hashOf(mechanism, xor(proof, hmacOf(mechanism, storedKey, authMessage)));
}

/** Computes the ServerSignature, which proves to the client that the server has its credential. */
export function serverSignature(mechanism: ScramMechanism, serverKey: Uint8Array, authMessage: string): Buffer {
  return hmacOf(mechanism, serverKey, authMessage);
}

/** Escapes a user name for a SCRAM message, in which `,` and `=` are delimiters. */
export function scramName(name: string): string {
  return name.replaceAll('=', '=3D').replaceAll(',', '=2C');
}

function clientKey(mechanism: ScramMechanism, salted: Uint8Array): Buffer {
  return hmacOf(mechanism, salted, 'Client Key');
}

function hmacOf(mechanism: ScramMechanism, key: Uint8Array, text: string): Buffer {
  return createHmac(hashes[mechanism].name, key).update(text).digest();
}

function hashOf(mechanism: ScramMechanism, bytes: Uint8Array): Buffer {
  return createHash(hashes[mechanism].name).update(bytes).digest();
}

/** XORs two byte arrays. The result has the length of `b`. */
function xor(a: Uint8Array, b: Uint8Array): Buffer {
  return Buffer.from(b.map((byte, i) => byte ^ (a[i] ?? 0)));
}
