/**
 * Salts for users without a stored salt: configured users and unknown users. Both are generated in the same way, so a client
 * cannot tell them apart.
 */
import { Buffer } from 'node:buffer';
import { createHmac, randomBytes } from 'node:crypto';
import type { ScramMechanism } from './credentials.ts';

/**
 * A random per-process secret. It must not be derived from anything guessable, such as a password, because salts are sent to
 * any client and a guess could be verified against them.
 */
const secret = randomBytes(32);

/** Returns a stable salt for a user, in Kafka's format of 26 letters and digits. */
export function saltFor(mechanism: ScramMechanism, user: string): Buffer {
  const hash = createHmac('sha256', secret).update(`${mechanism} ${user}`).digest('hex');
  return Buffer.from(BigInt(`0x1${hash}`).toString(36).slice(1, 27));
}

/** Returns a random key that matches no password. */
export function decoyKey(bytes: number): Buffer {
  return randomBytes(bytes);
}
