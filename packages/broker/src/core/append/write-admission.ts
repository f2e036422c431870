/**
 * Decides whether a produced batch is appended, held or rejected. A held batch is not appended yet, and the later batches of its
 * connection queue behind it. The first row that applies decides. A rejection is NOT_LEADER_OR_FOLLOWER unless the row names one.
 *
 * | condition                                       | threshold                                    | acks=0 | acks=1 | acks=all |
 * |-------------------------------------------------|----------------------------------------------|--------|--------|----------|
 * | this broker is the successor in a handover      | until it leads                               | hold   | hold   | hold     |
 * | its successor does not know of the election yet | until it does, or the handover ends          | hold   | hold   | hold     |
 * | a ready follower waits for the leader to send   | 2 MiB behind (`send-debt.ts`)                | hold   | hold   |          |
 * | it is stopping, and its successor is behind     | by 0.25 s; until the election                | hold   | hold   |          |
 * | no follower or voter responds (A33)             | from 0.25 s, for 1.5 s                       |        | hold   |          |
 * | this broker does not lead, or knows a successor |                                              | reject | reject | reject   |
 * | it is fenced, or another process has its id     |                                              | reject | reject | reject   |
 * | it is sidelined, and cannot store metadata      | for 1 s                                      | reject | reject | reject   |
 * | it was paused, and no controller has responded  | a pause of 3 s, for up to a session          | reject | reject | reject   |
 * | the ISR is too small: NOT_ENOUGH_REPLICAS       | `min.insync.replicas`                        |        |        | reject   |
 * | it knows no controller, and a follower lags     | 1.5 s and 3 s, or a session for both (A26)   |        |        | reject   |
 * | no follower or voter responds (A33)             | after the hold                               |        | reject |          |
 * | it was paused, and no controller has responded  | a pause of 1 s, for up to 3 s                |        | reject |          |
 * | the connection had a batch rejected for either  | within 0.5 s; the connection is then closed  |        | reject |          |
 *
 * The acks=1 column is for topics with `jackdaw.acks1.mode=leader`. For other topics, such a batch counts as acks=all.
 * The rows for acks=1 alone apply only if the ISR has another replica, which could take over. Before its batches get here, a
 * whole request may wait briefly for a new topic's metadata or log (`api/shared/pending-leadership.ts`).
 *
 * The rules are tested with their sources, in `peer-contact.test.ts`, `broker-lifecycle.test.ts` and `isolated-leader.test.ts`,
 * and together in the simulator's `handover` scenarios.
 */
import { sometimes, type Clock } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { Handovers } from '../replica/handovers.ts';
import { cannotAcknowledge } from '../replica/isolated-leader.ts';
import type { Partition } from '../replica/partition.ts';
import type { PeerContact } from '../replica/peer-contact.ts';
import type { AppendOrigin } from './append-check.ts';

export interface WriteAdmissionOptions {
  readonly clock: Clock;
  readonly handovers: Pick<Handovers, 'whenWritesResume'>;
  readonly contact: Pick<PeerContact, 'whenHoldEnds' | 'isLost' | 'onWrite'>;
  readonly lifecycle: Pick<
    BrokerLifecycle,
    'mayBeDeposed' | 'writeRejectionReason' | 'hasMissedVerdict' | 'isCutOff' | 'isOutOfTouch' | 'sessionTimeoutMs'
  >;
}

export interface Write {
  readonly replica: Partition;
  readonly acks: number;
  readonly origin: AppendOrigin;
}

export type WriteVerdict =
  | { readonly kind: 'append' }
  /** The caller asks again after `until`. */
  | { readonly kind: 'hold'; readonly until: Promise<void> }
  | { readonly kind: 'reject'; readonly errorCode: ErrorCode; readonly message: string | null };

/** A batch that arrives this soon after a rejection may have been sent before the client learned of it. */
const pipelinedWithinMs = 500;

const append: WriteVerdict = { kind: 'append' };
const notLeader: WriteVerdict = { kind: 'reject', errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, message: null };
/** These two differ from `notLeader` only in what `onDecided` does. */
const mayBeReplaced: WriteVerdict = { ...notLeader };
const wouldOvertake: WriteVerdict = { ...notLeader };

export class WriteAdmission {
  readonly #options: WriteAdmissionOptions;
  /** When each connection last had an `acks=1` batch rejected. Infinite once the connection is being closed. */
  readonly #rejectedMs = new WeakMap<object, number>();

  constructor(options: WriteAdmissionOptions) {
    this.#options = options;
  }

  /** `canWait` is false once the batch's checks have begun, because their results would be outdated after a hold. */
  decide(write: Write, canWait: boolean): WriteVerdict {
    const { clock, contact, lifecycle } = this.#options;
    const { replica, acks, origin } = write;
    const until = canWait ? this.#holdOf(write) : null;
    if (until !== null) return { kind: 'hold', until };
    const { leader } = replica;
    if (leader === null) return notLeader;
    const errorCode = leader.checkAppend(acks);
    if (errorCode !== ErrorCode.NONE) {
      const message = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER ? lifecycle.writeRejectionReason : null;
      return { kind: 'reject', errorCode, message };
    }
    if (acks === -1) return cannotAcknowledge(this.#options, leader) ? notLeader : append;
    if (acks === 0 || origin.kind !== 'client' || !canBeReplaced(leader)) return append;
    if (contact.isLost || lifecycle.mayBeDeposed) return mayBeReplaced;
    const rejectedMs = this.#rejectedMs.get(origin.connection);
    return rejectedMs !== undefined && clock.monotonicMs() - rejectedMs < pipelinedWithinMs ? wouldOvertake : append;
  }

  /**
   * Records a batch's final verdict. An `acks=1` producer has no sequence numbers, so after a rejection, only a new connection
   * tells its retries from the batches that were already on their way.
   */
  onDecided({ replica: { leader }, acks, origin }: Write, verdict: WriteVerdict): void {
    if (acks !== 1 || origin.kind !== 'client' || !canBeReplaced(leader)) return;
    const { clock, contact } = this.#options;
    const { connection } = origin;
    if (verdict === append) contact.onWrite(leader.maximalIsr);
    else if (verdict === mayBeReplaced) {
      this.#rejectedMs.set(connection, Math.max(this.#rejectedMs.get(connection) ?? -Infinity, clock.monotonicMs()));
    } else if (verdict === wouldOvertake) {
      sometimes('broker: batch kept from overtaking a rejected one');
      this.#rejectedMs.set(connection, Infinity);
      connection.closeGracefully('its later batches must not overtake one that was rejected');
    }
  }

  #holdOf({ replica, acks }: Write): Promise<void> | null {
    const { handovers, contact } = this.#options;
    const hold = handovers.whenWritesResume(replica) ?? (acks === -1 ? null : replica.whenHoldEnds);
    return hold ?? (acks === 1 && canBeReplaced(replica.leader) ? contact.whenHoldEnds : null);
  }
}

function canBeReplaced(leader: PartitionLeader | null): leader is PartitionLeader {
  return leader !== null && leader.maximalIsr.size > 1;
}
