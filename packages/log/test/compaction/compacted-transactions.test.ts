/** Tests the compaction of transactional data: aborted records, committed records and marker expiry. */
import { Prng } from '@jackdaw/base';
import { batchBaseOffset, eachBatch, encodeBatch, encodeEndTxnMarker, isControlBatch, RecordCursor } from '@jackdaw/protocol';
import { batchRecordsCount, encodeMirrorEnd, uncompressedRecords, type Codecs } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { everyProducerId } from '../../src/producers/producer-entry.ts';
import { append, openTestLog, readAll, startMs, type TestLog, type TestLogOptions } from '../support.ts';

const dayMs = 86_400_000;
const options: TestLogOptions = { settings: { isCompact: true, isDelete: false }, tailBytes: 0 };
const codecs: Codecs = {
  compress: (_codec, bytes) => bytes,
  decompress: (_codec, bytes) => bytes,
};

const sequences = new WeakMap<PartitionLog, Map<number, number>>();

interface Written {
  readonly producerId: number;
  readonly isTransactional?: boolean;
}

function write(
  log: PartitionLog,
  [key, value]: readonly [string, string],
  { producerId, isTransactional = true }: Written,
): void {
  const ofLog = sequences.get(log) ?? new Map<number, number>();
  sequences.set(log, ofLog);
  const baseSequence = ofLog.get(producerId) ?? 0;
  ofLog.set(producerId, baseSequence + 1);
  const records = [{ key: Buffer.from(key), value: Buffer.from(value), timestamp: startMs }];
  append(log, encodeBatch({ records, producerId, producerEpoch: 0, baseSequence, isTransactional }));
}

function end(log: PartitionLog, producerId: number, isCommit: boolean): void {
  const marker = encodeEndTxnMarker({ producerId, producerEpoch: 0, isCommit, coordinatorEpoch: 0, timestamp: startMs });
  assert.equal(log.appendAsLeader(marker, { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' }).kind, 'appended');
}

/** Rolls the active segment and compacts the log. */
async function compact({ log }: TestLog, nowMs = startMs): Promise<void> {
  log.roll(nowMs);
  await log.flush();
  const range = log.upkeep.compactionRange(nowMs, log.logEndOffset);
  assert.ok(range);
  const throttle = (): Promise<void> => Promise.resolve();
  const result = await log.upkeep.compact(range, {
    codecs,
    nowMs,
    maxKeys: 1_000,
    random: new Prng(1),
    throttle,
    shouldContinue: () => true,
  });
  assert.equal(result.kind, 'compacted');
  await log.flush();
}

/** Lists the log's content as `offset key=value` for records and `offset marker` for markers. */
async function contents(log: PartitionLog): Promise<string[]> {
  const bytes = await readAll(log, log.current.segments.first.baseOffset);
  return [...eachBatch(bytes)].flatMap((position) => {
    const batch = bytes.subarray(position);
    if (isControlBatch(batch, 0)) return [`${batchBaseOffset(batch, 0)} marker`];
    const cursor = new RecordCursor(uncompressedRecords(batch, codecs, { maxDecompressedBytes: 1_000 }));
    return Array.from({ length: batchRecordsCount(batch, 0) }, () => {
      cursor.advance();
      const text = (part: Uint8Array | null): string => Buffer.from(part ?? []).toString();
      return `${batchBaseOffset(batch, 0) + cursor.offsetDelta} ${text(cursor.key())}=${text(cursor.value())}`;
    });
  });
}

test('B15, C9: compaction removes aborted records, which never supersede committed ones', async () => {
  const opened = await openTestLog(new MemoryFs(), options);
  const { log } = opened;
  write(log, ['a', 'old'], { producerId: 1 });
  write(log, ['b', 'aborted'], { producerId: 2 });
  end(log, 1, true);
  write(log, ['a', 'new'], { producerId: 1 });
  end(log, 2, false);
  end(log, 1, true);
  write(log, ['a', 'aborted too'], { producerId: 2 });
  end(log, 2, false);
  await compact(opened);
  assert.deepEqual(
    (await contents(log)).filter((text) => !text.endsWith('marker')),
    ['3 a=new'],
  );
});

test('C9: the aborted list keeps only transactions that still have a batch, also after a restart', async () => {
  const fs = new MemoryFs();
  const opened = await openTestLog(fs, options);
  const { log } = opened;
  // Write more than five batches, so that none of the first transaction's is retained for duplicate detection.
  for (let i = 0; i < 2; i++) write(log, [`k${i}`, 'first'], { producerId: 1 });
  end(log, 1, false);
  for (let i = 0; i < 6; i++) write(log, [`k${i}`, 'second'], { producerId: 1 });
  end(log, 1, false);
  assert.equal(log.abortedTransactions(0, log.logEndOffset).length, 2);
  await compact(opened);
  const left = log.abortedTransactions(0, log.logEndOffset);
  assert.deepEqual(
    left.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
    [[3, 9]],
  );
  await log.close();
  for (const hadCleanShutdown of [true, false]) {
    const again = await openTestLog(fs, { ...options, hadCleanShutdown });
    assert.equal(again.log.abortedTransactions(0, again.log.logEndOffset).length, 1);
    assert.equal(again.log.lastStableOffset(again.log.logEndOffset), again.log.logEndOffset, 'nothing is open');
    await again.log.close();
  }
});

test('B15: a marker without records is kept for delete.retention.ms, so that no follower misses it', async () => {
  const opened = await openTestLog(new MemoryFs(), options);
  const { log } = opened;
  write(log, ['a', 'aborted'], { producerId: 1 });
  end(log, 1, false);
  for (let i = 0; i < 6; i++) write(log, ['a', `v${i}`], { producerId: 1, isTransactional: false });
  const markers = async (): Promise<string[]> => (await contents(log)).filter((text) => text.endsWith('marker'));
  await compact(opened);
  assert.deepEqual(await markers(), ['1 marker']);
  write(log, ['a', 'a'], { producerId: 1, isTransactional: false });
  await compact(opened, startMs + dayMs - 1);
  assert.deepEqual(await markers(), ['1 marker']);
  write(log, ['a', 'b'], { producerId: 1, isTransactional: false });
  await compact(opened, startMs + dayMs);
  assert.deepEqual(await markers(), []);
});

test("compaction keeps the end of a mirror's records, so that a new replica forgets the source's producers", async () => {
  const tested = await openTestLog(new MemoryFs(), options);
  const { log } = tested;
  write(log, ['copied', '1'], { producerId: 7, isTransactional: false });
  const mirrorEnd = { producerId: everyProducerId, tag: 1, timestamp: startMs, leaderEpoch: 0, baseOffset: log.logEndOffset };
  log.appendAsFollower(encodeMirrorEnd(mirrorEnd));
  assert.deepEqual(log.activeProducers(), []);
  for (const days of [0, 2, 4]) {
    write(log, ['local', String(days)], { producerId: 8, isTransactional: false });
    await compact(tested, startMs + days * dayMs);
  }
  const { log: replica } = await openTestLog(new MemoryFs(), options);
  replica.appendAsFollower(await readAll(log));
  assert.deepEqual(
    replica.activeProducers().map(({ producerId }) => producerId),
    [8],
  );
});
