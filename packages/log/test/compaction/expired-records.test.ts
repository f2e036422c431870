/**
 * Tests that a compacted log shows where tombstones and markers have expired, and holds them for followers that are copying it.
 */
import { Prng } from '@jackdaw/base';
import { encodeBatch, encodeEndTxnMarker, type BatchToWrite, type Codecs } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CompactionOptions } from '../../src/compaction/compaction.ts';
import { mayLackExpiredRecords } from '../../src/compaction/removal-marks.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { maxCopyStallMs } from '../../src/segment/follower-copies.ts';
import { append, openTestLog, readAll, startMs, type TestLog } from '../support.ts';

const deleteRetentionMs = 1_000;
const laterMs = startMs + 2 * deleteRetentionMs;
const followerId = 2;
const codecs: Codecs = { compress: (_codec, bytes) => bytes, decompress: (_codec, bytes) => bytes };

function open(settings = {}): Promise<TestLog> {
  const compacted = { isCompact: true, isDelete: false, deleteRetentionMs, ...settings };
  return openTestLog(new MemoryFs(), { settings: compacted, tailBytes: 0, codecs });
}

/** Appends one batch. `key=value` is a record, and a key alone is a tombstone. */
function write(log: PartitionLog, texts: string, header: Partial<BatchToWrite> = {}): void {
  const records = texts.split(' ').map((text) => {
    const [key = '', value] = text.split('=');
    return { key: Buffer.from(key), value: value === undefined ? null : Buffer.from(value), timestamp: startMs };
  });
  append(log, encodeBatch({ records, ...header }));
}

/** Writes a transaction of one record. Each has a new epoch, so the producer's earlier batches are not retained for retries. */
function begin(log: PartitionLog, producerEpoch: number): void {
  write(log, `draft${producerEpoch}=x`, { producerId: 1, producerEpoch, baseSequence: 0, isTransactional: true });
}

function end(log: PartitionLog, producerEpoch: number, isCommit: boolean): void {
  const marker = encodeEndTxnMarker({ producerId: 1, producerEpoch, isCommit, coordinatorEpoch: 0, timestamp: startMs });
  assert.equal(log.appendAsLeader(marker, { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' }).kind, 'appended');
}

/** Appends a record, so that there is something to compact, and compacts the whole log. */
async function compact(log: PartitionLog, nowMs: number, options: Partial<CompactionOptions> = {}): Promise<string> {
  write(log, 'filler=x');
  log.roll(nowMs);
  await log.flush();
  const range = log.upkeep.compactionRange(nowMs, log.logEndOffset) ?? assert.fail('nothing to compact');
  const defaults = { maxKeys: 1_000, random: new Prng(1), throttle: () => Promise.resolve(), shouldContinue: () => true };
  const { kind } = await log.upkeep.compact(range, { ...defaults, codecs, nowMs, hasRemovalMarks: true, ...options });
  await log.flush();
  return kind;
}

/** Returns the lowest offset at which a follower's log may end without having to be copied afresh. */
async function firstSafeOffset(log: PartitionLog): Promise<number> {
  let offset = log.logStartOffset;
  while (mayLackExpiredRecords(log.current, offset, [await readAll(log, offset)])) offset++;
  return offset;
}

async function withDeletedKey(): Promise<TestLog> {
  const opened = await open();
  for (const text of ['ann=private', 'bob=1', 'ann', 'bob=2', 'bob=3']) write(opened.log, text);
  await compact(opened.log, startMs);
  return opened;
}

function beginCopy({ log, clock }: TestLog): void {
  log.current.segments.copies.begin(followerId, { offset: 0, isCaughtUp: false, nowMs: clock.monotonicMs() });
}

function report({ log, clock }: TestLog, offset: number, { isCaughtUp = false } = {}): void {
  log.current.segments.copies.onPosition(followerId, { offset, isCaughtUp, nowMs: clock.monotonicMs() });
}

test('B21: removing superseded records stops no follower', async () => {
  const { log } = await withDeletedKey();
  assert.equal(await firstSafeOffset(log), 0);
});

test('B21: an expired tombstone stops exactly the followers that have not reached it, also after more compactions', async () => {
  const { log } = await withDeletedKey();
  await compact(log, laterMs);
  assert.equal(await firstSafeOffset(log), 3);
  write(log, 'bob=4');
  await compact(log, laterMs);
  assert.equal(await firstSafeOffset(log), 3);
  log.updateConfig({ ...log.config, isCompact: false, isDelete: true });
  assert.equal(await firstSafeOffset(log), 3);
});

test('B21: a tombstone that expires from a batch with other records is noticed, and a superseded neighbor is not', async () => {
  const { log } = await open();
  for (const text of ['ann=private', 'ann bob=1 eve=1', 'bob=2']) write(log, text);
  await compact(log, startMs);
  assert.equal(await firstSafeOffset(log), 0);
  await compact(log, laterMs);
  assert.equal(await firstSafeOffset(log), 4);
  write(log, 'eve=2');
  // Even a broker whose clock is behind the delete horizon keeps the evidence when it drops the batch.
  await compact(log, startMs);
  assert.equal(await firstSafeOffset(log), 4);
});

test("B21: a batch header that is retained for a producer's retries shows that its tombstone has expired", async () => {
  const { log } = await open();
  write(log, 'ann=private', { producerId: 7, producerEpoch: 0, baseSequence: 0 });
  write(log, 'ann', { producerId: 7, producerEpoch: 0, baseSequence: 1 });
  await compact(log, startMs);
  assert.equal(await firstSafeOffset(log), 0);
  await compact(log, laterMs);
  await compact(log, laterMs);
  assert.equal(await firstSafeOffset(log), 2);
});

test('B21: an expired transaction marker stops the followers that have not reached it', async () => {
  const { log } = await open();
  begin(log, 0);
  end(log, 0, false);
  begin(log, 1);
  end(log, 1, true);
  await compact(log, startMs);
  assert.equal(await firstSafeOffset(log), 0);
  await compact(log, laterMs);
  assert.equal(await firstSafeOffset(log), 2);
});

test('B21: a replica that copies the batches has the evidence, even if it starts inside an empty batch', async () => {
  const { log } = await withDeletedKey();
  await compact(log, laterMs);
  const { log: copy } = await open({ isCompact: false });
  copy.truncateFullyAndStartAt(1);
  copy.appendAsFollower(await readAll(log, 1));
  assert.equal(await firstSafeOffset(copy), 3);
});

test('B21: whatever was compacted without marks counts as expired, unless the log was never compacted', async () => {
  const { log } = await open();
  for (const text of ['bob=1', 'bob=2', 'bob=3']) write(log, text);
  await compact(log, startMs, { hasRemovalMarks: false });
  assert.equal(await firstSafeOffset(log), 2);
  const { log: repaired } = await open({ isCompact: false });
  repaired.appendAsFollower(await readAll(log));
  assert.equal(await firstSafeOffset(repaired), 0);
  await compact(log, startMs);
  assert.equal(await firstSafeOffset(log), 2);
});

test("B21: the offset gaps of Kafka's compaction count as expired", async () => {
  const { log } = await open();
  const records = [{ key: Buffer.from('bob'), value: Buffer.from('1'), timestamp: startMs }];
  for (const baseOffset of [0, 5]) log.appendAsFollower(encodeBatch({ records, baseOffset, leaderEpoch: 0 }));
  assert.equal(await firstSafeOffset(log), 5);
  await compact(log, startMs);
  assert.equal(await firstSafeOffset(log), 5);
});

test('B21: a tombstone does not expire ahead of a follower that is copying, however long that takes', async () => {
  const opened = await withDeletedKey();
  const { log, clock } = opened;
  beginCopy(opened);
  for (const offset of [1, 2]) {
    clock.advance(maxCopyStallMs - 1);
    report(opened, offset);
    await compact(log, laterMs);
    assert.equal(await firstSafeOffset(log), 0);
  }
  report(opened, 3);
  await compact(log, laterMs);
  assert.equal(await firstSafeOffset(log), 3);
  assert.ok(log.current.segments.copies.isUnspoiled(followerId, 3));
});

test('B21: a copy that makes no progress does not keep a tombstone, and is spoiled when it expires', async () => {
  const opened = await withDeletedKey();
  const { log, clock } = opened;
  beginCopy(opened);
  clock.advance(maxCopyStallMs);
  beginCopy(opened);
  report(opened, 0);
  await compact(log, laterMs);
  assert.equal(await firstSafeOffset(log), 3);
  assert.equal(log.current.segments.copies.isUnspoiled(followerId, 1), false);
});

test('B21: a follower that has caught up holds nothing back', async () => {
  const opened = await withDeletedKey();
  beginCopy(opened);
  report(opened, 1, { isCaughtUp: true });
  await compact(opened.log, laterMs);
  assert.equal(await firstSafeOffset(opened.log), 3);
});

test('B21: a compaction gives way to a copy that begins after it has dropped a tombstone', async () => {
  const opened = await withDeletedKey();
  let slices = 0;
  // The first slice builds the offset map, and the second rewrites the first segment.
  const throttle = async (): Promise<void> => {
    if (++slices === 2) beginCopy(opened);
  };
  assert.equal(await compact(opened.log, laterMs, { throttle }), 'interrupted');
  assert.equal(await firstSafeOffset(opened.log), 0);
});

test('B21: a replica that starts at the log start receives the marker of every transaction that is open there', async () => {
  const { log } = await open({ isDelete: true });
  begin(log, 0);
  log.roll(startMs);
  end(log, 0, false);
  begin(log, 1);
  end(log, 1, true);
  await log.flush();
  log.advanceLogStartOffset(1, log.logEndOffset);
  assert.equal((await log.upkeep.retain(startMs, log.logEndOffset)).deletedSegments, 1);
  await compact(log, startMs);
  await compact(log, laterMs);
  const { offset, snapshot } = await log.producersAtStart();
  const { log: copy } = await open();
  copy.truncateFullyAndStartAt(offset, snapshot);
  assert.equal(copy.transactionalProducers().length, 1);
  copy.appendAsFollower(await readAll(log));
  assert.deepEqual(
    copy.abortedTransactions(0, copy.logEndOffset).map(({ lastOffset }) => lastOffset),
    [1],
  );
});
