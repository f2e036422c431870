/** Tests the generated input, and the digest with which trials check their results. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { makeDirectory } from '@jackdaw/harness';
import { Digest } from './digest.ts';
import { generateOrders, groupOrders, writeInput } from './orders.ts';

function digestOf(records: readonly string[]): Digest {
  const digest = new Digest();
  for (const record of records) digest.add(record);
  return digest;
}

for (const recordBytes of [50, 1_024, 102_400]) {
  test(`orders of ${recordBytes} bytes have that size, and both searches match some but not all`, () => {
    const input = writeInput({ recordBytes, partitions: 1, volume: 0.005 }, makeDirectory('orders'));
    const lines = readFileSync(input.valuesFile, 'utf8').trimEnd().split('\n');
    assert.deepEqual(new Set(lines.map((line) => Buffer.byteLength(line))), new Set([recordBytes]));
    digestOf(lines).expectEqual(input.digests.values, 'the file');
    for (const { count } of [input.digests.textMatches, input.digests.costMatches]) assert.ok(count > 0 && count < input.count);
  });
}

test('groups have every order once', () => {
  const shape = { recordBytes: 300, partitions: 1, volume: 0.0001 };
  assert.deepEqual([...groupOrders(shape, 1_000)].flat(), [...generateOrders(shape)]);
});

test('a digest ignores the order, but detects a lost, repeated or changed record', () => {
  const expected = digestOf(['a', 'b', 'c']);
  digestOf(['c', 'a', 'b']).expectEqual(expected, 'the output');
  assert.throws(() => digestOf(['a', 'b']).expectEqual(expected, 'the output'), /expected 3 records, but found 2/);
  assert.throws(() => digestOf(['a', 'b', 'b']).expectEqual(expected, 'the output'), /differ from the input/);
  assert.throws(() => digestOf(['a', 'b', 'x']).expectEqual(expected, 'the output'), /differ from the input/);
});
