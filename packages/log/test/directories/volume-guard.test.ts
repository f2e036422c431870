/** A symbolic link that is pointed elsewhere stands in for a mount, which would need root. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { VolumeGuard } from '../../src/directories/volume-guard.ts';
import type { FileStat, Fs } from '../../src/disk/fs.ts';
import { NodeFs } from '../../src/disk/node-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { append, batchOf, startMs, temporaryDirectory } from '../support.ts';

function pointAt(link: string, target: string): void {
  rmSync(link, { force: true });
  symlinkSync(target, link, 'junction');
}

async function start(fs: Fs = new NodeFs()) {
  const root = temporaryDirectory();
  const [path, locked, other] = ['data', 'locked', 'other'].map((name) => join(root, name)) as [string, string, string];
  mkdirSync(locked);
  pointAt(path, locked);
  const volumes = new VolumeGuard(fs);
  const manager = await openSeveral(volumes.fs, { volumes, directories: [path] });
  const log = await manager.getOrCreate(keyOf('t'), { ...defaultLogConfig, retentionMs: 1 });
  append(log, batchOf(['first']));
  log.roll(startMs);
  append(log, batchOf(['second']));
  await manager.directories[0]?.flusher.whenIdle();
  return { manager, log, path, locked, other };
}

function contentOf(directory: string): Record<string, string> {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const read = (path: string) => (statSync(path).isDirectory() ? '' : readFileSync(path, 'hex'));
  return Object.fromEntries(names.map((name) => [name, read(join(directory, name))]));
}

const operations: Record<string, (manager: LogManager, log: PartitionLog) => unknown> = {
  'a roll': (_manager, log) => log.roll(startMs),
  'a checkpoint': (manager) => manager.checkpointRecoveryPoints(),
  'a truncation': (_manager, log) => log.truncateTo(0),
  retention: (manager) => manager.runRetention(startMs + 1_000, () => 2),
  'the creation of a log': (manager) => manager.getOrCreate(keyOf('u'), defaultLogConfig),
  'the deletion of a log': (manager, log) => manager.remove(log),
  'a clean shutdown': (manager) => manager.shutdown({ brokerEpoch: 1 }),
  'an append that must reopen its segment': (_manager, log) => {
    log.current.segments.active.closeIfUnpinned();
    return append(log, batchOf(['third']));
  },
};

for (const [name, operation] of Object.entries(operations)) {
  test(`${name} takes a replaced directory offline, and leaves the other one untouched`, async () => {
    const { manager, log, path, locked, other } = await start();
    // The hardest case is a copy, which has the same lock and the same ids.
    cpSync(locked, other, { recursive: true });
    const before = contentOf(other);
    pointAt(path, other);
    await Promise.allSettled([(async () => operation(manager, log))()]);
    assert.match(manager.failed[0]?.error.message ?? '', /data is no longer the directory that this broker locked/);
    manager.abandon();
    assert.deepEqual(contentOf(other), before);
  });
}

test('an idle broker notices an empty volume at its next checkpoint, although nothing has changed', async () => {
  const { manager, path, other } = await start();
  await manager.checkpointHighWatermarks(() => 2);
  mkdirSync(other);
  pointAt(path, other);
  await manager.checkpointHighWatermarks(() => 2);
  assert.equal(manager.failed.length, 1);
  manager.abandon();
  assert.deepEqual(readdirSync(other), []);
});

async function expectToWork(manager: LogManager, log: PartitionLog): Promise<void> {
  log.roll(startMs);
  await manager.checkpointRecoveryPoints();
  await manager.shutdown({ brokerEpoch: 1 });
  assert.deepEqual(manager.failed, []);
}

test('another link to the locked directory is accepted', async () => {
  const { manager, log, path, locked, other } = await start();
  pointAt(other, locked);
  pointAt(path, other);
  await expectToWork(manager, log);
});

test('a deleted lock file is no reason to stop', async () => {
  const { manager, log, locked } = await start();
  unlinkSync(join(locked, '.lock'));
  await expectToWork(manager, log);
});

function withStat(change: (stat: FileStat | null) => FileStat | null): Fs {
  const disk = new NodeFs();
  return Object.assign(new NodeFs(), { stat: (path: string) => change(disk.stat(path)) });
}

test('a file system whose file ids are not stable is accepted, and the lock is still released', async () => {
  let nextId = 0;
  const fs = withStat((stat) => stat && { ...stat, fileId: `${nextId++}` });
  const { manager, log, locked } = await start(fs);
  await expectToWork(manager, log);
  assert.ok(!readdirSync(locked).includes('.lock'));
});

test('appends and their syncs make no check', async () => {
  let stats = 0;
  const fs = withStat((stat) => {
    stats++;
    return stat;
  });
  const { manager, log } = await start(fs);
  const before = stats;
  for (let i = 0; i < 5; i++) {
    append(log, batchOf(['more']));
    await manager.directories[0]?.flusher.whenIdle();
  }
  assert.equal(log.durableOffset, 7);
  assert.equal(stats, before);
  manager.abandon();
});
