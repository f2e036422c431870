/** Tests LZ4 and Snappy output that outgrows the decoders' window, and processes that cannot run WebAssembly. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { codecLz4, codecSnappy, type CodecId } from '@jackdaw/protocol';
import { maxBlockBytes, windowBytes } from '../src/block-decoders.ts';
import { nodeCodecs } from '../src/codecs.ts';
import { xxHash32 } from '../src/xxhash32.ts';
import { generateLz4, generateSnappy, lz4LengthBytes } from './generated-blocks.ts';
import { large, small } from './vectors.ts';

const linkedBlocks = 0x40;
const independentBlocks = 0x60;
const contentChecksum = 0x04;
const sizeCodes = { '64 KiB': 0x40, '4 MiB': 0x70 };

function word(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

const compressed = (block: Uint8Array): Buffer => Buffer.concat([word(block.length), block]);
const stored = (block: Uint8Array): Buffer => Buffer.concat([word(2 ** 31 + block.length), block]);

function lz4Frame(flags: number, sizeCode: number, blocks: readonly Buffer[]): Buffer {
  const descriptor = Buffer.of(flags, sizeCode);
  return Buffer.concat([word(0x184d2204), descriptor, Buffer.of(xxHash32(descriptor, 0, 2) >>> 8), ...blocks, word(0)]);
}

function rawSnappy(declaredBytes: number, elements: Uint8Array): Buffer {
  const size = [0, 7, 14, 21].map((shift) => ((declaredBytes >>> shift) & 0x7f) | (shift < 21 ? 0x80 : 0));
  return Buffer.concat([Buffer.from(size), elements]);
}

function xerialSnappy(blocks: readonly Buffer[]): Buffer {
  const header = nodeCodecs.compress(codecSnappy, new Uint8Array(0));
  return Buffer.concat([header, ...blocks.flatMap((block) => [word(block.length).swap32(), block])]);
}

function expectContent(codec: CodecId, bytes: Uint8Array, content: Buffer): void {
  assert.ok(content.equals(nodeCodecs.decompress(codec, bytes, content.length)));
  assert.throws(() => nodeCodecs.decompress(codec, bytes, content.length - 1), { name: 'DecompressedTooLargeError' });
}

for (const [name, sizeCode] of Object.entries(sizeCodes)) {
  test(`linked lz4 blocks of up to ${name} keep their history when the window moves`, () => {
    const random = new Prng(1);
    const content = Buffer.alloc(windowBytes + 1_000_000);
    const blocks: Buffer[] = [];
    let length = 0;
    while (length < content.length - 100_000) {
      const generated = generateLz4(random, content.subarray(Math.max(0, length - 65_535), length));
      blocks.push(random.below(5) === 0 ? stored(generated.content) : compressed(generated.block));
      length += generated.content.copy(content, length);
    }
    const frame = lz4Frame(linkedBlocks | contentChecksum, sizeCode, blocks);
    expectContent(codecLz4, Buffer.concat([frame, word(xxHash32(content, 0, length))]), content.subarray(0, length));
    assert.throws(() => nodeCodecs.decompress(codecLz4, Buffer.concat([frame, word(0)]), length), /content checksum mismatch/);
    assert.throws(() => nodeCodecs.decompress(codecLz4, lz4Frame(independentBlocks, sizeCode, blocks), length), /match offset/);
  });
}

test("a linked lz4 block cannot refer to an earlier batch's output", () => {
  nodeCodecs.decompress(codecLz4, nodeCodecs.compress(codecLz4, large), large.length);
  const frame = lz4Frame(linkedBlocks, sizeCodes['64 KiB'], [compressed(Buffer.from('1061020000', 'hex'))]);
  assert.throws(() => nodeCodecs.decompress(codecLz4, frame, 1_000), /match offset/);
});

test("an lz4 block may decompress to the frame's maximum block size, and no more", () => {
  const run = (bytes: number): Buffer => compressed(Buffer.from([0x1f, 7, 1, 0, ...lz4LengthBytes(bytes - 5), 0]));
  const full = Buffer.alloc(maxBlockBytes, 7);
  const frame = lz4Frame(independentBlocks, sizeCodes['4 MiB'], [run(maxBlockBytes), stored(full), run(maxBlockBytes)]);
  expectContent(codecLz4, frame, Buffer.concat([full, full, full]));
  const overfull = lz4Frame(independentBlocks, sizeCodes['4 MiB'], [run(maxBlockBytes + 1)]);
  assert.throws(() => nodeCodecs.decompress(codecLz4, overfull, 1e8), {
    name: 'CorruptCompressedError',
    message: /maximum block/,
  });
});

test('snappy blocks around and above the size of the window are decoded, alone and between small ones', () => {
  const { block, content } = generateSnappy(new Prng(1));
  const smallBlock = rawSnappy(content.length, block);
  const fitting = Math.floor(maxBlockBytes / content.length);
  for (const times of [fitting, fitting + 1, 2 * fitting]) {
    const [elements, repeated] = [Buffer.alloc(times * block.length, block), Buffer.alloc(times * content.length, content)];
    const raw = rawSnappy(repeated.length, elements);
    expectContent(codecSnappy, raw, repeated);
    const stream = xerialSnappy([smallBlock, raw, smallBlock, raw, smallBlock]);
    expectContent(codecSnappy, stream, Buffer.concat([content, repeated, content, repeated, content]));
    for (const declaredBytes of [repeated.length - 1, repeated.length + 1]) {
      const misdeclared = rawSnappy(declaredBytes, elements);
      assert.throws(() => nodeCodecs.decompress(codecSnappy, misdeclared, 1e8), { name: 'CorruptCompressedError' });
    }
  }
});

test('a result is not overwritten by a later decompression', () => {
  for (const codec of [codecLz4, codecSnappy] as const) {
    const first = nodeCodecs.decompress(codec, nodeCodecs.compress(codec, small), small.length);
    nodeCodecs.decompress(codec, nodeCodecs.compress(codec, large), large.length);
    assert.ok(small.equals(first));
  }
});

const roundTrips = `
  import { nodeCodecs } from ${JSON.stringify(new URL('../src/codecs.js', import.meta.url).href)};
  const text = Buffer.alloc(200_000, 'the quick jackdaw');
  for (const codec of [2, 3]) console.log(text.equals(nodeCodecs.decompress(codec, nodeCodecs.compress(codec, text), 1e6)));`;

function expectRoundTrips(file: string, args: readonly string[]): void {
  const output = execFileSync(file, [...args, '--input-type=module'], { input: roundTrips, encoding: 'utf8', stdio: 'pipe' });
  assert.equal(output, 'true\ntrue\n');
}

test('lz4 and snappy are decoded without WebAssembly', () => expectRoundTrips(process.execPath, ['--jitless']));

test('lz4 and snappy are decoded without vector instructions', { skip: process.arch !== 'x64' && 'needs x64' }, () => {
  expectRoundTrips(process.execPath, ['--no-enable-sse4-1', '--no-enable-ssse3']);
});

test('lz4 and snappy are decoded in 4 GB of address space', { skip: process.platform !== 'linux' && 'needs ulimit -v' }, () => {
  expectRoundTrips('sh', ['-c', 'ulimit -v 4000000 && exec "$@"', 'sh', process.execPath]);
});
