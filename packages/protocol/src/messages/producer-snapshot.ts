/**
 * The format of a partition's `<offset>.snapshot` file, which holds the state of its idempotent and transactional producers.
 *
 * A snapshot is written when a segment rolls, so that recovery need not scan the whole log. The format is Kafka's: the file
 * starts with an int16 version, which is always 1, and the crc is the CRC-32C of all bytes after it.
 */
import type { Body } from '../schema.ts';
import { array, int16, int32, int64, message, uint32 } from '../schema.ts';

export const producerSnapshot = message(
  { name: 'ProducerSnapshot', key: null, versions: [1, 1], flexibleFrom: null },
  {
    crc: uint32,
    producerEntries: array({
      producerId: int64,
      epoch: int16,
      lastSequence: int32,
      lastOffset: int64,
      offsetDelta: int32,
      timestamp: int64,
      coordinatorEpoch: int32,
      currentTxnFirstOffset: int64,
    }),
  },
);
export type ProducerSnapshot = Body<typeof producerSnapshot>;
