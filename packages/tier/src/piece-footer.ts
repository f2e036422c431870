/**
 * The format of a piece: a range of a partition's record batches, unchanged, followed by a footer that indexes them.
 *
 * The batches are grouped into blocks, which are the unit of reading. Each block has a CRC of its own, because a batch's CRC does
 * not cover its offset, length or leader epoch.
 *
 * An upload must declare its size before the batches have been read. So the footer has room for the largest possible number of
 * blocks, and the unused part is filled with zeros.
 */
import { assert, type Offset } from '@jackdaw/base';
import { decodeEnvelope, encodeEnvelope, envelopeBytes, readList, writeList } from './envelope.ts';
import { epochStartBytes, readEpochs, writeEpochs, type EpochStart } from './epoch-history.ts';

/** An aborted transaction, from its first offset to its marker. */
export interface AbortedRange {
  readonly producerId: number;
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
}

/** What is known about a piece before its batches are read. */
export interface PiecePlan {
  /** The first batch may start below this offset. */
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  /** The size of the batches. */
  readonly dataBytes: number;
  readonly epochs: readonly EpochStart[];
  /** Every aborted transaction that overlaps the piece, in marker order. A piece ends at or below the last stable offset. */
  readonly aborted: readonly AbortedRange[];
}

/** Consecutive whole batches. */
export interface Block {
  /** The position of the first batch in the piece. */
  readonly position: number;
  readonly sizeBytes: number;
  /** The offset after the last batch. */
  readonly endOffset: Offset;
  /** −1 if no batch has a timestamp. */
  readonly maxTimestamp: number;
  readonly crc: number;
}

export interface PieceFooter extends PiecePlan {
  readonly blocks: readonly Block[];
}

/**
 * The size limit of a block, the unit in which a piece is read. Only a block with a single batch can be larger. The value is the
 * default of the consumer's `max.partition.fetch.bytes`.
 */
export const maxBlockBytes = 1024 * 1024;

/** The magic number is "JDPF". */
const format = { name: 'piece footer', magic: 0x4a445046 };
/** The size of the footer's fixed fields: two offsets, the data size, and the lengths of its three lists. */
const fixedBytes = 3 * 8 + 3 * 4;
const abortedBytes = 24;
const blockBytes = 24;

export function footerBytesOf(plan: PiecePlan): number {
  const listBytes = plan.epochs.length * epochStartBytes + plan.aborted.length * abortedBytes + maxBlocksOf(plan) * blockBytes;
  return envelopeBytes + fixedBytes + listBytes;
}

/**
 * Returns an upper bound on the number of blocks in a piece. Any two consecutive blocks together exceed `maxBlockBytes`, or they
 * would have been one block.
 */
function maxBlocksOf({ dataBytes }: PiecePlan): number {
  return 2 * Math.floor(dataBytes / maxBlockBytes) + 1;
}

export function encodeFooter(footer: PieceFooter): Uint8Array {
  const unusedBlocks = maxBlocksOf(footer) - footer.blocks.length;
  assert(unusedBlocks >= 0, 'the footer has room for every block', footer.blocks.length);
  return encodeEnvelope(format, (writer) => {
    writer.int64(footer.baseOffset);
    writer.int64(footer.endOffset);
    writer.int64(footer.dataBytes);
    writeEpochs(writer, footer.epochs);
    writeList(writer, footer.aborted, ({ producerId, firstOffset, lastOffset }) => {
      writer.int64(producerId);
      writer.int64(firstOffset);
      writer.int64(lastOffset);
    });
    writeList(writer, footer.blocks, ({ sizeBytes, endOffset, maxTimestamp, crc }) => {
      writer.int32(sizeBytes);
      writer.int64(endOffset);
      // Store the timestamp as a float, because producers choose timestamps and may send one beyond the safe integers.
      writer.float64(maxTimestamp);
      writer.uint32(crc);
    });
    for (let i = 0; i < unusedBlocks * blockBytes; i += 4) writer.int32(0);
  });
}

/** Decodes a piece's footer. Throws TierFormatError if it is corrupt or was written by a newer release. */
export function decodeFooter(bytes: Uint8Array): PieceFooter {
  return decodeEnvelope(format, bytes, (reader) => {
    let nextPosition = 0;
    const readBlock = (): Block => {
      const position = nextPosition;
      const sizeBytes = reader.int32();
      nextPosition += sizeBytes;
      return { position, sizeBytes, endOffset: reader.int64(), maxTimestamp: reader.float64(), crc: reader.uint32() };
    };
    return {
      baseOffset: reader.int64(),
      endOffset: reader.int64(),
      dataBytes: reader.int64(),
      epochs: readEpochs(reader),
      aborted: readList(reader, abortedBytes, () => ({
        producerId: reader.int64(),
        firstOffset: reader.int64(),
        lastOffset: reader.int64(),
      })),
      blocks: readList(reader, blockBytes, readBlock),
    };
  });
}
