/**
 * Tests zigzag varints: Kafka's byte encoding, round trips, and rejection of overlong or truncated input.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';

import * as fc from 'fast-check';

import { CorruptRecordError } from '../../src/records/record-errors.ts';
import { readVarint, readVarlong, sizeOfVarint, sizeOfVarlong, writeVarint, writeVarlong } from '../../src/records/varint.ts';

test('known values encode to the expected bytes', () => {
  const cases: [number, string][] = [
    [0, '00'],
    [-1, '01'],
    [1, '02'],
    [63, '7e'],
    [-64, '7f'],
    [64, '8001'],
    [-65, '8101'],
    [8191, 'fe7f'],
    [-8192, 'ff7f'],
    [2147483647, 'feffffff0f'],
    [-2147483648, 'ffffffff0f'],
  ];
  for (const [value, hex] of cases) {
    assert.equal(written(writeVarint, value), hex);
    assert.equal(written(writeVarlong, value), hex);
  }
});

test('every 32-bit value round-trips with the predicted size', async () => {
  await fc.assert(
    fc.property(fc.integer(), (value) => {
      const bytes = Buffer.from(written(writeVarint, value), 'hex');
      assert.equal(bytes.length, sizeOfVarint(value));
      const cursor = { bytes, position: 0, end: bytes.length };
      assert.equal(readVarint(cursor), value);
      assert.equal(cursor.position, bytes.length);
    }),
  );
});

test('every safe integer round-trips with the predicted size', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.maxSafeInteger(), fc.integer(), fc.integer({ min: -300, max: 300 })), (value) => {
      const bytes = Buffer.from(written(writeVarlong, value), 'hex');
      assert.equal(bytes.length, sizeOfVarlong(value));
      const cursor = { bytes, position: 0, end: bytes.length };
      assert.equal(readVarlong(cursor), value);
      assert.equal(cursor.position, bytes.length);
      // Compare with a BigInt implementation of 64-bit zigzag encoding.
      const wide = BigInt(value);
      assert.equal(bytes.toString('hex'), plainVarint(BigInt.asUintN(64, (wide << 1n) ^ (wide >> 63n))));
    }),
  );
});

test('a truncated or overlong varint is rejected', () => {
  for (const hex of ['', '80', 'ffffffff', '808080808001', 'ffffffffff']) {
    assert.throws(() => readVarint(cursorOf(hex)), CorruptRecordError);
  }
  for (const hex of ['', '80', 'ffffffffffffffff', '8080808080808080808001']) {
    assert.throws(() => readVarlong(cursorOf(hex)), CorruptRecordError);
  }
  // The cursor's end limits the read, even if the buffer is longer.
  assert.throws(() => readVarint({ bytes: Buffer.from('8001', 'hex'), position: 0, end: 1 }), CorruptRecordError);
});

test('the extreme 64-bit values are read with rounding', () => {
  assert.equal(readVarlong(cursorOf('feffffffffffffffff01')), 2 ** 63);
  assert.equal(readVarlong(cursorOf('ffffffffffffffffff01')), -(2 ** 63));
});

function written(write: (bytes: Uint8Array, position: number, value: number) => number, value: number): string {
  const bytes = Buffer.alloc(16);
  return bytes.subarray(0, write(bytes, 0, value)).toString('hex');
}

function plainVarint(value: bigint): string {
  const bytes: number[] = [];
  for (; value > 127n; value >>= 7n) bytes.push(Number(value & 127n) | 128);
  bytes.push(Number(value));
  return Buffer.from(bytes).toString('hex');
}

function cursorOf(hex: string): { bytes: Uint8Array; position: number; end: number } {
  const bytes = Buffer.from(hex, 'hex');
  return { bytes, position: 0, end: bytes.length };
}
