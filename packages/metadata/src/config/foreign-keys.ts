/**
 * Names that files and environments written for Kafka hold, although Kafka 4 has no such broker key: it dropped them, hides
 * them, or only a plug-in or an image reads them. Like Kafka, a broker starts with any value of theirs; unlike Kafka, it says
 * why they do nothing. They are described only where they are set.
 */

/** Names that hold words which the file's author, a plug-in or a vendor chose, and all that spoke to ZooKeeper. */
export const openBrokerKeyPrefixes = ['listener.name.', 'rsm.config.', 'rlmm.config.', 'confluent.', 'quorum.', 'zookeeper.'];

/** Parameters of what the file's author has named himself. */
const providerPrefix = 'config.providers.';

/** Each section with the reason for which its names do nothing. A row is a name and, maybe, the key to use instead. */
const sections: readonly (readonly [reason: string, rows: string])[] = [
  [
    'Removed in Kafka 4 or earlier.',
    `
advertised.host.name advertised.listeners
advertised.port advertised.listeners
auto.include.jmx.reporter
broker.id.generation.enable
control.plane.listener.name
controlled.shutdown.max.retries
controlled.shutdown.retry.backoff.ms
controller.message.queue.size
delegation.token.master.key
eligible.leader.replicas.enable
group.coordinator.new.enable
group.share.enable
group.share.max.groups
host.name listeners
inter.broker.protocol.version
leader.imbalance.per.broker.percentage
log.message.downconversion.enable
log.message.format.version
log.message.timestamp.difference.max.ms log.message.timestamp.before.max.ms
metadata.log.segment.min.bytes
offsets.commit.required.acks
password.encoder.cipher.algorithm
password.encoder.iterations
password.encoder.key.length
password.encoder.keyfactory.algorithm
password.encoder.old.secret
password.encoder.secret
port listeners
replica.lag.max.messages replica.lag.time.max.ms
reserved.broker.max.id
unstable.metadata.versions.enable
`,
  ],
  [
    'Internal to Kafka, for its tests and developers.',
    `
controller.performance.always.log.threshold.ms
controller.performance.sample.period.ms
internal.metadata.delete.delay.millis
internal.metadata.log.segment.bytes
internal.metadata.max.batch.size.in.bytes
log.initial.task.delay.ms
producer.id.expiration.check.interval.ms
server.max.startup.time.ms
unclean.leader.election.interval.ms
unstable.api.versions.enable
unstable.feature.versions.enable
`,
  ],
  [
    "A client config, although Bitnami's image and some guides set it on brokers.",
    `
fetch.min.bytes
max.partition.fetch.bytes
max.request.size message.max.bytes
`,
  ],
  [
    'A Java plug-in. Setting it prevents startup unless jackdaw.ignored.guards lists it.',
    `
broker.interceptor.class
`,
  ],
  [
    'Not a config in Kafka 4. The broker logs a warning with the replacement.',
    `
enable.fips
quota.consumer.default
quota.producer.default
`,
  ],
];

export interface ForeignKey {
  readonly name: string;
  /** Why it does nothing: a sentence. */
  readonly reason: string;
  /** The key that says here what this one said; null when none does. */
  readonly successor: string | null;
}

export const foreignBrokerKeys: ReadonlyMap<string, ForeignKey> = new Map(
  sections.flatMap(([reason, rows]) =>
    rows
      .trim()
      .split('\n')
      .map((row): [string, ForeignKey] => {
        const [name = '', successor = null] = row.split(' ');
        return [name, { name, reason, successor }];
      }),
  ),
);

/** Whether a key that is in no table is nevertheless taken. */
export function isOpenBrokerKey(name: string): boolean {
  return name.toLowerCase().startsWith(providerPrefix) || isIgnoredBrokerKey(name);
}

/** The same for those that are known to do nothing. */
export function isIgnoredBrokerKey(name: string): boolean {
  const lower = name.toLowerCase();
  return foreignBrokerKeys.has(lower) || openBrokerKeyPrefixes.some((prefix) => lower.startsWith(prefix));
}
