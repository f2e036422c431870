/**
 * Chooses the protection of inter-broker links.
 *
 * Brokers use gRPC on the controller listener for both metadata and replication, so the stronger of the controller listener's
 * protocol and the inter-broker protocol applies. SSL and SASL_SSL use mutual TLS. SASL_PLAINTEXT has no certificates, so it
 * uses TLS with a pre-shared key derived from the brokers' SASL login.
 */
import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { variableStem } from '../../runtime/config/environment.ts';
import { previousPasswordOf } from '../../runtime/config/permissive-settings.ts';
import type { Notices } from '../../runtime/logging/notices.ts';
import { linkProtocols, namesAnyHost, type LinkSecurity } from '../../runtime/rpc/link-security.ts';
import { clientAuth, allowsKeyUsage, chainsToTrustStore, serverAuth } from './certificate-rules.ts';
import { ListenerSettings } from './listener-settings.ts';
import { brokerLoginOf, SaslSettingError, type BrokerLogin } from './sasl-settings.ts';
import { sharedSecret } from './shared-secret.ts';
import { TlsAcceptor } from './tls-acceptor.ts';
import type { TlsContexts } from './tls-contexts.ts';
import { TlsSettingError, type TlsIdentity } from './tls-identity.ts';

export const trustedNetworkKey = 'jackdaw.inter.broker.network.trusted';
/** Stands for the inter-broker password in error messages and in the manual. */
export const passwordPlaceholder = '<a new secret>';

const handshakeTimeoutMs = 5_000;

/** Returns null if inter-broker links are unprotected. `open` loads the controller listener's certificates. */
export function linkSecurityOf(config: BrokerConfig, open: () => TlsContexts, log: Notices): LinkSecurity | null {
  if (config.linkProtection === 'none') return null;
  const settings = new ListenerSettings(config.view, config.controllerListener.name);
  const common = {
    isOptional: config.view.boolean('jackdaw.plaintext.brokers.allowed'),
    onRejected: (client: string, reason: string) =>
      log.warnRateLimited({ client, reason }, `rejected an inter-broker link from ${client}: ${reason}`),
    onPlaintextPeer: (host: string) => log.warnRateLimited({}, plaintextPeerWarning(config, host)),
  };
  if (config.linkProtection === 'login') {
    const { server, client, fallbacks } = sharedSecret(expectBrokerLogin(settings), previousPasswordOf(config.view));
    const acceptor = new TlsAcceptor({ contexts: null, clientAuth: 'none', handshakeTimeoutMs, others: server });
    return { ...common, acceptor, client: () => client, fallbacks, areNamesChecked: false, isSaslPlaintext: true };
  }
  const contexts = open();
  contexts.addValidator((identity, before) => {
    expectUsable(identity, settings);
    if (before !== null && chainsToTrustStore(before)) expectTrustedHere(identity, settings);
  });
  const others = { ALPNProtocols: [...linkProtocols] };
  const acceptor = new TlsAcceptor({ contexts, clientAuth: 'required', handshakeTimeoutMs, others, checkCertificate });
  const areNamesChecked = settings.string('ssl.endpoint.identification.algorithm') !== '';
  const beginHandshake = (): ((socket: TLSSocket) => void) => contexts.connections.beginHandshake();
  return { ...common, acceptor, client: () => contexts.options, beginHandshake, areNamesChecked };
}

/** Kafka allows plaintext controllers beside secured brokers, because it replicates over a different listener. */
function plaintextPeerWarning({ linkProtection, controllerListener: { name } }: BrokerConfig, host: string): string {
  const jaasVariable = `KAFKA_LISTENER_NAME_${variableStem(name)}_PLAIN_SASL_JAAS_CONFIG`;
  const [protocol, credentials] =
    linkProtection === 'certificates'
      ? [
          'SSL',
          "give it a key store and this node's trust store (in a Compose file, copy the KAFKA_SSL_* lines and their volume)",
        ]
      : [
          'SASL_PLAINTEXT',
          `add the brokers' login: ${jaasVariable}=org.apache.kafka.common.security.plain.PlainLoginModule required ` +
            'username="…" password="…";',
        ];
  return (
    `cannot connect to ${host}: its ${name} listener is plaintext, but this node secures that listener, which also carries ` +
    `replication in Jackdaw. On ${host}, put ${name}:${protocol} in listener.security.protocol.map ` +
    `(KAFKA_LISTENER_SECURITY_PROTOCOL_MAP), and ${credentials}`
  );
}

/**
 * Returns the reason to reject an inter-broker peer whose certificate is only for clients, or null. The check is needed because
 * the brokers' CA may also sign client certificates.
 */
function checkCertificate(certificate: X509Certificate): string | null {
  if (allowsKeyUsage(certificate, serverAuth)) return null;
  return "the certificate is a client's, not a broker's (extendedKeyUsage lacks serverAuth)";
}

/** A broker is both a TLS server and a TLS client, so its certificate must allow both uses and it needs a trust store. */
export function expectUsable({ entries, trusted }: TlsIdentity, settings: ListenerSettings): void {
  if (trusted === null) {
    const problem = 'brokers authenticate each other with certificates, so a trust store with the CA that signs them is required';
    throw new TlsSettingError(settings.nameOf('ssl.truststore.location'), problem);
  }
  const leaf = entries[0]?.chain[0];
  if (leaf === undefined || allowsKeyUsage(leaf, clientAuth)) return;
  const problem =
    'brokers also use this certificate as clients, but it is valid only for servers (extendedKeyUsage lacks ' +
    `clientAuth); configure one that allows both under listener.name.${settings.listener.toLowerCase()}.`;
  throw new TlsSettingError(settings.nameOf('ssl.keystore.location'), problem);
}

/**
 * Returns a warning if the certificate cannot identify a joining node (rpc/checked-peers.ts), or null. Kafka also accepts a host
 * name in the common name, so certificates from a Kafka cluster may have no alternative names.
 */
export function alternativeNameWarning({ entries }: TlsIdentity, settings: ListenerSettings): string | null {
  const leaf = entries[0]?.chain[0];
  if (leaf === undefined || namesAnyHost(leaf) || settings.string('ssl.endpoint.identification.algorithm') === '') return null;
  return 'its certificate has no host as a subject alternative name, which a node needs to join a cluster: reissue it with one';
}

export const notTrustedHere =
  'the trust store of this listener lacks the CA of its own certificate: brokers with the same trust store will reject ' + 'it';

/**
 * Throws unless the certificate chains to this listener's own trust store. That is Kafka's rule for replacing inter-broker
 * certificates (`SslFactory.SslEngineValidator`).
 */
function expectTrustedHere(identity: TlsIdentity, settings: ListenerSettings): void {
  if (!chainsToTrustStore(identity)) throw new TlsSettingError(settings.nameOf('ssl.keystore.location'), notTrustedHere);
}

/** Returns the SASL login with which brokers authenticate each other. Throws SaslSettingError if it is missing or unsafe. */
export function expectBrokerLogin(settings: ListenerSettings): BrokerLogin {
  const login = findBrokerLogin(settings);
  if (login !== null) {
    if (!settings.view.boolean(trustedNetworkKey)) expectSecretPassword(login);
    return login;
  }
  const problem =
    'SASL_PLAINTEXT between brokers requires a shared username and password; set them in the JAAS config of the ' +
    "inter-broker listener (with Bitnami's variables, in KAFKA_INTER_BROKER_USER and KAFKA_INTER_BROKER_PASSWORD), " +
    'or use SASL_SSL with certificates';
  throw new SaslSettingError('security.inter.broker.protocol', problem);
}

/** A password that anyone can guess protects the controller listener no better than PLAINTEXT does. */
function expectSecretPassword({ username, password }: BrokerLogin): void {
  const isEmpty = password.trim() === '';
  if (!isEmpty && password !== passwordPlaceholder && password !== '…') return;
  const problem =
    `the inter-broker password of "${username}" is ${isEmpty ? 'empty' : `the placeholder "${password}"`}, so any machine ` +
    'could join as a broker and read all data; put the same secret in the JAAS config of every node, and check any variable ' +
    'or file that it references. For a running cluster, see docs/operate/security.md#rotate-the-inter-broker-password';
  throw new SaslSettingError('sasl.jaas.config', problem);
}

export function findBrokerLogin(settings: ListenerSettings): BrokerLogin | null {
  const interBroker = new ListenerSettings(settings.view, settings.string('inter.broker.listener.name') ?? 'SASL_PLAINTEXT');
  for (const one of [interBroker, settings]) {
    for (const name of brokerMechanismsOf(settings)) {
      const login = brokerLoginOf(one, name);
      if (login !== null) return login;
    }
  }
  return null;
}

/** Returns the mechanisms whose JAAS config may hold the brokers' login, in order of preference. */
export function brokerMechanismsOf(settings: ListenerSettings): string[] {
  const mechanism = settings.string('sasl.mechanism.inter.broker.protocol')?.toUpperCase() ?? '';
  return mechanism === 'GSSAPI' ? ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] : [mechanism];
}
