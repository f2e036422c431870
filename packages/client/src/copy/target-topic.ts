/** Describes or creates a copy's target, and checks that it will store the records unchanged and keep them. */
import { expectDefined } from '@jackdaw/base';
import { scheduledTopicOf } from '@jackdaw/metadata';
import { batchMaxTimestamp, dedupWindowKey, queueRoleKey } from '@jackdaw/protocol';
import { describeConfigs, type ConfigEntry } from '../admin/configs.ts';
import { findTopic } from '../admin/find-topic.ts';
import { createTopics, previewTopicConfigs } from '../admin/topics.ts';
import type { TopicMetadata } from '../metadata.ts';
import { retainsFromArrival } from '../old-timestamps.ts';
import type { PackedBatch } from './batch-packer.ts';
import { CopyError } from './copy-error.ts';
import type { ClusterTopic, CopyParams, CreatedTarget } from './copy-params.ts';
import { chooseTargetConfigs, keepsLess, limitOf, unlimitedMs } from './target-configs.ts';

type Configs = ReadonlyMap<string, string>;

export type TargetState =
  | { readonly kind: 'existing'; readonly metadata: TopicMetadata }
  | { readonly kind: 'missing'; readonly planned: CreatedTarget };

export interface TargetPlan {
  readonly state: TargetState;
  readonly maxBatchBytes: number;
  /** Whether the source or the target is compacted. */
  readonly isCompacted: boolean;
  /** Throws if the target depends on each key's partition, which a producer derives from the key's bytes. */
  readonly onKeyChanged: () => void;
  /** Throws if the target would reject the batch, or delete it at once. */
  readonly checkBatch: (partition: number, batch: PackedBatch) => void;
}

const delayKey = 'jackdaw.delivery.delay.ms';

/** Changes nothing. `partitions` are the partitions to copy. */
export async function planTarget(params: CopyParams, source: TopicMetadata, partitions: readonly number[]): Promise<TargetPlan> {
  const { target, events } = params;
  const sourceEntries = await readConfigs(params.source);
  const sourceConfigs = valuesOf(sourceEntries);
  const metadata = await findTopic(target.cluster, target.topic);
  let state: TargetState;
  let configs: Configs;
  if (metadata === null) {
    const topic = { name: target.topic, partitions: source.partitions.length };
    const defaults = (await previewTopicConfigs(target.cluster, topic)) ?? new Map<string, string>();
    const planned = { partitions: topic.partitions, ...chooseTargetConfigs(sourceEntries, defaults, params.configs) };
    const [validated] = await createTopics(target.cluster, [{ ...topic, configs: planned.configs }], { validateOnly: true });
    if (validated?.error !== undefined) throw validated.error;
    state = { kind: 'missing', planned };
    configs = new Map([...defaults, ...planned.configs]);
  } else {
    state = { kind: 'existing', metadata };
    configs = valuesOf(await readConfigs(target));
    checkExisting(params, configs, { source, target: metadata, partitions });
  }
  expectPlainTopic(target.topic, configs);
  for (const name of ['cleanup.policy', 'retention.ms', 'retention.bytes']) {
    const [value, sourceValue] = [configs.get(name) ?? '', sourceConfigs.get(name) ?? ''];
    if (params.configs.has(name) || !keepsLess(name, value, sourceValue)) continue;
    events.onWarning(`${target.topic} has ${name}=${value}, so it may not keep the records like the source, with ${sourceValue}`);
  }
  if (Number(sourceConfigs.get(delayKey)) > 0) {
    events.onWarning(`${source.name} has a delivery delay, so only the records that are already due are copied`);
  }
  const maxBatchBytes = limitOf(configs.get('max.message.bytes'));
  return {
    state,
    maxBatchBytes,
    isCompacted: isCompacting(sourceConfigs) || isCompacting(configs),
    onKeyChanged: keyCheckOf(params, configs, (metadata ?? source).partitions.length),
    checkBatch: await batchCheckOf(params, sourceConfigs, configs),
  };
}

function isCompacting(configs: Configs): boolean {
  return configs.get('cleanup.policy')?.includes('compact') ?? false;
}

function keyCheckOf({ target, events }: CopyParams, configs: Configs, partitionCount: number): TargetPlan['onKeyChanged'] {
  const cause = "the keys' schema has another id in the target's registry, so producers will send a key to another partition";
  let hasWarned = false;
  return () => {
    if (partitionCount === 1 || hasWarned) return;
    if (isCompacting(configs))
      throw new CopyError(
        'KEYS_MISPLACED',
        `${cause} than its copy, and compaction of ${target.topic} would never remove that copy`,
      );
    hasWarned = true;
    events.onWarning(`${cause} than its copied records`);
  };
}

/** Returns the new topic's id. */
export async function createTarget({ target, events }: CopyParams, planned: CreatedTarget): Promise<string> {
  const { cluster, topic } = target;
  const [created] = await createTopics(cluster, [{ name: topic, partitions: planned.partitions, configs: planned.configs }]);
  if (created?.error !== undefined) throw created.error;
  events.onCreated(planned);
  return (await awaitTopic(target)).topicId;
}

/** Waits for a new topic to appear in the metadata. */
export function awaitTopic({ cluster, topic }: ClusterTopic): Promise<TopicMetadata> {
  return cluster.retrying(() => cluster.topic(topic, { isFresh: true }), { what: `find topic ${topic}` });
}

async function readConfigs({ cluster, topic }: ClusterTopic): Promise<readonly ConfigEntry[]> {
  const [described] = await describeConfigs(cluster, [{ type: 'topic', name: topic }]);
  if (described?.error !== undefined) throw described.error;
  return expectDefined(described, 'each resource has a result').entries;
}

function valuesOf(entries: readonly ConfigEntry[]): Configs {
  return new Map(entries.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])));
}

interface Layout {
  readonly source: TopicMetadata;
  readonly target: TopicMetadata;
  readonly partitions: readonly number[];
}

function checkExisting({ configs: given, events }: CopyParams, configs: Configs, { source, target, partitions }: Layout): void {
  const [targetCount, sourceCount] = [target.partitions.length, source.partitions.length];
  const counts = `${target.name} has ${targetCount} partition(s), but ${source.name} has ${sourceCount}`;
  if (partitions.some((partition) => partition >= targetCount)) {
    throw new CopyError('TOO_FEW_PARTITIONS', `${counts}, and each record keeps its partition`);
  }
  if (targetCount !== sourceCount) {
    events.onWarning(`${counts}; each record keeps its partition, so other producers may send its key to a different one`);
  }
  for (const [name, value] of given) {
    if (configs.get(name) === value) continue;
    throw new CopyError('TARGET_CONFIG', `${target.name} already exists, with ${name}=${configs.get(name)}`, `${name}=${value}`);
  }
}

/** Rejects a topic that does more with a record than to store it. */
function expectPlainTopic(topic: string, configs: Configs): void {
  const kinds = [
    [(configs.get(queueRoleKey) ?? '') !== '', 'belongs to a queue, whose workers would run the records as jobs'],
    [scheduledTopicOf(configs) !== null, 'is a schedule or retry topic, which would deliver the records to other topics'],
    [Number(configs.get(delayKey)) > 0, 'has a delivery delay, which would hide the records from an interrupted copy'],
    [Number(configs.get(dedupWindowKey)) > 0, 'deduplicates records, so it could drop some of them'],
  ] as const;
  const problem = kinds.find(([applies]) => applies)?.[1];
  if (problem !== undefined) throw new CopyError('TARGET_DELIVERS', `${topic} ${problem}`);
  if (configs.get('message.timestamp.type') === 'LogAppendTime') {
    const message = `${topic} has message.timestamp.type=LogAppendTime, which would replace the records' timestamps`;
    throw new CopyError('TARGET_CONFIG', message, 'message.timestamp.type=CreateTime');
  }
}

async function batchCheckOf(params: CopyParams, sourceConfigs: Configs, configs: Configs): Promise<TargetPlan['checkBatch']> {
  const { source, target, events } = params;
  const retentionMs = await retentionByTimestampMs(target, configs);
  // Kafka deletes whole segments, so a topic usually has records that have already expired. Copying those loses nothing.
  const isExpiredInSource = (await retentionByTimestampMs(source, sourceConfigs)) <= retentionMs;
  let hasWarned = false;
  return (partition, { bytes, firstOffset, minTimestamp }) => {
    const nowMs = target.cluster.options.platform.clock.wallMs();
    const maxTimestamp = batchMaxTimestamp(bytes, 0);
    const fail = (record: string, effect: string, name: string, needed: string): never => {
      const subject = `${source.topic}-${partition} has a record ${record} at or after offset ${firstOffset}`;
      const message = `${subject}, which ${target.topic} would ${effect} because of ${name}=${configs.get(name)}`;
      throw new CopyError('TARGET_CONFIG', message, `${name}=${needed}`);
    };
    const from = (timestamp: number): string => `from ${new Date(timestamp).toJSON() ?? timestamp}`;
    const exceeds = (amount: number, name: string): boolean => amount > limitOf(configs.get(name));
    const [size, before, after] = ['max.message.bytes', 'message.timestamp.before.max.ms', 'message.timestamp.after.max.ms'];
    if (exceeds(bytes.length, size)) fail(`of ${bytes.length} bytes`, 'reject', size, String(bytes.length));
    if (exceeds(nowMs - minTimestamp, before)) fail(from(minTimestamp), 'reject', before, unlimitedMs);
    if (exceeds(maxTimestamp - nowMs, after)) fail(from(maxTimestamp), 'reject', after, unlimitedMs);
    if (nowMs - minTimestamp <= retentionMs || hasWarned) return;
    if (!isExpiredInSource) fail(from(minTimestamp), 'delete within minutes', 'retention.ms', '-1');
    hasWarned = true;
    events.onWarning(`some records are older than the retention.ms of both topics, so ${target.topic} may delete them soon`);
  };
}

/** Returns the age at which the topic deletes a record however recently it has arrived, or Infinity. */
async function retentionByTimestampMs({ cluster }: ClusterTopic, configs: Configs): Promise<number> {
  const isDeleting = configs.get('cleanup.policy')?.includes('delete') ?? true;
  return isDeleting && !(await retainsFromArrival(cluster)) ? limitOf(configs.get('retention.ms')) : Infinity;
}
