/**
 * Counts rebalances of this broker's KIP-848 consumer groups. Each record with a new group epoch is one rebalance.
 */
import type { CoordinatorRecord } from '@jackdaw/coordinator';
import { RateMeter } from '@jackdaw/metadata';
import { consumerGroupMetadataKey } from '@jackdaw/protocol';

/** The same sample windows as Kafka's rate metrics. */
const windows = { count: 2, lengthMs: 30_000 };

export class RebalanceCount {
  #count = 0;
  readonly #rate = new RateMeter(windows);

  onAppend(records: readonly CoordinatorRecord[], nowMs: number): void {
    for (const { key, value } of records) {
      if (value === null || key[0] !== 0 || key[1] !== consumerGroupMetadataKey.key) continue;
      this.#count += 1;
      this.#rate.record(1, nowMs);
    }
  }

  stats(nowMs: number): { readonly count: number; readonly perSecond: number } {
    return { count: this.#count, perSecond: this.#rate.perSecond(nowMs) };
  }
}
