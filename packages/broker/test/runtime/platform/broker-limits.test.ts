/** Tests how a broker's limits follow from its memory and its configs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, type Limits } from '@jackdaw/base';
import { ConfigView } from '@jackdaw/metadata';
import { limitsOf, memoryWarningOf } from '../../../src/runtime/platform/broker-limits.ts';

const mebibyte = 1024 * 1024;

/** All sizes are in MiB. */
function limitsWith(memory: number, configs: Record<string, number> = {}, heap = memory / 2): Limits {
  const view = new ConfigView(new Map(Object.entries(configs).map(([key, value]) => [key, String(value * mebibyte)])));
  return limitsOf(view, { clock: new ManualClock(), memoryLimitBytes: memory * mebibyte, heapLimitBytes: heap * mebibyte });
}

test('the batch ceiling follows the memory and the broker configs', () => {
  const ceilingOf = (memory: number, configs = {}) => Math.floor(limitsWith(memory, configs).valueOf('batchBytes') / mebibyte);
  assert.deepEqual([ceilingOf(256), ceilingOf(1_024), ceilingOf(16_384)], [25, 102, 256]);
  assert.equal(ceilingOf(256, { 'message.max.bytes': 50 }), 50);
  assert.equal(ceilingOf(1_024, { 'max.decompressed.message.bytes': 200 }), 200);
  assert.equal(ceilingOf(1_024, { 'message.max.bytes': 50, 'jackdaw.max.batch.bytes': 4 }), 4);
});

test('a small heap limits only what is on the heap', () => {
  const [small, fitting] = [limitsWith(24_576, {}, 4_096), limitsWith(24_576)];
  assert.equal(small.ledgerOf('requestMemory').capacity, Math.floor((24_576 * mebibyte) / 5));
  assert.equal(3 * small.valueOf('replicas'), fitting.valueOf('replicas'));
});

test('queued.max.request.bytes=0 means the default, and no value is below the size of a request', () => {
  const sizeOf = (value: number) => limitsWith(5_120, { 'queued.max.request.bytes': value }).valueOf('requestMemory') / mebibyte;
  assert.deepEqual([sizeOf(0), sizeOf(1), sizeOf(200)], [1_024, 100, 200]);
});

test('a broker warns if its memory is too small, or too small for its batch ceiling', () => {
  assert.equal(memoryWarningOf(limitsWith(256)), null);
  assert.match(memoryWarningOf(limitsWith(256), 512 * mebibyte) ?? '', /256 MiB.*jackdaw\.memory\.bytes is 512 MiB/);
  assert.match(memoryWarningOf(limitsWith(200)) ?? '', /200 MiB.*at least 256 MiB/);
  assert.match(memoryWarningOf(limitsWith(1_024, { 'jackdaw.max.batch.bytes': 200 })) ?? '', /1 GiB.*can need 2 GiB/);
});
