/**
 * What a driver passes to a Raft node, and what it must do with the node's output.
 */
import type { NodeId, Prng, RaftIndex } from '@jackdaw/base';
import type { RaftMessage } from './messages.ts';
import type { RaftStorage } from './storage.ts';
import type { Entry, HardState, Snapshot, SoftState, VoterChangeState } from './types.ts';

/**
 * One batch of effects. The driver must process it in this order:
 *
 * 1. Send `messages`, at any time.
 * 2. Write `hardState`, `snapshot` and `entries` in ONE atomic batch, and fsync it if `mustSync`. The snapshot replaces the log
 *    up to its index, and the entries replace the log from the first one's index onward.
 * 3. Add the same data to the RaftStorage, and restore the application from `snapshot`.
 * 4. Send `messagesAfterPersist`. They must not be sent earlier, because they claim that step 2 is durable (E2).
 * 5. Apply `committedEntries`, which are already durable.
 * 6. Call `advance(ready)`. Until then `tick`, `step`, `propose` and `takeMessages` may be called, but not `ready`.
 */
export interface Ready {
  readonly hardState: HardState | null;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | null;
  readonly messages: readonly RaftMessage[];
  readonly messagesAfterPersist: readonly RaftMessage[];
  readonly committedEntries: readonly Entry[];
  readonly mustSync: boolean;
  /** Set when any of its fields changed since the last Ready. */
  readonly softState: SoftState | null;
  readonly voterChanges: readonly VoterChangeState[];
}

export interface RaftOptions {
  readonly id: NodeId;
  /** The UUID of the data directory. A wiped disk gets a new one. */
  readonly directoryId: string;
  /**
   * The statically configured voters, used until the log contains a voter set. A node that is not listed is an observer. If the
   * list is empty, the node discovers the quorum through `lookAt`.
   */
  readonly voters: readonly NodeId[];
  /** The minimum election timeout. Each actual timeout is random in [electionTicks, 2·electionTicks). */
  readonly electionTicks: number;
  /** Ticks between heartbeats; less than electionTicks. */
  readonly heartbeatTicks: number;
  /**
   * How long the first election after a restart waits for the remaining voters once a majority would vote (see elections.ts).
   * Default: 0.
   */
  readonly restartGraceTicks?: number;
  /** Whether the node is known to have been in a cluster, even if its log is empty. It then never helps to form a new one. */
  readonly isReturning?: boolean;
  /** Whether the storage may have lost entries that this node had acknowledged (see unverified-log.ts). */
  readonly isLogUnverified?: boolean;
  readonly prng: Prng;
  readonly storage: RaftStorage;
  /** The index that the application has already applied. Defaults to the index of the stored snapshot. */
  readonly appliedIndex?: RaftIndex;
  /** The maximum entry bytes in one append, and in one Ready's `committedEntries`. A larger entry is sent alone. */
  readonly maxMessageBytes: number;
  /** The maximum number of unacknowledged appends per peer. */
  readonly maxInflightMessages: number;
  /** The maximum unacknowledged bytes per peer. Defaults to maxInflightMessages · maxMessageBytes. */
  readonly maxInflightBytes?: number;
  /** The maximum uncommitted bytes on the leader. Further proposals return `busy`. */
  readonly maxUncommittedBytes: number;
  /** The maximum size of one proposal. A larger one returns `tooLarge`. */
  readonly maxEntryBytes: number;
}
