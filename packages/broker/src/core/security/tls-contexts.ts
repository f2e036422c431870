/**
 * The server-side TLS contexts of one listener, which are rebuilt when its certificates are replaced.
 *
 * Open connections keep the old certificate, and new connections get the new one. A replacement that cannot be read or would
 * break clients (a different subject, a missing host name) is logged and ignored. A new trust store still applies then, because
 * it may revoke a CA.
 */
import { constants } from 'node:crypto';
import { createSecureContext, type SecureContext, type SecureContextOptions, type Server, type TlsOptions } from 'node:tls';
import { errorMessageOf } from '@jackdaw/base';
import { openSslCipher, protocolRange, trustOptions } from '@jackdaw/client/security';
import { hasWeakSignature } from '@jackdaw/pki';
import { expectReplacement, nextRevalidationMs } from './certificate-rules.ts';
import type { ListenerSettings } from './listener-settings.ts';
import {
  fingerprintOf,
  pemOfChain,
  readTlsIdentity,
  soonestExpiry,
  TlsSettingError,
  trustStoreOf,
  type TlsIdentity,
} from './tls-identity.ts';
import { TrustedConnections } from './trusted-connections.ts';

interface Loaded {
  readonly identity: TlsIdentity;
  /** One entry for each key, in the same order as `identity.entries`. */
  readonly options: readonly SecureContextOptions[];
  readonly contexts: readonly SecureContext[];
  readonly fingerprint: string;
}

/** An additional certificate check that throws {@link TlsSettingError}. `before` holds the certificates being replaced. */
export type CertificateValidator = (identity: TlsIdentity, before: TlsIdentity | null) => void;

export class TlsContexts {
  readonly connections: TrustedConnections;
  readonly #settings: ListenerSettings;
  readonly #servers = new Map<Server, TlsOptions>();
  readonly #validators: CertificateValidator[] = [];
  #loaded: Loaded;
  /** The wall-clock time at which to check rejected certificates again, because they become valid or the old ones expire. */
  #revalidateAtMs = Number.POSITIVE_INFINITY;

  /** Throws {@link TlsSettingError} if the certificates cannot be loaded. */
  constructor(settings: ListenerSettings) {
    this.#settings = settings;
    this.#loaded = load(settings);
    this.connections = new TrustedConnections(this.identity.trusted);
  }

  get listener(): string {
    return this.#settings.listener;
  }

  /** The earliest expiry of the listener's certificates, in wall-clock ms. */
  get expiresMs(): number {
    return soonestExpiry(this.#loaded.identity);
  }

  get identity(): TlsIdentity {
    return this.#loaded.identity;
  }

  /** The options for the first key, which is used for clients without SNI and for outgoing connections. */
  get options(): SecureContextOptions {
    return this.#loaded.options[0] ?? {};
  }

  /** Returns the context whose certificate matches the SNI name, or else the first context. */
  contextFor(serverName: string): SecureContext | undefined {
    const { identity, contexts } = this.#loaded;
    const found = identity.entries.findIndex(({ chain }) => chain[0]?.checkHost(serverName) !== undefined);
    return contexts[Math.max(0, found)];
  }

  /**
   * Installs the current certificates on the server, and updates them when they are replaced. `others` are additional TLS
   * options.
   */
  serve(server: Server, others: TlsOptions = {}): void {
    this.#servers.set(server, others);
    this.connections.watch(server);
    this.#install(server, others);
  }

  /** Applies a check to the current certificates and to every replacement. Throws {@link TlsSettingError}. */
  addValidator(validate: CertificateValidator): void {
    validate(this.identity, null);
    this.#validators.push(validate);
  }

  /**
   * Reloads the certificates if their files or settings have changed, and returns true if it did. Throws TlsSettingError and
   * keeps the old ones if the new ones are unusable or peers would reject them. `nowMs` is wall-clock time.
   */
  refresh(nowMs: number): boolean {
    const fingerprint = fingerprintOf(this.#settings);
    if (fingerprint === this.#loaded.fingerprint && nowMs < this.#revalidateAtMs) return false;
    this.#loaded = { ...this.#loaded, fingerprint };
    this.#revalidateAtMs = Number.POSITIVE_INFINITY;
    try {
      this.#replaceAll(nowMs);
    } catch (error) {
      this.#tryReplaceTrustStore();
      throw error;
    }
    return true;
  }

  #replaceAll(nowMs: number): void {
    const { identity: before } = this.#loaded;
    const next = load(this.#settings);
    const replacement = { before, after: next.identity, nowMs };
    this.#revalidateAtMs = nextRevalidationMs(replacement);
    expectReplacement(this.#settings, replacement);
    this.#activate(next);
    this.#revalidateAtMs = Number.POSITIVE_INFINITY;
  }

  /**
   * Applies only the new trust store, and keeps the current keys, protocols and ciphers. Used when a whole replacement has
   * failed. Does nothing if the trust store cannot be loaded either.
   */
  #tryReplaceTrustStore(): void {
    try {
      const trusted = trustStoreOf(this.#settings)?.trusted;
      if (trusted === undefined) return;
      const options = this.#loaded.options.map((one) => ({ ...one, ...trustOptions(trusted) }));
      const contexts = options.map((one) => createSecureContext(one));
      this.#activate({ ...this.#loaded, identity: { ...this.#loaded.identity, trusted }, options, contexts });
    } catch (error) {
      // The caller reports why the whole replacement failed.
      if (!(error instanceof TlsSettingError)) throw error;
    }
  }

  #activate(next: Loaded): void {
    for (const validate of this.#validators) validate(next.identity, this.identity);
    this.#loaded = next;
    for (const [server, others] of this.#servers) this.#install(server, others);
    this.connections.onTrustStore(next.identity.trusted);
  }

  /**
   * Node's TLS server builds its own default context from the options and drops `allowPartialTrustChain` (up to Node 26).
   * Clients without SNI use that context, so it is replaced with ours. If Node ever renames the private field, clients whose
   * trusted CA is an intermediate will be rejected.
   */
  #install(server: Server, others: TlsOptions): void {
    server.setSecureContext({ ...this.options, ...others });
    Reflect.set(server, '_sharedCreds', this.#loaded.contexts[0]);
  }
}

/**
 * Disables session resumption, so that every connection presents its certificate. A resumed session would reuse an earlier
 * verification, even if the certificate has since expired or its CA has been removed from the trust store.
 */
export const noResumption = constants.SSL_OP_NO_TICKET;

/** Loads the certificates, protocols and ciphers without using them. Throws {@link TlsSettingError}. */
export function checkTlsSettings(settings: ListenerSettings): TlsIdentity {
  return load(settings).identity;
}

function load(settings: ListenerSettings): Loaded {
  const fingerprint = fingerprintOf(settings);
  const identity = readTlsIdentity(settings);
  const common = {
    ...versionsOf(settings),
    ...ciphersOf(settings),
    ...trustOptions(identity.trusted),
    secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_CIPHER_SERVER_PREFERENCE | noResumption,
  };
  // Only older releases of OpenSSL reject such a chain when it is loaded. All reject it as a peer, with an obscure error.
  if (identity.entries.some(({ chain }) => chain.some(hasWeakSignature))) {
    throw new TlsSettingError(settings.nameOf('ssl.keystore.location'), weakSignatureProblem);
  }
  try {
    const options = identity.entries.map((entry) => {
      return { ...common, key: entry.key.export({ type: 'pkcs8', format: 'pem' }), cert: pemOfChain(entry) };
    });
    return { identity, options, contexts: options.map((one) => createSecureContext(one)), fingerprint };
  } catch (cause) {
    throw new TlsSettingError(settings.nameOf('ssl.keystore.location'), keyStoreProblem(errorMessageOf(cause)), { cause });
  }
}

const remedy = (options: string): string => `reissue it (${options}), or create new certificates with jackdaw security init`;
const weakSignatureProblem =
  'a certificate in it is signed with SHA-1 or MD5, which can be forged; ' +
  remedy('openssl x509 -sha256, or keytool -sigalg SHA256withRSA');

/** Explains OpenSSL's errors for the weak certificates that Java still accepts. */
function keyStoreProblem(message: string): string {
  if (message.includes('md too weak')) return weakSignatureProblem;
  if (message.includes('key too small')) {
    const options = 'openssl req -newkey rsa:2048, or keytool -keyalg RSA -keysize 2048';
    return `a certificate in it has a key that is too short; ${remedy(options)}`;
  }
  return `it cannot be used for TLS (${message})`;
}

function versionsOf(settings: ListenerSettings): NonNullable<ReturnType<typeof protocolRange>> {
  const range = protocolRange(settings.list('ssl.enabled.protocols'));
  if (range !== null) return range;
  throw new TlsSettingError(
    settings.nameOf('ssl.enabled.protocols'),
    'it must include TLSv1.2 or TLSv1.3; older versions are insecure',
  );
}

function ciphersOf(settings: ListenerSettings): { ciphers?: string } {
  const names = settings.list('ssl.cipher.suites');
  if (names.length === 0) return {};
  const known = names.map(openSslCipher);
  const unknown = names.filter((_, i) => known[i] === null);
  if (unknown.length < names.length) return { ciphers: known.filter((name) => name !== null).join(':') };
  throw new TlsSettingError(
    settings.nameOf('ssl.cipher.suites'),
    `none of these cipher suites is supported: ${unknown.join(', ')}`,
  );
}
