/**
 * The cluster's metadata at one applied Raft index: topics, partitions, brokers, configs and features.
 *
 * On every node it changes only through `replay`, and `applyEntry` applies each Raft entry exactly once (B17). An invalid
 * record is a controller bug, and crashes the node rather than letting replicas diverge. Map values are immutable and shared
 * between clones.
 */

import { assert, expectDefined, type NodeId, type RaftIndex, type Term } from '@jackdaw/base';
import { AccessImage } from './access/access-image.ts';
import type { MetadataDelta } from './delta.ts';
import {
  configKey,
  type BrokerRegistration,
  type ConfigResource,
  type SidelineReason,
  type StoreState,
  type TopicImage,
} from './image-parts.ts';
import { recordsOf } from './image-records.ts';
import { hasMirrorRecords, mirrorTopicFromConfigs, mirrorTopicKeys } from './mirrors/mirror-configs.ts';
import { MirrorImage, mirrorTopicFromRecord } from './mirrors/mirror-image.ts';
import {
  expectValid,
  mergePartitionChange,
  registrationFromRecord,
  type PartitionRegistration,
} from './partition-registration.ts';
import {
  clusterIdConfig,
  configResourceTypes,
  firstUsersEndConfig,
  nextNodeIdConfig,
  tierFolderConfig,
  partitionChange,
  type BrokerRegistrationChangeRecord,
  type ClearElrRecord,
  type ConfigRecord,
  type FeatureLevelRecord,
  type MetadataRecord,
  type PartitionChangeRecord,
  type PartitionRecord,
  type ProducerIdsRecord,
  type RecordOf,
  type RegisterBrokerRecord,
  type RemoveTopicRecord,
  type TopicRecord,
  type UnregisterBrokerRecord,
} from './records.ts';
import { TierImage } from './tier-image.ts';
import { hasCollisionChars, unifyCollisionChars } from './topic-name.ts';

const noOverrides: ReadonlyMap<string, string> = new Map();

export class MetadataImage {
  clusterId: string | null = null;
  /** Index of the last Raft entry applied; 0 before the first. */
  appliedIndex: RaftIndex = 0;
  appliedTerm: Term = 0;
  /** First producer id of the block that will be handed out next. */
  nextProducerId = 0;
  /** The lowest id that may be allocated to a new node, or 0 if none has been allocated. */
  nextNodeId = 0;
  /** Determines which brokers may still import bootstrap users (see `access/first-users.ts`). */
  firstUsersEnd: RaftIndex | null = null;
  /** The folder of the tier in the object store. Null if that is the cluster id. */
  tierFolder: string | null = null;
  /** Names the cluster's backup in the object store. Null until backup has been enabled. */
  backupId: string | null = null;
  /**
   * The sequence number of the latest restore point that the cluster has begun. A higher number in the object store shows that
   * the cluster's disks were rolled back.
   */
  backupSequence = 0;
  storeState: StoreState = { foreignObject: null, acceptsAnyPoint: false, heartbeatId: '', heartbeat: 0 };
  readonly #topicsById = new Map<string, TopicImage & { readonly partitions: Map<number, PartitionRegistration> }>();
  readonly #topicIdsByName = new Map<string, string>();
  /** Maps the normalized form of each topic name that contains `.` or `_` to the actual name. */
  readonly #collidingNames = new Map<string, string>();
  readonly #brokers = new Map<NodeId, BrokerRegistration>();
  readonly #configs = new Map<string, ConfigResource & { readonly overrides: Map<string, string> }>();
  readonly #features = new Map<string, number>();
  /** Users, access control lists, tokens and quotas. */
  #access = new AccessImage();
  #mirrors = new MirrorImage();
  #tiers = new TierImage();

  get topicsById(): ReadonlyMap<string, TopicImage> {
    return this.#topicsById;
  }

  get topicIdsByName(): ReadonlyMap<string, string> {
    return this.#topicIdsByName;
  }

  get brokers(): ReadonlyMap<NodeId, BrokerRegistration> {
    return this.#brokers;
  }

  /** Keyed by {@link configKey}. Resources without overrides are omitted. */
  get configs(): ReadonlyMap<string, ConfigResource & { readonly overrides: ReadonlyMap<string, string> }> {
    return this.#configs;
  }

  /** Finalized levels above 0. */
  get features(): ReadonlyMap<string, number> {
    return this.#features;
  }

  get access(): AccessImage {
    return this.#access;
  }

  get mirrors(): MirrorImage {
    return this.#mirrors;
  }

  get tiers(): TierImage {
    return this.#tiers;
  }

  topicByName(name: string): TopicImage | null {
    const id = this.#topicIdsByName.get(name);
    return id === undefined ? null : (this.#topicsById.get(id) ?? null);
  }

  partition(topicId: string, partitionId: number): PartitionRegistration | null {
    return this.#topicsById.get(topicId)?.partitions.get(partitionId) ?? null;
  }

  /** Returns an existing topic whose name equals `name` if `.` and `_` are treated as the same. */
  collidingTopic(name: string): string | null {
    if (!hasCollisionChars(name)) return null;
    return this.#collidingNames.get(unifyCollisionChars(name)) ?? null;
  }

  /** The overrides stored for one resource, without any default. */
  overridesOf(resourceType: number, resourceName: string): ReadonlyMap<string, string> {
    return this.#configs.get(configKey(resourceType, resourceName))?.overrides ?? noOverrides;
  }

  /** Whether the broker is registered, unfenced and not shutting down, so that it may lead or join an ISR. */
  isActiveBroker(brokerId: NodeId): boolean {
    const broker = this.#brokers.get(brokerId);
    return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
  }

  isSidelined(brokerId: NodeId): boolean {
    return (this.#brokers.get(brokerId)?.sideline ?? null) !== null;
  }

  /** Whether the broker is active and not sidelined. */
  isAdmittedBroker(brokerId: NodeId): boolean {
    return this.isActiveBroker(brokerId) && !this.isSidelined(brokerId);
  }

  hasOtherAdmittedBroker(brokerId: NodeId): boolean {
    return [...this.#brokers.keys()].some((id) => id !== brokerId && this.isAdmittedBroker(id));
  }

  /** Whether eligible leader replicas (KIP-966) are enabled. */
  isElrEnabled(): boolean {
    return (this.#features.get('eligible.leader.replicas.version') ?? 0) >= 1;
  }

  /** Applies one committed Raft entry; `index` must be above every index applied before. */
  applyEntry(entry: { index: RaftIndex; term: Term; records: readonly MetadataRecord[] }, delta?: MetadataDelta): void {
    assert(entry.index > this.appliedIndex, `entry ${entry.index} is applied twice: already at ${this.appliedIndex}`);
    assert(entry.term >= this.appliedTerm, `entry ${entry.index} of term ${entry.term} follows term ${this.appliedTerm}`);
    for (const record of entry.records) this.replay(record, delta);
    this.appliedIndex = entry.index;
    this.appliedTerm = entry.term;
  }

  replay(record: MetadataRecord, delta?: MetadataDelta): void {
    switch (record.type) {
      case 'registerBroker':
        return this.#replayRegisterBroker(record, delta);
      case 'unregisterBroker':
        return this.#replayUnregisterBroker(record, delta);
      case 'topic':
        return this.#replayTopic(record, delta);
      case 'topicGrowth':
        return this.#replayTopicGrowth(record);
      case 'partition':
        return this.#replayPartition(record, delta);
      case 'config':
        return this.#replayConfig(record, delta);
      case 'partitionChange':
        return this.#replayPartitionChange(record, delta);
      case 'fenceBroker':
        return this.#replayFencing(record.id, record.epoch, { fenced: true }, delta);
      case 'unfenceBroker':
        return this.#replayFencing(record.id, record.epoch, { fenced: false }, delta);
      case 'removeTopic':
        return this.#replayRemoveTopic(record, delta);
      case 'featureLevel':
        return this.#replayFeatureLevel(record, delta);
      case 'producerIds':
        return this.#replayProducerIds(record, delta);
      case 'brokerRegistrationChange':
        return this.#replayBrokerRegistrationChange(record, delta);
      case 'sideline':
        return this.#replaySideline(record, delta);
      case 'noOp':
        return;
      case 'clearElr':
        return this.#replayClearElr(record, delta);
      case 'mirror':
        return this.#mirrors.setConfigs(
          record.name,
          new Map(record.configs.map(({ name, value }) => [name, value])),
          delta?.mirrors,
        );
      case 'removeMirror':
        this.#access.onMirrorDeleted(record.name);
        return this.#mirrors.setConfigs(record.name, noOverrides, delta?.mirrors);
      case 'mirrorTopic':
        return this.#replayMirrorTopic(record, delta);
      case 'tier':
      case 'tierStore':
        if (delta !== undefined) delta.tiersChanged = true;
        return this.#tiers.replay(record);
      case 'tierManifest':
        return this.#tiers.replay(record);
      case 'storeState':
        if (delta !== undefined) delta.tiersChanged = true;
        this.storeState = {
          foreignObject: record.foreignObject,
          acceptsAnyPoint: record.acceptsAnyPoint,
          heartbeatId: record.heartbeatId,
          heartbeat: record.heartbeat,
        };
        return;
      case 'backup':
        this.backupId = record.backupId;
        this.backupSequence = record.pointSequence;
        return;
      default:
        return this.#access.replay(record, delta?.access);
    }
  }

  /** Returns an independent copy, which the active controller uses as its speculative image (E11). */
  clone(): MetadataImage {
    const copy = new MetadataImage();
    copy.clusterId = this.clusterId;
    copy.appliedIndex = this.appliedIndex;
    copy.appliedTerm = this.appliedTerm;
    copy.nextProducerId = this.nextProducerId;
    copy.nextNodeId = this.nextNodeId;
    copy.firstUsersEnd = this.firstUsersEnd;
    copy.tierFolder = this.tierFolder;
    copy.backupId = this.backupId;
    copy.backupSequence = this.backupSequence;
    copy.storeState = this.storeState;
    for (const [id, topic] of this.#topicsById) copy.#topicsById.set(id, { ...topic, partitions: new Map(topic.partitions) });
    for (const [name, id] of this.#topicIdsByName) copy.#topicIdsByName.set(name, id);
    for (const [unified, name] of this.#collidingNames) copy.#collidingNames.set(unified, name);
    for (const [id, broker] of this.#brokers) copy.#brokers.set(id, broker);
    for (const [key, config] of this.#configs) copy.#configs.set(key, { ...config, overrides: new Map(config.overrides) });
    for (const [name, level] of this.#features) copy.#features.set(name, level);
    copy.#access = this.#access.clone();
    copy.#mirrors = this.#mirrors.clone();
    copy.#tiers = this.#tiers.clone();
    return copy;
  }

  /** Records that rebuild this image from an empty one; the body of a snapshot. */
  toRecords(): MetadataRecord[] {
    return [...recordsOf(this)];
  }

  /** Builds an image from the records of a snapshot taken at entry `at`. */
  static fromRecords(records: Iterable<MetadataRecord>, at: { index: RaftIndex; term: Term }): MetadataImage {
    const image = new MetadataImage();
    for (const record of records) image.replay(record);
    image.appliedIndex = at.index;
    image.appliedTerm = at.term;
    return image;
  }

  #replayTopic(record: TopicRecord, delta: MetadataDelta | undefined): void {
    assert(!this.#topicIdsByName.has(record.name), `topic ${record.name} is created twice`);
    assert(!this.#topicsById.has(record.topicId), `topic id ${record.topicId} is used twice`);
    this.#topicsById.set(record.topicId, { id: record.topicId, name: record.name, partitions: new Map() });
    this.#topicIdsByName.set(record.name, record.topicId);
    if (hasCollisionChars(record.name)) this.#collidingNames.set(unifyCollisionChars(record.name), record.name);
    delta?.recordTopicCreated(record.topicId, record.name);
  }

  #replayTopicGrowth({ topicId, growsWithCluster }: RecordOf<'topicGrowth'>): void {
    const { id, name, partitions } = expectDefined(this.#topicsById.get(topicId), `growth of the unknown topic ${topicId}`);
    this.#topicsById.set(id, { id, name, partitions, ...(growsWithCluster && { growsWithCluster }) });
  }

  #replayPartition(record: PartitionRecord, delta: MetadataDelta | undefined): void {
    const registration = registrationFromRecord(record);
    expectValid(registration);
    this.#setPartition(record.topicId, record.partitionId, registration, delta);
  }

  #replayPartitionChange(record: PartitionChangeRecord, delta: MetadataDelta | undefined): void {
    const before = this.partition(record.topicId, record.partitionId);
    assert(before !== null, `change of the unknown partition ${record.topicId}:${record.partitionId}`);
    this.#setPartition(record.topicId, record.partitionId, mergePartitionChange(before, record), delta);
  }

  #setPartition(topicId: string, partitionId: number, after: PartitionRegistration, delta: MetadataDelta | undefined): void {
    const topic = expectDefined(this.#topicsById.get(topicId), `partition ${partitionId} of the unknown topic ${topicId}`);
    const before = topic.partitions.get(partitionId) ?? null;
    topic.partitions.set(partitionId, after);
    delta?.recordPartitionChange({ topicId, topicName: topic.name, partitionId, before, after });
  }

  #replayRemoveTopic(record: RemoveTopicRecord, delta: MetadataDelta | undefined): void {
    const topic = expectDefined(this.#topicsById.get(record.topicId), `removal of the unknown topic ${record.topicId}`);
    this.#topicsById.delete(topic.id);
    this.#topicIdsByName.delete(topic.name);
    if (hasCollisionChars(topic.name)) this.#collidingNames.delete(unifyCollisionChars(topic.name));
    this.#configs.delete(configKey(configResourceTypes.topic, topic.name));
    this.#mirrors.removeTopic(topic.name, delta?.mirrors);
    if (delta !== undefined && this.#tiers.active.has(topic.id)) delta.tiersChanged = true;
    this.#tiers.removeTopic(topic.id);
    delta?.recordTopicDeleted(topic);
  }

  #replayClearElr(record: ClearElrRecord, delta: MetadataDelta | undefined): void {
    if (record.topicName === '') {
      for (const topic of this.#topicsById.values()) this.#clearElrOf(topic, delta);
      return;
    }
    this.#clearElrOf(
      expectDefined(this.topicByName(record.topicName), `no topic ${record.topicName} to clear the ELR of`),
      delta,
    );
  }

  /**
   * Clears a topic's ELRs. Unlike Kafka, we keep the ELR if the ISR is empty: nothing can be written then, so its members still
   * have every committed record, and without them only an unclean election would be possible.
   */
  #clearElrOf(topic: TopicImage, delta: MetadataDelta | undefined): void {
    for (const [partitionId, registration] of topic.partitions) {
      const { isr, elr, lastKnownElr } = registration;
      if (isr.length === 0 || (elr.length === 0 && lastKnownElr.length === 0)) continue;
      this.#replayPartitionChange(
        partitionChange(topic.id, partitionId, { eligibleLeaderReplicas: [], lastKnownElr: [] }),
        delta,
      );
    }
  }

  #replayRegisterBroker(record: RegisterBrokerRecord, delta: MetadataDelta | undefined): void {
    const { type: _type, isMigratingZkBroker: _zk, ...registration } = record;
    const sideline = this.#brokers.get(record.brokerId)?.sideline ?? null;
    this.#setBroker(record.brokerId, { ...registration, sideline }, delta);
  }

  #replaySideline(record: RecordOf<'sideline'>, delta: MetadataDelta | undefined): void {
    const { brokerId, reason, detail, sinceMs, probationMs } = record;
    const before = expectDefined(this.#brokers.get(brokerId), `broker ${brokerId} is not registered`);
    const sideline = reason === null ? null : { reason: reason as SidelineReason, detail, sinceMs, probationMs };
    this.#setBroker(brokerId, { ...before, sideline }, delta);
  }

  #replayUnregisterBroker(record: UnregisterBrokerRecord, delta: MetadataDelta | undefined): void {
    this.#expectBroker(record.brokerId, record.brokerEpoch);
    this.#setBroker(record.brokerId, null, delta);
  }

  #replayFencing(brokerId: NodeId, epoch: number, changes: { fenced: boolean }, delta: MetadataDelta | undefined): void {
    this.#setBroker(brokerId, { ...this.#expectBroker(brokerId, epoch), ...changes }, delta);
  }

  #replayBrokerRegistrationChange(record: BrokerRegistrationChangeRecord, delta: MetadataDelta | undefined): void {
    const before = this.#expectBroker(record.brokerId, record.brokerEpoch);
    const after: BrokerRegistration = {
      ...before,
      fenced: record.fenced === 0 ? before.fenced : record.fenced > 0,
      inControlledShutdown: before.inControlledShutdown || record.inControlledShutdown > 0,
      logDirs: record.logDirs.length === 0 ? before.logDirs : record.logDirs,
      cordonedLogDirs: record.cordonedLogDirs ?? before.cordonedLogDirs,
      ...(record.machine !== null && { machine: record.machine, instance: record.instance }),
    };
    this.#setBroker(record.brokerId, after, delta);
  }

  #expectBroker(brokerId: NodeId, epoch: number): BrokerRegistration {
    const broker = expectDefined(this.#brokers.get(brokerId), `broker ${brokerId} is not registered`);
    assert(broker.brokerEpoch === epoch, `broker ${brokerId} has epoch ${broker.brokerEpoch}, the record ${epoch}`);
    return broker;
  }

  #setBroker(brokerId: NodeId, after: BrokerRegistration | null, delta: MetadataDelta | undefined): void {
    const before = this.#brokers.get(brokerId) ?? null;
    if (after === null) this.#brokers.delete(brokerId);
    else this.#brokers.set(brokerId, after);
    delta?.recordBrokerChange({ brokerId, before, after });
  }

  #replayConfig(record: ConfigRecord, delta: MetadataDelta | undefined): void {
    const { resourceType, resourceName, name, value } = record;
    const isClusterWide = resourceType === configResourceTypes.broker && resourceName === '';
    if (isClusterWide && name === nextNodeIdConfig) {
      this.nextNodeId = Number(value);
      return;
    }
    if (isClusterWide && name === firstUsersEndConfig) {
      this.firstUsersEnd = Number(value);
      return;
    }
    if (isClusterWide && name === tierFolderConfig) {
      this.tierFolder = value;
      return;
    }
    if (isClusterWide && name === clusterIdConfig) {
      assert(this.clusterId === null || this.clusterId === value, `the cluster id ${this.clusterId} may not become ${value}`);
      this.clusterId = value;
      if (delta !== undefined) delta.clusterIdChanged = true;
      return;
    }
    const key = configKey(resourceType, resourceName);
    const config = this.#configs.get(key) ?? { resourceType, resourceName, overrides: new Map<string, string>() };
    if (value === null) config.overrides.delete(name);
    else config.overrides.set(name, value);
    if (config.overrides.size === 0) this.#configs.delete(key);
    else this.#configs.set(key, config);
    delta?.recordConfigChange(key, { resourceType, resourceName }, name);
    this.#replayMirrorConfig(record, config.overrides, delta);
  }

  /** Keeps the mirror image up to date while mirrors are stored as configs. */
  #replayMirrorConfig(record: ConfigRecord, overrides: ReadonlyMap<string, string>, delta: MetadataDelta | undefined): void {
    const { resourceType, resourceName, name } = record;
    if (resourceType === configResourceTypes.mirror) this.#mirrors.setConfigs(resourceName, new Map(overrides), delta?.mirrors);
    if (resourceType !== configResourceTypes.topic || !mirrorTopicKeys.includes(name)) return;
    const topic = this.topicByName(resourceName);
    const copy = topic === null ? null : mirrorTopicFromConfigs(topic, overrides);
    if (copy === null) this.#mirrors.removeTopic(resourceName, delta?.mirrors);
    else this.#mirrors.setTopic(copy, delta?.mirrors);
  }

  #replayMirrorTopic(record: RecordOf<'mirrorTopic'>, delta: MetadataDelta | undefined): void {
    const { name } = expectDefined(this.#topicsById.get(record.topicId), `mirror state of the unknown topic ${record.topicId}`);
    this.#mirrors.setTopic(mirrorTopicFromRecord(name, record), delta?.mirrors);
  }

  /** Migrates mirrors from configs to records. The mirror image already has their content, and the next snapshot stores it. */
  #dropMirrorConfigs(): void {
    for (const [key, { resourceType, overrides }] of this.#configs) {
      if (resourceType === configResourceTypes.topic) for (const name of mirrorTopicKeys) overrides.delete(name);
      if (resourceType === configResourceTypes.mirror || overrides.size === 0) this.#configs.delete(key);
    }
  }

  #replayFeatureLevel(record: FeatureLevelRecord, delta: MetadataDelta | undefined): void {
    const hadMirrorRecords = hasMirrorRecords(this);
    if (record.featureLevel === 0) this.#features.delete(record.name);
    else this.#features.set(record.name, record.featureLevel);
    if (!hadMirrorRecords && hasMirrorRecords(this)) this.#dropMirrorConfigs();
    delta?.changedFeatures.add(record.name);
  }

  #replayProducerIds(record: ProducerIdsRecord, delta: MetadataDelta | undefined): void {
    // C4: no block of producer ids is allocated twice, even across controllers.
    assert(
      record.nextProducerId > this.nextProducerId,
      `producer ids go back: ${this.nextProducerId} to ${record.nextProducerId}`,
    );
    this.nextProducerId = record.nextProducerId;
    if (delta !== undefined) delta.producerIdsChanged = true;
  }
}
