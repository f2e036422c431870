/**
 * Tests what is recovered and reported when single files in a log directory are corrupt. The simulator's bit-flip sweep does
 * the same for whole clusters; these tests cover the cases that random flips rarely reach.
 */
import { ManualClock, Prng } from '@jackdaw/base';
import { batchBaseOffset, batchRecordsCount, eachBatch } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { test } from 'node:test';
import { StorageError } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { encodeCheckpoint, encodeOffsetCheckpoint, readOffsetCheckpoint } from '../../src/files/checkpoint-file.ts';
import { readJournal } from '../../src/journal/found-journal.ts';
import { encodeFrame, encodeHeader, everyLog, firstFramePosition, settledMark } from '../../src/journal/journal-frames.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { keyOf, newUuid, nextTurn, openSeveral } from '../directory-support.ts';
import { append, batchOf, batchOfSize, flipByte, logOf, putFile, readAll, startMs } from '../support.ts';

const firstSegment = '/data/t0-0/00000000000000000000.log';

async function open(disk: MemoryFs, settings: Partial<LogConfig> = {}) {
  const reported: string[] = [];
  const manager = await openSeveral(
    disk.mount(),
    {
      directories: ['/data'],
      clock: new ManualClock(0, startMs),
      onDamagedFile: ({ path }) => void reported.push(basename(path)),
    },
    { ...defaultLogConfig, ...settings },
  );
  disk.syncDirectoryNow('/');
  return { manager, reported };
}

/** The offsets of the batches that have records. */
async function offsetsOf(log: PartitionLog): Promise<number[]> {
  const bytes = await readAll(log);
  return [...eachBatch(bytes)].filter((at) => batchRecordsCount(bytes, at) > 0).map((at) => batchBaseOffset(bytes, at));
}

function upTo(end: number, ...except: number[]): number[] {
  return Array.from({ length: end }, (_, offset) => offset).filter((offset) => !except.includes(offset));
}

function positionsIn(disk: MemoryFs, path: string): number[] {
  return [...eachBatch(disk.contentOf(path) ?? assert.fail(path))];
}

/** Builds twelve logs with eight durable records each, most of which exist only in the journal after a power loss. */
async function afterPowerCut(): Promise<MemoryFs> {
  const disk = new MemoryFs();
  const { manager } = await open(disk);
  const logs = await Promise.all(upTo(12).map((i) => manager.getOrCreate(keyOf(`t${i}`), defaultLogConfig)));
  for (let round = 0; round < 8; round++) {
    for (const log of logs) append(log, batchOf([`${round}`]));
    while (logs.some((log) => log.durableOffset <= round)) await nextTurn();
    if (round === 1) await manager.checkpointRecoveryPoints();
  }
  disk.crash('loseUnsynced', new Prng(1));
  assert.ok(positionsIn(disk, firstSegment).length < 7);
  return disk;
}

/** One log with twelve batches in three segments, synced. */
async function withSegments(settings: Partial<LogConfig> = {}) {
  const disk = new MemoryFs({ nowMs: () => startMs });
  const config = { ...defaultLogConfig, segmentBytes: 1_700, ...settings };
  const { manager } = await open(disk, config);
  const log = await manager.getOrCreate(keyOf('t0'), config);
  for (let i = 0; i < 12; i++) append(log, batchOfSize(400));
  await log.flush();
  return { disk, manager, config };
}

test('no flipped bit changes an offset in a checkpoint', () => {
  const disk = new MemoryFs();
  const offsets = new Map(Object.entries({ 'orders-0': 100, 'orders-11': 7 }));
  const bytes = encodeOffsetCheckpoint(offsets);
  putFile(disk, '/points', bytes);
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    disk.flipBit('/points', bit);
    let isReported = false;
    const read = readOffsetCheckpoint(disk, '/points', () => (isReported = true)).offsets;
    assert.deepEqual(read, isReported ? new Map() : offsets, `bit ${bit}`);
    disk.flipBit('/points', bit);
  }
});

test('a checkpoint without a checksum, from Kafka or an older release, is accepted', () => {
  const disk = new MemoryFs();
  putFile(disk, '/points', encodeCheckpoint(['orders 0 900']));
  assert.deepEqual([...readOffsetCheckpoint(disk, '/points', assert.fail).offsets], [['orders-0', 900]]);
});

test('an unreadable partition keeps its records from the journal until an operator has repaired it', async () => {
  const disk = await afterPowerCut();
  for (const name of disk.list('/data/t0-0')) if (name.startsWith('.jackdaw-topic-id')) disk.unlink(`/data/t0-0/${name}`);
  disk.flipBit('/data/t0-0/partition.metadata', 0);
  const damaged = await open(disk);
  assert.deepEqual(damaged.reported, ['partition.metadata', 't0-0']);
  await damaged.manager.shutdown({ brokerEpoch: 1 });
  disk.flipBit('/data/t0-0/partition.metadata', 0);
  const log = logOf((await open(disk)).manager, 't0');
  assert.deepEqual(await log.upkeep.salvage(1), { lost: [] });
  assert.deepEqual(await offsetsOf(log), upTo(8));
});

test('a corrupt higher epoch in the last batch of a segment does not lose later journaled batches', async () => {
  const disk = await afterPowerCut();
  disk.flipBit(firstSegment, ((positionsIn(disk, firstSegment).at(-1) ?? 0) + 15) * 8);
  const { manager } = await open(disk);
  assert.equal(manager.damagedLogs, 1);
  await logOf(manager, 't0').upkeep.salvage(2);
  assert.deepEqual(await offsetsOf(logOf(manager, 't0')), upTo(8));
});

test('salvage merges the batches after a corrupt one with those that only the journal has', async () => {
  const disk = await afterPowerCut();
  flipByte(disk, firstSegment, 65);
  const log = logOf((await open(disk)).manager, 't0');
  assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: 0, lastOffset: 0 }] });
  assert.deepEqual(await offsetsOf(log), upTo(8, 0));
});

test('salvage recovers the later segments, even if the broker crashes before it', async () => {
  const { disk, config } = await withSegments();
  disk.crash('loseUnsynced', new Prng(1));
  disk.flipBit(firstSegment, ((positionsIn(disk, firstSegment)[2] ?? 0) + 90) * 8);
  assert.equal(logOf((await open(disk, config)).manager, 't0').logEndOffset, 2);
  disk.crash('loseUnsynced', new Prng(1));
  const log = logOf((await open(disk, config)).manager, 't0');
  assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: 2, lastOffset: 2 }] });
  assert.deepEqual(await offsetsOf(log), upTo(12, 2));
  assert.ok(!log.upkeep.hasSalvage && !disk.list('/data/t0-0').some((name) => name.endsWith('.salvage')));
});

/** Opens a log of twelve batches after a crash. Recovery has truncated it at the third, which is corrupt. */
async function withSalvage() {
  const { disk, config } = await withSegments();
  disk.crash('loseUnsynced', new Prng(1));
  disk.flipBit(firstSegment, ((positionsIn(disk, firstSegment)[2] ?? 0) + 90) * 8);
  const restart = async (): Promise<PartitionLog> => {
    disk.crash('loseUnsynced', new Prng(1));
    return logOf((await open(disk, config)).manager, 't0');
  };
  return { disk, log: await restart(), restart };
}

test('B9: a disk error during salvage takes the log offline, and the next startup still recovers the batches', async () => {
  for (const operation of ['read', 'write', 'sync'] as const) {
    const { disk, log, restart } = await withSalvage();
    disk.failing.add(operation);
    await assert.rejects(log.upkeep.salvage(1), StorageError, operation);
    assert.ok(log.isOffline, operation);
    disk.failing.clear();
    const reopened = await restart();
    await reopened.upkeep.salvage(1);
    assert.deepEqual(await offsetsOf(reopened), upTo(12, 2), operation);
  }
});

test('a salvage that fills the disk leaves the log online, and can be retried', async () => {
  const { disk, log } = await withSalvage();
  disk.capacityBytes = disk.usedBytes + 1_000;
  await assert.rejects(log.upkeep.salvage(1), { kind: 'noSpace' });
  assert.deepEqual([log.isOffline, log.upkeep.hasSalvage], [false, true]);
  disk.capacityBytes = Infinity;
  await log.upkeep.salvage(1);
  assert.deepEqual(await offsetsOf(log), upTo(12, 2));
});

test('a repair names the lost offsets before it replaces the segment', async () => {
  const { disk, manager } = await withSegments();
  disk.flipBit(firstSegment, ((positionsIn(disk, firstSegment)[2] ?? 0) + 90) * 8);
  const damaged = disk.contentOf(firstSegment);
  const announced: unknown[] = [];
  await logOf(manager, 't0').upkeep.repair(2, ({ lost }) => void announced.push(lost, disk.contentOf(firstSegment)));
  assert.deepEqual(announced, [[{ firstOffset: 2, lastOffset: 2 }], damaged]);
});

test('discarded salvage does not come back after a crash', async () => {
  const { log, restart } = await withSalvage();
  assert.equal(await log.upkeep.salvageableEndOffset(), 12);
  await log.upkeep.discardSalvage();
  append(log, batchOf(['from the new leader']), 1);
  await log.flush();
  const reopened = await restart();
  assert.deepEqual([await reopened.upkeep.salvageableEndOffset(), await offsetsOf(reopened)], [3, upTo(3)]);
});

test('B9: a disk error during a repair takes the log offline, and loses no intact batch', async () => {
  const { disk, manager, config } = await withSegments();
  const log = logOf(manager, 't0');
  disk.flipBit(firstSegment, ((positionsIn(disk, firstSegment)[2] ?? 0) + 90) * 8);
  disk.failing.add('write');
  await assert.rejects(log.upkeep.repair(2), StorageError);
  assert.ok(log.isOffline);
  disk.failing.clear();
  disk.crash('loseUnsynced', new Prng(1));
  const reopened = logOf((await open(disk, config)).manager, 't0');
  await reopened.upkeep.salvage(1);
  assert.deepEqual(await offsetsOf(reopened), upTo(12, 2));
});

/** Crashes with three durable batches of three records each. Returns the position of the last batch. */
async function crashWithThreeBatches(disk: MemoryFs, savedHighWatermark: number): Promise<number> {
  const { manager } = await open(disk);
  const log = await manager.getOrCreate(keyOf('t0'), defaultLogConfig);
  for (let i = 0; i < 3; i++) append(log, batchOf(['a', 'b', 'c'].map((text) => text.repeat(100))));
  await log.flush();
  await manager.checkpointHighWatermarks(() => savedHighWatermark);
  manager.abandon();
  for (const name of disk.list('/data')) if (name.startsWith('.jackdaw-journal')) disk.unlink(`/data/${name}`);
  return positionsIn(disk, firstSegment)[2] ?? assert.fail();
}

test('B3: after a crash, the offsets of a damaged last batch are reported as lost and not reused', async () => {
  const positions = { 'last offset delta': 24, 'record count': 58, records: 100 };
  for (const savedHighWatermark of [0, 9]) {
    for (const [field, position] of Object.entries(positions)) {
      const disk = new MemoryFs();
      disk.flipBit(firstSegment, ((await crashWithThreeBatches(disk, savedHighWatermark)) + position) * 8);
      const log = logOf((await open(disk)).manager, 't0');
      assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: 6, lastOffset: 8 }] }, field);
      assert.equal(log.logEndOffset, 9);
    }
  }
});

test('B3: a log that was cut below its saved high watermark skips the lost offsets, even after another restart', async () => {
  const disk = new MemoryFs();
  const position = await crashWithThreeBatches(disk, 9);
  const file = disk.open(firstSegment, 'write');
  disk.truncate(file, position);
  disk.close(file);
  const { manager } = await open(disk);
  await manager.checkpointHighWatermarks((log) => log.logEndOffset);
  await manager.shutdown({ brokerEpoch: 1 });
  const log = logOf((await open(disk)).manager, 't0');
  assert.ok(log.upkeep.hasSalvage);
  assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: 6, lastOffset: 8 }] });
});

test('a damaged leader epoch checkpoint is reported once, even if the broker crashes again', async () => {
  const { disk, manager, config } = await withSegments();
  await manager.shutdown({ brokerEpoch: 1 });
  flipByte(disk, '/data/t0-0/leader-epoch-checkpoint', 0);
  const first = await open(disk, config);
  first.manager.abandon();
  const second = await open(disk, config);
  assert.deepEqual([first.reported, second.reported], [['leader-epoch-checkpoint'], []]);
  assert.equal(logOf(second.manager, 't0').latestEpoch(), 0);
});

test('B2: salvage stops at a torn write', async () => {
  const { disk, config } = await withSegments({ segmentBytes: 10_000 });
  disk.crash('loseUnsynced', new Prng(1));
  putFile(disk, firstSegment, (disk.contentOf(firstSegment) ?? assert.fail()).slice().fill(0, 2_048, 2_560));
  flipByte(disk, firstSegment, 90);
  const log = logOf((await open(disk, config)).manager, 't0');
  await log.upkeep.salvage(1);
  assert.deepEqual(await offsetsOf(log), upTo(5, 0));
});

test('retention does not delete a segment because its time index is damaged', async () => {
  const { disk, manager, config } = await withSegments({ retentionMs: 60_000 });
  await manager.shutdown({ brokerEpoch: 1 });
  // The highest set bit of the timestamp: 35 years earlier.
  disk.flipBit('/data/t0-0/00000000000000000004.timeindex', 2 * 8);
  const again = await open(disk, config);
  const log = logOf(again.manager, 't0');
  log.advanceLogStartOffset(4, 12);
  for (let run = 0; run < 2; run++) await again.manager.runRetention(startMs, () => 12);
  assert.deepEqual(await offsetsOf(log), upTo(12).slice(4));
  assert.deepEqual(again.reported, ['00000000000000000004.timeindex']);
});

test('a damaged base offset in a swap file does not delete the later segments', async () => {
  const { disk, config } = await withSegments();
  disk.crash('loseUnsynced', new Prng(1));
  putFile(disk, `${firstSegment}.swap`, (disk.contentOf(firstSegment) ?? assert.fail()).slice());
  disk.flipBit(`${firstSegment}.swap`, ((positionsIn(disk, firstSegment).at(-1) ?? 0) + 6) * 8);
  const log = logOf((await open(disk, config)).manager, 't0');
  await log.upkeep.salvage(1);
  assert.deepEqual(await offsetsOf(log), upTo(12));
});

test('a stale transaction index checksum from an older release is replaced and not reported', async () => {
  const { disk, manager, config } = await withSegments();
  await manager.shutdown({ brokerEpoch: 1 });
  for (const base of ['00000000000000000000', '00000000000000000777'])
    putFile(disk, `/data/t0-0/${base}.txnindex.crc`, Buffer.from('12345678\n'));
  const again = await open(disk, config);
  assert.deepEqual([again.reported, again.manager.damagedLogs], [[], 0]);
  await again.manager.shutdown({ brokerEpoch: 2 });
  assert.ok(!disk.list('/data/t0-0').some((name) => name.endsWith('.crc')));
});

/** A journal whose two files have three frames each. Frame n holds offset n of `a-0` and of `b-0`. */
function twoGenerations({ isOlderReleased = false } = {}) {
  const [disk, secret, topicId] = [new MemoryFs(), newUuid(), newUuid()];
  const entryOf = (name: string, from: number, bytes: Uint8Array) => {
    return { name, topicId, from, to: from + 1, sizeBytes: bytes.length, copyTo: (target: Uint8Array) => target.set(bytes) };
  };
  for (const generation of [0, 1]) {
    const frames = upTo(3).map((i) => {
      const number = 3 * generation + i + 1;
      const entries = ['a-0', 'b-0'].map((name) => entryOf(name, number, batchOf(['v'], { baseOffset: number })));
      if (isOlderReleased && number === 6) entries.push(entryOf(everyLog, settledMark, new Uint8Array(0)));
      return encodeFrame(secret, { generation, number, entries });
    });
    putFile(disk, `/.jackdaw-journal-${generation}`, Buffer.concat([encodeHeader(secret), ...frames]));
  }
  const read = () => {
    const reported = new Set<string>();
    const { entries, isDamaged } = readJournal(disk, '/', ({ path }) => reported.add(path));
    const [a, b] = ['a-0', 'b-0'].map((name) => [...entries()].filter((entry) => entry.name === name).map(({ from }) => from));
    return { a, b, isDamaged, reported: [...reported] };
  };
  return { disk, read };
}

test('no single flipped bit in the journal loses a record', () => {
  const { disk, read } = twoGenerations();
  for (const { path, sizeBytes } of disk.files()) {
    for (let byte = 0; byte < sizeBytes; byte = byte === 39 ? firstFramePosition : byte + 1) {
      disk.flipBit(path, byte * 8 + (byte % 8));
      assert.deepEqual(read(), { a: upTo(7, 0), b: upTo(7, 0), isDamaged: false, reported: [path] }, `${path} at ${byte}`);
      disk.flipBit(path, byte * 8 + (byte % 8));
    }
  }
});

test('multi-bit corruption in the first journal frame loses only the affected batch, and is reported', () => {
  for (const generation of [0, 1]) {
    const { disk, read } = twoGenerations();
    const path = `/.jackdaw-journal-${generation}`;
    flipByte(disk, path, firstFramePosition + 150);
    assert.deepEqual(read(), { a: upTo(7, 0, 3 * generation + 1), b: upTo(7, 0), isDamaged: true, reported: [path] });
  }
});

test('a missing first frame is reported, unless the file was released to be overwritten', () => {
  for (const isOlderReleased of [false, true]) {
    const { disk, read } = twoGenerations({ isOlderReleased });
    const bytes = (disk.contentOf('/.jackdaw-journal-0') ?? assert.fail()).slice();
    putFile(
      disk,
      '/.jackdaw-journal-0',
      bytes.fill(0, firstFramePosition, firstFramePosition + (bytes.length - firstFramePosition) / 3),
    );
    const { a, isDamaged } = read();
    assert.deepEqual(
      { a, isDamaged },
      isOlderReleased ? { a: [4, 5, 6], isDamaged: false } : { a: [2, 3, 4, 5, 6], isDamaged: true },
    );
  }
});
