/** Tests how a full disk frees the deleted or expired part of a segment (B10). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEndTxnMarker, type Codecs } from '@jackdaw/protocol';
import { trimFirstSegment, type TrimOptions } from '../../src/manager/segment-trim.ts';
import { StorageError, type Fs } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { abortedTransactions } from '../../src/reading/log-read.ts';
import { dying, keyOf, openSeveral } from '../directory-support.ts';
import { append, batchOfSize, logOf, readAll, startMs } from '../support.ts';

const codecs: Codecs = { compress: (_codec, bytes) => bytes, decompress: (_codec, bytes) => bytes };
const batchBytes = 100_000;
const idempotentBatch = (): Uint8Array => batchOfSize(batchBytes, { producerId: 1, producerEpoch: 0, baseSequence: 0 });

/**
 * Creates a log with 21 batches in one segment, one per second. Offset 0 is an idempotent producer's only batch. Offsets 1 and 17
 * are a transaction that offset 20 aborts.
 */
async function filledLog(fs: Fs, settings: Partial<LogConfig> = {}): Promise<{ manager: LogManager; log: PartitionLog }> {
  const config = { ...defaultLogConfig, ...settings };
  const manager = await openSeveral(fs, { directories: ['/one'] }, config);
  const log = await manager.getOrCreate(keyOf('bulk'), config);
  const transaction = { producerId: 2, producerEpoch: 0 };
  append(log, idempotentBatch());
  for (let offset = 1; offset < 20; offset++) {
    const producer =
      offset === 1 || offset === 17 ? { ...transaction, isTransactional: true, baseSequence: Number(offset > 1) } : {};
    append(log, batchOfSize(batchBytes, { ...producer, timestamp: startMs + 1_000 * offset }));
  }
  const marker = encodeEndTxnMarker({ ...transaction, isCommit: false, coordinatorEpoch: 0, timestamp: startMs + 20_000 });
  log.appendAsLeader(marker, { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' });
  await log.flush();
  fs.syncDirectoryNow('/');
  return { manager, log };
}

async function trim(manager: LogManager, options: Partial<TrimOptions> = {}): Promise<void> {
  const log = logOf(manager, 'bulk');
  await trimFirstSegment(log, {
    nowMs: startMs + 20_000,
    cleanupLimit: log.logEndOffset,
    expiryLimit: Infinity,
    codecs,
    shouldContinue: () => true,
    checkpointStart: () => manager.checkpointLogStartOffsets(),
    ...options,
  });
  await manager.removeDueFiles(Infinity);
}

async function expectIntact(log: PartitionLog, keptBytes: Buffer): Promise<void> {
  assert.deepEqual(await readAll(log, 15), keptBytes);
  const aborted = abortedTransactions(log.current, { fetchOffset: 15, upperBoundOffset: 21 });
  assert.deepEqual(
    aborted.map(({ producerId, lastOffset }) => [producerId, lastOffset]),
    [[2, 20]],
  );
  assert.equal(log.lastStableOffset(21), 21);
  assert.equal(log.appendAsLeader(idempotentBatch(), { leaderEpoch: 0, nowMs: startMs }).kind, 'duplicate');
}

test('B24: a trim keeps the records that arrived within retention.ms, however old their timestamps are', async () => {
  const { manager, log } = await filledLog(new MemoryFs(), { retentionMs: 5_000 });
  log.adoptArrivalMarks([{ offset: 13, timeMs: startMs + 19_000 }]);
  await trim(manager);
  assert.equal(log.logStartOffset, 13);
});

const causes: Record<string, Partial<LogConfig>> = {
  DeleteRecords: {},
  'retention.ms': { retentionMs: 5_000 },
  'retention.bytes': { retentionBytes: 4.5 * batchBytes },
};

for (const [cause, settings] of Object.entries(causes)) {
  test(`B10: a trim frees what ${cause} no longer keeps in the active segment, and nothing else`, async () => {
    const fs = new MemoryFs();
    const { manager, log } = await filledLog(fs, settings);
    const keptBytes = await readAll(log, 15);
    if (cause === 'DeleteRecords') log.advanceLogStartOffset(15, 21);
    const usedBefore = fs.usedBytes;
    await trim(manager);
    assert.equal(log.logStartOffset, 15);
    assert.ok(usedBefore - fs.usedBytes > 14 * batchBytes, `${usedBefore - fs.usedBytes} bytes were freed`);
    await expectIntact(log, keptBytes);
  });
}

const obstacles: Record<string, readonly [Partial<LogConfig>, Partial<TrimOptions>]> = {
  'most of the segment is retained': [{ retentionMs: 15_000 }, {}],
  'the segment has uncommitted records': [{ retentionMs: 5_000 }, { cleanupLimit: 20 }],
  'a queue still needs the expired records': [{ retentionMs: 5_000 }, { expiryLimit: 0 }],
  'the topic is only compacted': [{ retentionMs: 5_000, retentionBytes: 1, isDelete: false, isCompact: true }, {}],
};

for (const [obstacle, [settings, options]] of Object.entries(obstacles)) {
  test(`a trim changes nothing if ${obstacle}`, async () => {
    const { manager, log } = await filledLog(new MemoryFs(), settings);
    await trim(manager, options);
    assert.deepEqual([log.logStartOffset, log.segmentCount], [0, 1]);
  });
}

test('a trim deletes no record if the disk has no room for the remaining ones', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await filledLog(fs, { retentionMs: 5_000 });
  await manager.shutdown({ brokerEpoch: 1 });
  const reopened = await openSeveral(fs, { directories: ['/one'], minFreeBytes: () => batchBytes }, log.config);
  fs.capacityBytes = fs.usedBytes + 2 * batchBytes;
  await assert.rejects(trim(reopened), (error) => error instanceof StorageError && error.kind === 'noSpace');
  assert.equal(logOf(reopened, 'bulk').logStartOffset, 0);
});

test('a power cut at any step of a trim keeps the remaining records, the producers and the aborted transactions', async () => {
  for (let step = 0, isDone = false; !isDone; step++) {
    const fs = new MemoryFs();
    let stepsLeft = Infinity;
    let crashed: MemoryFs | undefined;
    const watched = dying(
      fs,
      () => stepsLeft-- === 0,
      () => (crashed = fs.cloneDurable()),
    );
    const { manager, log } = await filledLog(watched, { retentionMs: 5_000 });
    const keptBytes = await readAll(log, 15);
    stepsLeft = step;
    await trim(manager);
    isDone = crashed === undefined;
    const reopened = await openSeveral(crashed ?? fs.cloneDurable(), { directories: ['/one'] }, log.config);
    assert.equal(reopened.damagedLogs, 0, `step ${step}`);
    await expectIntact(logOf(reopened, 'bulk'), keptBytes);
  }
});

test('B10: retention deletes the closed segments first if the disk has no room to roll the active one', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await filledLog(fs, { retentionBytes: 0 });
  log.roll(startMs);
  append(log, batchOfSize(batchBytes));
  await log.flush();
  await manager.checkpointRecoveryPoints();
  fs.capacityBytes = fs.usedBytes;
  const startOffsets = [];
  for (let round = 0; round < 2; round++) {
    await manager.runRetention(startMs, () => log.logEndOffset);
    await manager.removeDueFiles(Infinity);
    startOffsets.push(log.logStartOffset);
  }
  assert.deepEqual(startOffsets, [21, 22]);
});
