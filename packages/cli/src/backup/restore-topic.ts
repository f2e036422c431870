/**
 * `jackdaw restore --topic`: creates a topic in a running cluster, and produces the committed records of a restore point to it.
 *
 * The command is an ordinary client, so ACLs and quotas apply, and the records get new offsets. The topic is marked as incomplete
 * from its creation until the last record is acknowledged, and the brokers serve none of its records meanwhile.
 */
import { expectDefined, maxOf } from '@jackdaw/base';
import type { MissingRecords, OpenPoint, PartitionBackup } from '@jackdaw/broker';
import { alterConfigs, createTopics, describeCluster, Producer, type Cluster, type ConfigChange } from '@jackdaw/client';
import { configResourceTypes, isInternalTopic, queueOfTopic, restoreIncompleteKey, type TopicImage } from '@jackdaw/metadata';
import { batchCodec, codecNames, decodeRecords, promotedFromKey, queueRevisionKey, queueRoleKey } from '@jackdaw/protocol';
import { fromBroker, loadCodecs } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { CommandError, UsageError } from '../failure.ts';
import { formatBytes, parsePairs } from '../input/quantities.ts';
import { renderFacts } from '../output/table.ts';
import { pointDataOf, pointFactsOf, withPoint, type PointArgs } from './backup-source.ts';
import { byteProgress } from './byte-progress.ts';
import { warnOfMissing } from './missing-records.ts';
import { openRetentionCheck } from './retention-check.ts';

export interface TopicRestoreArgs extends PointArgs {
  readonly as: string | undefined;
  readonly 'topic-config': string[] | undefined;
  readonly 'skip-damaged': boolean;
  readonly 'dry-run': boolean;
}

const maxBatchBytes = 1024 * 1024 * 1024;
const producerOptions = { batchSizeBytes: 512 * 1024, lingerMs: 5, maxRequestSizeBytes: maxBatchBytes, autoCreateTopics: false };
/** After sending this many bytes to a partition, the restore waits for their acknowledgements. */
const windowBytes = 4 * 1024 * 1024;
const recordOverheadBytes = 256;

/**
 * The config keys that a restored copy of a topic does not inherit. With the scheduling configs, it would deliver its records
 * again. The delay and throttle configs refer to the original's offsets and replicas.
 */
const droppedKeys = /^jackdaw\.(?:schedule|retry|delivery|restore|audit)\.|\.throttled\.replicas$/;
/**
 * The config keys that are set only after the records have been restored. They could reject old records or change their
 * timestamps, or they depend on the final retention.
 */
const deferredKeys = /^confluent\.|^message\.timestamp\.|^remote\.log\.copy\.disable$/;
const never = '9223372036854775807';

const whileRestoring: ReadonlyMap<string, string> = new Map([
  [restoreIncompleteKey, 'true'],
  ['cleanup.policy', 'delete'],
  ['retention.ms', '-1'],
  ['retention.bytes', '-1'],
  ['max.message.bytes', '2147483647'],
  ['message.timestamp.type', 'CreateTime'],
  ['message.timestamp.before.max.ms', never],
  ['message.timestamp.after.max.ms', never],
]);

export function restoreTopic(topicName: string, args: TopicRestoreArgs, context: Context): Promise<void> {
  const { out } = context;
  const name = args.as ?? topicName;
  if (isInternalTopic(topicName) || isInternalTopic(name))
    throw new UsageError('an internal topic is restored only with its cluster');
  const given = parsePairs(args['topic-config'] ?? [], '--topic-config');
  return withPoint(args, context, async (point) => {
    const topic = topicOf(point, topicName);
    const backups = point.partitions.filter(({ topicId }) => topicId === topic.id);
    const sizeBytes = backups.flatMap(({ extents }) => extents).reduce((sum, extent) => sum + extent.sizeBytes, 0);
    const original = new Map(point.image.overridesOf(configResourceTypes.topic, topicName));
    // A copy under another name has no workers, so as a queue it would keep its records forever.
    if (name !== topicName) original.delete(queueRoleKey);
    // This config refers to the original's offsets.
    original.delete(promotedFromKey);
    original.delete(queueRevisionKey);
    const configs = restoredConfigsOf(original, given);
    const cluster = await context.connect({ withCodecs: true });
    await cluster.fetchMetadata([]);
    const replicas = maxOf([...topic.partitions.values()].map((one) => one.replicas.length - one.addingReplicas.length));
    // A broker that is down counts, so that a restart does not cost the copy a replica.
    const { brokers } = await describeCluster(cluster);
    const replicationFactor = topic.growsWithCluster ? -1 : Math.min(replicas, brokers.length);
    const shape = { name, partitions: topic.partitions.size, replicationFactor };
    const copies = await create(cluster, { ...shape, configs: configs.after }, { validateOnly: true });
    if (copies < replicas) out.warn(`the copy gets ${copies} replica(s) instead of ${replicas}`);
    if (configs.dropped.length > 0) out.warn(`the copy does not get these configs: ${configs.dropped.join(', ')}`);
    const queue = queueOfTopic(point.image, topicName);
    if (queue !== null && name === topicName) out.warn(queueWarning(topicName, queue));
    const checkTimestamp = await openRetentionCheck(out, cluster, { ...shape, configs: configs.after });
    checkTimestamp(point.header.timeMs);
    let records: number | null = null;
    const missing: MissingRecords[] = [];
    if (!args['dry-run']) {
      await create(cluster, { ...shape, configs: configs.during }, { validateOnly: false });
      try {
        await finish(cluster, name, configs, { validateOnly: true });
        const onProgress = byteProgress(out, 'restored', sizeBytes);
        const onMissing = args['skip-damaged'] ? (one: MissingRecords) => void missing.push(one) : undefined;
        records = await copyRecords(cluster, point, { name, backups, checkTimestamp, onProgress, onMissing });
        await finish(cluster, name, configs, { validateOnly: false });
      } catch (error) {
        out.warn(`topic ${name} is incomplete. Delete it with \`jackdaw topic delete ${name}\`, and restore it again`);
        throw error;
      }
    }
    warnOfMissing(out, missing.sort(await fromBroker('compareMissingRecords')));
    const counted = records === null ? '' : `${records} record(s), `;
    const content = `${shape.partitions} partition(s), ${counted}${formatBytes(sizeBytes)}`;
    await out.sheet({
      data: { ...pointDataOf(point), topic: name, partitions: shape.partitions, records, sizeBytes, missing },
      name,
      lines: (paint) =>
        renderFacts([...pointFactsOf(point), ['Topic', `${name}, from ${topicName}`], ['Content', content]], paint),
    });
    out.note(
      args['dry-run']
        ? 'nothing was changed'
        : `topic ${name} is restored${missing.length > 0 ? ', without the listed records' : ''}`,
    );
  });
}

function queueWarning(topic: string, queue: string): string {
  return (
    `${topic} belongs to queue ${queue}, whose state a topic restore does not bring back. Its delayed and repeating jobs will ` +
    'not run, and its finished, removed and dead jobs will run again. To keep everything, restore the whole cluster, without ' +
    `--topic. Otherwise restore only topic ${queue}, and then run \`jackdaw queue create ${queue}\` with the queue's options`
  );
}

function topicOf({ image, header }: OpenPoint, name: string): TopicImage {
  const topic = image.topicByName(name);
  const when = `restore point ${header.sequence} (${new Date(header.timeMs).toISOString()})`;
  const hint = 'choose a time at which the topic existed, with --at';
  if (topic === null) throw new CommandError('NOT_IN_BACKUP', `there is no topic ${name} in ${when}`, { hint });
  if (image.overridesOf(configResourceTypes.topic, name).get(restoreIncompleteKey)?.trim().toLowerCase() !== 'true') return topic;
  throw new CommandError('NOT_IN_BACKUP', `topic ${name} was itself being restored at ${when}`, { hint });
}

/** Returns the topic's replication factor. */
async function create(
  cluster: Cluster,
  topic: Parameters<typeof createTopics>[1][number],
  options: { validateOnly: boolean },
): Promise<number> {
  const created = expectDefined((await createTopics(cluster, [topic], options))[0], 'every topic has a result');
  if (created.error === undefined) return created.replicationFactor;
  const { codeName, message } = created.error;
  const hints = new Map([
    ['TOPIC_ALREADY_EXISTS', 'choose another name with --as, or delete the topic first'],
    ['INVALID_CONFIG', 'override a config of the original with --topic-config KEY=VALUE'],
  ]);
  const hint = hints.get(codeName);
  throw hint === undefined ? created.error : new CommandError(codeName, message, { hint });
}

/** Applies the topic's final configs and removes its "restore incomplete" marker, in one atomic config change. */
async function finish(
  cluster: Cluster,
  name: string,
  { during, after }: RestoredConfigs,
  options: { validateOnly: boolean },
): Promise<void> {
  const changes: ConfigChange[] = [
    ...[...during.keys()].filter((key) => !after.has(key)).map((key) => ({ key, operation: 'delete' as const, value: null })),
    ...[...after].map(([key, value]) => ({ key, operation: 'set' as const, value })),
  ];
  const { error } = await alterConfigs(cluster, { type: 'topic', name }, changes, options);
  if (error !== undefined) throw error;
}

interface Copy {
  readonly name: string;
  readonly backups: readonly PartitionBackup[];
  readonly checkTimestamp: (timestamp: number) => void;
  readonly onProgress: (sizeBytes: number) => void;
  /** Called for each range of records in a damaged object. If undefined, a damaged object fails the restore. */
  readonly onMissing: ((missing: MissingRecords) => void) | undefined;
}

/** Returns the number of records. A partition is compressed like its first batch. */
async function copyRecords(cluster: Cluster, point: OpenPoint, copy: Copy): Promise<number> {
  const { name, backups, checkTimestamp, onProgress, onMissing } = copy;
  const [forEachPartition, committedBatches] = [await fromBroker('forEachPartition'), await fromBroker('committedBatches')];
  const missingRecordsOf = await fromBroker('missingRecordsOf');
  const codecs = await loadCodecs();
  const producers = codecNames.map((compression) => new Producer(cluster, { ...producerOptions, compression }));
  let count = 0;
  try {
    await forEachPartition(backups, async (backup, hasFailed) => {
      let producer: Producer | undefined;
      let window: Promise<unknown>[] = [];
      let sentBytes = 0;
      const onDamaged: Parameters<typeof committedBatches>[3] =
        onMissing && ((damaged, aborted) => onMissing(missingRecordsOf(point, backup, damaged, aborted)));
      for await (const batch of committedBatches(point.folder, backup, onProgress, onDamaged)) {
        if (hasFailed()) return;
        producer ??= expectDefined(producers[batchCodec(batch, 0)], 'a stored batch has a known codec');
        for (const { offset, key, value, headers, timestamp } of decodeRecords(batch, codecs, {
          maxDecompressedBytes: maxBatchBytes,
        })) {
          if (offset < backup.startOffset) continue;
          checkTimestamp(timestamp);
          const sent = producer.send({ topic: name, partition: backup.partition, key, value, headers, timestamp });
          // Prevents an unhandled rejection. A failed send throws later, when the outstanding sends are awaited.
          sent.catch(() => undefined);
          window.push(sent);
          count++;
          sentBytes += recordOverheadBytes + (key?.length ?? 0) + (value?.length ?? 0);
        }
        if (sentBytes < windowBytes) continue;
        await Promise.all(window);
        [window, sentBytes] = [[], 0];
      }
      await Promise.all(window);
    });
  } finally {
    for (const producer of producers) producer.abandon();
  }
  return count;
}

/** The configs of the restored topic while it is filled, and afterwards. */
interface RestoredConfigs {
  readonly during: ReadonlyMap<string, string>;
  readonly after: ReadonlyMap<string, string>;
  /** The keys of the original that the copy does not get. */
  readonly dropped: readonly string[];
}

function restoredConfigsOf(original: ReadonlyMap<string, string>, given: ReadonlyMap<string, string>): RestoredConfigs {
  const dropped = [...original.keys()].filter((key) => droppedKeys.test(key) && !given.has(key));
  const after = new Map([...original, ...given].filter(([key]) => !dropped.includes(key)));
  const kept = [...after].filter(([key]) => !deferredKeys.test(key) && !droppedKeys.test(key));
  return { during: new Map([...kept, ...whileRestoring]), after, dropped };
}
