/**
 * The interface of a "hunter", which tries to detect a mutant, and the verdicts that it returns.
 */
import type { Mutant } from './mutant.ts';
import type { ScratchTree } from './scratch-tree.ts';

export type Verdict =
  | {
      readonly kind: 'killed';
      /** The name of the simulator check or the test that failed. */
      readonly by: string;
      /** The failing seed, or null if a test or a saved plan killed the mutant. */
      readonly seed: number | null;
      /** The failure message, truncated. */
      readonly detail: string;
      /** The number of seeds tried, including the failing one. */
      readonly tried?: number;
    }
  /**
   * The mutant survived. With the simulator, `tried` counts the seeds run, `compared` those with a control, and `diverged`
   * those that differed from it.
   */
  | { readonly kind: 'alive'; readonly tried?: number; readonly compared?: number; readonly diverged?: number }
  /** The mutant does not apply or does not compile, so it proves nothing. */
  | { readonly kind: 'broken'; readonly detail: string };

export interface Hunter {
  /** Throws unless the unmutated tree passes. */
  expectPass(pristine: ScratchTree, mutants: readonly Mutant[]): Promise<void>;
  /** Tries to detect the mutant. `pristine` is the unmutated tree, used to confirm that the mutant caused the failure. */
  hunt(mutated: ScratchTree, mutant: Mutant, pristine: ScratchTree): Promise<Verdict>;
}

/** Thrown if the unmutated tree fails, which makes any result for a mutant meaningless. */
export class PristineFailure extends Error {
  override readonly name = 'PristineFailure';
}

/** Collapses a text to one line and truncates it, for use in a table. */
export function shortened(text: string, maxChars = 300): string {
  const line = text.trim().replaceAll(/\s+/g, ' ');
  return line.length > maxChars ? `${line.slice(0, maxChars)}…` : line;
}
