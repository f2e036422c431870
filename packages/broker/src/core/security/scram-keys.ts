/**
 * Derives the stored SCRAM keys of passwords, and the HMACs of delegation tokens.
 *
 * Kafka's tools send the salted password, so the password itself never leaves the client. As in Kafka, passwords are used as
 * UTF-8 bytes without SASLprep. The key derivation code is shared with the client.
 */
import { createHmac } from 'node:crypto';
import { saltedPassword, saltedPasswordNow, scramKeys as keysOf, type ScramKeys } from '@jackdaw/client/security';
import { scramMechanisms, type ScramCredential, type ScramMechanism } from '@jackdaw/metadata';

/** Derives the stored key and server key from a salted password. `mechanism` is Kafka's numeric mechanism type. */
export function scramKeys(mechanism: number, salted: Uint8Array): ScramKeys {
  return keysOf(mechanism === scramMechanisms['SCRAM-SHA-512'] ? 'SCRAM-SHA-512' : 'SCRAM-SHA-256', salted);
}

export interface Password {
  readonly password: string;
  readonly salt: Uint8Array;
  readonly iterations: number;
}

export async function credentialOf(mechanism: ScramMechanism, password: Password): Promise<ScramCredential> {
  const { salt, iterations } = password;
  return { salt, iterations, ...keysOf(mechanism, await saltedPassword(mechanism, password.password, password)) };
}

/** Synchronous version of `credentialOf`. It blocks for a few milliseconds. */
export function credentialOfSync(mechanism: ScramMechanism, password: Password): ScramCredential {
  const { salt, iterations } = password;
  return { salt, iterations, ...keysOf(mechanism, saltedPasswordNow(mechanism, password.password, password)) };
}

/** Computes a delegation token's HMAC in the same way as Kafka. */
export function tokenHmac(secretKey: string, tokenId: string): Uint8Array {
  return createHmac('sha512', secretKey).update(tokenId).digest();
}
