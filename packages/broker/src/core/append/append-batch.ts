/**
 * Appends one partition's batch: checks the leadership, validates the records, runs the topic's checks, and writes. All steps
 * are synchronous, so no check can be outdated by the time of the write.
 */
import { buggify } from '@jackdaw/base';
import { isInternalTopic, type TopicConfig } from '@jackdaw/metadata';
import { ErrorCode, isError, isTransactionalBatch, restoreClientId, validateBatches } from '@jackdaw/protocol';
import { findLeaderPartition } from '../replica/topic-lookup.ts';
import { producerStateFull } from '../transactions/producer-admission.ts';
import { rejected, type AppendRejection, type CheckResult } from './append-check.ts';
import { acksAll, effectiveAcks, type AppendRequest, type PartitionBatch } from './append-request.ts';
import { needsOnlyValidation, OversizedBatchError } from './oversized-batch.ts';
import { appendTransactional } from './transactional-batch.ts';
import { failOnError, writeBatch } from './write-batch.ts';

/** The maximum number of record errors in one response. Batches rejected beyond it carry only an error message. */
const maxRecordErrorsPerResponse = 10_000;
/** Kafka ignores the timeout of an acks=1 request, so a producer may send one that is too short for replication. */
const minAcksOneTimeoutMs = 10_000;
const acksOneUnderMinIsr =
  'the partition has fewer in-sync replicas than min.insync.replicas, which also applies to acks=1 unless the topic has ' +
  'jackdaw.acks1.mode=leader';

/** Fills in `batch.result`. `asyncResults` are the results of the topic's asynchronous checks, which the caller has run. */
export function appendBatch(request: AppendRequest, batch: PartitionBatch, asyncResults: readonly CheckResult[]): void {
  const { broker, body, origin, work } = request;
  const { topic, records, result } = batch;
  work.addPartition(records);
  if (isInternalTopic(topic.name)) {
    return result.fail(ErrorCode.INVALID_TOPIC_EXCEPTION, `clients cannot write to the internal topic ${topic.name}`);
  }

  const leaderPartition = findLeaderPartition(broker, topic, result.index);
  if (isError(leaderPartition)) return result.fail(leaderPartition);
  const { replica, leader } = leaderPartition;
  if (buggify('broker: produce returns NOT_LEADER_OR_FOLLOWER')) return result.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const acks = effectiveAcks(request, topic.name);
  if (acks !== body.acks) request.timeoutMs = Math.max(request.timeoutMs, minAcksOneTimeoutMs);
  const write = { replica, acks, origin };
  const verdict = broker.admission.decide(write, false);
  broker.admission.onDecided(write, verdict);
  if (verdict.kind === 'reject') {
    const isUnexpected = acks !== body.acks && verdict.errorCode === ErrorCode.NOT_ENOUGH_REPLICAS;
    return result.fail(verdict.errorCode, isUnexpected ? acksOneUnderMinIsr : verdict.message);
  }

  const config = broker.topicConfigs.of(topic.name);
  // A record that is accepted during a restore would precede older ones, and compaction would keep the wrong value.
  if (config.isRestoreIncomplete && (origin.kind !== 'client' || origin.clientId !== restoreClientId)) {
    return result.fail(ErrorCode.LEADER_NOT_AVAILABLE, `topic ${topic.name} accepts no writes until its restore has finished`);
  }
  const checks = broker.checks.of(topic.name, config, origin);
  for (const check of checks) {
    if (check.kind === 'readOnly') return result.fail(ErrorCode.INVALID_REQUEST, check.messageFor(topic.name));
  }

  broker.topicConfigs.onBatch(records.length);
  const valid = validate(request, batch, config);
  if (valid.error === ErrorCode.MESSAGE_TOO_LARGE && work.hasOverflowed && isStreamable(request, batch, config))
    throw new OversizedBatchError();
  if (valid.error !== null) return reject(request, batch, rejected(valid.error, valid.message, valid.recordErrors));

  if (origin.kind === 'client') {
    const message = broker.producerAdmission.checkBatch(request, origin, leaderPartition.producers, valid.batches);
    if (message !== null) return result.fail(producerStateFull, message);
  }

  const controlBatches: Uint8Array[] = [];
  let lastChecks = checks;
  for (const checked of asyncResults) {
    if (checked.kind === 'rejected') return reject(request, batch, checked);
    if (checked.controlBatch !== undefined) controlBatches.push(checked.controlBatch);
    if (checked.finish !== undefined) lastChecks = [{ kind: 'sync', run: checked.finish }, ...lastChecks];
  }
  for (const check of lastChecks) {
    if (check.kind !== 'sync') continue;
    const checked = check.run({ topicName: topic.name, config, records, origin, work, replica, valid, progress: result });
    if (checked.kind === 'rejected') {
      const { requiredOffset } = checked;
      if (requiredOffset !== undefined && acks === acksAll) {
        request.waits.push({ leader, requiredOffset, onSettled: failOnError(result) });
      }
      return reject(request, batch, checked);
    }
    if (checked.controlBatch !== undefined) controlBatches.push(checked.controlBatch);
  }

  const checkedBatch = { leaderPartition, acks, controlBatches, valid, result };
  if (isTransactionalBatch(valid.batches, 0)) appendTransactional(request, checkedBatch);
  else writeBatch(request, checkedBatch);
}

function isStreamable(request: AppendRequest, batch: PartitionBatch, config: TopicConfig): boolean {
  return !config.isCompacting && needsOnlyValidation(request, batch, config);
}

function validate(
  { broker, work, version }: AppendRequest,
  { records, prevalidated }: PartitionBatch,
  config: TopicConfig,
): ReturnType<typeof validateBatches> {
  return validateBatches(records, {
    maxMessageBytes: config.maxMessageBytes,
    timestampType: config.messageTimestampType,
    beforeMaxMs: config.messageTimestampBeforeMaxMs,
    afterMaxMs: config.messageTimestampAfterMaxMs,
    nowMs: broker.clock.wallMs(),
    compressionType: config.compressionType,
    compressionLevel: compressionLevelOf(config),
    isCompacted: config.isCompacting,
    codecs: work,
    maxDecompressedBytes: config.maxDecompressedMessageBytes,
    ceilingBytes: broker.topicConfigs.batchCeilingBytes,
    requestVersion: version,
    checkedRecords: prevalidated?.config === config ? prevalidated.checkedRecords : undefined,
  });
}

function compressionLevelOf(config: TopicConfig): number {
  if (config.compressionType === 'lz4') return config.compressionLz4Level;
  return config.compressionType === 'zstd' ? config.compressionZstdLevel : config.compressionGzipLevel;
}

function reject(request: AppendRequest, { topic, records, result }: PartitionBatch, rejection: AppendRejection): void {
  request.broker.traffic.of(topic.name).bytesRejected += records.length;
  request.recordErrorCount += rejection.recordErrors.length;
  result.fail(rejection.errorCode, rejection.message);
  if (request.recordErrorCount <= maxRecordErrorsPerResponse) result.recordErrors = rejection.recordErrors;
}
