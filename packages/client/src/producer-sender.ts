/**
 * Sends closed batches to their partition leaders and handles the responses.
 *
 * A request carries at most one batch per partition, and each broker has at most `maxInFlight` requests. A batch that fails
 * with a retriable error is requeued ahead of later batches. If the sequence numbers have a permanent gap (a batch expired, or
 * the oldest batch got OUT_OF_ORDER_SEQUENCE_NUMBER), the producer drains its in-flight requests and gets a new producer id, as
 * in KIP-360. Batches with an unknown outcome then fail, because a retry could duplicate them. With `isolatesRejections`, a
 * batch that is rejected for its contents affects neither other batches nor its own valid records.
 */
import { asError, type Timer } from '@jackdaw/base';
import {
  ErrorCode,
  isRetriable as isRetriableCode,
  zeroUuid,
  type ProduceRequestDraft,
  type ProduceResponse,
} from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import type { Cluster } from './cluster.ts';
import { describeError, expectSuccess, isRetriable, KafkaError, TimeoutError } from './errors.ts';
import type { TopicMetadata } from './metadata.ts';
import type { MissingTopics } from './missing-topics.ts';
import type { ClientPlatform } from './platform.ts';
import { noIdentity, type PartitionQueue, type ProducerBatch, type ProducerIdentity } from './producer-batch.ts';
import type { CompressionName } from './producer-options.ts';
import { sleepUnlessAborted } from './sleep.ts';
import type { TransactionLink } from './transaction-link.ts';

export interface ResolvedProducerOptions {
  readonly acks: -1 | 0 | 1;
  readonly isIdempotent: boolean;
  readonly lingerMs: number;
  readonly batchSizeBytes: number;
  readonly maxRequestSizeBytes: number;
  readonly maxRecordSizeBytes: number;
  readonly maxInFlight: number;
  readonly compression: CompressionName;
  readonly deliveryTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly bufferBytes: number;
  readonly autoCreateTopics: boolean;
  readonly isolatesRejections: boolean;
}

interface SenderSetup {
  readonly cluster: Cluster;
  readonly options: ResolvedProducerOptions;
  readonly queues: Map<string, PartitionQueue>;
  readonly missingTopics: MissingTopics;
  /** Called with a batch's size when it has been acknowledged or has failed. */
  readonly onReleased: (bytes: number) => void;
  readonly transaction?: TransactionLink;
}

/** The batches collected for one Produce request. */
interface RequestBatches {
  readonly batches: ProducerBatch[];
  sizeBytes: number;
  /** True if a ready batch did not fit. */
  isFull: boolean;
}

type PartitionResponse = ProduceResponse['responses'][number]['partitionResponses'][number];

/** The last Produce version in which the client, not the broker, adds partitions to a transaction. */
const lastVersionThatAdds = 11;

/** How often queued batches are checked for expiry. */
const expiryCheckMs = 100;

/** The errors that a batch's records or its size cause. The broker returns them again for the same batch. */
const contentErrors: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_RECORD,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
]);
/** An epoch has 15 bits, so the producer gets a new id after this many bumps in one partition. */
const maxEpochBumps = 32_000;

let nextLane = 1;

export class ProducerSender {
  /** Names this producer's dedicated connections. */
  readonly lane = `produce-${nextLane++}`;
  readonly #setup: SenderSetup;
  readonly #platform: ClientPlatform;
  readonly #inFlightByNode = new Map<number, number>();
  readonly #idleWaiters: (() => void)[] = [];
  #identity: ProducerIdentity | undefined;
  /** The partitions that have been added to the current transaction. */
  readonly #addedPartitions = new Set<PartitionQueue>();
  /** The metadata refresh or InitProducerId call that currently blocks sending. */
  #pausedBy: Promise<void> | undefined;
  /** True if a new producer id is needed. It is requested once nothing is in flight. */
  #needsIdentity = false;
  #consecutiveFailures = 0;
  #lastError: Error | undefined;
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #isScheduled = false;
  #isStopped = false;

  constructor(setup: SenderSetup) {
    this.#setup = setup;
    this.#platform = setup.cluster.options.platform;
    if (!setup.options.isIdempotent) this.#identity = noIdentity;
  }

  beginTransaction(identity: ProducerIdentity): void {
    const { producerId, producerEpoch } = this.#identity ?? noIdentity;
    if (identity.producerId !== producerId || identity.producerEpoch !== producerEpoch) {
      for (const queue of this.#setup.queues.values()) queue.resetSequence();
    }
    this.#identity = { ...identity, isTransactional: true };
    this.#addedPartitions.clear();
  }

  /** Schedules the sender to run within `delayMs`. 0 means at the end of this event-loop turn. */
  wakeWithin(delayMs: number): void {
    if (this.#isStopped) return;
    if (delayMs <= 0) {
      if (this.#isScheduled) return;
      this.#isScheduled = true;
      this.#platform.scheduler.defer(() => {
        this.#isScheduled = false;
        this.#run();
      });
      return;
    }
    const atMs = this.#nowMs() + delayMs;
    if (atMs >= this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    this.#timer = this.#platform.scheduler.setTimer(delayMs, () => {
      this.#timerAtMs = Infinity;
      this.#run();
    });
  }

  /** Resolves when nothing is queued or in flight. */
  idle(): Promise<void> {
    if (this.#isIdle()) return Promise.resolve();
    this.wakeWithin(0);
    return new Promise((resolve) => this.#idleWaiters.push(resolve));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #nowMs(): number {
    return this.#platform.clock.monotonicMs();
  }

  #isIdle(): boolean {
    for (const queue of this.#setup.queues.values()) if (!queue.isEmpty) return false;
    return true;
  }

  #run(): void {
    this.#closeLingered();
    this.#expire();
    const lost = this.#setup.transaction?.failure();
    if (lost !== undefined) this.#failQueued(lost);
    if (this.#isIdle()) {
      for (const resolve of this.#idleWaiters.splice(0)) resolve();
      return;
    }
    if (this.#pausedBy === undefined) this.#sendReady();
    this.wakeWithin(expiryCheckMs);
  }

  #closeLingered(): void {
    const { lingerMs, deliveryTimeoutMs } = this.#setup.options;
    const isFlushing = this.#idleWaiters.length > 0;
    const nowMs = this.#nowMs();
    for (const queue of this.#setup.queues.values()) {
      // While an earlier batch is waiting, keep filling the open one. A busy broker then gets fewer, larger batches.
      if (queue.open === undefined || queue.ready.length > 0) continue;
      const ageMs = nowMs - queue.open.createdAtMs;
      if (isFlushing) queue.closeOpen();
      else if (ageMs < lingerMs - 0.5) this.wakeWithin(lingerMs - ageMs);
      // Close the open batch only if its leader can take another request, or if the batch is about to expire. While the leader
      // has `maxInFlight` requests, the batch keeps filling.
      else if (!this.#isBusy(this.#leaderOf(queue)) || ageMs > deliveryTimeoutMs) queue.closeOpen();
    }
  }

  #isBusy(leader: number | undefined): boolean {
    return leader !== undefined && (this.#inFlightByNode.get(leader) ?? 0) >= this.#setup.options.maxInFlight;
  }

  /** Fails batches that have exceeded the delivery timeout. If one had been sent, it leaves a gap in the sequence. */
  #expire(): void {
    const { deliveryTimeoutMs } = this.#setup.options;
    const oldestMs = this.#nowMs() - deliveryTimeoutMs;
    for (const queue of this.#setup.queues.values()) {
      while (queue.ready[0] !== undefined && queue.ready[0].createdAtMs < oldestMs) {
        const batch = queue.ready.shift() as ProducerBatch;
        this.#failPermanently(batch, this.#expiryError(batch));
      }
    }
  }

  #expiryError(batch: ProducerBatch): TimeoutError {
    const { topic, partition } = batch.queue;
    const retried = batch.retriedErrors === null ? '' : `; retried after ${[...batch.retriedErrors].join(', ')}`;
    const last = this.#lastError === undefined ? '' : `; last: ${describeError(this.#lastError)}`;
    const text = `${topic}-${partition}: not acknowledged within ${this.#setup.options.deliveryTimeoutMs} ms${retried}${last}`;
    return new TimeoutError(text, { cause: this.#lastError });
  }

  #sendReady(): void {
    if (this.#setup.options.isolatesRejections) this.#bumpEpochs();
    if (this.#needsIdentity && this.#hasInFlight()) return;
    if (this.#identity === undefined || this.#needsIdentity) {
      this.#pauseFor(() => this.#initProducerId());
      return;
    }
    if (this.#maybeAddPartitions()) return;
    const byLeader = new Map<number, RequestBatches>();
    let lacksLeader = false;
    for (const queue of this.#setup.queues.values()) {
      if (!queue.canSend || !queue.canPipeline(this.#topicIdOf(queue.topic))) continue;
      const leader = this.#leaderOf(queue);
      if (leader === undefined) lacksLeader = true;
      else this.#gather(byLeader, leader, queue);
    }
    for (const [leader, { batches, isFull }] of byLeader) {
      if (isFull) this.#moveToEnd(batches);
      this.#sendTo(leader, batches);
    }
    if (lacksLeader) this.#pauseFor(() => this.#refreshMetadata());
  }

  #bumpEpochs(): void {
    for (const queue of this.#setup.queues.values()) {
      if (!queue.needsEpochBump || queue.inFlight.size > 0) continue;
      queue.bumpEpoch();
      if (queue.epochBumps >= maxEpochBumps) this.#needsIdentity = true;
    }
  }

  /** Starts adding new partitions to the transaction. Returns true if sending must wait for that. */
  #maybeAddPartitions(): boolean {
    const { transaction, queues, cluster } = this.#setup;
    if (transaction === undefined || !transaction.addsPartitions()) return false;
    const added = [...queues.values()].filter((queue) => queue.canSend && !this.#addedPartitions.has(queue));
    if (added.length === 0) return false;
    this.#pauseFor(async () => {
      try {
        await transaction.addPartitions(added);
      } catch (error) {
        // With a closed cluster the call fails at once, so retrying without a backoff would spin.
        const backoffMs = cluster.backoffMs(this.#consecutiveFailures++);
        if (isRetriable(error)) await sleepUnlessAborted(this.#platform.scheduler, backoffMs, undefined);
        throw error;
      }
      for (const queue of added) this.#addedPartitions.add(queue);
    });
    return true;
  }

  /** Rotates the queues so that the partitions that did not fit in this request come first in the next. */
  #moveToEnd(batches: readonly ProducerBatch[]): void {
    const { queues } = this.#setup;
    for (const { queue } of batches) {
      queues.delete(queue.key);
      queues.set(queue.key, queue);
    }
  }

  #gather(byLeader: Map<number, RequestBatches>, leader: number, queue: PartitionQueue): void {
    if (this.#isBusy(leader)) return;
    let load = byLeader.get(leader);
    if (load === undefined) byLeader.set(leader, (load = { batches: [], sizeBytes: 0, isFull: false }));
    const next = queue.ready[0] as ProducerBatch;
    if (load.batches.length > 0 && load.sizeBytes + next.sizeBytes > this.#setup.options.maxRequestSizeBytes) {
      load.isFull = true;
      this.wakeWithin(0);
      return;
    }
    queue.ready.shift();
    if (queue.open !== undefined) this.wakeWithin(0);
    queue.inFlight.add(next);
    load.batches.push(next);
    load.sizeBytes += next.sizeBytes;
  }

  #leaderOf({ topic, partition }: PartitionQueue): number | undefined {
    return this.#setup.cluster.cachedLeaderOf(topic, partition);
  }

  #topicIdOf(topic: string): string {
    return this.#setup.cluster.cachedTopic(topic)?.topicId ?? zeroUuid;
  }

  #sendTo(leader: number, batches: readonly ProducerBatch[]): void {
    this.#inFlightByNode.set(leader, (this.#inFlightByNode.get(leader) ?? 0) + 1);
    for (const batch of batches) {
      batch.attempts++;
      batch.topicId = this.#topicIdOf(batch.queue.topic);
    }
    void this.#exchange(leader, batches).finally(() => {
      this.#inFlightByNode.set(leader, (this.#inFlightByNode.get(leader) ?? 1) - 1);
      this.wakeWithin(0);
    });
    // Run again to pipeline the next batches of the same partitions.
    if (batches.some((batch) => batch.queue.ready.length > 0)) this.wakeWithin(0);
  }

  async #exchange(leader: number, batches: readonly ProducerBatch[]): Promise<void> {
    const { cluster, options } = this.#setup;
    // Encode before the first await, so that sequence numbers are assigned in send order.
    let request: { draft: ProduceRequestDraft; hasTopicIds: boolean };
    try {
      request = this.#toRequest(batches);
      const limit = this.#versionLimit(request.hasTopicIds);
      if (options.acks === 0) {
        const connection = await cluster.connectionTo(leader, this.lane);
        const writing = connection.sendOnly(apis.produce, request.draft, { ...limit, timeoutMs: options.requestTimeoutMs });
        if (writing !== null) await writing;
        for (const batch of batches) this.#settle(batch, undefined);
        return;
      }
      const timeoutMs = options.requestTimeoutMs + 5_000;
      const watch = { topics: topicsOf(batches), hasMoved: () => this.#haveNewLeaders(leader, batches) };
      const callOptions = { ...limit, lane: this.lane, timeoutMs, watch };
      this.#onResponse(leader, batches, await cluster.callLeader(leader, apis.produce, request.draft, callOptions));
    } catch (error) {
      const failure = asError(error);
      for (const batch of batches) this.#onFailure(batch, failure, leader);
    }
  }

  #versionLimit(hasTopicIds: boolean): { readonly maxVersion?: number } {
    if (this.#setup.transaction?.addsPartitions() === true) return { maxVersion: lastVersionThatAdds };
    return hasTopicIds ? {} : { maxVersion: 12 };
  }

  #haveNewLeaders(leader: number, batches: readonly ProducerBatch[]): boolean {
    return batches.every(({ queue }) => (this.#leaderOf(queue) ?? leader) !== leader);
  }

  #toRequest(batches: readonly ProducerBatch[]): { draft: ProduceRequestDraft; hasTopicIds: boolean } {
    const { cluster, options } = this.#setup;
    const encoding = { compression: options.compression, codecs: cluster.options.codecs };
    const topics = new Map<string, { index: number; records: Uint8Array }[]>();
    for (const batch of batches) {
      const part = { index: batch.queue.partition, records: batch.bytes(this.#identity as ProducerIdentity, encoding) };
      const parts = topics.get(batch.queue.topic);
      if (parts === undefined) topics.set(batch.queue.topic, [part]);
      else parts.push(part);
    }
    const topicData = [...topics].map(([name, partitionData]) => ({
      name,
      topicId: this.#topicIdOf(name),
      partitionData,
    }));
    return {
      draft: {
        transactionalId: this.#setup.transaction?.transactionalId ?? null,
        acks: options.acks,
        timeoutMs: options.requestTimeoutMs,
        topicData,
      },
      hasTopicIds: topicData.every((topic) => topic.topicId !== zeroUuid),
    };
  }

  #onResponse(sentTo: number, batches: readonly ProducerBatch[], response: ProduceResponse): void {
    const { cluster } = this.#setup;
    cluster.learnBrokers(response.nodeEndpoints);
    const byTopic = new Map(response.responses.map((one) => [one.name === '' ? one.topicId : one.name, one]));
    for (const batch of batches) {
      const { topic, partition } = batch.queue;
      const topicResponse = byTopic.get(topic) ?? byTopic.get(this.#topicIdOf(topic));
      // If the topic was re-created while the request was in flight, its cached id no longer matches the response. Fall back to
      // the response's only topic, if there is just one.
      const only = response.responses.length === 1 ? response.responses[0] : undefined;
      const result = (topicResponse ?? only)?.partitionResponses.find((one) => one.index === partition);
      if (result === undefined) {
        this.#onFailure(
          batch,
          new KafkaError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `${topic}-${partition} is missing from the broker's response`),
          sentTo,
        );
      } else if (result.errorCode === 0 || result.errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
        this.#settle(batch, result);
      } else if (batch.queue.needsEpochBump) {
        // The batch follows a rejected one, so its error may be due to that.
        batch.queue.inFlight.delete(batch);
        batch.queue.requeue(batch);
      } else if (this.#setup.options.isolatesRejections && isCausedByContent(result)) {
        this.#isolateRejection(batch, new KafkaError(result.errorCode, result.errorMessage), result.recordErrors);
      } else {
        cluster.learnLeader(topic, partition, result.currentLeader);
        this.#onFailure(batch, new KafkaError(result.errorCode, result.errorMessage), sentTo);
      }
    }
  }

  #settle(batch: ProducerBatch, result: { readonly baseOffset: number; readonly logAppendTimeMs: number } | undefined): void {
    this.#consecutiveFailures = 0;
    batch.queue.onAcknowledged(batch);
    batch.queue.inFlight.delete(batch);
    this.#setup.onReleased(batch.sizeBytes);
    batch.succeed(result?.baseOffset ?? -1, result?.logAppendTimeMs ?? -1);
  }

  /** Fails the records that the broker has named, and requeues the others. If it has named none, the batch is split in half. */
  #isolateRejection(batch: ProducerBatch, error: KafkaError, recordErrors: PartitionResponse['recordErrors']): void {
    const { queue } = batch;
    queue.inFlight.delete(batch);
    // An earlier batch may be in the log, and needs the current epoch for its retry. It can also change this batch's verdict.
    if (queue.hasEarlier(batch)) return queue.requeue(batch);
    queue.needsEpochBump = true;
    const records = batch.records(this.#setup.cluster.options.codecs);
    const messages = new Map(recordErrors.map(({ batchIndex, batchIndexErrorMessage }) => [batchIndex, batchIndexErrorMessage]));
    const rest = records.filter((record, index) => {
      if (records.length > 1 && !messages.has(index)) return true;
      this.#setup.onReleased(record.sizeBytes);
      record.listener.reject(new KafkaError(error.code, messages.get(index) ?? error.message));
      return false;
    });
    const half = rest.length < records.length ? rest.length : rest.length >> 1;
    for (const part of [rest.slice(0, half), rest.slice(half)]) if (part.length > 0) queue.requeue(batch.part(part));
  }

  #finish(batch: ProducerBatch, error: Error): void {
    batch.queue.inFlight.delete(batch);
    this.#setup.onReleased(batch.sizeBytes);
    batch.fail(error);
  }

  /**
   * Retries or fails a batch that was sent to broker `sentTo`. If the new leader is already known, the retry skips the backoff.
   */
  #onFailure(batch: ProducerBatch, error: Error, sentTo: number): void {
    this.#lastError = error;
    batch.queue.inFlight.delete(batch);
    const code = error instanceof KafkaError ? error.code : undefined;
    batch.isOutOfOrder = code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
    // OUT_OF_ORDER_SEQUENCE_NUMBER is retried if it has a known cause: an earlier batch is still being retried, or has failed and
    // a new producer id is on its way.
    const mayRetry = isRetriable(error) || (batch.isOutOfOrder && (this.#needsIdentity || batch.queue.hasEarlier(batch)));
    const isExpired = this.#nowMs() - batch.createdAtMs > this.#setup.options.deliveryTimeoutMs;
    if (mayRetry) (batch.retriedErrors ??= new Set()).add(error instanceof KafkaError ? error.codeName : error.name);
    if (mayRetry && !isExpired) {
      batch.queue.requeue(batch);
      if ((this.#leaderOf(batch.queue) ?? sentTo) === sentTo) this.#pauseFor(() => this.#refreshMetadata());
      return;
    }
    this.#failPermanently(batch, isExpired && mayRetry ? this.#expiryError(batch) : error);
  }

  /**
   * Fails a batch permanently. If it had a sequence number, the resulting gap requires a new producer id or a transaction
   * abort.
   */
  #failPermanently(batch: ProducerBatch, error: Error): void {
    if (this.#setup.transaction !== undefined) this.#setup.transaction.onFailure(error);
    else if (batch.baseSequence >= 0) this.#needsIdentity = true;
    this.#finish(batch, error);
  }

  #hasInFlight(): boolean {
    for (const queue of this.#setup.queues.values()) if (queue.inFlight.size > 0) return true;
    return false;
  }

  /** Suspends sending until `work` has succeeded or failed. */
  #pauseFor(work: () => Promise<void>): void {
    if (this.#pausedBy !== undefined) return;
    this.#pausedBy = work()
      .catch((error: unknown) => {
        this.#lastError = asError(error);
        if (isRetriable(error)) return;
        this.#setup.transaction?.onFailure(this.#lastError);
        this.#failQueued(this.#lastError);
      })
      .finally(() => {
        this.#pausedBy = undefined;
        this.wakeWithin(0);
      });
  }

  async #refreshMetadata(): Promise<void> {
    const { cluster } = this.#setup;
    await sleepUnlessAborted(this.#platform.scheduler, cluster.backoffMs(this.#consecutiveFailures++), undefined);
    const topics = new Set<string>();
    for (const queue of this.#setup.queues.values()) if (queue.ready.length > 0) topics.add(queue.topic);
    const metadata = await cluster.fetchMetadata([...topics]);
    if (this.#setup.missingTopics.isEnabled) for (const topic of metadata.topics) this.#failIfDeleted(topic);
  }

  /** A topic that was created again can also have fewer partitions than before. */
  #failIfDeleted({ name, errorCode, partitions }: TopicMetadata): void {
    const isKnown = errorCode === ErrorCode.NONE || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const orphans = [...this.#setup.queues.values()].filter(
      ({ topic, partition, ready }) => topic === name && partition >= partitions.length && ready.length > 0,
    );
    const error = this.#setup.missingTopics.onLookup(name, isKnown && orphans.length > 0);
    if (error === null) return;
    for (const queue of orphans) {
      queue.closeOpen();
      for (const batch of queue.ready.splice(0)) this.#failPermanently(batch, error);
    }
  }

  /** Gets a new producer id with InitProducerId, and resets every partition's sequence to 0. */
  async #initProducerId(): Promise<void> {
    const { cluster } = this.#setup;
    if (this.#consecutiveFailures > 0)
      await sleepUnlessAborted(this.#platform.scheduler, cluster.backoffMs(this.#consecutiveFailures - 1), undefined);
    this.#consecutiveFailures++;
    const body = await cluster.callAny(apis.initProducerId, { transactionalId: null, transactionTimeoutMs: 60_000 });
    if (body.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) {
      // Brokers give a producer id to any user who may write to some topic, so the ACL to add is the topic's.
      const topics = new Set([...this.#setup.queues.values()].map(({ topic }) => `"${topic}"`));
      throw new KafkaError(
        body.errorCode,
        `not authorized to write to topic ${[...topics].join(', ')}; the user needs WRITE on it`,
      );
    }
    expectSuccess(body.errorCode);
    this.#consecutiveFailures = 0;
    this.#identity = { producerId: body.producerId, producerEpoch: body.producerEpoch };
    this.#needsIdentity = false;
    for (const queue of this.#setup.queues.values()) {
      queue.resetSequence();
      for (const batch of queue.ready.filter((one) => one.baseSequence >= 0)) {
        if (batch.isOutOfOrder) {
          batch.resetSequence();
          continue;
        }
        queue.ready.splice(queue.ready.indexOf(batch), 1);
        this.#finish(batch, this.#lastError ?? new TimeoutError('it is unknown whether the record was written'));
      }
    }
  }

  #failQueued(error: Error): void {
    for (const queue of this.#setup.queues.values()) {
      queue.closeOpen();
      for (const batch of queue.ready.splice(0)) this.#finish(batch, error);
    }
  }
}

function isCausedByContent({ errorCode, recordErrors }: PartitionResponse): boolean {
  return contentErrors.has(errorCode) || (recordErrors.length > 0 && !isRetriableCode(errorCode));
}

function topicsOf(batches: readonly ProducerBatch[]): string[] {
  return [...new Set(batches.map(({ queue }) => queue.topic))];
}
