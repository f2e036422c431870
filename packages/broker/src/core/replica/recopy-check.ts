/**
 * The leader's check that a follower has not missed a tombstone or a transaction marker that has since expired (B21).
 *
 * Such a follower would keep deleted keys, or give a transaction the wrong outcome, and show that once it leads. The leader
 * checks the batches just before it pushes them, so a follower never has records from both sides of a deletion that it has
 * missed. If the check fails, the follower copies the log afresh.
 */
import type { NodeId, Offset } from '@jackdaw/base';
import { mayLackExpiredRecords, type CopyPosition } from '@jackdaw/log';
import type { PartitionLeader } from '@jackdaw/replication';
import type { OpenFetchMessage } from '../../runtime/rpc/messages.ts';
import type { Partition } from './partition.ts';

/** A partition that a follower is fetching. */
export interface FetchedPartition {
  readonly partition: Partition;
  readonly leader: PartitionLeader;
}

export interface RecopyCheckOptions {
  readonly monotonicMs: () => number;
  /** Whether every broker understands the request to copy a log afresh. */
  readonly canRecopy: () => boolean;
}

export class RecopyCheck {
  readonly #options: RecopyCheckOptions;

  constructor(options: RecopyCheckOptions) {
    this.#options = options;
  }

  /** Called when the leader has accepted a fetch. */
  onOpened(fetch: FetchedPartition, followerId: NodeId, open: OpenFetchMessage): void {
    const { log } = fetch.partition;
    if (log === null) return;
    const isEmpty = open.lastFetchedEpoch < 0 && open.fetchOffset <= Math.max(open.logStartOffset, log.logStartOffset);
    // The followers of a new topic need no tracking. The exception is a compacted mirror, whose source's batches have no marks.
    if (isEmpty && (open.fetchOffset < log.logEndOffset || log.config.isCompact))
      log.current.segments.copies.begin(followerId, this.#positionOf(fetch, followerId, open.durableOffset));
  }

  onPosition(fetch: FetchedPartition, followerId: NodeId, durableOffset: Offset): void {
    const copies = fetch.partition.log?.current.segments.copies;
    if (copies?.has(followerId) === true) copies.onPosition(followerId, this.#positionOf(fetch, followerId, durableOffset));
  }

  /** Whether the follower has to copy the log afresh, instead of appending the batches that were read from `fetchOffset`. */
  mustRecopy(
    { partition, leader }: FetchedPartition,
    followerId: NodeId,
    fetchOffset: Offset,
    chunks: readonly Uint8Array[],
  ): boolean {
    const { log, desired, damagedFrom } = partition;
    // Compaction changes only committed records, and a replica that an election may choose has all of those.
    if (log === null || fetchOffset >= Math.max(leader.highWatermark, leader.leaderEpochStartOffset)) return false;
    if (leader.maximalIsr.has(followerId) || desired.state.isr.includes(followerId) || desired.elr?.includes(followerId) === true)
      return false;
    // A corrupt leader has no complete log to copy, and may be waiting for this follower to take over with the lost records (B3).
    if (damagedFrom !== null || !this.#options.canRecopy()) return false;
    if (log.current.segments.copies.isUnspoiled(followerId, fetchOffset)) return false;
    return mayLackExpiredRecords(log.current, fetchOffset, chunks);
  }

  #positionOf({ partition, leader }: FetchedPartition, followerId: NodeId, offset: Offset): CopyPosition {
    const isCaughtUp =
      offset >= partition.bounds.logEndOffset || (leader.committedIsr.has(followerId) && offset >= leader.highWatermark);
    return { offset, isCaughtUp, nowMs: this.#options.monotonicMs() };
  }
}
