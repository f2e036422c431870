/**
 * Schedule and retry topics: plans the delivery of each produced record, and runs a delivery loop for each partition while this
 * broker leads it.
 */
import type { NodeId } from '@jackdaw/base';
import type { ScheduledTopic } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import type { Writer } from '@jackdaw/schedule';
import { rejected, type AppendCheck, type CheckResult, type ValidatedBatch } from '../../core/append/append-check.ts';
import type { BrokerFeature, DeletionLimit, RequestedDeletion } from '../host/broker-feature.ts';
import { LeaderTasks, type Leadership } from '../host/leader-tasks.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import type { Partition } from '../../core/replica/partition.ts';
import { findUnscheduled } from './find-unscheduled.ts';
import { ScheduleMemory } from './schedule-memory.ts';
import { planSchedules } from './schedule-check.ts';
import { ScheduleLeader, type ScheduleStats } from './schedule-leader.ts';
import { scheduleFamilies, type SchedulePartitionStats } from './schedule-metrics.ts';
import type { SchedulingBroker } from './scheduling-broker.ts';
import type { WaitingRecords } from './waiting-records.ts';

/** The maximum number of partitions with their own metric series. */
const maxReportedPartitions = 1_000;

export class ScheduleService implements BrokerFeature {
  readonly leaderTasks: LeaderTasks<true, ScheduleLeader>;
  readonly #broker: SchedulingBroker;
  readonly #memory: ScheduleMemory;
  #fenceCount = 0;

  /** `heapBytes` is the limit of the JavaScript heap, if it is known. */
  constructor(broker: SchedulingBroker, heapBytes: number | undefined) {
    const { limits, clock, timers } = broker;
    this.#broker = broker;
    this.#memory = new ScheduleMemory({ limits, heapBytes, clock, timers, sizes: () => this.#sizes() });
    this.leaderTasks = new LeaderTasks({
      keyOf: (topicName) => (broker.topicConfigs.scheduledOf(topicName) === null ? null : true),
      start: ({ replica, leader }) => new ScheduleLeader({ replica, leader, broker }, this.#memory),
    });
  }

  appendCheck(topicName: string): AppendCheck | null {
    const settings = this.#broker.topicConfigs.scheduledOf(topicName);
    return settings === null ? null : { kind: 'sync', run: (batch) => this.#check(batch, settings) };
  }

  /** Returns an id for FenceSchedules that no other config change uses. */
  newFenceId(nodeId: NodeId): string {
    return `${nodeId}-${this.#broker.clock.wallMs()}-${this.#fenceCount++}`;
  }

  findUnscheduled(leadership: Leadership, deadlineMs: number): ReturnType<typeof findUnscheduled> {
    return findUnscheduled(leadership, this.#broker, deadlineMs);
  }

  limitDeletion(deletion: RequestedDeletion): Promise<DeletionLimit> | null {
    return this.leaderTasks.get(deletion.replica)?.limitDeletion(deletion) ?? null;
  }

  onDiskFull(): void {
    for (const [, task] of this.leaderTasks.entries()) task.applyRetentionNow();
  }

  metrics(): FeatureMetrics {
    const partitions: SchedulePartitionStats[] = [];
    for (const { topicName: topic, ...stats } of this.stats()) {
      if (partitions.push({ topic, ...stats }) === maxReportedPartitions) break;
    }
    return { streamed: scheduleFamilies(partitions) };
  }

  /** Yields statistics for the partitions that this broker leads. */
  *stats(): Generator<ScheduleStats & Pick<Partition, 'topicName' | 'partition'>> {
    for (const [{ topicName, partition }, { stats }] of this.leaderTasks.entries()) yield { topicName, partition, ...stats };
  }

  /** Yields the targets of the pending records in each partition that this broker leads. They are null while it is loading. */
  *targets(): Generator<{ readonly topicName: string; readonly targets: Iterable<string> | null }> {
    for (const [{ topicName }, { targets }] of this.leaderTasks.entries()) yield { topicName, targets };
  }

  /** Returns the partition's pending records, or null unless this broker leads it. */
  waitingIn(replica: Partition): WaitingRecords | null {
    return this.leaderTasks.get(replica)?.waiting ?? null;
  }

  close(): void {
    this.#memory.close();
  }

  #check(batch: ValidatedBatch, settings: ScheduledTopic): CheckResult {
    const broker = this.#broker;
    const scheduleLeader = this.leaderTasks.get(batch.replica);
    if (scheduleLeader?.fence.isFenced === true) {
      // Use a non-retriable error. A retry that arrives after scheduling is disabled would be stored as an ordinary record and
      // never be delivered.
      return rejected(
        ErrorCode.POLICY_VIOLATION,
        `scheduling is being disabled for ${batch.topicName}, so it accepts no records`,
      );
    }
    const hasRecordWith = (id: string): boolean | null => scheduleLeader?.hasRecordWith(id) ?? null;
    const result = planSchedules(batch, { broker, settings, hasRecordWith, tryReserve: this.#tryReserve.bind(this) });
    if (result.kind !== 'rejected') scheduleLeader?.fence.onAccepted(batch.progress);
    return result;
  }

  /** Reserves memory for a batch that is about to be appended. Returns null, or the reason to reject the batch. */
  #tryReserve({ replica, progress }: Pick<ValidatedBatch, 'replica' | 'progress'>, writer: Writer, bytes: number): string | null {
    const scheduleLeader = this.leaderTasks.get(replica);
    const unloadedReason = scheduleLeader?.unloadedReason ?? null;
    if (unloadedReason !== null && bytes > 0) return unloadedReason;
    const isMeasured = (): boolean => scheduleLeader?.hasRead(progress) ?? true;
    return this.#memory.tryAdd({ writer, bytes, isMeasured });
  }

  *#sizes(): Generator<readonly [writer: Writer, bytes: number]> {
    for (const [, scheduleLeader] of this.leaderTasks.entries()) yield* scheduleLeader.sizes();
  }
}
