/**
 * The single definition of a replica's offsets. Fetch, share fetch, ListOffsets, lag, retention, compaction and DeleteRecords all
 * take them from here:
 *
 *     log start ≤ local log start ≤ last stable ≤ visible end ≤ high watermark ≤ log end
 *
 * The values are live, so read them again after an await. The log's offsets are 0 until it is open.
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import type { PartitionLog } from '@jackdaw/log';
import type { PartitionLeader } from '@jackdaw/replication';
import type { RemoteLog } from './remote-log.ts';
import type { Visibility } from './visibility.ts';

/** Determines how far a client may read. */
export interface ReadIsolation {
  /** True for read_committed, which stops at the first open transaction (C8). */
  readonly isCommittedOnly: boolean;
  /** True for a client that is authorized to read the records that consumers cannot see yet. */
  readonly includesHidden: boolean;
}

/** The two ends of a partition that a Fetch response carries. */
export interface PartitionEnds {
  readonly highWatermark: Offset;
  readonly lastStableOffset: Offset;
}

type BoundedLog = Pick<
  PartitionLog,
  'logStartOffset' | 'durableStartOffset' | 'logEndOffset' | 'lastStableOffset' | 'leaderEpochs' | 'transactionalProducers'
>;

export interface BoundedReplica {
  readonly log: BoundedLog | null;
  readonly highWatermark: Offset;
  readonly leader: Pick<PartitionLeader, 'leaderEpochStartOffset'> | null;
  readonly leaderEpoch: LeaderEpoch;
  /** False while the high watermark is still the one from the checkpoint. */
  readonly hasReplicated: boolean;
  readonly remote: Pick<RemoteLog, 'manifest'> | null;
  readonly visibility: Pick<Visibility, 'hiddenFrom'>;
}

export class PartitionBounds {
  readonly #replica: BoundedReplica;

  constructor(replica: BoundedReplica) {
    this.#replica = replica;
  }

  /** The first offset that can be read, in either tier. It is 0 while it is unknown, so that no reader skips records (H4). */
  get logStartOffset(): Offset {
    const { log, remote } = this.#replica;
    return remote === null ? (log?.logStartOffset ?? 0) : (remote.manifest?.startOffset ?? 0);
  }

  /** The log start offset for responses. It is −1 on a replica that has tiered records, but not their manifest. */
  get reportedLogStartOffset(): Offset {
    return this.#replica.remote?.manifest === null && this.localLogStartOffset > 0 ? -1 : this.logStartOffset;
  }

  /** The first offset on this broker's disk. It is above the log start offset only in a tiered topic. */
  get localLogStartOffset(): Offset {
    return this.#replica.log?.logStartOffset ?? 0;
  }

  /** Whether the offset has left the disk, but is not known to be deleted. */
  isRemote(offset: Offset): boolean {
    return this.#replica.remote !== null && offset < this.localLogStartOffset && offset >= this.logStartOffset;
  }

  /** The local log start offset that is guaranteed after a crash. */
  get durableStartOffset(): Offset {
    return this.#replica.log?.durableStartOffset ?? 0;
  }

  /** The end of the committed records. */
  get highWatermark(): Offset {
    return this.#replica.highWatermark;
  }

  get logEndOffset(): Offset {
    return this.#replica.log?.logEndOffset ?? 0;
  }

  /** Whether the topic can have committed records that consumers do not see. */
  get canHideRecords(): boolean {
    return this.#replica.visibility.hiddenFrom !== Infinity;
  }

  /**
   * The end of the records that consumers may read. Responses report it as the high watermark. Null while it is unknown, shortly
   * after startup or an election.
   */
  get visibleEndOffset(): Offset | null {
    const { highWatermark, visibility } = this.#replica;
    const { hiddenFrom } = visibility;
    return hiddenFrom === null ? null : Math.min(highWatermark, hiddenFrom);
  }

  /** The start of the oldest undecided transaction, or the high watermark if there is none. It ignores hidden records. */
  get firstUnstableOffset(): Offset {
    const { log, highWatermark } = this.#replica;
    return log?.lastStableOffset(highWatermark) ?? highWatermark;
  }

  /**
   * Retention, compaction and DeleteRecords may remove only records below this offset, so that they never remove one that
   * consumers could not read yet (B14).
   */
  get cleanupLimit(): Offset {
    return this.visibleEndOffset ?? this.localLogStartOffset;
  }

  /** Returns the high watermark as reported to a client, or null while it is unknown. */
  highWatermarkFor(includesHidden: boolean): Offset | null {
    return includesHidden ? this.highWatermark : this.visibleEndOffset;
  }

  /** Returns the last stable offset as reported to a client, or null while it is unknown. */
  lastStableOffsetFor(includesHidden: boolean): Offset | null {
    const end = this.highWatermarkFor(includesHidden);
    return end === null ? null : Math.min(end, this.firstUnstableOffset);
  }

  /** Returns the end of the records that a client may read, or null while it is unknown. */
  endOffsetFor({ isCommittedOnly, includesHidden }: ReadIsolation): Offset | null {
    return isCommittedOnly ? this.lastStableOffsetFor(includesHidden) : this.highWatermarkFor(includesHidden);
  }

  /**
   * After an election or a restart, the high watermark may be below records that were acknowledged (A10). Until it has caught up,
   * this returns the ends that the replica is about to reach, which cover every acknowledged record. Otherwise it returns null.
   */
  pendingEndsFor(includesHidden: boolean): PartitionEnds | null {
    const inheritedEndOffset = this.#inheritedEndOffset;
    if (this.highWatermark >= inheritedEndOffset) return null;
    const { log, visibility } = this.#replica;
    const highWatermark = Math.min(inheritedEndOffset, includesHidden ? Infinity : (visibility.hiddenFrom ?? Infinity));
    // Do not call `log.lastStableOffset` with this offset, because it forgets the transactions that it takes for committed.
    const firstOpenOffset = log?.transactionalProducers()[0]?.currentTxnStartOffset ?? Infinity;
    return { highWatermark, lastStableOffset: Math.min(highWatermark, Math.max(firstOpenOffset, this.localLogStartOffset)) };
  }

  /** The end of the records that an earlier leader, or the current one before this broker's restart, may have committed. */
  get #inheritedEndOffset(): Offset {
    const { leader, leaderEpoch, hasReplicated, log } = this.#replica;
    if (leader !== null) return leader.leaderEpochStartOffset;
    // A follower serves consumers only while it is in sync, so it has every committed record.
    const latest = log?.leaderEpochs.at(-1);
    return hasReplicated && latest?.epoch === leaderEpoch ? latest.startOffset : this.logEndOffset;
  }
}
