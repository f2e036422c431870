/** Tests how a broker's limits follow from its memory and its configs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, scaledToMemory, type Limits } from '@jackdaw/base';
import { ConfigView } from '@jackdaw/metadata';
import { dedupeBufferBytes, limitsOf, memoryWarningsOf } from '../../../src/runtime/platform/broker-limits.ts';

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

function warningsOf(memory: number, configs: Record<string, number> = {}): string {
  const view = new ConfigView(new Map(Object.entries(configs).map(([key, value]) => [key, String(value)])));
  return memoryWarningsOf(limitsOf(view, { clock: new ManualClock(), memoryLimitBytes: memory * mebibyte }), view).join('\n');
}

test('a broker warns if its memory is too small, or too small for its batch ceiling', () => {
  assert.equal(warningsOf(256), '');
  assert.match(warningsOf(256, { 'jackdaw.memory.bytes': 512 * mebibyte }), /256 MiB.*jackdaw\.memory\.bytes is 512 MiB/);
  assert.match(warningsOf(200), /200 MiB.*at least 256 MiB/);
  assert.match(warningsOf(1_024, { 'jackdaw.max.batch.bytes': 200 * mebibyte }), /1 GiB.*can need 2 GiB/);
});

test('a setting or a feature that cannot fit causes a warning with the memory that it needs', () => {
  const cases: [Record<string, number>, RegExp][] = [
    [
      { 'log.cleaner.dedupe.buffer.size': 128 * mebibyte },
      /can need 288 MiB with log\.cleaner\.dedupe\.buffer\.size \(128 MiB\)/,
    ],
    [{ 'jackdaw.validation.threads': 4 }, /can need 288 MiB with jackdaw\.validation\.threads/],
    [{ 'jackdaw.coordinator.max.bytes': 64 * mebibyte, 'jackdaw.dedup.max.bytes': 64 * mebibyte }, /288 MiB.*coordinator.*dedup/],
    [{ 'schema.registry.port': 8081 }, /needs 512 MiB to serve the schema registry/],
  ];
  for (const [configs, expected] of cases) {
    assert.match(warningsOf(256, configs), expected);
    assert.equal(warningsOf(512, configs), '');
  }
});

test("the cleaner's map, the request pool and the caches shrink on a small broker, and keep their size from 1 GiB on", () => {
  const sizesOf = (bytesOf: (memoryBytes: number) => number): number[] =>
    [256, 512, 1_024, 16_384].map((memory) => Math.floor(bytesOf(memory * mebibyte) / mebibyte));
  const explicit = new ConfigView(new Map([['log.cleaner.dedupe.buffer.size', String(128 * mebibyte)]]));
  assert.deepEqual(
    sizesOf((bytes) => dedupeBufferBytes(new ConfigView(new Map()), bytes)),
    [16, 32, 128, 128],
  );
  assert.deepEqual(
    sizesOf((bytes) => dedupeBufferBytes(explicit, bytes)),
    [128, 128, 128, 128],
  );
  assert.deepEqual(
    sizesOf((bytes) => limitsWith(bytes / mebibyte).valueOf('requestMemory')),
    [25, 100, 102, 3_276],
  );
  assert.deepEqual(
    sizesOf((bytes) => scaledToMemory(16 * mebibyte, bytes)),
    [4, 8, 16, 16],
  );
});

test("a huge log.cleaner.dedupe.buffer.size is capped at 2 GiB and at half of the broker's memory", () => {
  const view = new ConfigView(new Map([['log.cleaner.dedupe.buffer.size', '9223372036854775807']]));
  assert.equal(dedupeBufferBytes(view, 1_024 * mebibyte), 512 * mebibyte);
  assert.equal(dedupeBufferBytes(view, 16_384 * mebibyte), 2 ** 31 - 1);
});
