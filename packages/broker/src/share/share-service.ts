/**
 * Holds this broker's share group state: the members' share sessions and the share partitions that it leads.
 */
import type { BrokerFeature } from '../features/broker-feature.ts';
import type { FeatureMetrics } from '../metrics/family.ts';
import { DeadLetterReminder, type DeadLetterReminderOptions } from './dead-letter-reminder.ts';
import { shareMetrics, type SharePartitionStats } from './share-metrics.ts';
import { SharePartitions, type SharePartitionsOptions } from './share-partitions.ts';
import { ShareSessions } from './share-sessions.ts';

export interface ShareServiceOptions
  extends Omit<SharePartitionsOptions, 'hasMembers'>, Pick<DeadLetterReminderOptions, 'pendingDeadLetters'> {
  readonly maxSessions: () => number;
}

/** The maximum number of share partitions with their own metric series. */
const maxReportedPartitions = 1_000;

export class ShareService implements BrokerFeature {
  readonly sessions: ShareSessions;
  readonly partitions: SharePartitions;
  /** The number of acknowledged records, indexed by acknowledge type. */
  readonly acknowledgements = { records: [0, 0, 0, 0, 0] };
  readonly #reminder: DeadLetterReminder;

  constructor({ maxSessions, pendingDeadLetters, ...options }: ShareServiceOptions) {
    this.sessions = new ShareSessions({
      maxSessions,
      onClosed: ({ groupId, memberId }) => void this.partitions.release(groupId, memberId),
    });
    this.partitions = new SharePartitions({ ...options, hasMembers: (groupId) => this.sessions.hasMembers(groupId) });
    this.#reminder = new DeadLetterReminder({ ...options, peers: options.deadLetters.peers, pendingDeadLetters });
  }

  metrics(): FeatureMetrics {
    const partitions: SharePartitionStats[] = [];
    for (const [group, { leaderPartition, state, timedOutRecords, deadLetters }] of this.partitions.all()) {
      if (partitions.length === maxReportedPartitions) break;
      const { topicName: topic, partition } = leaderPartition.replica;
      const inFlightRecords = state === null ? 0 : state.endOffset - state.startOffset;
      const inFlightRanges = state?.runs.length ?? 0;
      partitions.push({ group, topic, partition, inFlightRecords, inFlightRanges, timedOutRecords, deadLetters });
    }
    return shareMetrics({
      sessionCount: this.sessions.size,
      sessionPartitionCount: this.sessions.partitionCount,
      sessionEvictions: this.sessions.evictions,
      acknowledgedRecords: this.acknowledgements.records,
      partitions,
    });
  }

  close(): void {
    this.#reminder.close();
    this.partitions.close();
  }
}
