/**
 * The interface of the LZ4 and Snappy block decoders, which `wasm-decoders.ts` and `plain-decoders.ts` implement.
 *
 * The formats are specified in the LZ4 project's lz4_Block_format.md and the Snappy project's format_description.txt.
 */
import { expectDefined } from '@jackdaw/base';

export interface BlockDecoders {
  /** The buffer that both decoders write to. It has `windowBytes` bytes. */
  readonly window: Buffer;
  readonly lz4: BlockDecoder;
  /** Decodes a Snappy block whose leading size field has been removed. */
  readonly snappy: BlockDecoder;
  /** Returns the xxHash32 of the window up to `end`. */
  checksum(end: number): number;
}

/**
 * Decodes a block of at most `maxBlockBytes` into the window, from `position` up to `limit`. A match may reach back to
 * `historyStart`. Returns the position after the output, or a `BlockFailure`. The rest of the window may be overwritten.
 */
export type BlockDecoder = (block: Uint8Array, position: number, limit: number, historyStart: number) => number;

/** The largest block of an LZ4 frame, both before and after compression. */
export const maxBlockBytes = 4 * 1024 * 1024;
/** The largest offset of an LZ4 match, rounded up. */
export const maxHistoryBytes = 64 * 1024;
/**
 * The size of the decoders' output window, which fits the largest block and the earlier output that it may refer to. The extra
 * room avoids moving that history after every tiny block.
 */
export const windowBytes = maxBlockBytes + 4 * maxHistoryBytes;

/** The negative results by which a block decoder reports a failure. `block-decoders.wat` uses the same numbers. */
export const BlockFailure = {
  outputFull: -1,
  truncatedLength: -2,
  truncatedLiterals: -3,
  truncatedOffset: -4,
  invalidOffset: -5,
  noFinalLiterals: -6,
} as const;

const descriptions: ReadonlyMap<number, string> = new Map([
  [BlockFailure.outputFull, 'a block decompresses to more than its declared size'],
  [BlockFailure.truncatedLength, 'truncated length'],
  [BlockFailure.truncatedLiterals, 'truncated literals'],
  [BlockFailure.truncatedOffset, 'truncated match offset'],
  [BlockFailure.invalidOffset, 'a match offset points before the start of the data'],
  [BlockFailure.noFinalLiterals, 'a block ends without its final literals'],
]);

export function describeFailure(failure: number): string {
  return expectDefined(descriptions.get(failure), 'a block decoder fails with a known code');
}
