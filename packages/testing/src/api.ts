/**
 * The public types of the test cluster. They depend on no other package, because the installed package ships them as its
 * declarations (installed.ts). In a clone, `startCluster` returns richer types with the real broker and client (index.ts).
 */

export interface ClusterOptions {
  /** The number of brokers: 1, 3 or 5. Each is also a quorum voter, so it takes 3 to survive killing one. Defaults to 1. */
  readonly brokers?: number;
  /** Topics to create before `startCluster` resolves, as a list of names or as options keyed by name. */
  readonly topics?: readonly string[] | Readonly<Record<string, TopicOptions>>;
  /**
   * The data directory. By default, a temporary directory is created, and `stop` removes it. The brokers then skip their fsyncs,
   * unless `config` sets `jackdaw.durability`.
   */
  readonly directory?: string;
  /**
   * Broker configs. They override the test defaults, which use short elections and no initial rebalance delay. `{id}` in a
   * value is replaced by the broker's id, as in `'broker.rack': 'zone-{id}'`.
   */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /** Requires clients to use TLS and SASL, with the credentials in the cluster's `login`. Defaults to false. */
  readonly secure?: boolean;
  /**
   * The minimum level of broker logs to print to standard output. By default none are printed, but `logs()` still returns them.
   */
  readonly log?: 'silent' | 'warn' | 'info' | 'debug';
}

export interface TopicOptions {
  /** The number of partitions. Defaults to 1. */
  readonly partitions?: number;
  /** The number of replicas per partition. Defaults to the number of brokers. */
  readonly replicationFactor?: number;
  readonly configs?: Readonly<Record<string, string>>;
}

/** The options of `Queue.create` in `jackdaw/queue`. A duration is in milliseconds, or a string such as `'10m'`. */
export interface TestQueueOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly attempts?: number;
  readonly backoff?: number | string;
  readonly maxBackoff?: number | string;
  readonly lockDuration?: number | string;
  /** Defaults to `'forever'`, so that `advanceTime` deletes no job. */
  readonly retention?: number | string;
  readonly deadLetterRetention?: number | string;
  readonly ordered?: boolean;
  readonly idWindow?: number | string;
  readonly uniqueUntilFinished?: boolean;
  readonly rateLimit?: { readonly max: number; readonly per: number | string } | null;
}

/** The credentials that clients need for a cluster started with `secure: true`. */
export interface ClusterLogin {
  /** The certificate of the CA that signed the brokers' certificates, in PEM format. */
  readonly ca: string;
  readonly mechanism: 'SCRAM-SHA-512';
  readonly username: string;
  readonly password: string;
  /** The same settings as properties for Kafka's Java clients. */
  readonly properties: Readonly<Record<string, string>>;
}

/** A running cluster. */
export interface TestCluster {
  /** The brokers' addresses as `127.0.0.1:port,…`, for any Kafka client. */
  readonly bootstrapServers: string;
  /** The schema registry of the first running broker. Throws unless `config` sets `schema.registry.port`. */
  readonly schemaRegistryUrl: string;
  readonly brokers: readonly ClusterBroker[];
  readonly options: ClusterOptions;
  /** The client credentials, or null unless the cluster was started with `secure: true`. */
  readonly login: ClusterLogin | null;
  /** The data directory. Each broker has a subdirectory named after its id. */
  readonly directory: string;
  /** Returns the broker with this id. Ids start at 1. */
  broker(id: number): ClusterBroker;
  /** Returns a client for querying the metadata of brokers, topics and partitions. `stop` closes it. */
  client(): Promise<ClusterClient>;
  /** Creates a topic. Resolves once every partition has a leader. */
  createTopic(name: string, options?: TopicOptions): Promise<void>;
  /** Creates a job queue, as `jackdaw queue create` does. Resolves once every partition has a leader. */
  createQueue(name: string, options?: TestQueueOptions): Promise<void>;
  /**
   * Produces records with acks=all, and resolves once all are acknowledged. A string is shorthand for a record with that value.
   */
  produce(topic: string, records: readonly (string | NewRecord)[]): Promise<void>;
  /**
   * Reads all records that are currently in the topic, in order within each partition. With `count`, waits until there are at
   * least that many.
   */
  messages(topic: string, options?: ReadOptions): Promise<ReadRecord[]>;
  /** Like `messages`, but returns only the values, as strings. */
  values(topic: string, options?: ReadOptions): Promise<(string | null)[]>;
  /**
   * Waits until a consumer group has committed all records now in the topic, apart from aborted ones. For a share group,
   * waits until it has no unfinished records there.
   */
  waitForGroup(group: string, topic: string): Promise<void>;
  /**
   * Waits until every job of the queue has completed or become a dead letter. That includes jobs in their backoff, but not the
   * delayed and repeating jobs that are not due yet.
   */
  waitForQueue(name: string, options?: { readonly timeoutMs?: number }): Promise<void>;
  /**
   * Moves the brokers' clock forward by milliseconds or by a duration such as `'10m'`. Delayed, scheduled and repeating records
   * that are then due, and jobs whose backoff has ended, are delivered. So are the waiting jobs that a rate limit would have let
   * through in that time. Retention uses the same clock.
   */
  advanceTime(duration: number | string): void;
  /** Returns the brokers' current time in milliseconds since the Unix epoch, including any `advanceTime`. */
  now(): number;
  /** Waits for an active controller and returns its id. */
  controller(): Promise<number>;
  /** Waits until all running brokers agree on the partition's leader, and returns its id. `not` excludes a former leader. */
  waitForLeader(topic: string, partition: number, options?: { not?: number }): Promise<number>;
  /** Waits until all running brokers see an ISR of this size for every partition of the topic. */
  waitForIsr(topic: string, size: number): Promise<void>;
  /** Polls a condition until it is true, treating errors as false. Rejects on timeout, with the last error as the cause. */
  waitFor(what: string, condition: () => Promise<boolean>, timeoutMs?: number): Promise<void>;
  /** Returns the recent log lines of all brokers, for printing when a test fails. */
  logs(): string;
  /** Stops the brokers and removes their temporary directory. Safe to call more than once. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/** One broker of the cluster. */
export interface ClusterBroker {
  readonly id: number;
  /** The broker's address as `127.0.0.1:port`. It does not change across restarts. */
  readonly address: string;
  /** The running broker, or null while it is stopped or killed. */
  readonly broker: RunningBroker | null;
  /** Simulates a crash: the broker stops immediately, without moving its leaderships or marking a clean shutdown. */
  kill(): Promise<void>;
  /** Performs a controlled shutdown, as on SIGTERM. */
  stop(): Promise<void>;
  /** Restarts the broker on its existing data, and waits until it is serving. */
  start(): Promise<void>;
}

export interface RunningBroker {
  readonly nodeId: number;
  readonly clusterId: string;
  /** The port for metrics and health checks, or 0 unless `config` sets `admin.port`. */
  readonly adminPort: number;
  /** The schema registry's port, or 0 unless `config` sets `schema.registry.port`. */
  readonly registryPort: number;
  /** Whether this broker is currently the active controller. */
  readonly isController: boolean;
}

export interface NewRecord {
  /** If omitted, the partition is chosen from the key, as in Kafka's clients. In a schedule topic, a `deliver-id` chooses it. */
  readonly partition?: number;
  readonly key?: Uint8Array | string | null;
  readonly value: Uint8Array | string | null;
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array | string | null }[];
  /** Milliseconds since the Unix epoch. Defaults to the cluster's `now()`. */
  readonly timestamp?: number;
}

export interface ReadOptions {
  /** The minimum number of records to wait for. By default, the read does not wait. */
  readonly count?: number;
  /** By default, aborted records are skipped, and open transactions are waited for. */
  readonly isolationLevel?: 'read_committed' | 'read_uncommitted';
  /** How long to wait for `count` records. Defaults to 20 s. */
  readonly timeoutMs?: number;
}

export interface ReadRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** A metadata client that queries the brokers over the network. */
export interface ClusterClient {
  readonly clusterId: string | null;
  /** Fetches the metadata of the given topics, or of all topics if `topics` is null. */
  fetchMetadata(topics: readonly string[] | null): Promise<ClusterMetadata>;
  /** Returns a topic's metadata. Rejects if the topic does not exist. */
  topic(name: string, options?: { isFresh?: boolean }): Promise<TopicMetadata>;
  leaderOf(topic: string, partition: number): Promise<number>;
  /** Returns the id of a consumer group's coordinator. */
  coordinatorOf(kind: 'group', group: string): Promise<number>;
}

export interface ClusterMetadata {
  readonly clusterId: string | null;
  readonly brokers: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];
  readonly topics: readonly TopicMetadata[];
}

export interface TopicMetadata {
  readonly name: string;
  readonly topicId: string;
  readonly partitions: readonly {
    readonly partition: number;
    /** The leader's broker id, or -1 if the partition has no leader. */
    readonly leaderId: number;
    readonly replicas: readonly number[];
    readonly isr: readonly number[];
  }[];
}
