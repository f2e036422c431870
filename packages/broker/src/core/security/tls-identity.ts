/**
 * Loads a listener's keys and certificates as Kafka's `ssl.*` configs specify: from files (PEM, PKCS#12, JKS), from a directory
 * with a mounted Kubernetes TLS secret, or from PEM text in the config itself.
 */
import { Buffer } from 'node:buffer';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { X509Certificate } from 'node:crypto';
import { errorMessageOf, maxOf, minOf } from '@jackdaw/base';
import type { BrokerKey, StringKey } from '@jackdaw/metadata';
import { KeyStoreError, readKeyStore, readPem, type KeyEntry, type KeyStore } from '@jackdaw/pki';
import { readTextFile } from '@jackdaw/client/security';
import type { ListenerSettings } from './listener-settings.ts';

export interface TlsIdentity {
  /** The first entry is presented to clients that send no SNI name or an unknown one. */
  readonly entries: readonly KeyEntry[];
  /** The CAs trusted for peer certificates, or null to use the default CAs. */
  readonly trusted: readonly X509Certificate[] | null;
  /** True if the key store has certificates that are not part of any key's chain. */
  readonly hasLoose: boolean;
  /** True if the trust store has a certificate revocation list, which is not applied. */
  readonly hasRevocationList?: boolean;
}

/** An invalid TLS setting. `key` names the config to correct. */
export class TlsSettingError extends Error {
  override readonly name = 'TlsSettingError';
  readonly key: string;

  constructor(key: string, problem: string, options?: ErrorOptions) {
    super(problem, options);
    this.key = key;
  }
}

/** Throws {@link TlsSettingError} if the key store or trust store cannot be loaded. */
export function readTlsIdentity(settings: ListenerSettings): TlsIdentity {
  const { entries, loose } = keyStoreOf(settings);
  if (entries.length === 0) {
    throw new TlsSettingError(keyStoreKey(settings), 'it contains no private key, so the broker cannot authenticate itself');
  }
  const { trusted = null, hasRevocationList = false } = trustStoreOf(settings) ?? {};
  return { entries, trusted, hasLoose: loose.length > 0, hasRevocationList };
}

/** Returns a string that changes when the certificates are replaced. It covers file metadata and inline settings. */
export function fingerprintOf(settings: ListenerSettings): string {
  const files = (['ssl.keystore.location', 'ssl.truststore.location'] as const).map((key) => fileSignature(settings.string(key)));
  return JSON.stringify([files, changeableTexts.map((key) => settings.value(key))]);
}

const changeableTexts: readonly BrokerKey[] = [
  'ssl.keystore.key',
  'ssl.keystore.certificate.chain',
  'ssl.truststore.certificates',
  'ssl.keystore.password',
  'ssl.truststore.password',
  'ssl.key.password',
  'ssl.enabled.protocols',
  'ssl.cipher.suites',
];

/**
 * Returns the inline PEM text to use, or null to use the file. Inline text overrides a file, unless the file is set for this
 * listener and the text only for the whole broker.
 */
function inlineText(settings: ListenerSettings, key: StringKey, fileKey: StringKey): string | null {
  const hasOwnFile = settings.prefixedText(fileKey) !== null && settings.prefixedText(key) === null;
  return hasOwnFile ? null : settings.string(key);
}

function keyStoreOf(settings: ListenerSettings): KeyStore {
  const key = inlineText(settings, 'ssl.keystore.key', 'ssl.keystore.location');
  const chain = inlineText(settings, 'ssl.keystore.certificate.chain', 'ssl.keystore.location');
  const keyPassword = settings.string('ssl.key.password');
  if (key !== null || chain !== null) {
    if (key === null)
      throw new TlsSettingError(settings.nameOf('ssl.keystore.certificate.chain'), 'it also requires ssl.keystore.key');
    if (chain === null)
      throw new TlsSettingError(settings.nameOf('ssl.keystore.key'), 'it also requires ssl.keystore.certificate.chain');
    return explained(settings.nameOf('ssl.keystore.key'), () => readPem(`${unfolded(key)}\n${unfolded(chain)}`, keyPassword));
  }
  const path = settings.string('ssl.keystore.location');
  if (path === null) {
    const remedy = 'set it to a PEM, PKCS#12 or JKS file, which jackdaw security init can create';
    throw new TlsSettingError(settings.nameOf('ssl.keystore.location'), `a listener with TLS needs a certificate; ${remedy}`);
  }
  const passwords = { store: settings.string('ssl.keystore.password'), key: keyPassword };
  return explained(settings.nameOf('ssl.keystore.location'), () => readKeyStore(readKeyFile(path), passwords));
}

/** The file names in a Kubernetes secret of type `kubernetes.io/tls`. */
const secretFiles = ['tls.key', 'tls.crt'];

function isDirectory(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

function readKeyFile(path: string): Buffer {
  if (!isDirectory(path)) return readFileSync(path);
  return Buffer.from(secretFiles.map((name) => readTextFile(join(path, name))).join('\n'));
}

export function trustStoreOf(settings: ListenerSettings): KeyStore | null {
  const text = inlineText(settings, 'ssl.truststore.certificates', 'ssl.truststore.location');
  if (text !== null) return explained(settings.nameOf('ssl.truststore.certificates'), () => readPem(unfolded(text), null));
  const path = settings.string('ssl.truststore.location');
  if (path === null) return null;
  const passwords = { store: settings.string('ssl.truststore.password'), key: null };
  const name = settings.nameOf('ssl.truststore.location');
  const store = explained(name, () => readKeyStore(readFileSync(path), passwords));
  if (store.trusted.length === 0) throw new TlsSettingError(name, 'it contains no trusted certificate');
  return store;
}

function keyStoreKey(settings: ListenerSettings): string {
  const key = inlineText(settings, 'ssl.keystore.key', 'ssl.keystore.location');
  return settings.nameOf(key === null ? 'ssl.keystore.location' : 'ssl.keystore.key');
}

/** Restores the line breaks that OpenSSL requires in PEM text. Config files and environment variables often lose them. */
function unfolded(pem: string): string {
  return pem
    .replaceAll(String.raw`\n`, '\n')
    .replaceAll(
      /(-----BEGIN [A-Z0-9 ]+-----)([^-]*)(-----END [A-Z0-9 ]+-----)/g,
      (_whole, begin: string, body: string, end: string) => {
        const lines = body.includes(':') ? body.trim() : (body.replaceAll(/\s/g, '').match(/.{1,64}/g) ?? []).join('\n');
        return `${begin}\n${lines}\n${end}\n`;
      },
    );
}

function explained(key: string, read: () => KeyStore): KeyStore {
  try {
    return read();
  } catch (cause) {
    if (cause instanceof KeyStoreError) throw new TlsSettingError(key, cause.message, { cause });
    throw new TlsSettingError(key, `it cannot be read (${errorMessageOf(cause)})`, { cause });
  }
}

/** Follows symlinks, because orchestrators replace secrets by pointing a symlink at a new directory. */
function fileSignature(path: string | null): string | null {
  if (path === null) return null;
  if (isDirectory(path)) return secretFiles.map((name) => fileSignature(join(path, name))).join();
  const stat = statSync(path, { throwIfNoEntry: false });
  return stat === undefined ? 'missing' : `${stat.ino}:${stat.size}:${stat.mtimeMs}`;
}

/** Returns the earliest expiry of the certificates that the listener presents, and of the trusted CAs that they depend on. */
export function soonestExpiry({ entries, trusted }: Pick<TlsIdentity, 'entries' | 'trusted'>): number {
  const presented = entries.flatMap(({ chain }) => chain.map(({ validTo }) => Date.parse(validTo)));
  const lastInChains = entries.flatMap(({ chain }) => chain.slice(-1));
  return minOf([...presented, ...lastInChains.map((certificate) => issuerExpiry(certificate, trusted ?? []))]);
}

/**
 * Returns when a certificate's issuers among the trusted CAs expire, or Infinity if it has none there. A CA that was renewed with
 * the same key may be trusted in both versions, and then the later one counts.
 */
function issuerExpiry(certificate: X509Certificate, trusted: readonly X509Certificate[]): number {
  const issuers = trusted.filter((one) => certificate.checkIssued(one) && certificate.verify(one.publicKey));
  if (issuers.length === 0) return Number.POSITIVE_INFINITY;
  const others = trusted.filter((one) => !issuers.includes(one));
  return maxOf(issuers.map((issuer) => Math.min(Date.parse(issuer.validTo), issuerExpiry(issuer, others))));
}

/** Returns the certificate chain as PEM, the format that Node expects. */
export function pemOfChain({ chain }: KeyEntry): Buffer {
  return Buffer.from(chain.map((certificate) => certificate.toString()).join(''));
}
