/**
 * The types that the comparisons of the JSON Schema keywords share. compare-schemas.ts drives them.
 */
import type { Difference } from './differences.ts';
import type { Schema } from './model.ts';

export interface Pair<T> {
  readonly original: T;
  readonly update: T;
}

/** Compares two subschemas. Either may be undefined if its parent schema omits the keyword. */
export interface Compare {
  (original: Schema | undefined, update: Schema | undefined): readonly Difference[];
  /** Charges other work, such as pattern matching, to the comparison's step budget. */
  readonly spend: (steps: number) => void;
}
