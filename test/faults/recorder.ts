/**
 * Records a run's history. It also tracks, while the run is in progress, the number of acknowledged records and how long each
 * partition goes without an acknowledgement.
 */
import type { History, HistoryEvent, Key } from '@jackdaw/sim';

export class Recorder implements History {
  readonly idempotent = new Set<string>();
  readonly events: HistoryEvent[] = [];
  acknowledged = 0;
  /** The number of sends that were not acknowledged, counting only the producers that retry for a full minute. */
  failed = 0;
  readonly #meters = new Set<GapMeter>();

  add(event: HistoryEvent): void {
    this.events.push(event);
  }

  /** Records an acknowledged send. `sentMs` is on the monotonic clock. */
  addAcknowledgement(value: string, { key, offset, sentMs }: { key: Key; offset: number; sentMs: number }): void {
    this.events.push({ op: 'send', type: 'ok', value, offset });
    this.acknowledged++;
    for (const meter of this.#meters) meter.onAcknowledged(key, sentMs);
  }

  /** Starts measuring the gaps between acknowledgements for these partitions. */
  startMeter(keys: readonly Key[]): GapMeter {
    const meter = new GapMeter(keys, () => this.#meters.delete(meter));
    this.#meters.add(meter);
    return meter;
  }
}

/** A period in which a partition acknowledged no records. */
export interface Gap {
  readonly key: Key;
  readonly ms: number;
  /** The wall-clock end of the gap, for correlation with the brokers' logs. */
  readonly endedAt: Date;
}

/** Measures the longest gap between two acknowledgements in the same partition. The meter's start and stop also bound a gap. */
export class GapMeter {
  readonly #onStop: () => void;
  readonly #startMs = performance.now();
  readonly #lastMs: Map<Key, number>;
  #longest: Gap | undefined;
  readonly #counts = new Map<Key, number>();

  constructor(keys: readonly Key[], onStop: () => void) {
    this.#lastMs = new Map(keys.map((key) => [key, this.#startMs]));
    this.#onStop = onStop;
  }

  onAcknowledged(key: Key, sentMs: number): void {
    if (!this.#lastMs.has(key)) return;
    this.#endGap(key);
    if (sentMs >= this.#startMs) this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  #endGap(key: Key): void {
    const nowMs = performance.now();
    const ms = nowMs - (this.#lastMs.get(key) ?? nowMs);
    if (this.#longest === undefined || ms > this.#longest.ms) this.#longest = { key, ms, endedAt: new Date() };
    this.#lastMs.set(key, nowMs);
  }

  /** Whether every partition has acknowledged at least `count` records that were sent after the meter started. */
  hasSeen(count: number): boolean {
    return [...this.#lastMs.keys()].every((key) => (this.#counts.get(key) ?? 0) >= count);
  }

  /** Stops the meter and returns the longest gap in any partition, or undefined if it has no partitions. */
  stop(): Gap | undefined {
    this.#onStop();
    for (const key of this.#lastMs.keys()) this.#endGap(key);
    return this.#longest;
  }
}

/** Returns the nearest-rank percentile for a `share` between 0 and 1, or NaN for an empty list. The list need not be sorted. */
export function percentile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? Number.NaN;
}
