/**
 * Tests decompression in a real validation thread, which reuses its buffers. A producer would not notice a failure there, because
 * the event loop validates every batch that the thread does not accept.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { nodeCodecs, windowBytes, type BatchRules, type ValidationResults } from '@jackdaw/codecs';
import { codecNames, encodeBatch } from '@jackdaw/protocol';
import { startValidationThread } from '../../../src/runtime/platform/validation-thread.ts';

const rules: BatchRules = {
  maxDecompressedBytes: 100_000_000,
  timestampType: 'CreateTime',
  beforeMaxMs: Infinity,
  afterMaxMs: Infinity,
  nowMs: 0,
  isCompacted: false,
};

for (const codec of [1, 2, 3, 4] as const) {
  test(`a thread accepts ${codecNames[codec]} batches before and after one that outgrows the window`, async (context) => {
    const random = new Prng(1);
    const counts = [1, 100, Math.ceil(windowBytes / 900), 3];
    const job = counts.map((count) => {
      const records = Array.from({ length: count }, (_, timestamp) => ({
        key: random.bytes(150),
        value: Buffer.alloc(850, `${timestamp}`),
        timestamp,
      }));
      return { bytes: encodeBatch({ records, codec }, nodeCodecs), rules };
    });
    // The thread does not keep the process alive.
    const keepAlive = setInterval(() => undefined, 1_000);
    context.after(() => clearInterval(keepAlive));
    const results = await new Promise<ValidationResults>((resolve, reject) => {
      const thread = startValidationThread({ onReady: () => thread.post(job), onResults: resolve, onError: reject });
      context.after(() => thread.terminate());
    });
    const expected = counts.map((count) => ({ maxTimestamp: count - 1, offsetOfMaxTimestamp: count - 1 }));
    assert.deepEqual(results, expected);
  });
}
