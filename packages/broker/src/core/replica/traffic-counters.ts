/**
 * Per-topic counters of client and replication traffic. They are plain numbers, incremented on the hot path and read by
 * metrics.
 *
 * Topics beyond a limit are counted under one name, so that clients cannot exhaust memory with topic names.
 */
import { ErrorCode } from '@jackdaw/protocol';

export interface TopicTraffic {
  readonly topic: string;
  messagesIn: number;
  bytesIn: number;
  bytesOut: number;
  bytesRejected: number;
  produceRequests: number;
  fetchRequests: number;
  failedProduceRequests: number;
  failedFetchRequests: number;
  replicationBytesIn: number;
  replicationBytesOut: number;
  reassignmentBytesIn: number;
  reassignmentBytesOut: number;
}

const maxTopics = 10_000;
const otherTopics = '(other)';

/**
 * Kafka's `ReplicaManager` does not count these errors as failed requests, because leader changes and clients cause them on a
 * healthy broker. It leaves out KAFKA_STORAGE_ERROR too, which counts here so that a full disk shows in the counters.
 */
const expectedProduceErrors: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
]);
const expectedFetchErrors: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.REPLICA_NOT_AVAILABLE,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.OFFSET_OUT_OF_RANGE,
]);

export function isFailedProduce({ errorCode }: { readonly errorCode: ErrorCode }): boolean {
  return errorCode !== ErrorCode.NONE && !expectedProduceErrors.has(errorCode);
}

export function isFailedFetch({ errorCode }: { readonly errorCode: ErrorCode }): boolean {
  return errorCode !== ErrorCode.NONE && !expectedFetchErrors.has(errorCode);
}

export class TrafficCounters {
  readonly #topics = new Map<string, TopicTraffic>();
  /** The totals of deleted topics, kept so that the overall counters never decrease. */
  readonly #gone = noTraffic('');

  /** Returns the topic's counters for updating, creating them if needed. */
  of(topicName: string): TopicTraffic {
    const known = this.#topics.get(topicName);
    if (known !== undefined) return known;
    if (this.#topics.size >= maxTopics && topicName !== otherTopics) return this.of(otherTopics);
    const traffic = noTraffic(topicName);
    this.#topics.set(topicName, traffic);
    return traffic;
  }

  /** Returns the topic's counters for reading, without creating an entry. */
  seenOf(topicName: string): Readonly<TopicTraffic> {
    return this.#topics.get(topicName) ?? none;
  }

  /** False if the topic's traffic is counted together with that of other topics. */
  isCounted(topicName: string): boolean {
    return this.#topics.size < maxTopics || this.#topics.has(topicName);
  }

  forget(topicName: string): void {
    const traffic = this.#topics.get(topicName);
    if (traffic === undefined) return;
    this.#topics.delete(topicName);
    addTo(this.#gone, traffic);
  }

  topics(): Iterable<Readonly<TopicTraffic>> {
    return this.#topics.values();
  }

  /** Returns the totals since startup, including deleted topics. */
  total(): TopicTraffic {
    const total = { ...this.#gone };
    for (const traffic of this.#topics.values()) addTo(total, traffic);
    return total;
  }
}

function noTraffic(topic: string): TopicTraffic {
  return {
    topic,
    messagesIn: 0,
    bytesIn: 0,
    bytesOut: 0,
    bytesRejected: 0,
    produceRequests: 0,
    fetchRequests: 0,
    failedProduceRequests: 0,
    failedFetchRequests: 0,
    replicationBytesIn: 0,
    replicationBytesOut: 0,
    reassignmentBytesIn: 0,
    reassignmentBytesOut: 0,
  };
}

const none: Readonly<TopicTraffic> = noTraffic('');

function addTo(sum: TopicTraffic, traffic: Readonly<TopicTraffic>): void {
  sum.messagesIn += traffic.messagesIn;
  sum.bytesIn += traffic.bytesIn;
  sum.bytesOut += traffic.bytesOut;
  sum.bytesRejected += traffic.bytesRejected;
  sum.produceRequests += traffic.produceRequests;
  sum.fetchRequests += traffic.fetchRequests;
  sum.failedProduceRequests += traffic.failedProduceRequests;
  sum.failedFetchRequests += traffic.failedFetchRequests;
  sum.replicationBytesIn += traffic.replicationBytesIn;
  sum.replicationBytesOut += traffic.replicationBytesOut;
  sum.reassignmentBytesIn += traffic.reassignmentBytesIn;
  sum.reassignmentBytesOut += traffic.reassignmentBytesOut;
}
