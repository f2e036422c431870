/**
 * Tests that one journal sync makes many logs durable, and that durable records survive a crash at any point.
 */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { journalFiles } from '../../src/files/file-names.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { LogManagerOptions, PartitionKey } from '../../src/manager/log-manager-options.ts';
import { MemoryFs, type CrashMode } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { keyOf, nextTurn, openSeveral } from '../directory-support.ts';
import { append, batchOf, batchOfSize, flipByte, readAll } from '../support.ts';

const config = { ...defaultLogConfig, segmentBytes: 3_000, fileDeleteDelayMs: 0 };
const count = 12;

async function open(disk: MemoryFs, options: Partial<LogManagerOptions> = {}): Promise<LogManager> {
  const manager = await openSeveral(disk.mount(), { directories: ['/data'], ...options }, config);
  disk.syncDirectoryNow('/');
  return manager;
}

/** A log, with its partition key and the batches that it should contain. */
interface TrackedLog {
  key: PartitionKey;
  log: PartitionLog;
  batches: { baseOffset: number; bytes: Uint8Array }[];
  epoch: number;
}

async function keep(manager: LogManager, topicName: string): Promise<TrackedLog> {
  const key = keyOf(topicName);
  return { key, log: await manager.getOrCreate(key, config), batches: [], epoch: 0 };
}

function add(tracked: TrackedLog, bytes: Uint8Array): void {
  tracked.batches.push({ baseOffset: append(tracked.log, bytes, tracked.epoch), bytes });
}

/** Truncates the log like a diverged follower. Later appends use a higher epoch. */
function cut(tracked: TrackedLog, offset: number): void {
  tracked.log.truncateTo(offset);
  tracked.batches = tracked.batches.filter(({ baseOffset }) => baseOffset < tracked.log.logEndOffset);
  tracked.epoch++;
}

async function change(manager: LogManager, logs: TrackedLog[], prng: Prng): Promise<void> {
  for (const [i, tracked] of logs.entries()) {
    const { log } = tracked;
    for (let n = prng.below(3); n > 0; n--) add(tracked, batchOfSize(prng.chance(0.1) ? 1_500 : prng.between(80, 200)));
    if (prng.chance(0.04)) cut(tracked, prng.between(log.logStartOffset, log.logEndOffset));
    if (prng.chance(0.03)) log.advanceLogStartOffset(prng.between(log.logStartOffset, log.durableOffset), log.durableOffset);
    if (!prng.chance(0.01)) continue;
    await manager.remove(log);
    logs[i] = await keep(manager, tracked.key.topicName);
  }
  if (prng.chance(0.05)) await manager.checkpointRecoveryPoints();
  if (prng.chance(0.05)) await manager.runRetention(0, (log) => log.durableOffset);
  for (let n = prng.below(4); n > 0; n--) await nextTurn();
}

interface Claim {
  readonly kept: TrackedLog;
  readonly durable: number;
  readonly start: number;
}

/** Asserts that each log still has every record that it had reported as durable. */
async function check(manager: LogManager, claims: readonly Claim[], seed: number): Promise<void> {
  for (const { kept: tracked, durable, start } of claims) {
    const { topicName } = tracked.key;
    const log = manager.get(topicName, 0);
    if (log === undefined) assert.equal(durable, 0, `seed ${seed}: ${topicName} is gone`);
    if (log === undefined) continue;
    const bounds = `${log.logStartOffset} to ${log.logEndOffset}`;
    const what = `seed ${seed}, ${topicName}: ${bounds}, was durable from ${start} to ${durable}`;
    assert.ok(log.logEndOffset >= durable && log.logStartOffset <= Math.max(start, tracked.log.logStartOffset), what);
    const expected = tracked.batches.filter(({ baseOffset }) => baseOffset >= log.logStartOffset && baseOffset < durable);
    const found = log.logStartOffset < log.logEndOffset ? await readAll(log) : Buffer.alloc(0);
    const from = expected[0] === undefined ? -1 : found.indexOf(expected[0].bytes);
    const bytes = Buffer.concat(expected.map((batch) => batch.bytes));
    assert.ok(bytes.length === 0 || found.subarray(from, from + bytes.length).equals(bytes), `${what}: other records`);
  }
}

async function crashAndCheck(seed: number, mode: CrashMode): Promise<{ damaged: number; hadJournal: boolean }> {
  const prng = new Prng(seed);
  const fs = new MemoryFs();
  let manager = await open(fs, { maxJournalBytes: prng.chance(0.5) ? 20_000 : 1 << 20 });
  const logs: TrackedLog[] = [];
  for (let i = 0; i < count; i++) logs.push(await keep(manager, `t${i}`));
  for (let n = prng.between(5, 60); n > 0; n--) await change(manager, logs, prng);
  const claims = logs.map((tracked) => ({
    kept: tracked,
    durable: tracked.log.durableOffset,
    start: tracked.log.durableStartOffset,
  }));
  const hadJournal = (fs.stat(`/data/${journalFiles[0]}`)?.sizeBytes ?? 0) > 4_096;
  fs.crash(mode, prng);
  manager = await open(fs, { onDamagedFile: ({ problem }) => assert.doesNotMatch(problem, /when it was closed/) });
  await check(manager, claims, seed);
  const damaged = manager.damagedLogs;
  await manager.shutdown({ brokerEpoch: 1 });
  assert.ok(
    journalFiles.every((name) => fs.stat(`/data/${name}`) === null),
    'a clean stop leaves no journal',
  );
  const again = await open(fs);
  await check(again, claims, seed);
  again.abandon();
  return { damaged, hadJournal };
}

test('B1, B2: every log keeps its durable records after a power loss or a kill at any point', async () => {
  const runs = [];
  for (let seed = 0; seed < 120; seed++) runs.push(await crashAndCheck(seed, seed % 3 === 0 ? 'processOnly' : 'random'));
  assert.ok(runs.filter(({ hadJournal }) => hadJournal).length > 80);
  assert.ok(
    runs.every(({ damaged }, seed) => seed % 3 !== 0 || damaged === 0),
    'a kill is never taken for damage',
  );
  // A few false reports are expected after a power loss, because the bytes after a torn write can look like lost data.
  const damaged = runs.reduce((sum, run) => sum + run.damaged, 0);
  assert.ok(damaged < (runs.length * count) / 30, `${damaged} logs are called damaged`);
});

test('many logs share one sync, and their records are durable', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  const logs = await Promise.all(Array.from({ length: 100 }, (_, i) => keep(manager, `t${i}`)));
  const untilDurable = async () => {
    while (logs.some(({ log }) => log.durableOffset < log.logEndOffset)) await nextTurn();
  };
  // The first rounds sync the logs individually and create the journal.
  for (let round = 0; round < 4; round++) {
    for (const tracked of logs) add(tracked, batchOf(['a']));
    await untilDurable();
  }
  const before = fs.syncCount;
  for (const tracked of logs) add(tracked, batchOf(['b']));
  await untilDurable();
  assert.ok(fs.syncCount - before < 5, `${fs.syncCount - before} syncs`);
  manager.abandon();
});

test('B3: corruption is detected in a non-final journal frame and in the records before the journaled ones', async () => {
  for (const target of ['journal', 'log'] as const) {
    const fs = new MemoryFs();
    let manager = await open(fs);
    const logs: TrackedLog[] = [];
    for (let i = 0; i < count; i++) logs.push(await keep(manager, `t${i}`));
    for (let round = 0; round < 8; round++) {
      for (const tracked of logs) add(tracked, batchOf([`${round}`]));
      for (let n = 0; n < 5; n++) await nextTurn();
    }
    fs.crash('loseUnsynced', new Prng(1));
    const path = target === 'journal' ? `/data/${journalFiles[0]}` : '/data/t0-0/00000000000000000000.log';
    flipByte(fs, path, target === 'journal' ? 4_300 : 65);
    manager = await open(fs);
    assert.ok(manager.damagedLogs > 0, target);
    manager.abandon();
  }
});

/** Sets up logs whose journal already exists, with at least one record synced in each log's segments. */
async function journaling(options: Partial<LogManagerOptions> = {}) {
  const fs = new MemoryFs();
  const manager = await open(fs, options);
  const logs = await Promise.all(Array.from({ length: count }, (_, i) => keep(manager, `t${i}`)));
  for (let round = 0; round < 3; round++) {
    for (const tracked of logs) add(tracked, batchOf(['a']));
    for (let n = 0; n < 8; n++) await nextTurn();
  }
  assert.ok((fs.stat(`/data/${journalFiles[0]}`)?.sizeBytes ?? 0) > 4_096);
  return { fs, manager, logs };
}

test('B10: logs are synced individually when the disk has no room for the journal', async () => {
  const { fs, manager, logs } = await journaling();
  fs.capacityBytes = fs.usedBytes + count * 100;
  for (const tracked of logs) add(tracked, batchOf(['b']));
  for (let n = 0; n < 20; n++) await nextTurn();
  assert.ok(logs.every(({ log }) => log.durableOffset === log.logEndOffset));
  assert.equal(manager.failed.length, 0);
  manager.abandon();
});

test('B9: a failed journal sync takes the directory offline and does not advance durable offsets', async () => {
  const offline: string[] = [];
  const { fs, logs } = await journaling({ onDirectoryOffline: (directory) => offline.push(directory.path) });
  const before = logs.map(({ log }) => log.durableOffset);
  fs.failSyncAfter = 0;
  for (const tracked of logs) add(tracked, batchOf(['b']));
  for (let n = 0; n < 20; n++) await nextTurn();
  assert.deepEqual(offline, ['/data']);
  assert.deepEqual(
    logs.map(({ log }) => log.durableOffset),
    before,
  );
});

test('A25: a recreated log does not replay the journal entries of its predecessor', async () => {
  const { fs, manager, logs } = await journaling();
  const [first] = logs as [TrackedLog];
  await manager.remove(first.log);
  // The topic id is the same: the replica is reassigned away from this broker and back.
  const log = await manager.getOrCreate(first.key, config);
  for (let n = 0; n < 8; n++) await nextTurn();
  append(log, batchOf(['new']), 5);
  await log.flush();
  fs.crash('loseUnsynced', new Prng(1));
  const again = await open(fs);
  assert.equal(again.get('t0', 0)?.logEndOffset, 1);
  assert.equal(again.damagedLogs, 0);
  again.abandon();
});
