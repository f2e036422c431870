/**
 * Tests which previous registrations a broker may claim after a startup that found corruption, and after later ones (A18, B3).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { defaultLogConfig, MemoryFs, type LogManager, type PartitionLog } from '@jackdaw/log';
import { encodeBatch, uuidOf } from '@jackdaw/protocol';
import { forgetLastRegistration, previousRun, saveLastRegistration } from '../../../src/core/quorum/last-registration.ts';
import { openTestLogs } from '../../test-logs.ts';

const directory = '/data';
const logFile = `${directory}/orders-0/00000000000000000000.log`;

/** Starts a broker's logs on this disk, ignoring the previous lock. `onDamage` is called before a corrupt log is truncated. */
async function start(fs: MemoryFs, onDamage = (): void => forgetLastRegistration(fs, [directory])): Promise<LogManager> {
  return openTestLogs({ fs, clock: new ManualClock(0, 1_700_000_000_000) }, { onDamage });
}

async function write(manager: LogManager, batches: number): Promise<PartitionLog> {
  const topicId = uuidOf(new Uint8Array(16).fill(7));
  const log = await manager.getOrCreate({ topicName: 'orders', topicId, partition: 0 }, defaultLogConfig);
  for (let i = 0; i < batches; i++) {
    const bytes = encodeBatch({ records: [{ key: null, value: Buffer.from(`record ${i}`) }], leaderEpoch: 0 });
    log.appendAsLeader(bytes, { leaderEpoch: 0, nowMs: 1_700_000_000_000 });
  }
  await log.flush();
  return log;
}

/** Flips a bit in the second of three records. */
function rot(fs: MemoryFs): void {
  const file = fs.open(logFile, 'write');
  const byte = new Uint8Array(1);
  const position = Math.floor(fs.size(file) / 2);
  fs.readSmall(file, byte, position);
  byte[0] = (byte[0] ?? 0) ^ 1;
  fs.write(file, [byte], position);
  fs.close(file);
}

/** Returns the previous incarnations that this startup may claim, and records the new incarnation. */
function named(fs: MemoryFs, manager: LogManager, incarnation: number): readonly string[] {
  const { incarnationIds } = previousRun(fs, manager);
  saveLastRegistration(fs, [directory], { incarnationIds: [...incarnationIds, id(incarnation)], durability: 'fsync' });
  return incarnationIds;
}

function id(incarnation: number): string {
  return uuidOf(new Uint8Array(16).fill(incarnation));
}

test('B3, A18: once corruption is truncated, later startups cannot claim an older registration (seed 32251)', async () => {
  const fs = new MemoryFs();
  const first = await start(fs);
  assert.deepEqual(named(fs, first, 1), []);
  await write(first, 3);
  assert.deepEqual(named(fs, await start(fs), 2), [id(1)], 'a crash in fsync mode loses nothing');
  rot(fs);
  const third = await start(fs);
  assert.equal(third.damagedLogs, 1);
  assert.deepEqual(named(fs, third, 3), []);
  // The third run is killed before it registers.
  const fourth = await start(fs);
  assert.equal(fourth.damagedLogs, 0, 'nothing is left of the damage');
  assert.deepEqual(named(fs, fourth, 4), [id(3)], 'the controller has not heard of that one');
});

test('B3, A18: a crash right after corruption is truncated does not hide the loss from the next startup', async () => {
  const fs = new MemoryFs();
  const first = await start(fs);
  named(fs, first, 1);
  await write(first, 3);
  rot(fs);
  assert.equal((await start(fs)).damagedLogs, 1);
  const next = await start(fs);
  assert.equal(next.damagedLogs, 0);
  assert.deepEqual(named(fs, next, 2), []);
});

test('A18: no registration is claimed after a page-cache crash, or from an invalid or old-format file', async () => {
  const fs = new MemoryFs();
  await write(await start(fs), 3);
  saveLastRegistration(fs, [directory], { incarnationIds: [id(1)], durability: 'page-cache' });
  assert.deepEqual(previousRun(fs, await start(fs)), { brokerEpoch: -1, incarnationIds: [] });
  for (const text of ['{"brokerEpoch":12,"durability":"fsync"}', '{"incarnationIds":["x"],"durability":"fsync"}', '[']) {
    const file = fs.open(`${directory}/last-registration.json`, 'write');
    fs.truncate(file, 0);
    fs.write(file, [Buffer.from(text)], 0);
    fs.close(file);
    assert.deepEqual(previousRun(fs, await start(fs)), { brokerEpoch: -1, incarnationIds: [] }, text);
  }
});

test('A18: only the latest 100 incarnations are claimed', async () => {
  const fs = new MemoryFs();
  await write(await start(fs), 1);
  for (let incarnation = 0; incarnation < 150; incarnation++) named(fs, await start(fs), incarnation);
  const { incarnationIds } = previousRun(fs, await start(fs));
  assert.deepEqual([incarnationIds.length, incarnationIds.at(-1)], [100, id(149)]);
});

test('B3: the corruption callback runs before the log is truncated', async () => {
  const fs = new MemoryFs();
  await write(await start(fs), 3);
  rot(fs);
  const before = fs.stat(logFile)?.sizeBytes;
  const sizes: (number | undefined)[] = [];
  await start(fs, () => void sizes.push(fs.stat(logFile)?.sizeBytes));
  assert.deepEqual(sizes, [before]);
  assert.ok((fs.stat(logFile)?.sizeBytes ?? 0) < (before ?? 0));
});

const two = ['/data', '/more'];

/** Restarts with these directories and records the incarnation in each. Returns the incarnations that it may claim. */
async function restart(fs: MemoryFs, incarnation: number, directories: readonly string[] = two): Promise<readonly string[]> {
  const manager = await openTestLogs({ fs, clock: new ManualClock(0, 1_700_000_000_000) }, { directories });
  const { incarnationIds } = previousRun(fs, manager);
  const directoryIds = manager.directories.map(({ directoryId }) => directoryId);
  const registration = { incarnationIds: [...incarnationIds, id(incarnation)], durability: 'fsync' as const, directoryIds };
  saveLastRegistration(fs, directories, registration);
  manager.abandon();
  return incarnationIds;
}

function emptied(fs: MemoryFs, path: string): void {
  for (const name of fs.list(path)) fs.unlink(`${path}/${name}`);
}

test('A18: a startup with a missing log directory claims no previous registration', async () => {
  const fs = new MemoryFs();
  await restart(fs, 1);
  assert.deepEqual(await restart(fs, 2), [id(1)]);
  fs.deadPaths.add('/more');
  assert.deepEqual(
    previousRun(fs, await openTestLogs({ fs, clock: new ManualClock() }, { directories: two })).incarnationIds,
    [],
  );
  fs.deadPaths.clear();
  assert.deepEqual(await restart(fs, 3, ['/data']), [], 'it is not configured any more');
  assert.deepEqual(await restart(fs, 4, ['/data']), [id(3)]);
  assert.deepEqual(await restart(fs, 5), [], 'it is back, and knows nothing of what was registered meanwhile');
  assert.deepEqual(await restart(fs, 6), [id(5)]);
  emptied(fs, '/more');
  assert.deepEqual(await restart(fs, 7), [], 'it was replaced');
  emptied(fs, '/data');
  assert.deepEqual(await restart(fs, 8), [], 'the first one was');
});

test('A18: adding a log directory keeps the claim, unless the old release recorded no directory ids', async () => {
  const fs = new MemoryFs();
  await restart(fs, 1, ['/data']);
  assert.deepEqual(await restart(fs, 2), [id(1)]);
  const old = { incarnationIds: [id(3)], durability: 'fsync' as const };
  const manager = await openTestLogs({ fs, clock: new ManualClock() }, { directories: two });
  manager.abandon();
  emptied(fs, '/more');
  saveLastRegistration(fs, ['/data'], old);
  assert.deepEqual(await restart(fs, 4), [], 'the second directory may have replaced another one');
});

test('a 0.1.0 data directory keeps its last registration, even with several log directories', async () => {
  const fs = new MemoryFs();
  (await openTestLogs({ fs, clock: new ManualClock() }, { directories: two })).abandon();
  saveLastRegistration(fs, ['/data'], { incarnationIds: [id(1)], durability: 'fsync' });
  assert.deepEqual(await restart(fs, 2), [id(1)]);
  assert.deepEqual(await restart(fs, 3), [id(1), id(2)]);
});
