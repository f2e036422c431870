/**
 * The v3 routes for the configs of a topic, of a broker, and the cluster-wide broker defaults. The broker authorizes each
 * request and hides sensitive values.
 */
import {
  alterConfigs,
  describeConfigs,
  type ConfigChange,
  type ConfigEntry,
  type ConfigResource,
  type ConfigSource,
} from '@jackdaw/client';
import { textOf, type Fields } from '@jackdaw/http';
import { booleanOf, knownFields, readFields } from '../http/bodies.ts';
import { noContent, ok, type Call, type Route, type RouteResponse } from '../http/call.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { topicOf } from '../topics/find-topic.ts';
import { brokerIn, clusterRoute, listInSlices, resource, type ResourcePath } from './resources.ts';

/**
 * The resource that a request's configs belong to. `path` and `names` are the prefixes of a config's URL path and resource name,
 * to which the config's name is appended.
 */
interface ConfigOwner extends ResourcePath {
  readonly resource: ConfigResource;
  readonly kind: string;
  /** The fields that identify the resource in each config. */
  readonly fields: object;
}

const sourceNames: ReadonlyMap<ConfigSource, string> = new Map([
  ['topic', 'DYNAMIC_TOPIC_CONFIG'],
  ['dynamic-broker', 'DYNAMIC_BROKER_CONFIG'],
  ['dynamic-default', 'DYNAMIC_DEFAULT_BROKER_CONFIG'],
  ['static', 'STATIC_BROKER_CONFIG'],
  ['default', 'DEFAULT_CONFIG'],
]);

const clusterDefaults: ConfigOwner = {
  resource: { type: 'broker', name: '' },
  kind: 'KafkaClusterConfig',
  path: '/broker-configs/',
  names: '/broker-config=',
  fields: { config_type: 'BROKER' },
};

export const configRoutes: readonly Route[] = [
  ...routesFor('/topics/:topic/configs', topicOwner),
  ...routesFor('/brokers/:broker/configs', brokerOwner),
  ...routesFor('/broker-configs', () => clusterDefaults),
];

function routesFor(path: string, ownerOf: (call: Call) => ConfigOwner | Promise<ConfigOwner>): Route[] {
  const altering =
    (changeOf: (call: Call) => Alteration | Promise<Alteration>): Route['handle'] =>
    async (call) => {
      const { changes, validateOnly = false } = await changeOf(call);
      const owner = await ownerOf(call);
      await expectKnownDeletions(call, owner, changes);
      const { error } = await call.withClient((cluster) => alterConfigs(cluster, owner.resource, changes, { validateOnly }));
      if (error !== undefined) throw error;
      return noContent;
    };
  return [
    clusterRoute('GET', path, async (call) => list(call, await ownerOf(call))),
    clusterRoute('GET', `${path}/:config`, async (call) => describe(call, await ownerOf(call))),
    clusterRoute('PUT', `${path}/:config`, altering(updateOf)),
    clusterRoute('DELETE', `${path}/:config`, altering(resetOf)),
    clusterRoute('POST', `${path}:alter`, altering(batchOf)),
  ];
}

async function topicOwner(call: Call): Promise<ConfigOwner> {
  const { topic: name = '' } = call.parameters;
  // Check that the topic exists only if the user has DESCRIBE. A user may have DESCRIBE_CONFIGS without it, and the broker then
  // makes the check.
  if (call.may('DESCRIBE', name)) await topicOf(call);
  return {
    resource: { type: 'topic', name },
    kind: 'KafkaTopicConfig',
    path: `/topics/${encodeURIComponent(name)}/configs/`,
    names: `/topic=${name}/config=`,
    fields: { topic_name: name },
  };
}

function brokerOwner(call: Call): ConfigOwner {
  const { brokerId } = brokerIn(call);
  return {
    resource: { type: 'broker', name: String(brokerId) },
    kind: 'KafkaBrokerConfig',
    path: `/brokers/${brokerId}/configs/`,
    names: `/broker=${brokerId}/config=`,
    fields: { broker_id: brokerId },
  };
}

async function list(call: Call, owner: ConfigOwner): Promise<RouteResponse> {
  return listInSlices(call, owner.kind, { items: await entriesOf(call, owner), rowOf: (entry) => configOf(call, owner, entry) });
}

async function describe(call: Call, owner: ConfigOwner): Promise<RouteResponse> {
  const { config = '' } = call.parameters;
  const entry = (await entriesOf(call, owner)).find(({ name }) => name === config);
  if (entry === undefined) throw configNotFound(config);
  return ok(configOf(call, owner, entry));
}

/**
 * Throws 404 if a config to delete has an unknown name. The broker would accept the deletion, so a misspelled name would silently
 * leave the intended config in place.
 */
async function expectKnownDeletions(call: Call, owner: ConfigOwner, changes: readonly ConfigChange[]): Promise<void> {
  const deleted = changes.filter(({ operation }) => operation === 'delete');
  // Skip the check for the cluster-wide defaults. They list only the configs that are set, so a valid name can be missing.
  if (deleted.length === 0 || owner === clusterDefaults) return;
  const known = new Set((await entriesOf(call, owner)).map(({ name }) => name));
  const unknown = deleted.find(({ key }) => !known.has(key));
  if (unknown !== undefined) throw configNotFound(unknown.key);
}

function configNotFound(name: string): RestError {
  return new RestError(404, `Config ${name.slice(0, 200)} cannot be found.`);
}

async function entriesOf({ withClient }: Call, owner: ConfigOwner): Promise<readonly ConfigEntry[]> {
  const [described] = await withClient((cluster) => describeConfigs(cluster, [owner.resource], { withSynonyms: true }));
  if (described?.error !== undefined) throw described.error;
  return described?.entries ?? [];
}

function configOf(call: Call, { kind, path, names, fields }: ConfigOwner, entry: ConfigEntry): object {
  return {
    ...resource(call, kind, { path: `${path}${encodeURIComponent(entry.name)}`, names: `${names}${entry.name}` }),
    cluster_id: call.host.clusterId(),
    ...fields,
    name: entry.name,
    value: entry.value,
    is_default: entry.isDefault,
    is_read_only: entry.isReadOnly,
    is_sensitive: entry.isSensitive,
    source: sourceNames.get(entry.source) ?? 'UNKNOWN',
    synonyms: entry.synonyms.map(({ name, value, source }) => ({ name, value, source: sourceNames.get(source) ?? 'UNKNOWN' })),
  };
}

interface Alteration {
  readonly changes: readonly ConfigChange[];
  readonly validateOnly?: boolean;
}

async function updateOf(call: Call): Promise<Alteration> {
  const value = configValueOf(await readFields(call, ['value']));
  return { changes: [{ key: call.parameters['config'] ?? '', operation: 'set', value }] };
}

function resetOf({ parameters }: Call): Alteration {
  return { changes: [{ key: parameters['config'] ?? '', operation: 'delete', value: null }] };
}

async function batchOf(call: Call): Promise<Alteration> {
  const fields = await readFields(call, ['data', 'validate_only']);
  const { data } = fields;
  if (!Array.isArray(data)) throw new RestError(restCodes.badRequest, 'data must be a list of {"name": "…", "value": "…"}');
  return { changes: data.map(changeIn), validateOnly: booleanOf(fields, 'validate_only') };
}

function changeIn(item: unknown): ConfigChange {
  const fields = knownFields(item, ['name', 'value', 'operation'], { what: 'each element of data' });
  const key = textOf(fields, 'name');
  const { operation = 'SET' } = fields;
  if (operation === 'SET') return { key, operation: 'set', value: configValueOf(fields) };
  if (operation === 'DELETE') return { key, operation: 'delete', value: null };
  throw new RestError(restCodes.badRequest, `operation is ${JSON.stringify(operation).slice(0, 40)}; it must be SET or DELETE`);
}

/** Reads a config's `value`. As in the REST Proxy, a number or a boolean needs no quotes. */
export function configValueOf({ value }: Fields): string {
  if (typeof value === 'string') return value;
  // Accept a number only in the safe integer range, because `JSON.parse` may already have rounded a larger one.
  if (typeof value === 'boolean' || (typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER))
    return String(value);
  throw new RestError(restCodes.badRequest, 'a config needs a value in quotes, such as "value": "86400000"');
}
