/**
 * Reads JKS keystores, which were keytool's default format before Java 9 and are still used in Kafka's examples.
 */
import { Buffer } from 'node:buffer';
import { createHash, timingSafeEqual } from 'node:crypto';
import { DerError, octets, partsOf, readValue } from './der.ts';
import type { StoredKeys } from './stored-keys.ts';

export const jksMagic = 0xfeedfeed;

const entryTags = { privateKey: 1, trustedCertificate: 2 } as const;
const digestBytes = 20;
/** The constant that JKS hashes between the password and the keystore contents. */
const whitener = 'Mighty Aphrodite';

/** Throws if a password is wrong. As in Java, a truststore can be read without a password, which skips the integrity check. */
export function readJks(bytes: Buffer, password: string | null, keyPassword = password): StoredKeys {
  if (password !== null) checkIntegrity(bytes, password);
  const input = new Input(bytes.subarray(0, bytes.length - digestBytes));
  input.number();
  const version = input.number();
  if (version !== 1 && version !== 2) throw new DerError(`unsupported JKS version ${version}`);
  const keys: Buffer[] = [];
  const trusted: Buffer[] = [];
  const others: Buffer[] = [];
  const certificate = (): Buffer => {
    if (version === 2) input.take(input.short());
    return input.take(input.number());
  };
  for (let left = input.number(); left > 0; left--) {
    const tag = input.number();
    // Skip the alias and the creation time.
    input.take(input.short());
    input.take(8);
    if (tag === entryTags.trustedCertificate) trusted.push(certificate());
    else if (tag === entryTags.privateKey) {
      const encrypted = input.take(input.number());
      for (let chain = input.number(); chain > 0; chain--) others.push(certificate());
      if (keyPassword !== null) keys.push(decryptKey(encrypted, keyPassword));
    } else throw new DerError(`unsupported entry type ${tag}`);
  }
  return { keys, trusted, others };
}

function checkIntegrity(bytes: Buffer, password: string): void {
  const end = bytes.length - digestBytes;
  if (end < 0) throw new DerError('the keystore is truncated');
  const digest = createHash('sha1').update(utf16(password)).update(whitener).update(bytes.subarray(0, end)).digest();
  if (!timingSafeEqual(digest, bytes.subarray(end))) throw new DerError('wrong password');
}

/**
 * Decrypts a key with the proprietary JKS scheme: XOR with a SHA-1 key stream derived from the password and salt, followed by a
 * checksum.
 */
function decryptKey(encryptedInfo: Buffer, password: string): Buffer {
  const protectedKey = octets(partsOf(readValue(encryptedInfo))[1]);
  const secret = utf16(password);
  const encrypted = protectedKey.subarray(digestBytes, protectedKey.length - digestBytes);
  const plain = Buffer.alloc(encrypted.length);
  let digest = protectedKey.subarray(0, digestBytes);
  for (let at = 0; at < encrypted.length; at++) {
    if (at % digestBytes === 0) digest = createHash('sha1').update(secret).update(digest).digest();
    plain[at] = (encrypted[at] as number) ^ (digest[at % digestBytes] as number);
  }
  const check = createHash('sha1').update(secret).update(plain).digest();
  const expected = protectedKey.subarray(-digestBytes);
  if (expected.length !== digestBytes || !timingSafeEqual(check, expected)) throw new DerError('wrong key password');
  return plain;
}

function utf16(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}

class Input {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  short(): number {
    return this.take(2).readUInt16BE(0);
  }

  number(): number {
    return this.take(4).readUInt32BE(0);
  }

  take(length: number): Buffer {
    const end = this.#at + length;
    if (end > this.#bytes.length) throw new DerError('the keystore is truncated');
    const taken = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return taken;
  }
}
