/** Tests multiple log directories on separate disks that fail, before or after startup, and return. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, Prng } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { StorageError, type Fs } from '../../src/disk/fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogDirectory } from '../../src/directories/log-directory.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { PartitionKey } from '../../src/manager/log-manager-options.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { chooseDirectory } from '../../src/manager/placement.ts';
import { directories, keyOf, nextTurn, openSeveral } from '../directory-support.ts';
import { append, batchOf, logOf, readAll, startMs } from '../support.ts';

async function written(manager: LogManager, key: PartitionKey, value: string): Promise<PartitionLog> {
  const log = await manager.getOrCreate(key, defaultLogConfig);
  append(log, batchOf([value]));
  await log.flush();
  return log;
}

/** Asserts that an append fails because the log's disk is dead. */
function assertAppendFails(log: PartitionLog): void {
  const outcome = log.appendAsLeader(batchOf(['lost']), { leaderEpoch: 0, nowMs: startMs });
  assert.equal(outcome.kind === 'error' && outcome.error, ErrorCode.KAFKA_STORAGE_ERROR);
}

const isDead = (error: unknown): boolean => error instanceof StorageError && /dead disk/.test(error.message);

test('KIP-112: a disk that is dead at startup is skipped, and the logs on other disks are available', async () => {
  const fs = new MemoryFs();
  const first = await openSeveral(fs);
  const [a, b] = [keyOf('a'), keyOf('b')];
  const lost = await written(first, a, 'on one');
  const kept = await written(first, b, 'on two');
  assert.deepEqual(
    [lost, kept].map(({ directory }) => directory.slice(0, 4)),
    directories,
  );
  await first.shutdown({ brokerEpoch: 1 });
  fs.deadPaths.add('/one');
  const again = await openSeveral(fs, { indispensable: '/two' });
  assert.deepEqual(
    again.failed.map(({ path }) => path),
    ['/one'],
  );
  assert.equal(again.get('a', 0), undefined);
  assert.match((await readAll(logOf(again, 'b'))).toString(), /on two/);
  assert.match((await again.getOrCreate(keyOf('c'), defaultLogConfig)).directory, /^\/two/);
  await again.shutdown({ brokerEpoch: 2 });
  fs.deadPaths.clear();
  assert.match((await readAll(logOf(await openSeveral(fs), 'a'))).toString(), /on one/);
});

test('a disk without room for its lock is skipped like a dead one, unless it is indispensable', async () => {
  const disk = new MemoryFs();
  await (await openSeveral(disk)).shutdown({ brokerEpoch: 1 });
  const open: MemoryFs['open'] = (path, mode) => {
    if (path === '/two/.lock') throw new StorageError('noSpace', path, 'ENOSPC: no space left on device');
    return disk.open(path, mode);
  };
  const fs = Object.assign(disk.mount(), { open });
  await assert.rejects(openSeveral(fs, { indispensable: '/two' }), /ENOSPC/);
  const { failed, directories: opened } = await openSeveral(fs, { indispensable: '/one' });
  assert.deepEqual([failed[0]?.path, opened[0]?.path], ['/two', '/one']);
});

test('KIP-112: startup fails if the indispensable disk is dead, or if all disks are', async () => {
  const fs = new MemoryFs();
  await (await openSeveral(fs)).shutdown({ brokerEpoch: 1 });
  fs.deadPaths.add('/one');
  await assert.rejects(openSeveral(fs, { indispensable: '/one' }), isDead);
  fs.deadPaths.add('/two');
  await assert.rejects(openSeveral(fs), isDead);
  fs.deadPaths.clear();
  assert.deepEqual((await openSeveral(fs, { indispensable: '/one' })).failed, []);
});

test('B9: a dead disk takes its logs offline and closes their files, and new logs go to other disks', async () => {
  const fs = new MemoryFs();
  const failed: LogDirectory[] = [];
  const manager = await openSeveral(fs, { onDirectoryOffline: (directory) => failed.push(directory) });
  const lost = await written(manager, keyOf('a'), 'on one');
  const kept = await written(manager, keyOf('b'), 'on two');
  fs.deadPaths.add('/one');
  assertAppendFails(lost);
  await assert.rejects(lost.flush(), StorageError);
  assert.deepEqual([lost.isOffline, kept.isOffline, failed.length], [true, false, 1]);
  assert.deepEqual([...manager.logs()], [kept]);
  await assert.rejects(async () => lost.read({ fetchOffset: 0, maxOffset: 1, maxBytes: 1, minOneBatch: true }), StorageError);
  await nextTurn();
  // Check that no file is still open, as an operator would before removing the disk.
  fs.deadPaths.clear();
  fs.holdsDirectories = true;
  await fs.moveDirectory('/one/a-0', '/one/b-0', () => assert.fail('a file in it is still open'));
  assert.match((await manager.getOrCreate(keyOf('c'), defaultLogConfig)).directory, /^\/two/);
  append(kept, batchOf(['still']));
  await manager.runRetention(startMs, () => 0);
  await manager.shutdown({ brokerEpoch: 1 });
});

test('a log whose creation fails on a dead disk is created on the next disk', async () => {
  const fs = new MemoryFs();
  const manager = await openSeveral(fs);
  fs.deadPaths.add('/one');
  assert.match((await manager.getOrCreate(keyOf('a'), defaultLogConfig)).directory, /^\/two/);
  assert.equal(manager.failed.length, 1);
});

test('A25: the log of a deleted topic on a returning disk is not used for a new topic with the same name', async () => {
  const fs = new MemoryFs();
  const first = await openSeveral(fs);
  const [former, next] = [keyOf('a'), keyOf('a')];
  const old = await written(first, former, 'old');
  fs.deadPaths.add('/one');
  assertAppendFails(old);
  await assert.rejects(old.flush(), StorageError);
  await first.remove(old);
  assert.match((await written(first, next, 'new')).directory, /^\/two/);
  await first.shutdown({ brokerEpoch: 1 });
  fs.deadPaths.clear();
  const again = await openSeveral(fs);
  const log = await again.getOrCreate(next, defaultLogConfig);
  assert.match((await readAll(log)).toString(), /new/);
  const strays = [...again.logs()].filter((one) => one !== log);
  assert.deepEqual(
    strays.map(({ topicId }) => topicId),
    [former.topicId],
  );
  for (const stray of strays) assert.match((await again.quarantine(stray)) ?? '', /^\/one\/a-0\..*-stray$/);
});

test('concurrently created logs are spread over the disks', async () => {
  const manager = await openSeveral(new MemoryFs());
  await Promise.all([0, 1, 2, 3, 4, 5].map((partition) => manager.getOrCreate({ ...keyOf('a'), partition }, defaultLogConfig)));
  assert.deepEqual(
    manager.directories.map(({ logs }) => logs.size),
    [3, 3],
  );
});

test('new logs go to the directory with the fewest logs, weighted by disk size', () => {
  const fake = (path: string, count: number): LogDirectory =>
    ({
      path,
      logs: new Map(Array.from({ length: count }, (_, i) => [String(i), null])),
      copies: new Map(),
      pendingCreations: 0,
    }) as never;
  const chosen = (disks: readonly (readonly [path: string, count: number, totalBytes: number])[]): string | undefined => {
    const sizes = new Map(disks.map(([path, , totalBytes]) => [path, totalBytes]));
    const fs = { space: (path: string) => ({ freeBytes: 0, totalBytes: sizes.get(path) ?? 0 }) } as Fs;
    return chooseDirectory(
      disks.map(([path, count]) => fake(path, count)),
      fs,
    )?.path;
  };
  const [gb, tb] = [1e9, 1e12];
  assert.equal(chosen([]), undefined);
  assert.equal(
    chosen([
      ['a', 3, tb],
      ['b', 2, tb],
      ['c', 2, tb],
    ]),
    'b',
  );
  assert.equal(
    chosen([
      ['a', 3, 931 * gb],
      ['b', 2, tb],
    ]),
    'b',
    'nearly equal is equal',
  );
  assert.equal(
    chosen([
      ['small', 10, tb],
      ['large', 39, 4 * tb],
    ]),
    'large',
  );
  assert.equal(
    chosen([
      ['small', 9, tb],
      ['large', 39, 4 * tb],
    ]),
    'small',
  );
});

test('B9: a disk that fails during retention goes offline, and retention continues on the other disk', async () => {
  const fs = new MemoryFs();
  const clock = new ManualClock(0, startMs);
  const manager = await openSeveral(fs, { clock });
  const logs = [await written(manager, keyOf('a'), 'on one'), await written(manager, keyOf('b'), 'on two')];
  clock.advance(2 * defaultLogConfig.retentionMs);
  fs.deadPaths.add('/one');
  await manager.runRetention(clock.wallMs(), (log) => log.logEndOffset);
  assert.deepEqual(
    logs.map(({ isOffline }) => isOffline),
    [true, false],
  );
  assert.equal(logs[1]?.logStartOffset, 1);
});

test('in page-cache mode, a record survives a power loss once flush.ms has elapsed', async () => {
  const config = { ...defaultLogConfig, flushMode: 'pageCache', flushMs: 1_000 } as const;
  for (const [elapsedMs, survivors] of [
    [999, 0],
    [1_000, 1],
  ] as const) {
    const fs = new MemoryFs();
    const manager = await openSeveral(fs.mount(), {}, config);
    fs.syncDirectoryNow('/');
    append(await manager.getOrCreate(keyOf('a'), config), batchOf(['one']));
    await manager.runFlush(elapsedMs);
    // An in-memory sync takes only a few turns of the event loop.
    for (let turn = 0; turn < 50; turn++) await nextTurn();
    fs.crash('loseUnsynced', new Prng(1));
    assert.equal((await openSeveral(fs, {}, config)).get('a', 0)?.logEndOffset ?? 0, survivors, `after ${elapsedMs} ms`);
  }
});
