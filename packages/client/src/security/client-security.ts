/**
 * Converts Kafka client properties (security.protocol, sasl.*, ssl.*) to client options, for the CLI and for mirrors. Keystores
 * may be PEM, PKCS#12 or JKS.
 */
import type { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import type { ConnectionOptions } from 'node:tls';
import { KeyStoreError, readKeyStore, readPem, type KeyStore } from '@jackdaw/pki';
import type { ClientOptions, SaslOptions } from '../options.ts';
import { accessTokens } from './access-token.ts';
import { openSslCipher, protocolRange } from './ciphers.ts';
import { JaasError, parseJaasLine } from './jaas.ts';
import { trustOptions } from './trust.ts';

/** An invalid security property. The message names the property, but never includes a value that could be secret. */
export class ClientSecurityError extends Error {
  override readonly name = 'ClientSecurityError';
  readonly hint: string | undefined;

  constructor(message: string, hint?: string) {
    super(message);
    this.hint = hint;
  }
}

type Properties = ReadonlyMap<string, string>;

/** Returns the TLS and SASL options that the properties describe. Throws a ClientSecurityError if they are invalid. */
export function clientSecurity(properties: Properties): Pick<ClientOptions, 'tls' | 'sasl'> {
  const protocol = (properties.get('security.protocol') ?? 'PLAINTEXT').toUpperCase();
  if (!['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'].includes(protocol)) {
    throw new ClientSecurityError(
      `security.protocol: "${protocol}" is unknown`,
      'one of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL',
    );
  }
  const tls = protocol.endsWith('SSL') ? tlsOptions(properties) : undefined;
  return {
    ...(tls === undefined ? {} : { tls }),
    ...(protocol.startsWith('SASL') ? { sasl: saslOptions(properties, tls) } : {}),
  };
}

function tlsOptions(properties: Properties): ConnectionOptions {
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
  return read(locationKey, () => readKeyStore(readFileSync(file), passwords), file);
}

function textIn(properties: Properties, key: string): string | undefined {
  const file = existingFile(properties, key);
  return file === undefined ? undefined : readFileSync(file, 'utf8');
}

function existingFile(properties: Properties, key: string): string | undefined {
  const file = properties.get(key);
  if (file !== undefined && !existsSync(file)) throw new ClientSecurityError(`${key}: file not found: ${file}`);
  return file;
}

function read(key: string, reading: () => KeyStore, file?: string): KeyStore {
  try {
    return reading();
  } catch (error) {
    if (!(error instanceof KeyStoreError)) throw error;
    throw new ClientSecurityError(`${key}: ${file === undefined ? '' : `${file}: `}${error.message}`);
  }
}

function saslOptions(properties: Properties, tls: ConnectionOptions | undefined): SaslOptions {
  const mechanism = (properties.get('sasl.mechanism') ?? 'PLAIN').toUpperCase();
  const options = jaasOptions(properties);
  if (mechanism === 'OAUTHBEARER') return { mechanism, token: tokens(properties, options, tls) };
  if (mechanism !== 'PLAIN' && mechanism !== 'SCRAM-SHA-256' && mechanism !== 'SCRAM-SHA-512') {
    const known = 'one of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER';
    throw new ClientSecurityError(`sasl.mechanism: "${mechanism}" is not supported`, known);
  }
  const username = options.get('username') ?? properties.get('sasl.username');
  const password = options.get('password') ?? properties.get('sasl.password');
  if (username === undefined || password === undefined) {
    throw new ClientSecurityError(
      'sasl.jaas.config: username and password are required',
      'for example …LoginModule required username="u" password="p";',
    );
  }
  const isDelegationToken = options.get('tokenauth')?.toLowerCase() === 'true';
  return { mechanism, username, password, ...(isDelegationToken ? { isDelegationToken } : {}) };
}

function jaasOptions(properties: Properties): ReadonlyMap<string, string> {
  const line = properties.get('sasl.jaas.config');
  if (line === undefined) return new Map();
  try {
    return parseJaasLine(line).options;
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    throw new ClientSecurityError(
      `sasl.jaas.config: ${error.message}`,
      'for example …LoginModule required username="u" password="p";',
    );
  }
}

/**
 * Creates the token provider. The client ID and secret have their own properties since Kafka 4.1, and were JAAS options before.
 */
function tokens(properties: Properties, options: ReadonlyMap<string, string>, tls?: ConnectionOptions): () => Promise<string> {
  const credentials = 'sasl.oauthbearer.client.credentials';
  const url = properties.get('sasl.oauthbearer.token.endpoint.url');
  const clientId = properties.get(`${credentials}.client.id`) ?? options.get('clientId');
  const clientSecret = properties.get(`${credentials}.client.secret`) ?? options.get('clientSecret');
  if (url === undefined || !URL.canParse(url)) {
    throw new ClientSecurityError('sasl.oauthbearer.token.endpoint.url is required for OAUTHBEARER');
  }
  if (!url.startsWith('file:') && (clientId === undefined || clientSecret === undefined)) {
    throw new ClientSecurityError(`${credentials}.client.id and .client.secret are both required for OAUTHBEARER`);
  }
  const scope = properties.get('sasl.oauthbearer.scope') ?? options.get('scope');
  const ca = Array.isArray(tls?.ca) ? tls.ca.map(String) : undefined;
  return accessTokens({ url, clientId: clientId ?? '', clientSecret: clientSecret ?? '', scope, ca });
}
