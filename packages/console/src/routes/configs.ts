/**
 * Routes that describe and alter topic and broker configs. The broker `default` stands for the cluster-wide dynamic defaults.
 */
import {
  alterConfigs,
  describeConfigs,
  previewConfigChange,
  type ConfigChange,
  type ConfigResource,
  type ConfigSource,
} from '@jackdaw/client';
import { ApiError, badRequest, fieldsOf, isOn, notFound } from '@jackdaw/http';
import type { ConfigEntry, ConfigPatchResult } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { configName, configsOf } from './config-units.ts';
import { expectSuccess } from './topics.ts';

export const configRoutes: readonly Route[] = [
  ...routesFor('/topics/:name/config', (call) => ({ type: 'topic', name: topicNameOf(call) })),
  ...routesFor('/brokers/:name/config', (call) => ({
    type: 'broker',
    name: call.name === 'default' ? '' : String(brokerIdOf(call)),
  })),
];

/**
 * Returns the topic name from the path. Throws 404 if the topic does not exist, because the Kafka client would retry until it
 * times out. An unauthorized user gets no 404, and is rejected by the broker instead.
 */
function topicNameOf({ host, rights, name }: Call): string {
  if (host.cluster().topicByName(name) !== null || !rights.on('TOPIC', name, 'DESCRIBE_CONFIGS')) return name;
  throw new ApiError(404, 'UNKNOWN_TOPIC_OR_PARTITION', `topic ${name} does not exist`);
}

/** Returns the broker id from the path. Throws 404 if it is not registered. */
export function brokerIdOf({ host, name }: Pick<Call, 'host' | 'name'>): number {
  const id = Number(name);
  if (/^\d{1,10}$/.test(name) && host.cluster().brokers.has(id)) return id;
  throw notFound(`broker ${name} not found; the brokers are ${[...host.cluster().brokers.keys()].join(', ')}`);
}

function routesFor(path: string, resourceOf: (call: Call) => ConfigResource): Route[] {
  return [
    { method: 'GET', path, handle: (call) => read(call, resourceOf(call)) },
    { method: 'PATCH', path, fields: ['set', 'reset'], parameters: ['dryRun'], handle: (call) => change(call, resourceOf(call)) },
  ];
}

async function read({ withClient, host }: Call, resource: ConfigResource): Promise<{ entries: ConfigEntry[] }> {
  // Only the broker itself knows its static config. Fail fast if it is fenced, instead of waiting for a timeout.
  if (resource.type === 'broker' && resource.name !== '' && host.cluster().brokers.get(Number(resource.name))?.fenced === true) {
    const message = `broker ${resource.name} is offline, so its configuration cannot be read`;
    throw new ApiError(503, 'BROKER_NOT_AVAILABLE', message);
  }
  const { entries } = expectSuccess(
    await withClient((cluster) => describeConfigs(cluster, [resource], { withDocumentation: true })),
  );
  return {
    entries: entries.map(({ name, value, source, isReadOnly, isSensitive, documentation, type }) => ({
      name,
      value: isSensitive ? null : value,
      // Some defaults depend on the number of replicas or brokers.
      defaultValue: isSensitive
        ? null
        : source === 'default'
          ? value
          : host.defaultOf(resource.type === 'topic' ? 'topic' : 'broker', name),
      source: sources[source],
      isReadOnly,
      documentation: documentation ?? '',
      type,
    })),
  };
}

const sources: Readonly<Record<ConfigSource, ConfigEntry['source']>> = {
  topic: 'topic',
  'dynamic-broker': 'broker',
  'dynamic-default': 'cluster',
  static: 'file',
  default: 'default',
  logger: 'broker',
  'client-metrics': 'cluster',
  group: 'cluster',
  mirror: 'cluster',
  unknown: 'default',
};

/** Applies the changes and returns the updated config. */
async function change(call: Call, resource: ConfigResource): Promise<ConfigPatchResult> {
  const fields = fieldsOf(call.body);
  const { reset = [] } = fields;
  if (!Array.isArray(reset) || !reset.every((name): name is string => typeof name === 'string')) {
    throw badRequest('reset must be a list of names');
  }
  const changes: ConfigChange[] = [
    ...Array.from(configsOf(fields, 'set'), ([key, value]) => ({ key, operation: 'set' as const, value })),
    ...reset.map((key) => ({ key: configName(key), operation: 'delete' as const, value: null })),
  ];
  if (changes.length === 0) throw badRequest('set and reset are both empty; nothing was changed');
  const validateOnly = isOn(call.query, 'dryRun');
  const preview = await call.withClient((cluster) => previewConfigChange(cluster, resource, changes));
  call.scope.signal.throwIfAborted();
  expectSuccess([await call.withClient((cluster) => alterConfigs(cluster, resource, changes, { validateOnly }))]);
  return { ...(await read(call, resource)), ...preview };
}
