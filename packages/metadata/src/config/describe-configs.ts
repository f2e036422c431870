/**
 * Builds the entries of a DescribeConfigs response: each config's value, source and synonyms. Consoles, Terraform providers and
 * kafka-configs.sh depend on the synonyms, so we copy Kafka's order and its quirk of omitting a synonym in hours under a config
 * in milliseconds (`ConfigHelper`).
 */

import { fullReplicationFactor, growsWithClusterKey, minIsrFor, minIsrKey } from '@jackdaw/protocol';
import { brokerConfigKeys } from './broker-keys.ts';
import type { ConfigKey, ConfigSynonym, ConfigTable, ConfigType } from './config-key.ts';
import type { ConfigMap, ConfigView, IgnoredConfig } from './config-view.ts';
import { removedBrokerKeys } from './foreign-keys.ts';
import { clientMetricsConfigKeys, groupConfigKeys } from './group-keys.ts';
import { brokerKeyNamed, listenerKeyOf } from './listener-keys.ts';
import { mirrorConfigKeys } from './mirror-keys.ts';
import { canonicalConfigText } from './parse-value.ts';
import { effectiveConfigText } from './topic-config.ts';
import { isQueueMark } from './queue-keys.ts';
import { topicConfigKeys } from './topic-keys.ts';

/** Kafka's `ConfigSource` codes. */
export const configSources = {
  dynamicTopic: 1,
  dynamicBroker: 2,
  dynamicDefaultBroker: 3,
  staticBroker: 4,
  defaultConfig: 5,
  dynamicBrokerLogger: 6,
  clientMetrics: 7,
  group: 8,
  /** Jackdaw-specific. */
  mirror: 64,
} as const;
export type ConfigSourceCode = (typeof configSources)[keyof typeof configSources];

export interface ConfigEntrySynonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: ConfigSourceCode;
}

/** A config entry with the fields of DescribeConfigsResponse v4. */
export interface ConfigEntry {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly configSource: ConfigSourceCode;
  readonly isSensitive: boolean;
  readonly synonyms: readonly ConfigEntrySynonym[];
  readonly configType: number;
  readonly documentation: string | null;
}

export type DescribedResource =
  | { readonly type: 'topic' | 'group' | 'client-metrics' | 'mirror'; readonly overrides: ConfigMap }
  /** All configs of this broker. */
  | { readonly type: 'broker' }
  /** The cluster-wide dynamic defaults that are set. */
  | { readonly type: 'cluster-default' };

export interface DescribeOptions {
  readonly view: ConfigView;
  /** The configs to describe. Null or empty means all. */
  readonly names?: readonly string[] | null;
  readonly includeSynonyms?: boolean;
  readonly includeDocumentation?: boolean;
  /** A topic's replica count, or for a broker the default replication factor in its cluster. Two defaults depend on it. */
  readonly replicaCount?: number;
}

const typeCodes: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
};
const unknownTypeCode = 0;

/** Returns the resource's entries, sorted by name. As in Kafka, unknown names are omitted. */
export function describeConfigs(resource: DescribedResource, options: DescribeOptions): ConfigEntry[] {
  switch (resource.type) {
    case 'topic':
      return describeTable(topicConfigKeys, { ...options, overrides: resource.overrides, source: configSources.dynamicTopic });
    case 'group':
      return describeTable(groupConfigKeys, { ...options, overrides: resource.overrides, source: configSources.group });
    case 'mirror':
      return describeTable(mirrorConfigKeys, { ...options, overrides: resource.overrides, source: configSources.mirror });
    case 'client-metrics':
      return describeTable(clientMetricsConfigKeys, {
        ...options,
        overrides: resource.overrides,
        source: configSources.clientMetrics,
      });
    case 'broker': {
      const entries = [...describeBroker(options), ...describeListenerKeys(options), ...describeOpenKeys(options)];
      return withIgnored(entries, 'broker', options);
    }
    case 'cluster-default':
      return withIgnored(describeClusterDefault(options), 'cluster', options);
  }
}

/** Describes whether a topic grows with the cluster. That is not stored as a config, so that tools do not copy or remove it. */
export function growthEntry(growsWithCluster: boolean): ConfigEntry {
  return {
    name: growsWithClusterKey,
    value: String(growsWithCluster),
    readOnly: true,
    configSource: configSources.defaultConfig,
    isSensitive: false,
    synonyms: [],
    configType: typeCodes.boolean,
    documentation: null,
  };
}

/**
 * Lists the stored values that the broker ignores as they were set, because tools remove only the overrides that they can see.
 * The synonyms have the values that apply.
 */
function withIgnored(entries: ConfigEntry[], scope: IgnoredConfig['scope'], options: DescribeOptions): ConfigEntry[] {
  const isRequested = nameFilterOf(options);
  const configSource = scope === 'broker' ? configSources.dynamicBroker : configSources.dynamicDefaultBroker;
  const byName = new Map(entries.map((one) => [one.name, one]));
  for (const { name, value } of options.view.ignored.filter((one) => one.scope === scope && isRequested(one.name))) {
    const key = brokerKeyNamed(name) ?? removedBrokerKeys.get(name);
    if (key === undefined) continue;
    const all = scope === 'broker' ? brokerSynonyms(name, options.view) : [];
    byName.set(name, { ...entry({ ...key, name }, { value, all, readOnly: false, options }), configSource });
  }
  return [...byName.values()];
}

interface OverriddenTable extends DescribeOptions {
  readonly overrides: ConfigMap;
  readonly source: ConfigSourceCode;
}

function describeTable(table: ConfigTable, options: OverriddenTable): ConfigEntry[] {
  const isSet = (key: ConfigKey): boolean =>
    options.overrides.has(key.name) || key.synonyms.some(({ name }) => options.view.isSetByName(name));
  const keys = keysOf(table, options).filter((key) => !key.isDynamicOnly || isSet(key));
  return keys.map((key) => {
    const value = effectiveConfigText(table, key.name, { overrides: options.overrides, view: options.view });
    const first = key.synonyms[0];
    const synonyms = first === undefined ? ownDefault(key, options.source) : brokerSynonyms(first.name, options.view);
    const all = options.overrides.has(key.name) ? [{ name: key.name, value, source: options.source }, ...synonyms] : synonyms;
    // MirrorMaker skips read-only configs. Apache Kafka would reject a topic with a queue's mark.
    return entry(key, { value, all, readOnly: isQueueMark(key.name), options });
  });
}

/** Only groups and mirrors list the built-in default as a synonym when no broker config supplies one. */
function ownDefault(key: ConfigKey, source: ConfigSourceCode): ConfigEntrySynonym[] {
  if (source !== configSources.group && source !== configSources.mirror) return [];
  return [{ name: key.name, value: key.defaultValue, source: configSources.defaultConfig }];
}

function describeBroker(options: DescribeOptions): ConfigEntry[] {
  const keys = keysOf(brokerConfigKeys, options).filter((key) => !key.isDynamicOnly || options.view.isSetByName(key.name));
  return keys.map((key) => {
    const text = options.view.textByName(key.name);
    return entry(key, {
      value: text === null ? null : canonicalConfigText(key, text),
      all: brokerSynonyms(key.name, options.view),
      readOnly: key.updateMode === 'read-only',
      options,
    });
  });
}

/** Describes the per-listener configs that were set dynamically. */
function describeListenerKeys(options: DescribeOptions): ConfigEntry[] {
  const isRequested = nameFilterOf(options);
  return [...options.view.layers.dynamicBroker].flatMap(([name, value]) => {
    const key = listenerKeyOf(name)?.key;
    if (key === undefined || !isRequested(name)) return [];
    const all = [{ name, value, source: configSources.dynamicBroker }];
    return [entry({ ...key, name }, { value, all, readOnly: false, options })];
  });
}

/** Describes static configs that are not in the table. As in Kafka, their type is unknown, so they are treated as sensitive. */
function describeOpenKeys(options: DescribeOptions): ConfigEntry[] {
  const isRequested = nameFilterOf(options);
  return [...options.view.layers.staticBroker.keys()]
    .filter((name) => !brokerConfigKeys.has(name) && isRequested(name))
    .map((name) => ({
      name,
      value: null,
      readOnly: true,
      configSource: configSources.staticBroker,
      isSensitive: true,
      synonyms: options.includeSynonyms === true ? [{ name, value: null, source: configSources.staticBroker }] : [],
      configType: unknownTypeCode,
      documentation: null,
    }));
}

function describeClusterDefault(options: DescribeOptions): ConfigEntry[] {
  const set = options.view.layers.dynamicDefault;
  return keysOf(brokerConfigKeys, options)
    .filter((key) => set.has(key.name))
    .map((key) =>
      entry(key, {
        value: set.get(key.name) ?? null,
        all: brokerSynonyms(key.name, options.view).filter((synonym) => synonym.source === configSources.dynamicDefaultBroker),
        readOnly: key.updateMode === 'read-only',
        options,
      }),
    );
}

interface EntryParts {
  readonly value: string | null;
  /** Every source that sets the config, highest precedence first. The first is the effective source. */
  readonly all: readonly ConfigEntrySynonym[];
  readonly readOnly: boolean;
  readonly options: DescribeOptions;
}

/** Every entry is built here, so this is the one place that hides sensitive values. */
function entry(key: ConfigKey, parts: EntryParts): ConfigEntry {
  const { value, all, readOnly, options } = withDefaultInForce(key.name, parts);
  return {
    name: key.name,
    value: key.sensitive ? null : value,
    readOnly,
    configSource: all[0]?.source ?? configSources.defaultConfig,
    isSensitive: key.sensitive,
    synonyms: options.includeSynonyms === true ? all.map((one) => (key.sensitive ? { ...one, value: null } : one)) : [],
    configType: typeCodes[key.type],
    documentation: options.includeDocumentation === true ? key.doc : null,
  };
}

/** Replaces a built-in default that depends on the number of replicas. */
function withDefaultInForce(name: string, parts: EntryParts): EntryParts {
  if (name !== minIsrKey && name !== 'default.replication.factor') return parts;
  const { replicaCount = fullReplicationFactor } = parts.options;
  const value = String(name === minIsrKey ? minIsrFor('unset', replicaCount) : replicaCount);
  const all = parts.all.map((one) => (one.source === configSources.defaultConfig ? { ...one, value } : one));
  return { ...parts, all, value: all[0]?.source === configSources.defaultConfig ? value : parts.value };
}

/**
 * Lists the synonyms that are set, layer by layer. As in Kafka, everything before the first occurrence of `name` is dropped. So
 * `retention.ms` has no synonyms by default, because only log.retention.hours has a default.
 */
function brokerSynonyms(name: string, view: ConfigView): ConfigEntrySynonym[] {
  const key = brokerConfigKeys.get(name);
  if (key === undefined) return [];
  const { dynamicBroker, dynamicDefault, staticBroker } = view.layers;
  const found = [
    ...inLayer(key.synonyms, configSources.dynamicBroker, (synonym) => dynamicBroker.get(synonym)),
    ...inLayer(key.synonyms, configSources.dynamicDefaultBroker, (synonym) => dynamicDefault.get(synonym)),
    ...inLayer(key.synonyms, configSources.staticBroker, (synonym) => staticBroker.get(synonym)),
    ...inLayer(key.synonyms, configSources.defaultConfig, (synonym) => brokerConfigKeys.get(synonym)?.defaultValue ?? undefined),
  ];
  const start = found.findIndex((synonym) => synonym.name === name);
  return start < 0 ? [] : found.slice(start);
}

function inLayer(
  names: readonly ConfigSynonym[],
  source: ConfigSourceCode,
  textOf: (name: string) => string | undefined,
): ConfigEntrySynonym[] {
  return names.flatMap(({ name }) => {
    const value = textOf(name);
    return value === undefined ? [] : [{ name, value, source }];
  });
}

function keysOf(table: ConfigTable, options: DescribeOptions): ConfigKey[] {
  const isRequested = nameFilterOf(options);
  return [...table.values()].filter((key) => isRequested(key.name));
}

function nameFilterOf({ names }: DescribeOptions): (name: string) => boolean {
  const requested = new Set(names);
  return (name) => requested.size === 0 || requested.has(name);
}
