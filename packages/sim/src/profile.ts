/**
 * A profile is a kind of simulation. The runner adds the command line, worker processes, the determinism check and the report.
 */
import type { RunOptions, RunResult } from './run.ts';
import type { Scenario } from './scenarios/scenario.ts';

/** A plan is plain data, which determines a run completely. */
export interface Plan {
  readonly seed: number;
}

/** The coverage points that a batch must reach, each with the number of seeds from which it is required. */
export type RequiredPoints = ReadonlyMap<string, number>;

export interface Profile<P extends Plan = Plan> {
  draw(seed: number): P;
  run(plan: P, options?: RunOptions): Promise<RunResult>;
  /** Returns a readable summary of the plan. Without this method, the runner prints the plan as JSON. */
  describe?(plan: P): string[];
  readonly requiredPoints?: RequiredPoints;
  /** The scenarios through which the seeds rotate. */
  readonly rotation?: Rotation;
  /** The default for `--seed-timeout`, if a seed may need more than a minute of CPU time. */
  readonly seedTimeoutSeconds?: number;
}

export interface Rotation {
  readonly scenarios: readonly Scenario[];
  readonly scenarioOf: (seed: number) => Scenario;
}
