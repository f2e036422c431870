/**
 * The result of a registry write operation, which does not itself change any state. The caller appends the records to
 * `_schemas`, replays them, and then returns the result.
 */
import type { RegistryRecord } from './records.ts';

export interface Decision<Result> {
  /** Empty if the state is already as requested. */
  readonly records: readonly RegistryRecord[];
  readonly result: Result;
}

/**
 * A potentially long computation that yields between steps, so that its driver can run other work. The state must not change
 * meanwhile.
 */
export type Steps<Result> = Generator<undefined, Result, undefined>;
