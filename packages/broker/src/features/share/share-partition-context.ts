/** What `SharePartitionLeader` gets from the broker, and what it offers to its own parts. */
import type { Clock, Offset, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { ErrorCode } from '@jackdaw/protocol';
import type { SharePartition, SharePartitionKey, SharePersister, ShareWrite } from '@jackdaw/share';
import type { TimestampSearches } from '../../core/fetch/timestamp-searches.ts';
import type { LeaderPartition } from '../../core/replica/topic-lookup.ts';
import type { DeadLetterContext } from './dead-letter-writer.ts';
import type { KeyReader } from './read-keys.ts';
import type { ShareGroupConfig } from './share-group-config.ts';
import type { ShareStateCharges } from './share-state-charges.ts';

export interface SharePartitionLeaderOptions {
  readonly key: SharePartitionKey;
  readonly leaderPartition: LeaderPartition;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly persister: SharePersister;
  readonly charges: ShareStateCharges;
  readonly searches: Pick<TimestampSearches, 'run'>;
  readonly deadLetters: DeadLetterContext;
  readonly config: () => ShareGroupConfig;
  /** True if any member of the group has a session on this broker. */
  readonly hasMembers: () => boolean;
  readonly hasSession: (memberId: string) => boolean;
  /** Called when this instance stops serving. The next fetch creates a new one. */
  readonly onEnded: () => void;
  readonly onWaitingFull: (groupId: string, partitionName: string) => void;
}

export interface SharePartitionAccess {
  /** Null until the state has been loaded, and after the leader has stopped. Call it again after every await. */
  readonly state: () => SharePartition | null;
  /** The error code with which the leader stopped, or NONE while it is active. */
  readonly endedWith: () => ErrorCode;
  /** Serves a request that has no share session. */
  readonly whenLoaded: <T>(serve: (state: SharePartition, visibleEnd: Offset) => T | Promise<T>) => Promise<T | ErrorCode>;
  /** Persists a change, and resolves to the error code for members. `onDone` is called before any waiting fetch is woken. */
  readonly write: (write: ShareWrite, onDone?: () => void) => Promise<ErrorCode>;
  /** Charges the state's current size to the broker's memory for share state. */
  readonly charge: () => void;
  /** Schedules the timer for the next lock expiry or delayed redelivery. */
  readonly setTimer: () => void;
  /** Does everything that a change of the state may require, and wakes the waiting fetches. */
  readonly onChanged: () => void;
  readonly maybeEnd: () => void;
}

/** Returns the offset below which the group may read, by its isolation level, or −1 if that is not known yet. */
export function readableEndOf({ leaderPartition, config }: SharePartitionLeaderOptions): Offset {
  const { bounds } = leaderPartition.replica;
  const isCommittedOnly = config().isolationLevel.toLowerCase() === 'read_committed';
  return (isCommittedOnly ? bounds.lastStableOffsetFor(false) : bounds.highWatermarkFor(false)) ?? -1;
}

export function keyReaderOf({ deadLetters: { copier, topicConfigs } }: SharePartitionLeaderOptions): KeyReader {
  return { copier, maxDecompressedBytes: topicConfigs.decompressionCeilingBytes };
}
