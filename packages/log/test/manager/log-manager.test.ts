/** Tests the log manager: directory identity and locking, clean and unclean startup, deletion, disk failures and checkpoints. */
import { ManualClock, Prng } from '@jackdaw/base';
import { batchLeaderEpoch, eachBatch, ErrorCode, isUuid, patchBaseOffset, uuidOf } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOffsetCheckpoint } from '../../src/files/checkpoint-file.ts';
import { lockDirectory, type Processes } from '../../src/directories/directory-lock.ts';
import { readSmallFile, StorageError, type Fs } from '../../src/disk/fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { LogManagerOptions } from '../../src/manager/log-manager-options.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { readMetaProperties } from '../../src/files/meta-properties.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { TopicIdMismatchError } from '../../src/manager/topic-id-mismatch.ts';
import { newUuid, openSeveral } from '../directory-support.ts';
import { append, batchOf, batchOfSize, logOf, putFile, readAll, startMs } from '../support.ts';

const topicId = uuidOf(new Uint8Array(16).fill(7));
const config = { ...defaultLogConfig, segmentBytes: 2000, fileDeleteDelayMs: 1000 };
const marker = '/data/.kafka_cleanshutdown';

function processesNamed(processId: number, alive: number[]): Processes {
  return {
    self: { processId, startTime: 'now', bootId: 'boot' },
    isAlive: (identity) => alive.includes(identity.processId),
  };
}

const prng = new Prng(11);

function open(fs: Fs, options: Partial<LogManagerOptions> = {}): Promise<LogManager> {
  return openSeveral(fs, { directories: ['/data'], processes: processesNamed(1, []), ...options }, config);
}

/** A log of 20 batches in several segments, synced, with its recovery point on disk. */
async function openWithSegments(): Promise<{ fs: MemoryFs; manager: LogManager; log: PartitionLog }> {
  const fs = new MemoryFs();
  const manager = await open(fs);
  const log = await manager.getOrCreate(key, config);
  for (let i = 0; i < 20; i++) append(log, batchOfSize(500));
  await log.flush();
  await manager.checkpointRecoveryPoints();
  return { fs, manager, log };
}

const key = { topicName: 'orders', topicId, partition: 0 };
const isStorageError = (pattern: RegExp) => (error: unknown) => error instanceof StorageError && pattern.test(error.message);

test('a clean restart restores logs, high watermarks and the broker epoch without recovery', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  assert.equal(manager.previousBrokerEpoch, null);
  const log = await manager.getOrCreate(key, config);
  for (let i = 0; i < 20; i++) append(log, batchOfSize(500));
  const bytes = await readAll(log);
  log.advanceLogStartOffset(1, 20);
  await log.flush();
  await manager.checkpointHighWatermarks(() => 17);
  await manager.shutdown({ brokerEpoch: 42 });
  assert.equal(Buffer.from(readSmallFile(fs, marker) ?? []).toString(), '{"version":0,"brokerEpoch":42}');
  const again = await open(fs);
  assert.equal(again.previousBrokerEpoch, 42);
  assert.equal(again.clusterId, manager.clusterId);
  const found = again.get('orders', 0);
  assert.ok(found !== undefined);
  assert.equal(found.topicId, topicId);
  assert.equal(found.recovery.wasUnclean, false);
  assert.deepEqual([found.logStartOffset, found.logEndOffset, found.recoveryPoint], [1, 20, 20]);
  assert.equal(again.highWatermarkCheckpoint(logOf(again, 'orders')), 17);
  assert.deepEqual((await readAll(found, 1)).length, bytes.length - bytes.length / 20);
});

test('every checkpoint is time-sliced across event-loop turns', async () => {
  const clock = new ManualClock(0, startMs);
  let turns = 0;
  const defer = (callback: () => void): void => {
    turns++;
    setImmediate(callback);
  };
  const manager = await open(new MemoryFs(), { clock, defer, loop: { clock, scheduler: { defer } } });
  const logs = 40;
  for (let partition = 0; partition < logs; partition++) await manager.getOrCreate({ ...key, partition }, config);
  const [directory] = manager.directories;
  const checkpoints = {
    recoveryPoints: () => manager.checkpointRecoveryPoints(),
    logStarts: () => manager.checkpointLogStartOffsets(),
    highWatermarks: () => manager.checkpointHighWatermarks(() => 0),
    compacted: () => directory?.checkpointCompactedOffsets(),
  };
  // Each clock read simulates 2 ms of work, and a time slice lasts 8 ms.
  const monotonicMs = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => {
    clock.advance(2);
    return monotonicMs();
  };
  for (const [name, write] of Object.entries(checkpoints)) {
    turns = 0;
    await write();
    assert.ok(turns >= logs / 4 - 1, `${name}: ${turns} turns for ${logs} logs`);
  }
});

test('B7: the clean shutdown marker is durably removed before any append or truncation', async () => {
  const fs = new MemoryFs();
  const first = await open(fs);
  const log = await first.getOrCreate(key, config);
  append(log, batchOf(['a']));
  await first.shutdown({ brokerEpoch: 1 });
  fs.syncDirectoryNow('/');
  await open(fs);
  fs.crash('loseUnsynced', prng);
  assert.equal(fs.stat(marker), null);
  const again = await open(fs);
  assert.equal(again.previousBrokerEpoch, null);
  assert.equal(again.get('orders', 0)?.recovery.wasUnclean, true);
  assert.equal(again.get('orders', 0)?.logEndOffset, 1);
});

for (const isKilled of [false, true]) {
  const when = isKilled ? ', also when the process that made it was killed' : '';
  test(`B8: acknowledged records of a new partition survive a power loss${when}`, async () => {
    const fs = new MemoryFs();
    let manager = await open(fs);
    fs.syncDirectoryNow('/');
    let log = await manager.getOrCreate(key, config);
    if (isKilled) {
      fs.crash('processOnly', prng);
      manager = await open(fs);
      log = manager.get('orders', 0) ?? assert.fail('the log is gone');
    }
    append(log, batchOf(['a']));
    await log.flush();
    fs.crash('loseUnsynced', prng);
    const again = await open(fs);
    assert.equal(again.get('orders', 0)?.logEndOffset, 1);
    assert.equal(again.get('orders', 0)?.topicId, topicId);
  });
}

test('a directory of another cluster or node is rejected with an error that names both ids', async () => {
  const fs = new MemoryFs();
  await (await open(fs, { clusterId: 'alpha' })).shutdown({ brokerEpoch: 1 });
  await assert.rejects(open(fs, { clusterId: 'beta' }), isStorageError(/alpha.*beta/));
  await assert.rejects(open(fs, { nodeId: 2 }), isStorageError(/node 1.*node 2/));
  assert.equal((await open(fs)).clusterId, 'alpha');
});

test('a second process cannot open the directory until the first has exited', async () => {
  const fs = new MemoryFs();
  await open(fs, { processes: processesNamed(100, [100]) });
  await assert.rejects(open(fs, { processes: processesNamed(200, [100, 200]) }), isStorageError(/in use by process 100/));
  const manager = await open(fs, { processes: processesNamed(200, [200]) });
  await manager.shutdown({ brokerEpoch: 1 });
  assert.equal(fs.stat('/data/.lock'), null);
});

test('a partly written lock file does not block the directory', () => {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  putFile(fs, '/data/.lock', Buffer.from('{"processId":1'));
  lockDirectory(fs, '/data', { processes: processesNamed(1, [1]), token: 'a' });
  assert.throws(() => lockDirectory(fs, '/data', { processes: processesNamed(2, [1]), token: 'b' }), StorageError);
});

test('A25: a directory that belongs to another topic id is reported, not used', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  await manager.getOrCreate(key, config);
  const other = { ...key, topicId: uuidOf(new Uint8Array(16).fill(9)) };
  await assert.rejects(manager.getOrCreate(other, config), TopicIdMismatchError);
  await manager.remove(logOf(manager, 'orders'));
  assert.equal((await manager.getOrCreate(other, config)).logEndOffset, 0);
});

test('a directory that has lost both copies of its topic id is restored by following the error message', async () => {
  const { fs, manager } = await openWithSegments();
  await manager.shutdown({ brokerEpoch: 1 });
  for (const name of fs.list('/data/orders-0')) if (!name.endsWith('.log')) fs.unlink(`/data/orders-0/${name}`);
  const damaged = await open(fs);
  await assert.rejects(damaged.getOrCreate(key, config), new RegExp(`has no topic id.*"topic_id: ${topicId}"`));
  await damaged.quarantine(logOf(damaged, 'orders'));
  await damaged.shutdown({ brokerEpoch: 2 });
  const stray = fs.list('/data').find((name) => name.endsWith('-stray'));
  putFile(fs, `/data/${stray}/partition.metadata`, Buffer.from(`version: 0\ntopic_id: ${topicId}\n`));
  const restored = await (await open(fs)).restoreStray(key, config);
  assert.equal(restored?.logEndOffset, 20);
});

test('B19: a clock jump before the first retention run does not expire records', async () => {
  const clock = new ManualClock(0, startMs);
  const manager = await open(new MemoryFs(), { clock });
  const log = await manager.getOrCreate(key, config);
  for (let i = 0; i < 10; i++) append(log, batchOfSize(500));
  const monthMs = 30 * 86_400_000;
  clock.advance(1_000);
  await manager.runRetention(clock.wallMs() + monthMs, () => log.logEndOffset);
  assert.equal(log.logStartOffset, 0);
  clock.advance(monthMs);
  await manager.runRetention(clock.wallMs(), () => log.logEndOffset);
  assert.equal(log.logStartOffset, log.logEndOffset);
});

test('a removed log is renamed immediately and deleted after the delay, even across a restart', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  const log = await manager.getOrCreate(key, config);
  append(log, batchOf(['a']));
  await manager.remove(logOf(manager, 'orders'));
  assert.equal(manager.get('orders', 0), undefined);
  const deleted = () => fs.list('/data').filter((name) => /^orders-0\.[^.]+-delete$/.test(name));
  assert.equal(deleted().length, 1);
  await manager.runRetention(startMs + 999, () => 0);
  assert.equal(deleted().length, 1);
  await manager.runRetention(startMs + 1000, () => 0);
  assert.equal(deleted().length, 0);
  await manager.getOrCreate(key, config);
  await manager.remove(logOf(manager, 'orders'));
  await manager.shutdown({ brokerEpoch: 1 });
  const again = await open(fs);
  await again.runRetention(startMs, () => 0);
  assert.equal(deleted().length, 0);
});

test('B2: a recreated log does not inherit the checkpoint entries of the old one', async () => {
  const { fs, manager, log } = await openWithSegments();
  log.advanceLogStartOffset(13, 20);
  await manager.checkpointLogStartOffsets();
  await manager.checkpointHighWatermarks(() => 20);
  const inCheckpoints = () =>
    ['recovery-point', 'log-start', 'replication'].map(
      (name) => readOffsetCheckpoint(fs, `/data/${name}-offset-checkpoint`).offsets.size,
    );
  assert.deepEqual(inCheckpoints(), [1, 1, 1]);
  await manager.remove(logOf(manager, 'orders'));
  const again = await manager.getOrCreate({ ...key, topicId: newUuid() }, config);
  assert.deepEqual(inCheckpoints(), [0, 0, 0]);
  for (let i = 0; i < 20; i++) append(again, batchOfSize(500));
  manager.abandon();
  const reopened = (await open(fs)).get('orders', 0);
  assert.deepEqual([reopened?.logStartOffset, reopened?.logEndOffset], [0, 20]);
});

test('retention skips a topic that is deleted during the run, and continues with the others', async () => {
  const manager = await open(new MemoryFs());
  const logs: PartitionLog[] = [];
  for (let partition = 0; partition < 3; partition++) logs.push(await manager.getOrCreate({ ...key, partition }, config));
  for (const log of logs) for (let i = 0; i < 10; i++) append(log, batchOfSize(500));
  for (const log of logs) await log.flush();
  const removed: Promise<void>[] = [];
  await manager.runRetention(startMs, (log) => {
    if (log === logs[0]) removed.push(manager.remove(logOf(manager, 'orders', 1)));
    log.updateConfig({ ...config, retentionMs: -1, retentionBytes: 1 });
    return log.logEndOffset;
  });
  await Promise.all(removed);
  assert.deepEqual([logs[0]?.segmentCount, logs[2]?.segmentCount], [1, 1]);
});

test('B16: an unknown log is renamed as a stray and never deleted', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  append(await manager.getOrCreate(key, config), batchOf(['a']));
  const path = await manager.quarantine(logOf(manager, 'orders'));
  assert.match(path ?? '', /^\/data\/orders-0\.[^.]+-stray$/);
  await manager.runRetention(startMs + 1e9, () => 0);
  await manager.shutdown({ brokerEpoch: 1 });
  const again = await open(fs);
  await again.runRetention(startMs + 1e9, () => 0);
  assert.ok(fs.stat(`${path}/00000000000000000000.log`) !== null);
  assert.equal(again.get('orders', 0), undefined);
});

test('a partition with unreadable metadata and no backup is reported and left alone, and the others open', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  await manager.getOrCreate(key, config);
  await manager.getOrCreate({ ...key, partition: 1 }, config);
  await manager.shutdown({ brokerEpoch: 1 });
  putFile(fs, '/data/orders-0/partition.metadata', Buffer.from('nonsense'));
  for (const name of fs.list('/data/orders-0')) if (name.startsWith('.jackdaw-topic-id')) fs.unlink(`/data/orders-0/${name}`);
  const again = await open(fs);
  assert.deepEqual(
    again.unreadable.map(({ directory }) => directory),
    ['/data/orders-0'],
  );
  assert.ok(again.get('orders', 1) !== undefined);
  // When the partition is recreated, the old directory is renamed as a stray.
  await again.getOrCreate(key, config);
  assert.ok(fs.list('/data').some((name) => name.startsWith('orders-0.') && name.endsWith('-stray')));
});

test('B9: a log that cannot be created takes its directory offline', async () => {
  const fs = new MemoryFs();
  const offline: string[] = [];
  const manager = await open(fs, { onDirectoryOffline: (directory) => offline.push(directory.path) });
  fs.failWriteAfter = 0;
  const key = { topicName: 'topic', topicId: newUuid(), partition: 0 };
  await assert.rejects(manager.getOrCreate(key, defaultLogConfig), isStorageError(/write/));
  assert.equal(offline.length, 1);
});

test('B9: a failed sync takes every log of its directory offline and no log of another', async () => {
  const fs = new MemoryFs();
  const offline: string[] = [];
  const directories = ['/data', '/more'];
  const manager = await open(fs, { directories, onDirectoryOffline: (directory) => offline.push(directory.path) });
  const logs: PartitionLog[] = [];
  for (let partition = 0; partition < 4; partition++) logs.push(await manager.getOrCreate({ ...key, partition }, config));
  fs.failSyncAfter = 0;
  const victim = logs[0];
  assert.ok(victim !== undefined);
  append(victim, batchOf(['a']));
  await assert.rejects(victim.flush(), StorageError);
  const failed = victim.directory.startsWith('/data') ? '/data' : '/more';
  assert.deepEqual(offline, [failed]);
  for (const log of logs) assert.equal(log.isOffline, log.directory.startsWith(failed));
  assert.equal(manager.directoryIds.length, 1);
  const next = await manager.getOrCreate({ ...key, partition: 9 }, config);
  assert.ok(!next.directory.startsWith(failed));
  await manager.shutdown({ brokerEpoch: 1 });
  assert.equal(fs.stat(`${failed}/.kafka_cleanshutdown`), null);
});

test('a truncation across segments lowers the checkpointed recovery point first', async () => {
  const { fs, log } = await openWithSegments();
  const onDisk = () => readOffsetCheckpoint(fs, '/data/recovery-point-offset-checkpoint').offsets.get('orders-0');
  assert.equal(onDisk(), 20);
  log.truncateTo(5);
  // This is the truncated segment's base offset, so recovery will scan the whole segment.
  assert.equal(onDisk(), 4);
});

test('a truncation within the active segment lowers the recovery point, so that a crash does not look like damage', async () => {
  const { fs, log } = await openWithSegments();
  const { segmentCount } = log;
  log.truncateTo(19);
  assert.equal(log.segmentCount, segmentCount);
  const saved = readOffsetCheckpoint(fs, '/data/recovery-point-offset-checkpoint').offsets.get('orders-0') ?? Infinity;
  assert.ok(saved <= log.logEndOffset, `the log ends at ${log.logEndOffset}, but its recovery point is ${saved}`);
});

test('B10: a truncation that cannot lower the checkpoint on a full disk changes nothing (seed 110884)', async () => {
  const { fs, log } = await openWithSegments();
  const bytes = await readAll(log);
  const { segmentCount } = log;
  fs.capacityBytes = fs.usedBytes;
  assert.throws(() => log.truncateTo(5), { kind: 'noSpace' });
  assert.throws(() => log.truncateFullyAndStartAt(30), { kind: 'noSpace' });
  assert.deepEqual([log.logEndOffset, log.durableOffset, log.recoveryPoint, log.segmentCount], [20, 20, 20, segmentCount]);
  assert.deepEqual(await readAll(log), bytes);
  assert.equal(log.isOffline, false);
  fs.capacityBytes = Number.POSITIVE_INFINITY;
  log.truncateTo(5);
  assert.equal(log.logEndOffset, 5);
});

test('a synchronous checkpoint is not overwritten by an older one in progress', async () => {
  const { fs, manager, log } = await openWithSegments();
  fs.holdSyncs = true;
  const waiting = manager.checkpointRecoveryPoints();
  await new Promise((resolve) => setImmediate(resolve));
  log.truncateTo(5);
  fs.holdSyncs = false;
  fs.releaseSyncs();
  await waiting;
  assert.equal(readOffsetCheckpoint(fs, '/data/recovery-point-offset-checkpoint').offsets.get('orders-0'), 4);
});

test('B2: a truncation followed by a roll also lowers a recovery point that is still being written', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  const log = await manager.getOrCreate(key, config);
  for (let i = 0; i < 3; i++) append(log, batchOfSize(500));
  await log.flush();
  log.roll(startMs);
  await manager.checkpointRecoveryPoints();
  append(log, batchOfSize(500));
  append(log, batchOfSize(500));
  await log.flush();
  fs.holdSyncs = true;
  const waiting = manager.checkpointRecoveryPoints();
  await new Promise((resolve) => setImmediate(resolve));
  log.truncateTo(4);
  log.roll(startMs);
  fs.holdSyncs = false;
  fs.releaseSyncs();
  await waiting;
  // The whole truncated segment must be recovered, because the truncation is not synced yet.
  assert.equal(readOffsetCheckpoint(fs, '/data/recovery-point-offset-checkpoint').offsets.get('orders-0'), 3);
});

test('B6: lowering one recovery point does not advance another past uncheckpointed epochs (seed 2512)', async () => {
  const { fs, manager, log } = await openWithSegments();
  const other = await manager.getOrCreate({ ...key, partition: 1 }, config);
  append(other, batchOf(['a']), 0);
  await other.flush();
  await manager.checkpointRecoveryPoints();
  append(other, batchOf(['b']), 4);
  await other.flush();
  const onDisk = () => readOffsetCheckpoint(fs, '/data/recovery-point-offset-checkpoint').offsets.get('orders-1');
  log.truncateTo(1);
  assert.equal(onDisk(), 1, 'epoch 4 begins there');
  await manager.checkpointRecoveryPoints();
  assert.equal(onDisk(), 2);
  manager.abandon();
});

test('B2: lowering one checkpointed recovery point leaves the others unchanged', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  const log = await manager.getOrCreate(key, config);
  const other = await manager.getOrCreate({ ...key, partition: 1 }, config);
  for (const each of [log, other]) {
    for (let i = 0; i < 20; i++) append(each, batchOfSize(500));
    await each.flush();
  }
  await manager.checkpointRecoveryPoints();
  append(other, batchOfSize(300));
  append(other, batchOfSize(300));
  await other.flush();
  log.truncateTo(5);
  const onDisk = () => readOffsetCheckpoint(fs, '/data/recovery-point-offset-checkpoint').offsets.get('orders-1');
  assert.equal(onDisk(), 20);
  other.truncateTo(21);
  fs.holdSyncs = true;
  other.roll(startMs);
  assert.ok((onDisk() ?? 22) <= other.recoveryPoint);
  fs.holdSyncs = false;
  fs.releaseSyncs();
});

/** Runs random operations and power losses on a log. Deterministic for a given `seed`. */
async function runCrashes(seed: number): Promise<{ truncations: number; crashes: number }> {
  const random = new Prng(seed);
  const fs = new MemoryFs();
  let manager = await open(fs.mount());
  fs.syncDirectoryNow('/');
  await manager.getOrCreate(key, config);
  const seen = { truncations: 0, crashes: 0 };
  let model: Uint8Array[] = [];
  let epoch = 0;
  for (let step = 0; step < 60; step++) {
    const log = manager.get('orders', 0);
    assert.ok(log !== undefined);
    const dice = random.below(20);
    if (dice < 10) {
      const batch = batchOfSize(random.chance(0.5) ? 300 : random.between(100, 900));
      append(log, batch, epoch);
      model.push(batch);
    } else if (dice < 13) {
      await log.flush();
    } else if (dice < 15) {
      await manager.checkpointRecoveryPoints();
    } else if (dice < 17) {
      const offset = random.below(log.logEndOffset + 1);
      log.truncateTo(offset);
      model = model.slice(0, offset);
      epoch++;
      seen.truncations++;
    } else if (dice < 18) {
      await new Promise((resolve) => setImmediate(resolve));
    } else {
      const durable = log.durableOffset;
      fs.crash('random', random);
      manager = await open(fs.mount());
      const again = manager.get('orders', 0) ?? (await manager.getOrCreate(key, config));
      const label = `seed ${seed} step ${step}`;
      assert.ok(again.logEndOffset >= durable, `${label}: ${again.logEndOffset} < ${durable}`);
      const bytes = await readAll(again);
      const positions = [...eachBatch(bytes)];
      assert.deepEqual(bytes.subarray(0, positions[durable] ?? bytes.length), Buffer.concat(model.slice(0, durable)), label);
      const epochs = positions.map((position) => batchLeaderEpoch(bytes, position));
      assert.deepEqual(
        epochs,
        epochs.toSorted((a, b) => a - b),
        label,
      );
      model = positions.map((position, i) => bytes.subarray(position, positions[i + 1]));
      epoch++;
      seen.crashes++;
    }
  }
  return seen;
}

test('B1, B2, B7, B8: durable records survive random operations and crashes, and epochs never decrease', async () => {
  const seen = { truncations: 0, crashes: 0 };
  for (let seed = 0; seed < 80; seed++) {
    const run = await runCrashes(seed);
    seen.truncations += run.truncations;
    seen.crashes += run.crashes;
  }
  assert.ok(seen.truncations > 150 && seen.crashes > 150, JSON.stringify(seen));
});

test('B9: data left in the page cache by a failed sync is rewritten before it counts as durable', async () => {
  for (const failSyncAfter of [0, 1, 2]) {
    const fs = new MemoryFs();
    const first = await open(fs.mount());
    fs.syncDirectoryNow('/');
    const log = await first.getOrCreate(key, config);
    for (let i = 0; i < 3; i++) append(log, batchOf([`durable ${i}`]));
    await log.flush();
    await first.checkpointRecoveryPoints();
    for (let i = 0; i < 12; i++) append(log, batchOfSize(400));
    fs.failSyncAfter = failSyncAfter;
    await assert.rejects(log.flush(), isStorageError(/offline/));
    const whole = fs.files().filter(({ path }) => path.endsWith('.log')).length;
    assert.ok(whole > 1, 'several segments');
    fs.crash('processOnly', new Prng(1));
    const second = await open(fs.mount());
    const { durableOffset } = second.get('orders', 0) ?? assert.fail();
    assert.equal(durableOffset, 15);
    fs.crash('loseUnsynced', new Prng(1));
    const third = await open(fs.mount());
    assert.equal(third.get('orders', 0)?.logEndOffset, 15);
    assert.deepEqual(third.directories[0]?.hadFailed, false);
  }
});

test('B9: journaled records whose segment failed to sync survive, even if the disk refused the failure marker', async () => {
  const fs = new MemoryFs();
  const first = await open(fs.mount());
  fs.syncDirectoryNow('/');
  const logs = await Promise.all([0, 1].map((partition) => first.getOrCreate({ ...key, partition }, config)));
  for (let round = 0; round < 3; round++) {
    for (const log of logs) append(log, batchOf([`acknowledged ${round}`]));
    await first.directories[0]?.flusher.whenIdle();
  }
  const [log = assert.fail()] = logs;
  assert.ok(log.durableOffset === 3 && log.recoveryPoint < 3, 'only the journal has the latest records');
  await first.checkpointHighWatermarks(() => 3);
  fs.failSyncAfter = 0;
  await assert.rejects(log.flush(), isStorageError(/offline/));
  fs.crash('processOnly', new Prng(1));
  fs.unlink('/data/.jackdaw-failed');
  await (await open(fs.mount())).shutdown({ brokerEpoch: 1 });
  fs.crash('loseUnsynced', new Prng(1));
  assert.equal((await open(fs.mount())).get('orders', 0)?.logEndOffset, 3);
});

test('a meta.properties with a flipped bit is rejected with its path, or still has well-formed ids', async () => {
  const whole = new MemoryFs();
  (await open(whole)).abandon();
  const { length } = readSmallFile(whole, '/data/meta.properties') ?? assert.fail();
  for (let bit = 0; bit < length * 8; bit++) {
    const fs = new MemoryFs();
    (await open(fs)).abandon();
    const bytes = readSmallFile(fs, '/data/meta.properties') ?? assert.fail();
    bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7));
    fs.unlink('/data/meta.properties');
    putFile(fs, '/data/meta.properties', bytes);
    try {
      const found = readMetaProperties(fs, '/data') ?? assert.fail();
      assert.match(found.clusterId, /^[\x20-\x7e]+$/);
      assert.ok(isUuid(found.directoryId));
    } catch (error) {
      assert.ok(isStorageError(/^\/data\/meta\.properties is invalid/)(error), String(error));
    }
  }
});

test('B10: below the free space reserve appends are rejected, but deletion and internal topics continue', async () => {
  const fs = new MemoryFs({ capacityBytes: 100_000 });
  const manager = await open(fs, { minFreeBytes: () => 4000 });
  const log = await manager.getOrCreate(key, config);
  const offsets = await manager.getOrCreate({ ...key, topicName: '__consumer_offsets' }, config);
  const appendOne = (to: PartitionLog) => to.appendAsLeader(batchOfSize(500), { leaderEpoch: 0, nowMs: startMs });
  while (appendOne(log).kind === 'appended');
  assert.ok(fs.usedBytes > 90_000 && fs.usedBytes <= 96_000, `${fs.usedBytes} bytes`);
  const { logEndOffset } = log;
  const rejected = appendOne(log);
  assert.equal(rejected.kind === 'error' && rejected.error, ErrorCode.KAFKA_STORAGE_ERROR);
  const next = batchOfSize(500);
  patchBaseOffset(next, 0, logEndOffset);
  assert.throws(() => log.appendAsFollower(next), isStorageError(/bytes are reserved/));
  assert.equal(appendOne(offsets).kind, 'appended');
  assert.equal(log.isOffline, false);
  await manager.checkpointRecoveryPoints();
  await log.upkeep.retain(startMs + 10 ** 12, logEndOffset);
  await log.upkeep.removeDueFiles(startMs + 10 ** 12);
  assert.equal(appendOne(log).kind, 'appended');
});

test('B10: on a full disk, a sync after a roll postpones the epoch checkpoint and the recovery point', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  const log = await manager.getOrCreate(key, config);
  append(log, batchOfSize(900), 0);
  await log.flush();
  await manager.checkpointRecoveryPoints();
  for (let i = 0; i < 3; i++) append(log, batchOfSize(900), 1);
  assert.ok(log.segmentCount > 1);
  fs.capacityBytes = fs.usedBytes;
  await log.flush();
  await manager.checkpointRecoveryPoints();
  assert.equal(log.isOffline, false);
  assert.deepEqual([log.durableOffset, log.recoveryPoint], [4, 1], 'records are durable, and would be walked again');
  fs.capacityBytes = Infinity;
  await manager.checkpointRecoveryPoints();
  assert.equal(log.recoveryPoint, 4);
  assert.equal(log.isOffline, false);
});

test('B10: after another process fills the disk, freed space is reserved for metadata before records', async () => {
  const fs = new MemoryFs({ capacityBytes: 1_000_000 });
  const manager = await open(fs, { minFreeBytes: () => 50_000 });
  const log = await manager.getOrCreate(key, config);
  append(log, batchOfSize(500), 0);
  const ballast = fs.open('/ballast', 'write');
  const ballastBytes = fs.capacityBytes - fs.usedBytes;
  fs.write(ballast, [new Uint8Array(ballastBytes)], 0);
  const appendOne = () => log.appendAsLeader(batchOfSize(500), { leaderEpoch: 0, nowMs: startMs });
  assert.equal(appendOne().kind, 'error');
  fs.truncate(ballast, ballastBytes - 20_000);
  assert.equal(appendOne().kind, 'error', 'less than the floor is free');
  fs.truncate(ballast, 0);
  assert.equal(appendOne().kind, 'appended');
});

test('B3: a lost partition directory is reported as missing, but a deliberately removed one is not', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  for (const topicName of ['lost', 'removed', 'aside', 'empty']) {
    const log = await manager.getOrCreate({ ...key, topicName }, config);
    if (topicName !== 'empty') append(log, batchOf(['a']));
  }
  await Promise.all([...manager.logs()].map((log) => log.flush()));
  await manager.checkpointRecoveryPoints();
  await manager.remove(logOf(manager, 'removed'));
  await manager.quarantine(logOf(manager, 'aside'));
  await manager.runRetention(startMs + 10_000, () => 0);
  assert.ok(!fs.list('/data').some((name) => name.startsWith('removed')));
  manager.abandon();
  for (const topicName of ['lost', 'empty']) {
    for (const name of fs.list(`/data/${topicName}-0`)) fs.unlink(`/data/${topicName}-0/${name}`);
    fs.removeDirectory(`/data/${topicName}-0`);
  }
  const again = await open(fs);
  assert.deepEqual([again.missing, again.damagedLogs], [['/data/lost-0'], 1]);
});

test('a large new topic has only a few fsyncs in progress at a time', async () => {
  const fs = new MemoryFs();
  const manager = await open(fs);
  const dataSync = fs.dataSync.bind(fs);
  let [running, peak] = [0, 0];
  fs.dataSync = (file) => {
    peak = Math.max(peak, ++running);
    return dataSync(file).finally(() => running--);
  };
  await Promise.all(Array.from({ length: 100 }, (_, partition) => manager.getOrCreate({ ...key, partition }, config)));
  assert.equal(peak, 8);
});
