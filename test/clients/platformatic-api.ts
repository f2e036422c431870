/**
 * Declares the part of @platformatic/kafka that the tests use, with text for keys, values and headers. The package is
 * installed only when a test runs, so its own declarations are not available.
 */

export interface Platformatic {
  readonly Admin: new (options: Connection) => Admin;
  readonly Producer: new (options: Connection & ProducerOptions) => Producer;
  readonly Consumer: new (options: Connection & ConsumerOptions) => Consumer;
  readonly ConfigResourceTypes: { readonly TOPIC: number };
  readonly IncrementalAlterConfigOperationTypes: { readonly SET: number };
  readonly ListOffsetTimestamps: Readonly<Record<'EARLIEST' | 'LATEST', bigint>>;
  readonly MessagesStreamModes: Readonly<Record<'EARLIEST' | 'COMMITTED', string>>;
  readonly ProduceAcks: Readonly<Record<'ALL' | 'NO_RESPONSE' | 'LEADER', number>>;
  readonly compressionsAlgorithms: Readonly<Record<string, { readonly available?: boolean }>>;
  readonly stringSerializers: unknown;
  readonly stringDeserializers: unknown;
}

export interface Connection {
  readonly clientId: string;
  readonly bootstrapBrokers: readonly string[];
  readonly retries?: number;
  readonly retryDelay?: number;
  readonly metadataMaxAge?: number;
}

export interface ProduceOptions {
  readonly acks?: number;
  readonly compression?: string;
  readonly idempotent?: boolean;
  readonly autocreateTopics?: boolean;
}

interface ProducerOptions extends ProduceOptions {
  readonly serializers: unknown;
  readonly transactionalId?: string;
  readonly producerId?: bigint;
  readonly producerEpoch?: number;
}

export interface MessageToProduce {
  readonly topic: string;
  readonly partition?: number;
  readonly key?: string;
  readonly value?: string;
  readonly timestamp?: bigint;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Producer {
  send(options: ProduceOptions & { readonly messages: readonly MessageToProduce[] }): Promise<unknown>;
  beginTransaction(): Promise<Transaction>;
  close(): Promise<void>;
}

export interface Transaction {
  send: Producer['send'];
  addConsumer(consumer: Consumer): Promise<void>;
  /** Commits the offset after this record. */
  addOffset(message: Message): Promise<void>;
  commit(): Promise<void>;
  abort(): Promise<void>;
}

interface ConsumerOptions {
  readonly groupId: string;
  readonly groupInstanceId?: string;
  readonly deserializers: unknown;
  readonly autocreateTopics?: boolean;
  readonly maxWaitTime?: number;
  readonly heartbeatInterval?: number;
}

interface ConsumeOptions {
  readonly topics: readonly string[];
  readonly mode?: string;
  readonly fallbackMode?: 'earliest';
  readonly autocommit?: boolean;
  readonly maxBytes?: number;
}

export interface Message {
  readonly partition: number;
  readonly offset: bigint;
  readonly key: string;
  readonly value: string;
  readonly timestamp: bigint;
  readonly headers: ReadonlyMap<string, string>;
}

export interface MessageStream {
  on(event: 'data', listener: (message: Message) => unknown): void;
}

interface TopicPartitions {
  readonly topic: string;
  readonly partitions: number[];
}

/** The offsets of each topic, by partition. */
type Offsets = ReadonlyMap<string, readonly bigint[]>;

export interface Consumer {
  on(event: 'consumer:group:rebalance', listener: () => void): void;
  on(event: 'consumer:group:join', listener: (join: { assignments?: TopicPartitions[]; generationId?: number }) => void): void;
  consume(options: ConsumeOptions): Promise<MessageStream>;
  commit(options: { offsets: { topic: string; partition: number; offset: bigint; leaderEpoch: number }[] }): Promise<void>;
  listOffsets(options: { topics: string[]; timestamp?: bigint }): Promise<Offsets>;
  listCommittedOffsets(options: { topics: TopicPartitions[] }): Promise<Offsets>;
  close(isForced: boolean, callback: (error: unknown) => void): void;
}

interface Config {
  readonly name: string;
  readonly value: string | null;
  readonly documentation?: string | null;
}

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

/** A topic in a request or a response, with something for each partition. */
interface Topic<Partition> {
  readonly name: string;
  readonly partitions: readonly Partition[];
}

interface PartitionOffset {
  readonly partition: number;
  readonly offset: bigint;
}

export interface Admin {
  createTopics(options: {
    topics: string[];
    partitions?: number;
    replicas?: number;
    configs?: Config[];
  }): Promise<{ name: string; partitions: number; replicas: number }[]>;
  createPartitions(options: { topics: { name: string; count: number }[] }): Promise<void>;
  deleteTopics(options: { topics: string[] }): Promise<void>;
  listTopics(): Promise<string[]>;
  metadata(options: { topics: string[]; forceUpdate: boolean }): Promise<{ topics: Map<string, { partitions: unknown[] }> }>;
  deleteRecords(options: { topics: Topic<PartitionOffset>[] }): Promise<Topic<{ lowWatermark: bigint }>[]>;
  listOffsets(options: { topics: Topic<{ partitionIndex: number; timestamp: bigint }>[] }): Promise<Topic<{ offset: bigint }>[]>;
  describeConfigs(options: { resources: Resource[]; includeDocumentation?: boolean }): Promise<{ configs: Config[] }[]>;
  alterConfigs(options: { resources: (Resource & { configs: Config[] })[] }): Promise<void>;
  incrementalAlterConfigs(options: {
    resources: (Resource & { configs: (Config & { configOperation: number })[] })[];
  }): Promise<void>;
  describeLogDirs(options: { topics: Topic<number>[] }): Promise<{ broker: number; results: { topics: Topic<unknown>[] }[] }[]>;
  findCoordinator(options: { keyType: number; keys: string[] }): Promise<{ nodeId: number }[]>;
  listGroups(): Promise<Map<string, unknown>>;
  describeGroups(options: { groups: string[] }): Promise<Map<string, { state: string; members: Map<string, unknown> }>>;
  deleteGroups(options: { groups: string[] }): Promise<void>;
  removeMembersFromConsumerGroup(options: { groupId: string }): Promise<void>;
  listConsumerGroupOffsets(options: { groups: string[] }): Promise<{ topics: Topic<{ committedOffset: bigint }>[] }[]>;
  alterConsumerGroupOffsets(options: {
    groupId: string;
    topics: { name: string; partitionOffsets: PartitionOffset[] }[];
  }): Promise<void>;
  deleteConsumerGroupOffsets(options: { groupId: string; topics: { name: string; partitionIndexes: number[] }[] }): Promise<void>;
  close(): Promise<void>;
}
