/** Tests the memory, eviction and fairness of the cache of downloads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { RatePacer } from '@jackdaw/base';
import { DownloadCache } from '../../../src/features/tier/download-cache.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';

/** A cache with room for eight entries, whose downloads end when the test says so. */
function newCache(bytesPerSecond = Number.MAX_SAFE_INTEGER) {
  const timers = new ManualTimers();
  const memory = {
    bytes: 0,
    overdraw: (bytes: number) => void (memory.bytes += bytes),
    release: (bytes: number) => void (memory.bytes -= bytes),
  };
  const pacer = new RatePacer(timers.clock, () => bytesPerSecond);
  const cache = new DownloadCache<string>({ clock: timers.clock, timers, memory, pacer, maxBytes: 8_000 });
  const started = new Map<string, { resolve: (value: string) => void; reject: (error: Error) => void }>();
  const request = (key: string, { owner = 'alice', isReadAhead = false, sizeBytes = 1_000 } = {}): boolean => {
    const run = (): Promise<string> => new Promise((resolve, reject) => started.set(key, { resolve, reject }));
    cache.request({ keys: [key], sizeBytes, owner, isReadAhead, run });
    return cache.has(key);
  };
  const finishAll = async (): Promise<void> => {
    for (const [key, { resolve }] of started) resolve(key);
    await turn();
  };
  return { timers, memory, cache, started, request, finishAll };
}

const keys = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];

test('a download outlives any wait, and is kept until it has been read', async () => {
  const { timers, cache, request, finishAll } = newCache();
  for (const key of keys) request(key, { owner: key });
  timers.pass(20_000);
  assert.equal(request('x'), false);
  assert.equal(cache.get('a')?.kind, 'pending');
  await finishAll();
  assert.equal(request('x'), false);
  assert.deepEqual(cache.get('a'), { kind: 'cached', value: 'a' });
  cache.onRead('a', false);
  assert.equal(request('x'), true);
  assert.deepEqual(
    keys.filter((key) => !cache.has(key)),
    ['a'],
  );
});

test('one user cannot fill the cache, and reading ahead gets less still', () => {
  const { request } = newCache();
  assert.equal(keys.filter((key) => request(key, { isReadAhead: true })).length, 4);
  assert.equal(keys.filter((key) => request(`${key}2`)).length, 2);
  assert.equal(request('other', { owner: 'bob' }), true);
});

test('the cache counts toward the memory for responses, up to its size, until its entries expire', async () => {
  const { timers, memory, cache, request, finishAll } = newCache();
  assert.equal(request('large', { sizeBytes: 50_000 }), true);
  assert.equal(request('small', { owner: 'bob' }), false);
  assert.equal(memory.bytes, 8_000);
  await finishAll();
  timers.pass(61_000);
  cache.expire();
  assert.equal(memory.bytes, 0);
});

test('a failed download is repeated after a backoff', async () => {
  const { timers, cache, started, request } = newCache();
  request('a');
  started.get('a')?.reject(new Error('reset'));
  await turn();
  assert.deepEqual(cache.get('a'), { kind: 'unavailable' });
  timers.pass(1_001);
  assert.equal(cache.get('a'), null);
});

test('downloads keep to the configured rate', () => {
  const { timers, request } = newCache(500);
  assert.deepEqual([request('a'), request('b')], [true, false]);
  timers.pass(1_001);
  assert.deepEqual([request('b'), request('c')], [true, false]);
});
