/** Tests that a log directory whose fsyncs hang blocks neither the event loop nor the other directories. */
import { Prng } from '@jackdaw/base';
import { encodeBatch } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { keyOf, nextTurn, openSeveral } from '../directory-support.ts';
import { append, startMs } from '../support.ts';

const config = { ...defaultLogConfig, isCompact: true, retentionMs: 1_000 };
const endOf = (log: PartitionLog): number => log.logEndOffset;

/** Opens two directories with one compactable log each. From then on, a synchronous fsync fails the test. */
async function openWithLogs() {
  const fs = new MemoryFs();
  let stalledMs = 0;
  const setTimer = (_delayMs: number, callback: () => void) => {
    const immediate = setImmediate(callback);
    return { cancel: () => clearImmediate(immediate) };
  };
  const manager = await openSeveral(fs, {
    stalls: { timers: { setTimer }, stalledMs: (path) => (path === '/one' ? stalledMs : 0), onError: assert.ifError },
  });
  fs.dataSyncNow = fs.syncDirectoryNow = () => assert.fail('a synchronous fsync');
  const logs = [await manager.getOrCreate(keyOf('a'), config), await manager.getOrCreate(keyOf('b'), config)] as const;
  for (const log of logs) {
    appendRecord(log, 0);
    log.roll(startMs);
    appendRecord(log, 0);
    await log.flush();
  }
  await nextTurn();
  const hangFirst = (): void => {
    const sync = fs.syncDirectory.bind(fs);
    fs.syncDirectory = (path) => (path.startsWith('/one') ? new Promise(() => (stalledMs = 60_000)) : sync(path));
  };
  return { fs, manager, logs, hangFirst };
}

function appendRecord(log: PartitionLog, leaderEpoch: number): void {
  append(log, encodeBatch({ records: [{ key: Buffer.from('k'), value: Buffer.from('v'), timestamp: startMs }] }), leaderEpoch);
}

/** Returns the names of the logs that were compacted. */
async function compactAll(manager: LogManager): Promise<string[]> {
  const names: string[] = [];
  await manager.runCompaction({
    codecs: { compress: (_codec, bytes) => bytes, decompress: (_codec, bytes) => bytes },
    maxKeys: 10,
    random: new Prng(1),
    throttle: () => Promise.resolve(),
    shouldContinue: () => true,
    cleanupLimitOf: endOf,
    mayCompact: () => true,
    onResult: (log, { kind }) => {
      if (kind === 'compacted') names.push(log.name);
    },
  });
  return names;
}

test('creation, a roll after an election, compaction, retention, deletion and shutdown need no synchronous fsync', async () => {
  const { fs, manager, logs } = await openWithLogs();
  const [log, other] = logs;
  await manager.checkpointRecoveryPoints();
  log.current.epochs.assign(1, log.logEndOffset);
  log.roll(startMs);
  appendRecord(log, 1);
  await log.flush();
  assert.deepEqual(await compactAll(manager), ['a-0', 'b-0']);
  await manager.runRetention(startMs + 2_000, endOf);
  assert.deepEqual([log.logStartOffset, other.logStartOffset], [3, 2]);
  await manager.remove(other);
  await manager.shutdown({ brokerEpoch: 1 });
  assert.notEqual(fs.stat('/one/.kafka_cleanshutdown'), null);
});

test('compaction, retention, new logs and shutdown continue next to a hung directory', async () => {
  const { fs, manager, logs, hangFirst } = await openWithLogs();
  hangFirst();
  assert.deepEqual(await compactAll(manager), ['b-0']);
  assert.deepEqual([logs[0].isDiskStalled, logs[1].isDiskStalled], [true, false]);
  await manager.runRetention(startMs + 2_000, endOf, manager.directories.slice(1));
  assert.equal(logs[1].logStartOffset, 2);
  assert.equal((await manager.getOrCreate(keyOf('c'), config)).directory, '/two/c-0');
  manager.directories[0]?.markHung();
  await manager.shutdown({ brokerEpoch: 1 });
  assert.equal(fs.stat('/one/.kafka_cleanshutdown'), null);
  assert.notEqual(fs.stat('/two/.kafka_cleanshutdown'), null);
});

test('due offsets are stored without a hung directory', async () => {
  const { manager, hangFirst } = await openWithLogs();
  hangFirst();
  for (const offset of [1, 2]) assert.equal(await manager.checkpointDueOffsets(new Map([['id-0', offset]])), true);
});
