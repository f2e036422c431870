/**
 * The local cluster as seen by `MetadataCopier`. All changes are idempotent, because two brokers may briefly run the same
 * mirror.
 */
import type { Acl, EntityQuotas } from '@jackdaw/client';

export interface TargetTopic {
  readonly partitions: number;
  /** The topic's config overrides. */
  readonly settings: ReadonlyMap<string, string>;
}

export interface NewMirroredTopic {
  readonly name: string;
  readonly partitions: number;
  /** The source's replication factor. It is raised to the cluster's default and capped at the number of brokers. */
  readonly replicas: number;
  readonly settings: ReadonlyMap<string, string>;
}

export interface LocalOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string;
}

export interface PartitionProgress {
  readonly partition: number;
  readonly isFinished: boolean;
  readonly logEndOffset: number;
}

/** Operations on the local cluster. A failed change rejects with a descriptive error. */
export interface TargetCluster {
  /** Returns null if the topic does not exist. */
  topic(name: string): TargetTopic | null;
  /** Returns the names of the mirror's local topics. */
  topicsOf(mirror: string): string[];
  /** Whether this cluster accepts the topic config and value. */
  isSetting(name: string, value: string): boolean;
  createTopics(topics: readonly NewMirroredTopic[]): Promise<void>;
  addPartitions(topic: string, count: number): Promise<void>;
  /** Alters a topic's configs. A null value deletes the config. */
  changeTopic(topic: string, changes: ReadonlyMap<string, string | null>): Promise<void>;
  /** Adds topics to the mirror's `topics.exclude`. Returns false if the list is full. */
  exclude(mirror: string, topics: readonly string[]): Promise<boolean>;
  /** Commits offsets for a group. Returns false without committing if the group has local members or is of another type. */
  commitOffsets(groupId: string, offsets: readonly LocalOffset[]): Promise<boolean>;
  /** Collects the progress of the topics' partitions from their leaders. Partitions of unresponsive brokers are omitted. */
  progressOf(topics: readonly string[]): Promise<ReadonlyMap<string, readonly PartitionProgress[]>>;
  addAcls(acls: readonly Acl[]): Promise<void>;
  setQuotas(quotas: readonly EntityQuotas[]): Promise<void>;
}
