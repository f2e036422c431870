/**
 * The `/v3/clusters` routes, which describe the cluster, brokers, topics and partitions, and create and delete topics.
 */
import { createTopics, deleteTopics, type NewTopic } from '@jackdaw/client';
import {
  fieldsOf,
  optionalWhole,
  textOf,
  type Fields,
  type BrokerState,
  type PartitionState,
  type TopicState,
} from '@jackdaw/http';
import { noContent, ok, type RouteResponse, type Call, type Route } from '../http/call.ts';
import { baseUrlOf } from '../http/base-url.ts';
import { readFields } from '../http/bodies.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { partitionIn, topicOf } from './find-topic.ts';
import { liveBrokers, topicNames } from './topic-routes.ts';

const root = '/v3/clusters';

export const clusterRoutes: readonly Route[] = [
  { method: 'GET', path: root, handle: (call) => ok(listOf(call, 'KafkaCluster', [clusterOf(call)])) },
  { method: 'GET', path: `${root}/:cluster`, handle: within((call) => ok(clusterOf(call))) },
  {
    method: 'GET',
    path: `${root}/:cluster/brokers`,
    handle: within((call) => {
      const brokers = liveBrokers(call.host).map((broker) => brokerOf(call, broker));
      return ok(listOf(call, 'KafkaBroker', brokers));
    }),
  },
  { method: 'GET', path: `${root}/:cluster/brokers/:broker`, handle: within(describeBroker) },
  { method: 'GET', path: `${root}/:cluster/topics`, handle: within(listTopics) },
  { method: 'POST', path: `${root}/:cluster/topics`, handle: within(createTopic) },
  { method: 'GET', path: `${root}/:cluster/topics/:topic`, handle: within(describeTopic) },
  { method: 'DELETE', path: `${root}/:cluster/topics/:topic`, handle: within(deleteTopic) },
  { method: 'GET', path: `${root}/:cluster/topics/:topic/partitions`, handle: within(listPartitions) },
  { method: 'GET', path: `${root}/:cluster/topics/:topic/partitions/:partition`, handle: within(describePartition) },
];

export function expectCluster({ host, parameters }: Call): void {
  const { cluster = '' } = parameters;
  if (cluster === host.clusterId()) return;
  throw new RestError(404, `Cluster ${cluster.slice(0, 60)} cannot be found. This one is ${host.clusterId()}.`);
}

function within(handle: Route['handle']): Route['handle'] {
  return (call) => {
    expectCluster(call);
    return handle(call);
  };
}

interface Resource {
  readonly kind: string;
  readonly metadata: { readonly self: string; readonly resource_name?: string };
}

/** Builds a resource's links. `path` is relative to the cluster, and `names` is the suffix of its resource name. */
function resource(call: Call, kind: string, { path, names }: { readonly path: string; readonly names: string }): Resource {
  const id = call.host.clusterId();
  const metadata = { self: `${baseUrlOf(call)}${root}/${id}${path}`, resource_name: `crn:///kafka=${id}${names}` };
  return { kind, metadata };
}

function listOf(call: Call, kind: string, data: readonly object[]): object {
  const [path] = (call.request.url ?? '').split('?', 1);
  return { kind: `${kind}List`, metadata: { self: `${baseUrlOf(call)}${path}`, next: null }, data };
}

/** Serializes a long list, such as 10,000 topics, in time slices. */
async function listInSlices<Item>(
  call: Call,
  kind: string,
  { items, rowOf }: { readonly items: readonly Item[]; readonly rowOf: (item: Item) => object },
): Promise<RouteResponse> {
  const rows: string[] = [];
  for (const item of items) {
    if (call.scope.isTurnOver) await call.scope.nextTurn('continue');
    rows.push(JSON.stringify(rowOf(item)));
  }
  const frame = JSON.stringify(listOf(call, kind, []));
  return { status: 200, text: `${frame.slice(0, -2)}${rows.join(',')}]}` };
}

function clusterOf(call: Call): object {
  const cluster = resource(call, 'KafkaCluster', { path: '', names: '' });
  const { self } = cluster.metadata;
  const controller = call.host.controllerId();
  return {
    ...cluster,
    cluster_id: call.host.clusterId(),
    ...(controller >= 0 && { controller: { related: `${self}/brokers/${controller}` } }),
    brokers: { related: `${self}/brokers` },
    topics: { related: `${self}/topics` },
  };
}

function brokerOf(call: Call, { brokerId, rack, endPoints }: BrokerState): object {
  const { shownListener } = call.host;
  const endpoint = endPoints.find(({ name }) => name === shownListener) ?? endPoints[0];
  return {
    ...resource(call, 'KafkaBroker', { path: `/brokers/${brokerId}`, names: `/broker=${brokerId}` }),
    cluster_id: call.host.clusterId(),
    broker_id: brokerId,
    host: endpoint?.host ?? null,
    port: endpoint?.port ?? null,
    rack,
  };
}

function describeBroker(call: Call): RouteResponse {
  const { broker = '' } = call.parameters;
  const found = liveBrokers(call.host).find(({ brokerId }) => String(brokerId) === broker);
  if (found === undefined) throw new RestError(404, `Broker ${broker.slice(0, 40)} cannot be found.`);
  return ok(brokerOf(call, found));
}

interface TopicCounts {
  readonly partitions: number;
  readonly replicationFactor: number;
}

function topicResource(call: Call, name: string, { partitions, replicationFactor }: TopicCounts): object {
  const topic = resource(call, 'KafkaTopic', { path: `/topics/${encodeURIComponent(name)}`, names: `/topic=${name}` });
  return {
    ...topic,
    cluster_id: call.host.clusterId(),
    topic_name: name,
    is_internal: call.host.isInternalTopic(name),
    replication_factor: replicationFactor,
    partitions_count: partitions,
    partitions: { related: `${topic.metadata.self}/partitions` },
  };
}

function countsOf({ partitions }: TopicState): TopicCounts {
  return { partitions: partitions.size, replicationFactor: partitions.get(0)?.replicas.length ?? 0 };
}

async function describeTopic(call: Call): Promise<RouteResponse> {
  const topic = await topicOf(call);
  return ok(topicResource(call, topic.name, countsOf(topic)));
}

async function listTopics(call: Call): Promise<RouteResponse> {
  const names = await topicNames(call);
  const topics = names.flatMap((name) => call.host.cluster().topicByName(name) ?? []);
  return listInSlices(call, 'KafkaTopic', { items: topics, rowOf: (topic) => topicResource(call, topic.name, countsOf(topic)) });
}

function partitionResource(call: Call, topic: string, [partition, { leader }]: readonly [number, PartitionState]): object {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}`;
  return {
    ...resource(call, 'KafkaPartition', { path, names: `/topic=${topic}/partition=${partition}` }),
    cluster_id: call.host.clusterId(),
    topic_name: topic,
    partition_id: partition,
    ...(leader >= 0 && { leader: { related: `${baseUrlOf(call)}${root}/${call.host.clusterId()}/brokers/${leader}` } }),
  };
}

async function listPartitions(call: Call): Promise<RouteResponse> {
  const { name, partitions } = await topicOf(call);
  const items = [...partitions].sort(([a], [b]) => a - b);
  return listInSlices(call, 'KafkaPartition', { items, rowOf: (partition) => partitionResource(call, name, partition) });
}

async function describePartition(call: Call): Promise<RouteResponse> {
  const { name, partitions } = await topicOf(call);
  const partition = partitionIn(call.parameters['partition'] ?? '', partitions.size);
  return ok(partitionResource(call, name, [partition, partitions.get(partition) as PartitionState]));
}

async function createTopic(call: Call): Promise<RouteResponse> {
  const fields = await readFields(call);
  const topic = newTopicOf(fields);
  const isValidateOnly = fields['validate_only'] === true;
  const [created] = await call.withClient((cluster) => createTopics(cluster, [topic], { validateOnly: isValidateOnly }));
  if (created?.error !== undefined) throw created.error;
  const counts = { partitions: created?.partitions ?? 0, replicationFactor: created?.replicationFactor ?? 0 };
  return ok(topicResource(call, topic.name, counts), isValidateOnly ? 200 : 201);
}

function newTopicOf(fields: Fields): NewTopic {
  const partitions = optionalWhole(fields, 'partitions_count', { min: 1, max: 100_000 });
  const replicationFactor = optionalWhole(fields, 'replication_factor', { min: 1, max: 1_000 });
  const { configs = [], replicas_assignments: assignments } = fields;
  if (!Array.isArray(configs)) throw new RestError(restCodes.badRequest, 'configs must be a list of {"name": "…", "value": "…"}');
  const entries = configs.map((config: unknown): [string, string] => {
    const entry = fieldsOf(config, 'a config');
    return [textOf(entry, 'name'), textOf(entry, 'value')];
  });
  return {
    name: textOf(fields, 'topic_name'),
    configs: new Map(entries),
    ...(partitions !== undefined && { partitions }),
    ...(replicationFactor !== undefined && { replicationFactor }),
    ...(assignments !== undefined && { assignments: assignmentsOf(fieldsOf(assignments, 'replicas_assignments')) }),
  };
}

/** Parses a replica assignment such as `{"0": [1, 2], "1": [2, 3]}`. */
function assignmentsOf(fields: Fields): number[][] {
  const count = Object.keys(fields).length;
  return Array.from({ length: count }, (_, partition) => {
    const replicas = fields[String(partition)];
    if (Array.isArray(replicas) && replicas.every((id: unknown) => Number.isSafeInteger(id))) return replicas as number[];
    throw new RestError(restCodes.badRequest, 'replicas_assignments must name brokers for each partition: {"0": [1, 2]}');
  });
}

async function deleteTopic(call: Call): Promise<RouteResponse> {
  const { topic = '' } = call.parameters;
  const [outcome] = await call.withClient((cluster) => deleteTopics(cluster, [topic]));
  if (outcome?.error !== undefined) throw outcome.error;
  return noContent;
}
