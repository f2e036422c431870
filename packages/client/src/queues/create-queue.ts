/**
 * Creates the missing parts of a queue. Everything is compared and validated before the first change, and an existing setting
 * is never altered, so running it again after a failure completes the queue.
 */
import { errorMessageOf, expectDefined, formatAmount } from '@jackdaw/base';
import { dedupWindowKey, ErrorCode, fullReplicationFactor, minIsrKey, queueNames } from '@jackdaw/protocol';
import { alterConfigs, describeConfigs, type ConfigEntry, type ConfigResource } from '../admin/configs.ts';
import { describeFeatures } from '../admin/features.ts';
import { findTopic } from '../admin/find-topic.ts';
import { describeGroup } from '../admin/groups.ts';
import type { Outcome } from '../admin/outcome.ts';
import { describeShareGroup } from '../admin/share-groups.ts';
import { createTopics, factorUnlessDefault, previewTopicConfigs } from '../admin/topics.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import { sleepUnlessAborted } from '../sleep.ts';
import { describeOptionConflict } from './option-conflicts.ts';
import { QueueError } from './queue-error.ts';
import {
  checkNewQueueName,
  differencesOf,
  partitionsKey,
  planQueue,
  replicationFactorKey,
  type Difference,
  type PlanContext,
  type PlannedResource,
  type QueueOptions,
  type Setting,
} from './queue-plan.ts';

export interface QueueResource extends PlannedResource {
  readonly exists: boolean;
  /** The resource's effective settings, including the planned ones of a resource that does not exist yet. */
  readonly actual: ReadonlyMap<string, string>;
  readonly differences: readonly Difference[];
  /** The settings to add to an existing topic, which an older release has created without them. */
  readonly additions: readonly Setting[];
}

export interface QueueSupport {
  readonly isJackdaw: boolean;
  readonly shareLevel: number;
  /** False for Apache Kafka and for clusters of earlier releases, which keep one copy by default. */
  readonly hasSafeDefaults: boolean;
}

export interface InspectedQueue {
  readonly isJackdaw: boolean;
  readonly resources: readonly QueueResource[];
}

export interface CreateQueueOptions {
  readonly isDryRun?: boolean;
  /** Whether errors name a setting after its option of `Queue.create` instead of its config. */
  readonly namesOptions?: boolean;
  /** Returns true for a difference that the caller handles, so that it is no conflict. */
  readonly allows?: (difference: Difference) => boolean;
}

/** The `share.version` that adds dead-letter topics (KIP-1191). */
const deadLetterLevel = 2;
/** The `jackdaw.version` from which the brokers' default replication factor is known to be safe. */
const safeDefaultsLevel = 8;
/** A caller can lose the race for each of the four topics, and then see stale metadata for a while. */
const maxLostRaces = 20;

/** Returns the queue's parts, each with whether it existed before. Any number of clients may call this at the same time. */
export async function createQueue(
  cluster: Cluster,
  name: string,
  options: QueueOptions,
  { isDryRun = false, namesOptions = false, allows = () => false }: CreateQueueOptions = {},
): Promise<InspectedQueue> {
  checkNewQueueName(name);
  for (let lostRaces = 0; ; lostRaces++) {
    try {
      const queue = await inspectQueue(cluster, name, options);
      expectNoConflicts(queue.resources, { namesOptions, allows });
      for (const { type, exists, actual } of queue.resources) if (type === 'group' && !exists) checkBackoff(actual);
      return { ...queue, resources: await createMissing(cluster, queue.resources, isDryRun) };
    } catch (error) {
      // Another client has created a topic since it was inspected. Start again, to compare its settings with the plan.
      if (kafkaCodeOf(error) !== ErrorCode.TOPIC_ALREADY_EXISTS || lostRaces === maxLostRaces) throw error;
      await sleepUnlessAborted(cluster.options.platform.scheduler, cluster.backoffMs(lostRaces), undefined);
    }
  }
}

function kafkaCodeOf(error: unknown): number | null {
  if (error instanceof QueueError) return kafkaCodeOf(error.cause);
  return error instanceof KafkaError ? error.code : null;
}

/** Plans the queue and compares it with the cluster. */
export async function inspectQueue(cluster: Cluster, name: string, options: QueueOptions): Promise<InspectedQueue> {
  const { isJackdaw, shareLevel, hasSafeDefaults } = await describeQueueSupport(cluster);
  if (shareLevel < deadLetterLevel) {
    throw new QueueError(
      'UNSUPPORTED',
      `a queue needs share.version ${deadLetterLevel} for its dead letters, but the cluster is at ${shareLevel}`,
      { hint: 'see `jackdaw cluster features`; Apache Kafka supports this level from version 4.4' },
    );
  }
  const plan = planQueue(name, options, { isJackdaw, ...(await defaultLayout(cluster, name, options, hasSafeDefaults)) });
  const resources = await Promise.all(
    plan.map((resource) => (resource.type === 'topic' ? inspectTopic : inspectGroup)(cluster, resource)),
  );
  return { isJackdaw, resources };
}

export async function describeQueueSupport(cluster: Cluster): Promise<QueueSupport> {
  // Ignore unresponsive brokers, because any broker that responds knows the finalized feature levels.
  const { features } = await describeFeatures(cluster, { onSilent: () => undefined });
  return {
    isJackdaw: features.some(({ name }) => name === 'jackdaw.version'),
    shareLevel: features.find(({ name }) => name === 'share.version')?.level ?? 0,
    hasSafeDefaults: features.some(({ name, level }) => name === 'jackdaw.version' && level >= safeDefaultsLevel),
  };
}

/** Validates the resources that do not exist, and then creates them unless this is a dry run. */
async function createMissing(cluster: Cluster, resources: readonly QueueResource[], isDryRun: boolean): Promise<QueueResource[]> {
  const missing = resources.filter(({ exists }) => !exists);
  for (const resource of missing) await create(cluster, resource, true);
  const validated = await Promise.all(resources.map((resource) => addSettings(cluster, resource, true)));
  if (isDryRun) return validated;
  for (const [done, resource] of missing.entries()) {
    await create(cluster, resource, false).catch((error: unknown) => {
      const hint = 'the queue is incomplete; create it again to add the rest';
      throw new QueueError('FAILED', errorMessageOf(error), { hint, isPartial: done > 0, cause: error });
    });
  }
  return await Promise.all(validated.map((resource) => addSettings(cluster, resource, false)));
}

/**
 * Returns the default partition count and replication factor for a queue's new topics. They copy the job topic's, if it exists.
 * Otherwise they are the brokers' defaults. Where those may be unsafe, a queue gets three replicas if possible.
 */
async function defaultLayout(
  cluster: Cluster,
  queue: string,
  options: QueueOptions,
  hasSafeDefaults: boolean,
): Promise<Omit<PlanContext, 'isJackdaw'>> {
  const name = queueNames(queue).topic;
  const existing = (await findTopic(cluster, name))?.partitions;
  if (existing !== undefined) {
    const minIsr = (await configsOf(cluster, { type: 'topic', name })).find((entry) => entry.name === minIsrKey);
    return {
      defaultPartitions: existing.length,
      defaultReplicationFactor: existing[0]?.replicas.length ?? 1,
      inheritedMinIsr: minIsr === undefined || minIsr.source === 'topic' ? null : Number(minIsr.value),
    };
  }
  const topic = { name, replicationFactor: options.replicationFactor ?? -1 };
  const [validated] = await createTopics(cluster, [topic], { validateOnly: true });
  const { partitions, replicationFactor } = expectDone({ type: 'topic', name }, validated);
  const minFactor = hasSafeDefaults ? 1 : Math.min(fullReplicationFactor, cluster.brokers.size);
  const minIsr = (await previewTopicConfigs(cluster, topic))?.get(minIsrKey);
  return {
    defaultPartitions: partitions,
    defaultReplicationFactor: Math.max(replicationFactor, minFactor),
    inheritedMinIsr: minIsr === undefined ? null : Number(minIsr),
  };
}

async function inspectTopic(cluster: Cluster, resource: PlannedResource): Promise<QueueResource> {
  const topic = await findTopic(cluster, resource.name);
  if (topic === null) return missingResource(resource, []);
  const actual = valuesOf(await configsOf(cluster, resource))
    .set(partitionsKey, String(topic.partitions.length))
    // Use the smallest replica count, because a partition that is being reassigned has extra replicas.
    .set(replicationFactorKey, String(topic.partitions.reduce((min, { replicas }) => Math.min(min, replicas.length), Infinity)));
  const additions = resource.settings.filter(({ key }) => key === dedupWindowKey && !actual.has(key));
  for (const { key, value } of additions) actual.set(key, value);
  return { ...resource, exists: true, actual, differences: differencesOf(resource.settings, actual), additions };
}

/** A group counts as existing once a worker has joined it, or one of the queue's configs is set on it. */
async function inspectGroup(cluster: Cluster, resource: PlannedResource): Promise<QueueResource> {
  const { name, settings } = resource;
  const entries = await configsOf(cluster, resource);
  const hasJoined = (await describeShareGroup(cluster, name)) !== null;
  if (!hasJoined && ((await describeGroup(cluster, name)).group?.state ?? 'Dead') !== 'Dead') {
    throw new QueueError('QUEUE_CONFLICT', `group ${name} is a consumer group, but a queue needs a share group of that name`, {
      hint: `choose another name, or delete the group with \`jackdaw group delete ${name}\``,
    });
  }
  const isConfigured = entries.some((entry) => entry.source === 'group' && settings.some(({ key }) => key === entry.name));
  if (!hasJoined && !isConfigured) return missingResource(resource, entries);
  const actual = valuesOf(entries);
  return { ...resource, exists: true, actual, differences: differencesOf(settings, actual), additions: [] };
}

function missingResource(resource: PlannedResource, defaults: readonly ConfigEntry[]): QueueResource {
  const actual = valuesOf(defaults);
  for (const { key, value } of resource.settings) actual.set(key, value);
  return { ...resource, exists: false, actual, differences: [], additions: [] };
}

async function configsOf(
  cluster: Cluster,
  { type, name }: Pick<PlannedResource, 'type' | 'name'>,
): Promise<readonly ConfigEntry[]> {
  const [described] = await describeConfigs(cluster, [{ type, name }]);
  return expectDone({ type, name }, described).entries;
}

function valuesOf(entries: readonly ConfigEntry[]): Map<string, string> {
  return new Map(entries.map(({ name, value }) => [name, value ?? '']));
}

function expectNoConflicts(
  resources: readonly QueueResource[],
  { namesOptions, allows }: Required<Omit<CreateQueueOptions, 'isDryRun'>>,
): void {
  const lines = new Set<string>();
  const commands: string[] = [];
  let canUpdate = false;
  for (const { role, type, name, differences } of resources) {
    const pairs: string[] = [];
    for (const difference of differences.filter((one) => one.isRequired && !allows(one))) {
      const { key, actual, value } = difference;
      const ofOption = namesOptions ? describeOptionConflict(role, difference) : null;
      lines.add(`  ${ofOption ?? `${type} ${name}: ${key} is ${actual === '' ? 'not set' : actual}, not ${value}`}`);
      if (isConfig(difference) && ofOption === null) pairs.push(`${key}=${value}`);
      else canUpdate ||= isConfig(difference);
    }
    if (pairs.length > 0) commands.push(`\n  \`jackdaw ${type} config set ${name} ${pairs.join(' ')}\``);
  }
  if (lines.size === 0) return;
  const remedies = [
    'choose another name or other options',
    ...(canUpdate ? ['change the queue with queue.update(options)'] : []),
    ...(commands.length === 0 ? [] : [`change the configs:${commands.join('')}`]),
  ];
  const message = ['existing settings conflict with this queue; nothing was changed', ...lines].join('\n');
  throw new QueueError('QUEUE_CONFLICT', message, { hint: remedies.join(', or ') });
}

export function checkBackoff(groupSettings: ReadonlyMap<string, string>): void {
  const firstMs = Number(groupSettings.get('share.release.backoff.ms'));
  const maxMs = Number(groupSettings.get('share.release.backoff.max.ms'));
  if (firstMs > maxMs) {
    const message = `the backoff of ${formatAmount(firstMs, 'ms')} exceeds the maximum backoff of ${formatAmount(maxMs, 'ms')}`;
    throw new QueueError('USAGE', message, { hint: 'lower the backoff, or raise the maximum backoff' });
  }
}

/** Applies the resource's additions. A default that the user may not add is left out, because the queue works without it. */
async function addSettings(cluster: Cluster, resource: QueueResource, validateOnly: boolean): Promise<QueueResource> {
  const { type, name, settings, additions } = resource;
  if (additions.length === 0) return resource;
  const changes = additions.map(({ key, value }) => ({ key, value, operation: 'set' }) as const);
  const outcome = await alterConfigs(cluster, { type, name }, changes, { validateOnly });
  if (outcome.error?.code !== ErrorCode.TOPIC_AUTHORIZATION_FAILED || additions.some(({ isRequired }) => isRequired)) {
    expectDone(resource, outcome);
    return resource;
  }
  const actual = new Map([...resource.actual, ...additions.map(({ key }) => [key, '0'] as const)]);
  return { ...resource, actual, differences: differencesOf(settings, actual), additions: [] };
}

async function create(cluster: Cluster, resource: QueueResource, validateOnly: boolean): Promise<void> {
  const { type, name, settings, actual } = resource;
  if (type === 'group') {
    const changes = settings.map(({ key, value }) => ({ key, value, operation: 'set' }) as const);
    expectDone(resource, await alterConfigs(cluster, { type, name }, changes, { validateOnly }));
    return;
  }
  const replicaCount = Number(actual.get(replicationFactorKey));
  const isFactorChosen = settings.some(({ key, isRequired }) => key === replicationFactorKey && isRequired);
  const topic = {
    name,
    partitions: Number(actual.get(partitionsKey)),
    replicationFactor: isFactorChosen ? replicaCount : await factorUnlessDefault(cluster, name, replicaCount),
    configs: new Map(settings.filter(isConfig).map(({ key, value }) => [key, value])),
  };
  expectDone(resource, (await createTopics(cluster, [topic], { validateOnly }))[0]);
}

export function isConfig({ key }: { readonly key: string }): boolean {
  return key !== partitionsKey && key !== replicationFactorKey;
}

/** Throws the outcome's error, with the name of the resource. */
export function expectDone<T extends Outcome>({ type, name }: ConfigResource, outcome: T | undefined): T {
  const error =
    outcome === undefined ? new KafkaError(ErrorCode.UNKNOWN_SERVER_ERROR, 'the response has no result') : outcome.error;
  if (error === undefined) return expectDefined(outcome, 'a missing outcome is an error');
  throw new QueueError('FAILED', `${type} ${name}: ${error.message}`, { hint: boundsHint(error.message), cause: error });
}

/** Kafka's error for a group config that is out of range does not name the broker configs that set the range. */
function boundsHint(message: string): string | undefined {
  const setting = /share\.([a-z.]+) must be in the range/.exec(message)?.[1];
  if (setting === undefined) return undefined;
  return `choose a value in that range, or change the broker configs group.share.min.${setting} and group.share.max.${setting}`;
}
