/** The parts of the broker that deduplication needs. */
import type { Clock, Limits, Offset, Timers } from '@jackdaw/base';
import type { JobIdScope } from '@jackdaw/protocol';
import type { Partition } from '../../core/replica/partition.ts';
import type { TopicConfigs } from '../../core/replica/topic-configs.ts';
import type { RecordCopier } from '../delivery/record-copier.ts';

/** `unknown` means that the partition has forgotten the job's outcome, and also some removals at this offset or later. */
export type IdState = 'taken' | 'free' | 'unknown';

/** How far a queue's workers have come in one partition. It may be outdated after an await. */
export interface JobProgress {
  /** All jobs below this offset are finished. */
  readonly startOffset: Offset;
  /** True if the job has completed, was removed or is a dead letter. */
  isFinished(offset: Offset): boolean;
  /** Whether the job's id is free, because the job was removed before its first attempt. */
  idStateOf(offset: Offset): IdState;
}

export interface QueueProgress {
  isQueue(topicName: string): boolean;
  /** Whether the topic is marked as a job topic, or sets an id window, even one of 0. */
  hasQueueConfigs(topicName: string): boolean;
  idScopeOf(topicName: string): JobIdScope;
  /** Returns null unless the progress is in memory, as it is while workers are connected. */
  loadedProgressOf(replica: Partition): JobProgress | null;
  /** Resolves to null while the share coordinator is unavailable. */
  progressOf(replica: Partition): Promise<JobProgress | null>;
}

export interface DedupBroker {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly limits: Limits;
  readonly topicConfigs: Pick<TopicConfigs, 'of' | 'scheduledOf' | 'decompressionCeilingBytes'>;
  /** Decompresses stored batches within the broker's limits for time and memory. */
  readonly copier: Pick<RecordCopier, 'withRecords'>;
  readonly queues: QueueProgress;
  /** Returns those of the ids that a schedule partition's pending records have as their `deliver-id`, or null while it loads. */
  readonly findPendingIds: (replica: Partition, ids: readonly string[]) => Promise<readonly string[] | null>;
  readonly onError: (topic: string, error: unknown) => void;
}
