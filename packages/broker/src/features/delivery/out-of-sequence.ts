/** Lets an append check whose result depends on earlier records leave a retried batch to the log. */
import { batchBaseSequence, batchProducerEpoch, batchProducerId, incrementSequence } from '@jackdaw/protocol';
import type { ValidatedBatch } from '../../core/append/append-check.ts';

/**
 * True for an idempotent producer's retry of a stored batch, and for a batch that follows a gap. The log appends neither. It must
 * respond to the retry with the original offsets, because the producer would send a rejected batch's other records a second time.
 */
export function isOutOfSequence({ replica, valid: { batches } }: Pick<ValidatedBatch, 'replica' | 'valid'>): boolean {
  const producerId = batchProducerId(batches, 0);
  const producer = producerId < 0 ? undefined : replica.producers?.activeProducer(producerId);
  if (producer === undefined || producer.producerEpoch !== batchProducerEpoch(batches, 0)) return false;
  return batchBaseSequence(batches, 0) !== (producer.lastSequence < 0 ? 0 : incrementSequence(producer.lastSequence, 1));
}
