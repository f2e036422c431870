/** Tests renames and deletions of open files under Windows rules, and case-insensitive file systems. */
import { Prng } from '@jackdaw/base';
import { encodeBatch, uuidOf } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StorageError, type Fs } from '../../src/disk/fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { LogManagerOptions } from '../../src/manager/log-manager-options.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { openSeveral } from '../directory-support.ts';
import { append, batchOf, batchOfSize, logOf, openTestLog, startMs, type TestLog } from '../support.ts';

const topicId = uuidOf(new Uint8Array(16).fill(7));
const config = { ...defaultLogConfig, segmentBytes: 2000, fileDeleteDelayMs: 1000 };
const key = { topicName: 'orders', topicId, partition: 0 };

function open(fs: Fs, options: Partial<LogManagerOptions> = {}): Promise<LogManager> {
  return openSeveral(fs, { directories: ['/data'], tailCache: { maxTotalBytes: 0, maxBytesPerLog: 0 }, ...options }, config);
}

interface SlowRead {
  /** Lets the blocked disk read complete. */
  readonly end: () => void;
  readonly kind: Promise<string>;
}

/** Starts a read of the first segment that blocks until `end` is called. */
async function beginRead(fs: MemoryFs, log: PartitionLog): Promise<SlowRead> {
  const read = fs.read.bind(fs);
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  let reading: Promise<string> | null = null;
  await new Promise<void>((begin) => {
    fs.read = async (...args) => {
      begin();
      await ended;
      return read(...args);
    };
    const range = { fetchOffset: 0, maxOffset: log.logEndOffset, maxBytes: 100, minOneBatch: true };
    reading = Promise.resolve(log.read(range)).then(({ kind }) => kind);
  });
  fs.read = read;
  return { end, kind: reading ?? assert.fail() };
}

test('deleting a topic during a read waits for the reader before renaming the directory', async () => {
  const fs = new MemoryFs();
  fs.holdsDirectories = true;
  const held: string[] = [];
  const manager = await open(fs, { onDirectoryHeld: (path) => held.push(path) });
  const log = await manager.getOrCreate(key, config);
  for (let i = 0; i < 8; i++) append(log, batchOfSize(500));
  await log.flush();
  const reader = await beginRead(fs, log);
  const steps: string[] = [];
  const removal = manager.remove(logOf(manager, 'orders')).then(() => steps.push('removed'));
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual([steps, held, manager.get('orders', 0)], [[], ['/data/orders-0'], undefined]);
  reader.end();
  // The read continues with the next segment, whose file is already closed.
  await assert.rejects(reader.kind, { kind: 'notFound' });
  await removal;
  const again = await manager.getOrCreate({ ...key, topicId: uuidOf(new Uint8Array(16).fill(8)) }, config);
  assert.equal(again.logEndOffset, 0);
  await manager.removeDueFiles(startMs + 1000);
  assert.deepEqual(
    fs.list('/data').filter((name) => name.startsWith('orders')),
    ['orders-0'],
  );
});

test('a deleted directory that is in use is removed in the next round', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  await manager.getOrCreate(key, config);
  await manager.remove(logOf(manager, 'orders'));
  const removeDirectory = fs.removeDirectory.bind(fs);
  fs.removeDirectory = (path) => {
    throw new StorageError('held', path, 'EPERM: operation not permitted, rmdir');
  };
  const deleted = () => fs.list('/data').filter((name) => name.endsWith('-delete')).length;
  await manager.removeDueFiles(startMs + 1000);
  assert.equal(deleted(), 1);
  fs.removeDirectory = removeDirectory;
  await manager.removeDueFiles(startMs + 1000);
  assert.equal(deleted(), 0);
});

test('a checkpoint file that another program has open does not take the directory offline', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  append(await manager.getOrCreate(key, config), batchOf(['a']));
  await logOf(manager, 'orders').flush();
  await manager.checkpointHighWatermarks(() => 0);
  const file = fs.open('/data/replication-offset-checkpoint', 'read');
  await manager.checkpointHighWatermarks(() => 1);
  fs.close(file);
  await manager.checkpointHighWatermarks(() => 1);
  await manager.shutdown({ brokerEpoch: 1 });
  const again = await open(fs);
  assert.equal(again.highWatermarkCheckpoint(logOf(again, 'orders')), 1);
});

/** Appends records with a few repeating keys, and compacts the log. */
async function compactAgain({ log, flusher, failures }: TestLog): Promise<void> {
  for (let i = 0; i < 12; i++) {
    const record = { key: Buffer.from(`k${i % 3}`), value: Buffer.alloc(100), timestamp: startMs };
    append(log, encodeBatch({ records: [record] }));
  }
  log.roll(startMs);
  await flusher.whenIdle();
  const range = log.upkeep.compactionRange(startMs, log.logEndOffset) ?? assert.fail('nothing to compact');
  const codecs = { compress: () => assert.fail(), decompress: () => assert.fail() };
  const pace = (): Promise<void> => Promise.resolve();
  const result = await log.upkeep.compact(range, {
    codecs,
    nowMs: startMs,
    maxKeys: 100,
    random: new Prng(1),
    throttle: pace,
    shouldContinue: () => true,
  });
  assert.deepEqual([result.kind, failures], ['compacted', []]);
}

test('B14, B15: a segment can be compacted repeatedly while a reader has the original file open', async () => {
  const fs = new MemoryFs();
  const settings = { segmentBytes: 1_000, isCompact: true, isDelete: false, fileDeleteDelayMs: 0 };
  const opened = await openTestLog(fs, { settings, tailBytes: 0 });
  await compactAgain(opened);
  const reader = await beginRead(fs, opened.log);
  for (let i = 0; i < 3; i++) await compactAgain(opened);
  const deleted = () => fs.list('/data/topic-0').filter((name) => /^0{20}\.log.*\.deleted$/.test(name));
  assert.ok(deleted().length > 2, deleted().join());
  reader.end();
  assert.equal(await reader.kind, 'data');
  await opened.log.upkeep.removeDueFiles(startMs);
  assert.deepEqual(deleted(), []);
});

/** Makes the file system's `stat` case-insensitive. */
function ignoringCase(fs: MemoryFs): MemoryFs {
  const stat = fs.stat.bind(fs);
  fs.stat = (path) => {
    const actual = fs.files().find((file) => file.path.toLowerCase() === path.toLowerCase());
    return stat(actual?.path ?? path);
  };
  return fs;
}

test('names that differ only in case collide on a case-insensitive disk, and coexist on others', async () => {
  const other = { ...key, topicName: 'Orders' };
  const both = await open(new MemoryFs());
  await both.getOrCreate(key, config);
  await both.getOrCreate(other, config);
  assert.equal(both.ignoresCase, false);
  const manager = await open(ignoringCase(new MemoryFs()));
  assert.equal(manager.ignoresCase, true);
  const log = await manager.getOrCreate(key, config);
  const isNamed = (error: unknown): boolean => error instanceof StorageError && /Orders-0.*orders-0/.test(error.message);
  await assert.rejects(manager.getOrCreate(other, config), isNamed);
  append(log, batchOf(['still there']));
  const [removal, created] = [manager.remove(logOf(manager, 'orders')), manager.getOrCreate(other, config)];
  await removal;
  assert.equal((await created).logEndOffset, 0);
});
