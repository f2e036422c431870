/** Tells a user what a config change will do before it is applied: which records it deletes, and which parts have no effect. */
import { errorMessageOf, expectDefined, formatAmount } from '@jackdaw/base';
import { brokerRetentionKeys, ConfigView, retentionOf, topicRetentionKeys, withChanges, type ConfigMap } from '@jackdaw/metadata';
import type { Cluster } from '../cluster.ts';
import { hasHiddenTopics } from './cluster-info.ts';
import {
  alterConfigs,
  describeConfigs,
  isDynamicConfig,
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  type ConfigSource,
} from './configs.ts';
import { canDeleteRecords, LossEstimator, type RetentionChange, type TopicLoss } from './retention-loss.ts';
import { listTopicsInPages } from './topics.ts';
import { deliveryDelayKey } from './trim.ts';

export interface ConfigPreview {
  /** True if the change deletes records, or may do so. */
  readonly deletesRecords: boolean;
  readonly warnings: readonly string[];
}

/** New values by key. Null removes an override. */
type Values = ReadonlyMap<string, string | null>;

const maxListedTopics = 10;
const topicsPerRequest = 200;
/** A function, so that a bundle which does not preview configs can omit the metadata package. */
const topicKeys = (): string[] => [...topicRetentionKeys, 'mirror.name', deliveryDelayKey];
/** A retention time below this was probably meant in another unit. */
const minPlausibleRetentionMs = 60_000;
/** A change of defaults that is harmless with each of these topic overrides is harmless for a topic whose configs are unknown. */
const possibleOverrides: readonly (readonly [string, string])[] = [
  ['cleanup.policy', 'compact,delete'],
  ['retention.ms', '1'],
];

/**
 * Previews `set` and `delete` operations. A change that the brokers would reject gets no warnings. If the records cannot be
 * counted, that is a warning and not an error, because a user may be allowed to alter configs and nothing else.
 */
export async function previewConfigChange(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<ConfigPreview> {
  const values: Values = new Map(changes.map(({ key, value }) => [key, value]));
  const warnings = await findIdleRemovals(cluster.probing(), resource, values);
  const keys = resource.type === 'topic' ? topicRetentionKeys : resource.type === 'broker' ? brokerRetentionKeys : [];
  if (!keys.some((key) => values.has(key))) return { deletesRecords: false, warnings };
  const { error } = await alterConfigs(cluster, resource, changes, { validateOnly: true });
  if (error !== undefined) return { deletesRecords: false, warnings: [] };
  const findLosses = resource.type === 'topic' ? lossesOfTopic : lossesOfDefaults;
  const losses = await findLosses(cluster.probing(), resource.name, values).catch((failure: unknown) => [
    `this change may delete records, which could not be counted: ${errorMessageOf(failure)}`,
  ]);
  return { deletesRecords: losses.length > 0, warnings: [...losses, ...findMissingUnits(values), ...warnings] };
}

/** Brokers accept the removal of any name, even a misspelled one. */
async function findIdleRemovals(cluster: Cluster, resource: ConfigResource, values: Values): Promise<string[]> {
  const keys = [...values.keys()].filter((key) => values.get(key) === null);
  const isDown = resource.type === 'broker' && resource.name !== '' && !cluster.brokers.has(Number(resource.name));
  const [described] = keys.length === 0 || isDown ? [] : await describeConfigs(cluster, [resource], { keys }).catch(() => []);
  if (described === undefined || described.error !== undefined) return [];
  const overridden = new Set(described.entries.filter((entry) => isDynamicConfig(resource, entry)).map(({ name }) => name));
  const owner = resource.name === '' ? 'the cluster' : `${resource.type} ${resource.name}`;
  return keys
    .filter((key) => !overridden.has(key))
    .map((key) => `${owner} has no override of ${key}, so there is none to remove`);
}

/** Returns a warning for each retention time that was probably meant in another unit than milliseconds. */
export function findMissingUnits(values: Values): string[] {
  return ['retention.ms', 'log.retention.ms'].flatMap((key) => {
    const ms = Number(values.get(key) ?? -1);
    if (ms < 0 || ms >= minPlausibleRetentionMs) return [];
    return [`${key}=${ms} keeps records for only ${formatAmount(ms, 'ms')}; a number without a unit counts milliseconds`];
  });
}

async function lossesOfTopic(cluster: Cluster, topic: string, values: Values): Promise<string[]> {
  const entries = await entriesOf(cluster, { type: 'topic', name: topic }, topicKeys());
  // Synonyms are listed in order of precedence, so the first value of a name wins.
  const inherited = valuesOf(entries.flatMap(({ synonyms }) => synonyms.toReversed()));
  // DescribeConfigs omits a default in hours or minutes from a topic's synonyms, so only a broker can tell.
  const needsBroker = values.get('retention.ms') === null && !inherited.has('log.retention.ms');
  const view = new ConfigView(needsBroker ? valuesOf(await brokerEntriesOf(cluster, '')) : inherited);
  const configs = valuesOf(entries);
  const [before, after] = [retentionOf(configs, view), retentionOf(withChanges(configs, values), view)];
  return summarize(await new LossEstimator(cluster).estimate([{ topic, before, after, ...topicKindOf(configs) }]));
}

/** An empty `brokerId` stands for the default of all brokers, which is evaluated with the config file of one of them. */
async function lossesOfDefaults(cluster: Cluster, brokerId: string, values: Values): Promise<string[]> {
  const synonyms = (await brokerEntriesOf(cluster, brokerId)).flatMap((entry) => entry.synonyms);
  const layerOf = (source: ConfigSource): ConfigMap => valuesOf(synonyms.filter((one) => one.source === source));
  const viewAfter = (changes: Values): ConfigView => {
    const dynamic =
      brokerId === ''
        ? withChanges(layerOf('dynamic-default'), changes)
        : [...layerOf('dynamic-default'), ...withChanges(layerOf('dynamic-broker'), changes)];
    return new ConfigView(new Map([...layerOf('static'), ...dynamic]));
  };
  const [oldView, newView] = [viewAfter(new Map()), viewAfter(values)];
  const changeOf = (topic: string, overrides: ConfigMap): RetentionChange => ({
    topic,
    before: retentionOf(overrides, oldView),
    after: retentionOf(overrides, newView),
    ...topicKindOf(overrides),
  });
  if (!possibleOverrides.some((override) => canDeleteRecords(changeOf('', new Map([override]))))) return [];
  const resources = (await listTopicsInPages(cluster)).map(({ name }) => ({ type: 'topic' as const, name }));
  const estimator = new LossEstimator(cluster, brokerId === '' ? null : Number(brokerId));
  const losses: TopicLoss[][] = [];
  const unreadable: string[] = [];
  for (let start = 0; start < resources.length; start += topicsPerRequest) {
    const described = await describeConfigs(cluster, resources.slice(start, start + topicsPerRequest), { keys: topicKeys() });
    const changes: RetentionChange[] = [];
    for (const { name, entries, error } of described) {
      if (error === undefined) changes.push(changeOf(name, valuesOf(entries.filter(({ source }) => source === 'topic'))));
      else if (error.codeName !== 'UNKNOWN_TOPIC_OR_PARTITION') unreadable.push(name);
    }
    losses.push(await estimator.estimate(changes));
  }
  const lines = summarize(losses.flat());
  if (unreadable.length > 0) {
    const names = unreadable.slice(0, maxListedTopics).join(', ') + (unreadable.length > maxListedTopics ? ', …' : '');
    lines.push(`the effect on ${unreadable.length} topic(s) is unknown, because you may not describe their configs: ${names}`);
  }
  if (await hasHiddenTopics(cluster))
    lines.push('topics that you may not describe are hidden from this preview, and may permanently lose records');
  return lines;
}

function topicKindOf(configs: ConfigMap): Pick<RetentionChange, 'isMirrored' | 'hasDeliveryDelay'> {
  return { isMirrored: configs.has('mirror.name'), hasDeliveryDelay: Number(configs.get(deliveryDelayKey)) > 0 };
}

async function brokerEntriesOf(cluster: Cluster, brokerId: string): Promise<readonly ConfigEntry[]> {
  if (brokerId !== '' && !cluster.brokers.has(Number(brokerId))) throw new Error(`broker ${brokerId} is down`);
  const name = brokerId === '' ? String(await cluster.controllerNode()) : brokerId;
  return await entriesOf(cluster, { type: 'broker', name }, brokerRetentionKeys);
}

async function entriesOf(cluster: Cluster, resource: ConfigResource, keys: readonly string[]): Promise<readonly ConfigEntry[]> {
  const [described] = await describeConfigs(cluster, [resource], { keys, withSynonyms: true });
  const { entries, error } = expectDefined(described, 'every resource has a result');
  if (error !== undefined) throw error;
  return entries;
}

function valuesOf(entries: readonly Pick<ConfigEntry, 'name' | 'value'>[]): ConfigMap {
  return new Map(entries.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])));
}

function summarize(losses: readonly TopicLoss[]): string[] {
  const sorted = losses.toSorted((a, b) => b.records - a.records);
  const lines = sorted.slice(0, maxListedTopics).map(({ text }) => text);
  const others = sorted.slice(maxListedTopics);
  if (others.length === 0) return lines;
  const records = others.reduce((sum, loss) => sum + loss.records, 0);
  return [...lines, `up to ${records} record(s) of ${others.length} more topic(s) will be deleted`];
}
