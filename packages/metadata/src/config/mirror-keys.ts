/**
 * Configs for mirrors, which copy topics from another cluster, and for mirrored topics. Names follow Kafka's client configs,
 * and similar products where they have an equivalent.
 */

import { sourceProtectedKey } from '@jackdaw/protocol';
import type { ConfigSynonym, ConfigTable } from './config-key.ts';
import { readKeyTable, tableOf } from './key-table.ts';

const settings = `
acl.sync.enable boolean false - cluster medium
  Whether the source cluster's ACLs are copied to this cluster. Their changes and deletions are followed until the promotion.
acl.sync.scope string all {all,selected} cluster medium
  Which ACLs are copied: all of them, or only those of the selected topics and groups.
bytes.per.second long -1 >=-1 cluster medium
  Maximum rate at which each broker fetches from the source cluster. -1 means no limit.
consumer.offset.sync.enable boolean true - cluster medium
  Whether the offsets of groups are copied. Groups with active members in this cluster are skipped.
groups list * - cluster medium
  Groups whose offsets are copied, such as billing*.
groups.exclude list '' - cluster medium
  Groups to exclude, even if they match groups.
mirror.state string running {paused,running} cluster medium
  A paused mirror starts no new fetches, and its topics stay read-only.
prefix string '' - cluster medium
  Prefix for the names of the copied topics.
promotion.idle.ms int 5000 0..3600000 cluster medium
  How long a source topic must go without writes before it is promoted.
quota.sync.enable boolean false - cluster medium
  Whether the source cluster's client quotas are copied.
refresh.interval.ms int 10000 100..3600000 cluster medium
  How often the topic list, configs and committed offsets are synchronized.
topics list '' - cluster medium
  Topics to copy, such as orders*.
topics.exclude list '' - cluster medium
  Topics to exclude, even if they match topics.
`;

/**
 * Configs for connecting to the source cluster. Keys and certificates are inline, so that a client cannot make brokers open
 * files. Certificates are sensitive, as in Kafka, because a PEM file often contains the private key too.
 */
const connection = `
bootstrap.servers list '' - cluster high
  Bootstrap servers of the source cluster.
sasl.jaas.config password null - cluster medium
  JAAS login module with the credentials for the source cluster.
sasl.mechanism string PLAIN - cluster medium
  SASL mechanism for the source cluster.
sasl.oauthbearer.client.credentials.client.id string null - cluster medium
  Client ID for the token endpoint.
sasl.oauthbearer.client.credentials.client.secret password null - cluster medium
  Client secret for the token endpoint.
sasl.oauthbearer.scope string null - cluster medium
  Scope to request from the token endpoint.
sasl.oauthbearer.token.endpoint.url string null - cluster medium
  URL of the OAuth token endpoint. It must be listed in jackdaw.mirror.allowed.urls on every broker.
sasl.password password null - cluster medium
  Password for the source cluster.
sasl.username string null - cluster medium
  User name for the source cluster.
security.protocol string PLAINTEXT i{PLAINTEXT,SSL,SASL_PLAINTEXT,SASL_SSL} cluster medium
  Security protocol of the source cluster's listener.
ssl.cipher.suites list '' - cluster medium
  Cipher suites for connections to the source cluster. If empty, all secure suites are allowed.
ssl.enabled.protocols list '' - cluster medium
  TLS versions for connections to the source cluster.
ssl.endpoint.identification.algorithm string https - cluster medium
  Hostname verification for the source cluster: https enables it. If empty, only the certificate chain is verified.
ssl.key.password password null - cluster medium
  Password of the client's private key.
ssl.keystore.certificate.chain password null - cluster medium
  Client certificate chain in PEM format.
ssl.keystore.key password null - cluster medium
  Client private key in PEM format.
ssl.truststore.certificates password null - cluster medium
  CA certificates of the source cluster in PEM format.
`;

const noSynonyms = (text: string): ReadonlyMap<string, readonly ConfigSynonym[]> =>
  new Map(Array.from(text.matchAll(/^(\S+) /gm), (row) => [row[1] ?? '', []]));

const all = settings + connection;

export const mirrorConfigKeys: ConfigTable = tableOf(readKeyTable(all, { status: 'honoured', synonyms: noSynonyms(all) }));

export const promotionIdleKey = 'promotion.idle.ms';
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
/** The secrets that a mirror sends to a remote server. Private keys are not listed, because they never leave the broker. */
export const transmittedMirrorSecrets: readonly string[] = [
  'sasl.jaas.config',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.password',
];

/** Whether the config says where the source is, or how the mirror connects to it. */
export function isMirrorConnectionKey(name: string): boolean {
  return /^(bootstrap|sasl|security|ssl)\./.test(name);
}

const topicKeys = `
mirror.name string '' - cluster medium
  Name of the mirror that copies this topic. The topic is read-only until a promotion removes this config.
${sourceProtectedKey} boolean false - cluster medium
  Whether the topic is protected in the source cluster. If so, its promotion sets jackdaw.protected.
mirror.source.topic string '' - cluster medium
  Name of the topic in the source cluster.
mirror.source.topic.id string '' - cluster medium
  ID of the topic in the source cluster, used to detect that it was deleted and recreated.
mirror.topic.state string mirroring {finishing,mirroring,promoting} cluster medium
  finishing stops mirroring once the topic has caught up with the source, and promoting stops it immediately. The topic then
  becomes writable.
`;

/** The topic configs of a mirrored topic. DescribeConfigs lists them only if they are set. */
export const mirroredTopicKeys = readKeyTable(topicKeys, {
  status: 'honoured',
  synonyms: noSynonyms(topicKeys),
  isDynamicOnly: true,
});
