/**
 * A share group member's session with one leader (KIP-932), used to fetch and acknowledge records.
 *
 * Requests carry a session epoch, so only one is in flight; acknowledgements that arrive meanwhile are batched into the next.
 * After an error the client opens a new session. The leader releases the member's records when its connection closes.
 */
import { asError } from '@jackdaw/base';
import { apis, ErrorCode, type ShareFetchResponse } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import { expectSuccess, KafkaError } from './errors.ts';
import { readFetched } from './fetched-batches.ts';
import type { LeaderWatch } from './leader-watch.ts';
import { partitionKey, type ConsumedRecord, type TopicPartition } from './records.ts';
import type { AcknowledgeType, ShareConsumerOptions } from './consumer-options.ts';

export interface SharedRecord extends ConsumedRecord {
  /** 1 on the first delivery. */
  readonly deliveryCount: number;
}

/** A partition with the topic id that share requests use. */
export interface SharedPartition extends TopicPartition {
  readonly topicId: string;
}

export interface AcquiredRecord {
  readonly record: SharedRecord;
  /** The delivery count, less the deliveries that were postponed. */
  readonly attempt: number;
  /** One of the protocol's `previousAttempts`. */
  readonly previousAttempt: number;
  readonly sharePartition: SharedPartition;
}

export interface Acknowledgement {
  readonly acquired: AcquiredRecord;
  readonly type: AcknowledgeType;
}

export interface ShareFetchOptions {
  /** How long the leader waits for the first record. */
  readonly maxWaitMs: number;
  readonly maxRecords: number;
  /**
   * Acknowledgements to send in the same request. They must not be renewals, and must belong to the fetched partitions, because
   * naming a partition adds it to the session.
   */
  readonly acknowledgements?: readonly Acknowledgement[];
  /** Waits until the leader has records, but acquires none. Apache Kafka does not support it. */
  readonly isWaitOnly?: boolean;
}

export interface ShareFetchResult {
  readonly acquired: readonly AcquiredRecord[];
  readonly acknowledgementErrors: AcknowledgementErrors;
  /** The first non-retriable partition error in the response. The session and the other partitions' records remain valid. */
  readonly failure: Error | null;
  /** True if any partition has an error, even a retriable one. */
  readonly hasPartitionErrors: boolean;
  /** The result of a fetch with `isWaitOnly`. */
  readonly hasRecords: boolean;
}

/** Acknowledgement errors, by partition. */
export type AcknowledgementErrors = ReadonlyMap<string, Error>;

/** One partition's pending acknowledgements: the type code for each offset. */
interface PartitionAcknowledgements {
  readonly sharePartition: SharedPartition;
  readonly types: Map<number, number>;
}

export type SessionOptions = Required<Pick<ShareConsumerOptions, 'groupId' | 'maxBytes' | 'acquireMode'>> & {
  readonly memberId: string;
  readonly lane: string;
  /** True if the member checks in with a new leader through `updateShareLocks`. The leader delivers nothing until it has. */
  readonly keepsLocks?: boolean;
  /** True if the member runs a record alone when the leader suspects it of crashes. */
  readonly isolatesCrashes?: boolean;
};

export const acknowledgeTypeCodes = { accept: 1, release: 2, reject: 3, renew: 4 } as const satisfies Record<
  AcknowledgeType,
  number
>;
/** The acknowledgement type for an acquired offset that holds no record. */
const gapCode = 0;
const finalEpoch = -1;

type FetchPart = ShareFetchResponse['responses'][number]['partitions'][number];

export class ShareSession {
  readonly #cluster: Cluster;
  readonly #nodeId: number;
  readonly #options: SessionOptions;
  #epoch = 0;
  /** The partitions that are currently in the session. */
  #partitions = new Map<string, SharedPartition>();
  /** The acknowledgements for the next request, by partition. */
  #pendingAcknowledgements = new Map<string, PartitionAcknowledgements>();
  #sending: Promise<AcknowledgementErrors> | undefined;
  #turn: Promise<unknown> = Promise.resolve();
  /** The acquisition lock duration, or 0 before the first response. */
  lockTimeoutMs = 0;

  constructor(cluster: Cluster, nodeId: number, options: SessionOptions) {
    this.#cluster = cluster;
    this.#nodeId = nodeId;
    this.#options = options;
  }

  /** Acquires records. Rejects if the request as a whole fails, which ends the session. */
  async fetch(requested: readonly SharedPartition[], options: ShareFetchOptions): Promise<ShareFetchResult> {
    const result = await this.#inTurn(() => this.#fetch(requested, options));
    // Acknowledge gaps and unreadable records now, because the application never sees those offsets.
    if (this.#pendingAcknowledgements.size > 0) void this.#send();
    return result;
  }

  /** False before the first fetch and after a failed request. */
  get isOpen(): boolean {
    return this.#epoch > 0;
  }

  /** Resolves when the leader has responded to the acknowledgements. */
  acknowledge(acknowledgements: readonly Acknowledgement[]): Promise<AcknowledgementErrors> {
    addAcknowledgements(this.#pendingAcknowledgements, acknowledgements);
    return this.#send();
  }

  /** Closes the session, which releases the records that it still holds. */
  async close(): Promise<void> {
    await this.#inTurn(async () => {
      if (this.#epoch === 0) return;
      await this.#callAcknowledge(finalEpoch, new Map());
    });
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    // Renew an expiring SASL session on the current connection first. Reconnecting instead would end the share session.
    const { lane } = this.#options;
    const hasSasl = this.#cluster.options.sasl !== undefined;
    const done = (hasSasl ? this.#turn.then(() => this.#cluster.reauthenticate(this.#nodeId, lane)) : this.#turn).then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  #send(): Promise<AcknowledgementErrors> {
    this.#sending ??= this.#inTurn(async () => {
      const acknowledgements = this.#pendingAcknowledgements;
      this.#pendingAcknowledgements = new Map();
      this.#sending = undefined;
      try {
        return await this.#callAcknowledge(this.#epoch, acknowledgements);
      } catch (error) {
        this.#reset();
        const failure = asError(error);
        return new Map([...acknowledgements.keys()].map((key) => [key, failure]));
      }
    });
    return this.#sending;
  }

  async #callAcknowledge(
    shareSessionEpoch: number,
    acknowledgements: ReadonlyMap<string, PartitionAcknowledgements>,
  ): Promise<AcknowledgementErrors> {
    if (shareSessionEpoch === 0) throw new KafkaError(ErrorCode.SHARE_SESSION_NOT_FOUND);
    const { groupId, memberId, lane } = this.#options;
    const isRenewAck = [...acknowledgements.values()].some(({ types }) =>
      [...types.values()].includes(acknowledgeTypeCodes.renew),
    );
    const draft = {
      groupId,
      memberId,
      shareSessionEpoch,
      isRenewAck,
      topics: topicsOf([...acknowledgements.values()].map(toWire)),
    };
    const watch = this.#watch([...acknowledgements.values()].map(({ sharePartition }) => sharePartition));
    const response = await this.#cluster.callLeader(this.#nodeId, apis.shareAcknowledge, draft, { lane, watch });
    expectSuccess(response.errorCode, response.errorMessage);
    this.#epoch++;
    if (response.acquisitionLockTimeoutMs > 0) this.lockTimeoutMs = response.acquisitionLockTimeoutMs;
    const errors = new Map<string, Error>();
    const names = new Map(
      [...acknowledgements.values()].map(({ sharePartition }) => [sharePartition.topicId, sharePartition.topic]),
    );
    for (const { topicId, partitions } of response.responses) {
      for (const { partitionIndex, errorCode, errorMessage } of partitions) {
        const key = partitionKey(names.get(topicId) ?? '', partitionIndex);
        if (errorCode !== 0) errors.set(key, new KafkaError(errorCode, errorMessage));
      }
    }
    return errors;
  }

  async #fetch(
    requested: readonly SharedPartition[],
    { maxWaitMs, maxRecords, acknowledgements = [], isWaitOnly = false }: ShareFetchOptions,
  ): Promise<ShareFetchResult> {
    const next = new Map(
      requested.map((sharePartition) => [`${sharePartition.topicId}/${sharePartition.partition}`, sharePartition]),
    );
    const added = [...next].flatMap(([key, sharePartition]) => (this.#partitions.has(key) ? [] : [sharePartition]));
    const forgotten = [...this.#partitions].flatMap(([key, sharePartition]) => (next.has(key) ? [] : [sharePartition]));
    const named = new Map<string, PartitionAcknowledgements>();
    for (const sharePartition of added) typesOf(named, sharePartition);
    addAcknowledgements(named, acknowledgements);
    const { groupId, memberId, lane, maxBytes, acquireMode, keepsLocks = false, isolatesCrashes = false } = this.#options;
    const draft = {
      groupId,
      memberId,
      shareSessionEpoch: this.#epoch,
      maxWaitMs,
      minBytes: 1,
      maxBytes,
      maxRecords,
      batchSize: maxRecords,
      keepsLocks,
      isolatesCrashes,
      isWaitOnly,
      shareAcquireMode: acquireMode === 'record_limit' ? 1 : 0,
      topics: topicsOf([...named.values()].map(toWire)),
      forgottenTopicsData: topicsOf(forgotten.map((sharePartition) => ({ sharePartition, part: sharePartition.partition }))),
    };
    const watch = { ...this.#watch(requested), maxWaitMs };
    const timeoutMs = maxWaitMs + this.#cluster.options.requestTimeoutMs;
    try {
      const response = await this.#cluster.callLeader(this.#nodeId, apis.shareFetch, draft, { lane, timeoutMs, watch });
      expectSuccess(response.errorCode, response.errorMessage);
      this.#epoch++;
      this.#partitions = next;
      this.lockTimeoutMs = response.acquisitionLockTimeoutMs;
      this.#cluster.learnBrokers(response.nodeEndpoints);
      return this.#readResponse(response, next);
    } catch (error) {
      this.#reset();
      throw error;
    }
  }

  #watch(sharePartitions: readonly SharedPartition[]): LeaderWatch {
    const isElsewhere = ({ topic, partition }: SharedPartition): boolean => !this.#isStillLeader(topic, partition);
    const topics = [...new Set(sharePartitions.map(({ topic }) => topic))];
    return { topics, hasMoved: () => sharePartitions.length > 0 && sharePartitions.every(isElsewhere) };
  }

  #isStillLeader(topic: string, partition: number): boolean {
    return (this.#cluster.cachedLeaderOf(topic, partition) ?? this.#nodeId) === this.#nodeId;
  }

  #reset(): void {
    this.#epoch = 0;
    this.#partitions = new Map();
  }

  #readResponse(response: ShareFetchResponse, requested: ReadonlyMap<string, SharedPartition>): ShareFetchResult {
    const acquired: AcquiredRecord[][] = [];
    const acknowledgementErrors = new Map<string, Error>();
    let failure: Error | null = null;
    for (const { topicId, partitions } of response.responses) {
      for (const part of partitions) {
        const sharePartition = requested.get(`${topicId}/${part.partitionIndex}`);
        if (sharePartition === undefined) continue;
        if (part.acknowledgeErrorCode !== 0) {
          const key = partitionKey(sharePartition.topic, sharePartition.partition);
          acknowledgementErrors.set(key, new KafkaError(part.acknowledgeErrorCode, part.acknowledgeErrorMessage));
        }
        const read = this.#read(sharePartition, part);
        if (read instanceof Error) failure ??= read;
        else acquired.push(read);
      }
    }
    const parts = response.responses.flatMap(({ partitions }) => partitions);
    const hasPartitionErrors = parts.some(({ errorCode }) => errorCode !== ErrorCode.NONE);
    const hasRecords = parts.some(({ errorCode }) => errorCode === ErrorCode.NONE);
    return { acquired: acquired.flat(), acknowledgementErrors, failure, hasPartitionErrors, hasRecords };
  }

  /**
   * Returns a partition's acquired records, or its error unless a retry may fix it. Acquired offsets without a record are
   * acknowledged as gaps, and records that cannot be decoded are released.
   */
  #read(sharePartition: SharedPartition, part: FetchPart): AcquiredRecord[] | Error {
    const { topic, partition } = sharePartition;
    if (part.errorCode !== 0) {
      this.#cluster.learnLeader(topic, partition, part.currentLeader);
      const error = new KafkaError(part.errorCode, part.errorMessage);
      if (!error.isRetriable) return error;
      if (this.#isStillLeader(topic, partition)) this.#cluster.forgetTopic(topic);
      return [];
    }
    const ranges = new Map<number, FetchPart['acquiredRecords'][number]>();
    for (const range of part.acquiredRecords) {
      for (let offset = range.firstOffset; offset <= range.lastOffset; offset++) ranges.set(offset, range);
    }
    const acknowledgeRest = (code: number): void => {
      for (const offset of ranges.keys()) typesOf(this.#pendingAcknowledgements, sharePartition).set(offset, code);
    };
    const fromOffset = part.acquiredRecords.reduce((lowest, { firstOffset }) => Math.min(lowest, firstOffset), Infinity);
    const fetched = { topic, partition, bytes: part.records ?? new Uint8Array(0), fromOffset, aborted: null };
    const acquired: AcquiredRecord[] = [];
    try {
      for (const record of readFetched(fetched, this.#cluster.options.codecs).records) {
        const range = ranges.get(record.offset);
        if (range === undefined) continue;
        ranges.delete(record.offset);
        const { deliveryCount, postponements, previousAttempt } = range;
        acquired.push({
          record: Object.assign(record, { deliveryCount }),
          attempt: deliveryCount - postponements,
          previousAttempt,
          sharePartition,
        });
      }
    } catch (error) {
      acknowledgeRest(acknowledgeTypeCodes.release);
      return asError(error);
    }
    acknowledgeRest(gapCode);
    return acquired;
  }
}

/** Returns a partition's type codes by offset, adding the partition if necessary. */
function typesOf(partitions: Map<string, PartitionAcknowledgements>, sharePartition: SharedPartition): Map<number, number> {
  const key = partitionKey(sharePartition.topic, sharePartition.partition);
  const known = partitions.get(key) ?? { sharePartition, types: new Map<number, number>() };
  partitions.set(key, known);
  return known.types;
}

function addAcknowledgements(
  partitions: Map<string, PartitionAcknowledgements>,
  acknowledgements: readonly Acknowledgement[],
): void {
  for (const { acquired, type } of acknowledgements) {
    typesOf(partitions, acquired.sharePartition).set(acquired.record.offset, acknowledgeTypeCodes[type]);
  }
}

/** Converts acknowledgements to their wire form, merging consecutive offsets into batches. */
function toWire({ sharePartition, types }: PartitionAcknowledgements) {
  const batches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = [];
  for (const [offset, code] of [...types].toSorted(([a], [b]) => a - b)) {
    const last = batches.at(-1);
    if (last !== undefined && last.lastOffset === offset - 1) {
      last.lastOffset = offset;
      last.acknowledgeTypes.push(code);
    } else batches.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [code] });
  }
  return { sharePartition, part: { partitionIndex: sharePartition.partition, acknowledgementBatches: batches } };
}

function topicsOf<T>(
  parts: readonly { readonly sharePartition: SharedPartition; readonly part: T }[],
): { topicId: string; partitions: T[] }[] {
  const topics = new Map<string, T[]>();
  for (const { sharePartition, part } of parts) {
    const partitions = topics.get(sharePartition.topicId) ?? [];
    partitions.push(part);
    topics.set(sharePartition.topicId, partitions);
  }
  return Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }));
}
