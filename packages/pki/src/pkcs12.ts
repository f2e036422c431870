/**
 * Reads PKCS#12 keystores (RFC 7292): `.p12` and `.pfx` files, and keytool's default format.
 */
import { Buffer } from 'node:buffer';
import { createHmac, timingSafeEqual } from 'node:crypto';
import { DerError, octets, oidText, partsOf, readValue, smallInteger, type DerValue } from './der.ts';
import { decryptByPassword, derivePkcs12, purposes } from './password-encryption.ts';
import type { StoredKeys } from './stored-keys.ts';

const contentTypes = { data: '1.2.840.113549.1.7.1', encrypted: '1.2.840.113549.1.7.6' } as const;
const bagTypes = {
  key: '1.2.840.113549.1.12.10.1.1',
  shroudedKey: '1.2.840.113549.1.12.10.1.2',
  certificate: '1.2.840.113549.1.12.10.1.3',
  nested: '1.2.840.113549.1.12.10.1.6',
} as const;
/** The attribute with which Java marks trusted certificates, as opposed to those in a key's chain. */
const trustedKeyUsage = '2.16.840.1.113894.746875.1.1';

const macHashes: ReadonlyMap<string, string> = new Map([
  ['1.3.14.3.2.26', 'sha1'],
  ['2.16.840.1.101.3.4.2.4', 'sha224'],
  ['2.16.840.1.101.3.4.2.1', 'sha256'],
  ['2.16.840.1.101.3.4.2.2', 'sha384'],
  ['2.16.840.1.101.3.4.2.3', 'sha512'],
]);

/** The maximum nesting depth of SafeBags. Real files have at most two levels. */
const maxDepth = 8;

/** Reads a keystore, decrypting its keys with `keyPassword`. Throws if a password is wrong. */
export function readPkcs12(bytes: Buffer, password: string, keyPassword = password): StoredKeys {
  const [, authSafe, mac] = partsOf(readValue(bytes));
  const [type, wrapped] = partsOf(authSafe);
  if (oidText(type) !== contentTypes.data) throw new DerError('keystores that are signed with a public key are not supported');
  const content = octets(partsOf(wrapped)[0]);
  if (mac !== undefined) checkMac(partsOf(mac), content, password);
  const found: Found = { keys: [], trusted: [], others: [] };
  for (const part of partsOf(readValue(content))) readBags(safeContents(part, password), found, { keyPassword, depth: 0 });
  return { keys: found.keys, trusted: found.trusted, others: found.others };
}

interface Found {
  readonly keys: Buffer[];
  readonly trusted: Buffer[];
  readonly others: Buffer[];
}

function safeContents(part: DerValue, password: string): Buffer {
  const [type, wrapped] = partsOf(part);
  const [inner] = partsOf(wrapped);
  if (oidText(type) === contentTypes.data) return octets(inner);
  if (oidText(type) !== contentTypes.encrypted) throw new DerError('the keystore has an entry of an unsupported type');
  const [, encryptedContent] = partsOf(inner);
  const [, algorithm, encrypted] = partsOf(encryptedContent);
  if (encrypted === undefined) throw new DerError('the keystore has an empty encrypted entry');
  // The content is tagged [0] IMPLICIT. Old keystores split it into chunks.
  const isInPieces = encrypted.tag === 0xa0;
  const joined = isInPieces ? Buffer.concat(partsOf(encrypted).map(octets)) : encrypted.contents;
  return decryptByPassword(algorithm, joined, password);
}

function readBags(contents: Buffer, found: Found, { keyPassword, depth }: { keyPassword: string; depth: number }): void {
  if (depth > maxDepth) throw new DerError("the keystore's entries are nested too deeply");
  for (const bag of partsOf(readValue(contents))) {
    const [type, wrapped, attributes] = partsOf(bag);
    const [value] = partsOf(wrapped);
    const id = oidText(type);
    if (value === undefined) continue;
    if (id === bagTypes.key) found.keys.push(value.whole);
    else if (id === bagTypes.shroudedKey) {
      const [algorithm, encrypted] = partsOf(value);
      found.keys.push(decryptByPassword(algorithm, octets(encrypted), keyPassword));
    } else if (id === bagTypes.certificate) {
      const certificate = octets(partsOf(partsOf(value)[1])[0]);
      (isMarkedTrusted(attributes) ? found.trusted : found.others).push(certificate);
    } else if (id === bagTypes.nested) readBags(value.whole, found, { keyPassword, depth: depth + 1 });
  }
}

function isMarkedTrusted(attributes: DerValue | undefined): boolean {
  return attributes !== undefined && partsOf(attributes).some((one) => oidText(partsOf(one)[0]) === trustedKeyUsage);
}

/** Verifies the RFC 7292 MAC. Other MAC types (PBMAC1) are skipped, and a wrong password is then detected during decryption. */
function checkMac([digestInfo, salt, iterations]: readonly DerValue[], content: Buffer, password: string): void {
  const [algorithm, digest] = partsOf(digestInfo);
  const hash = macHashes.get(oidText(partsOf(algorithm)[0]));
  if (hash === undefined) return;
  const expected = octets(digest);
  const key = derivePkcs12({
    password,
    salt: octets(salt),
    iterations: iterations === undefined ? 1 : Math.min(smallInteger(iterations), 5_000_000),
    hash,
    purpose: purposes.mac,
    bytes: expected.length,
  });
  const actual = createHmac(hash, key).update(content).digest();
  if (actual.length !== expected.length || !timingSafeEqual(actual, expected)) throw new DerError('wrong password');
}
