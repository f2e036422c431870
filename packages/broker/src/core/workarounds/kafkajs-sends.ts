/**
 * Keeps a kafkajs `send` from succeeding without having written all of its records.
 *
 * A send has one request for each leader. If one fails, the retry skips the brokers that have responded, even if the failed
 * records now belong to one of them. So no request may fail unwritten while another of the same send succeeds:
 *
 * - A former leader forwards the write, until the producer's periodic metadata refresh. A rejection would not do, because a retry
 *   also chooses new partitions for the records without a key.
 * - A stopping broker closes only its own side of a producer's connection, and forwards the requests that were on their way.
 * - A killed broker can do neither. The others store the writes that they had in flight, but fail them, so that kafkajs repeats
 *   the whole send.
 *
 * Idempotent and transactional writes are left alone. kafkajs rewinds its sequence numbers after any error, and a forwarded batch
 * that a later one overtakes would cause such an error.
 */
import type { Clock, NodeId, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, type ProduceRequest } from '@jackdaw/protocol';
import { sleep } from '../../runtime/time/sleep.ts';
import { acksAll } from '../append/append-request.ts';
import type { PartitionResult, TopicResult } from '../append/append-result.ts';
import type { Connection } from '../net/connection.ts';
import type { LostPeers } from '../peers/lost-peers.ts';
import { peerApis } from '../peers/peer-apis.ts';
import { PeerError, type PeerClient } from '../peers/peer-client.ts';
import type { WorkaroundSwitches } from './switches.ts';

type ProducerConnection = Pick<Connection, 'addCloseListener' | 'halfClose' | 'openRequests'>;

export interface KafkajsSendsOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly peers: Pick<PeerClient, 'call'>;
  readonly lostPeers: Pick<LostPeers, 'lastFailureMs'>;
  readonly switches: WorkaroundSwitches;
}

/** An authorized Produce request for which `isPlainKafkajsWrite` holds. */
export interface KafkajsWrite {
  readonly connection: ProducerConnection;
  readonly request: ProduceRequest;
  readonly receivedMs: number;
  /** False for a topic with append checks, because the new leader would take the write for a broker's own. */
  readonly canForward: (topicName: string) => boolean;
}

/** How long a forwarded write may take, including the election of another leader. kafkajs itself waits for 30 s. */
const forwardTimeoutMs = 10_000;
const retryBackoffMs = 20;
/** A leader can learn of its successor from a follower, and then waits this long for its own metadata to name that broker. */
const staleMetadataMs = 2_000;
/** The errors of a broker whose metadata is ahead of this one's, or behind it. */
const leadershipErrors: ReadonlySet<number> = new Set([ErrorCode.NOT_LEADER_OR_FOLLOWER, ErrorCode.UNKNOWN_TOPIC_ID]);
/** A request that arrives this soon after a broker's failure may have been sent before the producer noticed that failure. */
const inFlightMs = 100;
/** How long a stopping broker waits for the producers to close their side, and for the last forwarded writes. */
const drainTimeoutMs = 2_000;
/** How long a stopping broker waits for a producer to have no request in flight, because kafkajs would retry that request. */
const maxGapWaitMs = 500;
const drainPollMs = 2;

export class KafkajsSends {
  readonly #options: KafkajsSendsOptions;
  /** For each open producer connection, a promise that resolves once its latest request has begun to be forwarded. */
  readonly #producers = new Map<ProducerConnection, Promise<unknown>>();
  #openWrites = 0;
  #isDraining = false;

  constructor(options: KafkajsSendsOptions) {
    this.#options = options;
  }

  /** Takes the results of the local append, and resolves to those that the producer must get. */
  async complete(write: KafkajsWrite, appended: TopicResult[] | Promise<TopicResult[]>): Promise<TopicResult[]> {
    const { connection, receivedMs } = write;
    const { lostPeers, switches } = this.#options;
    // A later request can finish its local append first, but must not be forwarded first.
    const previous = this.#producers.get(connection);
    const forwarding = Promise.all([appended, previous]).then(([topics]) => this.#forwardRejected(write, topics));
    this.#producers.set(connection, forwarding);
    if (previous === undefined) connection.addCloseListener(() => this.#producers.delete(connection));
    this.#openWrites++;
    try {
      await Promise.all(await forwarding);
    } finally {
      this.#openWrites--;
    }
    const topics = await appended;
    if (lostPeers.lastFailureMs < receivedMs - inFlightMs) return topics;
    const stored = topics.flatMap(({ partitions }) => partitions).filter(({ errorCode }) => errorCode === ErrorCode.NONE);
    if (stored.length > 0 && switches.tryAct('kafkajs-resend'))
      for (const result of stored) result.fail(ErrorCode.REQUEST_TIMED_OUT);
    return topics;
  }

  /** Called when a stopping broker has handed its partitions over. The producers must be unable to connect again. */
  async drain(stopAccepting: () => void): Promise<void> {
    const { clock, timers, image, switches } = this.#options;
    if (this.#producers.size === 0 || image().brokers.size < 2 || !switches.tryAct('kafkajs-forward')) return;
    this.#isDraining = true;
    stopAccepting();
    const closeByMs = clock.monotonicMs() + maxGapWaitMs;
    while (this.#producers.size + this.#openWrites > 0 && clock.monotonicMs() < closeByMs + drainTimeoutMs) {
      for (const connection of this.#producers.keys())
        if (connection.openRequests === 0 || clock.monotonicMs() >= closeByMs) connection.halfClose();
      await sleep(timers, drainPollMs);
    }
  }

  #forwardRejected({ request, canForward }: KafkajsWrite, topics: readonly TopicResult[]): Promise<void>[] {
    const forwards: Promise<void>[] = [];
    for (const [i, topic] of topics.entries()) {
      for (const [j, result] of topic.partitions.entries()) {
        // The appender gives up on a deferred batch when its connection closes.
        const isAbandoned = this.#isDraining && result.errorCode === ErrorCode.REQUEST_TIMED_OUT;
        if (result.errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER && !isAbandoned) continue;
        if (!canForward(topic.name) || !this.#options.switches.tryAct('kafkajs-forward')) continue;
        forwards.push(this.#forward(topic, result, request.topicData[i]?.partitionData[j]?.records ?? null));
      }
    }
    return forwards;
  }

  /** The result becomes the leader's, whether a success or an error. It is unchanged only if no leader responds in time. */
  async #forward({ name, topicId }: TopicResult, result: PartitionResult, records: Uint8Array | null): Promise<void> {
    const { nodeId, clock, timers, image, peers } = this.#options;
    const topicData = [{ name, topicId, partitionData: [{ index: result.index, records }] }];
    const startMs = clock.monotonicMs();
    const deadlineMs = startMs + forwardTimeoutMs;
    for (let timeoutMs = forwardTimeoutMs; timeoutMs > 0; timeoutMs = Math.floor(deadlineMs - clock.monotonicMs())) {
      const leader = image().partition(topicId, result.index)?.leader ?? -1;
      if (leader < 0) return;
      try {
        const request = { transactionalId: null, acks: acksAll, timeoutMs, topicData };
        const { responses } = await peers.call(leader, peerApis.produce, { request, timeoutMs });
        const response = responses[0]?.partitionResponses[0];
        if (response?.errorCode === ErrorCode.NONE) return result.succeed(response);
        if (response === undefined) return;
        if (!leadershipErrors.has(response.errorCode)) return result.fail(response.errorCode as ErrorCode, response.errorMessage);
        if (leader === nodeId && clock.monotonicMs() - startMs >= staleMetadataMs) return;
      } catch (error) {
        if (!(error instanceof PeerError)) throw error;
      }
      await sleep(timers, retryBackoffMs);
    }
  }
}
