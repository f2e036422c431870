/**
 * Limits how many replicas that are being reassigned to this broker start at the same time.
 *
 * An operator may start a thousand reassignments at once. Each creates a log, with its own files and fsyncs, which would queue
 * ahead of the records that producers are waiting for. The next replica starts when an earlier one is in sync, or has made no
 * progress for a while, perhaps because its leader is down.
 */
import type { Clock, NodeId, Offset } from '@jackdaw/base';
import type { Partition } from './partition.ts';

/**
 * The most reassigned replicas that start on this broker at once. That is enough to keep the network busy, but few enough for a
 * disk to create their files within milliseconds.
 */
export const maxIncomingReplicas = 4;
/**
 * Replaces `maxIncomingReplicas` if reassignments have priority. It can be high, because a small replica holds its slot mostly
 * while waiting to join the ISR.
 */
export const maxUrgentIncomingReplicas = 32;
export const incomingStallTimeoutMs = 2_000;

type IncomingReplica = Pick<Partition, 'isRemoved' | 'storageFailure'> & {
  readonly log: Pick<NonNullable<Partition['log']>, 'logEndOffset'> | null;
  readonly desired: { readonly state: Pick<Partition['desired']['state'], 'adding' | 'isr' | 'leader'> };
};

interface Progress {
  endOffset: Offset;
  sinceMs: number;
}

interface LimiterOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly haveReassignmentsPriority?: () => boolean;
}

export class IncomingReplicaLimiter {
  readonly #options: LimiterOptions;
  readonly #inProgress = new Map<IncomingReplica, Progress>();
  readonly #waiting = new Map<IncomingReplica, () => void>();

  constructor(options: LimiterOptions) {
    this.#options = options;
  }

  /** Returns a promise that resolves when the replica may start, or null if it may start immediately. */
  turnOf(replica: IncomingReplica): Promise<void> | null {
    if (!this.#isIncoming(replica)) return null;
    if (this.#inProgress.size < this.#maxInProgress) {
      this.#begin(replica);
      return null;
    }
    return new Promise((resolve) => this.#waiting.set(replica, resolve));
  }

  /** Called when the replica's state changes. Frees its slot if it is no longer being added. */
  onUpdate(replica: IncomingReplica): void {
    if (this.#isIncoming(replica)) return;
    const wasInProgress = this.#inProgress.delete(replica);
    const go = this.#waiting.get(replica);
    this.#waiting.delete(replica);
    go?.();
    if (wasInProgress) this.#admit();
  }

  /** Frees the slots of replicas that have stopped making progress. Call it periodically. */
  releaseStalled(): void {
    if (this.#waiting.size === 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    for (const [replica, progress] of this.#inProgress) {
      const endOffset = replica.log?.logEndOffset ?? 0;
      if (endOffset !== progress.endOffset) Object.assign(progress, { endOffset, sinceMs: nowMs });
      else if (nowMs - progress.sinceMs >= incomingStallTimeoutMs) this.#inProgress.delete(replica);
    }
    this.#admit();
  }

  /** Releases all waiting replicas. */
  close(): void {
    for (const go of this.#waiting.values()) go();
    this.#waiting.clear();
  }

  get #maxInProgress(): number {
    return this.#options.haveReassignmentsPriority?.() === true ? maxUrgentIncomingReplicas : maxIncomingReplicas;
  }

  #admit(): void {
    for (const [replica, go] of this.#waiting) {
      if (this.#inProgress.size >= this.#maxInProgress) return;
      this.#waiting.delete(replica);
      this.#begin(replica);
      go();
    }
  }

  #begin(replica: IncomingReplica): void {
    const sinceMs = this.#options.clock.monotonicMs();
    this.#inProgress.set(replica, { endOffset: replica.log?.logEndOffset ?? 0, sinceMs });
  }

  /** Whether the replica is still being added. A leader or an in-sync replica is needed and never waits. */
  #isIncoming({ desired, isRemoved, storageFailure }: IncomingReplica): boolean {
    const { adding = [], isr, leader } = desired.state;
    const { nodeId } = this.#options;
    return !isRemoved && storageFailure === null && leader !== nodeId && adding.includes(nodeId) && !isr.includes(nodeId);
  }
}
