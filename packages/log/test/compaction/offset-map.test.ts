/** Tests the offset map and its hash. */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OffsetMap } from '../../src/compaction/offset-map.ts';
import { SipHash } from '../../src/compaction/sip-hash.ts';

/** From `vectors_sip128` of the reference implementation, by input length. The seed and the input are the bytes 0, 1, 2, … */
const vectors: ReadonlyMap<number, string> = new Map([
  [0, 'a3817f04ba25a8e66df67214c7550293'],
  [1, 'da87c1d86b99af44347659119b22fc45'],
  [2, '8177228da4a45dc7fca38bdef60affe4'],
  [3, '9c70b60c5267a94e5f33b6b02985ed51'],
  [4, 'f88164c12d9c8faf7d0f6e7c7bcd5579'],
  [5, '1368875980776f8854527a07690e9627'],
  [6, '14eeca338b208613485ea0308fd7a15e'],
  [7, 'a1f1ebbed8dbc153c0b84aa61ff08239'],
  [8, '3b62a9ba6258f5610f83e264f31497b4'],
  [9, '264499060ad9baabc47f8b02bb6d71ed'],
  [15, '5493e99933b0a8117e08ec0f97cfc3d9'],
  [16, '6ee2a4ca67b054bbfd3315bf85230577'],
  [63, '5150d1772f50834a503e069a973fbd7c'],
]);

function digestOf(seed: Uint8Array, input: Uint8Array): string {
  const hasher = new SipHash(seed);
  hasher.hash(Buffer.concat([Buffer.alloc(3, 0xff), input, Buffer.alloc(8, 0xff)]), 3, 3 + input.length);
  const digest = Buffer.alloc(16);
  for (const [index, word] of hasher.digest.entries()) digest.writeInt32LE(word, 4 * index);
  return digest.toString('hex');
}

function counting(length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, index) => index);
}

function recordOf(key: string) {
  return { bytes: Buffer.from(`<${key}>`), keyPosition: 1, keyLength: key.length };
}

test('SipHash matches the published test vectors, and ignores the bytes around its input', () => {
  for (const [length, digest] of vectors) assert.equal(digestOf(counting(16), counting(length)), digest, `${length} bytes`);
});

test('SipHash matches OpenSSL for a long input and a seed whose bytes have the high bit set', () => {
  assert.equal(digestOf(Buffer.alloc(16, 0xfe), Buffer.alloc(301, 0xf1)), 'a38890a27d5fed1622689a9293aaeae8');
});

test('each offset map draws its own seed of 128 bits', (context) => {
  const random = new Prng(1);
  const bytes = context.mock.method(random, 'bytes');
  for (const maxKeys of [1, 2]) assert.equal(new OffsetMap(maxKeys, { firstDirty: 0, end: 1 }, random).size, 0);
  assert.deepEqual(
    bytes.mock.calls.map((call) => call.arguments),
    [[16], [16]],
  );
});

test('only the latest offset of a key is not superseded, below, inside and beyond the tracked offsets', () => {
  const prng = new Prng(2);
  const firstDirty = 2 ** 40;
  const map = new OffsetMap(300, { firstDirty, end: firstDirty + 2 ** 33 }, prng);
  const starts = [firstDirty - 200, firstDirty + 2 ** 26 - 200, firstDirty + 2 ** 32];
  const offsets = starts.flatMap((start) => Array.from({ length: 400 }, (_, index) => start + index));
  const records = offsets.map((offset) => ({ key: 'k'.repeat(prng.below(300)), offset }));
  for (const { key, offset } of records) assert.ok(map.put(recordOf(key), offset));
  const latest = new Map(records.map(({ key, offset }) => [key, offset]));
  assert.equal(map.size, latest.size);
  for (const { key, offset } of records) assert.equal(map.isSuperseded(recordOf(key), offset), latest.get(key) !== offset);
});

test('a full offset map rejects a new key, but still updates the known ones', () => {
  const map = new OffsetMap(2, { firstDirty: 0, end: 10 }, new Prng(3));
  const results = ['a', 'b', 'c', 'a', 'b'].map((key, offset) => map.put(recordOf(key), offset));
  assert.deepEqual(results, [true, true, false, true, true]);
  assert.deepEqual([map.areAllSuperseded(0, 1), map.areAllSuperseded(0, 2)], [true, false]);
});
