/**
 * Checks that each scenario reaches the coverage points that it declares.
 *
 * A batch has only a few seeds of each scenario, and a single run often misses its point. So a scenario that has not reached all
 * its points gets further seeds, one at a time. It fails only after so many runs that bad luck is no explanation.
 */
import type { Rotation } from '../profile.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import type { SeedOutcome } from './seed-outcome.ts';

/** A scenario that reaches a point in one run of fourteen misses it in all of these runs once in 1,600 batches. */
export const maxRunsPerScenario = 100;

interface Progress {
  readonly seeds: Set<number>;
  readonly missing: Set<string>;
}

export class ScenarioCoverage {
  readonly #scenarioOf: Rotation['scenarioOf'];
  readonly #progress: ReadonlyMap<Scenario, Progress>;

  constructor({ scenarios, scenarioOf }: Rotation) {
    this.#scenarioOf = scenarioOf;
    this.#progress = new Map(scenarios.map((scenario) => [scenario, { seeds: new Set(), missing: new Set(scenario.reaches) }]));
  }

  add({ seed, sometimes }: SeedOutcome): void {
    const progress = this.#progress.get(this.#scenarioOf(seed));
    progress?.seeds.add(seed);
    for (const [point] of sometimes) progress?.missing.delete(point);
  }

  /** Returns a new seed, `firstSeed` or higher, for each scenario that needs another run. */
  nextSeeds(firstSeed: number): number[] {
    return [...this.#progress].flatMap(([scenario, { seeds, missing }]) => {
      if (missing.size === 0 || seeds.size >= maxRunsPerScenario) return [];
      let seed = firstSeed;
      while (this.#scenarioOf(seed) !== scenario || seeds.has(seed)) seed++;
      return [seed];
    });
  }

  /** Describes each point that its scenario has missed in all the runs that it may have. */
  get missed(): string[] {
    return [...this.#progress].flatMap(([{ name }, { seeds, missing }]) =>
      seeds.size < maxRunsPerScenario ? [] : [...missing].map((point) => `${point} (in ${seeds.size} runs of ${name})`),
    );
  }
}
