/**
 * Orders a topic's subscribers by load, to pick the next one to receive or give up a partition.
 *
 * The least loaded members each receive one partition until they reach the next load level, whose members then join them. The
 * most loaded give up partitions in the same way, until the loads differ by at most one. The caller owns the loads and updates
 * them after each call.
 */
import type { Subscribers } from './subscriptions.ts';

/** Partition counts, indexed by member. */
export type Loads = Int32Array;

export class LoadOrder {
  readonly #loads: Loads;
  readonly #order: Int32Array;
  /**
   * The members in `#order` before this index are the ones that receive partitions. Each had the load `#receiverLoad` when the
   * current round began.
   */
  #receiversEnd = 0;
  #receiverLoad: number;
  #nextReceiver = 0;
  /**
   * The members in `#order` from this index up to `#giversEnd` are the ones that give up partitions. Members after `#giversEnd`
   * have nothing to give.
   */
  #giversStart: number;
  #giversEnd: number;
  #giverLoad: number;
  #nextGiver: number;

  constructor(subscribers: Subscribers, loads: Loads) {
    this.#loads = loads;
    this.#order = byLoad(subscribers, loads);
    this.#receiverLoad = this.#loadAt(0) - 1;
    this.#giversStart = this.#giversEnd = this.#order.length;
    this.#giverLoad = this.#loadAt(this.#order.length - 1) + 1;
    this.#nextGiver = this.#order.length - 1;
  }

  /** Whether moving another partition would not improve the balance. */
  get isEven(): boolean {
    return this.#giverLoad - this.#receiverLoad <= 1;
  }

  receiver(): number {
    if (this.#nextReceiver >= this.#receiversEnd) {
      this.#receiverLoad += 1;
      while (this.#receiversEnd < this.#order.length && this.#loadAt(this.#receiversEnd) === this.#receiverLoad) {
        this.#receiversEnd += 1;
      }
      this.#nextReceiver = 0;
    }
    return this.#order[this.#nextReceiver++] as number;
  }

  /** Returns the next most loaded member that has a partition to give, or null if there is none. */
  giver(canGive: (member: number) => boolean): number | null {
    for (;;) {
      if (this.#nextGiver < this.#giversStart) this.#widenGivers();
      if (this.#nextGiver < 0) return null;
      const position = this.#nextGiver--;
      const member = this.#order[position] as number;
      if (canGive(member)) return member;
      this.#giversEnd -= 1;
      this.#order[position] = this.#order[this.#giversEnd] as number;
      this.#order[this.#giversEnd] = member;
    }
  }

  #widenGivers(): void {
    const isEmpty = this.#giversEnd <= this.#giversStart && this.#giversStart > 0;
    this.#giverLoad = isEmpty ? this.#loadAt(this.#giversStart - 1) : this.#giverLoad - 1;
    while (this.#giversStart > 0 && this.#loadAt(this.#giversStart - 1) === this.#giverLoad) this.#giversStart -= 1;
    this.#nextGiver = this.#giversEnd - 1;
  }

  #loadAt(position: number): number {
    return this.#loads[this.#order[position] as number] as number;
  }
}

/** Returns the minimum and maximum load among the subscribers. */
export function loadRange(subscribers: Subscribers, loads: Loads): readonly [least: number, greatest: number] {
  let least = Number.POSITIVE_INFINITY;
  let greatest = 0;
  for (const member of subscribers) {
    const load = loads[member] as number;
    if (load < least) least = load;
    if (load > greatest) greatest = load;
  }
  return [least, greatest];
}

/** Sorts subscribers by load, then by index. Uses a counting sort when the loads are close together. */
function byLoad(subscribers: Subscribers, loads: Loads): Int32Array {
  const [least, greatest] = loadRange(subscribers, loads);
  if (greatest - least > subscribers.length) {
    return Int32Array.from(subscribers).sort((one, other) => (loads[one] as number) - (loads[other] as number) || one - other);
  }
  const starts = new Int32Array(greatest - least + 2);
  for (const member of subscribers) (starts[(loads[member] as number) - least + 1] as number) += 1;
  for (let i = 1; i < starts.length; i++) (starts[i] as number) += starts[i - 1] as number;
  const order = new Int32Array(subscribers.length);
  for (const member of subscribers) {
    const bucket = (loads[member] as number) - least;
    order[starts[bucket] as number] = member;
    (starts[bucket] as number) += 1;
  }
  return order;
}
