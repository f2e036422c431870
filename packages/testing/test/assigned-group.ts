/** A minimal member of a KIP-848 consumer group, which immediately accepts every assignment change. */
import { apis, KafkaError, type Cluster, type TopicPartition } from '@jackdaw/client';

export interface MemberOptions {
  readonly groupId: string;
  readonly memberId: string;
  readonly topics?: readonly string[];
  readonly regex?: string;
}

/** The fields of a heartbeat, other than the group and member ids. */
interface HeartbeatFields {
  readonly memberEpoch: number;
  readonly topicPartitions?: readonly { readonly topicId: string; readonly partitions: readonly number[] }[];
  readonly rebalanceTimeoutMs?: number;
  readonly subscribedTopicNames?: readonly string[];
  readonly subscribedTopicRegex?: string | null;
}

export class AssignedMember {
  readonly #cluster: Cluster;
  readonly #options: MemberOptions;
  #epoch = 0;
  /** The owned partitions, keyed by topic id. */
  #owned = new Map<string, readonly number[]>();
  heartbeatIntervalMs = 0;

  constructor(cluster: Cluster, options: MemberOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** The owned partitions. Each `topic` is a topic id rather than a name. */
  get partitions(): TopicPartition[] {
    return [...this.#owned].flatMap(([topic, partitions]) => partitions.map((partition) => ({ topic, partition })));
  }

  /** Sends one heartbeat, retrying while the coordinator moves. Rejects with the response's error. */
  async beat(): Promise<void> {
    const { topics, regex } = this.#options;
    const isNew = this.#epoch === 0;
    const owned = [...this.#owned].map(([topicId, partitions]) => ({ topicId, partitions }));
    const response = await this.#send({
      memberEpoch: this.#epoch,
      topicPartitions: isNew ? [] : owned,
      ...(isNew && { rebalanceTimeoutMs: 60_000, subscribedTopicNames: topics ?? [], subscribedTopicRegex: regex ?? null }),
    });
    this.#epoch = response.memberEpoch;
    this.heartbeatIntervalMs = response.heartbeatIntervalMs;
    if (response.assignment === null) return;
    this.#owned = new Map(response.assignment.topicPartitions.map(({ topicId, partitions }) => [topicId, partitions]));
  }

  async leave(): Promise<void> {
    await this.#send({ memberEpoch: -1 });
  }

  #send(fields: HeartbeatFields) {
    const { groupId, memberId } = this.#options;
    return this.#cluster.retrying(
      async () => {
        try {
          const coordinator = await this.#cluster.coordinatorOf('group', groupId);
          const draft = { groupId, memberId, ...fields };
          const response = await this.#cluster.callNode(coordinator, apis.consumerGroupHeartbeat, draft, { timeoutMs: 5_000 });
          if (response.errorCode !== 0) throw new KafkaError(response.errorCode, response.errorMessage);
          return response;
        } catch (error) {
          if (!(error instanceof KafkaError) || error.isRetriable) this.#cluster.forgetCoordinator('group', groupId);
          throw error;
        }
      },
      { what: `heartbeat of ${memberId}` },
    );
  }
}
