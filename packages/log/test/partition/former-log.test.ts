/** Tests the records that a follower keeps while it copies its log afresh. */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeDirectoryDurable } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { discardFormerLog, hasFormerLog, keepFormerLog, restoreFormerLog } from '../../src/partition/former-log.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { append, batchOf, batchOfSize, flipByte, openTestLog, readAll, startMs } from '../support.ts';

const settings = { segmentBytes: 2_000, fileDeleteDelayMs: 0 };

/** Returns a log of ten records in several segments that has just been emptied, and the bytes that it had. */
async function emptiedLog(): Promise<{ fs: MemoryFs; log: PartitionLog; before: Buffer }> {
  const fs = new MemoryFs();
  makeDirectoryDurable(fs, '/data/topic-0');
  const { log } = await openTestLog(fs, { settings });
  for (let i = 0; i < 10; i++) append(log, batchOfSize(500));
  await log.flush();
  const before = await readAll(log);
  empty(log);
  await log.upkeep.removeDueFiles(startMs);
  return { fs, log, before };
}

function empty(log: PartitionLog): void {
  keepFormerLog(log);
  log.truncateFullyAndStartAt(0);
}

function copyUpTo(log: PartitionLog, endOffset: number): void {
  log.appendAsFollower(batchOf([], { baseOffset: log.logEndOffset, lastOffset: endOffset - 1, leaderEpoch: 0 }));
}

test('B21: the former records survive a power cut, and replace an unfinished copy', async () => {
  const { fs, log, before } = await emptiedLog();
  copyUpTo(log, 4);
  await log.flush();
  fs.crash('random', new Prng(1));
  const { log: restarted } = await openTestLog(fs, { settings, hadCleanShutdown: false });
  assert.equal(restarted.logEndOffset, 4);
  assert.ok(hasFormerLog(restarted));
  assert.equal(await restoreFormerLog(restarted), true);
  assert.deepEqual(await readAll(restarted), before);
  assert.equal(restarted.durableOffset, 10);
});

test('B21: an unfinished copy that starts over does not replace the former records', async () => {
  const { log, before } = await emptiedLog();
  copyUpTo(log, 4);
  empty(log);
  await restoreFormerLog(log);
  assert.deepEqual(await readAll(log), before);
});

test('B21: a copy that has reached the end of the former records stays', async () => {
  const { log } = await emptiedLog();
  copyUpTo(log, 10);
  assert.equal(await restoreFormerLog(log), false);
  assert.doesNotMatch((await readAll(log)).toString(), /xxx/);
});

test('B14, B21: former records that the leader has deleted are not restored', async () => {
  const { log } = await emptiedLog();
  log.truncateFullyAndStartAt(5);
  await restoreFormerLog(log);
  assert.deepEqual([log.logStartOffset, log.logEndOffset], [5, 10]);
});

test('B3, B21: the former records are restored only up to a damaged batch', async () => {
  const { fs, log } = await emptiedLog();
  const [, second = ''] = fs
    .list(log.directory)
    .filter((name) => name.endsWith('.former'))
    .toSorted();
  flipByte(fs, `${log.directory}/${second}`, 100);
  await restoreFormerLog(log);
  assert.equal(log.logEndOffset, Number(second.slice(0, 20)));
});

test('B21: discarding the former records leaves none of their files', async () => {
  const { fs, log } = await emptiedLog();
  discardFormerLog(log);
  await log.upkeep.removeDueFiles(startMs);
  assert.deepEqual(
    fs.list(log.directory).filter((name) => name.includes('former')),
    [],
  );
});
