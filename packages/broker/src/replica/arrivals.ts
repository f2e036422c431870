/**
 * Limits how many replicas that are being reassigned to this broker start at the same time.
 *
 * An operator may start a thousand reassignments at once. Each creates a log, with its own files and fsyncs, which would queue
 * ahead of the records that producers are waiting for. The next replica starts when an earlier one is in sync, or has made no
 * progress for a while, perhaps because its leader is down.
 */
import type { Clock, NodeId, Offset } from '@jackdaw/base';
import type { Partition } from './partition.ts';

/** Enough to keep the network busy, but few enough for a disk to create their files within milliseconds. */
export const mostArrivals = 4;
export const arrivalPatienceMs = 2_000;

type Arriving = Pick<Partition, 'isRemoved' | 'storageFailure'> & {
  readonly log: Pick<NonNullable<Partition['log']>, 'logEndOffset'> | null;
  readonly desired: { readonly state: Pick<Partition['desired']['state'], 'adding' | 'isr' | 'leader'> };
};

interface UnderWay {
  endOffset: Offset;
  sinceMs: number;
}

export class Arrivals {
  readonly #options: { readonly nodeId: NodeId; readonly clock: Clock };
  readonly #underWay = new Map<Arriving, UnderWay>();
  readonly #waiting = new Map<Arriving, () => void>();

  constructor(options: { readonly nodeId: NodeId; readonly clock: Clock }) {
    this.#options = options;
  }

  /** Returns a promise that resolves when the replica may start, or null if it may start immediately. */
  turnOf(replica: Arriving): Promise<void> | null {
    if (!this.#isArriving(replica)) return null;
    if (this.#underWay.size < mostArrivals) {
      this.#begin(replica);
      return null;
    }
    return new Promise((resolve) => this.#waiting.set(replica, resolve));
  }

  /** Called when the replica's state changes. Frees its slot if it is no longer being added. */
  onUpdate(replica: Arriving): void {
    if (this.#isArriving(replica)) return;
    const wasUnderWay = this.#underWay.delete(replica);
    const go = this.#waiting.get(replica);
    this.#waiting.delete(replica);
    go?.();
    if (wasUnderWay) this.#admit();
  }

  /** Frees the slots of replicas that have stopped making progress. Call it periodically. */
  look(): void {
    if (this.#waiting.size === 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    for (const [replica, progress] of this.#underWay) {
      const endOffset = replica.log?.logEndOffset ?? 0;
      if (endOffset !== progress.endOffset) Object.assign(progress, { endOffset, sinceMs: nowMs });
      else if (nowMs - progress.sinceMs >= arrivalPatienceMs) this.#underWay.delete(replica);
    }
    this.#admit();
  }

  /** Releases all waiting replicas. */
  close(): void {
    for (const go of this.#waiting.values()) go();
    this.#waiting.clear();
  }

  #admit(): void {
    for (const [replica, go] of this.#waiting) {
      if (this.#underWay.size >= mostArrivals) return;
      this.#waiting.delete(replica);
      this.#begin(replica);
      go();
    }
  }

  #begin(replica: Arriving): void {
    const sinceMs = this.#options.clock.monotonicMs();
    this.#underWay.set(replica, { endOffset: replica.log?.logEndOffset ?? 0, sinceMs });
  }

  /** Whether the replica is still being added. A leader or an in-sync replica is needed and never waits. */
  #isArriving({ desired, isRemoved, storageFailure }: Arriving): boolean {
    const { adding = [], isr, leader } = desired.state;
    const { nodeId } = this.#options;
    return !isRemoved && storageFailure === null && leader !== nodeId && adding.includes(nodeId) && !isr.includes(nodeId);
  }
}
