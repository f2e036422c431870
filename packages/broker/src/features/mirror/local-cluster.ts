/**
 * Applies a mirror's changes to the local (target) cluster, through the controller and the group coordinators.
 */
import {
  aclOf,
  aclFilterToWire,
  type Acl,
  type EntityQuotas,
  type MirrorTopicStatus,
  type TopicPartition,
} from '@jackdaw/client';
import {
  auditTrailKey,
  configResourceTypes,
  effectiveTopicConfigText,
  isBrokerTopic,
  maxConfigValueLength,
  mirrorTopicConfigs,
  queueKindIn,
  supportsCompleteMoves,
  validateTopicConfig,
} from '@jackdaw/metadata';
import type {
  FinishedCopy,
  GroupKey,
  JobStates,
  LocalAcl,
  LocalConfigs,
  LocalOffset,
  NewMirroredTopic,
  TargetCluster,
  TargetTopic,
  TopicCopy,
} from '@jackdaw/mirror';
import { AclOperation, AclPattern, AclPermission, AclResource, ErrorCode, errorName, mirrorActions } from '@jackdaw/protocol';
import { authorizerSettingsOf } from '../../runtime/config/access-config.ts';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import { LocalGroups } from './local-groups.ts';
import { collectProgress } from './local-progress.ts';
import type { MirroringBroker } from './mirroring-broker.ts';

const timeoutMs = 30_000;
/** The operation codes of IncrementalAlterConfigs. */
const operations = { set: 0, delete: 1, append: 2 } as const;

export class LocalCluster implements TargetCluster {
  readonly configs: LocalConfigs;
  readonly #broker: MirroringBroker;
  readonly #mirror: string;
  readonly #groups: LocalGroups;
  readonly #controller: ReturnType<MirroringBroker['controllerFor']>;

  constructor(broker: MirroringBroker, mirror: string) {
    this.#controller = broker.controllerFor(mirror);
    this.#broker = broker;
    this.#mirror = mirror;
    this.#groups = new LocalGroups(broker);
    this.configs = {
      accepts: (name, value) => name !== auditTrailKey && validateTopicConfig(name, value) === null,
      defaultOf: (name) => effectiveTopicConfigText(name, new Map(), broker.config.view),
    };
  }

  get hasAuthorizer(): boolean {
    return authorizerSettingsOf(this.#broker.config.view) !== null;
  }

  get supportsCompleteMoves(): boolean {
    return supportsCompleteMoves(this.#broker.image());
  }

  topicNames(): string[] {
    const image = this.#broker.image();
    return [...image.topicIdsByName.keys()].filter((name) => !isBrokerTopic(image, name));
  }

  isQueue(topic: string): boolean {
    return queueKindIn(this.#broker.image(), topic) === 'queue';
  }

  topic(name: string): TargetTopic | null {
    const image = this.#broker.image();
    const topic = image.topicByName(name);
    if (topic === null) return null;
    const settings = image.overridesOf(configResourceTypes.topic, name);
    return { partitions: topic.partitions.size, settings, copy: image.mirrors.topics.get(name) ?? null };
  }

  copiesOf(mirror: string): TopicCopy[] {
    return this.#broker
      .image()
      .mirrors.topicsOf(mirror)
      .filter(({ state }) => state !== 'promoted');
  }

  promotedTopicsOf(mirror: string): TopicCopy[] {
    return this.#broker
      .image()
      .mirrors.topicsOf(mirror)
      .filter(({ state }) => state === 'promoted');
  }

  async createTopics(topics: readonly NewMirroredTopic[]): Promise<ReadonlyMap<string, string>> {
    const factors = await this.#replicationFactorsOf(topics);
    const request = {
      topics: topics.map(({ name, partitions: numPartitions, replicas: _replicas, settings, ...source }, i) => ({
        name,
        numPartitions,
        assignments: [],
        replicationFactor: factors[i] ?? -1,
        configs: [...settings, ...mirrorTopicConfigs({ ...source, state: 'mirroring' })].map(([key, value]) => ({
          name: key,
          value,
        })),
      })),
      timeoutMs,
      validateOnly: false,
    };
    const { topics: results } = await this.#controller.call(controllerApis.createTopics, request, timeoutMs);
    // TOPIC_ALREADY_EXISTS is no failure, because another broker may have created the topic for this mirror. If it is an
    // unrelated topic, the mirror's next sync reports the conflict.
    const failed = results.filter(({ errorCode }) => errorCode !== 0 && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS);
    return new Map(failed.map(({ name, errorCode, errorMessage }) => [name, errorMessage ?? errorName(errorCode)]));
  }

  /** A copy gets the default factor, as −1, unless the source's is higher. It never needs more brokers than there are. */
  async #replicationFactorsOf(topics: readonly NewMirroredTopic[]): Promise<number[]> {
    const { config, image } = this.#broker;
    const brokers = image().brokers.size;
    if (config.view.isSet('default.replication.factor')) {
      const configured = config.view.number('default.replication.factor');
      return topics.map(({ replicas }) => Math.min(Math.max(configured, replicas), brokers));
    }
    // Only the controller knows its default.
    const probes = topics.map(({ name }) => ({ name, numPartitions: 1, replicationFactor: -1, assignments: [], configs: [] }));
    const request = { topics: probes, timeoutMs, validateOnly: true };
    const { topics: results } = await this.#controller.call(controllerApis.createTopics, request, timeoutMs);
    const defaults = new Map(results.map(({ name, replicationFactor }) => [name, replicationFactor]));
    return topics.map(({ name, replicas }) => {
      const needed = Math.min(replicas, brokers);
      return (defaults.get(name) ?? -1) >= needed ? -1 : needed;
    });
  }

  async addPartitions(name: string, count: number): Promise<void> {
    const request = { topics: [{ name, count, assignments: null }], timeoutMs, validateOnly: false };
    const { results } = await this.#controller.call(controllerApis.createPartitions, request, timeoutMs);
    const [result] = results;
    // INVALID_PARTITIONS is no failure, because another broker may already have added the partitions.
    if (result !== undefined && result.errorCode !== 0 && result.errorCode !== ErrorCode.INVALID_PARTITIONS) {
      throw failure(`failed to increase topic ${name} to ${count} partitions`, result);
    }
  }

  changeTopic(name: string, changes: ReadonlyMap<string, string | null>): Promise<void> {
    return this.#alter({ resourceType: configResourceTypes.topic, resourceName: name, configs: alterationsOf(changes) });
  }

  groupSettings(groupId: string): ReadonlyMap<string, string> {
    return this.#broker.image().overridesOf(configResourceTypes.group, groupId);
  }

  changeGroup(groupId: string, changes: ReadonlyMap<string, string | null>): Promise<void> {
    return this.#alter({ resourceType: configResourceTypes.group, resourceName: groupId, configs: alterationsOf(changes) });
  }

  async exclude(mirror: string, topics: readonly string[]): Promise<boolean> {
    const key = 'topics.exclude';
    const before = this.#broker.image().mirrors.configs.get(mirror)?.get(key) ?? '';
    const excluded = new Set(before.split(','));
    const value = topics.filter((topic) => !excluded.has(topic)).join(',');
    if (value === '') return true;
    if (before.length + 1 + value.length > maxConfigValueLength) return false;
    const configs = [{ name: key, value, configOperation: operations.append }];
    await this.#alter({ resourceType: configResourceTypes.mirror, resourceName: mirror, configs });
    return true;
  }

  finishCopies(mirror: string, copies: readonly TopicCopy[]): Promise<void> {
    return this.#alterCopies(
      mirror,
      'finish',
      copies.map((copy) => ({ ...copy, copiedEndOffsets: [] })),
    );
  }

  completeCopies(mirror: string, copies: readonly FinishedCopy[]): Promise<void> {
    return this.#alterCopies(mirror, 'complete', copies);
  }

  async #alterCopies(mirror: string, action: 'finish' | 'complete', copies: readonly FinishedCopy[]): Promise<void> {
    const topics = copies.map(({ name, promotionId, copiedEndOffsets }) => ({ name, promotionId, copiedEndOffsets }));
    const request = { mirror, action: mirrorActions[action], topics };
    const { results } = await this.#controller.call(controllerApis.alterMirrorTopics, request, timeoutMs);
    const failed = results.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw failure(`failed to ${action} the promotion of topic ${failed.name}`, failed);
  }

  progressOf(copies: readonly TopicCopy[]): Promise<ReadonlyMap<string, MirrorTopicStatus>> {
    return collectProgress(this.#broker, copies);
  }

  groupOffsets(group: GroupKey, partitions: readonly TopicPartition[]): Promise<LocalOffset[]> {
    return this.#groups.offsetsOf(group, partitions);
  }

  commitOffsets(group: GroupKey, offsets: readonly LocalOffset[]): Promise<boolean> {
    return this.#groups.commit(group, offsets);
  }

  storeJobStates(groupId: string, states: JobStates): Promise<void> {
    return this.#groups.storeJobStates(groupId, states);
  }

  acls(): LocalAcl[] {
    const { access } = this.#broker.image();
    return Array.from(access.acls.values(), (entry) => ({
      acl: aclOf(entry),
      isCopied: access.mirrorOfAcl(entry.id) === this.#mirror,
    }));
  }

  async removeAcls(acls: readonly Acl[]): Promise<void> {
    if (acls.length === 0) return;
    const { filterResults } = await this.#controller.call(
      controllerApis.deleteAcls,
      { filters: acls.map(aclFilterToWire) },
      timeoutMs,
    );
    const failed = filterResults.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw failure('this cluster rejected a deletion', failed);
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
    const { results } = await this.#controller.call(controllerApis.createAcls, { creations, mirror: this.#mirror }, timeoutMs);
    const failed = results.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw failure('this cluster rejected one', failed);
  }

  async setQuotas(quotas: readonly EntityQuotas[]): Promise<void> {
    if (quotas.length === 0) return;
    const entries = quotas.map(({ entity, values }) => ({
      entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
      ops: Object.entries(values).map(([key, value]) => ({ key, value, remove: false })),
    }));
    const request = { entries, validateOnly: false };
    const response = await this.#controller.call(controllerApis.alterClientQuotas, request, timeoutMs);
    const failed = response.entries.find(({ errorCode }) => errorCode !== 0);
    if (failed !== undefined) throw failure('this cluster rejected one', failed);
  }

  async #alter(resource: {
    readonly resourceType: number;
    readonly resourceName: string;
    readonly configs: { name: string; value: string | null; configOperation: number }[];
  }): Promise<void> {
    const request = { resources: [resource], validateOnly: false };
    const { responses } = await this.#controller.call(controllerApis.incrementalAlterConfigs, request, timeoutMs);
    const [response] = responses;
    if (response !== undefined && response.errorCode !== 0)
      throw failure(`failed to alter the configs of ${resource.resourceName}`, response);
  }
}

function alterationsOf(
  changes: ReadonlyMap<string, string | null>,
): { name: string; value: string | null; configOperation: number }[] {
  return Array.from(changes, ([name, value]) => ({
    name,
    value,
    configOperation: value === null ? operations.delete : operations.set,
  }));
}

function failure(what: string, { errorCode, errorMessage }: { errorCode: number; errorMessage: string | null }): Error {
  return new Error(`${what}: ${errorMessage ?? errorName(errorCode)}`);
}
