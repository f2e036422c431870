/**
 * Runs the mirrors on this broker. Each mirror copies the partitions that this broker leads. The live broker with the lowest id
 * also syncs topics, configs and committed offsets.
 */
import {
  configResourceTypes,
  isMirrorConnectionKey,
  mirrorConfigKeys,
  type MetadataDelta,
  type MirroredTopic,
} from '@jackdaw/metadata';
import {
  connectTo,
  Copier,
  definitionOf,
  MetadataCopier,
  type CopyProgress,
  type MirrorDefinition,
  type MirrorHost,
} from '@jackdaw/mirror';
import { systemClientPlatform, type ClientPlatform } from '@jackdaw/client';
import type { Partition, PartitionListener } from '../replica/partition.ts';
import type { Platform } from '../platform/platform.ts';
import { disallowedUrlOf } from './allowed-urls.ts';
import { MirrorPartition } from './mirror-partition.ts';
import type { MirroringBroker } from './mirroring-broker.ts';
import { LocalCluster, topicsOfMirror } from './local-cluster.ts';

export interface MirrorServiceOptions {
  readonly broker: () => MirroringBroker;
  readonly platform: Platform;
  readonly onProblem: MirrorHost['onProblem'];
}

/** A mirrored topic's statistics, covering only the partitions that this broker leads. */
interface TopicStats {
  readonly topic: string;
  /** Null until the source's log end offsets are known. */
  readonly lagRecords: number | null;
  readonly stoppedPartitions: number;
}

interface MirrorStats {
  readonly mirror: string;
  readonly copiedBytes: number;
  readonly topics: readonly TopicStats[];
}

interface Mirror {
  definition: MirrorDefinition;
  /** The reason why this broker may not connect to the source, or null if it may. */
  readonly connectionProblem: string | null;
  copier: Copier;
  /** Null if another broker syncs this mirror's metadata. */
  metadataCopier: MetadataCopier | null;
}

interface TrackedReplica {
  readonly listener: PartitionListener;
  readonly mirror: string;
  copy: MirrorPartition | null;
}

export class MirrorService {
  readonly #options: MirrorServiceOptions;
  readonly #host: MirrorHost;
  readonly #mirrors = new Map<string, Mirror>();
  /** This broker's replicas of mirrored topics, both leaders and followers. */
  readonly #replicas = new Map<Partition, TrackedReplica>();
  /** The bytes copied since startup, by mirror. Kept here so that the count survives reconnects and config changes. */
  readonly #copiedBytes = new Map<string, number>();
  #isClosed = false;

  constructor(options: MirrorServiceOptions) {
    this.#options = options;
    const { clock, scheduler, random } = options.platform;
    const connect: ClientPlatform['connect'] = (address, how) => systemClientPlatform.connect(address, how);
    this.#host = { platform: { clock, scheduler, random, connect }, onProblem: options.onProblem };
  }

  /** Returns null if the partition is not mirrored or is led by another broker. */
  progressOf(replica: Partition): CopyProgress | null {
    const known = this.#replicas.get(replica);
    if (known === undefined || known.copy === null) return null;
    const mirror = this.#mirrors.get(known.mirror);
    const progress = mirror?.copier.progressOf(known.copy) ?? null;
    const problem = mirror?.connectionProblem ?? null;
    return progress === null || problem === null ? progress : { ...progress, problem };
  }

  /** Returns statistics for each mirror, covering the topics for which this broker leads a partition. */
  stats(): MirrorStats[] {
    const topics = new Map([...this.#mirrors.keys()].map((name) => [name, new Map<string, TopicStats>()]));
    for (const [replica, { mirror }] of this.#replicas) {
      const progress = this.progressOf(replica);
      if (progress === null) continue;
      const topic = replica.topicName;
      const before = topics.get(mirror)?.get(topic) ?? { topic, lagRecords: null, stoppedPartitions: 0 };
      const lag = progress.sourceEnd < 0 ? null : Math.max(0, progress.sourceEnd - replica.bounds.logEndOffset);
      topics.get(mirror)?.set(topic, {
        topic,
        lagRecords: lag === null ? before.lagRecords : (before.lagRecords ?? 0) + lag,
        stoppedPartitions: before.stoppedPartitions + (progress.problem === null ? 0 : 1),
      });
    }
    return Array.from(topics, ([mirror, ofMirror]) => ({
      mirror,
      copiedBytes: this.#copiedBytes.get(mirror) ?? 0,
      topics: [...ofMirror.values()],
    }));
  }

  /** Called once partitions and configurations have been updated. */
  onMetadata(delta: MetadataDelta): void {
    if (this.#isClosed) return;
    const { mirror, topic } = configResourceTypes;
    const changed = [...delta.changedConfigs.values()];
    for (const { resourceName } of changed.filter(({ resourceType }) => resourceType === mirror)) this.#update(resourceName);
    if (this.#mirrors.size === 0) return;
    const configured = new Set(changed.filter(({ resourceType }) => resourceType === topic).map((one) => one.resourceName));
    const topics = new Set(configured);
    for (const { topicName } of delta.partitions()) topics.add(topicName);
    this.#refreshTopics(topics, configured);
    if (delta.changedBrokers.size > 0) for (const one of this.#mirrors.values()) this.#chooseMetadataCopier(one);
    if (delta.deletedTopics.size === 0 && delta.changedPartitions.size === 0) return;
    const { image } = this.#options.broker();
    for (const [replica] of this.#replicas)
      if (replica.isRemoved || image().topicByName(replica.topicName) === null) this.#untrack(replica);
  }

  close(): void {
    this.#isClosed = true;
    for (const name of [...this.#mirrors.keys()]) this.#end(name);
    for (const replica of [...this.#replicas.keys()]) this.#untrack(replica);
  }

  #update(name: string): void {
    const { image, config } = this.#options.broker();
    const overrides = image().overridesOf(configResourceTypes.mirror, name);
    if (overrides.size === 0) {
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
    this.#refreshTopics(topicsOfMirror(image(), name));
  }

  #newCopier(name: string): Copier {
    return new Copier({
      mirror: name,
      host: this.#host,
      connect: () => this.#connect(name),
      bytesPerSecond: () => this.#mirrors.get(name)?.definition.bytesPerSecond ?? null,
      isPaused: () => this.#mirrors.get(name)?.definition.isPaused ?? true,
      onCopied: (bytes) => this.#copiedBytes.set(name, (this.#copiedBytes.get(name) ?? 0) + bytes),
    });
  }

  #connect(name: string): ReturnType<typeof connectTo> {
    const mirror = this.#mirrors.get(name);
    if (mirror === undefined) return Promise.reject(new Error(`mirror ${name} no longer exists`));
    if (mirror.connectionProblem !== null) return Promise.reject(new Error(mirror.connectionProblem));
    return connectTo(mirror.definition, this.#host.platform);
  }

  /**
   * Syncs the mirror's metadata here if this is the lowest live broker id. Two brokers may briefly both do so, which is
   * harmless.
   */
  #chooseMetadataCopier(mirror: Mirror): void {
    const broker = this.#options.broker();
    const alive = [...broker.image().brokers.values()].filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId);
    const isOurs = Math.min(...alive) === broker.nodeId;
    if (isOurs === (mirror.metadataCopier !== null)) return;
    const { name } = mirror.definition;
    if (isOurs) {
      mirror.metadataCopier = new MetadataCopier({
        definition: () => mirror.definition,
        host: this.#host,
        connect: () => this.#connect(name),
        target: new LocalCluster(broker),
      });
    } else {
      mirror.metadataCopier?.close();
      mirror.metadataCopier = null;
    }
  }

  /**
   * Updates the given topics. If a `configured` topic is now finishing, it wakes the metadata copier, because a user is
   * waiting.
   */
  #refreshTopics(topics: Iterable<string>, configured: ReadonlySet<string> = new Set()): void {
    const copied = new Set<string>();
    const ending = new Set<string>();
    for (const topic of topics) {
      const settings = this.#refreshTopic(topic);
      if (settings === null) continue;
      copied.add(settings.mirror);
      if (settings.state !== 'mirroring' && configured.has(topic)) ending.add(settings.mirror);
    }
    for (const name of copied) this.#mirrors.get(name)?.copier.onChange();
    for (const name of ending) this.#mirrors.get(name)?.metadataCopier?.onChange();
  }

  /** Updates the tracked replicas after a topic started or stopped being mirrored, or gained partitions on this broker. */
  #refreshTopic(topicName: string): MirroredTopic | null {
    const { replicas, topicConfigs } = this.#options.broker();
    const settings = topicConfigs.of(topicName).mirrored;
    for (const replica of replicas.ofTopic(topicName)) {
      const known = this.#replicas.get(replica);
      if (known !== undefined && known.mirror !== settings?.mirror) this.#untrack(replica);
      if (settings === null) continue;
      if (!this.#replicas.has(replica)) this.#track(replica, settings.mirror);
      // The mirror may have been created after the topic.
      else if (known?.copy === null) this.#onRole(replica);
    }
    return settings;
  }

  #track(replica: Partition, mirror: string): void {
    const listener = { onRoleChanged: () => this.#onRole(replica) };
    this.#replicas.set(replica, { listener, mirror, copy: null });
    replica.listen(listener);
    this.#onRole(replica);
  }

  #onRole(replica: Partition): void {
    const known = this.#replicas.get(replica);
    if (known === undefined) return;
    const copier = this.#mirrors.get(known.mirror)?.copier;
    if (known.copy !== null) copier?.remove(known.copy);
    known.copy = null;
    const { leader } = replica;
    if (leader === null || copier === undefined) return;
    const { topicConfigs, clock } = this.#options.broker();
    known.copy = new MirrorPartition({
      replica,
      leader,
      settings: () => topicConfigs.of(replica.topicName).mirrored,
      isCompacted: () => topicConfigs.of(replica.topicName).isCompacting,
      wallMs: () => clock.wallMs(),
    });
    copier.add(known.copy);
  }

  #untrack(replica: Partition): void {
    const known = this.#replicas.get(replica);
    if (known === undefined) return;
    this.#replicas.delete(replica);
    replica.unlisten(known.listener);
    if (known.copy !== null) this.#mirrors.get(known.mirror)?.copier.remove(known.copy);
  }

  #end(name: string): void {
    const mirror = this.#mirrors.get(name);
    if (mirror === undefined) return;
    this.#mirrors.delete(name);
    mirror.copier.close();
    mirror.metadataCopier?.close();
    for (const [replica, known] of this.#replicas) if (known.mirror === name) this.#untrack(replica);
  }
}

/** Whether the connection configs are unchanged. If they differ, the mirror reconnects. */
function isSameSource(before: MirrorDefinition, after: MirrorDefinition): boolean {
  const textOf = ({ properties }: MirrorDefinition): string =>
    JSON.stringify([...properties].filter(([name]) => isMirrorConnectionKey(name)).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  return textOf(before) === textOf(after);
}
