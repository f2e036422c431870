/**
 * Tracks the replicas that the metadata assigned to this broker before it started, but whose logs were missing (A30).
 *
 * The broker may have crashed before it created such a log, or its disk may have lost it. While the replica is in the ELR, the
 * controller must not assume that its log is complete. Tracking ends once the partition has a leader and the replica has left the
 * ELR, because a replica can return to the ELR only by first joining the ISR.
 */
import type { NodeId } from '@jackdaw/base';
import { StorageError } from '@jackdaw/log';
import type { Partition } from './partition.ts';
import type { ReplicaEvents } from './replica-events.ts';

type Events = Pick<ReplicaEvents, 'onLogMissing' | 'onStartedEmpty' | 'onFailure'>;

export class RecreatedReplicas {
  /** The replicas whose log was missing at startup, or may have been because it has not been opened yet. */
  readonly #replicas = new Set<Partition>();
  readonly #reported = new WeakSet<Partition>();
  readonly #nodeId: NodeId;
  readonly #events: Events;

  constructor(nodeId: NodeId, events: Events) {
    this.#nodeId = nodeId;
    this.#events = events;
  }

  get isEmpty(): boolean {
    return this.#replicas.size === 0;
  }

  has(replica: Partition): boolean {
    return this.#replicas.has(replica);
  }

  /** Call this for each replica that is assigned before the metadata is current. */
  add(replica: Partition): void {
    this.#replicas.add(replica);
  }

  delete(replica: Partition): void {
    this.#replicas.delete(replica);
  }

  /** Call this when a replica's log has been opened or its metadata has changed, but only once the metadata is current. */
  check(replica: Partition): void {
    const { log, desired } = replica;
    if (log === null || !this.#replicas.has(replica)) return;
    if (log.upkeep.isRecreated && desired.isInElr === true && !this.#reported.has(replica)) {
      this.#reported.add(replica);
      this.#events.onLogMissing(replica);
    }
    if (log.upkeep.isRecreated && (desired.isInElr === true || desired.state.leader < 0)) return;
    this.#replicas.delete(replica);
    // In epoch 0, the partition has had no earlier leader, so it is merely new.
    const isElectedAgain = desired.state.leader === this.#nodeId && desired.state.leaderEpoch > 0;
    if (log.upkeep.isRecreated && isElectedAgain && log.logEndOffset === 0) this.#events.onStartedEmpty(replica);
    try {
      if (log.upkeep.isRecreated) log.upkeep.forgetRecreation();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#events.onFailure(replica, error);
    }
  }
}
