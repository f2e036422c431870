/**
 * The cluster metadata as HTTP applications see it. These types describe the part of the broker's metadata image that the
 * console and the gateway read directly.
 */

export interface PartitionState {
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** The leader's broker ID, or −1 if the partition has no leader. */
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly addingReplicas: readonly number[];
  readonly removingReplicas: readonly number[];
}

export interface TopicState {
  readonly id: string;
  readonly name: string;
  readonly partitions: ReadonlyMap<number, PartitionState>;
}

export interface BrokerState {
  readonly brokerId: number;
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly sideline?: { readonly reason: string; readonly detail: string; readonly sinceMs: number } | null;
  readonly rack: string | null;
  readonly endPoints: readonly { readonly name: string; readonly host: string; readonly port: number }[];
}

export interface ClusterState {
  readonly topicsById: ReadonlyMap<string, TopicState>;
  readonly topicIdsByName: ReadonlyMap<string, string>;
  readonly brokers: ReadonlyMap<number, BrokerState>;
  /** The config overrides by resource. */
  readonly configs: ReadonlyMap<
    string,
    { readonly resourceType: number; readonly resourceName: string; readonly overrides: ReadonlyMap<string, string> }
  >;
  readonly features: ReadonlyMap<string, number>;
  readonly mirrors: {
    /** Each mirror's configs, by its name. */
    readonly configs: ReadonlyMap<string, ReadonlyMap<string, string>>;
    /** By local topic name, including the promoted topics. */
    readonly topics: ReadonlyMap<string, { readonly name: string; readonly mirror: string; readonly state: string }>;
  };
  readonly access: { readonly users: ReadonlyMap<string, unknown> };
  /** The index of the last metadata log entry that was applied. */
  readonly appliedIndex: number;
  topicByName(name: string): TopicState | null;
}
