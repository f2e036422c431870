/**
 * The messages between a batch's parent process and its workers.
 */

export interface SeedFailure {
  readonly seed: number;
  /** The name of the failed check, or `Crash`, `Hang` or `Determinism` if the process died, hung or produced a different hash. */
  readonly check: string;
  readonly detail: string;
}

export interface SeedOutcome {
  readonly seed: number;
  readonly failure: SeedFailure | null;
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
  readonly cpuMs: number;
  readonly sometimes: readonly (readonly [string, number])[];
}

/** A request from the parent to a worker to run these seeds in order. */
export interface Chunk {
  readonly seeds: readonly number[];
  /** The name of the profile. Default: `cluster`. */
  readonly profile?: string;
  /** A saved plan, which is run instead of the seed's plan. */
  readonly planFile?: string;
}
