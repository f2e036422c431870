/**
 * Decides which batches wait, or are rejected, because this broker may be about to lose or gain their partition's leadership.
 * A held batch is not appended yet, and the later batches of its connection queue behind it.
 */
import { sometimes, type Clock } from '@jackdaw/base';
import type { PartitionLeader } from '@jackdaw/replication';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { Handovers } from '../replica/handovers.ts';
import type { PeerContact } from '../replica/peer-contact.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';
import type { AppendOrigin } from './append-check.ts';

export interface HeldWritesOptions {
  readonly clock: Clock;
  readonly replicas: Pick<ReplicaManager, 'getById'>;
  readonly handovers: Pick<Handovers, 'isIdle' | 'whenWritesResume'>;
  readonly contact: Pick<PeerContact, 'whenHoldEnds' | 'isLost' | 'onWrite'>;
  readonly lifecycle: Pick<BrokerLifecycle, 'mayBeDeposed'>;
}

/** A batch that arrives this soon after a rejection may have been sent before the client learned of it. */
const pipelinedWithinMs = 500;

export class HeldWrites {
  readonly #options: HeldWritesOptions;
  /** When each connection last had an `acks=1` batch rejected. Infinite once the connection is being closed. */
  readonly #rejectedMs = new WeakMap<object, number>();

  constructor(options: HeldWritesOptions) {
    this.#options = options;
  }

  /** Returns a promise if a batch for the partition has to wait. The caller then asks again. */
  holdOf(topicId: string, partition: number, acks: number): Promise<void> | null {
    const { replicas, handovers, contact } = this.#options;
    const whenHoldEnds = acks === 1 ? contact.whenHoldEnds : null;
    if (whenHoldEnds === null && handovers.isIdle) return null;
    const replica = replicas.getById(topicId, partition);
    if (replica === undefined) return null;
    return handovers.whenWritesResume(replica) ?? ((replica.leader?.maximalIsr.size ?? 0) > 1 ? whenHoldEnds : null);
  }

  /**
   * Whether an `acks=1` batch may be appended and acknowledged. It may not if another replica may have taken over, or if it would
   * overtake a batch that was rejected for that reason. Such a producer has no sequence numbers, so only a new connection tells
   * its retries from the batches that were already on their way.
   */
  admitAcksOne(leader: PartitionLeader, origin: AppendOrigin): boolean {
    if (leader.maximalIsr.size === 1 || origin.kind !== 'client') return true;
    const { clock, contact, lifecycle } = this.#options;
    const { connection } = origin;
    const rejectedMs = this.#rejectedMs.get(connection) ?? -Infinity;
    if (contact.isLost || lifecycle.mayBeDeposed) {
      this.#rejectedMs.set(connection, Math.max(rejectedMs, clock.monotonicMs()));
      return false;
    }
    if (rejectedMs > -Infinity && clock.monotonicMs() - rejectedMs < pipelinedWithinMs) {
      sometimes('broker: batch kept from overtaking a rejected one');
      this.#rejectedMs.set(connection, Infinity);
      connection.closeGracefully('its later batches must not overtake one that was rejected');
      return false;
    }
    contact.onWrite(leader.maximalIsr);
    return true;
  }
}
