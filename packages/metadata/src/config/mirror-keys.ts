/**
 * Configurations of mirrors, which copy topics from another cluster, and of the mirrored topics. Names are those of similar
 * products where these have the same setting, and of Kafka's client properties.
 */

import type { ConfigSynonym, ConfigTable } from './config-key.ts';
import { readKeyTable, tableOf } from './key-table.ts';

const settings = `
acl.sync.enable boolean false - cluster medium
  Whether access control lists of the source are added here. None is removed.
bytes.per.second long -1 >=-1 cluster medium
  What each broker reads from the source at most; -1 is no limit.
consumer.offset.sync.enable boolean true - cluster medium
  Whether committed offsets of consumer groups are copied. A group with members in this cluster is left out.
groups list * - cluster medium
  Groups whose offsets are copied, such as billing*.
groups.exclude list '' - cluster medium
  Exceptions from groups.
mirror.state string running {paused,running} cluster medium
  A mirror that is paused copies nothing, and its topics stay read-only.
prefix string '' - cluster medium
  Prefix for the names of the copied topics.
quota.sync.enable boolean false - cluster medium
  Whether quotas of the source are copied.
refresh.interval.ms int 10000 100..3600000 cluster medium
  How often topics, settings and committed offsets are copied.
topics list '' - cluster medium
  Topics to copy, such as orders*.
topics.exclude list '' - cluster medium
  Exceptions from topics.
`;

/**
 * Connections to the source. Keys and certificates are text: a client must not make brokers open files. Certificates are
 * sensitive, as in Kafka, because a PEM file often contains the private key too.
 */
const connection = `
bootstrap.servers list '' - cluster high
  Brokers of the source.
sasl.jaas.config password null - cluster medium
  User and password at the source.
sasl.mechanism string PLAIN - cluster medium
  How the mirror logs in at the source.
sasl.oauthbearer.client.credentials.client.id string null - cluster medium
  Client id for the token endpoint.
sasl.oauthbearer.client.credentials.client.secret password null - cluster medium
  Secret for the token endpoint.
sasl.oauthbearer.scope string null - cluster medium
  Scope of the tokens.
sasl.oauthbearer.token.endpoint.url string null - cluster medium
  Where access tokens are issued. Every broker must have it in jackdaw.mirror.allowed.urls.
sasl.password password null - cluster medium
  Password at the source.
sasl.username string null - cluster medium
  User at the source.
security.protocol string PLAINTEXT i{PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL} cluster medium
  Protocol of the source's listener.
ssl.cipher.suites list '' - cluster medium
  Cipher suites for the source; empty allows all that are secure.
ssl.enabled.protocols list '' - cluster medium
  TLS versions for the source.
ssl.endpoint.identification.algorithm string https - cluster medium
  https checks that the certificate of the source has its host name; empty checks only the authority.
ssl.key.password password null - cluster medium
  Password of the client's key.
ssl.keystore.certificate.chain password null - cluster medium
  The client's certificate, as PEM.
ssl.keystore.key password null - cluster medium
  The client's key, as PEM.
ssl.truststore.certificates password null - cluster medium
  CA certificates for the source, as PEM.
`;

const noSynonyms = (text: string): ReadonlyMap<string, readonly ConfigSynonym[]> =>
  new Map(Array.from(text.matchAll(/^(\S+) /gm), (row) => [row[1] ?? '', []]));

const all = settings + connection;

export const mirrorConfigKeys: ConfigTable = tableOf(readKeyTable(all, { status: 'honoured', synonyms: noSynonyms(all) }));

export const mirrorTokenUrlKey = 'sasl.oauthbearer.token.endpoint.url';

/** The configs that decide which server receives a mirror's credentials, and in which form. */
export const mirrorDestinationKeys: readonly string[] = [
  'bootstrap.servers',
  'sasl.mechanism',
  mirrorTokenUrlKey,
  'security.protocol',
  'ssl.endpoint.identification.algorithm',
  'ssl.truststore.certificates',
];
/** A private key is not among them: it never leaves the broker. */
export const transmittedMirrorSecrets: readonly string[] = [
  'sasl.jaas.config',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.password',
];

/** Whether the config says where the source is, or how the mirror connects to it. */
export function isMirrorConnectionKey(name: string): boolean {
  return /^(bootstrap|sasl|security|ssl)\./.test(name);
}

const ofTopics = `
mirror.name string '' - cluster medium
  The mirror that copies this topic, which is read-only as long as this is set. Set by the mirror.
mirror.source.topic string '' - cluster medium
  Name of the topic at the source.
mirror.source.topic.id string '' - cluster medium
  Id of the topic at the source, which differs if the topic is deleted and created again.
mirror.topic.state string mirroring {finishing,mirroring,promoting} cluster medium
  finishing ends the copy at the last record of the source, promoting ends it at once; then the topic can be written to.
`;

/** Described only where they are set. */
export const mirroredTopicKeys = readKeyTable(ofTopics, {
  status: 'honoured',
  synonyms: noSynonyms(ofTopics),
  isDynamicOnly: true,
});
