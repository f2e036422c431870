/**
 * Orders a mutant's seeds so that those most likely to detect it run first.
 *
 * A mutant may list the faults, settings and rare code paths that its bug needs. Seeds that meet the most needs come first,
 * cheapest first. If there are no needs, a greedy set of seeds that covers all known rare paths comes first, followed by the
 * rest in numerical order.
 */
import { costOf, fitOf, isAboutPlan, type Plan } from './plan-fit.ts';
import type { SeedRun } from './seed-runner.ts';

export interface Candidates {
  readonly plans: ReadonlyMap<number, Plan>;
  /** Earlier runs of some seeds, which show the rare paths that they reach. */
  readonly guides: readonly SeedRun[];
  readonly needs: readonly string[];
}

export function orderOf({ plans, guides, needs }: Candidates): number[] {
  const reachedPaths = new Map(guides.map(({ seed, sometimes }) => [seed, new Set(sometimes.map(([name]) => name))]));
  const neededPaths = needs.filter((need) => !isAboutPlan(need));
  const fits = new Map<number, number>();
  for (const [seed, plan] of plans) {
    const reached = neededPaths.filter((name) => reachedPaths.get(seed)?.has(name)).length;
    fits.set(seed, fitOf(plan, needs) + reached);
  }
  const fit = (seed: number): number => fits.get(seed) ?? 0;
  if (needs.length === 0) {
    const rank = new Map(coveringSeeds(reachedPaths).map((seed, at) => [seed, at]));
    return [...plans.keys()].toSorted((a, b) => (rank.get(a) ?? Infinity) - (rank.get(b) ?? Infinity) || a - b);
  }
  const cost = (seed: number): number => {
    const plan = plans.get(seed);
    return plan === undefined ? 0 : costOf(plan);
  };
  return [...plans.keys()].toSorted((a, b) => fit(b) - fit(a) || cost(a) - cost(b));
}

/** Greedy set cover: each next seed reaches the most paths not covered yet, with rarer paths weighted higher. */
function coveringSeeds(reachedPaths: ReadonlyMap<number, ReadonlySet<string>>): number[] {
  const frequency = new Map<string, number>();
  for (const names of reachedPaths.values()) for (const name of names) frequency.set(name, (frequency.get(name) ?? 0) + 1);
  const missing = new Set(frequency.keys());
  const covering: number[] = [];
  while (missing.size > 0) {
    let best: number | null = null;
    let most = 0;
    for (const [seed, names] of reachedPaths) {
      let gain = 0;
      for (const name of names) if (missing.has(name)) gain += 1 / Math.sqrt(frequency.get(name) ?? 1);
      if (gain > most) {
        most = gain;
        best = seed;
      }
    }
    if (best === null) return covering;
    covering.push(best);
    for (const name of reachedPaths.get(best) ?? []) missing.delete(name);
  }
  return covering;
}
