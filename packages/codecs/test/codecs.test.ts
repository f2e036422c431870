/**
 * Tests the compression codecs: decoding other implementations' output, framing, round trips and decompression bombs. Corrupt
 * input must throw only the two documented errors.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';

import {
  codecIdOf,
  codecNames,
  CorruptCompressedError,
  DecompressedTooLargeError,
  type CodecId,
  type CodecName,
} from '@jackdaw/protocol';
import * as fc from 'fast-check';

import { nodeCodecs } from '../src/codecs.ts';
import { zstdChunks } from '../src/zstd.ts';
import { large, small, vectors } from './vectors.ts';

type Packing = Exclude<CodecName, 'none'>;

const kinds: readonly Packing[] = ['gzip', 'snappy', 'lz4', 'zstd'];
const megabyte = 1_048_576;

for (const vector of vectors) {
  test(`${vector.codec} from another implementation is decoded: ${vector.name}`, () => {
    const content = vector.content === 'small' ? small : large;
    const compressed = Buffer.from(vector.hex, 'hex');
    assert.deepEqual(Buffer.from(inflate(vector.codec, compressed, content.length)), content);
    assert.throws(() => inflate(vector.codec, compressed, content.length - 1), DecompressedTooLargeError);
    for (let length = 0; length < compressed.length; length += 1 + Math.floor(length / 16)) {
      expectValidOrRejected(vector.codec, compressed.subarray(0, length));
    }
  });
}

for (const name of kinds) {
  test(`${name} round-trips arbitrary input`, async () => {
    const repetitive = fc
      .array(fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 12 }), fc.integer({ min: 1, max: 400 })), { maxLength: 40 })
      .map((parts) => Buffer.concat(parts.flatMap(([bytes, times]) => Array.from({ length: times }, () => bytes))));
    const random = fc.uint8Array({ maxLength: 2_000, size: 'max' }).map((bytes) => Buffer.from(bytes));
    await fc.assert(
      fc.property(fc.oneof(repetitive, random), (bytes) => {
        const compressed = nodeCodecs.compress(idOf(name), bytes);
        assert.ok(Buffer.from(inflate(name, compressed, bytes.length)).equals(bytes));
      }),
      { numRuns: 150 },
    );
  });

  test(`${name} compresses long input in blocks and reads it back`, () => {
    const long = Buffer.concat(Array.from({ length: 12 }, () => large));
    const compressed = nodeCodecs.compress(idOf(name), long);
    assert.ok(compressed.length < long.length / 8, `${compressed.length} bytes`);
    assert.ok(Buffer.from(inflate(name, compressed, long.length)).equals(long));
  });

  test(`F6: a ${name} bomb is rejected at the limit without being fully decompressed`, () => {
    const limit = megabyte;
    const bomb = bombs[name]();
    const before = process.memoryUsage();
    assert.throws(() => inflate(name, bomb, limit), DecompressedTooLargeError);
    const after = process.memoryUsage();
    const growth = after.arrayBuffers + after.external - before.arrayBuffers - before.external;
    assert.ok(growth < 24 * megabyte, `${growth} bytes were set aside for a limit of ${limit}`);
  });

  test(`F6: ${name} decompresses only one layer of a nested bomb`, () => {
    const inner = bombs[name]();
    const outer = nodeCodecs.compress(idOf(name), inner);
    assert.ok(Buffer.from(inflate(name, outer, inner.length)).equals(inner));
  });

  test(`F6: corrupt ${name} input either decodes or throws a documented error`, async () => {
    const sound = Buffer.from(nodeCodecs.compress(idOf(name), large.subarray(0, 5_000)));
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(sound.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 }), (damage) => {
        const bytes = Buffer.from(sound);
        for (const [position, value] of damage) bytes[position] = value;
        expectValidOrRejected(name, bytes);
      }),
      { numRuns: 5_000 },
    );
  });
}

test('snappy and lz4 are framed as the Java client frames them', () => {
  const snappy = Buffer.from(nodeCodecs.compress(2, large));
  assert.equal(snappy.subarray(0, 16).toString('hex'), '82534e41505059000000000100000001');
  const lz4 = Buffer.from(nodeCodecs.compress(3, large));
  assert.equal(lz4.subarray(0, 7).toString('hex'), '04224d18604082');
  assert.equal(lz4.readUInt32LE(lz4.length - 4), 0);
});

test('an lz4 frame with a wrong descriptor checksum is rejected', () => {
  const frame = Buffer.from(nodeCodecs.compress(3, small));
  frame[6] = (frame[6] as number) ^ 1;
  assert.throws(() => inflate('lz4', frame, small.length), CorruptCompressedError);
});

test('zstd input may have any sequence of frames and skippable frames', async () => {
  const skippable = fc.nat(20_000).map((size) => {
    const frame = Buffer.alloc(8 + size);
    frame.writeUInt32LE(0x184d2a50);
    frame.writeUInt32LE(size, 4);
    return { frame, content: Buffer.alloc(0) };
  });
  // Some of these sizes end a frame exactly where a chunk of the decoder ends.
  const compressed = fc.oneof(fc.constantFrom(0, 131_072, 262_144), fc.nat(300_000)).map((size) => {
    const content = Buffer.alloc(size, large);
    return { frame: nodeCodecs.compress(4, content), content };
  });
  await fc.assert(
    fc.property(fc.array(fc.oneof(skippable, compressed), { minLength: 2, maxLength: 5 }), (parts) => {
      const bytes = Buffer.concat(parts.map(({ frame }) => frame));
      const expected = Buffer.concat(parts.map(({ content }) => content));
      assert.ok(expected.equals(inflate('zstd', bytes, expected.length)));
      assert.throws(() => inflate('zstd', bytes.subarray(0, -1), expected.length), CorruptCompressedError);
    }),
  );
});

test('a zstd frame is read wherever it starts in a step of the decoder', () => {
  const frame = nodeCodecs.compress(4, small);
  for (let start = 16_370; start <= 16_390; start++) {
    const padding = Buffer.alloc(start - frame.length);
    padding.writeUInt32LE(0x184d2a50);
    padding.writeUInt32LE(padding.length - 8, 4);
    const chunks = Array.from(zstdChunks(Buffer.concat([frame, padding, frame]), megabyte), (chunk) => Buffer.from(chunk));
    assert.ok(Buffer.concat([small, small]).equals(Buffer.concat(chunks)));
  }
});

test('a zstd batch is not affected by the batches before and after it', () => {
  const frame = nodeCodecs.compress(4, large);
  const corrupt = Buffer.from('28b52ffd' + '0058' + '1d0000' + 'ffffff', 'hex');
  const first = inflate('zstd', frame, large.length);
  assert.throws(() => inflate('zstd', corrupt, megabyte), CorruptCompressedError);
  const second = inflate('zstd', nodeCodecs.compress(4, small), megabyte);
  assert.throws(() => inflate('zstd', bombs.zstd(), megabyte), DecompressedTooLargeError);
  assert.ok(large.equals(inflate('zstd', frame, large.length)));
  assert.ok(large.equals(first));
  assert.ok(small.equals(second));
});

test('a later zstd frame is rejected if it is corrupt or exceeds the limit', () => {
  const first = nodeCodecs.compress(4, small);
  const corrupt = Buffer.from('28b52ffd' + '0058' + '1d0000' + 'ffffff', 'hex');
  assert.throws(() => inflate('zstd', Buffer.concat([first, corrupt]), megabyte), CorruptCompressedError);
  assert.throws(() => inflate('zstd', Buffer.concat([first, bombs.zstd()]), megabyte), DecompressedTooLargeError);
});

test('a zstd frame whose window is too large for Java clients is decoded', () => {
  // One run-length block of a single byte, in a window of 256 MiB.
  const frame = Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, 18 << 3, 0x0b, 0, 0, 7]);
  assert.deepEqual([...inflate('zstd', frame, megabyte)], [7]);
});

test('a zstd frame whose header declares more than the limit is rejected', () => {
  // Single segment, 8-byte content size of 2^40, no block needed.
  const frame = Buffer.from('28b52ffd' + 'e0' + '0000000000010000' + '010000', 'hex');
  assert.throws(() => inflate('zstd', frame, megabyte), DecompressedTooLargeError);
});

/** Small inputs that expand to far more than a megabyte, at the highest ratio that each format allows. */
const bombs: Record<Packing, () => Buffer> = {
  gzip: () => gzipSync(Buffer.alloc(64 * megabyte), { level: 9 }),
  // Snappy cannot really exceed 22:1, so this bomb only declares a ratio of 500,000:1.
  snappy: () => Buffer.concat([Buffer.from('8080808004', 'hex'), Buffer.alloc(2_000)]),
  // LZ4 reaches at most 255:1, using one literal and one very long match in each 4 MiB block.
  lz4: () => lz4Bomb(),
  // A run-length block takes 4 bytes and yields 128 KiB: 32,768:1.
  zstd: () =>
    Buffer.concat([
      Buffer.from('28b52ffd' + '0058', 'hex'),
      ...Array.from({ length: 1_000 }, (_, index) => Buffer.from([index === 999 ? 3 : 2, 0, 0x10, 0])),
    ]),
};

function lz4Bomb(): Buffer {
  const block = Buffer.concat([Buffer.from('1f000100', 'hex'), Buffer.alloc(16_000, 255), Buffer.from([0, 0])]);
  const size = Buffer.alloc(4);
  size.writeUInt32LE(block.length);
  // Independent blocks of up to 4 MiB.
  const header = Buffer.from('04224d18607073', 'hex');
  return Buffer.concat([header, ...Array.from({ length: 16 }, () => Buffer.concat([size, block])), Buffer.alloc(4)]);
}

function inflate(name: CodecName, bytes: Uint8Array, maxBytes: number): Uint8Array {
  return nodeCodecs.decompress(idOf(name), bytes, maxBytes);
}

function expectValidOrRejected(name: CodecName, bytes: Uint8Array): void {
  try {
    assert.ok(inflate(name, bytes, 100_000).length <= 100_000);
  } catch (error) {
    if (error instanceof CorruptCompressedError || error instanceof DecompressedTooLargeError) return;
    throw error;
  }
}

function idOf(name: CodecName): CodecId {
  const id = codecIdOf(name);
  assert.ok(id !== undefined && codecNames[id] === name);
  return id;
}

test('snappy blocks that together exceed the limit are rejected before the first is decompressed', () => {
  const stream = Buffer.from(nodeCodecs.compress(2, new Uint8Array(100_000)));
  // Overwrites the first block's first tag, which follows the header, the block's length and its decompressed size.
  stream[16 + 4 + 3] = 0xff;
  assert.throws(() => nodeCodecs.decompress(2, stream, 100_000), CorruptCompressedError);
  assert.throws(() => nodeCodecs.decompress(2, stream, 99_999), DecompressedTooLargeError);
});

test('a zstd frame whose window is too large for Java clients must be recompressed', () => {
  // One run-length block of a single byte, after the given window descriptor.
  const isReadable = (window: number) =>
    nodeCodecs.isReadableByAll?.(4, Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 0, window, 0x0b, 0, 0, 0]));
  assert.deepEqual([17 << 3, (17 << 3) + 1, 20 << 3].map(isReadable), [true, false, false]);
  assert.equal(nodeCodecs.isReadableByAll?.(4, nodeCodecs.compress(4, large)), true);
});
