/**
 * The decisions of one replica while its partition passes from a running leader to an elected successor (A32).
 *
 * The old leader stops appending for good, waits until the successor has its whole log, and resigns. That ends the followers'
 * fetches, and the replicas take up their new roles. In a planned move, the old leader also waits for the high watermark, so that
 * no waiting request fails. Each side gives up on its own when the other stops making progress.
 */
import { sometimes, type LeaderEpoch, type NodeId, type Offset } from '@jackdaw/base';
import type { FollowerProgress } from './follower-progress.ts';

export interface Election {
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly isPlanned: boolean;
}

/** Why a leader is replaced: by plan, because it is slow or its disk is full, or because it may be dead. */
export type HandoverCause = 'planned' | 'sick' | 'silent';

/** The partition as the old leader sees it. */
export interface OldLeaderView {
  readonly logEndOffset: Offset;
  readonly highWatermark: Offset;
  readonly successor: Pick<FollowerProgress, 'fetchOffset' | 'hasReported' | 'openFetches'>;
  /** False if a sick disk, a dead broker or a small ISR holds the high watermark back. */
  readonly canCommit: boolean;
}

/** The partition as a follower of the old leader sees it. */
export interface FollowerView {
  readonly logEndOffset: Offset;
  /** False once the old leader has ended the fetch, or the stream has broken. */
  readonly mayReceive: boolean;
}

export type HandoverStep =
  | { readonly kind: 'wait' }
  | { readonly kind: 'finish' }
  /** The old leader resigns although its successor may lack the records from `receivedOffset` on. */
  | { readonly kind: 'abandon'; readonly receivedOffset: Offset };

/** A handover is given up after this long without progress. */
export const handoverStallMs = 1_000;
/** The limit for a sick or silent leader's handover. */
export const maxHandoverMs = 5_000;
/** A leader that the controller has lost is waited for only if it has sent this follower something within this time. */
const recentPushMs = 500;

const wait: HandoverStep = { kind: 'wait' };
const finish: HandoverStep = { kind: 'finish' };

export class Handover {
  /** `jackdaw.handover.timeout.ms` */
  readonly #plannedLimitMs: number;
  /** False once any election of this handover was for a sick or silent leader. */
  #isPlanned = true;
  #election: Election | null = null;
  /** Whether the successor has notified the old leader, which shows that it knows of its election. */
  #isSuccessorAware = false;
  /** A sum of offsets that grows while the handover makes progress. */
  #progress = -1;
  #stalledMs = 0;
  #elapsedMs = 0;

  constructor(plannedLimitMs: number) {
    this.#plannedLimitMs = plannedLimitMs;
  }

  /** The newest election that the old leader knows of. Null on a follower. */
  get election(): Election | null {
    return this.#election;
  }

  /** Called on the old leader when its metadata or a follower names a successor. */
  onElection(election: Election): void {
    this.#isPlanned &&= election.isPlanned;
    if (election.leaderEpoch <= (this.#election?.leaderEpoch ?? -1)) return;
    this.#isSuccessorAware &&= election.leaderId === this.#election?.leaderId;
    this.#election = election;
  }

  /** Called on a follower when it has reported an election to the old leader. */
  onNotified(cause: HandoverCause): void {
    this.#isPlanned &&= cause === 'planned';
  }

  /**
   * Whether a leader epoch that the old leader is about to apply makes its handover obsolete. A metadata snapshot can skip the
   * successor's epoch, and name the old leader again.
   */
  isSupersededBy(leaderEpoch: LeaderEpoch): boolean {
    return this.#election !== null && leaderEpoch >= this.#election.leaderEpoch;
  }

  /** Called on the old leader after a follower has reported an election. Returns whether that follower is the successor. */
  onNotice(followerId: NodeId): boolean {
    const isSuccessor = this.#election?.leaderId === followerId;
    this.#isSuccessorAware ||= isSuccessor;
    return isSuccessor;
  }

  /**
   * The successor holds writes until it leads. The old leader rejects them, but not before the successor is ready to hold the
   * retries: if it rejected one of those and accepted the next, they would be reordered.
   */
  isHoldingWrites(isSuccessor: boolean): boolean {
    return isSuccessor || (this.#election !== null && !this.#isSuccessorAware);
  }

  /** `elapsedMs` is the time since the previous poll. */
  pollAsFollower({ logEndOffset, mayReceive }: FollowerView, elapsedMs: number): HandoverStep {
    return !mayReceive || this.#isOverdue(logEndOffset, elapsedMs) ? finish : wait;
  }

  pollAsOldLeader({ logEndOffset, highWatermark, successor, canCommit }: OldLeaderView, elapsedMs: number): HandoverStep {
    const awaitsCommit = this.#election?.isPlanned === true && canCommit && highWatermark < logEndOffset;
    if (successor.fetchOffset >= logEndOffset && this.#isSuccessorAware && !awaitsCommit) {
      sometimes('broker: leadership handed over');
      return finish;
    }
    const hasLeft = successor.hasReported && successor.openFetches === 0;
    if (!hasLeft && !this.#isOverdue(successor.fetchOffset + highWatermark, elapsedMs)) return wait;
    sometimes('broker: successor took over without a handover');
    const receivedOffset = Math.max(successor.fetchOffset, highWatermark);
    return receivedOffset < logEndOffset ? { kind: 'abandon', receivedOffset } : finish;
  }

  #isOverdue(progress: number, elapsedMs: number): boolean {
    this.#stalledMs = progress === this.#progress ? this.#stalledMs + elapsedMs : 0;
    this.#progress = progress;
    this.#elapsedMs += elapsedMs;
    const limitMs = this.#isPlanned ? this.#plannedLimitMs : maxHandoverMs;
    const isLate = this.#stalledMs >= handoverStallMs || this.#elapsedMs >= limitMs;
    if (isLate) sometimes('broker: handover timed out');
    return isLate;
  }
}

/** Whether a follower defers its new role until the old leader has resigned. `quietMs` is the time since its last push. */
export function mustAwaitOldLeader(cause: HandoverCause, isSuccessor: boolean, quietMs: number): boolean {
  // Only a planned move needs the other followers, which let the old leader commit its last records.
  if (cause === 'planned') return true;
  return isSuccessor && (cause === 'sick' || quietMs < recentPushMs);
}
