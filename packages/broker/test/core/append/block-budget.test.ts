/**
 * Tests that the codecs bound their work on padded input, and still accept a flush after every record.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { constants, deflateRawSync, gunzipSync, gzipSync } from 'node:zlib';

import { decompressGzipAsync, nodeCodecs } from '@jackdaw/codecs';
import {
  codecGzip,
  codecLz4,
  codecSnappy,
  codecZstd,
  encodeBatch,
  ErrorCode,
  validateBatches,
  type CodecId,
} from '@jackdaw/protocol';
import * as fc from 'fast-check';

import { AppendQueues, AppendWork } from '../../../src/core/append/append-work.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

const mebibyte = 1024 * 1024;
const defaultLimit = 100 * mebibyte;
const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const repeat = (bytes: Uint8Array, count: number): Buffer => Buffer.alloc(bytes.length * count, bytes);

/** The smallest record: no key, value or headers. */
const record = hex('0c000000010100');
const gzipped = gzipSync(record);
const gzipHeader = gzipped.subarray(0, 10);
const xerialHeader = hex('82534e41505059000000000100000001');
const snappyBlock = Buffer.concat([hex('000000090718'), record]);
const lz4Header = hex('04224d18604082');
const lz4Block = Buffer.concat([hex('07000080'), record]);
const lz4End = hex('00000000');
const zstdHeader = hex('28b52ffd0000');
const zstdBlock = Buffer.concat([hex('380000'), record]);
const zstdEnd = hex('010000');
const zstdFrame = Buffer.concat([zstdHeader, zstdBlock, zstdEnd]);

/** Each builds valid data that holds `record` after `count` empty units. */
const paddings: readonly (readonly [name: string, codec: CodecId, build: (count: number) => Buffer[]])[] = [
  ['gzip blocks', codecGzip, (count) => [gzipHeader, repeat(hex('000000ffff'), count), gzipped.subarray(10)]],
  ['gzip members', codecGzip, (count) => [repeat(gzipSync(''), count), gzipped]],
  ['snappy blocks', codecSnappy, (count) => [xerialHeader, repeat(hex('0000000100'), count), snappyBlock]],
  ['snappy headers', codecSnappy, (count) => [repeat(xerialHeader, count), snappyBlock]],
  ['lz4 blocks', codecLz4, (count) => [lz4Header, repeat(hex('0100000000'), count), lz4Block, lz4End]],
  ['zstd blocks', codecZstd, (count) => [zstdHeader, repeat(hex('000000'), count), zstdBlock, zstdEnd]],
  ['zstd frames', codecZstd, (count) => [repeat(Buffer.concat([zstdHeader, zstdEnd]), count), zstdFrame]],
  ['skippable zstd frames', codecZstd, (count) => [repeat(hex('502a4d1800000000'), count), zstdFrame]],
];

for (const [name, codec, build] of paddings) {
  test(`empty ${name} count against the limit, and are not reported as corrupt`, () => {
    const padded = Buffer.concat(build(20_000));
    const tooMany = { name: 'DecompressedTooLargeError', reason: 'input', message: /more than \d+ blocks and frames/ };
    assert.throws(() => nodeCodecs.decompress(codec, padded, 4 * mebibyte), tooMany);
    assert.deepEqual(nodeCodecs.decompress(codec, padded, defaultLimit), record);
    assert.throws(() => nodeCodecs.decompress(codec, Buffer.concat(build(300_000)), defaultLimit), tooMany);
  });

  test(`empty ${name} use up a produce request's turn`, () => {
    const work = new AppendWork(nodeCodecs, new AppendQueues(systemPlatform), 'alice');
    for (let batch = 0; batch < 6; batch++) work.decompress(codec, Buffer.concat(build(2_000)), defaultLimit);
    assert.ok(work.isTurnOver);
  });
}

test('the asynchronous gzip decoder counts blocks too', async () => {
  const padded = Buffer.concat([gzipHeader, repeat(hex('000000ffff'), 20_000), gzipped.subarray(10)]);
  await assert.rejects(decompressGzipAsync(padded, 5 * mebibyte), { reason: 'input' });
  assert.deepEqual(await decompressGzipAsync(padded, defaultLimit), record);
});

test('input far above the output limit is rejected before it is read', () => {
  const skipped = Buffer.concat([hex('502a4d1800009000'), Buffer.alloc(9 * mebibyte), zstdFrame]);
  assert.throws(() => nodeCodecs.decompress(codecZstd, skipped, mebibyte), { reason: 'input' });
  assert.deepEqual(nodeCodecs.decompress(codecZstd, skipped, defaultLimit), record);
});

test('a full batch of the smallest records is accepted with a flush or a new stream after each', () => {
  const flushed = deflateRawSync(record, { finishFlush: constants.Z_SYNC_FLUSH });
  const gzipEnd = (count: number): Buffer => Buffer.concat([hex('0300'), gzipSync(repeat(record, count)).subarray(-8)]);
  const streams: readonly (readonly [CodecId, unit: Buffer, frame?: (count: number) => [Buffer, Buffer]])[] = [
    [codecGzip, flushed, (count) => [gzipHeader, gzipEnd(count)]],
    [codecGzip, gzipped],
    [codecSnappy, snappyBlock, () => [xerialHeader, hex('')]],
    [codecSnappy, Buffer.concat([xerialHeader, snappyBlock])],
    [codecLz4, lz4Block, () => [lz4Header, lz4End]],
    [codecZstd, zstdBlock, () => [zstdHeader, zstdEnd]],
    [codecZstd, zstdFrame],
  ];
  for (const [codec, unit, frame] of streams) {
    const count = Math.floor(mebibyte / unit.length);
    const [head, tail] = frame?.(count) ?? [hex(''), hex('')];
    const output = nodeCodecs.decompress(codec, Buffer.concat([head, repeat(unit, count), tail]), defaultLimit);
    assert.ok(repeat(record, count).equals(output), `codec ${codec}`);
  }
});

test('gzip is decoded as by gunzipSync, for any members, trailing bytes and truncation', async () => {
  const member = fc
    .tuple(fc.uint8Array({ maxLength: 300 }), fc.nat(200), fc.nat(9), fc.nat(4), fc.integer({ min: 1, max: 9 }))
    .map(([bytes, count, level, strategy, memLevel]) => gzipSync(repeat(bytes, count), { level, strategy, memLevel }));
  const tails = fc.constantFrom('', '', '00', '0000ffffff7f', '1f8b', 'ffffff');
  const property = fc.property(
    fc.array(member, { maxLength: 3 }),
    tails,
    fc.constantFrom(0, 0, 1, 8, 12),
    (members, tail, cut) => {
      const whole = Buffer.concat([...members, hex(tail)]);
      const input = whole.subarray(0, whole.length - cut);
      let expected: Buffer;
      try {
        expected = gunzipSync(input);
      } catch {
        assert.throws(() => nodeCodecs.decompress(codecGzip, input, mebibyte), { name: 'CorruptCompressedError' });
        return;
      }
      assert.deepEqual(nodeCodecs.decompress(codecGzip, input, mebibyte), expected);
      assert.deepEqual(nodeCodecs.decompress(codecGzip, input, expected.length), expected);
    },
  );
  await fc.assert(property, { numRuns: 500 });
});

test('a failed allocation is MESSAGE_TOO_LARGE', (context) => {
  const records = [{ timestamp: 0, key: null, value: record, headers: [] }];
  const batch = encodeBatch({ records, codec: codecSnappy }, nodeCodecs);
  const allocate = context.mock.method(Buffer, 'allocUnsafe', () => {
    throw new RangeError('Array buffer allocation failed');
  });
  const result = validateBatches(batch, {
    maxMessageBytes: mebibyte,
    timestampType: 'CreateTime',
    beforeMaxMs: Infinity,
    afterMaxMs: Infinity,
    nowMs: 0,
    compressionType: 'producer',
    isCompacted: false,
    codecs: nodeCodecs,
    maxDecompressedBytes: defaultLimit,
  });
  allocate.mock.restore();
  assert.equal(result.error, ErrorCode.MESSAGE_TOO_LARGE);
});
