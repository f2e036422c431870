/** Tests that a small broker frees the buffers that have survived minor collections before they exhaust its memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { collectGarbage } from '@jackdaw/broker';
import { OldBufferCollector } from '../../src/heap/old-buffer-collector.ts';

const mebibyte = 1 << 20;
// As in a broker, a collection frees the dead buffers before it returns.
setFlagsFromString('--no-concurrent-array-buffer-sweeping');

/** Passes 400 MiB through a queue of 90 MiB, like waiting requests. Returns the peak in MiB, and the forced collections. */
function run(memoryBytes: number): { peak: number; collections: number } {
  collectGarbage('full');
  const before = getHeapStatistics().external_memory;
  const result = { peak: 0, collections: 0 };
  const collect = (): void => {
    result.collections++;
    collectGarbage('full');
  };
  const collector = new OldBufferCollector(collect, memoryBytes);
  const waiting: Buffer[] = [];
  for (let passed = 0; passed < 400; passed++) {
    if (waiting.push(Buffer.allocUnsafeSlow(mebibyte)) > 90) waiting.shift();
    collectGarbage('minor');
    const bytes = getHeapStatistics().external_memory;
    result.peak = Math.max(result.peak, (bytes - before) / mebibyte);
    collector.maybeCollect(bytes);
  }
  return result;
}

test('with 256 MiB, dead buffers stay below a sixteenth of the memory', () => {
  const { peak, collections } = run(256 * mebibyte);
  assert.ok(peak <= 90 + 16 + 2, `the peak was ${peak} MiB`);
  assert.ok(collections <= 400 / 16, `${collections} collections`);
});

test('with 1 GiB, the same load forces no collection', () => {
  assert.equal(run(1024 * mebibyte).collections, 0);
});
