/** Tests that the gateway writes only records that are small enough for it to read back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectReadableSize, maxDataBytes } from '../src/records/record-decoder.ts';

test('a record that the gateway could not read back is rejected', () => {
  const data = new Uint8Array(maxDataBytes);
  expectReadableSize({ key: data, value: data, headers: [] });
  const headers = [{ key: 'h', value: null }];
  assert.throws(() => expectReadableSize({ key: data, value: data, headers }), /1 of headers.*4194304 in total/);
  const value = new Uint8Array(maxDataBytes + 1);
  assert.throws(() => expectReadableSize({ key: null, value, headers: [] }), /2097153 of value/);
});
