/** Plans the creation, the changes and the pruning of topics. The brokers validate each step while it is planned. */
import {
  alterTopicConfigs,
  createPartitions,
  createTopics,
  deleteTopics,
  describeTopics,
  findUndeletable,
} from '@jackdaw/client';
import { listOffsets, previewRetentionChanges, UnsupportedError } from '@jackdaw/client';
import type { Cluster, ConfigChange, Outcome } from '@jackdaw/client';
import { protectedKey, scheduledTopicOf, withChanges } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import { exactValue } from '../input/config-values.ts';
import type { ClusterQueues } from './cluster-queues.ts';
import { isProtected, type ClusterTopic, type ClusterTopics } from './cluster-topics.ts';
import { additionsOf, inGroups, type Plan, type Step } from './plan.ts';
import type { Location } from './problems.ts';
import { isDeclarableConfig, isSameConfig, type DeclaredTopic } from './topic-format.ts';
import { describeTransfer, findFeatureTopics, isInternal, queueNameIn } from './topic-owners.ts';

export interface TopicPlanning {
  readonly plan: Plan;
  readonly cluster: Cluster;
  readonly topics: ClusterTopics;
  readonly queues: ClusterQueues;
}

interface Pair {
  readonly declared: DeclaredTopic;
  readonly actual: ClusterTopic;
}

/** Kafka's controller rejects a request that needs more than 10,000 metadata records. */
const maxRecordsPerRequest = 9_000;
/** A guess at `num.partitions`, which only determines how many topics go into one request. */
const assumedPartitions = 12;
const offsetsDeadlineMs = 5_000;

export const partitionsConsequence = 'keys will move to other partitions, so records with the same key can be read out of order';

/** The configs with which an existing topic can lose records later. */
const riskyValues = [
  [protectedKey, 'false', 'the topic will no longer be protected from deletion'],
  ['unclean.leader.election.enable', 'true', 'an election can then lose acknowledged records'],
  ['jackdaw.acks1.mode', 'leader', "a leader's failure can then lose records that were acknowledged with acks=1"],
] as const;

export async function planTopics(planning: TopicPlanning, declared: readonly DeclaredTopic[]): Promise<void> {
  const usable = declared.filter((topic) => isUsable(planning, topic));
  const pairs = usable.flatMap((topic) => {
    const actual = planning.topics.get(topic.name);
    return actual === undefined ? [] : [{ declared: topic, actual }];
  });
  await planCreations(
    planning,
    usable.filter(({ name }) => !planning.topics.has(name)),
  );
  await planConfigs(planning, pairs);
  await planPartitions(
    planning,
    pairs.filter((pair) => checkLayout(planning.plan, `topic ${pair.actual.name}`, pair.declared, pair.actual)),
  );
}

function isUsable({ plan, topics, queues }: TopicPlanning, { name, at }: DeclaredTopic): boolean {
  const subject = `topic ${name}`;
  const queue = queues.get(queueNameIn(name));
  const error = topics.get(name)?.error;
  if (isInternal(name)) plan.rejectAsImpossible(at, subject, 'it is an internal topic', 'remove it from the file');
  else if (error !== undefined) plan.reject(at, `${subject} cannot be compared`, error);
  else if (queue?.topics.some((part) => part.name === name) === true)
    plan.rejectAsImpossible(at, subject, `it belongs to queue ${queue.name}`, `declare ${queue.name} under queues instead`);
  else return true;
  return false;
}

interface Layout {
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
}

/** Rejects what no step can change. Returns whether the topic needs more partitions. */
export function checkLayout(
  plan: Plan,
  subject: string,
  { partitions, replicationFactor, at, keys }: Layout & Pick<DeclaredTopic, 'at' | 'keys'>,
  actual: ClusterTopic,
): boolean {
  if (replicationFactor !== undefined && replicationFactor !== actual.replicationFactor) {
    plan.rejectAsImpossible(
      keys.get('replication-factor') ?? at,
      subject,
      `the replication factor is ${actual.replicationFactor}, and only a reassignment can change it to ${replicationFactor}`,
      `write replication-factor: ${actual.replicationFactor}, or first reassign the replicas with \`jackdaw partition move\``,
    );
  }
  if (partitions !== undefined && partitions < actual.partitions) {
    plan.rejectAsImpossible(
      keys.get('partitions') ?? at,
      subject,
      `the partitions cannot be reduced from ${actual.partitions} to ${partitions}`,
      `write partitions: ${actual.partitions}, or declare a new name`,
    );
  }
  return partitions !== undefined && partitions > actual.partitions;
}

async function planCreations({ plan, cluster }: TopicPlanning, unlisted: readonly DeclaredTopic[]): Promise<void> {
  // A list of all topics omits those that the user may not describe. Only a request by name tells them from missing ones.
  const described = await describeTopics(
    cluster,
    unlisted.map(({ name }) => name),
  );
  const missing = unlisted.filter(({ name, at }, i) => {
    const error = described[i]?.error;
    if (error === undefined || error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return true;
    plan.reject(at, `cannot tell whether topic ${name} exists`, error);
    return false;
  });
  // Schedule and retry topics come last, so that the topics to which they deliver already exist.
  const isScheduling = ({ configs }: DeclaredTopic): number => Number(scheduledTopicOf(configs) !== null);
  await addBatches(plan, {
    items: missing.toSorted((a, b) => isScheduling(a) - isScheduling(b)),
    weightOf: ({ partitions = assumedPartitions, configs }) => 1 + partitions + configs.size,
    send: (topics, validateOnly) =>
      createTopics(
        cluster,
        topics.map(({ name, partitions = -1, replicationFactor = -1, configs }) => ({
          name,
          partitions,
          replicationFactor,
          configs,
        })),
        { validateOnly },
      ),
    locate: locateError,
    stepOf: ({ name, at, partitions, replicationFactor, configs }) => {
      const values = Array.from(configs, ([key, value]) => [key, exactValue(key, value)] as const);
      const changes = additionsOf([['partitions', partitions], ['replication-factor', replicationFactor], ...values]);
      return { action: 'create', kind: 'topic', name, changes, consequences: [], at };
    },
  });
}

async function planConfigs({ plan, cluster }: TopicPlanning, pairs: readonly Pair[]): Promise<void> {
  const items = pairs
    .map((pair) => ({ ...pair, name: pair.actual.name, changes: configChangesOf(plan, pair) }))
    .filter((item) => item.changes.length > 0 && isChangeable(plan, item));
  const preview = await previewRetentionChanges(cluster, items);
  plan.warnings.push(...preview.warnings);
  await addBatches(plan, {
    items,
    weightOf: ({ changes }) => changes.length,
    send: (topics, validateOnly) => alterTopicConfigs(cluster, topics, { validateOnly }),
    locate: ({ declared }, error) => locateError(declared, error),
    stepOf: ({ name, declared, actual, changes }) => {
      const shown = (key: string, value: string | null | undefined) =>
        typeof value === 'string' ? exactValue(key, value) : null;
      return {
        action: 'update',
        kind: 'topic',
        name,
        changes: changes.map(({ key, value }) => ({
          key,
          before: shown(key, actual.overrides.get(key)),
          after: shown(key, value),
        })),
        consequences: [preview.consequences.get(name) ?? [], otherConsequencesOf(actual, changes)].flat(),
        at: declared.at,
        identity: actual.topicId,
      };
    },
  });
}

/** A config that the files leave out is removed only by `--prune`, and never from a protected topic or a mirror's copy. */
function configChangesOf(plan: Plan, { declared, actual }: Pair): ConfigChange[] {
  const { name, overrides } = actual;
  const changes: ConfigChange[] = [];
  for (const [key, value] of declared.configs) {
    const current = overrides.get(key);
    if (current === undefined || !isSameConfig(key, current, value)) changes.push({ key, operation: 'set', value });
  }
  const others = [...overrides].filter(([key]) => !declared.configs.has(key) && isDeclarableConfig(key));
  if (plan.mayPrune(name) && !isProtected(actual) && describeTransfer(actual) === null) {
    for (const [key] of others) changes.push({ key, operation: 'delete', value: null });
  } else if (others.length > 0) {
    const listed = others.map(([key, value]) => `${key}=${exactValue(key, value)}`).join(', ');
    plan.warnings.push(`topic ${name} keeps configs that the files leave out: ${listed}`);
  }
  return changes;
}

function isChangeable(plan: Plan, { declared, actual }: Pair): boolean {
  const transfer = describeTransfer(actual);
  if (transfer === null) return true;
  const hint = 'declare its current settings until it is writable';
  plan.rejectAsImpossible(declared.at, `topic ${actual.name}`, `it cannot be changed while it is ${transfer}`, hint);
  return false;
}

function otherConsequencesOf({ overrides, effective }: ClusterTopic, changes: readonly ConfigChange[]): string[] {
  const after = withChanges(overrides, new Map(changes.map(({ key, value }) => [key, value])));
  const consequences: string[] = riskyValues
    .filter(([key, value]) => after.get(key) === value && (effective.get(key) ?? value) !== value)
    .map(([, , consequence]) => consequence);
  const scheduled = scheduledTopicOf(overrides);
  if (scheduled !== null && scheduled.kind !== scheduledTopicOf(after)?.kind)
    consequences.push(`it will no longer be a ${scheduled.kind} topic, so its pending records will not be delivered`);
  return consequences;
}

async function planPartitions({ plan, cluster }: TopicPlanning, growing: readonly Pair[]): Promise<void> {
  const pairs = growing.filter((pair) => isChangeable(plan, pair));
  const unused = await findUnused(
    cluster,
    pairs.map(({ actual }) => actual),
  );
  await addBatches(plan, {
    items: pairs.map((pair) => ({ ...pair, name: pair.actual.name, partitions: pair.declared.partitions ?? 0 })),
    weightOf: ({ partitions }) => partitions,
    send: (topics, validateOnly) => createPartitions(cluster, topics, { validateOnly }),
    locate: ({ declared }) => declared.keys.get('partitions') ?? declared.at,
    stepOf: ({ name, declared, actual, partitions }) => {
      const isKeyed = actual.effective.get('cleanup.policy')?.includes('compact') === true;
      const compacted = `${partitionsConsequence}, and compaction will keep the old values of those keys`;
      const possible = unused.has(name) ? [] : [`if its records have keys, ${partitionsConsequence}`];
      return {
        action: 'update',
        kind: 'topic',
        name,
        changes: [{ key: 'partitions', before: String(actual.partitions), after: String(partitions) }],
        consequences: isKeyed ? [compacted] : possible,
        at: declared.at,
        identity: actual.topicId,
      };
    },
  });
}

/** Returns the topics that have certainly never had a record. Any other may be keyed, because no config says that it is not. */
async function findUnused(cluster: Cluster, topics: readonly ClusterTopic[]): Promise<Set<string>> {
  const visible = topics.filter(({ overrides }) => Number(overrides.get('jackdaw.delivery.delay.ms') ?? 0) === 0);
  if (visible.length === 0) return new Set();
  const names = visible.map(({ name }) => name);
  const queries = visible.flatMap(({ name, partitions }) =>
    Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition, at: 'latest' as const })),
  );
  await cluster.fetchMetadata(names);
  const ends = await listOffsets(cluster.probing(), queries, { deadlineMs: offsetsDeadlineMs }).catch(() => null);
  const used = new Set(ends?.filter(({ offset }) => offset !== 0).map(({ topic }) => topic) ?? names);
  return new Set(names).difference(used);
}

/** `ofQueues` are the topics that the planning of queues keeps or deletes. */
export async function pruneTopics(
  { plan, cluster, topics }: TopicPlanning,
  declared: readonly DeclaredTopic[],
  ofQueues: readonly string[],
): Promise<void> {
  const named = new Set([...declared.map(({ name }) => name), ...ofQueues]);
  const roles = findFeatureTopics(topics, declared);
  const items = [...topics.values()].filter((topic) => {
    if (!plan.mayPrune(topic.name) || named.has(topic.name)) return false;
    const reason =
      topic.error === undefined
        ? (roles.get(topic.name) ?? (isProtected(topic) ? 'protected' : null))
        : `possibly protected, and its configs cannot be read (${topic.error.codeName})`;
    if (reason !== null) plan.warnings.push(`topic ${topic.name} is not pruned, because it is ${reason}`);
    return reason === null;
  });
  await addBatches(plan, {
    items,
    weightOf: ({ overrides }) => 1 + overrides.size,
    send: (some, validateOnly) => {
      const names = some.map(({ name }) => name);
      return validateOnly ? validateDeletion(cluster, names) : deleteTopics(cluster, names);
    },
    locate: () => null,
    stepOf: ({ name, topicId }) => {
      const consequences = ['its records, and the offsets that groups have committed in it, will be permanently deleted'];
      return { action: 'delete', kind: 'topic', name, changes: [], consequences, at: null, identity: topicId };
    },
  });
}

/** Apache Kafka cannot validate a deletion. */
async function validateDeletion(cluster: Cluster, names: readonly string[]): Promise<Outcome[]> {
  try {
    return (await findUndeletable(cluster, names)).topics;
  } catch (error) {
    if (error instanceof UnsupportedError) return [];
    throw error;
  }
}

interface TopicRequests<Item> {
  readonly items: readonly Item[];
  /** The number of metadata records that the item needs. */
  readonly weightOf: (item: Item) => number;
  readonly send: (items: readonly Item[], validateOnly: boolean) => Promise<readonly Outcome[]>;
  readonly locate: (item: Item, error: Error) => Location | null;
  readonly stepOf: (item: Item) => Step;
}

async function addBatches<Item extends { readonly name: string }>(plan: Plan, requests: TopicRequests<Item>): Promise<void> {
  for (const items of inGroups(requests.items, maxRecordsPerRequest, requests.weightOf)) {
    const send = async (validateOnly: boolean): Promise<(Error | undefined)[]> => {
      const errors = new Map((await requests.send(items, validateOnly)).map(({ name, error }) => [name, error]));
      return items.map(({ name }) => errors.get(name));
    };
    const errors = await send(true);
    for (const [i, item] of items.entries()) {
      const error = errors[i];
      if (error !== undefined) plan.reject(requests.locate(item, error), `topic ${item.name}`, error);
    }
    plan.batches.push({ steps: items.map(requests.stepOf), run: () => send(false) });
  }
}

/** Returns the line of the setting that a broker's error mentions. */
function locateError({ at, keys, configLocations }: DeclaredTopic, { message }: Error): Location {
  const words = message.split(/[^\w.]+/).map((word) => word.replace(/\.$/, ''));
  const config = words.find((word) => configLocations.has(word));
  if (config !== undefined) return configLocations.get(config) ?? at;
  return (/replication factor/i.test(message) ? keys.get('replication-factor') : undefined) ?? at;
}
