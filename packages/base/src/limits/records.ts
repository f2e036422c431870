/** The limits on records and batches. */
import { ceiling, fixed, kafka, mebibyte } from './limit.ts';

export const recordLimits = {
  messageBytes: kafka({
    what: 'size of a record batch, as it is sent',
    unit: 'bytes',
    key: 'max.message.bytes',
    exceeded: '`MESSAGE_TOO_LARGE`. Java producers split the batch and retry. The key can be at most 127 MiB',
    isCommon: true,
  }),
  decompressedBytes: kafka({
    what: 'size of a record after decompression',
    unit: 'bytes',
    key: 'max.decompressed.message.bytes',
    exceeded: '`MESSAGE_TOO_LARGE`. Some topics [apply it to the whole batch](#large-batches)',
    isCommon: true,
  }),
  /** From 1 GiB on, this is above the 100 MiB that Kafka's default of `socket.request.max.bytes` allows for a whole request. */
  batchBytes: ceiling({
    what: 'size of a batch in any topic',
    unit: 'bytes',
    key: 'jackdaw.max.batch.bytes',
    value: (memory) => Math.min(memory / 10, 256 * mebibyte),
    adjust: (value, setting) =>
      setting('jackdaw.max.batch.bytes') ??
      Math.max(value, setting('message.max.bytes') ?? 0, setting('max.decompressed.message.bytes') ?? 0),
    exceeded: '`MESSAGE_TOO_LARGE`, even if the two configs above are higher',
    isCommon: true,
  }),
  timestampAhead: kafka({
    what: "timestamp ahead of the broker's clock",
    unit: 'ms',
    key: 'message.timestamp.after.max.ms',
    exceeded: '`INVALID_TIMESTAMP`',
    isCommon: true,
  }),
  /**
   * Readers such as compaction allocate an object for each record and header, and 100 KB of compressed data can hold 50 million
   * of them. Real batches fit: an uncompressed batch of the default maximum size has at most 500,000, and librdkafka's
   * `batch.num.messages` cannot exceed a million.
   */
  recordsInBatch: fixed({
    what: 'records and headers in one batch',
    unit: 'count',
    value: 1_000_000,
    exceeded: '`MESSAGE_TOO_LARGE`',
  }),
  /**
   * Limits the compressed blocks in a batch to `max.decompressed.message.bytes` divided by this value. At the default limits, a
   * full batch of the smallest records is accepted even if the producer's compressor writes one block per record.
   */
  bytesPerBlock: fixed({
    what: 'bytes that each compressed block or frame counts as',
    unit: 'bytes',
    value: 400,
    exceeded: '`MESSAGE_TOO_LARGE` if the blocks of one batch add up to more than `max.decompressed.message.bytes`',
  }),
};
