/**
 * A group coordinator with the threads of a Kafka Streams application, which tests step one heartbeat at a time.
 */
import assert from 'node:assert/strict';
import { ErrorCode, errorName, StreamsStatus } from '@jackdaw/protocol';
import type { InternalTopicCreator, TopicResolver } from '../../src/index.ts';
import type { DescribedStreamsGroup, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse } from '../../src/messages.ts';
import type { InternalTopic, Subtopology, TopologySpec } from '../../src/streams/topology.ts';
import type { TryGrow } from '../../src/types.ts';
import { World } from '../script/world.ts';

type Request = StreamsGroupHeartbeatRequest;
type TaskList = NonNullable<Request['activeTasks']>;

export function internal(name: string, partitions = 0): InternalTopic {
  return { name, partitions, replicationFactor: 0, topicConfigs: [] };
}

export function subtopology(subtopologyId: string, fields: Partial<Subtopology>): Subtopology {
  const topics = { sourceTopics: [], stateChangelogTopics: [], repartitionSinkTopics: [], repartitionSourceTopics: [] };
  return { subtopologyId, ...topics, sourceTopicRegex: [], copartitionGroups: [], ...fields };
}

/** One stateful subtopology that reads `orders`. */
export const counting: TopologySpec = {
  epoch: 0,
  subtopologies: [subtopology('0', { sourceTopics: ['orders'], stateChangelogTopics: [internal('counts')] })],
};

export function topicsOf(counts: Readonly<Record<string, number>>): TopicResolver {
  const known = new Map(Object.entries(counts));
  return {
    version: 1,
    topicIdOf: (name) => (known.has(name) ? name : null),
    topicNameOf: (topicId) => topicId,
    hasPartition: (name, partition) => partition < (known.get(name) ?? 0),
    partitionCountOf: (topicId) => known.get(topicId) ?? 0,
    racksOf: () => new Set(),
    topicNames: () => known.keys(),
  };
}

export function taskNames(tasks: TaskList): string[] {
  return tasks.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => `${subtopologyId}_${partition}`));
}

/** A thread's view of its membership. The first letter of its id names its process. */
export interface Thread {
  epoch: number;
  endpointEpoch: number;
  activeTasks: TaskList;
  standbyTasks: TaskList;
  /** Whether the tasks must be reported in the next heartbeat. */
  hasNews: boolean;
}

export class StreamsWorld {
  readonly world = new World();
  readonly threads = new Map<string, Thread>();
  topology = counting;
  last: StreamsGroupHeartbeatResponse | null = null;
  topicCreator: InternalTopicCreator = { findUnauthorized: () => [], create: () => undefined };
  tryGrow: TryGrow = () => null;

  constructor(config: Partial<World['streamsConfig']> = {}) {
    this.world.streamsConfig = { ...this.world.streamsConfig, ...config };
    this.topic('orders', 2);
    this.topic('counts', 2);
  }

  topic(name: string, partitions: number | null): void {
    if (partitions === null) this.world.topicIds.delete(name);
    else this.world.topicIds.set(name, `id-of-${name}`.padEnd(22, 'A'));
    this.world.partitionCounts.set(name, partitions ?? 0);
    this.world.topicsVersion++;
  }

  thread(memberId: string): Thread {
    const thread = this.threads.get(memberId) ?? {
      epoch: 0,
      endpointEpoch: -1,
      activeTasks: [],
      standbyTasks: [],
      hasNews: true,
    };
    this.threads.set(memberId, thread);
    return thread;
  }

  /** Returns the heartbeat that Kafka Streams would send next. */
  requestOf(memberId: string): Request {
    const { epoch, endpointEpoch, activeTasks, standbyTasks, hasNews } = this.thread(memberId);
    const isJoining = epoch === 0;
    return {
      groupId: 'g',
      memberId,
      memberEpoch: epoch,
      endpointInformationEpoch: endpointEpoch,
      instanceId: null,
      rackId: null,
      rebalanceTimeoutMs: isJoining ? 10_000 : -1,
      topology: isJoining ? this.topology : null,
      activeTasks: hasNews ? activeTasks : null,
      standbyTasks: hasNews ? standbyTasks : null,
      warmupTasks: hasNews ? [] : null,
      processId: isJoining ? memberId.charAt(0) : null,
      userEndpoint: null,
      clientTags: null,
      taskOffsets: null,
      taskEndOffsets: null,
      shutdownApplication: false,
    };
  }

  /** Sends a heartbeat whose response the thread does not process. */
  send(memberId: string, changes: Partial<Request> = {}, apiVersion = 1): StreamsGroupHeartbeatResponse {
    const context = { ...this.world.context(memberId, apiVersion), topicCreator: this.topicCreator, tryGrow: this.tryGrow };
    const responses: StreamsGroupHeartbeatResponse[] = [];
    this.world.shard.streamsGroupHeartbeat({ ...this.requestOf(memberId), ...changes }, context, (one) => responses.push(one));
    this.last = responses[0] ?? assert.fail('no response');
    return this.last;
  }

  /** Sends a heartbeat and processes its response. Returns a summary such as `2 [0_0] standby [0_1] ASSIGNMENT_DELAYED`. */
  beat(memberId: string, changes: Partial<Request> = {}): string {
    const { errorCode, memberEpoch, activeTasks, standbyTasks, status, endpointInformationEpoch } = this.send(memberId, changes);
    const thread = this.thread(memberId);
    thread.hasNews = errorCode !== ErrorCode.NONE || activeTasks !== null;
    const isOut = errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.FENCED_MEMBER_EPOCH || memberEpoch < 0;
    if (isOut) this.threads.delete(memberId);
    if (errorCode !== ErrorCode.NONE) return errorName(errorCode);
    thread.epoch = memberEpoch;
    thread.endpointEpoch = endpointInformationEpoch;
    thread.activeTasks = activeTasks ?? thread.activeTasks;
    thread.standbyTasks = standbyTasks ?? thread.standbyTasks;
    return [
      memberEpoch,
      ...(activeTasks === null ? [] : [`[${taskNames(activeTasks).join(' ')}]`]),
      ...((standbyTasks ?? []).length === 0 ? [] : [`standby [${taskNames(standbyTasks ?? []).join(' ')}]`]),
      ...(status ?? []).map(({ statusCode }) => Object.keys(StreamsStatus)[statusCode]),
    ].join(' ');
  }

  /** Lets the threads heartbeat until the group is stable. */
  settle(...memberIds: readonly string[]): void {
    for (let round = 0; round < 8; round++) for (const memberId of memberIds) this.beat(memberId);
    assert.equal(this.describe().groupState, 'Stable');
  }

  describe(): DescribedStreamsGroup {
    const options = { includeTopologyDescription: true, includeNotReadyReason: true };
    return this.world.shard.describeStreamsGroups(['g'], this.world.context('admin', 1), options)[0] ?? assert.fail();
  }

  /** Replaces the coordinator with one that loads the log. */
  failOver(): void {
    this.world.shard.onResigned();
    this.world.start();
  }
}
