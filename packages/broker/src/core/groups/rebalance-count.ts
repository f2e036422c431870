/**
 * Counts rebalances of this broker's groups of one type. Each record with a new group epoch is one rebalance.
 */
import type { CoordinatorRecord } from '@jackdaw/coordinator';
import { RateMeter } from '@jackdaw/metadata';

/** The same sample windows as Kafka's rate metrics. */
const windows = { count: 2, lengthMs: 30_000 };

export class RebalanceCount {
  readonly #recordType: number | null;
  #count = 0;
  readonly #rate = new RateMeter(windows);

  /** `recordType` is the type of the record that holds the group epoch. */
  constructor(recordType: number | null) {
    this.#recordType = recordType;
  }

  onAppend(records: readonly CoordinatorRecord[], nowMs: number): void {
    for (const { key, value } of records) {
      if (value === null || key[0] !== 0 || key[1] !== this.#recordType) continue;
      this.#count += 1;
      this.#rate.record(1, nowMs);
    }
  }

  stats(nowMs: number): { readonly count: number; readonly perSecond: number } {
    return { count: this.#count, perSecond: this.#rate.perSecond(nowMs) };
  }
}
