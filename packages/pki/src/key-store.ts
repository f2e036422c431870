/**
 * Reads keys and certificates in PEM, PKCS#12 or JKS format. The format is detected from the contents, because
 * `ssl.keystore.type` is often wrong: it defaults to JKS, although keytool has written PKCS#12 for years.
 */
import { Buffer } from 'node:buffer';
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { DerError, octets, partsOf, readValue } from './der.ts';
import { jksMagic, readJks } from './jks.ts';
import { decryptByPassword, UnknownSchemeError } from './password-encryption.ts';
import { readPkcs12 } from './pkcs12.ts';
import type { StoredKeys } from './stored-keys.ts';

/** An unusable keystore. The message never includes the keystore's contents. */
export class KeyStoreError extends Error {
  override readonly name = 'KeyStoreError';
}

export interface KeyEntry {
  readonly key: KeyObject;
  /** The key's certificate, followed by the issuers that the keystore contains. */
  readonly chain: readonly X509Certificate[];
}

export interface KeyStore {
  readonly entries: readonly KeyEntry[];
  readonly trusted: readonly X509Certificate[];
  /** Certificates that are stored with the keys but are not part of any key's chain. */
  readonly loose: readonly X509Certificate[];
  /** Whether the keystore contains a certificate revocation list, which is not applied. */
  readonly hasRevocationList: boolean;
}

export interface StorePasswords {
  readonly store: string | null;
  /** The private key password, or null to use the keystore password. */
  readonly key: string | null;
}

/** JCEKS is not supported. It is detected only so that the error can explain how to convert it. */
const jceksMagic = 0xcececece;
const conversion = 'keytool -importkeystore -srckeystore OLD -destkeystore new.p12 -deststoretype PKCS12';
const keyConversion = 'openssl pkcs8 -topk8 -provider legacy -provider default -in OLD -out new.key';
const maxStoreBytes = 16 * 1024 * 1024;

/** Reads a keystore in any supported format. Throws {@link KeyStoreError} if it cannot be used. */
export function readKeyStore(bytes: Buffer, passwords: StorePasswords): KeyStore {
  if (bytes.length > maxStoreBytes) throw new KeyStoreError(`it has ${bytes.length} bytes, which is too large for a keystore`);
  try {
    return assembled(storedKeys(bytes, passwords));
  } catch (error) {
    if (error instanceof KeyStoreError) throw error;
    throw new KeyStoreError(reasonOf(error), { cause: error });
  }
}

/** Reads the certificates and keys in PEM text. */
export function readPem(text: string, keyPassword: string | null): KeyStore {
  try {
    return assembled(storedPem(text, keyPassword));
  } catch (error) {
    if (error instanceof KeyStoreError) throw error;
    throw new KeyStoreError(reasonOf(error), { cause: error });
  }
}

/**
 * Checks PEM text by itself, for a setting whose counterpart or password may be set later. An encrypted key is not decrypted.
 * Returns what is wrong without quoting the text, or null.
 */
export function pemProblem(text: string, expected: 'PRIVATE KEY' | 'CERTIFICATE'): string | null {
  const blocks = pemBlocksOf(text).filter(([, label = '']) => label.endsWith(expected));
  if (blocks.length === 0) return `it has no complete ${expected.toLowerCase()}`;
  for (const [block, , body = ''] of blocks) {
    try {
      if (expected === 'CERTIFICATE') certificateOf(Buffer.from(body, 'base64'));
      else if (!isEncryptedPem(block)) createPrivateKey(block);
    } catch {
      return `a ${expected.toLowerCase()} in it cannot be decoded`;
    }
  }
  return null;
}

function certificateOf(der: Uint8Array): X509Certificate {
  return new X509Certificate(der);
}

function isEncryptedPem(block: string): boolean {
  return /BEGIN ENCRYPTED|^Proc-Type:.*ENCRYPTED/m.test(block);
}

function storedKeys(bytes: Buffer, { store, key }: StorePasswords): StoredKeys {
  const magic = bytes.length >= 4 ? bytes.readUInt32BE(0) : 0;
  if (magic === jksMagic) return readJks(bytes, store, key ?? store);
  if (magic === jceksMagic) throw new KeyStoreError(`JCEKS keystores are not supported; convert it: ${conversion}`);
  const text = legacyHookDecode(bytes);
  if (text.includes('-----BEGIN')) return storedPem(text, key ?? store);
  if (bytes[0] === 0x30) return readWithEither(bytes, store ?? '', key);
  throw new KeyStoreError(`it is not in PEM, PKCS#12 or JKS format; save PEM as UTF-8, or convert it: ${conversion}`);
}

/**
 * Tries the key password first, then the keystore password. Java's PKCS#12 files use one password regardless of
 * `ssl.key.password`, but other tools may use two.
 */
function readWithEither(bytes: Buffer, store: string, key: string | null): StoredKeys {
  if (key === null || key === store) return readPkcs12(bytes, store);
  try {
    return readPkcs12(bytes, store, key);
  } catch {
    return readPkcs12(bytes, store);
  }
}

const pemBlock = /-----BEGIN ([A-Z0-9 ]+)-----((?:[^-]|-(?!----))*)-----END \1-----/g;

/** Like OpenSSL, this skips a block that is commented out. */
function pemBlocksOf(text: string): RegExpExecArray[] {
  // Remove comment lines. `//` counts as a comment only before `-----BEGIN`, because a line of Base64 can also start with two
  // slashes.
  return [...text.replaceAll(/^[ \t]*(?:#|;|\/\/[ \t/]*-----BEGIN).*$/gm, '').matchAll(pemBlock)];
}

function storedPem(text: string, password: string | null): StoredKeys {
  const keys: Buffer[] = [];
  const others: Buffer[] = [];
  const blocks = pemBlocksOf(text);
  for (const [block, label = '', body = ''] of blocks) {
    if (label.endsWith('PRIVATE KEY')) keys.push(keyInPem(block, password));
    else if (/^(X509 |TRUSTED )?CERTIFICATE$/.test(label)) others.push(Buffer.from(body, 'base64'));
  }
  if (keys.length + others.length === 0) throw new KeyStoreError('it contains no certificate and no key');
  return { keys, trusted: [], others, hasRevocationList: blocks.some(([, label]) => label === 'X509 CRL') };
}

function keyInPem(block: string, password: string | null): Buffer {
  const isEncrypted = isEncryptedPem(block);
  if (isEncrypted && password === null) throw new KeyStoreError('its key is encrypted, but no password is set');
  if (!isEncrypted || password === null) return createPrivateKey(block).export({ type: 'pkcs8', format: 'der' });
  try {
    return createPrivateKey({ key: block, passphrase: password }).export({ type: 'pkcs8', format: 'der' });
  } catch (error) {
    if (!isUnsupported(error)) throw error;
    return oldKeyInPem(block, password);
  }
}

/** Decrypts a key that uses a legacy scheme, which Java still supports but OpenSSL 3 does not. */
function oldKeyInPem(block: string, password: string): Buffer {
  const convert = `convert it: ${keyConversion}`;
  const dekInfo = /^DEK-Info: *([\w-]{1,40})/m.exec(block)?.[1];
  if (dekInfo !== undefined) throw new KeyStoreError(`its key is encrypted with ${dekInfo}, which is not supported; ${convert}`);
  const [algorithm, encrypted] = partsOf(readValue(Buffer.from(block.replaceAll(/-----[^-]+-----/g, ''), 'base64')));
  try {
    const key = decryptByPassword(algorithm, octets(encrypted), password);
    // About one wrong password in 256 produces valid padding, so check the result too.
    if (!isPrivateKey(key)) throw new DerError('wrong password');
    return key;
  } catch (error) {
    if (error instanceof UnknownSchemeError) throw new KeyStoreError(`its key cannot be read: ${error.message}; ${convert}`);
    throw error;
  }
}

function isPrivateKey(key: Buffer): boolean {
  try {
    createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    return true;
  } catch {
    return false;
  }
}

function isUnsupported(error: unknown): boolean {
  return error instanceof Error && 'code' in error && /UNSUPPORTED|UNKNOWN_(CIPHER|PBE)/.test(String(error.code));
}

function assembled({ keys, trusted, others, hasRevocationList = false }: StoredKeys): KeyStore {
  const certificates = others.map(certificateOf);
  const entries = keys.map((der) => {
    const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
    return { key, chain: chainOf(key, certificates) };
  });
  const marked = trusted.map(certificateOf);
  // Without keys, every certificate is trusted. With keys, Java also trusts each key's own certificate.
  const implied = entries.length === 0 ? certificates : entries.flatMap(({ chain }) => chain.slice(0, 1));
  const isLoose = (one: X509Certificate): boolean => !entries.some(({ chain }) => chain.some(({ raw }) => raw.equals(one.raw)));
  return {
    entries,
    trusted: [...marked, ...implied],
    loose: entries.length === 0 ? [] : certificates.filter(isLoose),
    hasRevocationList,
  };
}

function chainOf(key: KeyObject, certificates: readonly X509Certificate[]): X509Certificate[] {
  const own = certificates.find((certificate) => certificate.checkPrivateKey(key));
  if (own === undefined) throw new KeyStoreError('none of its certificates matches its key');
  const chain = [own];
  for (let last = own; !last.checkIssued(last);) {
    const issuer = certificates.find((candidate) => !chain.includes(candidate) && last.checkIssued(candidate));
    if (issuer === undefined) break;
    chain.push(issuer);
    last = issuer;
  }
  return chain;
}

/** Describes a read error. OpenSSL's messages are unhelpful, and a failed decryption almost always means a wrong password. */
function reasonOf(error: unknown): string {
  if (error instanceof UnknownSchemeError) return `${error.message}; convert it: ${conversion}`;
  if (error instanceof DerError) return error.message;
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  if (/BAD_DECRYPT|BAD_PASSWORD|WRONG_FINAL|MISSING_PASSPHRASE|MAYBE_WRONG/i.test(code)) return 'wrong password';
  return `it cannot be read (${code === '' && error instanceof Error ? error.message : code})`;
}
