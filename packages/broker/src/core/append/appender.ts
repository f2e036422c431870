/**
 * The append path for produced records, whether they come from a client or from another broker.
 *
 * Batches from one connection are appended in the order in which they were sent. A typical request is appended before the first
 * await. A batch is deferred if a thread validates it (`prevalidation.ts`), the request has used up its event-loop turn
 * (`append-work.ts`), the topic has an asynchronous check or the write is held (`write-admission.ts`). Everything after it
 * on that connection is then deferred too. A transaction's first batch in a partition waits for verification by the coordinator,
 * and later batches for that partition queue behind it (`transactions/first-batches.ts`).
 */
import { buggify } from '@jackdaw/base';
import { ErrorCode, isError, type ProduceRequest } from '@jackdaw/protocol';
import { findLeaderPartition, findTopic } from '../replica/topic-lookup.ts';
import { isFailedProduce } from '../replica/traffic-counters.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { appendBatch } from './append-batch.ts';
import type { AppendOrigin, CheckResult } from './append-check.ts';
import { effectiveAcks, type AppendingBroker, type AppendRequest, type PartitionBatch } from './append-request.ts';
import { PartitionResult, type TopicResult } from './append-result.ts';
import { AppendWork, LargeBatchError, SlowCompressionError, type AppendQueues } from './append-work.ts';
import { checkOversizedBatch, OversizedBatchError } from './oversized-batch.ts';
import { isWorthOffloading, prevalidate } from './prevalidation.ts';
import { RejectedBatches } from './rejected-batches.ts';
import { appendFirstBatches } from './transactional-batch.ts';
import { whenAllReplicated } from './when-replicated.ts';

const noRecords = new Uint8Array(0);
const noResults: readonly CheckResult[] = [];
/** Fault injection: delays the start of the replication wait long enough for the leader to have resigned. */
const lateMs = 300;

export class Appender {
  readonly #broker: AppendingBroker;
  readonly #queues: AppendQueues;
  readonly #rejected = new RejectedBatches();

  constructor(broker: AppendingBroker, queues: AppendQueues) {
    this.#broker = broker;
    this.#queues = queues;
  }

  /**
   * Appends one batch to each partition, and waits for replication if its `effectiveAcks` ask for that. The caller has authorized
   * the request. Returns synchronously if there is nothing to wait for.
   */
  append(body: ProduceRequest, version: number, origin: AppendOrigin): TopicResult[] | Promise<TopicResult[]> {
    const broker = this.#broker;
    const connection = origin.kind === 'client' ? origin.connection : null;
    const work = new AppendWork(broker.codecs, this.#queues, connection?.owner ?? '');
    const request: AppendRequest = {
      broker,
      body,
      version,
      origin,
      work,
      waits: [],
      timeoutMs: body.timeoutMs,
      firstBatches: [],
      recordErrorCount: 0,
    };
    const usesThreads = connection !== null && isWorthOffloading(body) && broker.validationPool.prepare();
    const isQueued = usesThreads || (connection !== null && this.#queues.isBusy(connection));
    const deferred: PartitionBatch[] = [];
    const knownTopics: TopicResult[] = [];

    const results = body.topicData.map(({ name, topicId, partitionData }): TopicResult => {
      const topic = findTopic(broker.image(), { name, id: topicId });
      const partitions = partitionData.map(({ index, records }) => {
        const result = new PartitionResult(index);
        if (body.acks < -1 || body.acks > 1) result.fail(ErrorCode.INVALID_REQUIRED_ACKS);
        else if (isError(topic)) result.fail(topic);
        else {
          const batch = { topic, records: records ?? noRecords, result, prevalidated: null };
          if (isQueued || deferred.length > 0 || !tryAppendNow(request, batch)) deferred.push(batch);
          else if (connection !== null) this.#rejected.onResult(connection, batch);
        }
        return result;
      });
      if (isError(topic)) return { name, topicId, partitions };
      broker.traffic.of(topic.name).produceRequests++;
      const known = { name: topic.name, topicId: topic.id, partitions };
      knownTopics.push(known);
      return known;
    });

    const prevalidation = usesThreads ? prevalidate(request, deferred, connection.owner) : null;
    const completion =
      deferred.length === 0 ? complete(request, knownTopics) : this.#defer(request, deferred, knownTopics, prevalidation);
    return completion === null ? results : completion.then(() => results);
  }

  /** Whether a feature checks what clients or brokers write to the topic. */
  hasChecks(topicName: string, client: AppendOrigin): boolean {
    const { checks, topicConfigs } = this.#broker;
    const config = topicConfigs.of(topicName);
    return checks.of(topicName, config, client).length > 0 || checks.of(topicName, config, { kind: 'broker' }).length > 0;
  }

  async #defer(
    request: AppendRequest,
    batches: readonly PartitionBatch[],
    topics: readonly TopicResult[],
    prevalidation: Promise<unknown> | null,
  ): Promise<void> {
    const { origin } = request;
    const deferredAtMs = this.#broker.clock.monotonicMs();
    const appendAll = async (): Promise<{ completion: Promise<void> | null }> => {
      if (prevalidation !== null) await prevalidation;
      for (const batch of batches) {
        await appendDeferred(request, batch, deferredAtMs);
        if (origin.kind === 'client') this.#rejected.onResult(origin.connection, batch);
      }
      // Wrap the promise, so that the connection's next request does not wait for this one's replication.
      return { completion: complete(request, topics) };
    };
    const { completion } = await (origin.kind === 'client' ? this.#queues.inOrder(origin.connection, appendAll) : appendAll());
    await completion;
  }
}

/** Appends or rejects the batch in this event-loop turn. Returns false if it must be deferred. */
function tryAppendNow(request: AppendRequest, batch: PartitionBatch): boolean {
  const { broker, work, origin } = request;
  const { name } = batch.topic;
  if (work.isTurnOver || broker.checks.of(name, broker.topicConfigs.of(name), origin).some(({ kind }) => kind === 'async')) {
    return false;
  }
  if (holdOf(request, batch) !== null) return false;
  try {
    appendBatch(request, batch, noResults);
    return true;
  } catch (error) {
    if (error instanceof LargeBatchError || error instanceof SlowCompressionError || error instanceof OversizedBatchError)
      return false;
    throw error;
  } finally {
    work.endBatch();
  }
}

function holdOf(request: AppendRequest, { topic, result }: PartitionBatch): Promise<void> | null {
  const { broker, origin } = request;
  const replica = broker.replicas.getById(topic.id, result.index);
  if (replica === undefined) return null;
  const verdict = broker.admission.decide({ replica, acks: effectiveAcks(request, topic.name), origin }, true);
  return verdict.kind === 'hold' ? verdict.until : null;
}

async function appendDeferred(request: AppendRequest, batch: PartitionBatch, deferredAtMs: number): Promise<void> {
  const { broker, body, origin, work } = request;
  const { records, result } = batch;
  const topicName = batch.topic.name;
  await work.beginDeferredBatch(broker.topicConfigs.of(topicName).compressionType !== 'producer');
  for (let hold = holdOf(request, batch); hold !== null; hold = holdOf(request, batch)) await hold;
  // Skip the batch if the producer has disconnected, because it will resend the request. A producer with acks=0 would not.
  const isAbandoned = origin.kind === 'client' && origin.connection.isClosed && body.acks !== 0;
  if (isAbandoned) return result.fail(ErrorCode.REQUEST_TIMED_OUT, 'the connection was closed');
  // `appendBatch` rejects a batch for a partition that this broker does not lead, so do not decompress or check it first.
  const leaderPartition = findLeaderPartition(broker, batch.topic, result.index);
  if (isError(leaderPartition)) return appendBatch(request, batch, noResults);
  if (batch.prevalidated?.config === broker.topicConfigs.of(topicName)) return appendBatch(request, batch, noResults);
  const checkAndAppend = async (): Promise<void> => {
    const config = broker.topicConfigs.of(topicName);
    const deferred = { topicName, config, records, origin, work, deferredAtMs, replica: leaderPartition.replica };
    const asyncResults: CheckResult[] = [];
    for (const check of broker.checks.of(topicName, config, origin)) {
      if (check.kind === 'async') asyncResults.push(await check.run(deferred));
    }
    appendBatch(request, batch, asyncResults);
  };
  try {
    await work.withDecompressed(records, broker.topicConfigs.of(topicName).maxDecompressedMessageBytes, checkAndAppend);
    work.endBatch();
  } catch (error) {
    if (!(error instanceof OversizedBatchError)) throw error;
    work.endBatch();
    await checkOversizedBatch(request, batch);
    await appendDeferred(request, batch, deferredAtMs);
  }
}

/** Finishes a request after its batches were appended or queued for verification. Returns null if it is complete already. */
function complete(request: AppendRequest, topics: readonly TopicResult[]): Promise<void> | null {
  for (const { name, partitions } of topics) {
    if (partitions.some(isFailedProduce)) request.broker.traffic.of(name).failedProduceRequests++;
  }
  if (request.firstBatches.length === 0) return awaitReplication(request);
  return appendFirstBatches(request).then(() => awaitReplication(request) ?? undefined);
}

function awaitReplication({ broker: { timers }, timeoutMs, origin, waits }: AppendRequest): Promise<void> | null {
  if (waits.length === 0) return null;
  const connection = origin.kind === 'client' ? origin.connection : null;
  const wait = (): Promise<void> => whenAllReplicated({ waits, timeoutMs, timers, connection });
  return buggify('broker: produce begins to wait late') ? sleep(timers, lateMs).then(wait) : wait();
}
