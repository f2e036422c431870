/** Tests that a sequential reader needs one disk read per fetch, and gets the same data as with a search. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBatch } from '@jackdaw/protocol';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { ReadEnds } from '../../src/reading/read-ends.ts';
import type { Segment } from '../../src/segment/segment.ts';
import { append, batchOfSize, expectData, flipByte, openTestLog, readAll, startMs } from '../support.ts';

async function logOf(sizes: readonly number[]): Promise<{ fs: MemoryFs; log: PartitionLog }> {
  const fs = new MemoryFs();
  const { log } = await openTestLog(fs, { tailBytes: 0 });
  for (const sizeBytes of sizes) append(log, batchOfSize(sizeBytes));
  return { fs, log };
}

const read = (log: PartitionLog, fetchOffset: number, minOneBatch = true) =>
  log.read({ fetchOffset, maxOffset: log.logEndOffset, maxBytes: 25_000, minOneBatch });

test('every sequential read after the first needs only one disk read', async (context) => {
  const { fs, log } = await logOf(Array.from({ length: 21 }, () => 10_000));
  const reads = context.mock.method(fs, 'read');
  const chunks: Uint8Array[] = [];
  for (let offset = 0; offset < 20; offset += 2) chunks.push(...expectData(await read(log, offset)).chunks);
  assert.equal(reads.mock.callCount(), 11);
  const all = Buffer.concat(chunks);
  assert.deepEqual(all, (await readAll(log)).subarray(0, all.length));
});

test("looking up timestamps leaves a sequential reader's cached position in place", async (context) => {
  const { fs, log } = await logOf([20_000]);
  // The timestamps are too far apart to take the second one from the batch's header.
  const records = [9_000, 0].map((ageMs) => ({ key: null, value: new Uint8Array(10_000), timestamp: startMs - ageMs }));
  for (let i = 0; i < 20; i++) append(log, encodeBatch({ records }));
  expectData(await read(log, 0));
  for (let offset = 2; offset <= 40; offset += 2) assert.equal((await log.firstRecordOnDisk(offset, 41)).kind, 'found');
  const reads = context.mock.method(fs, 'read');
  expectData(await read(log, 1));
  assert.equal(reads.mock.callCount(), 1);
});

test('A27: a batch larger than maxBytes is returned whole or not at all', async () => {
  const { log } = await logOf([20_000, 60_000, 100]);
  for (const minOneBatch of [true, false]) {
    assert.equal(expectData(await read(log, 0)).nextOffset, 1);
    assert.equal(expectData(await read(log, 1, minOneBatch)).nextOffset, minOneBatch ? 2 : 1);
  }
});

test('B3: a corrupt batch at a cached position is not served', async () => {
  const { fs, log } = await logOf([20_000, 20_000, 100]);
  const { sizeBytes } = expectData(await read(log, 0));
  flipByte(fs, '/data/topic-0/00000000000000000000.log', sizeBytes + 1_000);
  assert.deepEqual(await read(log, 1), { kind: 'corrupt', baseOffset: 1 });
});

test('a cached position is used once, and is invalidated by truncation or compaction', () => {
  const cursor = { segment: { baseOffset: 0 } as Segment, offset: 7, truncations: 0 };
  const ends = new ReadEnds();
  for (const other of [{ truncations: 1 }, { segment: { baseOffset: 0 } as Segment }]) {
    ends.add(cursor, 500);
    assert.equal(ends.take({ ...cursor, ...other }), null);
  }
  ends.add(cursor, 500);
  assert.deepEqual([ends.take(cursor), ends.take(cursor)], [500, null]);
});
