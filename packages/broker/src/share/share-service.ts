/**
 * Holds this broker's share group state: the members' share sessions and the share partitions that it leads.
 */
import type { BrokerFeature } from '../features/broker-feature.ts';
import { DeadLetterReminder, type DeadLetterReminderOptions } from './dead-letter-reminder.ts';
import { SharePartitions, type SharePartitionsOptions } from './share-partitions.ts';
import { ShareSessions } from './share-sessions.ts';

export interface ShareServiceOptions
  extends Omit<SharePartitionsOptions, 'hasMembers'>, Pick<DeadLetterReminderOptions, 'pendingDeadLetters'> {
  readonly maxSessions: () => number;
}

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

  close(): void {
    this.#reminder.close();
    this.partitions.close();
  }
}
