/**
 * Runs the mirrors on this broker. Each mirror copies the partitions that this broker leads. The live broker with the lowest id
 * also syncs topics, configs and committed offsets.
 */
import { minOf, Slices } from '@jackdaw/base';
import {
  isMirrorConnectionKey,
  mirrorConfigKeys,
  type MetadataDelta,
  type MirrorTopic,
  type TopicConfig,
} from '@jackdaw/metadata';
import {
  connectTo,
  Copier,
  definitionOf,
  MetadataCopier,
  SourceSessions,
  type CopyProgress,
  type MirrorDefinition,
  type MirrorHost,
  type MirrorSource,
  type TargetCluster,
} from '@jackdaw/mirror';
import { ErrorCode, mirrorTopicStates, type DescribeMirrorsRequest, type DescribeMirrorsResponse } from '@jackdaw/protocol';
import type { AppendCheck } from '../../core/append/append-check.ts';
import { memoryLimitOf } from '../../runtime/platform/platform.ts';
import type { BrokerFeature, DeletionLimit, RequestedDeletion } from '../host/broker-feature.ts';
import { LeaderTasks, type Leadership, type LeaderTask } from '../host/leader-tasks.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import type { Partition } from '../../core/replica/partition.ts';
import { readOnlyText } from '../../core/replica/topic-configs.ts';
import { disallowedUrlOf } from './allowed-urls.ts';
import { mirrorFamilies, type MirrorStats } from './mirror-metrics.ts';
import { MirrorPartition } from './mirror-partition.ts';
import type { MirroringBroker } from './mirroring-broker.ts';
import { LocalCluster } from './local-cluster.ts';

type DescribedMirror = DescribeMirrorsResponse['mirrors'][number];

interface Mirror {
  definition: MirrorDefinition;
  /** The reason why this broker may not connect to the source, or null if it may. */
  readonly connectionProblem: string | null;
  copier: Copier;
  /** Null if another broker syncs this mirror's metadata. */
  metadataCopier: MetadataCopier | null;
}

/** Copies one partition while this broker leads it. */
interface CopyTask extends LeaderTask {
  readonly mirror: Mirror;
  readonly partition: MirrorPartition;
}

export class MirrorService implements BrokerFeature {
  readonly leaderTasks: LeaderTasks<Mirror, CopyTask>;
  readonly sourceSessions: SourceSessions;
  readonly #broker: MirroringBroker;
  readonly #host: MirrorHost;
  readonly #mirrors = new Map<string, Mirror>();
  /** The bytes copied since startup, by mirror. Kept here so that the count survives reconnects and config changes. */
  readonly #copiedBytes = new Map<string, number>();

  constructor(broker: MirroringBroker) {
    this.#broker = broker;
    this.#host = { platform: broker.platform, onProblem: broker.onProblem };
    this.sourceSessions = new SourceSessions(broker.platform);
    this.leaderTasks = new LeaderTasks({
      keyOf: (topicName) => this.#mirrorOf(topicName),
      start: (leadership, mirror) => this.#startCopy(leadership, mirror),
    });
  }

  appendCheck(_topicName: string, { mirrored }: TopicConfig): AppendCheck | null {
    return mirrored === null ? null : { kind: 'readOnly', messageFor: (topicName) => readOnlyText(topicName, mirrored) };
  }

  limitDeletion({ replica }: RequestedDeletion): DeletionLimit | null {
    const { mirrored } = this.#broker.topicConfigs.of(replica.topicName);
    return mirrored === null ? null : { kind: 'rejected', errorCode: ErrorCode.POLICY_VIOLATION };
  }

  checkNewPartitions(topicName: string): string | null {
    const { mirrored } = this.#broker.topicConfigs.of(topicName);
    if (mirrored === null) return null;
    return (
      `cannot add partitions to topic ${topicName} while mirror ${mirrored.mirror} copies it; ` +
      'add them in the source cluster, or run jackdaw mirror promote first'
    );
  }

  /** Returns null if the partition is not mirrored or is led by another broker. */
  progressOf(replica: Partition): CopyProgress | null {
    const task = this.leaderTasks.get(replica);
    if (task === null) return null;
    const progress = task.mirror.copier.progressOf(task.partition);
    const problem = task.mirror.connectionProblem ?? task.partition.compactionProblem;
    return progress === null || problem === null ? progress : { ...progress, problem };
  }

  /** Returns null if the mirror does not exist. */
  sourceOf(name: string): MirrorSource | null {
    const mirror = this.#mirrors.get(name);
    return mirror === undefined ? null : { definition: mirror.definition, connect: () => this.#connect(name) };
  }

  targetOf(name: string): TargetCluster {
    return new LocalCluster(this.#broker, name);
  }

  /** Describes the mirrors, with the progress of the partitions that this broker leads. */
  async describe({ mirror: only, topics: names }: DescribeMirrorsRequest): Promise<DescribeMirrorsResponse> {
    const { image, platform } = this.#broker;
    const { appliedIndex: metadataOffset, mirrors: stored } = image();
    const described = new Map<string, DescribedMirror>();
    for (const [name, mirror] of this.#mirrors) if (name === (only ?? name)) described.set(name, describedMirror(mirror));
    const requested = names === null ? null : new Set(names);
    const slices = new Slices('DescribeMirrors', platform);
    for (const topic of [...stored.topics.values()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (requested?.has(topic.name) !== false) described.get(topic.mirror)?.topics.push(this.#describeTopic(topic));
    }
    return { throttleTimeMs: 0, errorCode: ErrorCode.NONE, metadataOffset, mirrors: [...described.values()] };
  }

  #describeTopic({ name, sourceTopic, state, copiedEndOffsets }: MirrorTopic): DescribedMirror['topics'][number] {
    const { image, replicas } = this.#broker;
    return {
      name,
      sourceTopic,
      state: mirrorTopicStates.indexOf(state),
      partitionCount: image().topicByName(name)?.partitions.size ?? 0,
      copiedEndOffsets: [...copiedEndOffsets],
      partitions: [...replicas.ofTopic(name)].flatMap((replica) => this.progressOf(replica) ?? []),
    };
  }

  metrics(): FeatureMetrics {
    const stats = new Map<string, MirrorStats>();
    for (const [mirror, { metadataCopier }] of this.#mirrors) {
      const copiedBytes = this.#copiedBytes.get(mirror) ?? 0;
      stats.set(mirror, { mirror, copiedBytes, sync: metadataCopier?.status ?? null, topics: new Map() });
    }
    for (const [replica, task] of this.leaderTasks.entries()) {
      const progress = this.progressOf(replica);
      const topics = stats.get(task.mirror.definition.name)?.topics;
      if (progress === null || topics === undefined) continue;
      const partitions = topics.get(replica.topicName) ?? [];
      topics.set(replica.topicName, partitions);
      partitions.push(progress);
    }
    return { streamed: mirrorFamilies([...stats.values()]) };
  }

  onMetadata(delta: MetadataDelta): void {
    for (const name of delta.mirrors.mirrors) this.#update(name);
    if (this.#mirrors.size === 0) return;
    const topics = delta.reconfiguredTopics();
    for (const { topicName } of delta.partitions()) topics.add(topicName);
    this.#wakeCopiers(topics, delta.mirrors.topics);
    if (delta.changedBrokers.size > 0) for (const one of this.#mirrors.values()) this.#chooseMetadataCopier(one);
  }

  close(): void {
    this.sourceSessions.close();
    for (const name of [...this.#mirrors.keys()]) this.#end(name);
  }

  #update(name: string): void {
    const { image, config, replicas } = this.#broker;
    const overrides = image().mirrors.configs.get(name);
    if (overrides === undefined) {
      this.#end(name);
      this.#copiedBytes.delete(name);
      return;
    }
    const textOf = (key: string): string => overrides.get(key) ?? mirrorConfigKeys.get(key)?.defaultValue ?? '';
    const definition = definitionOf(name, { overrides, textOf });
    const before = this.#mirrors.get(name);
    if (before !== undefined && isSameSource(before.definition, definition)) {
      before.definition = definition;
      before.metadataCopier?.onChange();
      before.copier.onChange();
      return;
    }
    this.#end(name);
    if (!config.roles.broker) return;
    const connectionProblem = disallowedUrlOf(overrides, config.view);
    const mirror: Mirror = { definition, connectionProblem, copier: this.#newCopier(name), metadataCopier: null };
    this.#mirrors.set(name, mirror);
    this.#chooseMetadataCopier(mirror);
    // Refresh the copy tasks of the mirror's existing topics. They may predate the mirror, or the mirror may have been replaced
    // to reconnect.
    for (const topic of image().mirrors.topicsOf(name)) {
      for (const replica of replicas.ofTopic(topic.name)) this.leaderTasks.refresh(replica);
    }
    mirror.copier.onChange();
  }

  #newCopier(name: string): Copier {
    return new Copier({
      mirror: name,
      host: this.#host,
      connect: () => this.#connect(name),
      bytesPerSecond: () => this.#mirrors.get(name)?.definition.bytesPerSecond ?? null,
      memoryBytes: memoryLimitOf(this.#broker.platform),
      isPaused: () => this.#mirrors.get(name)?.definition.isPaused ?? true,
      onCopied: (bytes) => this.#copiedBytes.set(name, (this.#copiedBytes.get(name) ?? 0) + bytes),
    });
  }

  #connect(name: string): ReturnType<typeof connectTo> {
    const mirror = this.#mirrors.get(name);
    if (mirror === undefined) return Promise.reject(new Error(`mirror ${name} no longer exists`));
    if (mirror.connectionProblem !== null) return Promise.reject(new Error(mirror.connectionProblem));
    return connectTo(mirror.definition, this.#host.platform, this.#broker.config.proxy);
  }

  /**
   * Syncs the mirror's metadata here if this is the lowest live broker id. Two brokers may briefly both do so, which is
   * harmless.
   */
  #chooseMetadataCopier(mirror: Mirror): void {
    const broker = this.#broker;
    const alive = [...broker.image().brokers.values()].filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId);
    const isOurs = minOf(alive) === broker.nodeId;
    if (isOurs === (mirror.metadataCopier !== null)) return;
    const { name } = mirror.definition;
    if (isOurs) {
      mirror.metadataCopier = new MetadataCopier({
        definition: () => mirror.definition,
        host: this.#host,
        connect: () => this.#connect(name),
        target: this.targetOf(name),
      });
    } else {
      mirror.metadataCopier?.close();
      mirror.metadataCopier = null;
    }
  }

  /**
   * Wakes the copiers of the changed topics. If a topic's promotion has advanced, it also wakes the metadata copier, because a
   * user is waiting.
   */
  #wakeCopiers(topics: Iterable<string>, changedStates: ReadonlySet<string>): void {
    const copied = new Set<string>();
    const ending = new Set<string>();
    for (const topic of topics) {
      const settings = this.#broker.topicConfigs.of(topic).mirrored;
      if (settings === null) continue;
      copied.add(settings.mirror);
      if (settings.state !== 'mirroring' && changedStates.has(topic)) ending.add(settings.mirror);
    }
    for (const name of copied) this.#mirrors.get(name)?.copier.onChange();
    for (const name of ending) this.#mirrors.get(name)?.metadataCopier?.onChange();
  }

  #mirrorOf(topicName: string): Mirror | null {
    const settings = this.#broker.topicConfigs.of(topicName).mirrored;
    return settings === null ? null : (this.#mirrors.get(settings.mirror) ?? null);
  }

  #startCopy({ replica, leader }: Leadership, mirror: Mirror): CopyTask {
    const { topicConfigs, platform, onCopied } = this.#broker;
    const partition = new MirrorPartition({
      replica,
      leader,
      config: () => topicConfigs.of(replica.topicName),
      wallMs: () => platform.clock.wallMs(),
      onAppended: (bytes) => onCopied(mirror.definition.name, replica.topicId, bytes),
    });
    mirror.copier.add(partition);
    return { mirror, partition, abort: () => mirror.copier.remove(partition) };
  }

  #end(name: string): void {
    const mirror = this.#mirrors.get(name);
    if (mirror === undefined) return;
    this.#mirrors.delete(name);
    mirror.copier.close();
    mirror.metadataCopier?.close();
    this.leaderTasks.refreshRunning();
  }
}

function describedMirror({ definition: { name, isPaused, promotionIdleMs }, metadataCopier }: Mirror): DescribedMirror {
  const sync = metadataCopier?.status;
  return {
    name,
    isPaused,
    promotionIdleMs,
    isCoordinator: sync !== undefined,
    lastSyncAgeMs: Math.round(sync?.lastSyncAgeMs ?? -1),
    problems: [...(sync?.problems ?? [])],
    topics: [],
  };
}

/** Whether the connection configs are unchanged. If they differ, the mirror reconnects. */
function isSameSource(before: MirrorDefinition, after: MirrorDefinition): boolean {
  const textOf = ({ properties }: MirrorDefinition): string =>
    JSON.stringify([...properties].filter(([name]) => isMirrorConnectionKey(name)).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  return textOf(before) === textOf(after);
}
