/**
 * Configs for groups (resource type GROUP) and client metrics subscriptions (CLIENT_METRICS), as in Kafka 4.4.0 (`GroupConfig`,
 * `ClientMetricsConfigs`), plus Jackdaw's `share.release.backoff.*` and `share.delivery.{order,paused,rate.*}`. The
 * broker configs `group.consumer.*`, `group.share.*` and `group.streams.*` supply their defaults.
 */

import type { ValidationError } from '@jackdaw/base';
import type { ConfigSynonym, ConfigTable, ConfigValue } from './config-key.ts';
import { readKeyTable, tableOf, type CustomRule } from './key-table.ts';
import { queueRevisionKeys } from './queue-keys.ts';
import { resetDurationMs } from './share-reset.ts';

const withBrokerSynonym = [
  'consumer.assignment.interval.ms',
  'consumer.heartbeat.interval.ms',
  'consumer.session.timeout.ms',
  'share.assignment.interval.ms',
  'share.delivery.count.limit',
  'share.heartbeat.interval.ms',
  'share.partition.max.record.locks',
  'share.record.lock.duration.ms',
  'share.session.timeout.ms',
  'streams.assignment.interval.ms',
  'streams.heartbeat.interval.ms',
  'streams.initial.rebalance.delay.ms',
  'streams.num.standby.replicas',
  'streams.rack.aware.assignment.tags',
  'streams.session.timeout.ms',
];
const withoutSynonym = [
  'errors.deadletterqueue.copy.record.enable',
  'errors.deadletterqueue.topic.name',
  'share.auto.offset.reset',
  'share.delivery.order',
  'share.delivery.paused',
  'share.delivery.rate.interval.ms',
  'share.delivery.rate.limit',
  'share.isolation.level',
  'share.release.backoff.max.ms',
  'share.release.backoff.mode',
  'share.release.backoff.ms',
  'share.renew.acknowledge.enable',
];

const synonyms: ReadonlyMap<string, readonly ConfigSynonym[]> = new Map([
  ['streams.assignor.name', [{ name: 'group.streams.assignors', multiplier: 1 }]],
  ...withBrokerSynonym.map((name): [string, ConfigSynonym[]] => [name, [{ name: `group.${name}`, multiplier: 1 }]]),
  ...withoutSynonym.map((name): [string, ConfigSynonym[]] => [name, []]),
]);

const rules: ReadonlyMap<string, CustomRule> = new Map([
  [
    'share-reset',
    {
      text: 'be earliest, latest or by_duration:<ISO 8601 duration>',
      check: (value: ConfigValue) => checkShareReset(value),
    },
  ],
]);

const consumer = `
consumer.assignment.interval.ms int 1000 >=0 cluster medium
  Minimum time between assignments in a group that uses the consumer protocol.
consumer.heartbeat.interval.ms int 5000 >=1 cluster medium
  Heartbeat interval for members that use the consumer protocol.
consumer.session.timeout.ms int 45000 >=1 cluster medium
  Time without a heartbeat after which a member that uses the consumer protocol is removed.
`;

const share = `
errors.deadletterqueue.copy.record.enable boolean false - cluster medium
  Whether dead-letter records include the original key and value, or only the original record's location. It needs
  errors.deadletterqueue.topic.name.
errors.deadletterqueue.topic.name string '' - cluster medium
  Dead-letter topic for records that the share group rejected or that reached the delivery limit. If it is not set, their
  locations go to __jackdaw_dead_letters. If it is set to an empty value, they are dropped.
share.assignment.interval.ms int 1000 >=0 cluster medium
  Minimum time between assignments in the share group.
share.auto.offset.reset string latest @share-reset cluster medium
  Where the share group starts in a partition for which it has no state.
share.delivery.count.limit int 5 >=1 cluster medium
  Maximum number of times that a record is delivered to the share group. 1 needs a dead-letter topic.
share.delivery.order string none {key,none} cluster medium
  With key, a record is delivered only after the previous record with the same key in its partition is complete.
share.delivery.paused boolean false - cluster medium
  Whether the share group's members acquire no records. They can still acknowledge those that they hold.
share.delivery.rate.interval.ms int 1000 >=1 cluster medium
  The interval of share.delivery.rate.limit.
share.delivery.rate.limit int 0 >=0 cluster medium
  Maximum number of deliveries from a topic per interval, divided evenly among its partitions. 0 means no limit.
share.heartbeat.interval.ms int 5000 >=1 cluster medium
  Heartbeat interval for members of the share group.
share.isolation.level string read_committed {read_committed,read_uncommitted} cluster medium
  Whether the share group receives records from open and aborted transactions. Below jackdaw.version 8, the default is
  read_uncommitted, as in Kafka.
share.partition.max.record.locks int 2000 >=100 cluster medium
  Maximum number of records per partition that the share group may have acquired at once.
share.record.lock.duration.ms int 30000 >=1000 cluster medium
  How long a share consumer holds the lock on an acquired record.
share.release.backoff.max.ms int 60000 >=0 cluster medium
  Maximum backoff before a released record is redelivered, in exponential mode.
share.release.backoff.mode string exponential {exponential,fixed,off} cluster medium
  How redelivery of a released record is delayed: by a constant backoff (fixed), by one that doubles with each delivery
  (exponential), or not at all (off). Below share.version 2, the default is off.
share.release.backoff.ms int 2000 >=0 cluster medium
  Initial backoff before a released record is redelivered.
share.renew.acknowledge.enable boolean true - cluster medium
  Whether a share consumer may renew its lock on a record.
share.session.timeout.ms int 45000 >=1 cluster medium
  Time without a heartbeat after which a member is removed from the share group.
`;

const streams = `
streams.assignment.interval.ms int 1000 >=0 cluster medium
  Minimum time between assignments in a streams group.
streams.assignor.name string sticky - cluster medium
  Task assignor of a streams group. The only one is sticky.
streams.heartbeat.interval.ms int 5000 >=1 cluster medium
  Heartbeat interval for members of a streams group.
streams.initial.rebalance.delay.ms int 3000 >=0 cluster medium
  How long an empty streams group waits for more members before it assigns tasks.
streams.num.standby.replicas int 0 >=0 cluster medium
  Number of standby replicas for each stateful task of a streams group.
streams.rack.aware.assignment.tags list '' - cluster medium
  Client tags that members of a streams group are warned about if they lack them. They do not affect the assignment.
streams.session.timeout.ms int 45000 >=1 cluster medium
  Time without a heartbeat after which a member is removed from a streams group.
`;

const clientMetrics = `
interval.ms int 300000 100..3600000 cluster medium
  How often clients push the metrics of this subscription.
match list '' - cluster medium
  Selects the clients to which the subscription applies, as selector=pattern pairs. Empty selects all clients.
metrics list '' - cluster medium
  Name prefixes of the metrics that clients push. * means all metrics.
`;

export const groupConfigKeys: ConfigTable = tableOf(
  readKeyTable(consumer, { status: 'honoured', synonyms, rules }),
  readKeyTable(share, { status: 'honoured', synonyms, rules }),
  queueRevisionKeys,
  readKeyTable(streams, { status: 'honoured', synonyms, rules }),
);

/** Client metrics configs have no broker-level synonyms. */
const clientMetricsSynonyms = new Map(['interval.ms', 'match', 'metrics'].map((name): [string, ConfigSynonym[]] => [name, []]));

export const clientMetricsConfigKeys: ConfigTable = tableOf(
  readKeyTable(clientMetrics, { status: 'honoured', synonyms: clientMetricsSynonyms }),
);

function checkShareReset(value: ConfigValue): ValidationError | null {
  const text = String(value).toLowerCase();
  if (text === 'earliest' || text === 'latest' || resetDurationMs(text) !== null) return null;
  return 'The value must be earliest, latest or of the format by_duration:<PnDTnHnMn.nS>.';
}
