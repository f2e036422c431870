/**
 * Produce v3–13: appends one record batch to each partition in the request.
 *
 * Batches from one connection are appended in the order in which they were sent. A typical request is appended before the first
 * await; a large one takes several event-loop turns (`produce-work.ts`). A transaction's first batch in a partition waits for
 * verification by the coordinator, and later batches for that partition queue behind it (`transactions/first-batches.ts`).
 *
 * acks=all waits for the high watermark and acks=1 responds immediately. acks=0 gets no response, and an error closes the
 * connection, as in Kafka. v10+ returns the new leader if leadership has moved (KIP-951). v13 uses topic ids.
 */
import { buggify } from '@jackdaw/base';
import {
  apis,
  batchBaseSequence,
  batchProducerEpoch,
  batchProducerId,
  ErrorCode,
  errorName,
  isTransactionalBatch,
  uncompressedRecords,
  validateBatches,
} from '@jackdaw/protocol';
import type { ProduceRequest, ProduceResponseDraft, RecordError, ValidBatches } from '@jackdaw/protocol';
import { isInternalTopic, type TopicImage } from '@jackdaw/metadata';
import { isDeadLetterTopic } from '../share/dead-letter-target.ts';
import { readOnlyText } from '../replica/topic-configs.ts';
import type { AppendResult, Verification } from '@jackdaw/log';
import type { BrokerServices } from './broker-services.ts';
import type { Connection } from '../net/connection.ts';
import { sleep } from '../time/sleep.ts';
import { cannotAcknowledge } from '../replica/isolated-leader.ts';
import { to } from '../security/access-guard.ts';
import { naming } from './access-rules.ts';
import { produceErrorOf } from '../transactions/verify-transaction.ts';
import type { FirstBatch } from '../transactions/first-batches.ts';
import { closeConnection, defineHandler, noResponse, type HandlerResponse, type Outcome } from './handler.ts';
import {
  endpointsOf,
  findLeaderPartition,
  findTopic,
  leaderHint,
  topicNameOf,
  type LeaderPartition,
} from '../replica/topic-lookup.ts';
import { whenLeaderReady } from './pending-leadership.ts';
import { LargeBatchError, ProduceWork } from './produce-work.ts';
import { schemaCheck, schemaRejectionOf } from './schema-checks.ts';
import { planSchedules, type SchedulingClient } from './schedule-plans.ts';
import { producesInTransaction } from './transaction-access.ts';
import { checkTransactionsEnabled } from './transaction-requests.ts';
import { whenAllReplicated, type ReplicationWait } from './when-replicated.ts';

type TopicData = ProduceRequest['topicData'][number];

interface PartitionOutcome {
  readonly index: number;
  errorCode: number;
  errorMessage: string | null;
  baseOffset: number;
  logAppendTimeMs: number;
  logStartOffset: number;
  recordErrors: readonly RecordError[];
}

interface TopicOutcome {
  readonly name: string;
  readonly topicId: string;
  readonly isKnown: boolean;
  readonly partitions: PartitionOutcome[];
}

const acksAll = -1;
/** Producers understand TRANSACTION_ABORTABLE from this version on. */
const firstVersionWithAbortable = 11;
/** From this version on, the broker adds partitions to the transaction on the producer's behalf (KIP-890). */
const firstVersionThatAddsPartitions = 12;
const noRecords = new Uint8Array(0);
const noRecordErrors: readonly RecordError[] = [];
/** Fault injection: delays the start of the replication wait long enough for the leader to have resigned. */
const lateMs = 300;
/** The maximum number of record errors in one response. Batches rejected beyond it carry only an error message. */
const maxRecordErrorsPerResponse = 10_000;

export const produceHandler = defineHandler({
  api: apis.produce,
  access: ({ requiresOfEach, allOf }) =>
    allOf(producesInTransaction, requiresOfEach('topicData', 'responses', naming(to('WRITE', 'TOPIC'), topicNameOf))),
  begin: (broker, { body: request, context: { connection }, proceed }) =>
    whenLeaderReady(broker, { request, connection, proceed }),
  handle: (broker, request, context) => handleProduce(broker, request, context),
  errorResponse: (request, rejection) => {
    if (request.acks === 0) return closeConnection;
    const outcomes = request.topicData.map((topic) => ({
      name: topic.name,
      topicId: topic.topicId,
      partitions: topic.partitionData.map(({ index }) => failed(index, rejection.errorCode, rejection.errorMessage)),
    }));
    return { responses: outcomes.map((topic) => toResponse(topic)) };
  },
});

/**
 * Appends dead-letter records or due scheduled records on behalf of another broker. They are validated like a client's records.
 */
export async function produceForBroker(
  broker: BrokerServices,
  request: ProduceRequest,
  version: number,
): Promise<ProduceResponseDraft> {
  const connection = {
    listenerName: '',
    owner: '',
    isClosed: false,
    addCloseListener: () => undefined,
    removeCloseListener: () => undefined,
  };
  const result = await handleProduce(broker, { ...request, acks: acksAll }, { version, connection, isBroker: true });
  return result === closeConnection || result === noResponse ? { responses: [] } : result;
}

/** Identifies the sender of a Produce request: a client or another broker. */
interface ProduceContext extends SchedulingClient {
  readonly version: number;
  readonly isBroker?: true;
  readonly connection: SchedulingClient['connection'] &
    Pick<Connection, 'listenerName' | 'owner' | 'isClosed' | 'addCloseListener' | 'removeCloseListener'>;
}

function handleProduce(
  broker: BrokerServices,
  request: ProduceRequest,
  context: ProduceContext,
): HandlerResponse<ProduceResponseDraft> | Promise<HandlerResponse<ProduceResponseDraft>> {
  const work = new ProduceWork(broker.codecs, broker.produceQueues, context.connection.owner);
  const progress = { isDeferring: broker.produceQueues.isBusy(context.connection), recordErrors: 0 };
  const append: TopicAppend = { request, context, work, progress, deferred: [], waiting: [], firstBatches: [] };
  const outcomes = request.topicData.map((topic) => appendTopic(broker, topic, append));
  if (append.deferred.length === 0) return afterAppends(broker, append, outcomes);
  const appended = broker.produceQueues.inOrder<{ result: Outcome<ProduceResponseDraft> }>(context.connection, async () => {
    for (const partition of append.deferred) await appendDeferred(broker, append, partition);
    // Wrap the promise, so that the connection's next request does not wait for this one's replication.
    return { result: afterAppends(broker, append, outcomes) };
  });
  return appended.then<HandlerResponse<ProduceResponseDraft>>(({ result }) => result);
}

function afterAppends(
  broker: BrokerServices,
  append: TopicAppend,
  outcomes: readonly TopicOutcome[],
): HandlerResponse<ProduceResponseDraft> | Promise<HandlerResponse<ProduceResponseDraft>> {
  const { request, context } = append;
  for (const { name, isKnown, partitions } of outcomes) {
    if (isKnown && partitions.some(({ errorCode }) => errorCode !== ErrorCode.NONE))
      broker.traffic.of(name).failedProduceRequests++;
  }
  if (append.firstBatches.length === 0) return respond(broker, append, outcomes);
  const transaction = {
    transactionalId: request.transactionalId ?? '',
    mayAdd: context.version >= firstVersionThatAddsPartitions,
  };
  const appended = broker.firstBatches.append(broker, transaction, append.firstBatches);
  return appended.then(() => respond(broker, append, outcomes));
}

function respond(
  broker: BrokerServices,
  { request, context, waiting }: TopicAppend,
  outcomes: readonly TopicOutcome[],
): HandlerResponse<ProduceResponseDraft> | Promise<HandlerResponse<ProduceResponseDraft>> {
  if (request.acks === 0) {
    const hasError = outcomes.some(({ partitions }) => partitions.some(({ errorCode }) => errorCode !== ErrorCode.NONE));
    return hasError ? closeConnection : noResponse;
  }
  if (waiting.length === 0) return response(broker, outcomes, context);
  const wait = (): Promise<void> =>
    whenAllReplicated({
      waits: waiting,
      timeoutMs: request.timeoutMs,
      timers: broker.timers,
      connection: context.connection,
    });
  const replicated = buggify('broker: produce begins to wait late') ? sleep(broker.timers, lateMs).then(wait) : wait();
  return replicated.then(() => response(broker, outcomes, context));
}

interface TopicAppend {
  readonly request: ProduceRequest;
  readonly context: ProduceContext;
  readonly work: ProduceWork;
  /** Once one partition is deferred, all later ones are too, which preserves their order. */
  readonly progress: { isDeferring: boolean; recordErrors: number };
  /** Partitions to append in later event-loop turns. */
  readonly deferred: DeferredAppend[];
  readonly waiting: ReplicationWait[];
  /** Batches that are waiting for verification by their transaction coordinator. */
  readonly firstBatches: FirstBatch[];
}

function appendTopic(broker: BrokerServices, topic: TopicData, append: TopicAppend): TopicOutcome {
  const { request } = append;
  const found = findTopic(broker.image(), { name: topic.name, id: topic.topicId });
  const partitions = topic.partitionData.map(({ index, records }) => {
    if (request.acks < -1 || request.acks > 1) return failed(index, ErrorCode.INVALID_REQUIRED_ACKS);
    if (typeof found === 'number') return failed(index, found);
    return appendOrDefer(broker, append, { found, index, records: records ?? noRecords });
  });
  if (typeof found === 'number') return { name: topic.name, topicId: topic.topicId, isKnown: false, partitions };
  broker.traffic.of(found.name).produceRequests++;
  return { name: found.name, topicId: found.id, isKnown: true, partitions };
}

interface PartitionAppend extends TopicAppend {
  readonly found: TopicImage;
  readonly index: number;
  readonly records: Uint8Array;
  /** The response entry to fill in, if one has already been created for this partition. */
  readonly outcome: PartitionOutcome | undefined;
  /** For a schedule topic, the control batch with the records' due times. It is appended just before the records. */
  readonly schedules?: Uint8Array;
}

type PartitionRecords = Pick<PartitionAppend, 'found' | 'index' | 'records'>;

interface DeferredAppend {
  readonly partition: PartitionRecords;
  readonly outcome: PartitionOutcome;
}

/** Copies the fields explicitly, because object spread is several times slower. */
function partitionAppend(
  append: TopicAppend,
  { found, index, records }: PartitionRecords,
  outcome?: PartitionOutcome,
): PartitionAppend {
  const { request, context, work, progress, deferred, waiting, firstBatches } = append;
  return { request, context, work, progress, deferred, waiting, firstBatches, found, index, records, outcome };
}

function appendOrDefer(broker: BrokerServices, append: TopicAppend, partition: PartitionRecords): PartitionOutcome {
  const { work, progress, context } = append;
  if (!progress.isDeferring && !work.isTurnOver && !hasSchemaCheck(broker, partition.found, context)) {
    try {
      return appendPartition(broker, partitionAppend(append, partition));
    } catch (error) {
      if (!(error instanceof LargeBatchError)) throw error;
    } finally {
      work.endBatch();
    }
  }
  progress.isDeferring = true;
  const outcome = failed(partition.index, ErrorCode.NONE);
  append.deferred.push({ partition, outcome });
  return outcome;
}

function hasSchemaCheck(broker: BrokerServices, found: TopicImage, context: ProduceContext): boolean {
  const config = broker.topicConfigs.of(found.name);
  if (!config.areKeySchemasChecked && !config.areValueSchemasChecked) return false;
  return context.isBroker !== true || !isDeadLetterTopic(found.name, broker.image());
}

async function appendDeferred(
  broker: BrokerServices,
  append: TopicAppend,
  { partition, outcome }: DeferredAppend,
): Promise<void> {
  const { request, context, work } = append;
  const { found, index, records } = partition;
  if (work.isTurnOver) await work.nextTurn();
  // A disconnected producer will resend the request, unless it uses acks=0.
  const message = context.connection.isClosed && request.acks !== 0 ? 'the connection was closed' : work.limitMessage;
  if (message !== null) {
    Object.assign(outcome, failed(index, ErrorCode.REQUEST_TIMED_OUT, message));
    return;
  }
  await work.withDecompressed(records, broker.topicConfigs.of(found.name).maxDecompressedMessageBytes, async () => {
    if (hasSchemaCheck(broker, found, context)) {
      const topicData = [{ name: found.name, topicId: found.id, partitionData: [{ index, records }] }];
      await schemaCheck({ ...broker, codecs: work }, { topicData })?.();
    }
    Object.assign(outcome, appendPartition(broker, partitionAppend(append, partition, outcome)));
  });
  work.endBatch();
}

function rejected(
  { index, progress }: PartitionAppend,
  { error, message, recordErrors }: { error: number; message: string; recordErrors: readonly RecordError[] },
): PartitionOutcome {
  progress.recordErrors += recordErrors.length;
  const outcome = failed(index, error, message);
  return progress.recordErrors > maxRecordErrorsPerResponse ? outcome : { ...outcome, recordErrors };
}

function appendPartition(broker: BrokerServices, append: PartitionAppend): PartitionOutcome {
  const { found, index, records, request, context, work } = append;
  work.addPartition(records);
  if (isInternalTopic(found.name)) {
    return failed(index, ErrorCode.INVALID_TOPIC_EXCEPTION, `clients cannot write to the internal topic ${found.name}`);
  }
  const leaderPartition = findLeaderPartition(broker, found, index);
  if (typeof leaderPartition === 'number') return failed(index, leaderPartition);
  if (buggify('broker: produce refused as if another led')) return failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const rejection = leaderPartition.leader.checkAppend(request.acks);
  if (rejection === ErrorCode.NOT_LEADER_OR_FOLLOWER) return failed(index, rejection, broker.lifecycle.writeRejectionReason);
  if (rejection !== ErrorCode.NONE) return failed(index, rejection);
  if (request.acks === acksAll && cannotAcknowledge(broker, leaderPartition.leader))
    return failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER);

  const config = broker.topicConfigs.of(found.name);
  if (config.mirrored !== null) return failed(index, ErrorCode.INVALID_REQUEST, readOnlyText(found.name, config.mirrored));
  const nowMs = broker.clock.wallMs();
  const valid = validateBatches(records, {
    maxMessageBytes: config.maxMessageBytes,
    timestampType: config.messageTimestampType,
    beforeMaxMs: config.messageTimestampBeforeMaxMs,
    afterMaxMs: config.messageTimestampAfterMaxMs,
    nowMs,
    compressionType: config.compressionType,
    compressionLevel: compressionLevel(config),
    isCompacted: config.isCompacting,
    codecs: work,
    maxDecompressedBytes: config.maxDecompressedMessageBytes,
    requestVersion: context.version,
  });
  const traffic = broker.traffic.of(found.name);
  if (valid.error !== null) {
    traffic.bytesRejected += records.length;
    return rejected(append, valid);
  }
  const schemaError = config.areValueSchemasChecked || config.areKeySchemasChecked ? schemaRejectionOf(records) : null;
  if (schemaError !== null) {
    traffic.bytesRejected += records.length;
    return rejected(append, { ...schemaError, error: schemaError.errorCode });
  }
  const settings = broker.topicConfigs.scheduledOf(found.name);
  if (settings === null) return appendChecked(broker, append, { leaderPartition, valid });
  work.addScheduledRecords(valid.recordsCount);
  const uncompressed = uncompressedRecords(records, work, { maxDecompressedBytes: config.maxDecompressedMessageBytes });
  const schedules = planSchedules(broker, valid.batches, {
    replica: leaderPartition.replica,
    settings,
    client: context,
    records: uncompressed,
  });
  if (schedules instanceof Uint8Array) return appendChecked(broker, { ...append, schedules }, { leaderPartition, valid });
  traffic.bytesRejected += records.length;
  return rejected(append, schedules);
}

function appendChecked(broker: BrokerServices, append: PartitionAppend, ready: ValidAppend): PartitionOutcome {
  const isTransactional = isTransactionalBatch(ready.valid.batches, 0);
  return isTransactional ? appendTransactional(broker, append, ready) : appendValid(broker, append, ready);
}

interface ValidAppend {
  readonly leaderPartition: LeaderPartition;
  readonly valid: ValidBatches;
}

function appendValid(
  broker: BrokerServices,
  append: PartitionAppend,
  { leaderPartition, valid, verification }: ValidAppend & { readonly verification?: Verification | undefined },
): PartitionOutcome {
  if (append.schedules !== undefined) leaderPartition.replica.append(leaderPartition.leader, append.schedules);
  const result = leaderPartition.replica.append(
    leaderPartition.leader,
    valid.batches,
    verification === undefined ? {} : { verification },
  );
  if (result.kind === 'appended') {
    const traffic = broker.traffic.of(append.found.name);
    traffic.messagesIn += valid.recordsCount;
    traffic.bytesIn += valid.batches.length;
  }
  return afterAppend(append, { leaderPartition, result, logAppendTimeMs: valid.logAppendTimeMs });
}

/**
 * Appends immediately if the transaction is already open in this partition. Otherwise the outcome is filled in once the
 * coordinator has responded.
 */
function appendTransactional(
  broker: BrokerServices,
  append: PartitionAppend,
  { leaderPartition, valid }: ValidAppend,
): PartitionOutcome {
  const { request, context, index, firstBatches } = append;
  const isAbortableKnown = context.version >= firstVersionWithAbortable;
  const rejection = checkTransactionsEnabled(broker);
  if (rejection !== null) return failed(index, produceErrorOf(rejection.errorCode, { isAbortableKnown }), rejection.errorMessage);
  // Kafka returns this error for a transactional batch without a transactional id.
  if (request.transactionalId === null) return failed(index, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
  const producerId = batchProducerId(valid.batches, 0);
  const producerEpoch = batchProducerEpoch(valid.batches, 0);
  const mayAdd = context.version >= firstVersionThatAddsPartitions;
  const isChecked = mayAdd || broker.config.view.boolean('transaction.partition.verification.enable');
  if (!isChecked || !broker.firstBatches.mustWait({ leaderPartition, producerId, producerEpoch })) {
    return appendValid(broker, append, { leaderPartition, valid });
  }
  if (firstBatches.some((other) => other.producerId !== producerId)) return failed(index, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const outcome = append.outcome ?? failed(index, ErrorCode.NONE);
  const baseSequence = batchBaseSequence(valid.batches, 0);
  const settle = (errorCode: number, verification: Verification | undefined): void => {
    const error =
      errorCode === ErrorCode.NONE
        ? leaderPartition.leader.checkAppend(request.acks)
        : produceErrorOf(errorCode, { isAbortableKnown });
    const text = errorCode === ErrorCode.NONE ? null : `the transaction coordinator returned ${errorName(errorCode)}`;
    if (leaderPartition.replica.leader !== leaderPartition.leader)
      Object.assign(outcome, failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER));
    else if (error !== ErrorCode.NONE) Object.assign(outcome, failed(index, error, text));
    else appendValid(broker, { ...append, outcome }, { leaderPartition, valid, verification });
  };
  firstBatches.push({ leaderPartition, producerId, producerEpoch, baseSequence, settle });
  return outcome;
}

function afterAppend(
  { index, request, waiting, outcome: existingOutcome }: PartitionAppend,
  {
    leaderPartition,
    result,
    logAppendTimeMs,
  }: { leaderPartition: LeaderPartition; result: AppendResult; logAppendTimeMs: number },
): PartitionOutcome {
  if (result.kind === 'error') return Object.assign(existingOutcome ?? {}, failed(index, result.error, result.message));
  const outcome: PartitionOutcome = Object.assign(existingOutcome ?? {}, {
    index,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    baseOffset: result.baseOffset,
    // For a duplicate, return the original batch's max timestamp, even if the topic uses CreateTime.
    logAppendTimeMs: result.kind === 'duplicate' ? result.timestamp : logAppendTimeMs,
    logStartOffset: result.logStartOffset,
    recordErrors: noRecordErrors,
  });
  if (request.acks === acksAll) {
    waiting.push({
      leader: leaderPartition.leader,
      requiredOffset: result.lastOffset + 1,
      onSettled: (error) => {
        if (error !== ErrorCode.NONE) fail(outcome, error);
      },
    });
  }
  return outcome;
}

function fail(outcome: PartitionOutcome, error: number): void {
  outcome.errorCode = error;
  outcome.baseOffset = -1;
  outcome.logAppendTimeMs = -1;
  outcome.logStartOffset = -1;
}

/** Builds an error outcome. If the message is null, clients show their default text for the error code. */
function failed(index: number, errorCode: number, errorMessage: string | null = null): PartitionOutcome {
  return {
    index,
    errorCode,
    errorMessage,
    baseOffset: -1,
    logAppendTimeMs: -1,
    logStartOffset: -1,
    recordErrors: noRecordErrors,
  };
}

function compressionLevel(
  config: { compressionType: string } & Record<'compressionGzipLevel' | 'compressionLz4Level' | 'compressionZstdLevel', number>,
): number {
  if (config.compressionType === 'lz4') return config.compressionLz4Level;
  return config.compressionType === 'zstd' ? config.compressionZstdLevel : config.compressionGzipLevel;
}

function response(broker: BrokerServices, outcomes: readonly TopicOutcome[], context: ProduceContext): ProduceResponseDraft {
  const image = broker.image();
  const newLeaders = new Set<number>();
  const responses = outcomes.map((topic) =>
    toResponse(topic, (index) => {
      const hint = leaderHint(image, topic.topicId, index);
      newLeaders.add(hint.leaderId);
      return hint;
    }),
  );
  return { responses, nodeEndpoints: endpointsOf(image, newLeaders, context.connection.listenerName) };
}

type Hint = (index: number) => { leaderId: number; leaderEpoch: number };

function toResponse(topic: Omit<TopicOutcome, 'isKnown'>, hint?: Hint): ProduceResponseDraft['responses'][number] {
  return {
    name: topic.name,
    topicId: topic.topicId,
    partitionResponses: topic.partitions.map((outcome) => {
      const { index, errorCode, errorMessage, baseOffset, logAppendTimeMs, logStartOffset } = outcome;
      const recordErrors = outcome.recordErrors === noRecordErrors ? [] : outcome.recordErrors.map(toRecordError);
      const response = { index, errorCode, baseOffset, logAppendTimeMs, logStartOffset, recordErrors, errorMessage };
      const hasLeaderMoved = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH;
      return hasLeaderMoved && hint !== undefined ? { ...response, currentLeader: hint(index) } : response;
    }),
  };
}

function toRecordError({ batchIndex, message }: RecordError): { batchIndex: number; batchIndexErrorMessage: string } {
  return { batchIndex, batchIndexErrorMessage: message };
}
