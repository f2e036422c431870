/** Tests that retention by time counts from the arrival of batches with old timestamps (B24). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { ArrivalTimes, maxArrivalMarks } from '../../src/arrivals/arrival-times.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { DamagedFile } from '../../src/files/damaged-file.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { keyOf, nextTurn, openSeveral, unthrottled } from '../directory-support.ts';
import { batchOf, flipByte, logOf, openTestLog, startMs } from '../support.ts';

const minuteMs = 60_000;
const hourMs = 3_600_000;
const settings = { retentionMs: hourMs, arrivalResolutionMs: minuteMs };
const config: LogConfig = { ...defaultLogConfig, ...settings };
const expiryMs = startMs + hourMs + minuteMs;
const oldMs = startMs - 100 * hourMs;

function appendAt(log: PartitionLog, nowMs: number, timestamp = oldMs): void {
  assert.equal(log.appendAsLeader(batchOf(['value'], { timestamp }), { leaderEpoch: 0, nowMs }).kind, 'appended');
}

async function recordsLeftAt(log: PartitionLog, nowMs: number): Promise<number> {
  await log.upkeep.retain(nowMs, log.logEndOffset);
  return log.logEndOffset - log.logStartOffset;
}

async function expectExpiry(log: PartitionLog): Promise<void> {
  assert.equal(await recordsLeftAt(log, expiryMs), log.logEndOffset);
  assert.equal(await recordsLeftAt(log, expiryMs + 1), 0);
}

async function openLog(fs: MemoryFs, options = {}): Promise<{ manager: LogManager; log: PartitionLog }> {
  const manager = await openSeveral(fs, options, config);
  const log = await manager.getOrCreate(keyOf('orders'), config);
  fs.syncDirectoryNow('/');
  return { manager, log };
}

test('B24: a batch with an old timestamp is kept for retention.ms from its arrival', async () => {
  const { log } = await openTestLog(new MemoryFs(), { settings });
  appendAt(log, startMs);
  assert.equal(log.retentionOutlook(0, { nowMs: startMs + minuteMs, cleanupLimit: 1 }).expiresInMs, hourMs);
  await expectExpiry(log);
});

test('a segment from before the arrival times were recorded ages by its timestamps', async () => {
  const { log } = await openTestLog(new MemoryFs(), { settings: { retentionMs: hourMs } });
  appendAt(log, startMs);
  log.roll(startMs);
  log.updateConfig(config);
  appendAt(log, startMs);
  assert.equal(await recordsLeftAt(log, startMs), 1);
});

test('recent timestamps add no mark, and old ones at most one per resolution', async () => {
  const { log } = await openTestLog(new MemoryFs(), { settings });
  appendAt(log, startMs, startMs - minuteMs);
  assert.deepEqual(log.arrivalMarks, []);
  for (const laterMs of [0, 1, minuteMs, minuteMs + 1]) appendAt(log, startMs + laterMs);
  assert.deepEqual(log.arrivalMarks, [
    { offset: 1, timeMs: startMs },
    { offset: 4, timeMs: startMs + minuteMs + 1 },
  ]);
});

test('B24: the arrival time is durable as soon as its batch is, although the log was using the journal', async () => {
  const fs = new MemoryFs();
  const oneDirectory = { directories: ['/one'] };
  const { manager, log } = await openLog(fs, oneDirectory);
  const other = await manager.getOrCreate(keyOf('other'), config);
  const appendToBoth = async (timestamp: number): Promise<void> => {
    for (const one of [log, other]) appendAt(one, startMs, timestamp);
    while (log.durableOffset < log.logEndOffset) await nextTurn();
  };
  for (let i = 0; i < 20 && log.journaledBytes === 0; i++) await appendToBoth(startMs);
  assert.ok(log.journaledBytes > 0);
  await appendToBoth(oldMs);
  const { arrivalMarks, logEndOffset } = log;
  fs.crash('loseUnsynced', new Prng(1));
  const recovered = logOf(await openSeveral(fs, oneDirectory, config), 'orders');
  assert.deepEqual([recovered.arrivalMarks, recovered.logEndOffset], [arrivalMarks, logEndOffset]);
  assert.equal(arrivalMarks.length, 1);
});

test('B24: a move to another directory and a restart keep the arrival time', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await openLog(fs);
  appendAt(log, startMs);
  await manager.moves.begin(log, manager.directories.find((one) => one !== manager.directoryOf(log)) ?? assert.fail());
  assert.equal((await manager.moves.run(log, unthrottled)).kind, 'moved');
  await manager.shutdown({ brokerEpoch: 1 });
  await expectExpiry(logOf(await openSeveral(fs, {}, config), 'orders'));
});

test('a corrupt file is reported, and its records are not deleted by their timestamps', async () => {
  const fs = new MemoryFs();
  const first = await openTestLog(fs, { settings });
  appendAt(first.log, startMs);
  await first.log.close();
  const path = '/data/topic-0/.jackdaw-arrival-times';
  flipByte(fs, path, 10);
  const damaged: DamagedFile[] = [];
  const { log } = await openTestLog(fs, { settings, recoveryPoint: 1, onDamagedFile: (damage) => damaged.push(damage) });
  assert.deepEqual(
    damaged.map((damage) => damage.path),
    [path],
  );
  assert.deepEqual(log.arrivalMarks, [{ offset: 0, timeMs: fs.stat(path)?.modifiedMs }]);
});

test('B19: a mark from a clock that was far ahead does not stop retention', async () => {
  const { log } = await openTestLog(new MemoryFs(), { settings });
  appendAt(log, startMs + 1_000 * hourMs, startMs);
  assert.equal(await recordsLeftAt(log, startMs + 2 * hourMs), 0);
});

test('segment.ms rolls a segment whose old timestamps do not advance', async () => {
  const { log } = await openTestLog(new MemoryFs(), { settings: { ...settings, segmentMs: hourMs } });
  for (const hours of [0, 0.5, 2]) appendAt(log, startMs + hours * hourMs);
  assert.deepEqual(log.segmentBaseOffsets, [0, 2]);
});

test('a new leader replaces the marks beyond its log end', () => {
  const arrivals = new ArrivalTimes([{ offset: 100, timeMs: startMs }]);
  arrivals.onLateBatch(90, startMs + 1, minuteMs, 0);
  assert.deepEqual(arrivals.marks, [{ offset: 90, timeMs: startMs + 1 }]);
});

test('the marks of deleted records are dropped', () => {
  const arrivals = new ArrivalTimes([0, 10, 20].map((offset) => ({ offset, timeMs: startMs + offset })));
  arrivals.onLateBatch(30, startMs + hourMs, minuteMs, 15);
  assert.deepEqual(
    arrivals.marks.map(({ offset }) => offset),
    [10, 20, 30],
  );
});

test('merged marks never make a batch older, and make it younger by only a small part of its age', () => {
  const arrivals = new ArrivalTimes();
  const prng = new Prng(3);
  const times: number[] = [];
  let nowMs = startMs;
  for (let offset = 0; offset < 3_000; offset++) {
    nowMs += prng.between(1, 10 * minuteMs);
    times.push(nowMs);
    arrivals.onLateBatch(offset, nowMs, minuteMs, 0);
  }
  assert.equal(arrivals.marks.length, maxArrivalMarks);
  for (const [offset, timeMs] of times.entries()) {
    const errorMs = arrivals.arrivalMsOf(offset, offset + 1, nowMs, minuteMs) - timeMs;
    assert.ok(errorMs >= 0 && errorMs <= minuteMs + (nowMs - timeMs) / 20, `offset ${offset} is off by ${errorMs} ms`);
  }
});
