/**
 * The supported broker configs for logs. Most are cluster defaults for topic configs (see `topic-keys.ts`), and the rest
 * control log maintenance.
 */

import type { ConfigSynonym } from './config-key.ts';
import { readKeyTable } from './key-table.ts';

/** Configs that express one value in different units. Kafka lists them all as synonyms of each (`brokerConfigSynonyms`). */
const chains = [
  ['log.roll.ms', 'log.roll.hours'],
  ['log.roll.jitter.ms', 'log.roll.jitter.hours'],
  ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'],
];

const synonyms = new Map<string, readonly ConfigSynonym[]>(
  chains.flatMap((chain) => chain.map((name) => [name, chain.map((link) => ({ name: link, multiplier: 1 }))] as const)),
);
synonyms.set('log.flush.interval.ms', [
  { name: 'log.flush.interval.ms', multiplier: 1 },
  { name: 'log.flush.scheduler.interval.ms', multiplier: 1 },
]);

const table = `
compression.gzip.level int -1 1..9|-1 cluster medium
  Default for the topic config of the same name.
compression.type string producer {uncompressed,zstd,lz4,snappy,gzip,producer} cluster high
  Default for the topic config of the same name: the codec with which batches are stored.
compression.zstd.level int 3 -131072..22 cluster medium
  Default for the topic config of the same name.
cordoned.log.dirs list '' - broker medium
  Log directories that receive no new replicas, for example before a disk or broker is decommissioned. * means all of this
  broker's directories. Existing replicas are unaffected.
log.cleaner.backoff.ms long 15000 >=0 cluster medium
  How long the log cleaner sleeps when no log needs compaction. After a compaction, it sleeps for at most a second.
log.cleaner.dedupe.buffer.size long 134217728 - cluster medium
  Maximum memory for the key map of one compaction, at 32 bytes per key. A log with more dirty keys is compacted in several
  passes. Unless you set it, a broker with less than 1 GiB of memory uses less: 16 MiB at 256 MiB, and 32 MiB at 512 MiB. A
  single batch with more keys gets a larger map, of up to 128 MiB.
log.cleaner.delete.retention.ms long 86400000 >=0 cluster medium
  Default for the topic config delete.retention.ms.
log.cleaner.enable boolean true - ro medium
  Whether log compaction is enabled on this broker.
log.cleaner.io.max.bytes.per.second double 1.7976931348623157E308 - cluster medium
  Maximum rate at which the log cleaner reads, in bytes per second.
log.cleaner.max.compaction.lag.ms long 9223372036854775807 >=1 cluster medium
  Default for the topic config max.compaction.lag.ms.
log.cleaner.min.cleanable.ratio double 0.5 0..1 cluster medium
  Default for the topic config min.cleanable.dirty.ratio.
log.cleaner.min.compaction.lag.ms long 0 >=0 cluster medium
  Default for the topic config min.compaction.lag.ms.
jackdaw.protected.default boolean false - cluster high
  Default for the topic config jackdaw.protected. Kafka Streams can still purge its repartition topics.
log.cleanup.policy list delete [compact,delete] cluster medium
  Default for the topic config cleanup.policy.
log.dir list ./data - ro high
  Data directory, used if log.dirs is not set. Kafka's default is /tmp/kafka-logs.
log.dir.failure.timeout.ms long 30000 >=1 ro low
  The broker shuts down if it cannot report a failed log directory to the controller within this time.
log.dirs list null - ro high
  Comma-separated data directories, one per disk. A new partition goes to the directory with the fewest partitions relative to
  its disk size. A failed disk takes only its own partitions offline. The broker shuts down if all disks fail, or the one with
  the metadata log (metadata.log.dir).
log.flush.interval.messages long 9223372036854775807 >=1 cluster high
  Default for the topic config flush.messages.
log.flush.interval.ms long null >=0 cluster high
  Default for the topic config flush.ms. If unset, log.flush.scheduler.interval.ms is used.
log.flush.offset.checkpoint.interval.ms int 60000 >=0 ro high
  How often recovery points are checkpointed. After a crash, only the data beyond the recovery point is verified.
log.flush.scheduler.interval.ms long 9223372036854775807 - ro high
  How often the broker checks whether flush.ms requires a log to be flushed. If unset, it checks once a second (Kafka never
  checks). Also the default for log.flush.interval.ms. Has no effect in fsync mode.
log.flush.start.offset.checkpoint.interval.ms int 60000 >=0 ro high
  How often log start offsets are checkpointed.
log.index.interval.bytes int 4096 >=0 cluster medium
  Default for the topic config index.interval.bytes.
log.index.size.max.bytes int 10485760 >=4 cluster medium
  Default for the topic config segment.index.bytes.
log.message.timestamp.after.max.ms long 3600000 >=0 cluster medium
  Default for the topic config message.timestamp.after.max.ms.
log.message.timestamp.before.max.ms long 9223372036854775807 >=0 cluster medium
  Default for the topic config message.timestamp.before.max.ms.
log.message.timestamp.type string CreateTime {CreateTime,LogAppendTime} cluster medium
  Default for the topic config message.timestamp.type.
log.retention.bytes long -1 - cluster high
  Default for the topic config retention.bytes.
log.retention.check.interval.ms long 300000 >=1 ro medium
  How often the broker checks for segments that exceed their retention.
log.retention.hours int 168 - ro high
  Default for the topic config retention.ms, in hours. log.retention.minutes and log.retention.ms take precedence.
log.retention.minutes int null - ro high
  Default for the topic config retention.ms, in minutes. log.retention.ms takes precedence.
log.retention.ms long null - cluster high
  Default for the topic config retention.ms. A negative value means no limit, and 0 is not allowed.
log.roll.hours int 168 >=1 ro high
  Default for the topic config segment.ms, in hours. log.roll.ms takes precedence.
log.roll.jitter.hours int 0 >=0 ro high
  Default for the topic config segment.jitter.ms, in hours. log.roll.jitter.ms takes precedence.
log.roll.jitter.ms long null >=0 cluster high
  Default for the topic config segment.jitter.ms.
log.roll.ms long null >=1 cluster high
  Default for the topic config segment.ms.
log.segment.bytes int 1073741824 >=1048576 cluster high
  Default for the topic config segment.bytes.
log.segment.delete.delay.ms long 60000 >=0 cluster high
  Default for the topic config file.delete.delay.ms.
message.max.bytes int 1048588 >=0 cluster high
  Default for the topic config max.message.bytes: the largest record batch that the broker accepts.
num.replica.alter.log.dirs.threads int null - ro high
  Number of replicas that can move between log directories at once. Defaults to the number of log directories.
min.insync.replicas int 2 >=1 cluster high
  Default for the topic config of the same name. If it is not set, it is 1 for a partition with fewer than three replicas. Of the
  config files, only the active controller's counts, so give all voters the same value.
unclean.leader.election.enable boolean false - cluster high
  Default for the topic config of the same name.
`;

/** In Kafka, this config can only be set dynamically. */
const throttle = `
replica.alter.log.dirs.io.max.bytes.per.second long null >=0 cluster medium
  Throttle for moving replicas between a broker's log directories, in bytes per second. Unlimited if unset.
`;

export const logBrokerKeys = [
  ...readKeyTable(table, { status: 'honoured', synonyms }),
  ...readKeyTable(throttle, { status: 'honoured', isDynamicOnly: true }),
];
