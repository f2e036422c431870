/** Estimates how long a follower would need for the rest of its leader's log if writes stopped, from its recent pace. */
import type { Offset } from '@jackdaw/base';
import { drainStallMs } from './backlog-drain.ts';

interface Sample {
  readonly fetchOffset: Offset;
  readonly ms: number;
}

/** The pace is measured over one to two of these. A follower that confirms nothing for a whole one has stalled. */
const windowMs = drainStallMs;
const minMeasuredMs = 1_000;

export class CatchUpEstimate {
  /** The follower's positions at the start of the previous window and the current one. Null while it keeps pace. */
  #samples: readonly [Sample, Sample] | null = null;
  #earlierEndOffset: Offset = 0;
  #catchUpMs = 0;

  /** 0 if the follower keeps pace or has only just fallen behind, and infinite if it has stalled. */
  get catchUpMs(): number {
    return this.#catchUpMs;
  }

  observe(fetchOffset: Offset, logEndOffset: Offset, nowMs: number): void {
    const isKeepingPace = fetchOffset >= this.#earlierEndOffset;
    this.#earlierEndOffset = logEndOffset;
    this.#catchUpMs = 0;
    if (isKeepingPace) {
      this.#samples = null;
      return;
    }
    const sample = { fetchOffset, ms: nowMs };
    this.#samples ??= [sample, sample];
    if (nowMs - this.#samples[1].ms >= windowMs) this.#samples = [this.#samples[1], sample];
    const [oldest] = this.#samples;
    const [records, measuredMs] = [fetchOffset - oldest.fetchOffset, nowMs - oldest.ms];
    if (records <= 0) this.#catchUpMs = measuredMs >= windowMs ? Infinity : 0;
    else if (measuredMs >= minMeasuredMs) this.#catchUpMs = ((logEndOffset - fetchOffset) * measuredMs) / records;
  }
}
