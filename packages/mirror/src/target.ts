/**
 * The local cluster as seen by `MetadataCopier`. All changes are idempotent, because two brokers may briefly run the same
 * mirror.
 */
import type { Acl, EntityQuotas, MirrorTopicStatus, OffsetRange, TopicPartition } from '@jackdaw/client';
import type { MirrorTopicState } from '@jackdaw/protocol';
import type { LocalConfigs } from './topic-settings.ts';

/** A local topic that a mirror copies or has promoted. */
export interface TopicCopy {
  readonly name: string;
  readonly mirror: string;
  readonly sourceTopic: string;
  /** Empty if the source has no topic ids. */
  readonly sourceTopicId: string;
  readonly state: MirrorTopicState;
  /** Shared by the topics that are promoted together. */
  readonly promotionId: number;
  /** The codes of the obstacles that the operator has accepted for the promotion in progress. */
  readonly accepted: readonly string[];
}

export interface TargetTopic {
  readonly partitions: number;
  /** The topic's config overrides. */
  readonly settings: ReadonlyMap<string, string>;
  /** Null if no mirror created the topic. */
  readonly copy: TopicCopy | null;
}

export interface NewMirroredTopic extends Pick<TopicCopy, 'name' | 'mirror' | 'sourceTopic' | 'sourceTopicId'> {
  readonly partitions: number;
  /** The source's replication factor. It is raised to the cluster's default and capped at the number of brokers. */
  readonly replicas: number;
  readonly settings: ReadonlyMap<string, string>;
}

export interface FinishedCopy extends TopicCopy {
  readonly copiedEndOffsets: readonly number[];
}

/** A share group has start offsets. Every other group has committed offsets. */
export interface GroupKey {
  readonly groupId: string;
  readonly isShare: boolean;
}

export interface LocalOffset extends TopicPartition {
  readonly offset: number;
  readonly metadata: string;
}

/** The jobs of a queue's partition, from its start offset on, that are not simply waiting. The ranges are ascending. */
export interface JobStates extends TopicPartition {
  readonly finished: readonly OffsetRange[];
  readonly backoffs: readonly JobBackoff[];
}

export interface JobBackoff extends OffsetRange {
  readonly attempts: number;
  /** The wall-clock time at which the jobs may run again. */
  readonly dueMs: number;
  readonly error: string | null;
}

export interface LocalAcl {
  readonly acl: Acl;
  /** Whether this mirror created the ACL. It deletes no others. */
  readonly isCopied: boolean;
}

/** Operations on the local cluster. A failed change rejects with a descriptive error. */
export interface TargetCluster {
  readonly configs: LocalConfigs;
  /** Without an authorizer, ACLs are stored but not enforced. */
  readonly hasAuthorizer: boolean;
  /**
   * Whether the metadata can record that a copy's source is protected, and the obstacles that a promotion has accepted. False
   * until an upgrade from 0.8.0 is finished.
   */
  readonly supportsCompleteMoves: boolean;
  /** Returns the names of all topics except the internal ones. */
  topicNames(): string[];
  /** Whether the topic is a queue's job topic. */
  isQueue(topic: string): boolean;
  /** Returns null if the topic does not exist. */
  topic(name: string): TargetTopic | null;
  /** Returns the mirror's topics that are still read-only. */
  copiesOf(mirror: string): TopicCopy[];
  promotedTopicsOf(mirror: string): TopicCopy[];
  /** Returns the error message for each topic that could not be created. */
  createTopics(topics: readonly NewMirroredTopic[]): Promise<ReadonlyMap<string, string>>;
  addPartitions(topic: string, count: number): Promise<void>;
  /** Alters a topic's configs. A null value deletes the config. */
  changeTopic(topic: string, changes: ReadonlyMap<string, string | null>): Promise<void>;
  /** Returns a group's config overrides. */
  groupSettings(groupId: string): ReadonlyMap<string, string>;
  /** Alters a group's configs. A null value deletes the config. */
  changeGroup(groupId: string, changes: ReadonlyMap<string, string | null>): Promise<void>;
  /** Adds topics to the mirror's `topics.exclude`. Returns false if the list is full. */
  exclude(mirror: string, topics: readonly string[]): Promise<boolean>;
  /** Moves draining topics to `finishing`. */
  finishCopies(mirror: string, copies: readonly TopicCopy[]): Promise<void>;
  /** Makes topics writable whose partitions have all written their end markers. */
  completeCopies(mirror: string, copies: readonly FinishedCopy[]): Promise<void>;
  /** Collects the progress of the topics from their leaders. Partitions of unresponsive brokers are omitted. */
  progressOf(copies: readonly TopicCopy[]): Promise<ReadonlyMap<string, MirrorTopicStatus>>;
  /** Returns the group's offsets for those of the partitions that have one. */
  groupOffsets(group: GroupKey, partitions: readonly TopicPartition[]): Promise<LocalOffset[]>;
  /** Sets a group's offsets. Returns false without a change if the group has local members. */
  commitOffsets(group: GroupKey, offsets: readonly LocalOffset[]): Promise<boolean>;
  /** Adds to the share state of a queue's partition, which must have a start offset. */
  storeJobStates(groupId: string, states: JobStates): Promise<void>;
  acls(): LocalAcl[];
  addAcls(acls: readonly Acl[]): Promise<void>;
  removeAcls(acls: readonly Acl[]): Promise<void>;
  setQuotas(quotas: readonly EntityQuotas[]): Promise<void>;
}
