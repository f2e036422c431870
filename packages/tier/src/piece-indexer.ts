/** Builds a piece's footer from its batches, as they stream to the store. */
import type { Offset } from '@jackdaw/base';
import { batchLastOffset, batchMaxTimestamp, batchSizeInBytes, crc32c } from '@jackdaw/protocol';
import { TierFormatError } from './envelope.ts';
import { maxBlockBytes, type Block, type PieceFooter, type PiecePlan } from './piece-footer.ts';

export class PieceIndexer {
  readonly #plan: PiecePlan;
  readonly #blocks: Block[] = [];
  #position = 0;
  #sizeBytes = 0;
  #endOffset: Offset = -1;
  #maxTimestamp = -1;
  #crc = 0;

  constructor(plan: PiecePlan) {
    this.#plan = plan;
  }

  /** Adds whole, validated batches. Throws TierFormatError if they exceed the plan. */
  add(batches: Uint8Array): void {
    if (this.#position + this.#sizeBytes + batches.length > this.#plan.dataBytes) throw this.#mismatch();
    let uncheckedFrom = 0;
    for (let position = 0; position < batches.length;) {
      const batchBytes = batchSizeInBytes(batches, position);
      if (this.#sizeBytes > 0 && this.#sizeBytes + batchBytes > maxBlockBytes) {
        this.#crc = crc32c(batches, uncheckedFrom, position, this.#crc);
        uncheckedFrom = position;
        this.#closeBlock();
      }
      this.#sizeBytes += batchBytes;
      this.#endOffset = batchLastOffset(batches, position) + 1;
      this.#maxTimestamp = Math.max(this.#maxTimestamp, batchMaxTimestamp(batches, position));
      position += batchBytes;
    }
    this.#crc = crc32c(batches, uncheckedFrom, batches.length, this.#crc);
  }

  /** Returns the piece's footer. Throws TierFormatError unless exactly the planned batches were added. */
  finish(): PieceFooter {
    if (this.#sizeBytes > 0) this.#closeBlock();
    if (this.#position !== this.#plan.dataBytes || this.#endOffset > this.#plan.endOffset) throw this.#mismatch();
    const { baseOffset, endOffset, dataBytes, epochs, aborted } = this.#plan;
    return { baseOffset, endOffset, dataBytes, epochs, aborted, blocks: this.#blocks };
  }

  #closeBlock(): void {
    this.#blocks.push({
      position: this.#position,
      sizeBytes: this.#sizeBytes,
      endOffset: this.#endOffset,
      maxTimestamp: this.#maxTimestamp,
      crc: this.#crc,
    });
    this.#position += this.#sizeBytes;
    this.#sizeBytes = 0;
    this.#maxTimestamp = -1;
    this.#crc = 0;
  }

  #mismatch(): TierFormatError {
    const { baseOffset, endOffset, dataBytes } = this.#plan;
    return new TierFormatError(
      `the batches from offset ${baseOffset} to ${endOffset} do not have the planned ${dataBytes} bytes`,
    );
  }
}
