/**
 * Charges the share partitions that a broker leads to the `shareState` pool, which limits how many records members acquire.
 *
 * An acquired record is charged in advance for the state that its acknowledgement can leave, so acknowledgements are never
 * rejected. The share coordinator keeps that state after the last member has left, so a fragmented partition stays charged after
 * it is unloaded.
 */
import { noOwner, Quota, type Clock, type Ledger } from '@jackdaw/base';

/** Estimated memory of one range of records on the leader, including a write in progress. */
export const bytesPerRange = 256;
/** An unloaded partition with at most this many ranges is not tracked. */
const maxUntrackedRanges = 16;
const recheckIntervalMs = 100;

export interface ShareStateChargesOptions {
  readonly ledger: Ledger;
  readonly clock: Clock;
  /** Called when a user can acquire no more records. */
  readonly onExhausted: (owner: string) => void;
}

/** Resolves to the number of ranges that the share coordinator still stores for an unloaded partition. */
export type CountStoredRanges = () => Promise<number>;

interface Charge {
  /** The user who last acquired records; `noOwner` for state that was only loaded. */
  readonly owner: string;
  readonly ranges: number;
}

export class ShareStateCharges {
  readonly #options: ShareStateChargesOptions;
  readonly #quota: Quota;
  readonly #charges = new Map<string, Charge>();
  /** The partition that was checked longest ago comes first. */
  readonly #unloaded = new Map<string, CountStoredRanges>();
  #nextRecheckMs = -Infinity;

  constructor(options: ShareStateChargesOptions) {
    this.#options = options;
    this.#quota = new Quota(options.ledger);
  }

  /** How many more records the user may acquire. */
  roomFor(owner: string): number {
    const { ledger } = this.#options;
    if (ledger.used > ledger.capacity / 2) void this.#recheckUnloaded();
    const room = Math.floor(this.#quota.roomFor(owner) / bytesPerRange);
    if (room === 0) this.#options.onExhausted(owner);
    return room;
  }

  /**
   * Sets the number of ranges that a loaded partition is charged for. If `owner` is omitted, the same user as before is charged.
   */
  charge(id: string, ranges: number, owner?: string): void {
    this.#unloaded.delete(id);
    this.#set(id, ranges, owner);
  }

  /** The leader has dropped the partition, whose state remains in the share coordinator. */
  unload(id: string, countStored: CountStoredRanges): void {
    if ((this.#charges.get(id)?.ranges ?? 0) <= maxUntrackedRanges) this.charge(id, 0);
    else this.#unloaded.set(id, countStored);
  }

  /**
   * Asks the share coordinator how much state one unloaded partition still has, and lowers its charge. Polling is needed because
   * leaders are not notified when a group is deleted or reset.
   */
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
    const { ledger } = this.#options;
    const before = this.#charges.get(id);
    const owner = newOwner ?? before?.owner ?? noOwner;
    if (before !== undefined) ledger.add(before.owner, -before.ranges * bytesPerRange);
    ledger.add(owner, ranges * bytesPerRange);
    if (ranges === 0) this.#charges.delete(id);
    else this.#charges.set(id, { owner, ranges });
  }
}
