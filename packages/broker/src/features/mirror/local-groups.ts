/**
 * Reads and sets the offsets of local groups for a mirror, through their coordinators.
 */
import { KafkaError, type TopicPartition } from '@jackdaw/client';
import { partitionFor } from '@jackdaw/coordinator';
import { coordinatorTopics } from '@jackdaw/metadata';
import type { GroupKey, JobStates, LocalOffset } from '@jackdaw/mirror';
import { ErrorCode, errorName, isError } from '@jackdaw/protocol';
import { recordState } from '@jackdaw/share';
import { peerApis, type PeerApi } from '../../core/peers/peer-apis.ts';
import { PeerError } from '../../core/peers/peer-client.ts';
import type { MirroringBroker } from './mirroring-broker.ts';

const timeoutMs = 30_000;
const maxBatchesPerWrite = 1_000;

/** Errors that mean the group has members in this cluster. The mirror then leaves its offsets alone. */
const activeGroupErrors: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  ErrorCode.NON_EMPTY_GROUP,
]);

export class LocalGroups {
  readonly #broker: MirroringBroker;

  constructor(broker: MirroringBroker) {
    this.#broker = broker;
  }

  async offsetsOf({ groupId, isShare }: GroupKey, partitions: readonly TopicPartition[]): Promise<LocalOffset[]> {
    const offsets = isShare ? await this.#startOffsets(groupId, partitions) : await this.#committedOffsets(groupId, partitions);
    return offsets.filter(({ offset }) => offset >= 0);
  }

  async commit({ groupId, isShare }: GroupKey, offsets: readonly LocalOffset[]): Promise<boolean> {
    const codes = isShare ? await this.#alterStartOffsets(groupId, offsets) : await this.#commitOffsets(groupId, offsets);
    if (codes.some((code) => activeGroupErrors.has(code))) return false;
    for (const code of codes) expectNone(code, groupId);
    return true;
  }

  async storeJobStates(groupId: string, { topic, partition, finished, backoffs }: JobStates): Promise<void> {
    const { image, shareStateClient, platform } = this.#broker;
    const found = image().topicByName(topic);
    const leaderEpoch = found?.partitions.get(partition)?.leaderEpoch;
    if (found === null || leaderEpoch === undefined) return;
    const key = { groupId, topicId: found.id, partition };
    const [summary = ErrorCode.COORDINATOR_NOT_AVAILABLE] = await shareStateClient.summarize(groupId, [key]);
    if (isError(summary)) return expectNone(summary, groupId);
    expectNone(summary.errorCode, groupId);
    const { stateEpoch, startOffset } = summary;
    const wallMs = platform.clock.wallMs();
    const batches = [
      // The partition's leader keeps archived records without deliveries outside its in-flight window, however many there are.
      ...finished.map(({ from, to }) => ({
        firstOffset: from,
        lastOffset: to - 1,
        deliveryState: recordState.archived,
        deliveryCount: 0,
      })),
      ...backoffs.map(({ from, to, attempts, dueMs, error }) => ({
        firstOffset: from,
        lastOffset: to - 1,
        deliveryState: recordState.available,
        deliveryCount: attempts,
        dueMs,
        backoffMs: Math.max(0, Math.ceil(dueMs - wallMs)),
        ...(error !== null && { lastError: error }),
      })),
    ];
    const deliveryCompleteCount = finished.reduce((sum, { from, to }) => sum + to - from, 0);
    for (let start = 0; start < batches.length; start += maxBatchesPerWrite) {
      const chunk = batches.slice(start, start + maxBatchesPerWrite);
      const state = { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount, batches: chunk };
      expectNone(await shareStateClient.write(key, state), groupId);
    }
  }

  async #committedOffsets(groupId: string, partitions: readonly TopicPartition[]): Promise<LocalOffset[]> {
    const requested = this.#byTopic(partitions);
    const topics = requested.map(({ name, topicId, items }) => ({
      name,
      topicId,
      partitionIndexes: items.map(({ partition }) => partition),
    }));
    const { groups } = await this.#callCoordinator(groupId, peerApis.offsetFetch, { groups: [{ groupId, topics }] });
    const names = new Map(requested.map(({ name, topicId }) => [topicId, name]));
    return groups.flatMap((group) => {
      expectNone(group.errorCode, groupId);
      return group.topics.flatMap(({ name, topicId, partitions: fetched }) =>
        fetched.map(({ partitionIndex: partition, committedOffset: offset, metadata }) => ({
          topic: names.get(topicId) ?? name,
          partition,
          offset,
          metadata: metadata ?? '',
        })),
      );
    });
  }

  async #startOffsets(groupId: string, partitions: readonly TopicPartition[]): Promise<LocalOffset[]> {
    const { image, shareStateClient } = this.#broker;
    if (image().topicByName(coordinatorTopics.share.name) === null) return [];
    const keys = this.#byTopic(partitions).flatMap(({ topicId, items }) =>
      items.map(({ topic, partition }) => ({ topic, topicId, partition })),
    );
    const summaries = await shareStateClient.summarize(groupId, keys);
    return keys.map(({ topic, partition }, i) => {
      const summary = summaries[i] ?? ErrorCode.COORDINATOR_NOT_AVAILABLE;
      expectNone(isError(summary) ? summary : summary.errorCode, groupId);
      return { topic, partition, offset: isError(summary) ? -1 : summary.startOffset, metadata: '' };
    });
  }

  async #commitOffsets(groupId: string, offsets: readonly LocalOffset[]): Promise<number[]> {
    const topics = this.#byTopic(offsets).map(({ name, topicId, items }) => ({
      name,
      topicId,
      partitions: items.map(({ partition, offset, metadata }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedMetadata: metadata,
      })),
    }));
    const response = await this.#callCoordinator(groupId, peerApis.offsetCommit, { groupId, topics });
    return response.topics.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorCode));
  }

  async #alterStartOffsets(groupId: string, offsets: readonly LocalOffset[]): Promise<number[]> {
    const topics = this.#byTopic(offsets).map(({ name, items }) => ({
      topicName: name,
      partitions: items.map(({ partition, offset }) => ({ partitionIndex: partition, startOffset: offset })),
    }));
    const response = await this.#callCoordinator(groupId, peerApis.alterShareGroupOffsets, { groupId, topics });
    return [response.errorCode, ...response.responses.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorCode))];
  }

  /** Omits the topics that were deleted in the meantime. */
  #byTopic<T extends TopicPartition>(all: readonly T[]): { name: string; topicId: string; items: T[] }[] {
    return [...Map.groupBy(all, ({ topic }) => topic)].flatMap(([name, items]) => {
      const topicId = this.#broker.image().topicIdsByName.get(name);
      return topicId === undefined ? [] : [{ name, topicId, items }];
    });
  }

  async #callCoordinator<Request, Draft, Response, ResponseDraft>(
    groupId: string,
    api: PeerApi<Request, Draft, Response, ResponseDraft>,
    request: NoInfer<Draft>,
  ): Promise<Response> {
    const { image, peers, createTopic } = this.#broker;
    const { name: offsetsTopic } = coordinatorTopics.group;
    if (image().topicByName(offsetsTopic) === null) await createTopic(offsetsTopic);
    const partitions = image().topicByName(offsetsTopic)?.partitions;
    const leader = partitions?.get(partitionFor(groupId, partitions.size))?.leader ?? -1;
    if (leader < 0) throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, `no coordinator is available for group ${groupId}`);
    return peers.call(leader, api, { request, timeoutMs }).catch((error: unknown) => {
      if (error instanceof PeerError) throw new KafkaError(ErrorCode.COORDINATOR_NOT_AVAILABLE, error.message);
      throw error;
    });
  }
}

function expectNone(code: number, groupId: string): void {
  if (code === ErrorCode.NONE) return;
  const reason =
    code === ErrorCode.GROUP_ID_NOT_FOUND
      ? `this cluster has a group ${groupId} of another type; delete it, or exclude the group from the mirror`
      : `this cluster returned ${errorName(code)}`;
  throw new KafkaError(code, reason);
}
