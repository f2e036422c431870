/**
 * Hands a request's compressed batches to the validation threads as soon as it arrives, while earlier requests on its connection
 * may still be waiting for theirs. The results apply only if the topic's config is unchanged when the batch is appended.
 */
import { buggify } from '@jackdaw/base';
import { maxJobBytes, type BatchToValidate } from '@jackdaw/codecs';
import type { TopicConfig } from '@jackdaw/metadata';
import { batchCodec, batchHeaderBytes, codecNone, isError, type ProduceRequest } from '@jackdaw/protocol';
import { findLeaderPartition } from '../replica/topic-lookup.ts';
import type { AppendRequest, PartitionBatch } from './append-request.ts';
import { needsOnlyValidation } from './oversized-batch.ts';

/** Below this many compressed bytes, a message to a thread costs the event loop as much as the validation does. */
const minOffloadedBytes = 16 * 1024;
/** A job ends at this size, so that several threads can share a large request. */
const jobBytes = 256 * 1024;
const maxBatchesPerJob = 1_000;
const maxBatchBytes = maxJobBytes - jobBytes;

interface Candidate {
  readonly batch: PartitionBatch;
  readonly config: TopicConfig;
}

export function isWorthOffloading({ topicData }: ProduceRequest): boolean {
  let bytes = 0;
  for (const { partitionData } of topicData) {
    for (const { records } of partitionData) if (records !== null && isCompressed(records)) bytes += records.length;
  }
  return bytes >= minOffloadedBytes || (bytes > 0 && buggify('broker: a small batch is validated in a thread'));
}

/** Sets `prevalidated` on each batch that a thread finds valid. Never rejects. */
export function prevalidate(request: AppendRequest, batches: readonly PartitionBatch[], owner: string): Promise<unknown> {
  const jobs: Promise<void>[] = [];
  let candidates: Candidate[] = [];
  let bytes = 0;
  for (const batch of batches) {
    const config = request.broker.topicConfigs.of(batch.topic.name);
    if (!canOffload(request, batch, config)) continue;
    candidates.push({ batch, config });
    bytes += batch.records.length;
    if (bytes < jobBytes && candidates.length < maxBatchesPerJob) continue;
    jobs.push(runJob(request, candidates, owner));
    [candidates, bytes] = [[], 0];
  }
  if (candidates.length > 0) jobs.push(runJob(request, candidates, owner));
  return Promise.all(jobs);
}

function isCompressed(records: Uint8Array): boolean {
  return records.length >= batchHeaderBytes && batchCodec(records, 0) !== codecNone;
}

/** A thread is of no use if the event loop needs the decompressed records anyway, for a check or to recompress them. */
function canOffload(request: AppendRequest, batch: PartitionBatch, config: TopicConfig): boolean {
  const { topic, records, result } = batch;
  return (
    isCompressed(records) &&
    records.length <= Math.min(config.maxMessageBytes, maxBatchBytes) &&
    needsOnlyValidation(request, batch, config) &&
    !isError(findLeaderPartition(request.broker, topic, result.index))
  );
}

async function runJob({ broker }: AppendRequest, candidates: readonly Candidate[], owner: string): Promise<void> {
  const nowMs = broker.clock.wallMs();
  const job = candidates.map((candidate) => withRules(candidate, nowMs));
  const results = await broker.validationPool.run(owner, job);
  candidates.forEach(({ batch, config }, index) => {
    const checkedRecords = results[index] ?? null;
    if (checkedRecords !== null) batch.prevalidated = { config, checkedRecords };
  });
}

function withRules({ batch, config }: Candidate, nowMs: number): BatchToValidate {
  const rules = {
    maxDecompressedBytes: config.maxDecompressedMessageBytes,
    timestampType: config.messageTimestampType,
    beforeMaxMs: config.messageTimestampBeforeMaxMs,
    afterMaxMs: config.messageTimestampAfterMaxMs,
    nowMs,
    isCompacted: config.isCompacting,
  };
  return { bytes: batch.records, rules };
}
