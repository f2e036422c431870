/**
 * Bounds the work that a decompressor does on its input.
 *
 * An output limit does not bound CPU time: every format allows blocks that yield few bytes or none, and a decoder may have to
 * build Huffman tables for each of them. Their number is therefore limited in proportion to the output limit, so that a padded
 * batch costs about as much as one that reaches that limit. A limit relative to the actual output would not do, because a run of
 * zeros provides output almost for free.
 */
import { limitTable } from '@jackdaw/base';
import { DecompressedTooLargeError, type CodecId, type DecompressionCost } from '@jackdaw/protocol';

const bytesPerBlock = limitTable.bytesPerBlock.value;
/** Lower output limits count as this one, so that they do not reject small batches with many blocks. */
const minBudgetBytes = 4 * 1024 * 1024;
/** No compressor doubles its input, but gzip headers and skippable zstd frames can have any size. */
const maxExpansion = 2;

export class BlockBudget {
  readonly #codec: CodecId;
  readonly #maxBytes: number;
  readonly #maxBlocks: number;
  readonly #cost: DecompressionCost | undefined;
  #blocks = 0;

  /** Throws `DecompressedTooLargeError` if the input is too large for an output of `maxBytes`. */
  constructor(codec: CodecId, inputBytes: number, maxBytes: number, cost?: DecompressionCost) {
    const budgetBytes = Math.max(maxBytes, minBudgetBytes);
    this.#codec = codec;
    this.#maxBytes = maxBytes;
    this.#maxBlocks = Math.floor(budgetBytes / bytesPerBlock);
    this.#cost = cost;
    if (inputBytes > maxExpansion * budgetBytes) this.#reject(`has ${inputBytes} bytes, more than ${maxExpansion * budgetBytes}`);
  }

  /** The work so far, as the number of output bytes that take as long to decompress. */
  get spentBytes(): number {
    return this.#blocks * bytesPerBlock;
  }

  /** Counts a block, or the header of a frame or a gzip member. Throws `DecompressedTooLargeError` if there are too many. */
  addBlock(): void {
    if (this.#cost !== undefined) this.#cost.blockBytes += bytesPerBlock;
    if (++this.#blocks > this.#maxBlocks) this.#reject(`has more than ${this.#maxBlocks} blocks and frames`);
  }

  #reject(detail: string): never {
    throw new DecompressedTooLargeError(this.#codec, this.#maxBytes, { reason: 'input', detail });
  }
}
