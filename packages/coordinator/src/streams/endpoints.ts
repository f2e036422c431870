/**
 * The table that shows each member which endpoint serves which partitions, so that applications can route interactive queries.
 *
 * Kafka sends an entry for each thread. Here the threads of an endpoint share one entry, because Kafka Streams 4.2.0 keeps only
 * the last entry of each endpoint.
 *
 * A member receives the table whenever its endpoint epoch differs from the group's. The epoch is not stored. It is 0 for an empty
 * table, and otherwise counts up from the wall-clock time, so that a new coordinator does not repeat its predecessor's epochs.
 */
import { expectDefined } from '@jackdaw/base';
import { int32Max } from '@jackdaw/protocol';
import type { ShardState } from '../shard-state.ts';
import type { EndpointTable, StreamsGroup } from './group.ts';
import { type AnyTasks, listOfTasks } from './tasks.ts';
import { inputsOf } from './topology.ts';

type PartitionList = EndpointTable[number]['activePartitions'];

/**
 * Caches the partition list of each set of tasks, which is immutable. Every step of a rebalance rebuilds the endpoint table, and
 * would otherwise convert all members' tasks again.
 */
const partitionLists = new WeakMap<AnyTasks, { readonly metadataHash: number; readonly list: PartitionList }>();

export function currentEndpoints(state: ShardState, group: StreamsGroup): { epoch: number; table: EndpointTable } {
  const { extension, metadataHash } = group;
  if (extension.endpoints?.metadataHash !== metadataHash) {
    const table = buildTable(state, group);
    extension.endpoints = { table, metadataHash };
    if (table.length > 0) extension.endpointEpoch = (Math.floor(extension.endpointEpoch || state.wallMs) % int32Max) + 1;
  }
  const { table } = extension.endpoints;
  return { epoch: table.length === 0 ? 0 : extension.endpointEpoch, table };
}

function buildTable({ topics }: ShardState, { members, extension, metadataHash }: StreamsGroup): EndpointTable {
  const withEndpoint = [...members.values()].flatMap(({ profile: { userEndpoint }, progress }) =>
    userEndpoint === null ? [] : [{ userEndpoint, ...progress.assigned }],
  );
  if (withEndpoint.length === 0) return [];
  /** Each subtopology's input topics, largest first. */
  const inputs = new Map<string, { topic: string; count: number }[]>();
  for (const [subtopologyId, subtopology] of extension.topology?.subtopologies ?? []) {
    const counts = inputsOf(subtopology).map((topic) => ({
      topic,
      count: topics.partitionCountOf(topics.topicIdOf(topic) ?? ''),
    }));
    counts.sort((a, b) => b.count - a.count);
    inputs.set(subtopologyId, counts);
  }
  const partitionsOf = (tasks: AnyTasks): PartitionList => {
    const known = partitionLists.get(tasks);
    if (known?.metadataHash === metadataHash) return known.list;
    const list = [];
    for (const task of listOfTasks(tasks)) {
      let { partitions } = task;
      for (const { topic, count } of inputs.get(task.subtopologyId) ?? []) {
        partitions = partitions.filter((partition) => partition < count);
        if (partitions.length === 0) break;
        list.push({ topic, partitions });
      }
    }
    partitionLists.set(tasks, { metadataHash, list });
    return list;
  };
  const byEndpoint = Map.groupBy(withEndpoint, ({ userEndpoint: { host, port } }) => `${host}:${port}`);
  return Array.from(byEndpoint.values(), (threads) => ({
    userEndpoint: expectDefined(threads[0], 'every endpoint has a thread').userEndpoint,
    activePartitions: threads.flatMap(({ active }) => partitionsOf(active)),
    standbyPartitions: threads.flatMap(({ standby }) => partitionsOf(standby)),
  }));
}
