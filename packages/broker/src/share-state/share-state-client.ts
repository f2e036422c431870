/**
 * The broker's client for the share coordinators, like Kafka's PersisterStateManager. Partition leaders use it to persist the
 * progress of share groups, and group coordinators use it to initialize and delete that state.
 *
 * Partitions with the same coordinator broker are sent in one request. Retriable errors are retried, such as a coordinator that
 * is moving or loading, an unreachable broker or stale metadata.
 */
import type { Clock, NodeId, Timers } from '@jackdaw/base';
import { partitionFor, type ShareStateKey, shareStateKeyText, type StateBatch } from '@jackdaw/coordinator';
import { coordinatorTopics, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, type ReadShareGroupStateSummaryResponse } from '@jackdaw/protocol';
import { TaskQueue } from '../time/task-queue.ts';
import { type PeerApi, peerApis } from '../peers/peer-apis.ts';
import { type PeerClient, PeerError } from '../peers/peer-client.ts';
import { sleep } from '../time/sleep.ts';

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

interface OfPartition {
  readonly partition: number;
}

interface OfTopic extends OfPartition {
  readonly topicId: string;
}

interface Answered extends OfPartition {
  readonly errorCode: number;
}

interface StateRequest<Asked> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly Asked[] }[];
}

interface StateResponse<Answer> {
  readonly results: readonly { readonly topicId: string; readonly partitions: readonly Answer[] }[];
}

/** A request about some partitions of one group. */
interface Question<Asked, Answer> {
  readonly api: PeerApi<unknown, StateRequest<Asked>, StateResponse<Answer>, unknown>;
  readonly groupId: string;
  readonly partitions: readonly (Asked & OfTopic)[];
  /** Checked before each retry. Retries stop when it returns false. */
  readonly isWanted?: () => boolean;
}

const always = (): boolean => true;

export interface NewShareState extends OfTopic {
  readonly stateEpoch: number;
  /** If −1, the first leader that reads the state chooses the start offset. */
  readonly startOffset: number;
}

export type ShareSummary = ReadShareGroupStateSummaryResponse['results'][number]['partitions'][number];

export interface KnownShareState {
  readonly stateEpoch: number;
  readonly startOffset: number;
  readonly batches: readonly StateBatch[];
}

export interface WrittenShareState extends KnownShareState {
  readonly leaderEpoch: number;
  readonly deliveryCompleteCount: number;
}

const firstPauseMs = 20;
const maxPauseMs = 1_000;
/** A request with more partitions than this is a bulk request. Each coordinator gets one of those at a time. */
const maxSmallRequestPartitions = 100;

const passing: ReadonlySet<number> = new Set([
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

  /** Returns the state or an error code. Reading fences writes from leaders with an older epoch. */
  async read({ groupId, topicId, partition }: ShareStateKey, leaderEpoch: number): Promise<KnownShareState | number> {
    const partitions = [{ topicId, partition, leaderEpoch }];
    const [answer] = await this.#ask({ api: peerApis.readShareGroupState, groupId, partitions });
    if (typeof answer !== 'object') return answer ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    const { errorCode, stateEpoch, startOffset, stateBatches: batches } = answer;
    return errorCode === ErrorCode.NONE ? { stateEpoch, startOffset, batches } : errorCode;
  }

  /** Resolves to an error code. */
  async write({ groupId, topicId, partition }: ShareStateKey, { batches, ...state }: WrittenShareState): Promise<number> {
    const partitions = [{ ...state, topicId, partition, stateBatches: batches }];
    const [errorCode] = errorsOf(await this.#ask({ api: peerApis.writeShareGroupState, groupId, partitions }));
    return errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  }

  /** Resolves to an error code for each partition, in request order. The methods below also preserve that order. */
  async initialize(groupId: string, partitions: readonly NewShareState[], isWanted = always): Promise<number[]> {
    return errorsOf(await this.#ask({ api: peerApis.initializeShareGroupState, groupId, partitions, isWanted }));
  }

  async delete(groupId: string, partitions: readonly OfTopic[], isWanted = always): Promise<number[]> {
    return errorsOf(await this.#ask({ api: peerApis.deleteShareGroupState, groupId, partitions, isWanted }));
  }

  async summarize(groupId: string, partitions: readonly OfTopic[]): Promise<(ShareSummary | number)[]> {
    const asked = partitions.map((one) => ({ ...one, leaderEpoch: 0 }));
    return await this.#ask({ api: peerApis.readShareGroupStateSummary, groupId, partitions: asked });
  }

  close(): void {
    this.#isClosed = true;
  }

  /** Sends the request with retries. Returns each partition's response, or an error code if there was none, in request order. */
  async #ask<Asked extends OfPartition, Answer extends Answered>(
    question: Question<Asked, Answer>,
  ): Promise<(Answer | number)[]> {
    const { clock, timers, timeoutMs } = this.#options;
    const untilMs = clock.monotonicMs() + timeoutMs();
    const answers = new Map<string, Answer | number>();
    let waiting = question.partitions;
    let isUnavailable = false;
    for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(2 * pauseMs, maxPauseMs)) {
      // While no coordinator answers, retry only a sample, and a different one each time.
      const asked: typeof waiting = isUnavailable ? waiting.slice(0, maxSmallRequestPartitions) : waiting;
      await this.#askOnce({ ...question, partitions: asked }, answers);
      const failed: typeof waiting = asked.filter((one) => this.#mayPass(one, errorOf(answers.get(nameOf(one)))));
      isUnavailable = failed.length === asked.length;
      waiting = [...waiting.slice(asked.length), ...failed];
      if (waiting.length === 0 || this.#isClosed || clock.monotonicMs() + pauseMs >= untilMs) break;
      await sleep(timers, pauseMs);
      if (question.isWanted?.() === false) break;
    }
    return question.partitions.map((one) => answers.get(nameOf(one)) ?? ErrorCode.UNKNOWN_SERVER_ERROR);
  }

  /** UNKNOWN_TOPIC_OR_PARTITION is retried only if this broker knows the partition, since the coordinator's metadata may lag. */
  #mayPass({ topicId, partition }: OfTopic, errorCode: number): boolean {
    if (!passing.has(errorCode)) return false;
    if (errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return true;
    return this.#options.image().topicsById.get(topicId)?.partitions.has(partition) === true;
  }

  async #askOnce<Asked extends OfPartition, Answer extends Answered>(
    { api, groupId, partitions, isWanted = always }: Question<Asked, Answer>,
    answers: Map<string, Answer | number>,
  ): Promise<void> {
    const { image, createTopic, peers, timeoutMs } = this.#options;
    const { name } = coordinatorTopics.share;
    if (image().topicByName(name) === null) await createTopic(name);
    const byLeader = new Map<NodeId, (Asked & OfTopic)[]>();
    for (const one of partitions) {
      const leader = this.#leaderOf({ groupId, topicId: one.topicId, partition: one.partition });
      const ofLeader = byLeader.get(leader);
      if (leader < 0) answers.set(nameOf(one), ErrorCode.COORDINATOR_NOT_AVAILABLE);
      else if (ofLeader === undefined) byLeader.set(leader, [one]);
      else ofLeader.push(one);
    }
    const send = async (leader: NodeId, ofLeader: readonly (Asked & OfTopic)[]): Promise<void> => {
      try {
        const request = { groupId, topics: topicsOf(ofLeader) };
        const { results } = await peers.call(leader, api, { request, timeoutMs: timeoutMs() });
        for (const { topicId, partitions: ofTopic } of results) {
          for (const answer of ofTopic) answers.set(nameOf({ topicId, partition: answer.partition }), answer);
        }
      } catch (error) {
        if (!(error instanceof PeerError)) throw error;
        for (const one of ofLeader) answers.set(nameOf(one), error.errorCode);
      }
    };
    const asked = Array.from(byLeader, ([leader, ofLeader]) => {
      if (ofLeader.length <= maxSmallRequestPartitions) return send(leader, ofLeader);
      const queue = this.#bulkRequests.get(leader) ?? new TaskQueue();
      this.#bulkRequests.set(leader, queue);
      return queue.run(async () => {
        if (isWanted() && !this.#isClosed) await send(leader, ofLeader);
        else for (const one of ofLeader) answers.set(nameOf(one), ErrorCode.COORDINATOR_NOT_AVAILABLE);
      });
    });
    await Promise.all(asked);
  }

  /** Returns the broker that coordinates this key, or −1 if there is none. */
  #leaderOf(key: ShareStateKey): NodeId {
    const topic = this.#options.image().topicByName(coordinatorTopics.share.name);
    return topic?.partitions.get(partitionFor(shareStateKeyText(key), topic.partitions.size))?.leader ?? -1;
  }
}

function nameOf({ topicId, partition }: OfTopic): string {
  return `${topicId}:${partition}`;
}

function errorOf(answer: Answered | number | undefined): number {
  return typeof answer === 'object' ? answer.errorCode : (answer ?? ErrorCode.UNKNOWN_SERVER_ERROR);
}

function errorsOf(answers: readonly (Answered | number)[]): number[] {
  return answers.map(errorOf);
}

function topicsOf<Asked extends OfTopic>(partitions: readonly Asked[]): { topicId: string; partitions: Asked[] }[] {
  const byTopic = new Map<string, Asked[]>();
  for (const one of partitions) {
    const ofTopic = byTopic.get(one.topicId);
    if (ofTopic === undefined) byTopic.set(one.topicId, [one]);
    else ofTopic.push(one);
  }
  return Array.from(byTopic, ([topicId, ofTopic]) => ({ topicId, partitions: ofTopic }));
}
