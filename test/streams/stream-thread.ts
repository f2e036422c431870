/**
 * A member of a streams group that tests step one heartbeat at a time. It acknowledges its tasks, and processes nothing.
 */
import { apis, KafkaError, type Cluster } from '@jackdaw/client';
import {
  ErrorCode,
  isRetriable,
  type StreamsGroupHeartbeatRequestDraft,
  type StreamsGroupHeartbeatResponse,
} from '@jackdaw/protocol';

type Request = StreamsGroupHeartbeatRequestDraft;
type Topology = NonNullable<Request['topology']>;
type InternalTopic = Topology['subtopologies'][number]['stateChangelogTopics'][number];

/** One subtopology that reads a topic, and has these changelog topics. */
export function topologyOf(source: string, ...changelogs: readonly (Partial<InternalTopic> & { name: string })[]): Topology {
  const stateChangelogTopics = changelogs.map((topic) => ({ partitions: 0, replicationFactor: 0, topicConfigs: [], ...topic }));
  const rest = { sourceTopicRegex: [], repartitionSinkTopics: [], repartitionSourceTopics: [], copartitionGroups: [] };
  return { epoch: 0, subtopologies: [{ subtopologyId: '0', sourceTopics: [source], stateChangelogTopics, ...rest }] };
}

export class StreamThread {
  readonly #cluster: Cluster;
  readonly #groupId: string;
  readonly #topology: Topology;
  readonly memberId: string;
  epoch = 0;
  activeTasks: NonNullable<Request['activeTasks']> = [];

  constructor(cluster: Cluster, groupId: string, topology: Topology, memberId = 'thread') {
    this.#cluster = cluster;
    this.#groupId = groupId;
    this.#topology = topology;
    this.memberId = memberId;
  }

  /** Sends a heartbeat, with retries while the coordinator is not available. */
  heartbeat(fields: Partial<Request> = {}): Promise<StreamsGroupHeartbeatResponse> {
    const { memberId, epoch: memberEpoch, activeTasks } = this;
    const joining = memberEpoch === 0 && { topology: this.#topology, processId: memberId, rebalanceTimeoutMs: 60_000 };
    const tasks = { activeTasks, standbyTasks: [], warmupTasks: [] };
    const request = {
      groupId: this.#groupId,
      memberId,
      memberEpoch,
      endpointInformationEpoch: 0,
      ...joining,
      ...tasks,
      ...fields,
    };
    const send = async (): Promise<StreamsGroupHeartbeatResponse> => {
      const coordinator = await this.#cluster.coordinatorOf('group', this.#groupId);
      const response = await this.#cluster.callNode(coordinator, apis.streamsGroupHeartbeat, request);
      if (isRetriable(response.errorCode)) throw new KafkaError(response.errorCode);
      if (response.errorCode === ErrorCode.NONE) this.epoch = response.memberEpoch;
      this.activeTasks = response.activeTasks ?? this.activeTasks;
      return response;
    };
    return this.#cluster.retrying(send, { what: `group ${this.#groupId}` });
  }

  /** Sends a heartbeat, and returns the text of its statuses. */
  async statuses(): Promise<string> {
    return ((await this.heartbeat()).status ?? []).map(({ statusDetail }) => statusDetail).join(' ');
  }

  async hasTasks(): Promise<boolean> {
    await this.heartbeat();
    return this.activeTasks.length > 0;
  }
}
