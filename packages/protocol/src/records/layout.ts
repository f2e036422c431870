/**
 * The field positions and attribute bits of a record batch with magic 2 (KIP-98, KIP-534).
 *
 * A batch is a 61-byte header followed by its records, which are compressed as one block. The base offset, length and leader
 * epoch precede the CRC and are not covered by it, so the broker can patch them without recomputing the checksum.
 */

/** The size of a batch header, which ends at the first record. */
export const batchHeaderBytes = 61;
/** The size of the base offset and length fields, which the length does not include. */
export const lengthOverheadBytes = 12;
/** The number of bytes needed to read the magic. */
export const bytesUpToMagic = 17;
/** The smallest valid length field in any message format, which is the record overhead of magic 0. */
export const minLengthField = 14;

export const baseOffsetPosition = 0;
export const lengthPosition = 8;
export const leaderEpochPosition = 12;
export const magicPosition = 16;
export const crcPosition = 17;
/** The CRC covers the bytes from this position to the end of the batch. */
export const attributesPosition = 21;
export const lastOffsetDeltaPosition = 23;
export const baseTimestampPosition = 27;
export const maxTimestampPosition = 35;
export const producerIdPosition = 43;
export const producerEpochPosition = 51;
export const baseSequencePosition = 53;
export const recordsCountPosition = 57;

export const currentMagic = 2;

export const codecMask = 0x07;
export const logAppendTimeFlag = 0x08;
export const transactionalFlag = 0x10;
export const controlFlag = 0x20;
export const deleteHorizonFlag = 0x40;

/** The timestamp value of a record or batch that has none. */
export const noTimestamp = -1;
export const noProducerId = -1;
export const noProducerEpoch = -1;
export const noSequence = -1;
export const noLeaderEpoch = -1;

/** `CreateTime` keeps the producer's timestamps. With `LogAppendTime`, every record takes the batch's maxTimestamp. */
export type TimestampType = 'CreateTime' | 'LogAppendTime';

const maxInt32 = 0x7fff_ffff;

/** Adds `increment` to a sequence number, wrapping around to 0 after 2^31 − 1. */
export function incrementSequence(sequence: number, increment: number): number {
  return sequence > maxInt32 - increment ? increment - (maxInt32 - sequence) - 1 : sequence + increment;
}
