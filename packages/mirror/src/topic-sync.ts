/**
 * Creates a local topic for each selected source topic, and keeps its partition count and configs in step with the source. Every
 * selected topic that has no copy is reported as a problem.
 */
import { describeConfigs, topicsNamedBy, type Cluster, type DescribedConfigs, type TopicMetadata } from '@jackdaw/client';
import { ErrorCode, errorName, queueKindOf, queueRoleKey, sourceProtectedKey, zeroUuid } from '@jackdaw/protocol';
import type { MirrorDefinition } from './definition.ts';
import { syncQueueGroup } from './group-configs.ts';
import { isSelected } from './names.ts';
import type { Problems } from './problems.ts';
import { topicConfigsError } from './source-denials.ts';
import type { NewMirroredTopic, TargetCluster, TopicCopy } from './target.ts';
import { isClusterSpecific, isProtected, settingChanges, settingsToCopy, skippedSettings } from './topic-settings.ts';

/**
 * The maximum number of topics per DescribeConfigs request. Each has about 40 configs, and a larger response would block the
 * event loop.
 */
const maxTopicsAtOnce = 100;
const maxReportedConfigs = 100;
const deleteRetentionKey = 'delete.retention.ms';

export interface SyncContext {
  readonly source: Cluster;
  readonly target: TargetCluster;
  readonly definition: MirrorDefinition;
  readonly problems: Problems;
  /** Aborted when this broker stops coordinating the mirror. */
  readonly signal: AbortSignal;
}

/** Syncs all of the source's topics. Copies that the selection no longer covers are still kept up to date. */
export async function syncTopics(
  context: SyncContext,
  all: readonly TopicMetadata[],
  { mayCreate }: { readonly mayCreate: boolean },
): Promise<void> {
  const { target, definition } = context;
  await reportUnlisted(context, new Set(all.map(({ name }) => name)));
  const copies = Map.groupBy(target.copiesOf(definition.name), ({ sourceTopic }) => sourceTopic);
  const topics = all.filter(({ name, isInternal }) => copies.has(name) || (!isInternal && isSelected(name, definition.topics)));
  const unsupported = new Set<string>();
  const catalog = new Map(all.map(({ name }): [string, ReadonlyMap<string, string>] => [name, new Map()]));
  for (let start = 0; start < topics.length && !context.signal.aborted; start += maxTopicsAtOnce) {
    const described = await describeSettings(context, topics.slice(start, start + maxTopicsAtOnce));
    for (const one of described) {
      for (const key of one.skipped) unsupported.add(key);
      for (const copy of copies.get(one.topic.name) ?? []) await updateCopy(context, copy, one);
      catalog.set(one.topic.name, one.settings);
      reportUnselected(context, one.topic.name, topicsNamedBy(one.topic.name, catalog));
    }
    await createCopies(context, described, mayCreate);
  }
  if (unsupported.size === 0) return;
  const names = [...unsupported].toSorted().slice(0, maxReportedConfigs).join(', ');
  const message = `these topic configs are not copied, because this cluster does not accept them or their values: ${names}`;
  context.problems.add('config', '', message);
}

/** Syncs only these copies, as the last step before they are promoted. */
export async function syncCopies(context: SyncContext, copies: readonly TopicCopy[]): Promise<void> {
  const bySource = Map.groupBy(copies, ({ sourceTopic }) => sourceTopic);
  for await (const topics of metadataPages(context.source, [...bySource.keys()])) {
    for (const one of await describeSettings(context, topics)) {
      for (const copy of bySource.get(one.topic.name) ?? []) await updateCopy(context, copy, one);
    }
  }
}

/** Reports the topics that the selection names in full, but that the source does not list. A pattern cannot be checked. */
async function reportUnlisted({ source, definition, problems }: SyncContext, listed: ReadonlySet<string>): Promise<void> {
  const { topics: selection } = definition;
  const names = selection.included.filter((name) => !name.includes('*') && !listed.has(name) && isSelected(name, selection));
  for await (const topics of metadataPages(source, names)) {
    for (const topic of topics) if (topic.errorCode !== ErrorCode.NONE) problems.add('topic', topic.name, metadataProblem(topic));
  }
}

/** Reports the companions of a topic that the mirror leaves behind, such as the schedule topic of a queue. */
function reportUnselected({ target, definition, problems }: SyncContext, topic: string, companions: readonly string[]): void {
  const copyOf = (name: string): TopicCopy | null => target.topic(definition.prefix + name)?.copy ?? null;
  const missing = companions.filter((name) => !isSelected(name, definition.topics) && copyOf(name) === null);
  if (missing.length === 0 || copyOf(topic)?.state === 'promoted') return;
  problems.add('companions', topic, `topic ${topic} belongs with ${missing.join(', ')}, which the mirror does not select`);
}

/** Fetches the metadata of these topics, one page per request. */
export async function* metadataPages(source: Cluster, names: readonly string[]): AsyncGenerator<readonly TopicMetadata[]> {
  for (let start = 0; start < names.length; start += maxTopicsAtOnce) {
    yield (await source.fetchMetadata(names.slice(start, start + maxTopicsAtOnce))).topics;
  }
}

function metadataProblem({ name, errorCode }: TopicMetadata): string {
  const prefix = `topic ${name} is not copied`;
  if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return `${prefix}: it does not exist in the source cluster`;
  if (errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED) return `${prefix}: the source cluster returned ${errorName(errorCode)}`;
  return `${prefix}: the mirror's user needs READ and DESCRIBE_CONFIGS on it in the source cluster`;
}

interface SourceTopic {
  readonly topic: TopicMetadata;
  /** The overrides that the copy should have. */
  readonly settings: ReadonlyMap<string, string>;
  /** The configs that this cluster does not accept. */
  readonly skipped: readonly string[];
  /** Whether this is a queue's job topic. */
  readonly isQueue: boolean;
}

/** Returns the topics whose configs could be described, and reports the others. */
async function describeSettings(
  { source, target, problems }: SyncContext,
  topics: readonly TopicMetadata[],
): Promise<SourceTopic[]> {
  for (const topic of topics) if (topic.errorCode !== ErrorCode.NONE) problems.add('topic', topic.name, metadataProblem(topic));
  const found = topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
  const resources = found.map(({ name }) => ({ type: 'topic' as const, name }));
  const described = new Map<string, DescribedConfigs>();
  for (const one of await describeConfigs(source, resources)) described.set(one.name, one);
  return found.flatMap((topic) => {
    const configs = described.get(topic.name);
    if (configs === undefined || configs.error !== undefined) {
      const reason = configs?.error === undefined ? 'the response omits it' : topicConfigsError(configs.error).message;
      problems.add('topic', topic.name, `cannot describe the configs of topic ${topic.name} in the source cluster: ${reason}`);
      return [];
    }
    const settings = settingsToCopy(configs.entries, target.configs);
    if (target.supportsCompleteMoves && isProtected(configs.entries)) settings.set(sourceProtectedKey, 'true');
    const role = configs.entries.find(({ name }) => name === queueRoleKey)?.value;
    const isQueue = queueKindOf(topic.name, { role }) === 'queue';
    const skipped = skippedSettings(configs.entries, target.configs).filter((key) => !isClusterSpecific(key));
    return [{ topic, settings, skipped, isQueue }];
  });
}

async function createCopies(context: SyncContext, topics: readonly SourceTopic[], mayCreate: boolean): Promise<void> {
  const { target, definition, problems, signal } = context;
  const { name: mirror, prefix } = definition;
  const created: NewMirroredTopic[] = [];
  for (const { topic, settings, isQueue } of topics) {
    if (!isSelected(topic.name, definition.topics)) continue;
    const name = prefix + topic.name;
    const here = target.topic(name);
    if (here === null && !mayCreate) {
      const reason = 'the ACLs that protect it cannot be copied. Fix that problem, or stop copying ACLs';
      problems.add('topic', topic.name, `topic ${topic.name} is not copied: ${reason}`);
    } else if (here === null) {
      if (isQueue && !signal.aborted) await syncQueueGroup(context, topic.name);
      created.push({
        name,
        mirror,
        sourceTopic: topic.name,
        sourceTopicId: topic.topicId === zeroUuid ? '' : topic.topicId,
        partitions: topic.partitions.length,
        replicas: topic.partitions[0]?.replicas.length ?? 1,
        settings,
      });
    } else if (here.copy?.mirror !== mirror || here.copy.sourceTopic !== topic.name) {
      const reason = `this cluster already has a topic ${name}. Delete that topic, or exclude it from the mirror`;
      problems.add('topic', topic.name, `topic ${topic.name} is not copied: ${reason}`);
    }
  }
  if (created.length === 0 || signal.aborted) return;
  const errors = await target.createTopics(created);
  for (const { name, sourceTopic } of created) {
    const error = errors.get(name);
    if (error !== undefined) problems.add('topic', sourceTopic, `topic ${sourceTopic} is not copied: ${error}`);
  }
}

async function updateCopy(context: SyncContext, copy: TopicCopy, { topic, settings, isQueue }: SourceTopic): Promise<void> {
  const { target, problems, signal } = context;
  const { name, sourceTopicId } = copy;
  const here = target.topic(name);
  if (here === null || here.copy === null || here.copy.state === 'promoted' || signal.aborted) return;
  // If the source topic was recreated, its partitions stop mirroring and report the error.
  if (sourceTopicId !== '' && topic.topicId !== sourceTopicId) return;
  await problems.attempt('topic', topic.name, `cannot update topic ${name}`, async () => {
    if (topic.partitions.length > here.partitions) await target.addPartitions(name, topic.partitions.length);
    const changes = settingChanges(here.settings, settings);
    if (changes.has(deleteRetentionKey) && !(await mayChangeDeleteRetention(target, copy, changes)))
      changes.delete(deleteRetentionKey);
    if (changes.size > 0) await target.changeTopic(name, changes);
  });
  if (isQueue) await syncQueueGroup(context, topic.name);
}

/**
 * Whether a changed `delete.retention.ms` may be copied now. A partition leader uses the local value to decide whether it may
 * have missed tombstones (G4). A higher value is therefore copied only while no partition lags by more than the current value.
 * Otherwise a new leader would resume mirroring a topic that must be copied again from scratch.
 */
async function mayChangeDeleteRetention(
  target: TargetCluster,
  copy: TopicCopy,
  changes: ReadonlyMap<string, string | null>,
): Promise<boolean> {
  const defaultValue = target.configs.defaultOf(deleteRetentionKey);
  const currentMs = Number(target.topic(copy.name)?.settings.get(deleteRetentionKey) ?? defaultValue);
  if (Number(changes.get(deleteRetentionKey) ?? defaultValue) <= currentMs) return true;
  const status = (await target.progressOf([copy])).get(copy.name);
  return (
    status !== undefined &&
    status.partitions.length === status.partitionCount &&
    status.partitions.every(
      ({ problem, lagMs, logEndOffset, sourceEndOffset }) =>
        problem === null && sourceEndOffset >= 0 && (logEndOffset >= sourceEndOffset || (lagMs ?? Infinity) <= currentMs),
    )
  );
}
