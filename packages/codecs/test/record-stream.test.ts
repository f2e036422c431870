/** Tests reading the records of a compressed batch in parts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { batchHeaderBytes, codecNames, encodeBatch, RecordCursor, type CodecId } from '@jackdaw/protocol';
import { nodeCodecs } from '../src/codecs.ts';
import { streamRecords } from '../src/record-stream.ts';

const random = new Prng(1);
const sizes = [0, 700_000, 3, 70_000, ...Array.from({ length: 3_000 }, () => Math.floor(random.float() * 600))];
const records = sizes.map((size, i) => ({ key: null, value: Buffer.alloc(size, `${i}`), timestamp: 1_000 + i }));

function partsOf(batch: Uint8Array, maxRecordBytes: number): Buffer[] {
  return Array.from(streamRecords(batch, maxRecordBytes), (part) => Buffer.from(part));
}

for (const codec of [1, 2, 3, 4] as CodecId[]) {
  const batch = encodeBatch({ records, codec }, nodeCodecs);

  test(`the parts of a ${codecNames[codec]} batch have whole records, and add up to all of them`, () => {
    const parts = partsOf(batch, 710_000);
    assert.ok(parts.filter(({ length }) => length > 0).length > 1);
    for (const part of parts) for (const cursor = new RecordCursor(part); !cursor.isAtEnd();) cursor.advance();
    assert.ok(Buffer.concat(parts).equals(nodeCodecs.decompress(codec, batch.subarray(batchHeaderBytes), 10e6)));
  });

  test(`a ${codecNames[codec]} stream is not disturbed by decompressions between its parts`, () => {
    const other = nodeCodecs.compress(codec, Buffer.alloc(100_000, 'other'));
    const parts = Array.from(streamRecords(batch, 710_000), (part) => {
      nodeCodecs.decompress(codec, other, 100_000);
      return Buffer.from(part);
    });
    assert.ok(Buffer.concat(parts).equals(Buffer.concat(partsOf(batch, 710_000))));
  });

  test(`a ${codecNames[codec]} stream ends at a record that is too large, or at truncated data`, () => {
    assert.throws(() => partsOf(batch, 690_000), { name: 'DecompressedTooLargeError', maxBytes: 690_000 });
    assert.throws(() => partsOf(batch.subarray(0, -9), 710_000), { name: 'CorruptCompressedError' });
  });
}

test('a zstd stream may have several frames, and reports malformed data after them', () => {
  const batch = encodeBatch({ records, codec: 4 }, nodeCodecs);
  const once = Buffer.concat(partsOf(batch, 710_000));
  const twice = partsOf(Buffer.concat([batch, batch.subarray(batchHeaderBytes)]), 710_000);
  assert.ok(Buffer.concat(twice).equals(Buffer.concat([once, once])));
  assert.throws(() => partsOf(Buffer.concat([batch, Buffer.alloc(20, 7)]), 710_000), /invalid frame magic number/);
});
