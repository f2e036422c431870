/**
 * All topic configs of Kafka 4.4.0 and Jackdaw's additions, with the broker configs that supply their defaults. Defaults,
 * ranges and synonym order match Kafka's (`LogConfig`, `ServerTopicConfigSynonyms`), because tools such as Terraform compare
 * them.
 */

import type { ValidationError } from '@jackdaw/base';
import { acksKeys } from './acks-keys.ts';
import type { ConfigSynonym, ConfigTable, ConfigValue } from './config-key.ts';
import { readKeyTable, tableOf, type CustomRule } from './key-table.ts';
import { mirroredTopicKeys } from './mirror-keys.ts';
import { protectionKeys } from './protection-keys.ts';
import { restoreKeys } from './restore-keys.ts';
import { scheduleTopicKeys } from './schedule-keys.ts';
import { checkSchemaContext, schemaContextKey } from './schema-context.ts';
import { checkSchemaOrigin, schemaOriginKey } from './schema-origin.ts';
import { auditKeys } from './audit-keys.ts';
import { queueKeys, queueRevisionKeys } from './queue-keys.ts';

const hourMs = 3_600_000;
const minuteMs = 60_000;

const same = (name: string): readonly ConfigSynonym[] => [{ name, multiplier: 1 }];

/** Topic configuration → broker keys, highest priority first: the first one that is set supplies the default. */
const synonyms: ReadonlyMap<string, readonly ConfigSynonym[]> = new Map([
  ['cleanup.policy', same('log.cleanup.policy')],
  ['compression.gzip.level', same('compression.gzip.level')],
  ['compression.lz4.level', same('compression.lz4.level')],
  ['compression.type', same('compression.type')],
  ['compression.zstd.level', same('compression.zstd.level')],
  ['confluent.key.schema.validation', []],
  ['confluent.key.subject.name.strategy', []],
  [schemaContextKey, []],
  [schemaOriginKey, []],
  ['confluent.value.schema.validation', []],
  ['confluent.value.subject.name.strategy', []],
  ['delete.retention.ms', same('log.cleaner.delete.retention.ms')],
  ['errors.deadletterqueue.group.enable', []],
  ['file.delete.delay.ms', same('log.segment.delete.delay.ms')],
  ['flush.messages', same('log.flush.interval.messages')],
  ['flush.ms', [...same('log.flush.interval.ms'), ...same('log.flush.scheduler.interval.ms')]],
  ['follower.replication.throttled.replicas', []],
  ['index.interval.bytes', same('log.index.interval.bytes')],
  ['leader.replication.throttled.replicas', []],
  ['local.retention.bytes', same('log.local.retention.bytes')],
  ['local.retention.ms', same('log.local.retention.ms')],
  ['max.compaction.lag.ms', same('log.cleaner.max.compaction.lag.ms')],
  ['max.decompressed.message.bytes', same('max.decompressed.message.bytes')],
  ['max.message.bytes', same('message.max.bytes')],
  ['message.timestamp.after.max.ms', same('log.message.timestamp.after.max.ms')],
  ['message.timestamp.before.max.ms', same('log.message.timestamp.before.max.ms')],
  ['message.timestamp.type', same('log.message.timestamp.type')],
  ['min.cleanable.dirty.ratio', same('log.cleaner.min.cleanable.ratio')],
  ['min.compaction.lag.ms', same('log.cleaner.min.compaction.lag.ms')],
  ['min.insync.replicas', same('min.insync.replicas')],
  ['preallocate', same('log.preallocate')],
  ['remote.copy.lag.bytes', same('log.remote.copy.lag.bytes')],
  ['remote.copy.lag.ms', same('log.remote.copy.lag.ms')],
  ['remote.log.copy.disable', []],
  ['remote.log.delete.on.disable', []],
  ['remote.storage.enable', []],
  ['retention.bytes', same('log.retention.bytes')],
  [
    'retention.ms',
    [
      ...same('log.retention.ms'),
      { name: 'log.retention.minutes', multiplier: minuteMs },
      { name: 'log.retention.hours', multiplier: hourMs },
    ],
  ],
  ['segment.bytes', same('log.segment.bytes')],
  ['segment.index.bytes', same('log.index.size.max.bytes')],
  ['segment.jitter.ms', [...same('log.roll.jitter.ms'), { name: 'log.roll.jitter.hours', multiplier: hourMs }]],
  ['segment.ms', [...same('log.roll.ms'), { name: 'log.roll.hours', multiplier: hourMs }]],
  ['unclean.leader.election.enable', same('unclean.leader.election.enable')],
]);

const rules: ReadonlyMap<string, CustomRule> = new Map([
  [
    'throttled-replicas',
    { text: "be '*' or a list of partition:broker pairs", check: (value: ConfigValue) => checkThrottledReplicas(value) },
  ],
  ['schema-context', { text: 'be default, or a context such as .sales', check: checkSchemaContext }],
  ['schema-origin', { text: 'be the name of a topic, or *', check: checkSchemaOrigin }],
]);

const honoured = `
cleanup.policy list delete [compact,delete] cluster medium
  How old records are removed. delete removes segments by age and size. compact keeps the latest record for each key and rejects
  records without a key. An empty list retains all records forever.
compression.gzip.level int -1 1..9|-1 cluster medium
  Compression level that the broker uses if compression.type is gzip.
compression.type string producer {uncompressed,zstd,lz4,snappy,gzip,producer} cluster medium
  Codec with which batches are stored. producer stores them as the producer sent them.
compression.zstd.level int 3 -131072..22 cluster medium
  Compression level that the broker uses if compression.type is zstd.
delete.retention.ms long 86400000 >=0 cluster medium
  How long a compacted topic retains a tombstone, starting from the first compaction that includes it.
errors.deadletterqueue.group.enable boolean false - cluster medium
  Whether share groups may use this topic as a dead-letter topic.
file.delete.delay.ms long 60000 >=0 cluster medium
  Delay between removing a segment from the log and deleting its files. It is cut short if too many files are waiting.
flush.messages long 9223372036854775807 >=1 cluster medium
  Number of records after which the log is flushed to disk. In fsync mode, every acknowledged record is already flushed.
flush.ms long 9223372036854775807 >=0 cluster medium
  Maximum time before a record is flushed to disk. In fsync mode, every acknowledged record is already flushed.
follower.replication.throttled.replicas list '' @throttled-replicas cluster medium
  Replicas to which follower.replication.throttled.rate applies, as partition:broker pairs, or * for all.
index.interval.bytes int 4096 >=0 cluster medium
  Number of log bytes between entries in the offset index. At most 64 KiB, and at least 4 KiB after a segment's first 1,024
  entries.
leader.replication.throttled.replicas list '' @throttled-replicas cluster medium
  Replicas to which leader.replication.throttled.rate applies, as partition:broker pairs, or * for all.
max.compaction.lag.ms long 9223372036854775807 >=1 cluster medium
  Maximum time that a record remains uncompacted, and that a tombstone outlives delete.retention.ms, regardless of the
  dirty ratio. It also holds for a partition that gets no more writes.
max.decompressed.message.bytes int 104857600 1..2147483639 cluster medium
  Maximum decompressed size of a record, or of a whole batch if the topic is compacted, recompresses, validates schemas or
  schedules records. Kafka's default is 2147483639. A value above the broker's jackdaw.max.batch.bytes acts like that limit.
max.message.bytes int 1048588 >=0 cluster medium
  Maximum size of a record batch after compression, including 12 bytes of log overhead. A value above the broker's
  jackdaw.max.batch.bytes acts like that limit.
message.timestamp.after.max.ms long 3600000 >=0 cluster medium
  A batch is rejected if a record's CreateTime is more than this far ahead of the broker's clock.
message.timestamp.before.max.ms long 9223372036854775807 >=0 cluster medium
  A batch is rejected if a record's CreateTime is more than this far behind the broker's clock.
message.timestamp.type string CreateTime {CreateTime,LogAppendTime} cluster medium
  Whether records keep the producer's timestamp or get the broker's when they are appended.
min.cleanable.dirty.ratio double 0.5 0..1 cluster medium
  Fraction of a log's bytes that must be uncompacted before the log is compacted.
min.compaction.lag.ms long 0 >=0 cluster medium
  Minimum age of a record before compaction may remove it.
min.insync.replicas int 2 >=1 cluster medium
  Minimum ISR size for writes with acks=all. Below it, they fail with NOT_ENOUGH_REPLICAS. It is capped at the replication factor.
  If it is not set, it is 1 for a partition with fewer than three replicas.
retention.bytes long -1 - cluster medium
  Partition size above which the oldest segments are deleted. -1 means no limit.
retention.ms long 604800000 >=-1 cluster medium
  Age after which segments are deleted. -1 means no limit.
segment.bytes int 1073741824 >=1048576 cluster medium
  Size at which the active segment is rolled.
segment.index.bytes int 10485760 >=4 cluster medium
  Maximum size of a segment's offset index. The segment is rolled when its index is full. Rolls of segments below 1 MiB are
  rate-limited.
segment.jitter.ms long 0 >=0 cluster medium
  Maximum random amount subtracted from segment.ms, so that segments do not all roll at once.
segment.ms long 604800000 >=1 cluster medium
  Age at which the active segment is rolled even if it is not full. Rolls of segments below 1 MiB are rate-limited.
unclean.leader.election.enable boolean false - cluster medium
  Whether an out-of-sync replica may become leader if no in-sync replica is available. This can lose acknowledged records.
`;

const tiered = `
local.retention.bytes long -2 >=-2 cluster medium
  Size of a tiered partition on disk above which the oldest uploaded segments are deleted there. -2 means retention.bytes.
local.retention.ms long -2 >=-2 cluster medium
  Age after which the uploaded segments of a tiered partition are deleted from disk. -2 means retention.ms.
remote.copy.lag.bytes long -1 >=-1 cluster medium
  A closed segment is uploaded once this many bytes follow it, or remote.copy.lag.ms has passed. -1 means local.retention.bytes.
remote.copy.lag.ms long 0 >=-1 cluster medium
  A closed segment is uploaded once it is this old, or remote.copy.lag.bytes follow it. -1 means local.retention.ms.
remote.log.copy.disable boolean false - cluster medium
  Whether to stop uploading. Tiered records stay readable, and only retention.ms and retention.bytes apply.
remote.log.delete.on.disable boolean false - cluster medium
  Must be true to turn remote.storage.enable off, which deletes the records that are only in the object store.
remote.storage.enable boolean false - cluster medium
  Whether the topic's older records move to the object store (tiered storage).
`;

const strategies = 'io.confluent.kafka.serializers.subject.';
const strategyRule = `{${['Topic', 'Record', 'TopicRecord'].map((kind) => `${strategies}${kind}NameStrategy`).join(',')}}`;

/** The configs for schemas. Kafka does not have them, so DescribeConfigs lists them only if they are set. */
const schemas = `
confluent.key.schema.validation boolean false - cluster medium
  Whether to reject records (INVALID_RECORD) whose key does not reference a schema registered for the topic.
confluent.key.subject.name.strategy string ${strategies}TopicNameStrategy ${strategyRule} cluster medium
  Determines the topic's subjects for confluent.key.schema.validation.
${schemaContextKey} string default @schema-context cluster medium
  The schema registry context of the topic's schemas, for validation, the gateway, the console and the CLI. By default, the
  topic's subjects are searched in all contexts.
confluent.value.schema.validation boolean false - cluster medium
  Whether to reject records (INVALID_RECORD) whose value does not reference a schema registered for the topic. Null values are
  accepted.
confluent.value.subject.name.strategy string ${strategies}TopicNameStrategy ${strategyRule} cluster medium
  Determines the topic's subjects for confluent.value.schema.validation. The default subject is TOPIC-value.
${schemaOriginKey} string '' @schema-origin cluster low
  The topic that this topic's records came from. The CLI, the console and event streams also decode them with that topic's
  schemas. With *, they use the schemas of all subjects.
`;

const accepted = `
compression.lz4.level int 9 1..17 cluster medium
  Compression level for lz4. Jackdaw's LZ4 codec has only one level.
preallocate boolean false - cluster medium
  Whether Kafka preallocates segment files. Jackdaw's segments grow as they are written.
`;

const delivery = `
jackdaw.dedup.until.finished boolean false - cluster medium
  Whether a queue's job or schedule topic also rejects the id of an unfinished job after the window.
jackdaw.dedup.window.ms long 0 0..31536000000 cluster medium
  How long a partition rejects records that repeat a jackdaw-dedup-id header. A new leader reads the ids from its local log, so
  keep the records at least this long.
jackdaw.delivery.delay.ms long 0 0..31536000000 cluster medium
  Minimum age of a record before consumers can fetch it. Requires message.timestamp.type=LogAppendTime and a retention longer
  than the delay.
`;

/** The configs for deduplication and delayed delivery. DescribeConfigs lists them only if they are set. */
const deliveryKeys = readKeyTable(delivery, {
  status: 'honoured',
  synonyms: new Map([
    ['jackdaw.dedup.until.finished', []],
    ['jackdaw.dedup.window.ms', []],
    ['jackdaw.delivery.delay.ms', []],
  ]),
  isDynamicOnly: true,
});

export const topicConfigKeys: ConfigTable = tableOf(
  readKeyTable(honoured, { status: 'honoured', synonyms, rules }),
  readKeyTable(tiered, { status: 'honoured', synonyms }),
  readKeyTable(schemas, { status: 'honoured', synonyms, rules, isDynamicOnly: true }),
  readKeyTable(accepted, { status: 'accepted', synonyms, rules }),
  acksKeys,
  deliveryKeys,
  protectionKeys,
  auditKeys,
  queueKeys,
  queueRevisionKeys,
  restoreKeys,
  mirroredTopicKeys,
  scheduleTopicKeys,
);

function checkThrottledReplicas(value: ConfigValue): ValidationError | null {
  const items: readonly string[] = Array.isArray(value) ? value : [];
  if (items.join('') === '*' || items.every((item) => /^([0-9]+:[0-9]+)?$/.test(item))) return null;
  return "it must be the literal '*' or a list of replicas in the format [partitionId]:[brokerId],[partitionId]:[brokerId],...";
}
