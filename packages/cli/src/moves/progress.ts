/**
 * Measures reassignment progress by comparing the new replicas' sizes with the largest existing replica's.
 *
 * Brokers report sizes, not rates. The rate is computed from recent samples, so the first sample has none.
 */
import { maxOf } from '@jackdaw/base';
import {
  storageFanOut,
  partitionKey,
  type BrokerFanOut,
  type BrokerStorage,
  type Cluster,
  type OngoingReassignment,
} from '@jackdaw/client';

export interface MoveProgress extends OngoingReassignment {
  /** The target brokers that are down or unresponsive. */
  readonly waitsFor: readonly number[];
  /** The total number of bytes to copy to all new replicas. Null if no source broker reports a size. */
  readonly totalBytes: number | null;
  readonly movedBytes: number;
  /** Null until there are two samples. */
  readonly bytesPerSecond: number | null;
}

/** The number of samples over which the rate is computed. */
const maxSamples = 10;

interface Sample {
  readonly atMs: number;
  readonly moved: ReadonlyMap<string, number>;
}

/** The brokers' reports about their log directories. */
export interface StorageReports {
  readonly storage: ReadonlyMap<number, BrokerStorage>;
  /** The brokers that are down or unresponsive. */
  readonly silent: ReadonlySet<number>;
}

export class ProgressMeter {
  readonly #fanOut: BrokerFanOut<BrokerStorage>;
  #samples: Sample[] = [];
  #reports: StorageReports = { storage: new Map(), silent: new Set() };

  constructor(cluster: Cluster) {
    this.#fanOut = storageFanOut(cluster);
  }

  /** The reports from the latest sample. */
  get reports(): StorageReports {
    return this.#reports;
  }

  async sample(ongoing: readonly OngoingReassignment[]): Promise<MoveProgress[]> {
    const silent = new Set<number>();
    const storage = await this.#fanOut.ask(new Set(ongoing.flatMap(({ replicas }) => replicas)), (id) => silent.add(id));
    return this.measure(ongoing, { storage, silent });
  }

  /** Takes a sample from reports that the caller has already fetched. */
  measure(ongoing: readonly OngoingReassignment[], reports: StorageReports): MoveProgress[] {
    this.#reports = reports;
    const sizes = new Map([...reports.storage].map(([id, storage]) => [id, sizesIn(storage)]));
    const moved = new Map<string, number>();
    const measured = ongoing.map((move) => {
      const size = (id: number): number | undefined => sizes.get(id)?.get(partitionKey(move.topic, move.partition));
      const old = move.replicas.filter((id) => !move.adding.includes(id)).flatMap((id) => size(id) ?? []);
      const whole = old.length === 0 ? null : maxOf(old);
      const movedBytes = move.adding.reduce((sum, id) => sum + Math.min(size(id) ?? 0, whole ?? Number.POSITIVE_INFINITY), 0);
      moved.set(partitionKey(move.topic, move.partition), movedBytes);
      const waitsFor = move.adding.filter((id) => reports.silent.has(id));
      return { ...move, waitsFor, movedBytes, totalBytes: whole === null ? null : whole * move.adding.length };
    });
    this.#samples = [...this.#samples, { atMs: performance.now(), moved }].slice(-maxSamples);
    return measured.map((move) => ({ ...move, bytesPerSecond: this.#rateOf(partitionKey(move.topic, move.partition)) }));
  }

  #rateOf(key: string): number | null {
    const samples = this.#samples.filter(({ moved }) => moved.has(key));
    const [first, last] = [samples[0], samples.at(-1)];
    if (first === undefined || last === undefined || last.atMs <= first.atMs) return null;
    const bytes = (last.moved.get(key) ?? 0) - (first.moved.get(key) ?? 0);
    return Math.max(0, (bytes * 1_000) / (last.atMs - first.atMs));
  }
}

function sizesIn({ directories }: BrokerStorage): ReadonlyMap<string, number> {
  const partitions = directories.flatMap((directory) => directory.partitions).filter(({ isFuture }) => !isFuture);
  return new Map(partitions.map(({ topic, partition, sizeBytes }) => [partitionKey(topic, partition), sizeBytes]));
}

/** Returns the reassignment rate in bytes per second of each broker that is limiting it to protect producers. */
export function heldRates(storage: ReadonlyMap<number, BrokerStorage>): ReadonlyMap<number, number> {
  return new Map(
    [...storage].flatMap(([id, { heldBytesPerSecond }]) =>
      heldBytesPerSecond === null ? [] : [[id, heldBytesPerSecond] as const],
    ),
  );
}

/** Returns the completed fraction from 0 to 1, or null if unknown. An empty partition counts as complete. */
export function shareOf({ movedBytes, totalBytes }: Pick<MoveProgress, 'movedBytes' | 'totalBytes'>): number | null {
  if (totalBytes === null) return null;
  return totalBytes === 0 ? 1 : Math.min(1, movedBytes / totalBytes);
}

/** Estimates the remaining time. Null if the size or rate is unknown, or the rate is zero. */
export function secondsLeft({ movedBytes, totalBytes, bytesPerSecond }: MoveProgress): number | null {
  if (totalBytes === null || bytesPerSecond === null || bytesPerSecond === 0) return null;
  return Math.max(0, totalBytes - movedBytes) / bytesPerSecond;
}
