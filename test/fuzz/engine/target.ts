/**
 * Defines a fuzz target: a function that either accepts or rejects its input bytes. Any other result is a finding.
 */
import type { Prng } from '@jackdaw/base';

/** `refused` means that the code threw one of its documented errors. It must then leave the input unmodified. */
export type Outcome = 'accepted' | 'refused';

export interface Target {
  /** The target's name, which is also its file name in `corpus/`. */
  readonly name: string;
  /** Describes the input and the code under test, for `--list`. */
  readonly what: string;
  /** Generates valid inputs to start from. */
  readonly seeds: (prng: Prng) => readonly Uint8Array[];
  /**
   * Passes the bytes to the code under test and checks the result. Documented errors are returned as `refused`, and anything
   * thrown is a finding. Must not keep state between calls.
   */
  readonly run: (input: Uint8Array) => Outcome | Promise<Outcome>;
  /** A structure-aware mutator. If it returns null, the byte-level mutators are used instead. */
  readonly mutate?: (input: Uint8Array, prng: Prng, other: Uint8Array) => Uint8Array | null;
  /** Fixes checksums and outer lengths after a mutation. It is applied to most inputs, but not all. */
  readonly repair?: (input: Uint8Array) => Uint8Array;
  /** A dictionary of tokens that are meaningful to this target. */
  readonly dictionary?: readonly (string | Uint8Array)[];
  /** Longer inputs are truncated. Defaults to 16,384. */
  readonly maxInputBytes?: number;
  /** The allocation limit per execution: a fixed amount plus an amount per input byte. */
  readonly allocation?: { readonly fixedBytes: number; readonly bytesPerInputByte: number };
  /** The relative cost of an execution. A run divides the target's execution count by it. Defaults to 1. */
  readonly cost?: number;
  /** The time limit per execution. Slow executions are repeated to rule out pauses of a busy machine. Defaults to 200. */
  readonly maxMs?: number;
}

export const defaultMaxInputBytes = 16_384;
export const defaultMaxMs = 200;
/** The per-byte allowance is generous because a two-byte array element can decode to an object of about forty bytes. */
export const defaultAllocation = { fixedBytes: 8 * 1_048_576, bytesPerInputByte: 128 };

/** Thrown when the code under test returns a wrong result, as opposed to throwing an unexpected error. */
export class OracleError extends Error {
  override readonly name = 'OracleError';
}

export function expect(condition: boolean, message: string): asserts condition {
  if (!condition) throw new OracleError(message);
}
