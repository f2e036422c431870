/** Tests that large batches leave the event loop free between them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBatch } from '@jackdaw/protocol';
import { nodeCodecs } from '../../../src/index.ts';
import { RecordCopier } from '../../../src/features/delivery/record-copier.ts';
import { FairTaskQueue } from '../../../src/runtime/time/task-queue.ts';

test('a large batch delays the next one by half the time that it took', async () => {
  let nowMs = 0;
  const pauses: number[] = [];
  const copier = new RecordCopier({
    loop: {
      clock: { monotonicMs: () => nowMs, wallMs: () => nowMs },
      scheduler: {
        defer: (callback) => void setImmediate(callback),
        setTimer: (delayMs, callback) => {
          pauses.push(delayMs);
          setImmediate(callback);
          return { cancel: () => undefined };
        },
      },
    },
    codecs: nodeCodecs,
    largeBatches: new FairTaskQueue(),
  });
  const records = [{ key: null, value: new Uint8Array(5 << 20), timestamp: 0 }];
  const batch = encodeBatch({ records, codec: 4 }, nodeCodecs);
  await Promise.all([200, 2_000, 10].map((tookMs) => copier.withRecords(batch, 8 << 20, () => (nowMs += tookMs))));
  assert.deepEqual(pauses, [100, 500]);
});
