/**
 * Applies a mirror's changes to the local (target) cluster, through the controller and the group coordinators.
 */
import { grouped } from '@jackdaw/base';
import { partitionFor } from '@jackdaw/coordinator';
import { KafkaError, type Acl, type EntityQuotas } from '@jackdaw/client';
import {
  configResourceTypes,
  coordinatorTopics,
  maxConfigValueLength,
  validateTopicConfig,
  type MetadataImage,
} from '@jackdaw/metadata';
import type { NewMirroredTopic, LocalOffset, PartitionProgress, TargetCluster, TargetTopic } from '@jackdaw/mirror';
import { AclOperation, AclPattern, AclPermission, AclResource, ErrorCode, errorName } from '@jackdaw/protocol';
import { peerApis } from '../peers/peer-apis.ts';
import { PeerError } from '../peers/peer-client.ts';
import { controllerApis } from '../quorum/controller-apis.ts';
import type { MirroringBroker } from './mirroring-broker.ts';

const timeoutMs = 30_000;
/** A short timeout for progress requests, which are polled anyway. */
const progressTimeoutMs = 5_000;
/** The operation codes of IncrementalAlterConfigs. */
const operations = { set: 0, delete: 1, append: 2 } as const;

/** Errors that mean the group is active or does not accept external commits. Its offsets are then not synced. */
const activeGroupErrors: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
]);

export class LocalCluster implements TargetCluster {
  readonly #broker: MirroringBroker;

  constructor(broker: MirroringBroker) {
    this.#broker = broker;
  }

  topic(name: string): TargetTopic | null {
    const image = this.#broker.image();
    const topic = image.topicByName(name);
    if (topic === null) return null;
    return { partitions: topic.partitions.size, settings: image.overridesOf(configResourceTypes.topic, name) };
  }

  topicsOf(mirror: string): string[] {
    return topicsOfMirror(this.#broker.image(), mirror);
  }

  isSetting(name: string, value: string): boolean {
    return validateTopicConfig(name, value) === null;
  }

  async createTopics(topics: readonly NewMirroredTopic[]): Promise<void> {
    const { controller, config, image } = this.#broker;
    const usual = config.view.number('default.replication.factor');
    const brokers = image().brokers.size;
    const request = {
      topics: topics.map(({ name, partitions: numPartitions, replicas, settings }) => ({
        name,
        numPartitions,
        assignments: [],
        replicationFactor: Math.min(Math.max(usual, replicas), brokers),
        configs: Array.from(settings, ([key, value]) => ({ name: key, value })),
      })),
      timeoutMs,
      validateOnly: false,
    };
    const { topics: results } = await controller.call(controllerApis.createTopics, request, timeoutMs);
    const failed = results.find(({ errorCode }) => errorCode !== 0 && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS);
    if (failed !== undefined) throw failure(`failed to create topic ${failed.name ?? ''}`, failed);
  }

  async addPartitions(name: string, count: number): Promise<void> {
    const request = { topics: [{ name, count, assignments: null }], timeoutMs, validateOnly: false };
    const { results } = await this.#broker.controller.call(controllerApis.createPartitions, request, timeoutMs);
    const [result] = results;
    // Another broker may have added them.
    if (result !== undefined && result.errorCode !== 0 && result.errorCode !== ErrorCode.INVALID_PARTITIONS) {
      throw failure(`failed to increase topic ${name} to ${count} partitions`, result);
    }
  }

  changeTopic(name: string, changes: ReadonlyMap<string, string | null>): Promise<void> {
    const configs = Array.from(changes, ([key, value]) => ({
      name: key,
      value,
      configOperation: value === null ? operations.delete : operations.set,
    }));
    return this.#alter({ resourceType: configResourceTypes.topic, resourceName: name, configs });
  }

  async exclude(mirror: string, topics: readonly string[]): Promise<boolean> {
    const key = 'topics.exclude';
    const before = this.#broker.image().overridesOf(configResourceTypes.mirror, mirror).get(key) ?? '';
    const excluded = new Set(before.split(','));
    const value = topics.filter((topic) => !excluded.has(topic)).join(',');
    if (value === '') return true;
    if (before.length + 1 + value.length > maxConfigValueLength) return false;
    const configs = [{ name: key, value, configOperation: operations.append }];
    await this.#alter({ resourceType: configResourceTypes.mirror, resourceName: mirror, configs });
    return true;
  }

  async commitOffsets(groupId: string, offsets: readonly LocalOffset[]): Promise<boolean> {
    const { image, peers, createTopic } = this.#broker;
    const { name: offsetsTopic } = coordinatorTopics.group;
    if (image().topicByName(offsetsTopic) === null) await createTopic(offsetsTopic);
    const partitions = image().topicByName(offsetsTopic)?.partitions;
    const leader = partitions?.get(partitionFor(groupId, partitions.size))?.leader ?? -1;
    if (leader < 0) throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, `no coordinator is available for group ${groupId}`);
    const topics = grouped(offsets, ({ topic }) => topic);
    const request = {
      groupId,
      topics: Array.from(topics, ([name, ofTopic]) => ({
        name,
        topicId: image().topicByName(name)?.id ?? '',
        partitions: ofTopic.map(({ partition, offset, metadata }) => ({
          partitionIndex: partition,
          committedOffset: offset,
          committedMetadata: metadata,
        })),
      })),
    };
    const response = await peers.call(leader, peerApis.offsetCommit, { request, timeoutMs }).catch((error: unknown) => {
      if (error instanceof PeerError) throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, error.message);
      throw error;
    });
    const codes = response.topics.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorCode));
    if (codes.some((code) => activeGroupErrors.has(code))) return false;
    const failed = codes.find((code) => code !== ErrorCode.NONE);
    if (failed === undefined) return true;
    throw new KafkaError(failed, `the offset commit failed: ${errorName(failed)}`);
  }

  async progressOf(names: readonly string[]): Promise<ReadonlyMap<string, readonly PartitionProgress[]>> {
    const { image, peers } = this.#broker;
    const partitionLeaders = names.flatMap((topic) =>
      Array.from(image().topicByName(topic)?.partitions ?? [], ([partition, { leader }]) => ({ topic, partition, leader })),
    );
    const responses = Array.from(
      grouped(partitionLeaders, ({ leader }) => leader),
      async ([leader, partitions]) => {
        if (leader < 0) return [];
        const topics = Array.from(
          grouped(partitions, ({ topic }) => topic),
          ([topic, ofTopic]) => ({ topic, partitions: ofTopic.map(({ partition }) => partition) }),
        );
        const { results } = await peers.call(leader, peerApis.describeLogDirs, {
          request: { topics, wantsMirrors: true },
          timeoutMs: progressTimeoutMs,
        });
        return results.flatMap((directory) => directory.topics);
      },
    );
    const progress = new Map<string, PartitionProgress[]>(names.map((name) => [name, []]));
    for (const result of await Promise.allSettled(responses)) {
      // A broker that does not respond is queried again in the next poll.
      if (result.status === 'rejected') continue;
      for (const { name, partitions } of result.value) {
        for (const { partitionIndex: partition, mirror } of partitions) {
          if (mirror === null) continue;
          progress.get(name)?.push({ partition, isFinished: mirror.isFinished, logEndOffset: mirror.logEndOffset });
        }
      }
    }
    return progress;
  }

  async addAcls(acls: readonly Acl[]): Promise<void> {
    if (acls.length === 0) return;
    const creations = acls.map(({ resourceType, patternType, operation, permission, ...acl }) => ({
      ...acl,
      resourceType: AclResource[resourceType],
      resourcePatternType: AclPattern[patternType],
      operation: AclOperation[operation],
      permissionType: AclPermission[permission],
    }));
    const { results } = await this.#broker.controller.call(controllerApis.createAcls, { creations }, timeoutMs);
    const failed = results.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw failure('failed to copy ACLs', failed);
  }

  async setQuotas(quotas: readonly EntityQuotas[]): Promise<void> {
    if (quotas.length === 0) return;
    const entries = quotas.map(({ entity, values }) => ({
      entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
      ops: Object.entries(values).map(([key, value]) => ({ key, value, remove: false })),
    }));
    const request = { entries, validateOnly: false };
    const response = await this.#broker.controller.call(controllerApis.alterClientQuotas, request, timeoutMs);
    const failed = response.entries.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw failure('failed to copy quotas', failed);
  }

  async #alter(resource: {
    readonly resourceType: number;
    readonly resourceName: string;
    readonly configs: { name: string; value: string | null; configOperation: number }[];
  }): Promise<void> {
    const request = { resources: [resource], validateOnly: false };
    const { responses } = await this.#broker.controller.call(controllerApis.incrementalAlterConfigs, request, timeoutMs);
    const [response] = responses;
    if (response !== undefined && response.errorCode !== 0)
      throw failure(`failed to alter the configs of ${resource.resourceName}`, response);
  }
}

/** Names of the topics that a mirror copies. */
export function topicsOfMirror(image: MetadataImage, mirror: string): string[] {
  const topics: string[] = [];
  for (const { resourceType, resourceName, overrides } of image.configs.values()) {
    if (resourceType === configResourceTypes.topic && overrides.get('mirror.name') === mirror) topics.push(resourceName);
  }
  return topics;
}

function failure(what: string, { errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): Error {
  return new Error(`${what}: ${errorMessage ?? errorName(errorCode)}`);
}
