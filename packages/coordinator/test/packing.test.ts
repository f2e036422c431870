/** Tests the packed strings that hold idle groups, offsets and transactional ids. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Packer, Unpacker } from '../src/packing.ts';

test('numbers, texts and bytes survive packing', async () => {
  const number = fc.oneof(fc.integer(), fc.maxSafeInteger(), fc.constantFrom(2 ** 63, -(2 ** 63), 2 ** 50 - 1, 1 - 2 ** 50, 0.5));
  const value = fc.oneof(number, fc.string({ unit: 'binary' }), fc.uint8Array(), fc.constant(new Uint8Array(10_000).fill(255)));
  const property = fc.property(fc.array(value), (values) => {
    const packer = new Packer();
    for (const one of values) {
      if (typeof one === 'number') packer.number(one);
      else if (typeof one === 'string') packer.text(one);
      else packer.bytes(one);
    }
    const from = new Unpacker(packer.finish());
    const read = values.map((one) =>
      typeof one === 'number' ? from.number() : typeof one === 'string' ? from.text() : from.bytes(),
    );
    assert.deepEqual([read, from.hasMore], [[...values], false]);
  });
  await fc.assert(property);
});
