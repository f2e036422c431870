/** Tests how a read skips the empty batches that compaction and mirrors leave. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBatch } from '@jackdaw/protocol';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { expectData, openTestLog, startMs } from '../support.ts';

type Batches = readonly ('empty' | 'record')[];

/** Returns the offset range of a read, which must be the same with and without a tail cache. */
async function rangeRead(batches: Batches, maxBytes: number): Promise<number[]> {
  const range = await readWithCache(batches, maxBytes, 0);
  assert.deepEqual(await readWithCache(batches, maxBytes, 1 << 20), range, 'with a tail cache');
  return range;
}

/** Reads from the start of a log with one batch per offset, and returns the offset range of the result. */
async function readWithCache(batches: Batches, maxBytes: number, tailBytes: number): Promise<number[]> {
  const { log } = await openTestLog(new MemoryFs(), { tailBytes });
  for (const [offset, kind] of batches.entries()) {
    const records = kind === 'empty' ? [] : [{ key: null, value: new Uint8Array(10), timestamp: startMs }];
    log.appendAsFollower(encodeBatch({ records, baseOffset: offset, lastOffset: offset, leaderEpoch: 0 }), {
      isForReaders: true,
    });
  }
  const options = { fetchOffset: 0, maxOffset: log.logEndOffset, maxBytes, minOneBatch: true, skipsEmptyBatches: true };
  const { startPositionOffset, nextOffset } = expectData(await log.read(options));
  return [startPositionOffset, nextOffset];
}

test('a read skips leading empty batches, and keeps those that follow a record', async () => {
  assert.deepEqual(await rangeRead(['empty', 'empty', 'record', 'empty'], 10_000), [2, 4]);
  assert.deepEqual(await rangeRead(['record', 'empty', 'record'], 10_000), [0, 3]);
});

test('a read continues beyond maxBytes of empty batches until it finds a record', async () => {
  assert.deepEqual(await rangeRead(['empty', 'empty', 'empty', 'record', 'record'], 1), [3, 4]);
});

test('a read returns the first empty batches if no record follows them', async () => {
  assert.deepEqual(await rangeRead(['empty', 'empty', 'empty'], 1), [0, 1]);
});
