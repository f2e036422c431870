/**
 * The structs that the messages and records of streams groups (KIP-1071) have in common.
 */
import { array, int16, int32, int64, int8, nullable, string, struct, uint16, withDefault } from '../schema.ts';

/** A task is one partition number of a subtopology. */
export const taskIds = array({ subtopologyId: string, partitions: array(int32) });

/** For each task, the sum of the offsets in its changelogs. */
export const taskOffsets = array({ subtopologyId: string, partition: int32, offset: int64 });

/** The address at which an application serves interactive queries. */
export const endpoint = struct({ host: string, port: uint16 });

export const keyValues = array({ key: string, value: string });

export const internalTopicInfos = array({
  name: string,
  /** 0 lets the coordinator choose. A changelog topic always has 0. */
  partitions: int32,
  /** 0 selects the cluster's default. */
  replicationFactor: int16,
  topicConfigs: keyValues,
});

export const topologyFields = {
  epoch: int32,
  subtopologies: array({
    subtopologyId: string,
    sourceTopics: array(string),
    sourceTopicRegex: array(string),
    stateChangelogTopics: internalTopicInfos,
    repartitionSinkTopics: array(string),
    repartitionSourceTopics: internalTopicInfos,
    /** Sets of topics that need the same partition count, as indexes into the subtopology's lists of the same names. */
    copartitionGroups: array({
      sourceTopics: array(int16),
      sourceTopicRegex: array(int16),
      repartitionSourceTopics: array(int16),
    }),
  }),
} as const;

const processingNode = struct({
  name: string,
  /** 1 for a source, 2 for a processor and 3 for a sink. */
  nodeType: int8,
  sourceTopics: array(string),
  /** Null unless the node is a sink with a fixed topic. */
  sinkTopic: withDefault(nullable(string), null),
  stores: array(string),
  successors: array(string),
});

/** An application's processing graph, for display (KIP-1331). */
export const topologyDescription = struct({
  subtopologies: array({ subtopologyId: string, nodes: array(processingNode) }),
  globalStores: array({ source: processingNode, processor: processingNode }),
});
