/** Runs the rounds of one row. The sides take turns, in an order that is reversed in every second round. */
import { makeDirectory, removeDirectory } from '@jackdaw/harness';
import { MissingProgramError } from '../../test/peer/missing-program.ts';
import { messageOf } from '../run/bench-error.ts';
import { MissingFeatureError, type Contender, type Stage, type Trial } from './row.ts';
import type { Usage } from './usage.ts';

export type Outcome =
  | { readonly kind: 'measured'; readonly rounds: readonly Usage[] }
  /** `lacking`: the checkout lacks the feature. `missing`: a program is not installed. */
  | { readonly kind: 'lacking' | 'missing' | 'failed'; readonly reason: string };

export interface RowSide {
  readonly contender: Contender;
  readonly stage: Omit<Stage, 'directory' | 'resources'>;
}

/** Returns an outcome for each side. A side that fails is left out of the remaining rounds. */
export async function runRow(sides: readonly RowSide[], warmUps: number, rounds: number): Promise<Outcome[]> {
  await using resources = new AsyncDisposableStack();
  const runners = sides.map((side) => new SideRunner(side, resources));
  for (let round = 0; round < warmUps + rounds; round++) {
    for (const runner of round % 2 === 0 ? runners : runners.toReversed()) {
      await runner.runRound({ isWarmUp: round < warmUps, shouldDigest: round === 0 && warmUps > 0 });
    }
  }
  return runners.map(({ outcome }) => outcome);
}

class SideRunner {
  readonly #side: RowSide;
  readonly #resources: AsyncDisposableStack;
  #trial: Trial | undefined;
  #outcome: Outcome = { kind: 'measured', rounds: [] };

  constructor(side: RowSide, resources: AsyncDisposableStack) {
    this.#side = side;
    this.#resources = resources;
  }

  get outcome(): Outcome {
    return this.#outcome;
  }

  async runRound({ isWarmUp, shouldDigest }: { readonly isWarmUp: boolean; readonly shouldDigest: boolean }): Promise<void> {
    if (this.#outcome.kind !== 'measured') return;
    const { rounds } = this.#outcome;
    try {
      this.#trial ??= await this.#prepare();
      const usage = await this.#trial(shouldDigest);
      if (!isWarmUp) this.#outcome = { kind: 'measured', rounds: [...rounds, usage] };
    } catch (error) {
      this.#outcome = outcomeOf(error);
    }
  }

  async #prepare(): Promise<Trial> {
    const directory = this.#resources.adopt(makeDirectory('bench'), removeDirectory);
    return await this.#side.contender({ ...this.#side.stage, directory, resources: this.#resources });
  }
}

function outcomeOf(error: unknown): Outcome {
  // If a trial's cleanup fails too, the trial's own error says more.
  if (error instanceof SuppressedError) return outcomeOf(error.suppressed);
  if (error instanceof MissingFeatureError) return { kind: 'lacking', reason: error.message };
  if (error instanceof MissingProgramError) return { kind: 'missing', reason: `${error.message}; ${error.hint}` };
  return { kind: 'failed', reason: messageOf(error) };
}
