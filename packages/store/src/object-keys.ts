/** The syntax and the order of object keys, which are the same for every store. */
import type { ValidationError } from '@jackdaw/base';
import { StoreError } from './object-store.ts';

/** The maximum length of an object key in S3, in UTF-8 bytes. */
const maxKeyBytes = 1024;

/** Throws an `invalid` StoreError if the key is malformed. */
export function checkKey(key: string): void {
  const error = validateKey(key);
  if (error !== null) throw new StoreError('invalid', `invalid object key ${JSON.stringify(key.slice(0, 200))}: ${error}`);
}

/** A prefix is valid if a key can start with it. */
export function checkPrefix(prefix: string): void {
  const error = validateKey(`${prefix}x`);
  if (error !== null) throw new StoreError('invalid', `invalid key prefix ${JSON.stringify(prefix.slice(0, 200))}: ${error}`);
}

export function validateKey(key: string): ValidationError | null {
  const sizeBytes = Buffer.byteLength(key);
  if (sizeBytes > maxKeyBytes) return `it has ${sizeBytes} bytes, and the limit is ${maxKeyBytes}`;
  if (/[\p{Cc}\p{Cs}]/u.test(key)) return 'it contains a control character or an unpaired surrogate';
  const isPath = key.split('/').every((segment) => segment !== '' && segment !== '.' && segment !== '..');
  return isPath ? null : 'it has an empty, "." or ".." segment';
}

/** Compares keys by their UTF-8 bytes, as S3 does. JavaScript's own order differs for characters above U+FFFF. */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    if (a.charCodeAt(i) !== b.charCodeAt(i)) return (a.codePointAt(i) ?? 0) - (b.codePointAt(i) ?? 0);
  }
  return a.length - b.length;
}
