/**
 * Creates the missing parts of a queue. Everything is compared and validated before the first change, and an existing resource
 * is never altered, so running it again after a failure completes the queue.
 */
import {
  alterConfigs,
  createTopics,
  describeConfigs,
  describeFeatures,
  describeGroup,
  describeShareGroup,
  findTopic,
  queueNames,
  type Cluster,
  type ConfigEntry,
  type ConfigResource,
  type Outcome,
} from '@jackdaw/client';
import { CommandError, describeFailure, exitCodes } from '../failure.ts';
import { shellQuote } from '../invocation.ts';
import {
  differencesOf,
  partitionsKey,
  planQueue,
  replicationFactorKey,
  type Difference,
  type PlannedResource,
  type QueueOptions,
} from './queue-plan.ts';

export interface QueueResource extends PlannedResource {
  readonly exists: boolean;
  /** The resource's effective settings, including the planned ones of a resource that does not exist yet. */
  readonly actual: ReadonlyMap<string, string>;
  readonly differences: readonly Difference[];
}

export interface InspectedQueue {
  readonly isJackdaw: boolean;
  readonly resources: readonly QueueResource[];
}

/** The `share.version` that adds dead-letter topics (KIP-1191). */
const deadLetterLevel = 2;
const safeReplicationFactor = 3;

/** Plans the queue and compares it with the cluster. Throws if an existing resource conflicts with the plan. */
export async function inspectQueue(cluster: Cluster, name: string, options: QueueOptions): Promise<InspectedQueue> {
  const { isJackdaw, shareLevel } = await describeQueueSupport(cluster);
  if (shareLevel < deadLetterLevel) {
    throw new CommandError(
      'UNSUPPORTED',
      `a queue needs share.version ${deadLetterLevel} for its dead letters, but the cluster is at ${shareLevel}`,
      { hint: 'see `jackdaw cluster features`; Apache Kafka supports this level from version 4.4' },
    );
  }
  const plan = planQueue(name, options, { isJackdaw, ...(await defaultLayout(cluster, name, options)) });
  const resources = await Promise.all(
    plan.map((resource) => (resource.type === 'topic' ? inspectTopic : inspectGroup)(cluster, resource)),
  );
  expectNoConflicts(resources);
  return { isJackdaw, resources };
}

export async function describeQueueSupport(cluster: Cluster): Promise<{ isJackdaw: boolean; shareLevel: number }> {
  // Ignore unresponsive brokers, because any broker that responds knows the finalized feature levels.
  const { features } = await describeFeatures(cluster, { onSilent: () => undefined });
  return {
    isJackdaw: features.some(({ name }) => name === 'jackdaw.version'),
    shareLevel: features.find(({ name }) => name === 'share.version')?.level ?? 0,
  };
}

/** Validates the resources that do not exist, and then creates them unless this is a dry run. */
export async function createMissing(cluster: Cluster, resources: readonly QueueResource[], isDryRun: boolean): Promise<void> {
  const missing = resources.filter(({ exists }) => !exists);
  for (const resource of missing) await create(cluster, resource, true);
  if (isDryRun) return;
  for (const [done, resource] of missing.entries()) {
    await create(cluster, resource, false).catch((error: unknown) => {
      const { code, message, exitCode } = describeFailure(error);
      const hint = 'the queue is incomplete; run the same command again to create the rest';
      throw new CommandError(code, message, { hint, exitCode: done > 0 ? exitCodes.partial : exitCode, cause: error });
    });
  }
}

/**
 * Returns the default partition count and replication factor for a queue's new topics. They copy the job topic's, if it exists.
 * Otherwise they are the brokers' defaults, but with three replicas where possible.
 */
async function defaultLayout(
  cluster: Cluster,
  queue: string,
  options: QueueOptions,
): Promise<{ defaultPartitions: number; defaultReplicationFactor: number }> {
  const name = queueNames(queue).topic;
  const existing = (await findTopic(cluster, name))?.partitions;
  if (existing !== undefined)
    return { defaultPartitions: existing.length, defaultReplicationFactor: existing[0]?.replicas.length ?? 1 };
  const topic = { name, replicationFactor: options.replicationFactor ?? -1 };
  const [validated] = await createTopics(cluster, [topic], { validateOnly: true });
  const { partitions, replicationFactor } = expectDone({ type: 'topic', name }, validated);
  return {
    defaultPartitions: partitions,
    defaultReplicationFactor: Math.max(replicationFactor, Math.min(safeReplicationFactor, cluster.brokers.size)),
  };
}

async function inspectTopic(cluster: Cluster, resource: PlannedResource): Promise<QueueResource> {
  const topic = await findTopic(cluster, resource.name);
  if (topic === null) return missingResource(resource, []);
  const actual = valuesOf(await configsOf(cluster, resource))
    .set(partitionsKey, String(topic.partitions.length))
    // Use the smallest replica count, because a partition that is being reassigned has extra replicas.
    .set(replicationFactorKey, String(topic.partitions.reduce((min, { replicas }) => Math.min(min, replicas.length), Infinity)));
  return { ...resource, exists: true, actual, differences: differencesOf(resource.settings, actual) };
}

/** A group counts as existing once a worker has joined it, or one of the queue's configs is set on it. */
async function inspectGroup(cluster: Cluster, resource: PlannedResource): Promise<QueueResource> {
  const { name, settings } = resource;
  const entries = await configsOf(cluster, resource);
  const hasJoined = (await describeShareGroup(cluster, name)) !== null;
  if (!hasJoined && ((await describeGroup(cluster, name)).group?.state ?? 'Dead') !== 'Dead') {
    throw new CommandError('QUEUE_CONFLICT', `group ${name} is a consumer group, but a queue needs a share group of that name`, {
      hint: `choose another name, or delete the group with \`jackdaw group delete ${shellQuote(name)}\``,
    });
  }
  const isConfigured = entries.some((entry) => entry.source === 'group' && settings.some(({ key }) => key === entry.name));
  if (!hasJoined && !isConfigured) return missingResource(resource, entries);
  const actual = valuesOf(entries);
  return { ...resource, exists: true, actual, differences: differencesOf(settings, actual) };
}

function missingResource(resource: PlannedResource, defaults: readonly ConfigEntry[]): QueueResource {
  const actual = valuesOf(defaults);
  for (const { key, value } of resource.settings) actual.set(key, value);
  return { ...resource, exists: false, actual, differences: [] };
}

async function configsOf(cluster: Cluster, { type, name }: PlannedResource): Promise<readonly ConfigEntry[]> {
  const [described] = await describeConfigs(cluster, [{ type, name }]);
  return expectDone({ type, name }, described).entries;
}

function valuesOf(entries: readonly ConfigEntry[]): Map<string, string> {
  return new Map(entries.map(({ name, value }) => [name, value ?? '']));
}

function expectNoConflicts(resources: readonly QueueResource[]): void {
  const conflicts = resources.flatMap(({ type, name, differences }) =>
    differences.filter(({ isRequired }) => isRequired).map((difference) => ({ type, name, ...difference })),
  );
  if (conflicts.length === 0) return;
  const lines = conflicts.map(
    ({ type, name, key, actual, value }) => `  ${type} ${name}: ${key} is ${actual === '' ? 'not set' : actual}, not ${value}`,
  );
  const commands = resources.flatMap(({ type, name, differences }) => {
    const pairs = differences.filter((one) => one.isRequired && isConfig(one)).map(({ key, value }) => `${key}=${value}`);
    return pairs.length === 0 ? [] : [`\n  \`jackdaw ${type} config set ${shellQuote(name)} ${pairs.join(' ')}\``];
  });
  const alternative = commands.length === 0 ? '' : `, or change the configs:${commands.join('')}`;
  const hint = `choose another name or other options${alternative}`;
  throw new CommandError(
    'QUEUE_CONFLICT',
    ['existing settings conflict with this queue; nothing was changed', ...lines].join('\n'),
    {
      hint,
    },
  );
}

async function create(cluster: Cluster, resource: QueueResource, validateOnly: boolean): Promise<void> {
  const { type, name, settings, actual } = resource;
  if (type === 'group') {
    const changes = settings.map(({ key, value }) => ({ key, value, operation: 'set' }) as const);
    expectDone(resource, await alterConfigs(cluster, { type, name }, changes, { validateOnly }));
    return;
  }
  const topic = {
    name,
    partitions: Number(actual.get(partitionsKey)),
    replicationFactor: Number(actual.get(replicationFactorKey)),
    configs: new Map(settings.filter(isConfig).map(({ key, value }) => [key, value])),
  };
  expectDone(resource, (await createTopics(cluster, [topic], { validateOnly }))[0]);
}

function isConfig({ key }: { readonly key: string }): boolean {
  return key !== partitionsKey && key !== replicationFactorKey;
}

/** Throws the outcome's error, with the name of the resource. */
function expectDone<T extends Outcome>({ type, name }: ConfigResource, outcome: T | undefined): T {
  if (outcome === undefined) throw new CommandError('UNKNOWN_SERVER_ERROR', `the response has no result for ${type} ${name}`);
  if (outcome.error === undefined) return outcome;
  const { code, message, hint: generalHint } = describeFailure(outcome.error);
  const hint = boundsHint(message) ?? generalHint;
  throw new CommandError(code, `${type} ${name}: ${message}`, { ...(hint !== undefined && { hint }), cause: outcome.error });
}

/** Kafka's error for a group config that is out of range does not name the broker configs that set the range. */
function boundsHint(message: string): string | undefined {
  const setting = /share\.([a-z.]+) must be in the range/.exec(message)?.[1];
  if (setting === undefined) return undefined;
  return `choose a value in that range, or change the broker configs group.share.min.${setting} and group.share.max.${setting}`;
}
