/** Generates LZ4 and Snappy blocks and their content. They use every encoding, including those that compressors avoid. */
import type { Prng } from '@jackdaw/base';

export interface GeneratedBlock {
  readonly block: Buffer;
  readonly content: Buffer;
}

/** Matches may refer to `history`, which precedes the content. The match at `badIndex` starts one byte before the history. */
export function generateLz4(random: Prng, history: Uint8Array = new Uint8Array(0), badIndex = -1): GeneratedBlock {
  const block: number[] = [];
  const content = Array.from(history);
  const sequences = Math.max(badIndex + 1, random.below(100));
  for (let index = 0; ; index++) {
    const literals = random.bytes(runLength(random) + (content.length === 0 ? 1 : 0));
    const length = index === sequences ? 0 : runLength(random);
    block.push((Math.min(literals.length, 15) << 4) | Math.min(length, 15));
    append(block, lz4LengthBytes(literals.length));
    append(block, literals);
    append(content, literals);
    if (index === sequences) return { block: Buffer.from(block), content: Buffer.from(content.slice(history.length)) };
    const offset = index === badIndex ? content.length + 1 : matchOffset(random, content.length);
    append(block, littleEndian(offset, 2));
    append(block, lz4LengthBytes(length));
    appendMatch(content, offset, length + 4);
  }
}

/** The block lacks the size at its start. The match at `badIndex` starts one byte before the content. */
export function generateSnappy(random: Prng, badIndex = -1): GeneratedBlock {
  const block: number[] = [];
  const content: number[] = [];
  const matches = Math.max(badIndex + 1, random.below(100));
  for (let index = 0; index < matches; index++) {
    if (index === 0 || random.below(2) === 0) appendSnappyLiterals(random, block, content);
    const offset = index === badIndex ? content.length + 1 : matchOffset(random, content.length);
    const kind = random.between(offset < 2048 ? 1 : 2, 3);
    const length = kind === 1 ? random.between(4, 11) : random.between(1, 64);
    block.push(kind === 1 ? ((offset >> 8) << 5) | ((length - 4) << 2) | kind : ((length - 1) << 2) | kind);
    append(block, littleEndian(offset, kind === 3 ? 4 : kind));
    appendMatch(content, offset, length);
  }
  if (random.below(2) === 0) appendSnappyLiterals(random, block, content);
  return { block: Buffer.from(block), content: Buffer.from(content) };
}

export function lz4LengthBytes(length: number): number[] {
  if (length < 15) return [];
  return [...Array.from({ length: Math.floor((length - 15) / 255) }, () => 255), (length - 15) % 255];
}

export function pick(random: Prng, choices: readonly number[]): number {
  return choices[random.below(choices.length)] as number;
}

function appendSnappyLiterals(random: Prng, block: number[], content: number[]): void {
  const last = runLength(random);
  const lengthBytes = last < 60 && random.below(4) > 0 ? 0 : random.between(last < 256 ? 1 : 2, 4);
  block.push((lengthBytes === 0 ? last : 59 + lengthBytes) << 2);
  append(block, littleEndian(last, lengthBytes));
  const literals = random.bytes(last + 1);
  append(block, literals);
  append(content, literals);
}

/** Favors the lengths at which the encoding or a decoder's method changes. */
function runLength(random: Prng): number {
  return pick(random, [random.below(20), random.below(70), random.between(266, 272), random.below(600)]);
}

function matchOffset(random: Prng, availableBytes: number): number {
  const farthest = Math.min(availableBytes, 65_535);
  return Math.min(farthest, pick(random, [random.between(1, 34), random.between(1, farthest), farthest]));
}

function appendMatch(content: number[], offset: number, length: number): void {
  for (let index = 0; index < length; index++) content.push(content.at(-offset) ?? 0);
}

function littleEndian(value: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => (value >>> (8 * index)) & 0xff);
}

function append(target: number[], bytes: Iterable<number>): void {
  for (const byte of bytes) target.push(byte);
}
