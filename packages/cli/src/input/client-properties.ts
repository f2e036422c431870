/**
 * Validates client property names: those that the CLI reads, those that other Kafka clients use, and typos.
 *
 * Users reuse their applications' files, so properties that only a Java client needs (serializers, acks) are silently ignored.
 * A typo in a connection or security property is an error, because ignoring it could connect to the wrong cluster or without
 * encryption.
 */
import { ConfigProviders, isOAuthProperty, type ProviderSources } from '@jackdaw/client/security';
import { UsageError } from '../failure.ts';
import { applyJaasPrecedence, assertionNames } from './jaas-precedence.ts';
import { findTypoTarget } from './suggest.ts';

/** The properties that the CLI reads. */
const read = `
bootstrap.servers jackdaw.http.proxy sasl.jaas.config sasl.mechanism sasl.oauthbearer.client.credentials.client.id
sasl.oauthbearer.client.credentials.client.secret sasl.oauthbearer.scope sasl.oauthbearer.token.endpoint.url sasl.password
sasl.username schema.registry.url security.protocol basic.auth.credentials.source basic.auth.user.info
schema.registry.basic.auth.credentials.source schema.registry.basic.auth.user.info
ssl.certificate.location ssl.cipher.suites ssl.enabled.protocols
ssl.endpoint.identification.algorithm ssl.key.location ssl.key.password ssl.keystore.certificate.chain ssl.keystore.key
ssl.keystore.location ssl.keystore.password ssl.truststore.certificates ssl.truststore.location ssl.truststore.password
jackdaw.oidc.client.id jackdaw.oidc.issuer.url jackdaw.oidc.parameters jackdaw.oidc.redirect.uri
`;

/** Maps librdkafka's and rpk's property names to the Java client's. */
const aliases: ReadonlyMap<string, string> = new Map([
  ['metadata.broker.list', 'bootstrap.servers'],
  ['brokers', 'bootstrap.servers'],
  ['sasl.mechanisms', 'sasl.mechanism'],
  ['sasl.oauthbearer.client.id', 'sasl.oauthbearer.client.credentials.client.id'],
  ['sasl.oauthbearer.client.secret', 'sasl.oauthbearer.client.credentials.client.secret'],
  ['ssl.ca.location', 'ssl.truststore.location'],
  ['ssl.ca.pem', 'ssl.truststore.certificates'],
  ['ssl.certificate.pem', 'ssl.keystore.certificate.chain'],
  ['ssl.key.pem', 'ssl.keystore.key'],
]);

/**
 * A credential or a truststore can be written in several ways. This maps a property to the others that it replaces in earlier
 * sources, so that a user's secret or certificate overrides the profile's.
 */
const replacedNames: ReadonlyMap<string, readonly string[]> = new Map([
  ['sasl.oauthbearer.client.credentials.client.secret', assertionNames],
  ['sasl.oauthbearer.assertion.claim.iss', ['sasl.oauthbearer.assertion.file']],
  ['ssl.truststore.location', ['ssl.truststore.certificates']],
  [
    'ssl.keystore.location',
    ['ssl.keystore.certificate.chain', 'ssl.keystore.key', 'ssl.certificate.location', 'ssl.key.location'],
  ],
  ['ssl.keystore.certificate.chain', ['ssl.certificate.location']],
  ['ssl.certificate.location', ['ssl.keystore.certificate.chain']],
  ['ssl.keystore.key', ['ssl.key.location']],
  ['ssl.key.location', ['ssl.keystore.key']],
]);

/** Maps rpk's connection options that are not accepted as aliases to the property that the user should set instead. */
const rpkNames: ReadonlyMap<string, string> = new Map([
  ['user', 'sasl.username'],
  ['pass', 'sasl.password'],
  ['tls.enabled', 'security.protocol'],
  ['tls.ca', 'ssl.ca.location'],
  ['tls.cert', 'ssl.certificate.location'],
  ['tls.key', 'ssl.key.location'],
]);

/**
 * Matches the property names that other tools and frameworks use for the cluster's address, such as
 * `spring.kafka.bootstrap-servers` or `broker.list`.
 */
const addressName = /^(?!controller\.)(?:.*[._])?(?:bootstrap(?:[._-]?(?:servers?|brokers?))?|brokers|broker[._-]?list)$/i;
/**
 * Matches short property names that may hold the cluster's address. In an application's properties file they may also refer to
 * something other than Kafka.
 */
const shortAddressName = /^(?:broker|servers?|hosts?)$/i;

/**
 * Matches the properties whose values are used verbatim, including any enclosing quotes. The quotes may be part of a password or
 * name, and stripping them from `""` would turn off host name verification.
 */
const verbatimName = /password|secret|user|client\.id|identification/;

/** The properties of Kafka's consumer, producer and admin clients, in all versions since 2.0. */
const kafkaClientNames = `
acks allow.auto.create.topics auto.commit.interval.ms auto.include.jmx.reporter auto.offset.reset batch.size
bootstrap.servers buffer.memory check.crcs client.dns.lookup client.id client.rack compression.gzip.level
compression.type compression.zstd.level config.providers connections.max.idle.ms default.api.timeout.ms
default.list.key.serde.inner default.list.key.serde.type default.list.value.serde.inner default.list.value.serde.type
delivery.timeout.ms enable.auto.commit enable.idempotence enable.metrics.push exclude.internal.topics fetch.max.bytes
fetch.max.wait.ms fetch.min.bytes group.id group.instance.id group.protocol group.remote.assignor heartbeat.interval.ms
interceptor.classes internal.leave.group.on.close internal.throw.on.fetch.stable.offset.unsupported isolation.level
key.deserializer key.serializer linger.ms max.block.ms max.in.flight.requests.per.connection max.partition.fetch.bytes
max.poll.interval.ms max.poll.records max.request.size metadata.max.age.ms metadata.max.idle.ms
metadata.recovery.rebootstrap.trigger.ms metadata.recovery.strategy metric.reporters metrics.num.samples metrics.recording.level
metrics.sample.window.ms partition.assignment.strategy partitioner.adaptive.partitioning.enable
partitioner.availability.timeout.ms partitioner.class partitioner.ignore.keys rebalance.timeout.ms receive.buffer.bytes
reconnect.backoff.max.ms reconnect.backoff.ms request.timeout.ms retries retry.backoff.max.ms retry.backoff.ms
sasl.client.callback.handler.class sasl.jaas.config sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin
sasl.kerberos.service.name sasl.kerberos.ticket.renew.jitter sasl.kerberos.ticket.renew.window.factor
sasl.login.callback.handler.class sasl.login.class sasl.login.connect.timeout.ms sasl.login.read.timeout.ms
sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds sasl.login.refresh.window.factor
sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms sasl.mechanism
sasl.oauthbearer.assertion.algorithm sasl.oauthbearer.assertion.claim.aud sasl.oauthbearer.assertion.claim.exp.seconds
sasl.oauthbearer.assertion.claim.iss sasl.oauthbearer.assertion.claim.jti.include sasl.oauthbearer.assertion.claim.nbf.seconds
sasl.oauthbearer.assertion.claim.sub sasl.oauthbearer.assertion.file sasl.oauthbearer.assertion.private.key.file
sasl.oauthbearer.assertion.private.key.passphrase sasl.oauthbearer.assertion.template.file
sasl.oauthbearer.client.credentials.client.id sasl.oauthbearer.client.credentials.client.secret
sasl.oauthbearer.clock.skew.seconds sasl.oauthbearer.expected.audience sasl.oauthbearer.expected.issuer
sasl.oauthbearer.header.urlencode sasl.oauthbearer.jwks.endpoint.refresh.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms
sasl.oauthbearer.jwks.endpoint.retry.backoff.ms sasl.oauthbearer.jwks.endpoint.url sasl.oauthbearer.jwt.retriever.class
sasl.oauthbearer.jwt.validator.class sasl.oauthbearer.scope sasl.oauthbearer.scope.claim.name sasl.oauthbearer.sub.claim.name
sasl.oauthbearer.token.endpoint.url sasl.password sasl.username security.protocol security.providers send.buffer.bytes
session.timeout.ms share.acknowledgement.mode share.acquire.mode socket.connection.setup.timeout.max.ms
socket.connection.setup.timeout.ms ssl.allow.dn.changes ssl.allow.san.changes ssl.cipher.suites ssl.enabled.protocols
ssl.endpoint.identification.algorithm ssl.engine.factory.class ssl.key.password ssl.keymanager.algorithm
ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type ssl.protocol
ssl.provider ssl.secure.random.implementation ssl.trustmanager.algorithm ssl.truststore.certificates ssl.truststore.location
ssl.truststore.password ssl.truststore.type transaction.timeout.ms transaction.two.phase.commit.enable transactional.id
value.deserializer value.serializer
`;

/** Prefixes under which plugins, vendors or users define their own property names. */
const openPrefixes =
  /^(metrics\.context|schema\.registry|(key|value)\.(de)?serializer|(basic|bearer)\.auth|confluent|config\.providers)\./;

const readNames = wordsOf(read);
const knownNames = new Set([...readNames, ...aliases.keys(), ...wordsOf(kafkaClientNames)]);

export interface GivenAddress {
  /** The option, property or environment variable that supplied the address. */
  readonly origin: string;
  readonly value: string;
}

export interface KnownProperties {
  /** The command-line option that supplied the properties. */
  readonly origin: string;
  readonly properties: ReadonlyMap<string, string>;
  /** The properties that look like a cluster's address, but are not used as `bootstrap.servers`. */
  readonly ignoredAddresses: readonly GivenAddress[];
  /** Warnings about quoted values and unknown names, with a suggested correction where there is one. */
  readonly warnings: readonly string[];
}

/** Returns the properties under their Java client names. Throws UsageError for a likely typo of a property that the CLI reads. */
export function knownProperties(given: ReadonlyMap<string, string>, origin: string): KnownProperties {
  const properties = new Map<string, string>();
  const unknown: string[] = [];
  const ignoredAddresses: GivenAddress[] = [];
  const warnings: string[] = [];
  for (const [name, text] of given) {
    const own = aliases.get(name) ?? name;
    const inQuotes = readNames.includes(own) ? /^(["'])(.*)\1$/s.exec(text.trim())?.[2] : undefined;
    const isVerbatim = verbatimName.test(own);
    if (inQuotes !== undefined && isVerbatim) warnings.push(`${origin}: the quotes around ${name} are part of its value`);
    const value = isVerbatim ? text : (inQuotes ?? text);
    const isOverruled = own !== name && (given.has(own) || properties.has(own));
    if (!isOverruled) properties.set(own, value);
    const isAddress = addressName.test(name) || (origin === '--command-property' && shortAddressName.test(name));
    if (own === 'bootstrap.servers' ? isOverruled : isAddress) ignoredAddresses.push({ origin: `${name} in ${origin}`, value });
    if (knownNames.has(name) || openPrefixes.test(name)) continue;
    const meant = name === 'registry.hosts' ? 'schema.registry.url' : findTypoTarget(name, readNames);
    if (meant !== undefined) throw new UsageError(`${origin}: unknown property "${name}"`, `did you mean ${meant}?`);
    const near = rpkNames.get(name) ?? findTypoTarget(name, knownNames);
    unknown.push(near === undefined ? name : `${name} (${near}?)`);
  }
  if (unknown.length > 0) warnings.push(`${origin}: ignoring unknown properties: ${unknown.join(', ')}`);
  return { origin, properties, ignoredAddresses, warnings };
}

/**
 * Merges the sources, with later ones taking precedence, and resolves references such as `${env:NAME}` in the properties that
 * the CLI reads. Throws UsageError for an unresolved reference, which could otherwise be sent as the password.
 */
export function effectiveProperties(sources: readonly KnownProperties[], from: ProviderSources): Map<string, string> {
  const properties = new Map<string, string>();
  for (const source of sources) {
    for (const name of source.properties.keys().flatMap((key) => replacedNames.get(key) ?? [])) properties.delete(name);
    for (const [name, value] of source.properties) properties.set(name, value);
  }
  const sourceIndexOf = (name: string): number => sources.findLastIndex((source) => source.properties.has(name));
  const providers = new ConfigProviders(new Map(properties), from);
  const usesOAuth = /oauthbearer/i.test(properties.get('sasl.mechanism') ?? '');
  const oauthNames = usesOAuth ? [...properties.keys()].filter(isOAuthProperty) : [];
  for (const name of new Set([...readNames, ...oauthNames])) {
    const text = properties.get(name);
    if (text === undefined) continue;
    const resolved = providers.resolve(text);
    if (resolved.ok) properties.set(name, resolved.value);
    else throw new UsageError(`${sources[sourceIndexOf(name)]?.origin}: ${name}: ${resolved.error}`);
  }
  applyJaasPrecedence(properties, sourceIndexOf);
  return properties;
}

/** Whether a property tunes Kafka's clients, as opposed to one that selects the cluster, secures the connection or is unknown. */
export function isTuningProperty(name: string): boolean {
  return knownNames.has(name) && !/^(bootstrap|config|sasl|security|ssl|schema|basic|jackdaw)\./.test(name);
}

function wordsOf(text: string): string[] {
  return text.trim().split(/\s+/);
}
