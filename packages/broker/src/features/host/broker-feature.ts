/**
 * The lifecycle through which optional features plug into the broker. The core calls these hooks and never names a feature.
 * `node/features.ts` lists the features, and CONTRIBUTING.md has the recipe for adding one.
 */
import type { Offset } from '@jackdaw/base';
import type { MetadataDelta, TopicConfig } from '@jackdaw/metadata';
import type { ErrorCode } from '@jackdaw/protocol';
import type { AppendCheck, AppendOrigin } from '../../core/append/append-check.ts';
import type { Partition } from '../../core/replica/partition.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import type { Leadership, LeaderTask, LeaderTasks } from './leader-tasks.ts';

/** A client's request to delete the records below `offset`, which is at most the partition's cleanup limit. */
export interface RequestedDeletion extends Leadership {
  readonly offset: Offset;
  /** False if the client asked to delete everything that may be deleted. */
  readonly isExplicit: boolean;
  /** The monotonic time at which the request times out. */
  readonly deadlineMs: number;
}

export type DeletionLimit =
  /** `offset` is the new log start offset, and at most the requested one. */
  { readonly kind: 'allowed'; readonly offset: Offset } | { readonly kind: 'rejected'; readonly errorCode: ErrorCode };

/** Records that a led partition should have, and for which its readers get a storage error. */
export interface MissingRecords {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

/** A reason why this broker cannot read tiered records. */
export interface TierFault {
  readonly cause: 'not_configured' | 'wrong_store' | 'lost_manifest' | 'outage';
  /** A clause that names no topic. */
  readonly reason: string;
}

export interface BrokerFeature {
  /** The tasks that run while this broker leads a partition. The broker refreshes and closes them. */
  readonly leaderTasks?: Pick<LeaderTasks<unknown, LeaderTask>, 'refresh' | 'close'>;
  /** Returns the check for records from this origin, or null. The result may depend only on the topic's config. */
  appendCheck?(topicName: string, config: TopicConfig, origin: AppendOrigin['kind']): AppendCheck | null;
  /** Lowers or rejects the offset of a DeleteRecords request. Returns null if the feature does not restrict the partition. */
  limitDeletion?(deletion: RequestedDeletion): DeletionLimit | Promise<DeletionLimit> | null;
  /** Returns the offset from which `retention.ms` must keep the records of a leader or follower, or Infinity. */
  limitExpiry?(replica: Partition): Offset;
  /** Returns the reason why a client may not add partitions to the topic, or null. */
  checkNewPartitions?(topicName: string): string | null;
  /** Called for each committed metadata change, after roles, configs and leader tasks have been updated. */
  onMetadata?(delta: MetadataDelta): void;
  /** Called about once per second while a log directory is full. A feature with a retention of its own applies it now. */
  onDiskFull?(): void;
  /** Returns the problems that /health/ready lists. They do not make the broker unready. */
  warnings?(): readonly string[];
  /** Returns the ranges that the cluster's health lists as missing. */
  missingRecords?(): readonly MissingRecords[];
  /** Returns the faults that the cluster's health lists for this broker. */
  tierFaults?(): readonly TierFault[];
  /** Called once for each scrape of /metrics. */
  metrics?(): FeatureMetrics;
  /** Called once at shutdown, after the clients have been disconnected and the leader tasks aborted. */
  close?(): void;
}
