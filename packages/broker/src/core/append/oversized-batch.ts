/**
 * Validates a batch that decompresses to more than the broker holds in memory at once.
 *
 * As in Kafka, `max.decompressed.message.bytes` then limits each record. A topic that needs the whole batch in memory, to check,
 * recompress or compact it, rejects the batch instead.
 */
import { streamRecords } from '@jackdaw/codecs';
import type { TopicConfig } from '@jackdaw/metadata';
import { batchCodec, BatchCheck, codecIdOf, readBatchHeader, rejectionOf } from '@jackdaw/protocol';
import type { CheckedRecords, RejectedBatches } from '@jackdaw/protocol';
import type { AppendRequest, PartitionBatch } from './append-request.ts';

/** Interrupts an append until {@link checkOversizedBatch} has run. */
export class OversizedBatchError extends Error {
  override readonly name = 'OversizedBatchError';
}

/**
 * Whether validation is all that needs the batch's decompressed records: the topic neither recompresses it nor has append checks.
 */
export function needsOnlyValidation({ broker, origin }: AppendRequest, batch: PartitionBatch, config: TopicConfig): boolean {
  return (
    (config.compressionType === 'producer' || codecIdOf(config.compressionType) === batchCodec(batch.records, 0)) &&
    broker.checks.of(batch.topic.name, config, origin).length === 0
  );
}

/** Sets `batch.prevalidated`. The batch's header has been validated. */
export async function checkOversizedBatch(request: AppendRequest, batch: PartitionBatch): Promise<void> {
  const config = request.broker.topicConfigs.of(batch.topic.name);
  batch.prevalidated = { config, checkedRecords: await request.work.runLarge(() => check(request, batch.records, config)) };
}

async function check(
  { broker, work }: AppendRequest,
  records: Uint8Array,
  config: TopicConfig,
): Promise<CheckedRecords | RejectedBatches> {
  const header = readBatchHeader(records, 0);
  const maxDecompressedBytes = config.maxDecompressedMessageBytes;
  const batchCheck = new BatchCheck(header, {
    timestampType: config.messageTimestampType,
    beforeMaxMs: config.messageTimestampBeforeMaxMs,
    afterMaxMs: config.messageTimestampAfterMaxMs,
    nowMs: broker.clock.wallMs(),
    isCompacted: config.isCompacting,
  });
  try {
    for (const part of streamRecords(records.subarray(0, header.sizeInBytes), maxDecompressedBytes)) {
      const rejection = batchCheck.add(part);
      if (rejection !== null) return rejection;
      work.addCost(part.length + 1);
      if (work.isTurnOver) await work.nextTurn();
    }
    return batchCheck.finish();
  } catch (error) {
    return rejectionOf(error, { maxDecompressedBytes, ceilingBytes: broker.topicConfigs.batchCeilingBytes });
  }
}
