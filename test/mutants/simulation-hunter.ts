/**
 * Tries to detect a mutant by running the cluster simulator on its saved plan, and then on one seed after another, until
 * a run fails.
 *
 * Each kill is confirmed by checking that the same seed passes without the mutant. A seed that fails there too is reported
 * separately, and the search continues. For a surviving mutant, it reports how many seeds behaved differently at all. None
 * means that the simulator does not reach the code; many means that it does, but no check detects the bug.
 */
import { readBaseline, writeBaseline } from './baseline.ts';
import { PristineFailure, shortened, type Hunter, type Verdict } from './hunt.ts';
import type { Mutant } from './mutant.ts';
import type { ScratchTree } from './scratch-tree.ts';
import type { Plan } from './plan-fit.ts';
import { orderOf } from './seed-order.ts';
import { runSeeds, type SeedRun } from './seed-runner.ts';

export interface SimulationOptions {
  readonly seeds: number;
  /** The maximum number of seeds to try, starting with those that suit the mutant best. */
  readonly maxTries: number;
  readonly firstSeed: number;
  /** The number of seeds that the unmutated tree must pass first. */
  readonly baselineSeeds: number;
  /** The file that caches the seeds' results without a mutant. */
  readonly baselineFile: string | undefined;
  readonly onUnsound: (mutant: Mutant, seed: number) => void;
}

const planner = 'packages/sim/dist/src/cluster/draw-plan.js';
/** The CPU time after which a seed is considered hung. It is a hundred times that of the slowest seeds. */
const seedLimitMs = 120_000;

export class SimulationHunter implements Hunter {
  readonly #options: SimulationOptions;
  /** The results of the unmutated tree for the seeds run so far. */
  readonly #controls = new Map<number, SeedRun>();
  /** Known runs, which show the rare paths that each seed reaches. */
  readonly #guides = new Map<number, SeedRun>();
  readonly #plans = new Map<number, Plan>();

  constructor(options: SimulationOptions) {
    this.#options = options;
  }

  async expectPass(pristine: ScratchTree): Promise<void> {
    const { baselineSeeds, firstSeed, baselineFile, seeds: count } = this.#options;
    const { drawPlan } = (await import(pristine.path(planner))) as { drawPlan: (seed: number) => Plan };
    for (let seed = firstSeed; seed < firstSeed + count; seed++) this.#plans.set(seed, drawPlan(seed));
    const { runs, isCurrent, guides } = readBaseline(baselineFile, pristine);
    for (const run of [...guides, ...runs]) this.#guides.set(run.seed, run);
    if (isCurrent) for (const run of runs) this.#controls.set(run.seed, run);
    const seeds = Array.from({ length: baselineSeeds }, (_, i) => firstSeed + i);
    await this.#runControls(pristine, seeds);
    this.#save(pristine);
    const failed = [...this.#controls.values()].find(({ failure }) => failure !== null);
    if (failed === undefined) return;
    const { seed, failure } = failed;
    throw new PristineFailure(`seed ${seed} fails without any mutant: ${failure?.check} ${shortened(failure?.detail ?? '')}`);
  }

  async hunt(mutated: ScratchTree, mutant: Mutant, pristine: ScratchTree): Promise<Verdict> {
    const kill = mutant.plan === '' ? null : await killByPlan(mutated, mutant.plan, pristine);
    if (kill !== null) return kill;
    const waiting = this.#seedsFor(mutant).slice(0, this.#options.maxTries);
    let tried = 0;
    let diverged = 0;
    let compared = 0;
    while (waiting.length > 0) {
      const found = await firstFailure(mutated, waiting, (run) => {
        waiting.shift();
        tried++;
        if (!this.#guides.has(run.seed) && run.hash !== '') this.#guides.set(run.seed, run);
        const control = this.#controls.get(run.seed);
        if (control !== undefined) compared++;
        if (control !== undefined && control.hash !== run.hash) diverged++;
      });
      if (found === null) break;
      const { seed, failure } = found;
      await this.#runControls(pristine, [seed]);
      if (this.#controls.get(seed)?.failure === null) {
        return { kind: 'killed', by: failure?.check ?? '', seed, detail: shortened(failure?.detail ?? ''), tried };
      }
      this.#options.onUnsound(mutant, seed);
    }
    this.#save(pristine);
    return { kind: 'alive', tried, compared, diverged };
  }

  #save(pristine: ScratchTree): void {
    const runs = [...this.#controls.values()];
    const guides = [...this.#guides.values()].filter(({ seed }) => !this.#controls.has(seed));
    writeBaseline(this.#options.baselineFile, pristine, { runs, guides });
  }

  #seedsFor({ needs }: Mutant): number[] {
    return orderOf({ plans: this.#plans, guides: [...this.#guides.values()], needs });
  }

  async #runControls(pristine: ScratchTree, seeds: readonly number[]): Promise<void> {
    const unknown = seeds.filter((seed) => !this.#controls.has(seed));
    const onRun = (run: SeedRun): boolean => {
      this.#controls.set(run.seed, run);
      this.#guides.set(run.seed, run);
      return true;
    };
    await runSeeds(pristine, { seeds: unknown, onRun, seedLimitMs });
  }
}

/** Returns null unless the saved plan fails with the mutant and passes without it. */
async function killByPlan(mutated: ScratchTree, planFile: string, pristine: ScratchTree): Promise<Verdict | null> {
  const failureIn = async (tree: ScratchTree): Promise<SeedRun['failure']> => {
    const runs: SeedRun[] = [];
    await runSeeds(tree, { seeds: [0], planFile: tree.path(planFile), seedLimitMs, onRun: (run) => runs.push(run) > 0 });
    return runs[0]?.failure ?? null;
  };
  const failure = await failureIn(mutated);
  if (failure === null || (await failureIn(pristine)) !== null) return null;
  return { kind: 'killed', by: `${failure.check}, ${planFile}`, seed: null, detail: shortened(failure.detail) };
}

async function firstFailure(tree: ScratchTree, seeds: readonly number[], onRun: (run: SeedRun) => void): Promise<SeedRun | null> {
  let found: SeedRun | null = null;
  await runSeeds(tree, {
    seeds: [...seeds],
    seedLimitMs,
    onRun: (run) => {
      onRun(run);
      if (run.failure !== null) found = run;
      return run.failure === null;
    },
  });
  return found;
}
