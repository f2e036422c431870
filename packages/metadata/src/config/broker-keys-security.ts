/**
 * Broker keys for TLS and SASL that Jackdaw honours. Most can stand for one listener, as `listener.name.<listener>.<key>`
 * (listener-keys.ts); types and defaults are Kafka's.
 */

import type { ConfigKey } from './config-key.ts';
import { readKeyTable } from './key-table.ts';

const tls = `
ssl.allow.dn.changes boolean false - ro low
  Whether a certificate that is replaced while the broker runs may have another subject.
ssl.allow.san.changes boolean false - ro low
  Whether it may lack names that the one before had.
ssl.cipher.suites list '' - broker medium
  Cipher suites, under Java's names or OpenSSL's; unset, those that Node.js takes for safe.
ssl.client.auth string none {required,requested,none} broker medium
  Whether clients must show a certificate (required), may (requested) or are not asked. On a SASL listener it counts only
  with the listener's prefix, as in Kafka.
ssl.enabled.protocols list TLSv1.2,TLSv1.3 - broker medium
  Versions of TLS. Older ones than 1.2 are left out.
ssl.endpoint.identification.algorithm string https - broker low
  Between brokers: https checks that the certificate of a broker has its host name; empty checks nothing but the authority.
ssl.key.password password null - broker medium
  Password of the private key; unset, that of the key store.
ssl.keystore.certificate.chain password null - broker medium
  The broker's certificate and its issuers as PEM text, together with ssl.keystore.key.
ssl.keystore.key password null - broker medium
  The private key as PEM text, PKCS#8.
ssl.keystore.location string null - broker medium
  File with the broker's key and certificates: PEM, PKCS#12 or JKS, whatever ssl.keystore.type says. Read again when it
  changes. Several keys in one file are chosen by the name that a client asks for (SNI).
ssl.keystore.password password null - broker medium
  Password of that file.
ssl.principal.mapping.rules string DEFAULT - ro low
  What clients with certificates are called: RULE:pattern/replacement/[LU], the first that fits; DEFAULT is the whole subject.
ssl.truststore.certificates password null - broker medium
  Authorities as PEM text, instead of a file.
ssl.truststore.location string null - broker medium
  File with the authorities that sign clients' and brokers' certificates; unset, those that every system trusts. Read again
  when it changes.
ssl.truststore.password password null - broker medium
  Password of that file; PEM needs none.
`;

const sasl = `
connection.failed.authentication.delay.ms int 100 >=0 ro low
  How long a client waits for the answer to a login that failed.
connections.max.reauth.ms long 0 - ro medium
  How long a login counts; then the client logs in again on the same connection, or is disconnected. 0: as long as the
  connection, or as long as its token.
sasl.enabled.mechanisms list GSSAPI - broker medium
  PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER. Kafka's default, GSSAPI, is not supported; unset, those count for which
  there is a listener.name.<listener>.<mechanism>.sasl.jaas.config. Read at startup; a dynamic value is rejected.
sasl.jaas.config password null - broker medium
  A login module with its users, as in Kafka: user_<name>="password" lets somebody in. Kafka wants it as
  listener.name.<listener>.<mechanism>.sasl.jaas.config; without the prefix it counts for all listeners.
  Read at startup; a dynamic value is rejected.
sasl.mechanism.inter.broker.protocol string GSSAPI - broker medium
  Whose username and password brokers log in with to each other where security.inter.broker.protocol is SASL_PLAINTEXT.
  Read at startup; a dynamic value is rejected.
sasl.oauthbearer.allow.unverified.audience boolean false - ro medium
  Takes tokens for any audience when sasl.oauthbearer.expected.audience is not set.
sasl.oauthbearer.allow.unverified.issuer boolean false - ro medium
  Takes tokens of any issuer when sasl.oauthbearer.expected.issuer is not set.
sasl.oauthbearer.clock.skew.seconds int 30 - ro low
  By how much the clocks of broker and identity provider may differ.
sasl.oauthbearer.expected.audience list '' - ro high
  The token's aud must be one of these.
sasl.oauthbearer.expected.issuer string null - ro high
  The token's iss must be this.
sasl.oauthbearer.jwks.endpoint.refresh.ms long 3600000 - ro low
  How often the provider's keys are fetched.
sasl.oauthbearer.jwks.endpoint.url string null - ro medium
  Where the identity provider's public keys are: https://, http:// or file://.
sasl.oauthbearer.sub.claim.name string sub - ro low
  The token's claim that names the user.
sasl.server.callback.handler.class class null - ro medium
  Kafka's own classes are built in; any other stops the start.
sasl.server.max.receive.size int 524288 - ro medium
  Largest message of a login. Unset, 65536.
security.inter.broker.protocol string PLAINTEXT {PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL} ro medium
  How brokers speak to each other; docs/security.md says what each value means for gRPC.
`;

const own = `
config.providers list '' - cluster low
  Names under which values can refer to secrets that are kept elsewhere, as in \${name:path:key}. config.providers.<name>.class is
  Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider, with their parameters. env, file and directory are
  there without it. Clients cannot add any.
admin.security.protocol string PLAINTEXT {PLAINTEXT,SSL} ro medium
  SSL serves /metrics and /health/* over HTTPS, with the certificates of listener.name.admin.ssl.* or ssl.*.
jackdaw.http.password.sources list '' - ro medium
  Whose passwords the console, the schema registry and the HTTP gateway accept: names of SASL listeners, and SCRAM-SHA-256 or
  SCRAM-SHA-512 for the stored users. If empty, they accept the passwords that a client listener accepts.
jackdaw.jaas.file string null - ro medium
  Login file in JAAS's format, with a context KafkaServer or <listener>.KafkaServer. KAFKA_OPTS sets it, too, with
  -Djava.security.auth.login.config=FILE.
jackdaw.login.timeout.ms int 10000 >=1 ro medium
  Time in which a connection on a secured listener must have logged in.
jackdaw.max.logins.per.ip int 1000 >=1 ro medium
  Connections from one address that have not logged in yet; one more is closed at once.
jackdaw.plaintext.brokers.allowed boolean false - ro medium
  With TLS between brokers: brokers without it are spoken to as well. For the time in which a running cluster changes over.
`;

export const securityBrokerKeys: readonly ConfigKey[] = [tls, sasl, own].flatMap((text) =>
  readKeyTable(text, { status: 'honoured' }),
);
