/**
 * Decides what happens to the records that a follower had before it began to copy its log afresh (B21).
 *
 * They are kept until the replica is in sync again. If every complete replica is lost before that, and this one wins an unclean
 * election, it leads with those records instead of its unfinished copy.
 */
import type { NodeId } from '@jackdaw/base';
import { discardFormerLog, hasFormerLog, keepFormerLog, restoreFormerLog, StorageError, type PartitionLog } from '@jackdaw/log';
import type { Partition } from './partition.ts';
import type { ReplicaEvents } from './replica-events.ts';

export interface FormerLogsOptions {
  readonly nodeId: NodeId;
  readonly events: Pick<ReplicaEvents, 'onFormerLogLost' | 'onFormerLogRestored'>;
  /** Until the metadata is current, it may be older than the former log, and list the replica as in sync. */
  readonly isMetadataCurrent: () => boolean;
  /** Called when a restore has ended, so that the replica can take its role. */
  readonly onRestored: (replica: Partition) => void;
  readonly onFailure: (replica: Partition, error: StorageError) => void;
}

export class FormerLogs {
  readonly #options: FormerLogsOptions;
  readonly #states = new WeakMap<Partition, 'kept' | 'restoring'>();

  constructor(options: FormerLogsOptions) {
    this.#options = options;
  }

  has(replica: Partition): boolean {
    return this.#states.has(replica);
  }

  isRestoring(replica: Partition): boolean {
    return this.#states.get(replica) === 'restoring';
  }

  /** Throws StorageError. */
  onOpened(replica: Partition, log: PartitionLog): void {
    if (hasFormerLog(log)) this.#states.set(replica, 'kept');
  }

  /**
   * Call this right before the log is emptied. If the records cannot be kept, the copy goes ahead, because the leader has them.
   */
  keep(replica: Partition, log: PartitionLog): void {
    this.#states.set(replica, 'kept');
    try {
      keepFormerLog(log);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.giveUp(replica, log, error);
    }
  }

  /** Deletes the former log early, because the disk cannot hold both, and the copy would never finish. */
  giveUp(replica: Partition, log: PartitionLog, cause: StorageError): void {
    if (this.#states.get(replica) !== 'kept') return;
    this.#options.events.onFormerLogLost(replica, cause);
    this.#discard(replica, log);
  }

  /** Applies the replica's metadata. Returns false if the replica must not have a role for now. */
  settle(replica: Partition, log: PartitionLog): boolean {
    if (this.#states.get(replica) !== 'kept') return !this.isRestoring(replica);
    const { nodeId, isMetadataCurrent } = this.#options;
    const { state, isRecovering } = replica.desired;
    if (!isMetadataCurrent()) return state.leader !== nodeId;
    if (!state.isr.includes(nodeId)) return true;
    if (!isRecovering) return this.#discard(replica, log);
    // An unclean election has put this replica into the ISR, so its copy may be unfinished.
    if (state.leader !== nodeId) return true;
    this.#states.set(replica, 'restoring');
    void this.#restore(replica, log);
    return false;
  }

  async #restore(replica: Partition, log: PartitionLog): Promise<void> {
    const { events, onRestored, onFailure } = this.#options;
    try {
      if (await restoreFormerLog(log)) events.onFormerLogRestored(replica, log.logEndOffset);
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      // The former log stays, and the next startup tries again.
      this.#states.set(replica, 'kept');
      onFailure(replica, error);
      return;
    }
    if (!replica.isRemoved && this.#discard(replica, log)) onRestored(replica);
  }

  /** Returns false if the disk has failed. */
  #discard(replica: Partition, log: PartitionLog): boolean {
    this.#states.delete(replica);
    try {
      discardFormerLog(log);
      return true;
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#options.onFailure(replica, error);
      return false;
    }
  }
}
