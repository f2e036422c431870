/** Tests the search for the first unread record, and how close retention is to deleting it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBatch } from '@jackdaw/protocol';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { append, batchOf, batchOfSize, openTestLog, startMs } from '../support.ts';

const found = (timestampMs: number) => ({ kind: 'found', timestampMs });

test('a record outside the tail cache is found only on disk, in any segment', async () => {
  const { log } = await openTestLog(new MemoryFs(), { tailBytes: 0 });
  for (let i = 0; i < 3; i++) {
    append(log, batchOf(['a', 'b'], { timestamp: startMs + i }));
    log.roll(startMs);
  }
  assert.deepEqual(log.firstRecordInMemory(3, 6), { kind: 'unread' });
  assert.deepEqual(await log.firstRecordOnDisk(3, 6), found(startMs + 1));
  assert.deepEqual(await log.firstRecordOnDisk(4, 4), { kind: 'none' });
});

test('an offset inside a batch with distant timestamps gets the timestamp of its own record', async () => {
  const { log } = await openTestLog(new MemoryFs());
  const records = [9_000, 5_000, 0].map((ageMs) => ({ key: null, value: null, timestamp: startMs - ageMs }));
  append(log, encodeBatch({ records }));
  assert.deepEqual(log.firstRecordInMemory(0, 3), found(startMs - 9_000));
  assert.deepEqual(log.firstRecordInMemory(1, 3), found(startMs - 5_000));
  assert.deepEqual(await log.firstRecordOnDisk(1, 3), found(startMs - 5_000));
});

test('a record that is older than the first of its batch gets its own timestamp, from disk if the batch is large', async () => {
  const { log } = await openTestLog(new MemoryFs());
  for (const value of [null, new Uint8Array(25_000)]) {
    const records = [0, 5_000_000, 100].map((ageMs) => ({ key: null, value, timestamp: startMs - ageMs }));
    append(log, encodeBatch({ records }));
  }
  assert.deepEqual(log.firstRecordInMemory(1, 6), found(startMs - 5_000_000));
  assert.deepEqual(log.firstRecordInMemory(4, 6), { kind: 'unread' });
  assert.deepEqual(await log.firstRecordOnDisk(4, 6), found(startMs - 5_000_000));
});

test('the outlook follows the nearer of the two retention limits', async () => {
  const { log } = await openTestLog(new MemoryFs(), { settings: { retentionMs: 100_000, retentionBytes: 2_000 } });
  append(log, batchOfSize(500));
  log.roll(startMs);
  const newer = batchOfSize(1_000);
  append(log, newer);
  const after = (ms: number) => log.retentionOutlook(0, { nowMs: startMs + ms, cleanupLimit: 2 });
  assert.deepEqual(after(10_000), { used: newer.length / 2_000, expiresInMs: null });
  assert.deepEqual(after(90_000), { used: 0.9, expiresInMs: 10_000 });
  log.updateConfig({ ...log.config, isDelete: false });
  assert.deepEqual(after(90_000), { used: 0, expiresInMs: null });
});
