/**
 * DescribeConfigs v1–4: returns the configs of topics, groups, client metrics, the cluster default ('') and this broker,
 * including its log levels.
 *
 * Each entry has its source and, on request, its synonyms. Asking for another broker's configs returns INVALID_REQUEST; clients
 * must ask that broker.
 */
import { adjustableNames, limitTable, type AdjustableName } from '@jackdaw/base';
import {
  apiError,
  configResourceTypes,
  configSources,
  describeConfigs,
  describedOverrides,
  growthEntry,
  invalidTopicName,
  unsetReplicationFactor,
  type ApiError,
  type ConfigEntry,
  schemaOriginKeys,
} from '@jackdaw/metadata';
import type { DescribedResource } from '@jackdaw/metadata';
import { apis, ErrorCode, growsWithClusterKey, promotedFromKey } from '@jackdaw/protocol';
import type { DescribeConfigsRequest, DescribeConfigsResponseDraft } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import type { ElementRule } from './dispatch/access-rules.ts';
import { defaultAtLowerLevel } from '../core/groups/share-groups.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { describeLoggers } from './shared/broker-loggers.ts';
import { intOf } from './shared/config-alterations.ts';
import { configAccess } from './shared/config-alterations.ts';
import { defineHandler } from './dispatch/handler.ts';
import { mapInSlices } from '../runtime/time/map-in-slices.ts';
import { httpPortNames } from '../core/security/http-tls.ts';
import { usesTls } from '../runtime/config/broker-config.ts';

type Resource = DescribeConfigsRequest['resources'][number];
type Result = DescribeConfigsResponseDraft['results'][number];
type ResultError = Pick<Result, 'errorCode' | 'errorMessage'>;

const knownTypes: ReadonlySet<number> = new Set(Object.values(configResourceTypes));

/** The broker configs with which a client finds the schema registry. Like the brokers' addresses, any client may read them. */
const registryAddressKeys: ReadonlySet<string> = new Set(['schema.registry.port', 'schema.registry.security.protocol']);

/**
 * The topic configs that a client needs in order to interpret records: the origin of promoted dead letters, and the subjects of
 * the topic's schemas. They hold only topic names, ids, offsets and class names.
 */
const readerKeys: ReadonlySet<string> = new Set([promotedFromKey, ...schemaOriginKeys]);

/** An estimate of the configs that the response lists for one resource. */
const configsPerResource = 40;

export const describeConfigsHandler = defineHandler({
  api: apis.describeConfigs,
  access: ({ requiresOfEach }) => requiresOfEach('resources', 'results', describeAccess()),
  cost: { impliedElements: (_broker, { resources }) => resources.length * configsPerResource },
  handle: async (broker, request, { connection }) => {
    const unsupported = request.resources.find(({ resourceType }) => !knownTypes.has(resourceType));
    if (unsupported !== undefined) {
      const message = `Unexpected resource type ${unsupported.resourceType} for resource ${unsupported.resourceName}`;
      return rejectAll(request, apiError('INVALID_REQUEST', message));
    }
    const requested = distinct(request.resources);
    return { throttleTimeMs: 0, results: await describeAll(broker, requested, request, connection.owner) };
  },
  errorResponse: (request, rejection) => rejectAll(request, rejection),
});

/**
 * Like `configAccess`, except that a request for only the registry's address needs no ACL, and one for only the topic configs
 * in `readerKeys` needs DESCRIBE.
 */
function describeAccess(): ElementRule<Resource> {
  const rule = configAccess('DESCRIBE_CONFIGS');
  const describeTopic = to('DESCRIBE', 'TOPIC');
  return {
    ...rule,
    needs: [...rule.needs, describeTopic],
    requiredAccessOf: (resource, broker) => {
      if (isForReaders(resource)) return { need: describeTopic, name: resource.resourceName };
      return isRegistryAddress(resource) ? null : rule.requiredAccessOf(resource, broker);
    },
  };
}

function isForReaders({ resourceType, configurationKeys: keys }: Resource): boolean {
  return (
    resourceType === configResourceTypes.topic && keys !== null && keys.length > 0 && keys.every((key) => readerKeys.has(key))
  );
}

function isRegistryAddress({ resourceType, configurationKeys: keys }: Resource): boolean {
  // An empty list selects all configs.
  if (resourceType !== configResourceTypes.broker || keys === null || keys.length === 0) return false;
  return keys.every((key) => registryAddressKeys.has(key));
}

/** Removes duplicate resources, because a description can be ten thousand times larger than the resource's name. */
function distinct(resources: readonly Resource[]): Resource[] {
  return [...new Map(resources.map((resource) => [`${resource.resourceType}/${resource.resourceName}`, resource])).values()];
}

function rejectAll(request: DescribeConfigsRequest, error: ResultError): DescribeConfigsResponseDraft {
  return { throttleTimeMs: 0, results: request.resources.map((resource) => failed(resource, error)) };
}

/** Describes the resources. Most have no overrides and so the same entries as others of their type, which are built only once. */
function describeAll(
  broker: BrokerServices,
  requested: readonly Resource[],
  request: DescribeConfigsRequest,
  owner: string,
): Promise<Result[]> {
  const commonEntries = new Map<string, readonly ConfigEntry[]>();
  return mapInSlices({ work: 'DescribeConfigs', loop: broker, owner }, requested, (resource) => {
    const { resourceType: type, resourceName: name, configurationKeys } = resource;
    const described = type === configResourceTypes.brokerLogger ? null : describedResource(broker, type, name);
    const isPlain = described !== null && 'overrides' in described && described.overrides.size === 0;
    if (!isPlain || (configurationKeys ?? []).length > 0) return describe(resource, entriesOf(broker, resource, request));
    const key = `${type}/${replicaCountOf(broker, resource)}`;
    const found = commonEntries.get(key) ?? entriesOf(broker, resource, request);
    if (!('errorCode' in found)) commonEntries.set(key, found);
    return describe(resource, found);
  });
}

function describe(resource: Resource, found: readonly ConfigEntry[] | ApiError): Result {
  if ('errorCode' in found) return failed(resource, found);
  const { resourceType, resourceName } = resource;
  // Kafka returns an empty message on success, not null.
  return { errorCode: ErrorCode.NONE, errorMessage: '', resourceType, resourceName, configs: found };
}

function entriesOf(
  broker: BrokerServices,
  { resourceType, resourceName, configurationKeys }: Resource,
  { includeSynonyms, includeDocumentation }: DescribeConfigsRequest,
): readonly ConfigEntry[] | ApiError {
  if (resourceType === configResourceTypes.brokerLogger) {
    return checkOwnLogger(broker.nodeId, resourceName) ?? describeLoggers(broker.loggers, configurationKeys);
  }
  const described = describedResource(broker, resourceType, resourceName);
  if ('errorCode' in described) return described;
  const view = broker.config.view;
  const replicaCount = replicaCountOf(broker, { resourceType, resourceName });
  const entries = describeConfigs(described, {
    view,
    names: configurationKeys,
    includeSynonyms,
    includeDocumentation,
    replicaCount,
  });
  if (described.type === 'topic' && configurationKeys?.includes(growsWithClusterKey) === true)
    entries.push(growthEntry(broker.image().topicByName(resourceName)?.growsWithCluster === true));
  return entries.map((entry) =>
    described.type === 'group' ? withGroupDefault(broker, entry) : withAppliedValue(broker, described.type, entry),
  );
}

/** Some defaults of a share group depend on the feature levels. */
function withGroupDefault(broker: BrokerServices, entry: ConfigEntry): ConfigEntry {
  const value = defaultAtLowerLevel(entry.name, broker.image());
  if (value === null) return entry;
  const synonyms = entry.synonyms.map((one) => (one.source === configSources.defaultConfig ? { ...one, value } : one));
  return { ...entry, synonyms, value: entry.configSource === configSources.defaultConfig ? value : entry.value };
}

/** The partitions of a growing topic differ. The largest count gives the highest minimum ISR size that is in force. */
function replicaCountOf(broker: BrokerServices, { resourceType, resourceName }: Omit<Resource, 'configurationKeys'>): number {
  const topic = resourceType === configResourceTypes.topic ? broker.image().topicByName(resourceName) : null;
  if (topic === null) return unsetReplicationFactor(broker.image(), broker.config.view);
  let count = 1;
  for (const { replicas, addingReplicas } of topic.partitions.values())
    count = Math.max(count, replicas.length - addingReplicas.length);
  return count;
}

function describedResource(broker: BrokerServices, resourceType: number, name: string): DescribedResource | ApiError {
  const overrides = describedOverrides(broker.image(), resourceType, name);
  switch (resourceType) {
    case configResourceTypes.topic: {
      const invalid = invalidTopicName(name);
      if (invalid !== null) return apiError('INVALID_TOPIC_EXCEPTION', invalid);
      if (broker.image().topicByName(name) === null) return apiError('UNKNOWN_TOPIC_OR_PARTITION');
      return { type: 'topic', overrides };
    }
    case configResourceTypes.broker:
      if (name === '') return { type: 'cluster-default' };
      return checkOwnBroker(broker.nodeId, name) ?? { type: 'broker' };
    case configResourceTypes.clientMetrics:
      if (name === '') return apiError('INVALID_REQUEST', 'Client metrics subscription name must not be empty');
      return { type: 'client-metrics', overrides };
    case configResourceTypes.mirror:
      return { type: 'mirror', overrides };
    default:
      if (name === '') return apiError('INVALID_REQUEST', 'Group name must not be empty');
      return { type: 'group', overrides };
  }
}

function checkOwnBroker(nodeId: number, name: string): ApiError | null {
  const id = intOf(name);
  if (id === null) return apiError('INVALID_REQUEST', `Broker id must be an integer, but it is: ${name}`);
  if (id === nodeId) return null;
  return apiError('INVALID_REQUEST', `Unexpected broker id, expected ${nodeId} or empty string, but received ${name}`);
}

function checkOwnLogger(nodeId: number, name: string): ApiError | null {
  if (name === '') return apiError('INVALID_REQUEST', 'Broker id must not be empty');
  const id = intOf(name);
  if (id === null) return apiError('INVALID_REQUEST', `Broker id must be an integer, but it is: ${name}`);
  return id === nodeId ? null : apiError('INVALID_REQUEST', `Unexpected broker id, expected ${nodeId} but received ${name}`);
}

function failed({ resourceType, resourceName }: Resource, { errorCode, errorMessage }: ResultError): Result {
  return { errorCode, errorMessage: errorMessage ?? '', resourceType, resourceName, configs: [] };
}

const limitByKey = new Map<string, AdjustableName>(adjustableNames.map((name) => [limitTable[name].key, name]));
const batchSizeKeys: ReadonlySet<string> = new Set(['max.message.bytes', 'message.max.bytes', 'max.decompressed.message.bytes']);

/** Reports the effective value of a limit or an HTTP port's protocol. The synonyms still show the configured one. */
function withAppliedValue(
  { limits, config }: Pick<BrokerServices, 'limits' | 'config'>,
  type: DescribedResource['type'],
  entry: ConfigEntry,
): ConfigEntry {
  if (type !== 'broker' && type !== 'topic') return entry;
  const httpPort = httpPortNames.find((port) => entry.name === `${port}.security.protocol`);
  if (httpPort !== undefined) return { ...entry, value: usesTls(config, httpPort) ? 'SSL' : 'PLAINTEXT' };
  const limit = limitByKey.get(entry.name);
  // A dynamic config is reported as it was set, because tools such as Terraform expect to read back what they wrote.
  if (limit !== undefined && entry.configSource !== configSources.dynamicBroker)
    return { ...entry, value: String(limits.valueOf(limit)) };
  if (!batchSizeKeys.has(entry.name)) return entry;
  // Report the `batchBytes` ceiling if it is what really limits a batch. If `socket.request.max.bytes` is the lower limit, report
  // the configured value, as Kafka does.
  const ceilingBytes = limits.valueOf('batchBytes');
  const isCapped = ceilingBytes < Math.min(Number(entry.value), config.view.number('socket.request.max.bytes'));
  return isCapped ? { ...entry, value: String(ceilingBytes) } : entry;
}
