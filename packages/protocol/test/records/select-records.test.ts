/** Tests cutting a batch down to some of its records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeRecords, encodeBatch, isValidCrc, selectRecords } from '../../src/index.ts';

const records = Array.from({ length: 10 }, (_, i) => ({ key: null, value: Buffer.from(`job ${i}`), timestamp: 1_000 + i }));
const decode = (batch: Uint8Array) => decodeRecords(batch, {} as never, { maxDecompressedBytes: 1 << 20 });

test('the selected records keep their offsets, timestamps and values', () => {
  const batch = encodeBatch({ records, baseOffset: 100 });
  const selected = selectRecords(batch, 103, 105);
  assert.ok(isValidCrc(selected, 0) && selected.length < batch.length);
  assert.deepEqual(decode(selected), decode(batch).slice(3, 6));
});

test('a corrupt batch does not get a valid checksum', () => {
  const batch = encodeBatch({ records, baseOffset: 100 });
  batch.fill(0x78, batch.length - 3, batch.length - 2);
  assert.equal(isValidCrc(selectRecords(batch, 109, 109), 0), false);
});
