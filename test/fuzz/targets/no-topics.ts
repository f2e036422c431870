/** Topic resolvers for the coordinator targets, with either no topics or one. */
import type { TopicResolver } from '@jackdaw/coordinator';

export const noTopics: TopicResolver = {
  topicIdOf: () => null,
  topicNameOf: () => null,
  hasPartition: () => false,
  partitionCountOf: () => 0,
  racksOf: () => new Set(),
  topicNames: () => [],
  version: 1,
};

export const ordersId = 'AAAAAAAAAAAAAAAAAAAAAQ';

/** Resolves a single topic, `orders`, with four partitions. */
export const onlyOrders: TopicResolver = {
  ...noTopics,
  topicIdOf: (name) => (name === 'orders' ? ordersId : null),
  topicNameOf: (topicId) => (topicId === ordersId ? 'orders' : null),
  hasPartition: (_name, partition) => partition < 4,
  partitionCountOf: (topicId) => (topicId === ordersId ? 4 : 0),
  topicNames: () => ['orders'],
};
