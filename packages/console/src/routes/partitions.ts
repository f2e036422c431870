/**
 * The route for the partition map: each partition's leader, replicas and ISR, served from memory.
 */
import { pageOf, type TopicState } from '@jackdaw/http';
import type { PartitionCell, PartitionMap } from '../contract.ts';
import type { ConsoleHost } from '../host.ts';
import type { Route } from '../http/call.ts';
import type { Permissions } from '../permissions.ts';

/** The maximum number of topics per response. The map is reloaded on each change, and a topic takes about 50 bytes. */
const maxMapTopics = 10_000;

export const partitionRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/partitions',
    handle: async ({ host, scope, rights, query }): Promise<PartitionMap> => {
      const { total, items } = await pageOf({ query, scope }, visibleTopics(host, rights), {
        nameOf: ({ name }) => name,
        sorts: { partitions: ({ partitions }) => partitions.size },
        maxRows: maxMapTopics,
        rowOf: (topic) => ({ name: topic.name, partitions: cellsOf(topic) }),
      });
      return { total, brokers: [...host.cluster().brokers.keys()].sort((a, b) => a - b), topics: items };
    },
  },
];

/** Returns the topics that the user is authorized to describe. */
export function visibleTopics(host: ConsoleHost, rights: Permissions): TopicState[] {
  return [...host.cluster().topicsById.values()].filter(({ name }) => rights.on('TOPIC', name, 'DESCRIBE'));
}

export function cellsOf({ partitions }: TopicState): PartitionCell[] {
  return Array.from(partitions, ([partition, { leader, replicas, isr, addingReplicas }]): PartitionCell => {
    return [partition, leader, replicas, isr, addingReplicas];
  });
}
