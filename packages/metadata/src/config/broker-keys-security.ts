/**
 * The supported broker configs for TLS and SASL. Most can be set per listener as `listener.name.<listener>.<key>`
 * (listener-keys.ts). Types and defaults match Kafka's.
 */

import { readKeyTable } from './key-table.ts';

const tls = `
ssl.allow.dn.changes boolean false - ro low
  Whether a certificate that is replaced at runtime may have a different distinguished name.
ssl.allow.san.changes boolean false - ro low
  Whether a certificate that is replaced at runtime may drop subject alternative names.
ssl.cipher.suites list '' - broker medium
  Allowed cipher suites, by their Java or OpenSSL names. Defaults to those of Node.js.
ssl.client.auth string none {required,requested,none} broker medium
  Whether a client certificate is required, optional (requested) or not requested (none). As in Kafka, a SASL listener uses this
  config only if it has the listener prefix. Read at startup; a dynamic value is rejected.
ssl.enabled.protocols list TLSv1.2,TLSv1.3 - broker medium
  Allowed TLS versions. Versions older than 1.2 are ignored.
ssl.endpoint.identification.algorithm string https - broker low
  Hostname verification between brokers: https enables it. If empty, only the certificate chain is verified. Read at startup; a
  dynamic value is rejected.
ssl.key.password password null - broker medium
  Password of the private key. Defaults to the keystore password.
ssl.keystore.certificate.chain password null - broker medium
  The broker's certificate chain in PEM format. Use together with ssl.keystore.key.
ssl.keystore.key password null - broker medium
  The broker's private key in PEM format (PKCS#8).
ssl.keystore.location string null - broker medium
  Keystore file with the broker's key and certificates. The format (PEM, PKCS#12 or JKS) is detected regardless of
  ssl.keystore.type. The file is reloaded when it changes. If it has several keys, SNI selects one.
ssl.keystore.password password null - broker medium
  Password of the keystore file.
ssl.principal.mapping.rules string DEFAULT - ro low
  Rules that map a client certificate's distinguished name to a principal, as RULE:pattern/replacement/[LU]. The first match
  wins. DEFAULT uses the full name.
ssl.truststore.certificates password null - broker medium
  Trusted CA certificates in PEM format, as an alternative to a truststore file.
ssl.truststore.location string null - broker medium
  Truststore file with the CAs that sign client and broker certificates. Defaults to the well-known public CAs. The file is
  reloaded when it changes.
ssl.truststore.password password null - broker medium
  Password of the truststore file. Not needed for PEM.
`;

const sasl = `
connection.failed.authentication.delay.ms int 100 >=0 ro low
  How long the broker delays its response to a failed authentication.
connections.max.reauth.ms long 0 - ro medium
  Lifetime of a SASL session. A client that has not re-authenticated by then is disconnected. With 0, a session lasts as long as
  the connection, or until its token expires.
sasl.enabled.mechanisms list GSSAPI - broker medium
  Enabled SASL mechanisms: PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER. Kafka's default, GSSAPI, is not supported. If
  unset, every mechanism with a listener.name.<listener>.<mechanism>.sasl.jaas.config is enabled. Read at startup; a dynamic
  value is rejected.
sasl.jaas.config password null - broker medium
  JAAS login module, in which user_<name>="password" defines a user. Kafka requires the prefix
  listener.name.<listener>.<mechanism>; without it, the value applies to all listeners. Read at startup; a dynamic value is
  rejected.
sasl.mechanism.inter.broker.protocol string GSSAPI - broker medium
  The mechanism whose username and password brokers use to authenticate to each other if security.inter.broker.protocol is
  SASL_PLAINTEXT. Read at startup; a dynamic value is rejected.
sasl.oauthbearer.allow.unverified.audience boolean false - ro medium
  Whether to accept tokens for any audience if sasl.oauthbearer.expected.audience is not set.
sasl.oauthbearer.allow.unverified.issuer boolean false - ro medium
  Whether to accept tokens from any issuer if sasl.oauthbearer.expected.issuer is not set.
sasl.oauthbearer.clock.skew.seconds int 30 - ro low
  Allowed clock skew between the broker and the identity provider.
sasl.oauthbearer.expected.audience list '' - ro high
  Accepted values of the token's aud claim.
sasl.oauthbearer.expected.issuer string null - ro high
  Required value of the token's iss claim.
sasl.oauthbearer.jwks.endpoint.refresh.ms long 3600000 - ro low
  How often the identity provider's JWKS is refreshed.
sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms long 10000 - ro low
  Longest delay between attempts to fetch the JWKS.
sasl.oauthbearer.jwks.endpoint.retry.backoff.ms long 100 - ro low
  First delay after a failure to fetch the JWKS.
sasl.oauthbearer.jwks.endpoint.url string null - ro medium
  URL of the identity provider's JWKS: https://, http:// or file://.
sasl.oauthbearer.sub.claim.name string sub - ro low
  The token claim that contains the user name.
sasl.server.callback.handler.class class null - ro medium
  Kafka's own callback handlers are built in. Any other class prevents startup.
sasl.server.max.receive.size int 524288 - ro medium
  Maximum size of a request before authentication completes. If unset, the limit is 65536.
security.inter.broker.protocol string PLAINTEXT {PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL} ro medium
  Security protocol between brokers. See docs/operate/security.md for how each value applies to gRPC.
`;

const custom = `
config.providers list '' - cluster low
  Names of the providers that resolve references to external secrets, such as \${name:path:key}. config.providers.<name>.class
  must be Kafka's FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider. The providers env, file and directory are
  predefined. Clients cannot add providers.
admin.security.protocol string null {PLAINTEXT,SSL} ro medium
  SSL serves the console, /metrics and /health/* over HTTPS, using the certificates in listener.name.admin.ssl.* or ssl.*. If
  unset, a port that takes passwords or tokens from other machines uses HTTPS if a client listener has TLS, with the same
  certificate. Plain HTTP then gets only health and metrics without names.
jackdaw.metrics.password password null - ro medium
  Password of the HTTP user metrics, who can read /metrics and /health/* and nothing else. If clients must log in, other machines
  need it to see the names of topics, groups, users and clients there. At least 16 characters. An empty value counts as unset.
jackdaw.http.password.sources list '' - ro medium
  Credentials that the console, the schema registry and the HTTP gateway accept: names of SASL listeners, and SCRAM-SHA-256 or
  SCRAM-SHA-512 for SCRAM users. If empty, they accept any password that a client listener accepts. It also selects the
  listeners whose rules apply to bearer tokens.
jackdaw.jaas.file string null - ro medium
  JAAS file with a KafkaServer or <listener>.KafkaServer section. Can also be set with -Djava.security.auth.login.config=FILE in
  KAFKA_OPTS.
jackdaw.inter.broker.previous.password password null - ro medium
  The old inter-broker password, which a node accepts and uses beside the new one in its JAAS config. Set it only while
  rotating that password. It applies if inter-broker traffic uses SASL_PLAINTEXT. An empty value counts as unset.
jackdaw.login.timeout.ms int 30000 >=1 ro medium
  Time within which a connection to a secured listener must complete its TLS handshake, and then its SASL authentication.
jackdaw.max.logins.per.ip int 5000 >=1 cluster medium
  Maximum number of unauthenticated connections from one address. Further connections are closed immediately. If unset, it is at
  least half of max.connections.
jackdaw.sasl.oauthbearer.allow.unsigned boolean false - ro low
  For tests: OAUTHBEARER listeners without a key URL accept unsigned tokens, so anyone can log in as any user.
jackdaw.plaintext.brokers.allowed boolean false - ro medium
  Whether a broker that authenticates other brokers also communicates with those that use PLAINTEXT. Set it only while you
  secure a running cluster.
jackdaw.inter.broker.network.trusted boolean false - ro medium
  Declares that only brokers can reach the controller listener, so that they may use PLAINTEXT although clients must log in.
  Any process that does reach that port can join as a broker and read all data.
jackdaw.sasl.oauthbearer.groups.claim.name string null - ro medium
  The token claim, or dotted path, that lists the user's groups for Group: ACLs.
jackdaw.sasl.oauthbearer.groups.claim.required boolean false - ro medium
  Whether to reject a token that lacks the groups claim. Otherwise its user gets no group's permissions, and every DENY for a
  group applies to it.
jackdaw.sasl.oauthbearer.groups.claim.omitted.if.empty boolean false - ro medium
  Set to true if the identity provider omits the groups claim only for users without groups, as Keycloak and Amazon Cognito do.
  No DENY for a group then applies to a token without the claim.
jackdaw.sasl.oauthbearer.groups.claim.delimiter string none {none,comma,semicolon,space} ro low
  What separates the groups if the claim is a single string. With none, that string is one group. Lists are never split. If
  this is unset, every DENY for a group applies to a user whose string contains one of these delimiters.
jackdaw.sasl.oauthbearer.groups.prefix string '' - ro medium
  Prefix for group names from tokens. Set it per listener to keep the groups of different identity providers apart.
jackdaw.sasl.oauthbearer.audience.claim.name string aud {aud,client_id} ro low
  The token claim that must match sasl.oauthbearer.expected.audience. Use client_id only for Amazon Cognito.
jackdaw.sasl.oauthbearer.limit.delegation.tokens boolean true - ro low
  Whether a delegation token expires no later than the access token of the client that created it. If false, it keeps working
  after the identity provider has disabled that user.
jackdaw.sasl.oauthbearer.principal.prefix string '' - ro medium
  Prefix for user names from tokens, which keeps them apart from other users.
jackdaw.sasl.oauthbearer.shared.users list '' - ro medium
  Users with a password who may also authenticate with a token of the same name, or * for all. A token that names any other
  user with a SCRAM or PLAIN password is rejected.
`;

export const securityBrokerKeys = readKeyTable([tls, sasl, custom], { status: 'honoured' });
