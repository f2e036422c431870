/**
 * The server-side partition assignors for consumer groups (KIP-848).
 *
 * An assignor is a pure function of the group. The coordinator calls it after the group epoch is bumped and stores the result
 * as the target assignment, which members converge to through heartbeats.
 *
 * Results match Kafka 4.4, whose assignors ignore racks. test/peer/assignors verifies this.
 */
import type { Partitions, AssignorInput } from './assignors/input.ts';
import { assignRanges } from './assignors/range.ts';
import { assignUniformly } from './assignors/uniform.ts';

export interface Assignor {
  /** The name used by clients and in the broker config. */
  readonly name: string;
  /** Computes the assignment, by member id. A member whose partitions are unchanged keeps its existing map. */
  readonly assign: (input: AssignorInput) => ReadonlyMap<string, Partitions>;
}

/** The available assignors by name. The first is the default. */
export const assignors: ReadonlyMap<string, Assignor> = new Map(
  [
    { name: 'uniform', assign: assignUniformly },
    { name: 'range', assign: assignRanges },
  ].map((assignor) => [assignor.name, assignor]),
);
