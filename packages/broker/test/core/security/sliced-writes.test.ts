/** Tests how large writes are cut into slices for TLS. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { maxSliceBytes, sliceWrites } from '../../../src/core/security/sliced-writes.ts';

/** Returns a stream that records its writes, and fails the one with this number. */
function recorder(failingWrite = Infinity) {
  const writes: Buffer[] = [];
  const stream = new Writable({
    decodeStrings: false,
    writev(pieces, done) {
      writes.push(Buffer.concat(pieces.map(({ chunk, encoding }) => Buffer.from(chunk as string, encoding))));
      setImmediate(done, writes.length === failingWrite ? new Error('connection reset') : null);
    },
  });
  sliceWrites(stream);
  return { stream, writes };
}

test('chunks of any size and kind arrive unchanged, in full slices', async () => {
  const { stream, writes } = recorder();
  const chunks = [randomBytes(3), Buffer.alloc(0), 'é'.repeat(maxSliceBytes), randomBytes(2 * maxSliceBytes - 3), randomBytes(1)];
  stream.cork();
  for (const chunk of chunks) stream.write(chunk);
  await once(stream.end(), 'finish');
  assert.deepEqual(Buffer.concat(writes), Buffer.concat(chunks.map((chunk) => Buffer.from(chunk))));
  assert.deepEqual(
    writes.map(({ length }) => length),
    [maxSliceBytes, maxSliceBytes, maxSliceBytes, maxSliceBytes, 1],
  );
});

test('a write completes only after its last slice, so that its buffer is not reused early', async () => {
  const { stream, writes } = recorder();
  const slices = await new Promise((resolve) => stream.write(randomBytes(3 * maxSliceBytes), () => resolve(writes.length)));
  assert.equal(slices, 3);
});

test('a failed slice fails the write, and no further slice follows', async () => {
  const { stream, writes } = recorder(2);
  stream.write(randomBytes(5 * maxSliceBytes));
  await assert.rejects(once(stream, 'finish'), /connection reset/);
  assert.equal(writes.length, 2);
});
