/**
 * The files through which `jackdaw server reset-password` asks a running broker to set a password.
 *
 * They are in the quorum's directory, which only the broker's OS user can enter. Anyone who can create one could also rewrite
 * the metadata, so a request needs no other authentication.
 *
 * The command creates `request`. The broker renames it to `accepted`, and writes `result` when the controller has responded.
 * The command withdraws a request by removing it, which cannot succeed once the broker has renamed it.
 */
import { join } from 'node:path';
import { isScramMechanism } from '@jackdaw/client/security';
import type { ScramMechanism } from './credentials.ts';

export interface PasswordResetRequest {
  readonly user: string;
  /** The wall-clock time after which the broker discards the request, so that a forgotten one cannot undo a later change. */
  readonly expiresMs: number;
  readonly iterations: number;
  /** The new credential for every SCRAM mechanism, because the command cannot know which mechanisms the user has. */
  readonly credentials: readonly RequestedCredential[];
}

export interface RequestedCredential {
  readonly mechanism: ScramMechanism;
  /** Whether to create the credential if the user has none for this mechanism. */
  readonly isAdded: boolean;
  /** In base64, as is `saltedPassword`. */
  readonly salt: string;
  readonly saltedPassword: string;
}

export type PasswordResetResult =
  /** `previousIterations` is the highest count among the replaced credentials, or 0. */
  | { readonly kind: 'reset'; readonly mechanisms: readonly ScramMechanism[]; readonly previousIterations: number }
  | { readonly kind: 'unknownUser' }
  | { readonly kind: 'failed'; readonly reason: string };

export interface PasswordResetFiles {
  readonly request: string;
  readonly accepted: string;
  readonly result: string;
}

/** `id` is a random hexadecimal string that separates concurrent requests. */
export function passwordResetFiles(directory: string, id: string): PasswordResetFiles {
  const base = join(directory, `password-reset-${id}`);
  return { request: `${base}.request`, accepted: `${base}.accepted`, result: `${base}.result` };
}

/** Returns the ids of the requests among a directory's entries. */
export function passwordResetIds(names: readonly string[]): string[] {
  return names.flatMap((name) => /^password-reset-([0-9a-f]+)\.request$/.exec(name)?.[1] ?? []);
}

/** Returns null if the text is not a valid request. The controller validates the user name and the iteration count. */
export function parsePasswordReset(text: string): PasswordResetRequest | null {
  try {
    const request = JSON.parse(text) as PasswordResetRequest;
    const { user, expiresMs, iterations, credentials } = request;
    const isValid =
      typeof user === 'string' && Number.isFinite(expiresMs) && Number.isInteger(iterations) && credentials.every(isCredential);
    return isValid ? request : null;
  } catch {
    return null;
  }
}

function isCredential({ mechanism, isAdded, salt, saltedPassword }: RequestedCredential): boolean {
  return (
    isScramMechanism(mechanism) && typeof isAdded === 'boolean' && typeof salt === 'string' && typeof saltedPassword === 'string'
  );
}
