/**
 * Splits requests that name thousands of topics, or have many long configs, into smaller ones. Each is committed and applied
 * separately, so other requests can run in between. As in Kafka, a topic is always created atomically with all its partitions,
 * and a resource's configs change atomically.
 */

import { expectDefined } from '@jackdaw/base';
import {
  ErrorCode,
  type AlterConfigsRequest,
  type AlterConfigsResponseDraft,
  type CreatePartitionsRequest,
  type CreatePartitionsResponseDraft,
  type CreateTopicsRequest,
  type CreateTopicsResponseDraft,
  type DeleteTopicsRequest,
  type DeleteTopicsResponseDraft,
  type ElectLeadersRequest,
  type ElectLeadersResponseDraft,
} from '@jackdaw/protocol';
import type { ConfigView } from '../config/config-view.ts';
import type { MetadataImage } from '../image.ts';
import { configKey, type ConfigResource } from '../image-parts.ts';
import type { PartitionRegistration } from '../partition-registration.ts';
import { unifyCollisionChars } from '../topic-name.ts';
import { partitionCountOf } from './create-topics.ts';
import { isElectionNeeded } from './elect-leaders.ts';
import { maxChangesAtOnce, partitionsWhere } from './many-partitions.ts';
import { maxPartitionsPerRequest } from './new-partitions.ts';

export interface RequestSplitter<Request, Response> {
  /** Splits the request into equivalent smaller requests. A small request is returned unchanged. */
  readonly divide: (image: MetadataImage, request: Request, view: () => ConfigView) => readonly Request[];
  /** Merges the partial responses into the response to the original request. */
  readonly join: (responses: readonly Response[], request: Request) => Response;
}

/** The maximum number of small topics that are created or deleted in one step. */
const maxTopicsAtOnce = 50;
/** The maximum number of topics that get new partitions in one step. */
const maxExtensionsAtOnce = 10_000;
/** The maximum number of resources with short configs that are altered in one step. */
const maxResourcesAtOnce = 200;
/**
 * When a request is split, each this many characters of configs count as one more topic or resource, because validating them
 * takes time.
 */
const configCharactersPerWeight = 1_024;

type Configs = AlterConfigsRequest['resources'][number]['configs'];

function weightOfConfigs(configs: Configs): number {
  const characters = configs.reduce((sum, { name, value }) => sum + name.length + (value?.length ?? 0), 0);
  return Math.floor(characters / configCharactersPerWeight);
}

export const creationInParts: RequestSplitter<CreateTopicsRequest, CreateTopicsResponseDraft> = {
  divide: (_image, request, view) => {
    const settings = view();
    const countOf = (topic: CreateTopicsRequest['topics'][number]): number => partitionCountOf(topic, settings);
    const total = request.topics.reduce((sum, topic) => sum + countOf(topic), 0);
    // Do not split a request that exceeds the partition limit, so that it is rejected as a whole.
    if (total > maxPartitionsPerRequest) return [request];
    // Keep duplicate and colliding topic names in the same sub-request, so that validation detects the conflict. If more names
    // collide than fit in one sub-request, keep only exact duplicates together.
    const unified = ({ name }: { name: string }): string => unifyCollisionChars(name).toLowerCase();
    const namesakes = Map.groupBy(request.topics, unified);
    const keyOf = (topic: { name: string }): string =>
      (namesakes.get(unified(topic))?.length ?? 0) > maxTopicsAtOnce ? topic.name : unified(topic);
    const weightOf = (topic: CreateTopicsRequest['topics'][number]): number =>
      Math.max(1, countOf(topic)) + weightOfConfigs(topic.configs);
    return inParts(request.topics, { keyOf, weightOf, maxWeight: maxTopicsAtOnce }).map((topics) => ({
      ...request,
      topics,
    }));
  },
  join: (responses) => ({ throttleTimeMs: 0, topics: responses.flatMap(({ topics }) => topics) }),
};

export const extensionInParts: RequestSplitter<CreatePartitionsRequest, CreatePartitionsResponseDraft> = {
  divide: (_image, request) => {
    const parts = inParts(request.topics, { keyOf: ({ name }) => name, weightOf: () => 1, maxWeight: maxExtensionsAtOnce });
    return parts.map((topics) => ({ ...request, topics }));
  },
  join: (responses) => ({ throttleTimeMs: 0, results: responses.flatMap(({ results }) => results) }),
};

const resourceKeyOf = ({ resourceType, resourceName }: ConfigResource): string => configKey(resourceType, resourceName);

/** Splits both AlterConfigs and IncrementalAlterConfigs. */
export const alterationInParts: RequestSplitter<AlterConfigsRequest, AlterConfigsResponseDraft> = {
  divide: (image, request) => {
    const weightOf = ({ resourceType, resourceName, configs }: AlterConfigsRequest['resources'][number]): number => {
      // Count the resource's stored overrides too, because a change validates them again.
      const stored = Array.from(image.overridesOf(resourceType, resourceName), ([name, value]) => ({ name, value }));
      return 1 + weightOfConfigs(configs) + weightOfConfigs(stored);
    };
    const parts = inParts(request.resources, { keyOf: resourceKeyOf, weightOf, maxWeight: maxResourcesAtOnce });
    return parts.map((resources) => ({ ...request, resources }));
  },
  // Restore the order of the original request, because the broker matches results to resources by position.
  join: (parts, { resources }) => {
    const results = new Map(parts.flatMap(({ responses }) => responses).map((result) => [resourceKeyOf(result), result]));
    const responses = resources.map((one) => expectDefined(results.get(resourceKeyOf(one)), 'every resource has a result'));
    return { throttleTimeMs: 0, responses };
  },
};

export const deletionInParts: RequestSplitter<DeleteTopicsRequest, DeleteTopicsResponseDraft> = {
  divide: (image, request) => {
    if (request.topicNames.length > 0) return [request];
    const keyOf = ({ name, topicId }: { name: string | null; topicId: string }): string =>
      name === null ? topicId : (image.topicIdsByName.get(name) ?? name);
    return inParts(request.topics, { keyOf, weightOf: () => 1, maxWeight: maxTopicsAtOnce }).map((topics) => ({
      ...request,
      topics,
    }));
  },
  join: (responses) => ({ throttleTimeMs: 0, responses: responses.flatMap((response) => response.responses) }),
};

export const electionInParts: RequestSplitter<ElectLeadersRequest, ElectLeadersResponseDraft> = {
  divide: (image, request) => {
    const isNeeded = (one: PartitionRegistration): boolean => isElectionNeeded(request.electionType, one);
    const all = (): NamedPartitions[] =>
      Array.from(partitionsWhere(image, isNeeded), ([{ name }, partitionId]) => ({ topic: name, partitions: [partitionId] }));
    const requested = request.topicPartitions ?? all();
    if (requested.length <= maxChangesAtOnce) return [request];
    const measures = {
      keyOf: ({ topic, partitions }: NamedPartitions) => `${topic}:${partitions.join()}`,
      weightOf: ({ partitions }: NamedPartitions) => partitions.length,
    };
    const parts = inParts(requested, { ...measures, maxWeight: maxChangesAtOnce });
    return parts.map((topicPartitions) => ({ ...request, topicPartitions }));
  },
  // A request for all partitions omits those that needed no election.
  join: (responses, { topicPartitions }) => {
    const isReported = ({ errorCode }: { errorCode: number }): boolean =>
      topicPartitions !== null || errorCode !== ErrorCode.ELECTION_NOT_NEEDED;
    return {
      throttleTimeMs: 0,
      errorCode: responses.find(({ errorCode }) => errorCode !== 0)?.errorCode ?? 0,
      replicaElectionResults: responses.flatMap(({ replicaElectionResults }) =>
        replicaElectionResults.map((one) => ({ ...one, partitionResult: one.partitionResult.filter(isReported) })),
      ),
    };
  },
};

type NamedPartitions = NonNullable<ElectLeadersRequest['topicPartitions']>[number];

interface Measures<Item> {
  readonly keyOf: (item: Item) => string;
  readonly weightOf: (item: Item) => number;
  /** The total weight at which a part is full. */
  readonly maxWeight: number;
}

/** Splits items into parts, in order, except that items with the same key stay together. */
function inParts<Item>(items: readonly Item[], { keyOf, weightOf, maxWeight }: Measures<Item>): Item[][] {
  if (items.reduce((sum, item) => sum + weightOf(item), 0) <= maxWeight) return [[...items]];
  const parts: Item[][] = [];
  let weight = maxWeight;
  for (const group of Map.groupBy(items, keyOf).values()) {
    if (weight >= maxWeight) {
      parts.push([]);
      weight = 0;
    }
    for (const item of group) {
      parts.at(-1)?.push(item);
      weight += Math.max(1, weightOf(item));
    }
  }
  return parts;
}
