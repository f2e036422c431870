/**
 * Password-based decryption for private keys and PKCS#12 keystores: PBES2 (RFC 8018) and the legacy schemes of RFC 7292.
 */
import { Buffer } from 'node:buffer';
import { createDecipheriv, createHash, pbkdf2Sync } from 'node:crypto';
import { DerError, octets, oidText, partsOf, smallInteger, tags, type DerValue } from './der.ts';
import { decryptRc2Cbc } from './rc2.ts';

/** Key derivation blocks the event loop, so the count is limited. Common tools use 2,048 to 600,000 iterations. */
const maxIterations = 5_000_000;

/** An unsupported encryption scheme. The user has to convert the file with another tool. */
export class UnknownSchemeError extends Error {
  override readonly name = 'UnknownSchemeError';
}

interface Cipher {
  readonly name: string;
  readonly keyBytes: number;
}

const ciphers: ReadonlyMap<string, Cipher> = new Map([
  ['2.16.840.1.101.3.4.1.2', { name: 'aes-128-cbc', keyBytes: 16 }],
  ['2.16.840.1.101.3.4.1.22', { name: 'aes-192-cbc', keyBytes: 24 }],
  ['2.16.840.1.101.3.4.1.42', { name: 'aes-256-cbc', keyBytes: 32 }],
  ['1.2.840.113549.3.7', { name: 'des-ede3-cbc', keyBytes: 24 }],
]);

const pseudorandomHashes: ReadonlyMap<string, string> = new Map([
  ['1.2.840.113549.2.7', 'sha1'],
  ['1.2.840.113549.2.8', 'sha224'],
  ['1.2.840.113549.2.9', 'sha256'],
  ['1.2.840.113549.2.10', 'sha384'],
  ['1.2.840.113549.2.11', 'sha512'],
]);

/** The legacy schemes of RFC 7292, appendix C, by OID. RC2 also has an effective key length. */
const oldSchemes: ReadonlyMap<string, Cipher & { readonly rc2Bits?: number }> = new Map([
  ['1.2.840.113549.1.12.1.3', { name: 'des-ede3-cbc', keyBytes: 24 }],
  ['1.2.840.113549.1.12.1.4', { name: 'des-ede-cbc', keyBytes: 16 }],
  ['1.2.840.113549.1.12.1.5', { name: 'rc2', keyBytes: 16, rc2Bits: 128 }],
  ['1.2.840.113549.1.12.1.6', { name: 'rc2', keyBytes: 5, rc2Bits: 40 }],
]);

/**
 * The PBES1 schemes (RFC 8018, A.3), which were the default of `openssl pkcs8 -topk8` before 1.1. The two MD2 schemes are
 * unsupported.
 */
const pbes1: ReadonlyMap<string, { readonly hash: string; readonly isRc2: boolean }> = new Map([
  ['1.2.840.113549.1.5.3', { hash: 'md5', isRc2: false }],
  ['1.2.840.113549.1.5.6', { hash: 'md5', isRc2: true }],
  ['1.2.840.113549.1.5.10', { hash: 'sha1', isRc2: false }],
  ['1.2.840.113549.1.5.11', { hash: 'sha1', isRc2: true }],
]);

const pbes2 = '1.2.840.113549.1.5.13';
const pbkdf2 = '1.2.840.113549.1.5.12';

/** Decrypts data with the scheme in an AlgorithmIdentifier. Throws if the password is wrong or the scheme is unknown. */
export function decryptByPassword(algorithm: DerValue | undefined, encrypted: Buffer, password: string): Buffer {
  const [scheme, parameters] = partsOf(algorithm);
  const id = oidText(scheme);
  if (id === pbes2) return decryptPbes2(partsOf(parameters), encrypted, password);
  const oldest = pbes1.get(id);
  if (oldest !== undefined) return decryptPbes1(partsOf(parameters), encrypted, { ...oldest, password });
  const old = oldSchemes.get(id);
  if (old === undefined) throw new UnknownSchemeError(`unsupported encryption scheme ${id}`);
  const [salt, iterations] = partsOf(parameters);
  const derivation = { password, salt: octets(salt), iterations: countOf(iterations), hash: 'sha1' };
  const key = derivePkcs12({ ...derivation, purpose: purposes.key, bytes: old.keyBytes });
  const iv = derivePkcs12({ ...derivation, purpose: purposes.iv, bytes: 8 });
  if (old.rc2Bits !== undefined) return withoutPadding(decryptRc2Cbc(encrypted, { key, iv, effectiveBits: old.rc2Bits }));
  // Two-key triple DES reuses the first key as the third.
  const tripleKey = old.keyBytes === 16 ? Buffer.concat([key, key.subarray(0, 8)]) : key;
  return decipher('des-ede3-cbc', { key: tripleKey, iv }, encrypted);
}

/** Decrypts PBES1. The password and salt are hashed repeatedly (PBKDF1), and the result is split into the key and the IV. */
function decryptPbes1(
  [salt, iterations]: readonly DerValue[],
  encrypted: Buffer,
  { hash, isRc2, password }: { readonly hash: string; readonly isRc2: boolean; readonly password: string },
): Buffer {
  let derived = Buffer.concat([Buffer.from(password), octets(salt)]);
  for (let left = countOf(iterations); left > 0; left--) derived = createHash(hash).update(derived).digest();
  const [key, iv] = [derived.subarray(0, 8), derived.subarray(8, 16)];
  if (isRc2) return withoutPadding(decryptRc2Cbc(encrypted, { key, iv, effectiveBits: 64 }));
  // OpenSSL 3 has no single DES, but triple DES with three equal keys is equivalent.
  return decipher('des-ede3-cbc', { key: Buffer.concat([key, key, key]), iv }, encrypted);
}

function decryptPbes2([derivation, encryption]: readonly DerValue[], encrypted: Buffer, password: string): Buffer {
  const [derivationId, derivationParameters] = partsOf(derivation);
  if (oidText(derivationId) !== pbkdf2) throw new UnknownSchemeError('only PBKDF2 key derivation is supported');
  const [salt, iterations, ...others] = partsOf(derivationParameters);
  const prf = others.find(({ tag }) => tag === tags.sequence);
  const hash = prf === undefined ? 'sha1' : pseudorandomHashes.get(oidText(partsOf(prf)[0]));
  const [cipherId, iv] = partsOf(encryption);
  const cipher = ciphers.get(oidText(cipherId));
  if (hash === undefined || cipher === undefined)
    throw new UnknownSchemeError('an encrypted entry uses an unsupported hash or cipher');
  const key = pbkdf2Sync(password, octets(salt), countOf(iterations), cipher.keyBytes, hash);
  return decipher(cipher.name, { key, iv: octets(iv) }, encrypted);
}

function countOf(iterations: DerValue | undefined): number {
  const count = smallInteger(iterations);
  if (count >= 1 && count <= maxIterations) return count;
  throw new DerError(`${count} iterations exceed the limit of ${maxIterations}`);
}

function decipher(name: string, { key, iv }: { key: Buffer; iv: Buffer }, encrypted: Buffer): Buffer {
  const cipher = createDecipheriv(name, key, iv);
  return Buffer.concat([cipher.update(encrypted), cipher.final()]);
}

function withoutPadding(plain: Buffer): Buffer {
  const padding = plain.at(-1) ?? 0;
  if (padding < 1 || padding > 8 || plain.length < padding) throw new DerError('wrong password');
  return plain.subarray(0, plain.length - padding);
}

/** The ID bytes that select the purpose of a derived key (RFC 7292, B.3). */
export const purposes = { key: 1, iv: 2, mac: 3 } as const;

interface Pkcs12Derivation {
  readonly password: string;
  readonly salt: Buffer;
  readonly iterations: number;
  readonly hash: string;
  readonly purpose: (typeof purposes)[keyof typeof purposes];
  readonly bytes: number;
}

/** Derives a key as specified in RFC 7292, B.2. The variable names follow the RFC. */
export function derivePkcs12({ password, salt, iterations, hash, purpose, bytes }: Pkcs12Derivation): Buffer {
  const v = hash === 'sha384' || hash === 'sha512' ? 128 : 64;
  const D = Buffer.alloc(v, purpose);
  let I = Buffer.concat([repeated(salt, v), repeated(bmpString(password), v)]);
  const derived: Buffer[] = [];
  for (let length = 0; length < bytes;) {
    let A = createHash(hash).update(D).update(I).digest();
    for (let i = 1; i < iterations; i++) A = createHash(hash).update(A).digest();
    derived.push(A);
    length += A.length;
    I = plusOne(I, repeated(A, v).subarray(0, v));
  }
  return Buffer.concat(derived).subarray(0, bytes);
}

/** Replaces each block of I with I + B + 1, treating the blocks as big-endian integers. */
function plusOne(blocks: Buffer, B: Buffer): Buffer<ArrayBuffer> {
  const sum = Buffer.from(blocks);
  for (let start = 0; start < sum.length; start += B.length) {
    let carry = 1;
    for (let i = B.length - 1; i >= 0; i--) {
      carry += (sum[start + i] as number) + (B[i] as number);
      sum[start + i] = carry & 0xff;
      carry >>= 8;
    }
  }
  return sum;
}

/** Repeats the bytes to fill a whole number of blocks of `size` bytes. */
function repeated(bytes: Buffer, size: number): Buffer {
  if (bytes.length === 0) return bytes;
  return Buffer.alloc(size * Math.ceil(bytes.length / size), bytes);
}

/** Encodes a string as null-terminated UTF-16BE. */
export function bmpString(text: string): Buffer {
  return Buffer.from(`${text}\0`, 'utf16le').swap16();
}
