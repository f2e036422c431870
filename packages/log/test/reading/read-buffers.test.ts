/** Tests that pooled read buffers are reused only after they are returned, and by one reader at a time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ReadBuffers, trimmed } from '../../src/reading/read-buffers.ts';

const mib = 1 << 20;

test('no two readers share a buffer, in any order of takes and returns', async () => {
  const step = fc.record({ sizeBytes: fc.integer({ min: 0, max: 2 * mib }), back: fc.nat({ max: 30 }) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const buffers = new ReadBuffers();
      const inUse: Buffer[] = [];
      for (const { sizeBytes, back } of steps) {
        const taken = buffers.take(sizeBytes);
        assert.equal(taken.length, sizeBytes);
        assert.ok(!inUse.some(({ buffer }) => buffer === taken.buffer));
        inUse.push(taken);
        // Return it twice, as two batches from one read would.
        for (const given of inUse.splice(back, 1)) for (let i = 0; i < 2; i++) buffers.giveBack(given.subarray(0, 10));
      }
    }),
    { numRuns: 30 },
  );
});

test('a returned buffer is reused, and a buffer from outside the pool is not', () => {
  const buffers = new ReadBuffers();
  const first = buffers.take(mib);
  buffers.giveBack(Buffer.alloc(mib));
  assert.notEqual(buffers.take(mib).buffer, first.buffer);
  buffers.giveBack(first);
  assert.equal(buffers.take(mib - 1_000).buffer, first.buffer);
});

test('neither a read nor its result keeps a buffer alive that is much larger', () => {
  const buffers = new ReadBuffers();
  assert.equal(buffers.take(mib / 2).buffer.byteLength, mib / 2);
  const read = buffers.take(mib).fill(7);
  const most = read.subarray(1_000);
  assert.equal(trimmed(most, buffers), most);
  const copy = trimmed(read.subarray(0, 100), buffers);
  assert.equal(buffers.take(mib).fill(0).buffer, read.buffer);
  assert.deepEqual([copy.buffer.byteLength, copy[99]], [100, 7]);
});
