/**
 * Accumulates a batch's results: failures, coverage points, costs and determinism checks.
 */
import type { RequiredPoints } from '../profile.ts';
import type { SeedFailure, SeedOutcome } from './seed-outcome.ts';

/** What a resumed batch takes over from its earlier runs. */
export interface Checkpoint {
  readonly passed: ReadonlySet<number>;
  /** How often each coverage point was hit. */
  readonly sometimes: ReadonlyMap<string, number>;
}

export class Tally {
  readonly failures: SeedFailure[] = [];
  readonly sometimes: Map<string, number>;
  /** The number of seeds that hit each coverage point. */
  readonly seedsByPoint = new Map<string, number>();
  /** Distinct seeds that were run, including those that passed before the batch was resumed. */
  seeds: number;
  /** The seeds that passed before the batch was resumed. */
  readonly resumedSeeds: ReadonlySet<number>;
  /** Seeds that were run twice and compared. */
  compared = 0;
  cpuMs = 0;
  /** The number of runs, including repeats. */
  runs = 0;
  virtualMs = 0;
  events = 0;
  readonly #hashes = new Map<number, string>();
  readonly #cpuMsOfRuns: number[] = [];

  constructor(checkpoint?: Checkpoint) {
    this.resumedSeeds = checkpoint?.passed ?? new Set();
    this.seeds = this.resumedSeeds.size;
    this.sometimes = new Map(checkpoint?.sometimes);
  }

  /** Adds a run's outcome. A repeated seed's hash is compared with that of its first run. */
  add(outcome: SeedOutcome): void {
    this.runs++;
    this.cpuMs += outcome.cpuMs;
    this.virtualMs += outcome.virtualMs;
    this.events += outcome.events;
    this.#cpuMsOfRuns.push(outcome.cpuMs);
    const before = this.#hashes.get(outcome.seed);
    if (before !== undefined) {
      this.compared++;
      if (before !== outcome.hash) this.failures.push(difference(outcome, before));
      return;
    }
    if (!this.resumedSeeds.has(outcome.seed)) this.seeds++;
    this.#hashes.set(outcome.seed, outcome.hash);
    if (outcome.failure !== null) this.failures.push(outcome.failure);
    for (const [name, count] of outcome.sometimes) {
      this.sometimes.set(name, (this.sometimes.get(name) ?? 0) + count);
      this.seedsByPoint.set(name, (this.seedsByPoint.get(name) ?? 0) + 1);
    }
  }

  /** The trace hash of each seed's first run. */
  get hashes(): ReadonlyMap<number, string> {
    return this.#hashes;
  }

  passedSeeds(): number[] {
    const seeds = new Set([...this.resumedSeeds, ...this.#hashes.keys()]);
    for (const { seed } of this.failures) seeds.delete(seed);
    return [...seeds];
  }

  /** Returns the coverage points in `catalogue` that no run has hit. */
  neverReached(catalogue: RequiredPoints): string[] {
    return [...catalogue.keys()].filter((name) => !this.sometimes.has(name));
  }

  /** Returns the coverage points that were not hit, even though a batch of this size is required to hit them. */
  missed(catalogue: RequiredPoints): string[] {
    return [...catalogue].filter(([name, seeds]) => this.seeds >= seeds && !this.sometimes.has(name)).map(([name]) => name);
  }

  /** Returns the CPU time per run at the given quantile, from 0 to 1. */
  cpuMsAt(quantile: number): number {
    const sorted = this.#cpuMsOfRuns.toSorted((a, b) => a - b);
    return sorted[Math.min(sorted.length - 1, Math.floor(quantile * sorted.length))] ?? 0;
  }
}

function difference(outcome: SeedOutcome, before: string): SeedFailure {
  const ending = outcome.failure === null ? 'no failure' : `${outcome.failure.check}: ${outcome.failure.detail}`;
  return { seed: outcome.seed, check: 'Determinism', detail: `hash ${before}, again ${outcome.hash || 'none'} (${ending})` };
}
