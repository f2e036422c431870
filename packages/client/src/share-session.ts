/**
 * A share group member's session with one leader (KIP-932), used to fetch and acknowledge records.
 *
 * Requests carry a session epoch, so only one is in flight; acknowledgements that arrive meanwhile are batched into the next.
 * After an error the client opens a new session, and the leader releases the records of the old one.
 */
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
  readonly sharePartition: SharedPartition;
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
};

const typeCodes = { accept: 1, release: 2, reject: 3, renew: 4 } as const satisfies Record<AcknowledgeType, number>;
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

  /** Acquires records, waiting up to `maxWaitMs` for the first. */
  async take(requested: readonly SharedPartition[], maxWaitMs: number, maxRecords: number): Promise<AcquiredRecord[]> {
    const taken = await this.#inTurn(() => this.#fetch(requested, maxWaitMs, maxRecords));
    // Send gap acknowledgements now, because the application never sees those offsets.
    if (this.#pendingAcknowledgements.size > 0) void this.#send();
    return taken;
  }

  /** Resolves when the leader has responded to the acknowledgements. */
  acknowledge(taken: readonly AcquiredRecord[], type: AcknowledgeType): Promise<AcknowledgementErrors> {
    for (const { record, sharePartition } of taken) this.#queueAcknowledgement(sharePartition, record.offset, typeCodes[type]);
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
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  #queueAcknowledgement(sharePartition: SharedPartition, offset: number, code: number): void {
    const key = partitionKey(sharePartition.topic, sharePartition.partition);
    const known = this.#pendingAcknowledgements.get(key) ?? { sharePartition, types: new Map<number, number>() };
    this.#pendingAcknowledgements.set(key, known);
    known.types.set(offset, code);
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
        const failure = error instanceof Error ? error : new Error(String(error));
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
    const isRenewAck = [...acknowledgements.values()].some(({ types }) => [...types.values()].includes(typeCodes.renew));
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

  async #fetch(requested: readonly SharedPartition[], maxWaitMs: number, maxRecords: number): Promise<AcquiredRecord[]> {
    const next = new Map(
      requested.map((sharePartition) => [`${sharePartition.topicId}/${sharePartition.partition}`, sharePartition]),
    );
    const added = [...next].flatMap(([key, sharePartition]) => (this.#partitions.has(key) ? [] : [sharePartition]));
    const forgotten = [...this.#partitions].flatMap(([key, sharePartition]) => (next.has(key) ? [] : [sharePartition]));
    const { groupId, memberId, lane, maxBytes, acquireMode } = this.#options;
    const draft = {
      groupId,
      memberId,
      shareSessionEpoch: this.#epoch,
      maxWaitMs,
      minBytes: 1,
      maxBytes,
      maxRecords,
      batchSize: maxRecords,
      shareAcquireMode: acquireMode === 'record_limit' ? 1 : 0,
      topics: topicsOf(
        added.map((sharePartition) => ({
          sharePartition,
          part: { partitionIndex: sharePartition.partition, acknowledgementBatches: [] },
        })),
      ),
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
      return response.responses.flatMap(({ topicId, partitions }) =>
        partitions.flatMap((part) => {
          const sharePartition = next.get(`${topicId}/${part.partitionIndex}`);
          return sharePartition === undefined ? [] : this.#read(sharePartition, part);
        }),
      );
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

  /** Returns the acquired records from the fetched batches. Acquired offsets without a record are acknowledged as gaps. */
  #read(sharePartition: SharedPartition, part: FetchPart): AcquiredRecord[] {
    const { topic, partition } = sharePartition;
    if (part.errorCode !== 0) {
      this.#cluster.learnLeader(topic, partition, part.currentLeader);
      const error = new KafkaError(part.errorCode, part.errorMessage);
      if (!error.isRetriable) throw error;
      if (this.#isStillLeader(topic, partition)) this.#cluster.forgetTopic(topic);
      return [];
    }
    const counts = new Map<number, number>();
    for (const { firstOffset, lastOffset, deliveryCount } of part.acquiredRecords) {
      for (let offset = firstOffset; offset <= lastOffset; offset++) counts.set(offset, deliveryCount);
    }
    const fetched = { topic, partition, bytes: part.records ?? new Uint8Array(0), fromOffset: 0, aborted: null };
    const taken = readFetched(fetched, this.#cluster.options.codecs).records.flatMap((record) => {
      const deliveryCount = counts.get(record.offset);
      return counts.delete(record.offset) ? [{ record: { ...record, deliveryCount: deliveryCount ?? 1 }, sharePartition }] : [];
    });
    for (const offset of counts.keys()) this.#queueAcknowledgement(sharePartition, offset, gapCode);
    return taken;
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
