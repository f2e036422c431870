/**
 * The broker's client for the share coordinators, like Kafka's PersisterStateManager. Partition leaders use it to persist the
 * progress of share groups, and group coordinators use it to initialize and delete that state.
 *
 * Partitions with the same coordinator broker are sent in one request. Retriable errors are retried, such as a coordinator that
 * is moving or loading, an unreachable broker or stale metadata.
 */
import { Backoff, type Clock, type NodeId, type Timers } from '@jackdaw/base';
import { partitionFor, type ShareStateKey, shareStateKeyText, type StateBatch } from '@jackdaw/coordinator';
import { coordinatorTopics, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, toErrorCode, type ReadShareGroupStateSummaryResponse } from '@jackdaw/protocol';
import { TaskQueue } from '../../runtime/time/task-queue.ts';
import { type PeerApi, peerApis } from '../peers/peer-apis.ts';
import { type PeerClient, PeerError } from '../peers/peer-client.ts';
import { sleep } from '../../runtime/time/sleep.ts';

export interface ShareStateClientOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly peers: PeerClient;
  /** Creates an internal topic. Resolves when the topic is usable, or after a short wait. */
  readonly createTopic: (name: string) => Promise<void>;
  /** The timeout for a call, including all retries. */
  readonly timeoutMs: () => number;
}

interface HasPartition {
  readonly partition: number;
}

interface HasTopicPartition extends HasPartition {
  readonly topicId: string;
}

interface PartitionResult extends HasPartition {
  readonly errorCode: number;
}

interface StateRequest<PartitionRequest> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly PartitionRequest[] }[];
}

interface StateResponse<PartitionResponse> {
  readonly results: readonly { readonly topicId: string; readonly partitions: readonly PartitionResponse[] }[];
}

/** A request about some partitions of one group. */
interface StateCall<PartitionRequest, PartitionResponse> {
  readonly api: PeerApi<unknown, StateRequest<PartitionRequest>, StateResponse<PartitionResponse>, unknown>;
  readonly groupId: string;
  readonly partitions: readonly (PartitionRequest & HasTopicPartition)[];
  /** Checked before each retry. Retries stop when it returns false. */
  readonly shouldRetry?: () => boolean;
}

const always = (): boolean => true;

export interface NewShareState extends HasTopicPartition {
  readonly stateEpoch: number;
  /** If −1, the first leader that reads the state chooses the start offset. */
  readonly startOffset: number;
}

export type ShareSummary = ReadShareGroupStateSummaryResponse['results'][number]['partitions'][number];

export interface KnownShareState {
  readonly stateEpoch: number;
  readonly startOffset: number;
  readonly batches: readonly (Omit<StateBatch, 'dueMs' | 'backoffMs' | 'postponements' | 'lastError'> & Partial<StateBatch>)[];
  readonly lockHolders?: readonly string[] | null;
  readonly outcomes?: string | null;
  readonly outcomesVersion?: number;
}

export interface WrittenShareState extends KnownShareState {
  readonly leaderEpoch: number;
  readonly deliveryCompleteCount: number;
}

const initialBackoffMs = 20;
const maxBackoffMs = 1_000;
/** A request with more partitions than this is a bulk request. Only one bulk request at a time is sent to each coordinator. */
const maxSmallRequestPartitions = 100;

const retriableErrors: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.THROTTLING_QUOTA_EXCEEDED,
]);

export class ShareStateClient {
  readonly #options: ShareStateClientOptions;
  readonly #bulkRequests = new Map<NodeId, TaskQueue>();
  #isClosed = false;

  constructor(options: ShareStateClientOptions) {
    this.#options = options;
  }

  /** Reads a share partition's state. From then on, the coordinator rejects writes from leaders with an older epoch. */
  async read({ groupId, topicId, partition }: ShareStateKey, leaderEpoch: number): Promise<KnownShareState | ErrorCode> {
    const partitions = [{ topicId, partition, leaderEpoch }];
    const [response] = await this.#sendWithRetries({ api: peerApis.readShareGroupState, groupId, partitions });
    if (typeof response !== 'object') return response ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    const { errorCode, stateEpoch, startOffset, stateBatches: batches, lockHolders, outcomes, outcomesVersion } = response;
    if (errorCode !== ErrorCode.NONE) return toErrorCode(errorCode);
    return { stateEpoch, startOffset, batches, lockHolders, ...(outcomes !== null && { outcomes, outcomesVersion }) };
  }

  async write({ groupId, topicId, partition }: ShareStateKey, { batches, ...state }: WrittenShareState): Promise<ErrorCode> {
    const partitions = [{ ...state, topicId, partition, stateBatches: batches }];
    const [errorCode] = errorsOf(await this.#sendWithRetries({ api: peerApis.writeShareGroupState, groupId, partitions }));
    return errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  }

  /** Resolves to an error code for each partition, in request order. The methods below also preserve that order. */
  async initialize(groupId: string, partitions: readonly NewShareState[], shouldRetry = always): Promise<ErrorCode[]> {
    return errorsOf(await this.#sendWithRetries({ api: peerApis.initializeShareGroupState, groupId, partitions, shouldRetry }));
  }

  async delete(groupId: string, partitions: readonly HasTopicPartition[], shouldRetry = always): Promise<ErrorCode[]> {
    return errorsOf(await this.#sendWithRetries({ api: peerApis.deleteShareGroupState, groupId, partitions, shouldRetry }));
  }

  async summarize(groupId: string, partitions: readonly HasTopicPartition[]): Promise<(ShareSummary | ErrorCode)[]> {
    const requests = partitions.map((one) => ({ ...one, leaderEpoch: 0 }));
    return await this.#sendWithRetries({ api: peerApis.readShareGroupStateSummary, groupId, partitions: requests });
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Sends the request with retries. Returns each partition's response, or an error code if there was none, in request order. */
  async #sendWithRetries<PartitionRequest extends HasPartition, PartitionResponse extends PartitionResult>(
    call: StateCall<PartitionRequest, PartitionResponse>,
  ): Promise<(PartitionResponse | ErrorCode)[]> {
    const { clock, timers, timeoutMs } = this.#options;
    const untilMs = clock.monotonicMs() + timeoutMs();
    const responses = new Map<string, PartitionResponse | ErrorCode>();
    let waiting = call.partitions;
    let isUnavailable = false;
    const backoff = new Backoff(initialBackoffMs, maxBackoffMs);
    for (;;) {
      // If every partition failed in the last attempt, the coordinators are probably unavailable. Retry only a small sample, a
      // different one each time, until one succeeds.
      const requests: typeof waiting = isUnavailable ? waiting.slice(0, maxSmallRequestPartitions) : waiting;
      await this.#sendOnce({ ...call, partitions: requests }, responses);
      const failed: typeof waiting = requests.filter((one) => this.#isRetriable(one, errorOf(responses.get(nameOf(one)))));
      isUnavailable = failed.length === requests.length;
      waiting = [...waiting.slice(requests.length), ...failed];
      const backoffMs = backoff.nextMs();
      if (waiting.length === 0 || this.#isClosed || clock.monotonicMs() + backoffMs >= untilMs) break;
      await sleep(timers, backoffMs);
      if (call.shouldRetry?.() === false) break;
    }
    return call.partitions.map((one) => responses.get(nameOf(one)) ?? ErrorCode.UNKNOWN_SERVER_ERROR);
  }

  /** UNKNOWN_TOPIC_OR_PARTITION is retried only if this broker knows the partition, since the coordinator's metadata may lag. */
  #isRetriable({ topicId, partition }: HasTopicPartition, errorCode: ErrorCode): boolean {
    if (!retriableErrors.has(errorCode)) return false;
    if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return true;
    return this.#options.image().topicsById.get(topicId)?.partitions.has(partition) === true;
  }

  async #sendOnce<PartitionRequest extends HasPartition, PartitionResponse extends PartitionResult>(
    { api, groupId, partitions, shouldRetry = always }: StateCall<PartitionRequest, PartitionResponse>,
    responses: Map<string, PartitionResponse | ErrorCode>,
  ): Promise<void> {
    const { image, createTopic, peers, timeoutMs } = this.#options;
    const { name } = coordinatorTopics.share;
    if (image().topicByName(name) === null) await createTopic(name);
    const byLeader = new Map<NodeId, (PartitionRequest & HasTopicPartition)[]>();
    for (const one of partitions) {
      const leader = this.#leaderOf({ groupId, topicId: one.topicId, partition: one.partition });
      const ofLeader = byLeader.get(leader);
      if (leader < 0) responses.set(nameOf(one), ErrorCode.COORDINATOR_NOT_AVAILABLE);
      else if (ofLeader === undefined) byLeader.set(leader, [one]);
      else ofLeader.push(one);
    }
    const send = async (leader: NodeId, ofLeader: readonly (PartitionRequest & HasTopicPartition)[]): Promise<void> => {
      try {
        const request = { groupId, topics: topicsOf(ofLeader) };
        const { results } = await peers.call(leader, api, { request, timeoutMs: timeoutMs() });
        for (const { topicId, partitions: ofTopic } of results) {
          for (const response of ofTopic) responses.set(nameOf({ topicId, partition: response.partition }), response);
        }
      } catch (error) {
        if (!(error instanceof PeerError)) throw error;
        for (const one of ofLeader) responses.set(nameOf(one), error.errorCode);
      }
    };
    const requests = Array.from(byLeader, ([leader, ofLeader]) => {
      if (ofLeader.length <= maxSmallRequestPartitions) return send(leader, ofLeader);
      const queue = this.#bulkRequests.get(leader) ?? new TaskQueue();
      this.#bulkRequests.set(leader, queue);
      return queue.run(async () => {
        if (shouldRetry() && !this.#isClosed) await send(leader, ofLeader);
        else for (const one of ofLeader) responses.set(nameOf(one), ErrorCode.COORDINATOR_NOT_AVAILABLE);
      });
    });
    await Promise.all(requests);
  }

  /** Returns the broker that coordinates this key, or −1 if there is none. */
  #leaderOf(key: ShareStateKey): NodeId {
    const topic = this.#options.image().topicByName(coordinatorTopics.share.name);
    return topic?.partitions.get(partitionFor(shareStateKeyText(key), topic.partitions.size))?.leader ?? -1;
  }
}

function nameOf({ topicId, partition }: HasTopicPartition): string {
  return `${topicId}:${partition}`;
}

function errorOf(response: PartitionResult | ErrorCode | undefined): ErrorCode {
  return typeof response === 'object' ? toErrorCode(response.errorCode) : (response ?? ErrorCode.UNKNOWN_SERVER_ERROR);
}

function errorsOf(responses: readonly (PartitionResult | ErrorCode)[]): ErrorCode[] {
  return responses.map(errorOf);
}

function topicsOf<PartitionRequest extends HasTopicPartition>(
  partitions: readonly PartitionRequest[],
): { topicId: string; partitions: PartitionRequest[] }[] {
  const byTopic = new Map<string, PartitionRequest[]>();
  for (const one of partitions) {
    const ofTopic = byTopic.get(one.topicId);
    if (ofTopic === undefined) byTopic.set(one.topicId, [one]);
    else ofTopic.push(one);
  }
  return Array.from(byTopic, ([topicId, ofTopic]) => ({ topicId, partitions: ofTopic }));
}
