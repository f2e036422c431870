/**
 * The metadata of the cluster, as HTTP applications see it. It is read where it is, in the broker's image: these types name the
 * part of the image that the console and the gateway look at.
 */

export interface PartitionState {
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** −1 while there is none. */
  readonly leader: number;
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
  readonly rack: string | null;
  readonly endPoints: readonly { readonly name: string; readonly host: string; readonly port: number }[];
}

export interface ClusterState {
  readonly topicsById: ReadonlyMap<string, TopicState>;
  readonly topicIdsByName: ReadonlyMap<string, string>;
  readonly brokers: ReadonlyMap<number, BrokerState>;
  /** By resource. */
  readonly configs: ReadonlyMap<
    string,
    { readonly resourceType: number; readonly resourceName: string; readonly overrides: ReadonlyMap<string, string> }
  >;
  readonly features: ReadonlyMap<string, number>;
  readonly access: { readonly users: ReadonlyMap<string, unknown> };
  /** How much of the metadata log is in it. */
  readonly appliedIndex: number;
  topicByName(name: string): TopicState | null;
}
