/**
 * Gives a pipelined batch the retriable error of its predecessor, instead of OUT_OF_ORDER_SEQUENCE_NUMBER.
 *
 * The cause of a retriable error can end between two batches, for example when the ISR grows. The second then has a gap in its
 * sequence. librdkafka responds to that by bumping its epoch and resending the unacknowledged batches of all partitions, which
 * duplicates those that are already in a log (librdkafka issue 4953).
 */
import {
  batchBaseSequence,
  batchHeaderBytes,
  batchLastOffsetDelta,
  batchProducerEpoch,
  batchProducerId,
  ErrorCode,
  isRetriable,
} from '@jackdaw/protocol';
import type { PartitionBatch } from './append-request.ts';

interface Rejection {
  /** The producer id, epoch and base sequence of the batch that follows the rejected one. */
  readonly successor: string;
  readonly errorCode: ErrorCode;
}

/** Beyond this, a connection's oldest rejection is forgotten. */
const maxPartitionsPerConnection = 256;
const sequences = 2 ** 31;

export class RejectedBatches {
  /** The latest rejection for each partition. */
  readonly #byConnection = new WeakMap<object, Map<string, Rejection>>();

  /** Call this for each of a connection's batches, in order, once it has been appended or rejected. May change its result. */
  onResult(connection: object, { topic, records, result }: PartitionBatch): void {
    if (result.errorCode === ErrorCode.NONE || records.length < batchHeaderBytes || batchProducerId(records, 0) < 0) return;
    const rejections = this.#byConnection.get(connection) ?? new Map<string, Rejection>();
    this.#byConnection.set(connection, rejections);
    const partition = `${topic.id}:${result.index}`;
    const previous = rejections.get(partition);
    // A rejection's error is passed on to the next batch only once. A producer that has really skipped a sequence number thus
    // gets OUT_OF_ORDER_SEQUENCE_NUMBER when it retries.
    rejections.delete(partition);
    const producer = `${batchProducerId(records, 0)}:${batchProducerEpoch(records, 0)}`;
    const sequence = batchBaseSequence(records, 0);
    if (result.errorCode === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && previous?.successor === `${producer}:${sequence}`) {
      result.fail(previous.errorCode, "the producer's previous batch was rejected; retry both");
    }
    if (!isRetriable(result.errorCode)) return;
    const nextSequence = (sequence + batchLastOffsetDelta(records, 0) + 1) % sequences;
    rejections.set(partition, { successor: `${producer}:${nextSequence}`, errorCode: result.errorCode });
    const [oldest] = rejections.keys();
    if (rejections.size > maxPartitionsPerConnection && oldest !== undefined) rejections.delete(oldest);
  }
}
