/**
 * An assignor's view of a consumer group: its members, their subscriptions and assignments, and the topics.
 */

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
