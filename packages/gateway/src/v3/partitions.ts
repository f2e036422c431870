/**
 * The v3 routes that describe a topic's partitions and their replicas, from this broker's metadata image.
 */
import { expectDefined } from '@jackdaw/base';
import type { PartitionState } from '@jackdaw/http';
import { ok, type Call, type Route, type RouteResponse } from '../http/call.ts';
import { RestError } from '../http/rest-error.ts';
import { partitionIn, topicOf } from '../topics/find-topic.ts';
import { clusterRoute, linkTo, listInSlices, listOf, resource, type ResourcePath } from './resources.ts';

interface Partition {
  readonly topic: string;
  readonly id: number;
  readonly state: PartitionState;
}

const base = '/topics/:topic/partitions';

export const partitionRoutes: readonly Route[] = [
  clusterRoute('GET', base, listPartitions),
  clusterRoute('GET', `${base}/:partition`, async (call) => ok(partitionResource(call, await partitionOf(call)))),
  clusterRoute('GET', `${base}/:partition/replicas`, async (call) => {
    const partition = await partitionOf(call);
    const replicas = partition.state.replicas.map((brokerId) => replicaResource(call, partition, brokerId));
    return ok(listOf(call, 'KafkaReplica', replicas));
  }),
  clusterRoute('GET', `${base}/:partition/replicas/:broker`, async (call) => {
    const { broker = '' } = call.parameters;
    const partition = await partitionOf(call);
    const brokerId = partition.state.replicas.find((id) => String(id) === broker);
    if (brokerId === undefined) throw new RestError(404, `The partition has no replica on broker ${broker.slice(0, 40)}.`);
    return ok(replicaResource(call, partition, brokerId));
  }),
];

async function listPartitions(call: Call): Promise<RouteResponse> {
  const { name: topic, partitions } = await topicOf(call);
  const items = [...partitions].sort(([a], [b]) => a - b);
  return listInSlices(call, 'KafkaPartition', { items, rowOf: ([id, state]) => partitionResource(call, { topic, id, state }) });
}

async function partitionOf(call: Call): Promise<Partition> {
  const { name: topic, partitions } = await topicOf(call);
  const id = partitionIn(call.parameters['partition'] ?? '', partitions.size);
  return { topic, id, state: expectDefined(partitions.get(id), 'partitions are numbered without gaps') };
}

function pathOf({ topic, id }: Partition): ResourcePath {
  return { path: `/topics/${encodeURIComponent(topic)}/partitions/${id}`, names: `/topic=${topic}/partition=${id}` };
}

function partitionResource(call: Call, partition: Partition): object {
  const { leader } = partition.state;
  const location = pathOf(partition);
  return {
    ...resource(call, 'KafkaPartition', location),
    cluster_id: call.host.clusterId(),
    topic_name: partition.topic,
    partition_id: partition.id,
    ...(leader >= 0 && { leader: linkTo(call, `/brokers/${leader}`) }),
    replicas: linkTo(call, `${location.path}/replicas`),
  };
}

function replicaResource(call: Call, partition: Partition, brokerId: number): object {
  const { path, names } = pathOf(partition);
  return {
    ...resource(call, 'KafkaReplica', { path: `${path}/replicas/${brokerId}`, names: `${names}/replica=${brokerId}` }),
    cluster_id: call.host.clusterId(),
    topic_name: partition.topic,
    partition_id: partition.id,
    broker_id: brokerId,
    is_leader: partition.state.leader === brokerId,
    is_in_sync: partition.state.isr.includes(brokerId),
    broker: linkTo(call, `/brokers/${brokerId}`),
  };
}
