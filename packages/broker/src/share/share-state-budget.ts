/**
 * Bounds the record state of all share partitions that a broker leads, by limiting how many records members acquire.
 *
 * An acquired record is charged in advance for the state that its acknowledgement can leave, so acknowledgements are never
 * rejected. The share coordinator keeps that state after the last member has left, so a fragmented partition stays charged after
 * it is unloaded. Once the limit is reached, a user may still acquire while holding less than what is left of a reserve.
 */
import type { Clock } from '@jackdaw/base';
import { allowanceOf } from '../coordinators/reserve.ts';

/** Estimated memory of one range of records on the leader, including a write in progress. */
export const bytesPerRange = 256;
/** An unloaded partition with at most this many ranges is not tracked. */
const maxUntrackedRanges = 16;
const recheckIntervalMs = 100;

export interface ShareStateBudgetOptions {
  readonly maxBytes: number;
  readonly clock: Clock;
  /** Called when a user can acquire no more records. */
  readonly onExhausted: (owner: string) => void;
}

/** Resolves to the number of ranges that the share coordinator still stores for an unloaded partition. */
export type CountStoredRanges = () => Promise<number>;

interface Charge {
  /** The user who last acquired records; empty for state that was only loaded. */
  readonly owner: string;
  readonly ranges: number;
}

export class ShareStateBudget {
  readonly #options: ShareStateBudgetOptions;
  readonly #maxRanges: number;
  readonly #charges = new Map<string, Charge>();
  /** The partition that was checked longest ago comes first. */
  readonly #unloaded = new Map<string, CountStoredRanges>();
  readonly #rangesByOwner = new Map<string, number>();
  #usedRanges = 0;
  #nextRecheckMs = -Infinity;

  constructor(options: ShareStateBudgetOptions) {
    this.#options = options;
    this.#maxRanges = Math.floor(options.maxBytes / bytesPerRange);
  }

  /** How many more records the user may acquire. */
  roomFor(owner: string): number {
    const free = this.#maxRanges - this.#usedRanges;
    if (free < this.#maxRanges / 2) void this.#recheckUnloaded();
    const ownRanges = this.#rangesByOwner.get(owner) ?? 0;
    const usage = { limit: this.#maxRanges, used: this.#usedRanges, inherited: this.#rangesByOwner.get('') ?? 0 };
    // Each acquired record both adds to the user's ranges and shrinks the allowance.
    const fromReserve = Math.floor((allowanceOf(usage) - ownRanges) / 2);
    const room = Math.max(0, free, fromReserve);
    if (room === 0) this.#options.onExhausted(owner);
    return room;
  }

  /** Sets the size of a loaded partition. Without an owner, the previous one stays. */
  charge(id: string, ranges: number, owner?: string): void {
    this.#unloaded.delete(id);
    this.#set(id, ranges, owner);
  }

  /** The leader has dropped the partition, whose state remains in the share coordinator. */
  unload(id: string, countStored: CountStoredRanges): void {
    if ((this.#charges.get(id)?.ranges ?? 0) <= maxUntrackedRanges) this.charge(id, 0);
    else this.#unloaded.set(id, countStored);
  }

  /** Leaders are not told when a group is deleted or reset, so they ask about one unloaded partition at a time. */
  async #recheckUnloaded(): Promise<void> {
    const { clock } = this.#options;
    if (this.#unloaded.size === 0 || clock.monotonicMs() < this.#nextRecheckMs) return;
    const [id, countStored] = this.#unloaded.entries().next().value as [string, CountStoredRanges];
    this.#nextRecheckMs = Infinity;
    const stored = await countStored().catch(() => Infinity);
    this.#nextRecheckMs = clock.monotonicMs() + recheckIntervalMs;
    if (this.#unloaded.get(id) !== countStored) return;
    this.charge(id, Math.min(stored, this.#charges.get(id)?.ranges ?? 0));
    this.unload(id, countStored);
  }

  #set(id: string, ranges: number, newOwner: string | undefined): void {
    const before = this.#charges.get(id);
    const owner = newOwner ?? before?.owner ?? '';
    if (before !== undefined) this.#add(before.owner, -before.ranges);
    this.#add(owner, ranges);
    if (ranges === 0) this.#charges.delete(id);
    else this.#charges.set(id, { owner, ranges });
  }

  #add(owner: string, ranges: number): void {
    this.#usedRanges += ranges;
    const used = (this.#rangesByOwner.get(owner) ?? 0) + ranges;
    if (used === 0) this.#rangesByOwner.delete(owner);
    else this.#rangesByOwner.set(owner, used);
  }
}
