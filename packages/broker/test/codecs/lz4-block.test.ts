/** Tests the LZ4 block decoder with generated sequences, in blocks that are long enough for its fast path. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CorruptCompressedError } from '@jackdaw/protocol';
import fc from 'fast-check';
import { inflateLz4Block } from '../../src/codecs/lz4-block.ts';

/** The lengths at which the encoding or the decoder's method changes. */
const run = fc.oneof(fc.nat(20), fc.nat(20), fc.integer({ min: 266, max: 272 }), fc.nat(600));
const sequences = fc.array(fc.tuple(run, fc.oneof(fc.nat(18), fc.nat(5_000)), run), {
  minLength: 1,
  maxLength: 150,
  size: 'max',
});
const options = { numRuns: 100, seed: 1 };

function extraLength(length: number): number[] {
  if (length < 15) return [];
  return [...Array.from({ length: Math.floor((length - 15) / 255) }, () => 255), (length - 15) % 255];
}

/** Returns a block and its content. The match at `badIndex` starts one byte before the block. */
function encode(generated: readonly [number, number, number][], badIndex = -1) {
  const block: number[] = [];
  const content: number[] = [];
  for (const [index, [count, distance, length]] of generated.entries()) {
    const literals = Array.from({ length: index === 0 ? count + 1 : count }, (_, i) => (index * 31 + i * 7) % 251);
    content.push(...literals);
    const offset = index === badIndex ? content.length + 1 : 1 + (distance % content.length);
    block.push((Math.min(literals.length, 15) << 4) | Math.min(length, 15), ...extraLength(literals.length), ...literals);
    block.push(offset & 0xff, offset >> 8, ...extraLength(length));
    for (let i = 0; i < length + 4; i++) content.push(content.at(-offset) ?? 0);
  }
  return { block: Buffer.from([...block, 0x10, 42]), content: Buffer.from([...content, 42]) };
}

test('a block is decoded up to the limit, and nothing outside the output range is written', () => {
  const property = fc.property(sequences, fc.integer({ min: -2_000, max: 2_000 }), (generated, spare) => {
    const { block, content } = encode(generated);
    const bytes = Buffer.alloc(content.length + 3_000, 0xff);
    const limit = 10 + Math.max(0, content.length + spare);
    const end = inflateLz4Block(block, { bytes, position: 10, limit, historyStart: 10 });
    assert.equal(end, spare < 0 ? -1 : 10 + content.length);
    if (end >= 0) assert.ok(bytes.subarray(10, end).equals(content));
    assert.ok([...bytes.subarray(0, 10), ...bytes.subarray(limit)].every((byte) => byte === 0xff));
  });
  fc.assert(property, options);
});

test('a match cannot reach into the previous block', () => {
  const property = fc.property(sequences, fc.nat(30), (generated, index) => {
    const { block, content } = encode(generated, index % generated.length);
    const bytes = Buffer.alloc(10 + content.length);
    const target = { bytes, position: 10, limit: bytes.length, historyStart: 10 };
    assert.throws(() => inflateLz4Block(block, target), CorruptCompressedError);
  });
  fc.assert(property, options);
});
