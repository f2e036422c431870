/**
 * The server-side partition assignors for consumer groups (KIP-848).
 *
 * An assignor is a pure function of the group. The coordinator calls it after the group epoch is bumped and stores the result
 * as the target assignment, which members converge to through heartbeats.
 *
 * Results match Kafka 4.4, whose assignors ignore racks. test/peer/assignors verifies this.
 */
import { assignRanges } from './assignors/range.ts';
import { assignUniformly } from './assignors/uniform.ts';

/** Partitions by topic id. */
export type Partitions = ReadonlyMap<string, ReadonlySet<number>>;

/** The member state that an assignor needs. */
export interface AssignorMember {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /**
   * The ids of the existing, authorized topics that the member subscribes to by name or pattern. Members with the same
   * subscription should share one set, so that they can be compared by identity.
   */
  readonly topicIds: ReadonlySet<string>;
  /** The member's current target assignment. */
  readonly assignment: Partitions;
}

export interface AssignorTopic {
  readonly partitions: number;
  /** Returns the racks of a partition's replicas, or an empty set if they are unknown. */
  readonly racksOf: (partition: number) => ReadonlySet<string>;
}

export interface AssignorInput {
  /** Keyed by member id. */
  readonly members: ReadonlyMap<string, AssignorMember>;
  /** Every subscribed topic, keyed by topic id. */
  readonly topics: ReadonlyMap<string, AssignorTopic>;
}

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
