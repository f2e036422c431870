/**
 * Names that appear in config files but are not configs of Kafka 4 or Jackdaw: removed or internal configs, and those read only
 * by a plug-in or container image. Like Kafka, the broker accepts any value for them, but it also logs why they have no effect.
 * DescribeConfigs lists them only if they are set.
 */

import { readKeyTable, tableOf } from './key-table.ts';

const removedReason = 'Removed in Jackdaw 0.9.0: this limit is now fixed.';

/** Jackdaw's former dynamic configs. A cluster may still store them, so DescribeConfigs needs their types. */
export const removedBrokerKeys = tableOf(
  readKeyTable(
    `
jackdaw.console.max.sessions long null - cluster low
jackdaw.http.stream.max.partitions long null - cluster low
`,
    { status: 'accepted', doc: removedReason },
  ),
);

/** Prefixes of config names defined by users, plug-ins or vendors, and of all ZooKeeper configs. */
export const openBrokerKeyPrefixes = ['listener.name.', 'rsm.config.', 'rlmm.config.', 'confluent.', 'quorum.', 'zookeeper.'];

/** The prefix of the parameters of user-defined config providers. */
const providerPrefix = 'config.providers.';

/** Configs grouped by the reason why they are ignored. Each row is a name, optionally followed by its replacement. */
const sections: readonly (readonly [reason: string, rows: string])[] = [
  [removedReason, [...removedBrokerKeys.keys()].join('\n')],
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
  /** A sentence that explains why the config has no effect. */
  readonly reason: string;
  /** The config to use instead, if any. */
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

/** Whether a config is accepted even though it is not in the config table. */
export function isOpenBrokerKey(name: string): boolean {
  return name.toLowerCase().startsWith(providerPrefix) || isIgnoredBrokerKey(name);
}

/** Whether a config outside the config table is known to have no effect. */
export function isIgnoredBrokerKey(name: string): boolean {
  const lower = name.toLowerCase();
  return foreignBrokerKeys.has(lower) || openBrokerKeyPrefixes.some((prefix) => lower.startsWith(prefix));
}
