/**
 * SipHash-2-4 with 128 bits of output (Aumasson and Bernstein, "SipHash: a fast short-input PRF"). Without the seed, it is
 * infeasible to find two inputs with the same digest.
 *
 * Hashing allocates nothing. Each 64-bit word is held as two 32-bit integers, `h` (high) and `l` (low), in local variables.
 */
import { assert } from '@jackdaw/base';

export const sipHashSeedBytes = 16;

export class SipHash {
  /** The last result, as four little-endian words. The next call to `hash` overwrites it. */
  readonly digest = new Int32Array(4);
  readonly #seed: Int32Array;

  constructor(seed: Uint8Array) {
    assert(seed.length === sipHashSeedBytes, 'a SipHash seed has 128 bits');
    this.#seed = Int32Array.from([0, 4, 8, 12], (position) => wordAt(seed, position, seed.length));
  }

  /** Hashes `bytes[start, end)` into `digest`. */
  hash(bytes: Uint8Array, start: number, end: number): void {
    const { digest } = this;
    const seed = this.#seed;
    let l0 = (seed[0] as number) ^ 0x70736575;
    let h0 = (seed[1] as number) ^ 0x736f6d65;
    let l1 = (seed[2] as number) ^ 0x6e646f6d ^ 0xee;
    let h1 = (seed[3] as number) ^ 0x646f7261;
    let l2 = (seed[0] as number) ^ 0x6e657261;
    let h2 = (seed[1] as number) ^ 0x6c796765;
    let l3 = (seed[2] as number) ^ 0x79746573;
    let h3 = (seed[3] as number) ^ 0x74656462;
    // Each step absorbs one block of 8 bytes, except for the last two, which each produce half of the digest.
    const blocks = ((end - start) >>> 3) + 1;
    for (let step = 0; step < blocks + 2; step++) {
      let low = 0;
      let high = 0;
      if (step < blocks) {
        low = wordAt(bytes, start + 8 * step, end);
        high = wordAt(bytes, start + 8 * step + 4, end);
        if (step === blocks - 1) high |= (end - start) << 24;
      } else if (step === blocks) l2 ^= 0xee;
      else l1 ^= 0xdd;
      l3 ^= low;
      h3 ^= high;
      for (let rounds = step < blocks ? 2 : 4; rounds > 0; rounds--) {
        // v0 += v1; v1 = (v1 <<< 13) ^ v0; v0 <<<= 32
        let sumLow = (l0 + l1) | 0;
        let sumHigh = (h0 + h1 + carry(l0, l1, sumLow)) | 0;
        let rotated = (h1 << 13) | (l1 >>> 19);
        l1 = ((l1 << 13) | (h1 >>> 19)) ^ sumLow;
        h1 = rotated ^ sumHigh;
        l0 = sumHigh;
        h0 = sumLow;
        // v2 += v3; v3 = (v3 <<< 16) ^ v2
        sumLow = (l2 + l3) | 0;
        h2 = (h2 + h3 + carry(l2, l3, sumLow)) | 0;
        l2 = sumLow;
        rotated = (h3 << 16) | (l3 >>> 16);
        l3 = ((l3 << 16) | (h3 >>> 16)) ^ l2;
        h3 = rotated ^ h2;
        // v0 += v3; v3 = (v3 <<< 21) ^ v0
        sumLow = (l0 + l3) | 0;
        h0 = (h0 + h3 + carry(l0, l3, sumLow)) | 0;
        l0 = sumLow;
        rotated = (h3 << 21) | (l3 >>> 11);
        l3 = ((l3 << 21) | (h3 >>> 11)) ^ l0;
        h3 = rotated ^ h0;
        // v2 += v1; v1 = (v1 <<< 17) ^ v2; v2 <<<= 32
        sumLow = (l2 + l1) | 0;
        sumHigh = (h2 + h1 + carry(l2, l1, sumLow)) | 0;
        rotated = (h1 << 17) | (l1 >>> 15);
        l1 = ((l1 << 17) | (h1 >>> 15)) ^ sumLow;
        h1 = rotated ^ sumHigh;
        l2 = sumHigh;
        h2 = sumLow;
      }
      l0 ^= low;
      h0 ^= high;
      if (step < blocks) continue;
      digest[2 * (step - blocks)] = l0 ^ l1 ^ l2 ^ l3;
      digest[2 * (step - blocks) + 1] = h0 ^ h1 ^ h2 ^ h3;
    }
  }
}

/** Returns the carry of the unsigned 32-bit addition `a + b = sum`, without a branch. */
function carry(a: number, b: number, sum: number): number {
  return ((a & b) | ((a | b) & ~sum)) >>> 31;
}

/** Reads a little-endian 32-bit word. Bytes from `end` on count as zero. */
function wordAt(bytes: Uint8Array, position: number, end: number): number {
  if (position + 4 <= end) {
    const low = (bytes[position] as number) | ((bytes[position + 1] as number) << 8);
    return low | ((bytes[position + 2] as number) << 16) | ((bytes[position + 3] as number) << 24);
  }
  let word = 0;
  for (let index = end - 1; index >= position; index--) word = (word << 8) | (bytes[index] as number);
  return word;
}
