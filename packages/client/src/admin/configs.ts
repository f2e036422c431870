/**
 * Admin functions to describe and incrementally alter the configs of topics, brokers and groups.
 */
import { apis, ErrorCode } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';
import { expectNoRetriable, outcomeOf, type Outcome } from './outcome.ts';

export type ConfigResourceType = 'topic' | 'broker' | 'broker-logger' | 'client-metrics' | 'group' | 'mirror';

export interface ConfigResource {
  readonly type: ConfigResourceType;
  /** The topic name, group id or broker id. An empty name selects the cluster-wide broker defaults. */
  readonly name: string;
}

/** Where a config value comes from (Kafka's `ConfigSource`). */
export type ConfigSource =
  | 'topic'
  | 'dynamic-broker'
  | 'dynamic-default'
  | 'static'
  | 'default'
  | 'logger'
  | 'client-metrics'
  | 'group'
  | 'mirror'
  | 'unknown';

export interface ConfigEntry {
  readonly name: string;
  /** Null if the config is sensitive or unset. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  /** True if the config is set neither on the resource nor on the broker. */
  readonly isDefault: boolean;
  readonly synonyms: readonly { readonly name: string; readonly value: string | null; readonly source: ConfigSource }[];
  /** `int`, `list`, …; `unknown` from brokers before Kafka 2.6. */
  readonly type: string;
  /** Null unless `withDocumentation` was set. */
  readonly documentation: string | null;
}

export interface DescribedConfigs extends Outcome {
  readonly entries: readonly ConfigEntry[];
}

const resourceTypes: Readonly<Record<ConfigResourceType, number>> = {
  topic: 2,
  broker: 4,
  'broker-logger': 8,
  'client-metrics': 16,
  group: 32,
  mirror: 64,
};

const sources: readonly ConfigSource[] = [
  'unknown',
  'topic',
  'dynamic-broker',
  'dynamic-default',
  'static',
  'default',
  'logger',
  'client-metrics',
  'group',
];

export interface DescribeConfigsOptions {
  readonly keys?: readonly string[];
  readonly withSynonyms?: boolean;
  readonly withDocumentation?: boolean;
  /** Whether a topic that stays unknown gets an error in its result. Otherwise it is awaited, and the whole call times out. */
  readonly mayBeDeleted?: boolean;
}

/** How long a broker may take to learn of a topic that another has listed. */
const newTopicMs = 1_000;

/** Returns one result per resource, in order. A request for a broker's config goes to that broker. */
export async function describeConfigs(
  cluster: Cluster,
  resources: readonly ConfigResource[],
  options: DescribeConfigsOptions = {},
): Promise<DescribedConfigs[]> {
  const { clock } = cluster.options.platform;
  const deletedFromMs = options.mayBeDeleted === true ? clock.monotonicMs() + newTopicMs : Infinity;
  const results = new Map<ConfigResource, DescribedConfigs>();
  for (const [nodeId, group] of byNode(resources)) {
    const draft = {
      resources: group.map((resource) => ({
        resourceType: resourceTypes[resource.type],
        resourceName: resource.name,
        configurationKeys: options.keys === undefined ? null : [...options.keys],
      })),
      includeSynonyms: options.withSynonyms ?? false,
      includeDocumentation: options.withDocumentation ?? false,
    };
    const body = await cluster.retrying(
      async () => {
        const response = await callNodeOrAny(cluster, nodeId, apis.describeConfigs, draft);
        const isDeleted = (errorCode: number): boolean =>
          errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && clock.monotonicMs() >= deletedFromMs;
        expectNoRetriable(response.results.filter(({ errorCode }) => !isDeleted(errorCode)));
        return response;
      },
      { what: 'describe configs' },
    );
    const byResource = new Map(body.results.map((one) => [`${one.resourceType} ${one.resourceName}`, one]));
    for (const resource of group) {
      const result = byResource.get(`${resourceTypes[resource.type]} ${resource.name}`);
      const entries = (result?.configs ?? []).map(toEntry).sort((a, b) => (a.name < b.name ? -1 : 1));
      results.set(resource, { ...outcomeOf(resource.name, result?.errorCode ?? -1, result?.errorMessage), entries });
    }
  }
  return resources.map((resource) => results.get(resource) as DescribedConfigs);
}

/** Whether the config is set on the resource itself, and not inherited. */
export function isDynamicConfig({ type, name }: ConfigResource, { source }: ConfigEntry): boolean {
  if (type === 'broker') return source === (name === '' ? 'dynamic-default' : 'dynamic-broker');
  return source === (type === 'broker-logger' ? 'logger' : type);
}

/** Returns the sorted names of the resources of a type (KIP-1142). Groups are listed only if they have configs. */
export function listConfigResources(cluster: Cluster, type: ConfigResourceType): Promise<string[]> {
  return cluster.retrying(
    async () => {
      // Version 0 ignores the type, and lists client metrics.
      const minVersion = type === 'client-metrics' ? 0 : 1;
      const body = await cluster.callAny(apis.listConfigResources, { resourceTypes: [resourceTypes[type]] }, { minVersion });
      expectSuccess(body.errorCode);
      return body.configResources.map(({ resourceName }) => resourceName).sort();
    },
    { what: `list ${type} resources` },
  );
}

interface WireConfig {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly configSource: number;
  readonly isSensitive: boolean;
  readonly synonyms: readonly { readonly name: string; readonly value: string | null; readonly source: number }[];
  readonly configType: number;
  readonly documentation: string | null;
}

/** In the order of Kafka's `ConfigEntry.ConfigType`. */
const types = ['unknown', 'boolean', 'string', 'int', 'short', 'long', 'double', 'list', 'class', 'password'];

function toEntry(config: WireConfig): ConfigEntry {
  const source = config.configSource === resourceTypes.mirror ? 'mirror' : (sources[config.configSource] ?? 'unknown');
  return {
    name: config.name,
    value: config.value,
    source,
    isReadOnly: config.readOnly,
    isSensitive: config.isSensitive,
    isDefault: source === 'default',
    synonyms: config.synonyms.map((synonym) => ({ ...synonym, source: sources[synonym.source] ?? 'unknown' })),
    type: types[config.configType] ?? 'unknown',
    documentation: config.documentation,
  };
}

export interface ConfigChange {
  readonly key: string;
  /** `append` and `subtract` work on list values. */
  readonly operation: 'set' | 'delete' | 'append' | 'subtract';
  readonly value: string | null;
}

export interface TopicConfigChanges {
  readonly name: string;
  readonly changes: readonly ConfigChange[];
}

const operations: Readonly<Record<ConfigChange['operation'], number>> = { set: 0, delete: 1, append: 2, subtract: 3 };

/** A change of one broker's configs goes to that broker. If it is down, any other broker accepts a removal. */
export async function alterConfigs(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
  options: { readonly validateOnly?: boolean } = {},
): Promise<Outcome> {
  const draft = { resources: [toWireAlteration(resource, changes)], validateOnly: options.validateOnly ?? false };
  return cluster.retrying(
    async () => {
      const nodeId = [...byNode([resource]).keys()][0] ?? anyNode;
      const isRemoval = resource.type === 'broker' && changes.every(({ operation }) => operation === 'delete');
      if (isRemoval && nodeId !== anyNode && !cluster.brokers.has(nodeId)) await cluster.fetchMetadata([]);
      const body = await callNodeOrAny(
        cluster,
        isRemoval && !cluster.brokers.has(nodeId) ? anyNode : nodeId,
        apis.incrementalAlterConfigs,
        draft,
      );
      expectNoRetriable(body.responses);
      const result = body.responses[0];
      return outcomeOf(resource.name, result?.errorCode ?? -1, result?.errorMessage);
    },
    { what: `alter configs of ${resource.type} ${resource.name}` },
  );
}

/** Changes the configs of many topics in one request. Returns one outcome per topic, in order. */
export async function alterTopicConfigs(
  cluster: Cluster,
  topics: readonly TopicConfigChanges[],
  { validateOnly = false } = {},
): Promise<Outcome[]> {
  const resources = topics.map(({ name, changes }) => toWireAlteration({ type: 'topic', name }, changes));
  return cluster.retrying(
    async () => {
      const { responses } = await cluster.callAny(apis.incrementalAlterConfigs, { resources, validateOnly });
      expectNoRetriable(responses.filter(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
      const byName = new Map(responses.map((response) => [response.resourceName, response]));
      return topics.map(({ name }) => outcomeOf(name, byName.get(name)?.errorCode ?? -1, byName.get(name)?.errorMessage));
    },
    { what: 'alter configs of topics' },
  );
}

function toWireAlteration({ type, name }: ConfigResource, changes: readonly ConfigChange[]) {
  return {
    resourceType: resourceTypes[type],
    resourceName: name,
    configs: changes.map(({ key, operation, value }) => ({ name: key, configOperation: operations[operation], value })),
  };
}

const anyNode = -1;

/** Groups resources by the broker that must handle them. */
function byNode(resources: readonly ConfigResource[]): Map<number, ConfigResource[]> {
  return Map.groupBy(resources, ({ type, name }) =>
    (type === 'broker' || type === 'broker-logger') && name !== '' ? Number(name) : anyNode,
  );
}

function callNodeOrAny<Draft, Body>(
  cluster: Cluster,
  nodeId: number,
  ...[api, draft]: Parameters<typeof cluster.callAny<Draft, Body>>
): Promise<Body> {
  return nodeId === anyNode ? cluster.callAny(api, draft) : cluster.callNode(nodeId, api, draft);
}
