/**
 * Tracks the replicas that the metadata assigned to this broker before it started, but whose logs were missing (A30).
 *
 * The broker may have crashed before it created such a log, or its disk may have lost it. While the replica is in the ELR, the
 * controller must not take it for complete. That ends once the partition has a leader and the replica has left the ELR, because
 * it can return there only by way of the ISR.
 */
import { StorageError } from '@jackdaw/log';
import type { Partition } from './partition.ts';
import type { ReplicaEvents } from './replica-events.ts';

export class RecreatedReplicas {
  /** Includes the replicas whose logs have not been opened yet. */
  readonly #replicas = new Set<Partition>();
  readonly #reported = new WeakSet<Partition>();
  readonly #events: Pick<ReplicaEvents, 'onLogMissing' | 'onFailure'>;

  constructor(events: Pick<ReplicaEvents, 'onLogMissing' | 'onFailure'>) {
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
    try {
      if (log.upkeep.isRecreated) log.upkeep.forgetRecreation();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#events.onFailure(replica, error);
    }
  }
}
