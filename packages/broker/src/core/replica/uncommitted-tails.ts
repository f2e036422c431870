/**
 * Finds the partitions in which this broker has records that have stayed uncommitted for a while. Another in-sync replica may
 * lack them, so heartbeats report them, and the controller avoids electing that one. A leader also estimates how long each of
 * its followers would need to catch up.
 */
import type { Clock, NodeId, Offset, Timer, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';
import { CatchUpEstimate, maxHandoverMs } from '@jackdaw/replication';
import type { Partition } from './partition.ts';
import { likelySuccessors } from './successors.ts';

type Tail = BrokerHeartbeatRequest['uncommittedTails'][number];

export interface UncommittedTailsOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly onChange: () => void;
}

const checkIntervalMs = 250;
/** Bounds the size of a heartbeat. */
const maxTails = 4_000;

export class UncommittedTails {
  readonly #options: UncommittedTailsOptions;
  /** The replicas that may have uncommitted records, each with its log end offset at the last check, or 0 before the first. */
  readonly #watched = new Map<Partition, Offset>();
  /** For each watched partition that this broker leads, an estimate for each follower. */
  #estimates = new Map<Partition, Map<NodeId, CatchUpEstimate>>();
  #tails: Tail[] = [];
  #timer: Timer | null = null;

  constructor(options: UncommittedTailsOptions) {
    this.#options = options;
  }

  get report(): Tail[] {
    return this.#tails;
  }

  /** The estimated time that this broker would need to hand over its backlog. Infinite if its successors have stalled. */
  get handoverMs(): number {
    const { image, nodeId } = this.#options;
    let longestMs = 0;
    for (const [{ leader }, estimates] of this.#estimates) {
      const successors = leader === null ? [] : likelySuccessors(image(), nodeId, leader);
      const times = successors.map((id) => estimates.get(id)?.catchUpMs ?? 0);
      if (times.length > 0)
        longestMs = Math.max(
          longestMs,
          times.reduce((a, b) => Math.min(a, b)),
        );
    }
    return longestMs;
  }

  /** Called when the replica has received records from its leader, or from a producer that does not wait for followers. */
  onReceived(replica: Partition): void {
    if (!this.#watched.has(replica)) this.#watched.set(replica, 0);
    this.#timer ??= this.#options.timers.setTimer(checkIntervalMs, () => this.#check());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const tails: Tail[] = [];
    const earlierEstimates = this.#estimates;
    this.#estimates = new Map();
    for (const [replica, earlierEndOffset] of this.#watched) {
      const { topicId, partition, leaderEpoch, highWatermark, role, desired } = replica;
      const endOffset = role.kind === 'none' ? 0 : replica.bounds.logEndOffset;
      if (endOffset <= highWatermark || desired.state.isr.length < 2) this.#watched.delete(replica);
      else {
        this.#watched.set(replica, endOffset);
        if (earlierEndOffset <= highWatermark) continue;
        const farBehindIds = this.#findFarBehind(replica, earlierEstimates.get(replica));
        if (tails.length < maxTails) tails.push({ topicId, partition, leaderEpoch, endOffset, earlierEndOffset, farBehindIds });
      }
    }
    const isSame = tails.length === this.#tails.length && tails.every((tail, i) => isSameTail(tail, this.#tails[i]));
    this.#tails = tails;
    this.#timer = this.#watched.size === 0 ? null : this.#options.timers.setTimer(checkIntervalMs, () => this.#check());
    if (!isSame) this.#options.onChange();
  }

  /** Updates a leader's estimates. Returns the in-sync followers that would need more than `maxHandoverMs` to catch up. */
  #findFarBehind(replica: Partition, earlier: Map<NodeId, CatchUpEstimate> | undefined): NodeId[] {
    const { leader, bounds } = replica;
    if (leader === null) return [];
    const estimates = new Map<NodeId, CatchUpEstimate>();
    for (const id of leader.committedIsr) {
      const progress = leader.follower(id);
      if (progress?.hasReported !== true) continue;
      const estimate = earlier?.get(id) ?? new CatchUpEstimate();
      estimate.observe(progress.fetchOffset, bounds.logEndOffset, this.#options.clock.monotonicMs());
      estimates.set(id, estimate);
    }
    this.#estimates.set(replica, estimates);
    return [...estimates].filter(([, { catchUpMs }]) => catchUpMs > maxHandoverMs).map(([id]) => id);
  }
}

function isSameTail(a: Tail, b: Tail | undefined): boolean {
  const isSameEnd = a.endOffset === b?.endOffset && a.earlierEndOffset === b.earlierEndOffset;
  return isSameEnd && a.farBehindIds.join() === b.farBehindIds.join();
}
