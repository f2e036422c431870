/**
 * Finds the partitions in which this broker has records that have stayed uncommitted for a while. Another in-sync replica may
 * lack them, so heartbeats report them, and the controller avoids electing that one.
 */
import type { Offset, Timer, Timers } from '@jackdaw/base';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';
import type { Partition } from './partition.ts';

type Tail = BrokerHeartbeatRequest['uncommittedTails'][number];

const checkIntervalMs = 250;
/** Bounds the size of a heartbeat. */
const maxTails = 4_000;

export class UncommittedTails {
  readonly #timers: Timers;
  readonly #onChange: () => void;
  /** The replicas that may have uncommitted records, each with its log end offset at the last check, or 0 before the first. */
  readonly #watched = new Map<Partition, Offset>();
  #tails: Tail[] = [];
  #timer: Timer | null = null;

  constructor(timers: Timers, onChange: () => void) {
    this.#timers = timers;
    this.#onChange = onChange;
  }

  get report(): Tail[] {
    return this.#tails;
  }

  /** Called when the replica has received records from its leader, or from a producer that does not wait for followers. */
  onReceived(replica: Partition): void {
    if (!this.#watched.has(replica)) this.#watched.set(replica, 0);
    this.#timer ??= this.#timers.setTimer(checkIntervalMs, () => this.#check());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const tails: Tail[] = [];
    for (const [replica, earlierEndOffset] of this.#watched) {
      const { topicId, partition, leaderEpoch, highWatermark, role, desired } = replica;
      const endOffset = role.kind === 'none' ? 0 : replica.bounds.logEndOffset;
      if (endOffset <= highWatermark || desired.state.isr.length < 2) this.#watched.delete(replica);
      else {
        this.#watched.set(replica, endOffset);
        if (earlierEndOffset <= highWatermark || tails.length === maxTails) continue;
        tails.push({ topicId, partition, leaderEpoch, endOffset, earlierEndOffset });
      }
    }
    const isSame = tails.length === this.#tails.length && tails.every((tail, i) => isSameTail(tail, this.#tails[i]));
    this.#tails = tails;
    this.#timer = this.#watched.size === 0 ? null : this.#timers.setTimer(checkIntervalMs, () => this.#check());
    if (!isSame) this.#onChange();
  }
}

function isSameTail(a: Tail, b: Tail | undefined): boolean {
  return a.endOffset === b?.endOffset && a.earlierEndOffset === b.earlierEndOffset;
}
