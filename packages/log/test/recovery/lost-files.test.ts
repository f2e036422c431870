/**
 * Tests that missing or empty segments and transaction indexes, and corrupt transaction markers, are reported. The files that
 * retention, compaction or a crash leaves behind must not be.
 */
import { ManualClock, Prng } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchRecordsCount,
  eachBatch,
  encodeEndTxnMarker,
  isControlBatch,
  readEndTxnMarker,
} from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { DamagedFile } from '../../src/files/damaged-file.ts';
import { segmentFileName, segmentSuffixes } from '../../src/files/file-names.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import type { RepairResult } from '../../src/partition/segment-repair.ts';
import { abortedTransactions } from '../../src/reading/log-read.ts';
import { writeSizeFile } from '../../src/segment/size-file.ts';
import { keyOf, nextTurn, openSeveral } from '../directory-support.ts';
import { batchOf, flipByte, logOf, putFile, readAll, startMs } from '../support.ts';

const nothing = new Uint8Array(0);
const pathOf = (base: number, suffix = '.log'): string => `/data/t-0/${segmentFileName(base, suffix)}`;

async function open(disk: MemoryFs, { mayHaveGaps = false, ...settings }: Partial<LogConfig> & { mayHaveGaps?: boolean } = {}) {
  const reports: DamagedFile[] = [];
  const manager = await openSeveral(
    disk.mount(),
    {
      directories: ['/data'],
      mayHaveGaps: () => mayHaveGaps,
      clock: new ManualClock(0, startMs),
      onDamagedFile: (file) => void reports.push(file),
    },
    { ...defaultLogConfig, isCompact: mayHaveGaps, ...settings },
  );
  disk.syncDirectoryNow('/');
  return { manager, reports, reported: () => reports.map(({ path }) => basename(path)) };
}

/**
 * Segments at 0, 3, 6 and 9. One producer writes a record at each even offset and a marker after it: 0, 4 and 8 are aborted, and
 * 2, 6 and 10 committed.
 */
async function stoppedLog(stop: 'clean' | 'crash' = 'clean', rolls = [3, 6, 9]): Promise<MemoryFs> {
  const disk = new MemoryFs({ nowMs: () => startMs });
  const { manager } = await open(disk);
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  for (let baseOffset = 0; baseOffset < 12; baseOffset++) {
    if (rolls.includes(baseOffset)) log.roll(startMs);
    const common = { baseOffset, leaderEpoch: 0, producerId: 7, producerEpoch: 0, timestamp: startMs };
    log.appendAsFollower(
      baseOffset % 2 === 0
        ? batchOf(['value'], { ...common, baseSequence: baseOffset / 2, isTransactional: true })
        : encodeEndTxnMarker({ ...common, coordinatorEpoch: 3, isCommit: baseOffset % 4 === 3 }),
    );
  }
  await log.flush();
  if (stop === 'clean') await manager.shutdown({ brokerEpoch: 1 });
  else await manager.checkpointRecoveryPoints();
  disk.crash('loseUnsynced', new Prng(1));
  return disk;
}

/** The offsets that a `read_committed` consumer returns. It drops records from an abort's start to its marker. */
async function committedOffsets(log: PartitionLog): Promise<number[]> {
  const bytes = await readAll(log);
  const aborted = abortedTransactions(log.current, { fetchOffset: 0, upperBoundOffset: log.logEndOffset });
  const offsets: number[] = [];
  let isAborted = false;
  for (const at of eachBatch(bytes)) {
    const offset = batchBaseOffset(bytes, at);
    isAborted ||= aborted.some(({ firstOffset }) => firstOffset === offset);
    if (isControlBatch(bytes, at)) isAborted &&= readEndTxnMarker(bytes, at)?.isCommit !== false;
    else if (!isAborted && batchRecordsCount(bytes, at) > 0) offsets.push(offset);
  }
  return offsets;
}

function overwrite(disk: MemoryFs, path: string, { batch, from }: { batch: number; from: number }): void {
  const position = [...eachBatch(disk.contentOf(path) ?? assert.fail(path))][batch] ?? assert.fail();
  for (let i = 0; i < 10; i++) flipByte(disk, path, position + from + i);
}

const losses = {
  missing: (disk: MemoryFs, path: string) => disk.unlink(path),
  emptied: (disk: MemoryFs, path: string) => putFile(disk, path, nothing),
};

for (const [how, lose] of Object.entries(losses)) {
  for (const stop of ['clean', 'crash'] as const) {
    for (const mayHaveGaps of [false, true]) {
      test(`a segment is ${how}: a sole replica keeps the others (${stop}, Kafka's: ${mayHaveGaps})`, async () => {
        for (const [base, committed] of [
          [0, [6, 10]],
          [6, [2, 10]],
        ] as const) {
          const disk = await stoppedLog(stop);
          lose(disk, pathOf(base));
          const { manager, reported } = await open(disk, { mayHaveGaps });
          const log = logOf(manager, 't');
          assert.deepEqual([log.logStartOffset, log.logEndOffset, manager.damagedLogs], [0, base, 1]);
          assert.deepEqual(reported(), [segmentFileName(base, '.log')]);
          assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: base, lastOffset: base + 2 }] });
          assert.deepEqual(await committedOffsets(log), committed);
        }
      });
    }
  }
}

test('a segment emptied with its indexes is reported, in a log from Kafka only if it had an abort marker', async () => {
  for (const [base, mayHaveGaps] of [
    [6, false],
    [3, true],
  ] as const) {
    const disk = await stoppedLog();
    for (const suffix of ['.log', '.index', '.timeindex', '.txnindex']) putFile(disk, pathOf(base, suffix), nothing);
    const { manager, reported } = await open(disk, { mayHaveGaps });
    assert.deepEqual([logOf(manager, 't').logEndOffset, manager.damagedLogs], [base, 1]);
    assert.ok(reported().includes(segmentFileName(base, '.log')));
  }
});

test('a sole replica keeps the segments after a missing one if the broker restarts before the salvage', async () => {
  const disk = await stoppedLog();
  disk.unlink(pathOf(0));
  await (await open(disk)).manager.shutdown({ brokerEpoch: 2 });
  const log = logOf((await open(disk)).manager, 't');
  await log.upkeep.salvage(1);
  assert.deepEqual(await committedOffsets(log), [6, 10]);
});

test('a salvage reports every loss and undecided transaction, wherever a crash interrupts it', async () => {
  const expected = [3, 10].map((offset) => ({ firstOffset: offset, lastOffset: offset }));
  for (const mode of ['processOnly', 'random'] as const) {
    for (const failAfter of ['failWriteAfter', 'failSyncAfter'] as const) {
      for (let count = 0, isDone = false; !isDone; count++) {
        const disk = await stoppedLog('crash');
        overwrite(disk, pathOf(3), { batch: 0, from: 17 });
        overwrite(disk, pathOf(3), { batch: 0, from: 61 });
        overwrite(disk, pathOf(9), { batch: 1, from: 61 });
        disk.unlink('/data/recovery-point-offset-checkpoint');
        const results: unknown[] = [];
        const options = { report: ({ lost }: RepairResult) => void results.push(lost) };
        const { upkeep } = logOf((await open(disk)).manager, 't');
        disk[failAfter] = count;
        isDone = await upkeep.salvage(1, options).then(
          () => true,
          () => false,
        );
        disk[failAfter] = null;
        disk.crash(mode, new Prng(count));
        const { manager, reports } = await open(disk);
        const resumed = logOf(manager, 't').upkeep;
        const where = `${mode}, ${failAfter} ${count}`;
        if (resumed.hasSalvage) {
          await resumed.salvage(1, options);
          assert.match(
            reports.map(({ problem }) => problem).join(),
            /3-3 may have ended a transaction \(producer 7 from offset 2\)/,
            where,
          );
        }
        assert.deepEqual(results, results.length === 2 ? [expected, expected] : [expected], where);
      }
    }
  }
});

for (const stop of ['clean', 'crash'] as const) {
  test(`a segment with a corrupt name is renamed, and loses nothing (${stop})`, async () => {
    for (const [base, name] of [
      [0, pathOf(1024)],
      [3, pathOf(1027)],
      [6, pathOf(2)],
      [6, pathOf(6, '.lOg')],
      [9, pathOf(1033)],
      [9, pathOf(8)],
    ] as const) {
      for (const mayHaveGaps of [false, true]) {
        const disk = await stoppedLog(stop);
        disk.rename(pathOf(base), name);
        const { manager, reported } = await open(disk, { mayHaveGaps });
        const log = logOf(manager, 't');
        assert.deepEqual([reported(), log.upkeep.hasSalvage, log.logEndOffset], [[basename(name)], false, 12], name);
        assert.deepEqual(await committedOffsets(log), [2, 6, 10]);
      }
    }
  });
}

test('a segment that Kafka compacted and that starts above its name keeps the name, and gets it back', async () => {
  for (const name of [pathOf(3), pathOf(1027), pathOf(1)]) {
    const disk = await stoppedLog();
    const whole = disk.contentOf(pathOf(3)) ?? assert.fail();
    const compacted = whole.slice([...eachBatch(whole)][1]);
    for (const suffix of ['.log', '.size', '.index', '.timeindex']) disk.unlink(pathOf(3, suffix));
    await writeSizeFile(disk, pathOf(3, '.size'), { sizeBytes: compacted.length, endOffset: 6 });
    putFile(disk, name, compacted);
    const log = logOf((await open(disk, { mayHaveGaps: true })).manager, 't');
    assert.deepEqual([log.logEndOffset, disk.contentOf(pathOf(3))], [12, compacted], name);
  }
});

test('an empty segment beyond the end of a cleanly closed log does not move the end', async () => {
  const disk = await stoppedLog();
  putFile(disk, pathOf(1000), nothing);
  const { manager, reported } = await open(disk);
  const log = logOf(manager, 't');
  assert.deepEqual([reported(), log.upkeep.hasSalvage, log.logEndOffset], [[basename(pathOf(1000))], false, 12]);
});

test('truncating a segment that ends inside a batch removes the partial batch', async () => {
  for (const mayHaveGaps of [false, true]) {
    for (const keptBytes of [1, 10, 30, 60, 61, 65]) {
      const disk = await stoppedLog();
      const whole = Buffer.from(disk.contentOf(pathOf(3)) ?? assert.fail());
      const position = [...eachBatch(whole)][2] ?? assert.fail();
      putFile(disk, pathOf(3), whole.subarray(0, position + keptBytes));
      const log = logOf((await open(disk, { mayHaveGaps })).manager, 't');
      log.truncateTo(5);
      log.appendAsFollower(whole.subarray(position));
      assert.deepEqual(Buffer.from(disk.contentOf(pathOf(3)) ?? assert.fail()), whole, `${keptBytes} bytes of the batch`);
    }
  }
});

/** Offsets 0-3, with a roll at 2, and a saved high watermark but no saved recovery point. */
async function committedLog({ isSynced }: { isSynced: boolean }) {
  const disk = new MemoryFs({ nowMs: () => startMs });
  const { manager } = await open(disk);
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  for (let baseOffset = 0; baseOffset < 4; baseOffset++) {
    if (baseOffset === 2) log.roll(startMs);
    if (baseOffset === 2) await log.flush();
    log.appendAsFollower(batchOf(['value'], { baseOffset, leaderEpoch: 0, timestamp: startMs }));
  }
  if (isSynced) await log.flush();
  await manager.checkpointHighWatermarks(() => 4);
  return { disk, log, running: manager };
}

test('the high watermark reveals an emptied active segment above the recovery point', async () => {
  const { disk } = await committedLog({ isSynced: true });
  disk.crash('loseUnsynced', new Prng(1));
  putFile(disk, pathOf(2), nothing);
  const { manager, reports } = await open(disk);
  assert.deepEqual([manager.damagedLogs, reports.map(({ path }) => path)], [1, [pathOf(2)]]);
  assert.match(reports[0]?.problem ?? '', /offsets 2-3 were committed/);
});

test('the high watermark reveals a missing active segment and a missing partition directory', async () => {
  for (const isWholeDirectory of [false, true]) {
    const { disk } = await committedLog({ isSynced: true });
    disk.crash('loseUnsynced', new Prng(1));
    for (const name of disk.list('/data/t-0'))
      if (isWholeDirectory || name === basename(pathOf(2))) disk.unlink(`/data/t-0/${name}`);
    if (isWholeDirectory) disk.removeDirectory('/data/t-0');
    assert.equal((await open(disk)).manager.damagedLogs, 1);
  }
});

test('a log that was deleted is not missing, although its high watermark had been saved', async () => {
  const { disk, log, running } = await committedLog({ isSynced: true });
  await running.remove(log);
  await running.removeDueFiles(startMs + 3_600_000);
  disk.crash('processOnly', new Prng(1));
  assert.deepEqual(
    disk.list('/data').filter((name) => name.startsWith('t-0')),
    [],
  );
  assert.equal((await open(disk)).manager.damagedLogs, 0);
});

test("an empty active segment is not damage if a follower had not synced the leader's committed records", async () => {
  const { disk } = await committedLog({ isSynced: false });
  disk.crash('loseUnsynced', new Prng(1));
  const { manager, reports } = await open(disk);
  assert.deepEqual([logOf(manager, 't').logEndOffset, manager.damagedLogs, reports], [2, 0, []]);
});

test('an empty active segment is not damage after a truncation below the high watermark', async () => {
  for (const endOffset of [2, 0]) {
    const { disk, log, running } = await committedLog({ isSynced: true });
    if (endOffset === 0) log.truncateFullyAndStartAt(0);
    else log.truncateTo(endOffset);
    running.abandon();
    const { manager, reports } = await open(disk);
    assert.deepEqual([logOf(manager, 't').logEndOffset, manager.damagedLogs, reports], [endOffset, 0, []]);
  }
});

test('a sole replica does not reuse the offsets that its active segment lost after a clean shutdown', async () => {
  for (const keptBatches of [0, 1]) {
    const disk = await stoppedLog('clean', [10]);
    const whole = disk.contentOf(pathOf(10)) ?? assert.fail();
    putFile(disk, pathOf(10), Buffer.from(whole.subarray(0, [...eachBatch(whole)][keptBatches])));
    const log = logOf((await open(disk)).manager, 't');
    assert.ok(log.current.hasSalvage);
    assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: 10 + keptBatches, lastOffset: 11 }] });
    assert.equal(log.logEndOffset, 12);
  }
});

test('a missing first segment is found before any recovery point has been saved', async () => {
  const disk = await stoppedLog('crash');
  disk.unlink('/data/recovery-point-offset-checkpoint');
  disk.unlink(pathOf(0));
  const { manager } = await open(disk);
  assert.deepEqual([logOf(manager, 't').logStartOffset, manager.damagedLogs], [0, 1]);
  await logOf(manager, 't').upkeep.salvage(1);
  assert.deepEqual(await committedOffsets(logOf(manager, 't')), [6, 10]);
});

test('leftover .deleted files from a compaction do not mask a missing segment', async () => {
  const disk = await stoppedLog('crash');
  for (const suffix of ['.log', '.index', '.timeindex']) putFile(disk, pathOf(0, `${suffix}.deleted`), nothing);
  disk.unlink(pathOf(0));
  assert.deepEqual((await open(disk)).reported(), [segmentFileName(0, '.log')]);
});

test('records stay aborted when the segment with their marker is missing', async () => {
  const disk = await stoppedLog('clean', [5, 6]);
  disk.unlink(pathOf(5));
  const { manager, reported } = await open(disk);
  await logOf(manager, 't').upkeep.salvage(1);
  assert.deepEqual(await committedOffsets(logOf(manager, 't')), [2, 6, 10]);
  assert.deepEqual(reported(), [segmentFileName(5, '.log')]);
});

for (const [how, lose] of Object.entries(losses)) {
  test(`records stay aborted when the active segment with their marker is ${how}`, async () => {
    const disk = await stoppedLog('clean', [9]);
    lose(disk, pathOf(9));
    const { manager, reports } = await open(disk);
    const log = logOf(manager, 't');
    await log.upkeep.salvage(1);
    // Without the abort marker at offset 9, this commit would include the record at offset 8.
    const producer = { producerId: 7, producerEpoch: 0, coordinatorEpoch: 3, timestamp: startMs };
    log.appendAsFollower(encodeEndTxnMarker({ ...producer, baseOffset: 12, leaderEpoch: 0, isCommit: true }));
    assert.deepEqual(await committedOffsets(log), [2, 6]);
    assert.ok(!reports.some(({ consequence }) => consequence.includes('outcome is unknown')));
  });
}

test('a repair reports a transaction whose commit marker is lost, but not one whose abort marker it replaces', async () => {
  for (const [base, offset, expected] of [
    [0, 3, ['the lost offsets 3-3 may have ended a transaction (producer 7 from offset 2)']],
    [3, 3, ['the lost offsets 3-3 may have ended a transaction (producer 7 from offset 2)']],
    [0, 5, []],
  ] as const) {
    const disk = await stoppedLog('clean', [base, 9]);
    overwrite(disk, pathOf(base), { batch: offset - base, from: 43 });
    const { manager, reports } = await open(disk);
    await logOf(manager, 't').upkeep.repair(offset);
    assert.deepEqual(
      reports.map(({ problem }) => problem),
      expected,
    );
  }
});

test('a repair keeps a transaction committed if its marker is lost together with a later abort', async () => {
  const disk = await stoppedLog('clean', [9]);
  for (const batch of [5, 4, 3]) overwrite(disk, pathOf(0), { batch, from: 43 });
  const { manager, reports } = await open(disk);
  await logOf(manager, 't').upkeep.repair(3);
  await manager.shutdown({ brokerEpoch: 1 });
  assert.deepEqual(reports, []);
  disk.unlink(pathOf(0, '.txnindex'));
  assert.deepEqual(await committedOffsets(logOf((await open(disk)).manager, 't')), [2, 6, 10]);
});

test('a corrupt length that ends at a later batch loses nothing', async () => {
  const disk = await stoppedLog('clean', [9]);
  const bytes = (await readAll(logOf((await open(await stoppedLog())).manager, 't'))).slice();
  const positions = [...eachBatch(bytes)];
  const segment = bytes.slice(0, positions[9]);
  new DataView(segment.buffer).setInt32((positions[2] ?? 0) + 8, (positions[7] ?? 0) - (positions[2] ?? 0) - 12);
  putFile(disk, pathOf(0), segment);
  const log = logOf((await open(disk)).manager, 't');
  assert.deepEqual(await log.upkeep.repair(2), { lost: [] });
  assert.deepEqual(await committedOffsets(log), [2, 6, 10]);
});

test('a transaction whose commit marker is lost is reported', async () => {
  const disk = await stoppedLog('clean', [3, 4]);
  disk.unlink(pathOf(3));
  const { manager, reports } = await open(disk);
  await logOf(manager, 't').upkeep.salvage(1);
  assert.match(reports.at(-1)?.problem ?? '', /offsets 3-3 .*producer 7 from offset 2/);
});

test('a crash during retention is not damage, whichever files were renamed', async () => {
  for (let renamed = 0; renamed < 2 ** segmentSuffixes.length; renamed++) {
    const disk = await stoppedLog('crash');
    for (const [bit, suffix] of segmentSuffixes.entries()) {
      const path = pathOf(0, suffix);
      if ((renamed >> bit) % 2 === 1 && disk.stat(path) !== null) disk.rename(path, `${path}.deleted`);
    }
    const { manager, reported } = await open(disk);
    assert.deepEqual([manager.damagedLogs, logOf(manager, 't').logEndOffset], [0, 12]);
    assert.ok(!reported().some((name) => name.endsWith('.log')));
  }
});

test("index files of a merged segment, and a segment that Kafka's cleaner emptied, are not damage", async () => {
  const disk = await stoppedLog();
  putFile(disk, pathOf(0), Buffer.concat([0, 3].map((base) => disk.contentOf(pathOf(base)) ?? assert.fail())));
  // A swap removes the transaction index and the size file that the first of the merged segments had.
  disk.unlink(pathOf(3));
  for (const suffix of ['.txnindex', '.txnindex.crc', '.hasaborts', '.size']) disk.unlink(pathOf(0, suffix));
  for (const suffix of ['.log', '.index', '.timeindex']) putFile(disk, pathOf(6, suffix), nothing);
  const { manager, reports } = await open(disk, { mayHaveGaps: true });
  assert.deepEqual([reports, manager.damagedLogs, logOf(manager, 't').logEndOffset], [[], 0, 12]);
});

test('a transaction index that is missing together with its checksum is rebuilt', async () => {
  const disk = await stoppedLog();
  for (const suffix of ['.txnindex', '.txnindex.crc']) disk.unlink(pathOf(3, suffix));
  const { manager, reported } = await open(disk);
  assert.deepEqual(await committedOffsets(logOf(manager, 't')), [2, 6, 10]);
  assert.deepEqual(reported(), [segmentFileName(3, '.txnindex')]);
});

test('a crash between saving the checksum and the transaction index of a compacted segment is not damage', async () => {
  for (const lose of Object.values(losses)) {
    const disk = await stoppedLog('crash');
    for (const suffix of ['.hasaborts', '.index', '.timeindex']) disk.unlink(pathOf(3, suffix));
    lose(disk, pathOf(3, '.txnindex'));
    const { manager, reported } = await open(disk);
    assert.deepEqual(await committedOffsets(logOf(manager, 't')), [2, 6, 10]);
    assert.deepEqual(reported(), []);
  }
});

test("a marker's damaged record is rebuilt from the batch's CRC", async () => {
  for (const batch of [3, 5, 11]) {
    const disk = await stoppedLog('crash', []);
    overwrite(disk, pathOf(0), { batch, from: 66 });
    const log = logOf((await open(disk)).manager, 't');
    assert.deepEqual(await log.upkeep.salvage(1), { lost: [] });
    assert.deepEqual(await committedOffsets(log), [2, 6, 10]);
  }
});

test('a repair replaces an abort marker whose header is damaged', async () => {
  const disk = await stoppedLog('clean', [9]);
  overwrite(disk, pathOf(0), { batch: 5, from: 43 });
  const log = logOf((await open(disk)).manager, 't');
  assert.deepEqual(await log.upkeep.repair(5), { lost: [{ firstOffset: 5, lastOffset: 5 }] });
  assert.deepEqual(await committedOffsets(log), [2, 6, 10]);
});

function zeroFirstBatch(disk: MemoryFs, base: number): void {
  const bytes = Buffer.from(disk.contentOf(pathOf(base)) ?? assert.fail());
  putFile(disk, pathOf(base), bytes.fill(0, 0, [...eachBatch(bytes)][1]));
}

function removeAll(disk: MemoryFs, suffix: string): void {
  for (const name of disk.list('/data/t-0')) if (name.endsWith(suffix)) disk.unlink(`/data/t-0/${name}`);
}

const rebuildCauses = {
  'a transaction index': (disk: MemoryFs) => flipByte(disk, pathOf(0, '.txnindex'), 9),
  'the producer state': (disk: MemoryFs) => removeAll(disk, '.snapshot'),
  'the leader epochs': (disk: MemoryFs) => removeAll(disk, 'leader-epoch-checkpoint'),
};

for (const [state, forceRebuild] of Object.entries(rebuildCauses)) {
  for (const stop of ['clean', 'crash'] as const) {
    test(`a rebuild of ${state} at startup cuts the log at an unreadable marker (${stop})`, async () => {
      for (const base of [3, 5]) {
        const disk = await stoppedLog(stop, [3, 5, 9]);
        zeroFirstBatch(disk, base);
        forceRebuild(disk);
        const { manager } = await open(disk);
        const log = logOf(manager, 't');
        assert.deepEqual([manager.damagedLogs, log.logEndOffset, log.upkeep.hasSalvage], [1, base, true]);
        assert.equal(log.abortedTransactions(0, base).length, 1);
        await log.upkeep.salvage(1);
        if (base === 5) assert.deepEqual(await committedOffsets(log), [2, 6, 10]);
      }
    });
  }
}

test('a rebuild does not skip a marker whose base offset is too low', async () => {
  const disk = await stoppedLog('clean', [3, 6]);
  disk.flipBit(pathOf(3), (([...eachBatch(disk.contentOf(pathOf(3)) ?? assert.fail())][2] ?? assert.fail()) + 7) * 8 + 2);
  disk.unlink(pathOf(3, '.txnindex'));
  const { manager } = await open(disk);
  assert.equal(manager.damagedLogs, 1);
  await logOf(manager, 't').upkeep.salvage(1);
  assert.deepEqual(await committedOffsets(logOf(manager, 't')), [2, 6, 10]);
});

test('indexes that are rebuilt from a damaged segment are reported, and neither saved nor trusted', async () => {
  const disk = await stoppedLog();
  const timeIndex = Buffer.from(disk.contentOf(pathOf(3, '.timeindex')) ?? assert.fail());
  zeroFirstBatch(disk, 3);
  const reported: (number | null)[] = [];
  const manager = await openSeveral(disk.mount(), {
    directories: ['/data'],
    onCorrupt: ({ damagedFrom }) => void reported.push(damagedFrom),
  });
  const log = logOf(manager, 't');
  const segment = log.current.segments.at(1) ?? assert.fail();
  await segment.acquire();
  segment.release();
  await assert.rejects(log.offsetForTimestamp(startMs + 1, 12), { offset: 3 });
  await assert.rejects(log.maxTimestampOffset(), { offset: 3 });
  await nextTurn();
  assert.deepEqual(reported, [3]);
  await manager.shutdown({ brokerEpoch: 2 });
  assert.deepEqual(Buffer.from(disk.contentOf(pathOf(3, '.timeindex')) ?? nothing), timeIndex);
});

test('a truncation that replays a damaged marker reports it, and takes no snapshot until it is gone', async () => {
  const disk = await stoppedLog('clean', []);
  const log = logOf((await open(disk)).manager, 't');
  overwrite(disk, pathOf(0), { batch: 5, from: 66 });
  log.truncateTo(10);
  log.roll(startMs);
  assert.deepEqual([log.damagedFrom, log.current.producers.snapshots.offsets], [5, []]);
  log.truncateTo(5);
  log.roll(startMs);
  assert.deepEqual([log.damagedFrom, log.current.producers.snapshots.offsets], [null, [5]]);
});

test('producer state that lacks a damaged marker is not handed to another replica', async () => {
  const disk = await stoppedLog('clean', []);
  const log = logOf((await open(disk)).manager, 't');
  log.advanceLogStartOffset(6, 12);
  assert.notEqual((await log.producersAtStart()).snapshot, null);
  overwrite(disk, pathOf(0), { batch: 5, from: 66 });
  assert.deepEqual([await log.producersAtStart(), log.damagedFrom], [{ offset: 6, snapshot: null }, 5]);
});

function removeSegment(disk: MemoryFs, base: number): void {
  for (const suffix of [...segmentSuffixes, '.snapshot']) disk.unlink(pathOf(base, suffix));
}

test('first segments that are missing together with their indexes are not mistaken for retention', async () => {
  for (const stop of ['clean', 'crash'] as const) {
    for (const mayHaveGaps of [false, true]) {
      const disk = await stoppedLog(stop);
      for (const base of [0, 3]) removeSegment(disk, base);
      const { manager, reported } = await open(disk, { mayHaveGaps });
      const log = logOf(manager, 't');
      assert.deepEqual([log.logStartOffset, log.logEndOffset, manager.damagedLogs], [0, 0, 1]);
      assert.deepEqual(reported(), [segmentFileName(0, '.log')]);
      assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: 0, lastOffset: 5 }] });
      assert.deepEqual(await committedOffsets(log), [6, 10]);
    }
  }
});

test('retention is not damage although the log start offset was never checkpointed, but a later loss is', async () => {
  for (const isLost of [false, true]) {
    const disk = await stoppedLog();
    const log = logOf((await open(disk, { retentionBytes: 0, fileDeleteDelayMs: 0 })).manager, 't');
    assert.deepEqual(await log.upkeep.retain(startMs, 3), { deletedSegments: 1 });
    await log.upkeep.removeDueFiles(startMs);
    disk.syncDirectoryNow('/data/t-0');
    disk.crash('loseUnsynced', new Prng(1));
    if (isLost) removeSegment(disk, 3);
    const { manager, reported } = await open(disk);
    assert.equal(logOf(manager, 't').logStartOffset, 3);
    assert.deepEqual(reported(), isLost ? [segmentFileName(3, '.log')] : []);
  }
});

test('a first segment that an older release deleted after a rollback is not damage', async () => {
  const disk = await stoppedLog();
  removeSegment(disk, 0);
  putFile(disk, '/data/recovery-point-offset-checkpoint', Buffer.from('0\n1\nt 0 12\n'));
  for (let start = 0; start < 2; start++) {
    const { manager, reported } = await open(disk);
    assert.deepEqual([logOf(manager, 't').logStartOffset, manager.damagedLogs, reported()], [3, 0, []]);
    await manager.shutdown({ brokerEpoch: 1 });
    disk.crash('loseUnsynced', new Prng(1));
  }
});

test('an old copy of a transaction index and its checksum is rebuilt', async () => {
  const [old, disk] = [await stoppedLog('clean', [3]), await stoppedLog('clean', [9])];
  for (const path of [pathOf(0, '.txnindex'), pathOf(0, '.txnindex.crc')])
    putFile(disk, path, old.contentOf(path) ?? assert.fail(path));
  const { manager, reported } = await open(disk);
  assert.deepEqual(reported(), [segmentFileName(0, '.txnindex')]);
  assert.deepEqual(await committedOffsets(logOf(manager, 't')), [2, 6, 10]);
});
