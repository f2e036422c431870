/** Converts Kafka's `ssl.*` settings to TLS options, for a broker or an identity provider. Stores may be PEM, PKCS#12 or JKS. */
import type { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { rootCertificates, type ConnectionOptions } from 'node:tls';
import { errorMessageOf } from '@jackdaw/base';
import { KeyStoreError, readKeyStore, readPem, type KeyStore } from '@jackdaw/pki';
import { openSslCipher, protocolRange } from './ciphers.ts';
import { ClientSecurityError, type TrackedSettings } from './settings.ts';
import { trustOptions } from './trust.ts';
import { decodeText } from './text-file.ts';

type Properties = Pick<TrackedSettings, 'get'>;

/** As in Kafka, the `ssl.*` options of OAUTHBEARER's JAAS config apply to the identity provider, if its URL uses HTTPS. */
export function providerTlsOptions(url: string, jaasOptions: TrackedSettings): ConnectionOptions {
  if (new URL(url).protocol !== 'https:') return {};
  // A store's format is detected, so its type deserves no warning.
  for (const name of ['ssl.truststore.type', 'ssl.keystore.type']) jaasOptions.get(name);
  try {
    return tlsOptions(jaasOptions);
  } catch (error) {
    if (!(error instanceof ClientSecurityError)) throw error;
    jaasOptions.problems.add(`ssl.* (${error.message})`);
    return {};
  }
}

/** Unless an identity provider has a truststore of its own, trusts the default CAs and those of the Kafka connection (PEM). */
export function withFallbackTrust(provider: ConnectionOptions, kafkaCas: readonly string[] | undefined): ConnectionOptions {
  if (provider.ca !== undefined || kafkaCas === undefined) return provider;
  return { ...provider, ca: [...rootCertificates, ...extraCertificates(), ...kafkaCas], allowPartialTrustChain: true };
}

/** Node.js ignores NODE_EXTRA_CA_CERTS for a connection that lists its CAs, and `rootCertificates` does not include them. */
function extraCertificates(): string[] {
  const file = process.env['NODE_EXTRA_CA_CERTS'];
  try {
    return file === undefined ? [] : [readFileSync(file, 'utf8')];
  } catch {
    // Node.js itself warns about an unreadable file.
    return [];
  }
}

export function tlsOptions(properties: Properties): ConnectionOptions {
  const skipsHostname = properties.get('ssl.endpoint.identification.algorithm') === '';
  return {
    ...trustOptions(trustedAuthorities(properties)),
    ...ownCertificate(properties),
    ...versions(properties),
    ...(skipsHostname ? { checkServerIdentity: (): undefined => undefined } : {}),
  };
}

function trustedAuthorities(properties: Properties): readonly X509Certificate[] | null {
  const text = properties.get('ssl.truststore.certificates');
  const store =
    text === undefined
      ? storeIn(properties, 'ssl.truststore.location', 'ssl.truststore.password')
      : read('ssl.truststore.certificates', () => readPem(text, null));
  return store?.trusted ?? null;
}

function ownCertificate(properties: Properties): ConnectionOptions {
  const password = properties.get('ssl.key.password') ?? null;
  const texts = ['ssl.keystore.certificate.chain', 'ssl.keystore.key'].map((key) => properties.get(key));
  const files = ['ssl.certificate.location', 'ssl.key.location'].map((key) => textIn(properties, key));
  const pem = [...texts, ...files].filter((text) => text !== undefined).join('\n');
  const store =
    pem === ''
      ? storeIn(properties, 'ssl.keystore.location', 'ssl.keystore.password')
      : read('ssl.keystore.key', () => readPem(pem, password));
  const [entry] = store?.entries ?? [];
  if (entry === undefined) return {};
  const key = entry.key.export({ type: 'pkcs8', format: 'pem' });
  return { key, cert: entry.chain.map((certificate) => certificate.toString()).join('') };
}

function versions(properties: Properties): ConnectionOptions {
  const listed = (key: string): string[] => (properties.get(key) ?? '').split(',').flatMap((item) => item.trim() || []);
  const protocols = listed('ssl.enabled.protocols');
  const range = protocols.length === 0 ? {} : protocolRange(protocols);
  if (range === null) throw new ClientSecurityError('ssl.enabled.protocols must include TLSv1.2 or TLSv1.3');
  const suites = listed('ssl.cipher.suites').flatMap((name) => openSslCipher(name) ?? []);
  return { ...range, ...(suites.length === 0 ? {} : { ciphers: suites.join(':') }) };
}

function storeIn(properties: Properties, locationKey: string, passwordKey: string): KeyStore | undefined {
  const file = existingFile(properties, locationKey);
  if (file === undefined) return undefined;
  const passwords = { store: properties.get(passwordKey) ?? null, key: properties.get('ssl.key.password') ?? null };
  return read(locationKey, () => readKeyStore(readFile(locationKey, file), passwords), file);
}

/** Returns the contents of the file that a setting names. */
export function textIn(properties: Properties, key: string): string | undefined {
  const file = existingFile(properties, key);
  return file === undefined ? undefined : decodeText(readFile(key, file));
}

function existingFile(properties: Properties, key: string): string | undefined {
  const file = properties.get(key);
  if (file !== undefined && !existsSync(file)) throw new ClientSecurityError(`${key}: file not found: ${file}`);
  return file;
}

function readFile(key: string, file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new ClientSecurityError(`${key}: cannot read ${file}: ${errorMessageOf(error)}`);
  }
}

function read(key: string, reading: () => KeyStore, file?: string): KeyStore {
  try {
    return reading();
  } catch (error) {
    if (!(error instanceof KeyStoreError)) throw error;
    throw new ClientSecurityError(`${key}: ${file === undefined ? '' : `${file}: `}${error.message}`);
  }
}
