/** Detects changes in the undocumented zlib handle that `GzipInflater` calls (docs/decisions/0032-private-interfaces.md). */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { constants, createGzip, gzipSync } from 'node:zlib';
import { CorruptCompressedError } from '@jackdaw/protocol';
import { GzipInflater } from '../src/gzip-inflater.ts';

/** Returns the text of each step that yields output. */
function inflateSteps(input: Uint8Array): string[] {
  const inflater = new GzipInflater(input);
  const output = Buffer.alloc(100);
  const steps: string[] = [];
  try {
    for (let calls = 0; !inflater.isFinished; calls++) {
      assert.ok(calls < 100, 'the inflater makes progress');
      const count = inflater.inflateBlock(output, 10, output.length);
      if (count > 0) steps.push(output.toString('latin1', 10, 10 + count));
    }
    return steps;
  } finally {
    inflater.close();
  }
}

test('each step inflates one deflate block', async () => {
  const blocks = ['first', 'second', 'third'];
  const chunks: Buffer[] = [];
  const gzip = createGzip({ flush: constants.Z_FULL_FLUSH }).on('data', (chunk: Buffer) => chunks.push(chunk));
  for (const block of blocks) gzip.write(block);
  await once(gzip.end(), 'end');
  assert.deepEqual(inflateSteps(Buffer.concat(chunks)), blocks);
});

test("zlib's errors are thrown by the step that causes them", () => {
  const whole = gzipSync('some text');
  assert.throws(() => inflateSteps(whole.subarray(0, -1)), CorruptCompressedError);
  assert.throws(() => inflateSteps(whole.fill(0, whole.length - 8)), CorruptCompressedError);
});
