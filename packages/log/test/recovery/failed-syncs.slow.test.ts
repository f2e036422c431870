/**
 * A sync fails at every point of a workload, and the broker restarts on the same page cache before the power is cut (B9).
 */
import { Prng } from '@jackdaw/base';
import { encodeEndTxnMarker } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StorageError, type Fs } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { failureMarkerFile, journalFiles, recoveryPointFile } from '../../src/files/file-names.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import { dying, keyOf, nextTurn, openSeveral, unthrottled } from '../directory-support.ts';
import { append, batchOf, batchOfSize, logOf, openTestLog, readAll, startMs } from '../support.ts';

const config: LogConfig = { ...defaultLogConfig, segmentBytes: 2_500, indexIntervalBytes: 100 };
const keys = ['a', 'b', 'c'].map(keyOf);
const prng = new Prng(1);

function open(fs: Fs, logConfig = config): Promise<LogManager> {
  return openSeveral(fs, { directories: ['/one'] }, logConfig);
}

/** Only on ext4 does a rewrite in place fail to reach the device. */
const fileSystems = ['XFS', 'ext4'] as const;
type FileSystem = (typeof fileSystems)[number];

function newDisk(fileSystem: FileSystem = 'ext4'): MemoryFs {
  const disk = new MemoryFs();
  disk.keepsBlocksUnwritten = fileSystem === 'ext4';
  disk.makeDirectory('/one');
  disk.syncDirectoryNow('/');
  return disk;
}

/** What each log has acknowledged as durable. */
type Acknowledged = Map<string, Buffer>;

/** Writes through the journal and directly, with rolls and checkpoints, until the directory fails or the workload ends. */
async function runWorkload(disk: MemoryFs, failSyncAfter: number): Promise<Acknowledged> {
  const manager = await open(disk.mount());
  const [directory = assert.fail()] = manager.directories;
  const logs = await Promise.all(keys.map((key) => manager.getOrCreate(key, config)));
  const acknowledged: Acknowledged = new Map();
  disk.failSyncAfter = failSyncAfter;
  for (let round = 0; round < 12 && !directory.isOffline; round++) {
    const written = new Map<string, Buffer>();
    for (const log of logs) {
      const batch = batchOfSize(round === 7 ? 2_000 : 300, { producerId: 1, producerEpoch: 0, baseSequence: round });
      append(log, batch);
      written.set(log.name, Buffer.concat([acknowledged.get(log.name) ?? Buffer.alloc(0), batch]));
    }
    await directory.flusher.whenIdle();
    for (const log of logs) if (log.durableOffset === log.logEndOffset) acknowledged.set(log.name, written.get(log.name)!);
    if (round % 2 === 1) await manager.checkpointHighWatermarks((log) => log.logEndOffset);
    if (round % 5 === 4) await manager.checkpointRecoveryPoints();
  }
  await nextTurn();
  return acknowledged;
}

async function expectAfterPowerCut(disk: MemoryFs, acknowledged: Acknowledged, label: string): Promise<void> {
  disk.crash('loseUnsynced', prng);
  const manager = await open(disk.mount());
  assert.equal(manager.damagedLogs, 0, label);
  for (const [name, bytes] of acknowledged) {
    const stored = await readAll(logOf(manager, name.slice(0, 1)));
    assert.ok(stored.subarray(0, bytes.length).equals(bytes), `${label}: ${name} lacks acknowledged records`);
  }
  manager.abandon();
}

/** Calls `check` once for each sync of the workload, with a disk on which that sync has failed and the process has ended. */
async function afterEachFailure(
  fileSystem: FileSystem,
  check: (disk: MemoryFs, acknowledged: Acknowledged, label: string) => Promise<void>,
): Promise<void> {
  for (let failSyncAfter = 0; ; failSyncAfter++) {
    const disk = newDisk(fileSystem);
    const acknowledged = await runWorkload(disk, failSyncAfter);
    if (disk.failSyncAfter !== null) return assert.ok(failSyncAfter > 40, `the workload has only ${failSyncAfter} syncs`);
    disk.crash('processOnly', prng);
    await check(disk, acknowledged, `sync ${failSyncAfter} of ${disk.failedSyncs.join()} fails`);
  }
}

for (const [fileSystem, hasMarker] of fileSystems.flatMap((one) => [[one, true] as const, [one, false] as const])) {
  test(`records survive a failed sync on ${fileSystem} and a power cut, ${hasMarker ? 'with' : 'without'} the marker`, () =>
    afterEachFailure(fileSystem, async (disk, acknowledged, label) => {
      if (!hasMarker) disk.unlink(`/one/${failureMarkerFile}`);
      const restarted = await open(disk.mount());
      assert.equal(disk.stat(`/one/${failureMarkerFile}`), null);
      // Whatever the restarted broker calls durable may be acknowledged too, when a producer retries.
      const durable: Acknowledged = new Map();
      for (const log of restarted.logs()) {
        assert.equal(log.durableOffset, log.logEndOffset);
        durable.set(log.name, await readAll(log));
      }
      await restarted.shutdown({ brokerEpoch: 1 });
      await expectAfterPowerCut(disk, acknowledged, label);
      await expectAfterPowerCut(disk, durable, label);
    }));
}

/** The number of syncs that succeed in `failSettling`. It is searched for only once. */
let syncsBeforeSettling = 12;

/** Returns a disk on which the sync of a segment with journaled records has failed, and the marker was refused. */
async function failSettling(): Promise<{ disk: MemoryFs; acknowledged: Acknowledged }> {
  for (; ; syncsBeforeSettling++) {
    const disk = newDisk();
    const acknowledged = await runWorkload(disk, syncsBeforeSettling);
    assert.equal(disk.failSyncAfter, null);
    disk.crash('processOnly', prng);
    disk.unlink(`/one/${failureMarkerFile}`);
    const [failed = ''] = disk.failedSyncs;
    const sizeOnDisk = disk.cloneDurable().stat(failed)?.sizeBytes ?? 0;
    if (failed.endsWith('0000.log') && sizeOnDisk < 1_000 && (acknowledged.get('a-0')?.length ?? 0) > 1_500)
      return { disk, acknowledged };
  }
}

for (const mode of ['processOnly', 'loseUnsynced'] as const) {
  test(`a recovery from a failed sync can be interrupted at any point by a crash of kind ${mode}`, async () => {
    for (let calls = 0, hasCrashed = true; hasCrashed; calls++) {
      const { disk, acknowledged } = await failSettling();
      let left = calls;
      const fs = dying(
        disk.mount(),
        () => left-- === 0,
        () => disk.crash(mode, prng),
      );
      await open(fs).catch((error: unknown) => assert.ok(error instanceof StorageError));
      hasCrashed = left < 0;
      disk.crash('processOnly', prng);
      await (await open(disk.mount())).shutdown({ brokerEpoch: 1 });
      await expectAfterPowerCut(disk, acknowledged, `crash at call ${calls}`);
    }
  });
}

test('the journal is kept if a sync fails again during the recovery', async () => {
  let refusals = 0;
  for (let failSyncAfter = 0, hasFailed = true; hasFailed; failSyncAfter++) {
    const { disk, acknowledged } = await failSettling();
    const failedBefore = disk.failedSyncs.length;
    disk.failSyncAfter = failSyncAfter;
    await open(disk.mount()).catch(() => refusals++);
    hasFailed = disk.failSyncAfter === null;
    disk.failSyncAfter = null;
    disk.crash('processOnly', prng);
    if (disk.failedSyncs[failedBefore]?.endsWith('.log') === true) assert.notEqual(disk.stat(`/one/${journalFiles[0]}`), null);
    disk.unlink(`/one/${failureMarkerFile}`);
    await (await open(disk.mount())).shutdown({ brokerEpoch: 1 });
    await expectAfterPowerCut(disk, acknowledged, `sync ${failSyncAfter} of the recovery fails`);
  }
  assert.ok(refusals > 3);
});

test('a copy that does not fit fails the start with a remedy, and loses nothing', async () => {
  const { disk, acknowledged } = await failSettling();
  const mount = disk.mount();
  const openFile: Fs['open'] = (path, mode) => {
    if (path.endsWith('.cleaned')) throw new StorageError('noSpace', path, 'ENOSPC: no space left on device');
    return mount.open(path, mode);
  };
  await assert.rejects(open(overriding(disk, { open: openFile })), /must be copied .* ENOSPC.* unmount and mount/);
  await expectAfterPowerCut(disk, acknowledged, 'after a new mount');
});

test('a write-back error that the kernel has kept from the last run does not fail the start', async () => {
  const { disk, acknowledged } = await failSettling();
  const mount = disk.mount();
  const reported = new Set<string>();
  /** The handles that were opened while their file had an unreported error. Each of them reports it. */
  const failing = new Map<number, string>();
  const oldError = (file: number) => Promise.reject(new StorageError('io', failing.get(file) ?? '', 'ENOSPC: old error'));
  const direct = new Set<number>();
  const fs = overriding(disk, {
    open: (path, mode) => {
      const isFailing = disk.failedSyncs.includes(path) && !reported.has(path);
      const file = mount.open(path, mode);
      if (isFailing) failing.set(file, path);
      if (mode === 'direct') direct.add(file);
      return file;
    },
    read: (file, target, at) => (direct.has(file) && failing.has(file) ? oldError(file) : mount.read(file, target, at)),
    dataSync: (file) => {
      if (!failing.has(file)) return mount.dataSync(file);
      reported.add(failing.get(file)!);
      return oldError(file);
    },
  });
  await (await open(fs)).shutdown({ brokerEpoch: 1 });
  assert.equal(reported.size, 1);
  await expectAfterPowerCut(disk, acknowledged, 'after the restart');
});

test('a restart rewrites only the records above the high watermark checkpoint, and none after a clean shutdown', async () => {
  const disk = newDisk();
  const large = { ...config, segmentBytes: 1 << 20 };
  const first = await open(disk.mount(), large);
  const log = await first.getOrCreate(keys[0]!, large);
  for (let i = 0; i < 100; i++) append(log, batchOfSize(1_000));
  await log.flush();
  await first.checkpointHighWatermarks(() => 90);
  disk.crash('processOnly', prng);
  const second = await open(disk.mount(), large);
  const { scannedBytes, rewrittenBytes } = logOf(second, 'a').recovery;
  assert.ok(scannedBytes > 99_000 && rewrittenBytes >= 9_900 && rewrittenBytes <= 11_100, `${rewrittenBytes} bytes`);
  await second.shutdown({ brokerEpoch: 1 });
  assert.equal(logOf(await open(disk.mount(), large), 'a').recovery.rewrittenBytes, 0);
});

test('in page-cache mode, the failure marker makes a restart rewrite and sync the records', async () => {
  const pageCache: LogConfig = { ...config, flushMode: 'pageCache' };
  const disk = newDisk();
  const first = await open(disk.mount(), pageCache);
  const log = await first.getOrCreate(keys[0]!, pageCache);
  for (let i = 0; i < 3; i++) append(log, batchOf([`record ${i}`]));
  await first.checkpointHighWatermarks(() => 3);
  disk.failSyncAfter = 0;
  await assert.rejects(log.flush(), StorageError);
  disk.crash('processOnly', prng);
  await open(disk.mount(), pageCache);
  disk.crash('loseUnsynced', prng);
  assert.equal(logOf(await open(disk.mount(), pageCache), 'a').logEndOffset, 3);
});

test('with the marker and no recovery points, even a cleanly closed log is rewritten, as the upgrade notes promise', async () => {
  const disk = newDisk();
  const first = await open(disk.mount());
  const log = await first.getOrCreate(keys[0]!, config);
  append(log, batchOf(['only in the cache']));
  const records = await readAll(log);
  // An earlier release did not notice this failure after its restart.
  const file = disk.open(`${log.directory}/${'0'.repeat(20)}.log`, 'write');
  disk.failSyncAfter = 0;
  assert.throws(() => disk.dataSyncNow(file), StorageError);
  disk.close(file);
  await first.shutdown({ brokerEpoch: 1 });
  disk.close(disk.open(`/one/${failureMarkerFile}`, 'write'));
  disk.unlink(`/one/${recoveryPointFile}`);
  assert.equal((await open(disk.mount())).damagedLogs, 0);
  await expectAfterPowerCut(disk, new Map([[log.name, records]]), 'after the rewrite');
});

test('the copy of a moving log is rewritten after its sync has failed', async () => {
  const large = { ...config, segmentBytes: 1 << 20 };
  const disk = newDisk();
  disk.makeDirectory('/two');
  disk.syncDirectoryNow('/');
  const first = await openSeveral(disk.mount(), {}, large);
  const log = await first.getOrCreate(keys[0]!, large);
  for (let i = 0; i < 5; i++) append(log, batchOfSize(500));
  const records = await readAll(log);
  await first.directories[0]?.flusher.whenIdle();
  const to = first.directories.find((directory) => directory !== first.directoryOf(log)) ?? assert.fail();
  await first.moves.begin(log, to);
  disk.failSyncAfter = 0;
  await assert.rejects(first.moves.run(log, unthrottled), StorageError);
  assert.match(disk.failedSyncs.join(), /-future\/0+\.log$/);
  disk.crash('processOnly', prng);
  disk.unlink(`${to.path}/${failureMarkerFile}`);
  const second = await openSeveral(disk.mount(), {}, large);
  assert.equal((await second.moves.run(logOf(second, 'a'), unthrottled)).kind, 'moved');
  await second.removeDueFiles(Infinity);
  await expectMoved(disk, records, large);
});

async function expectMoved(disk: MemoryFs, records: Buffer, logConfig: LogConfig): Promise<void> {
  disk.crash('loseUnsynced', prng);
  assert.deepEqual(await readAll(logOf(await openSeveral(disk.mount(), {}, logConfig), 'a')), records);
}

test('a producer snapshot and a transaction index whose sync has failed still hold after retention and a power cut', async () => {
  const retained = { ...config, retentionMs: 1 };
  const transactional = { producerId: 8, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  for (let failSyncAfter = 0, hasFailed = true; hasFailed; failSyncAfter++) {
    for (const isRetained of [false, true]) {
      const disk = newDisk();
      const first = await open(disk.mount());
      const log = await first.getOrCreate(keys[0]!, config);
      append(log, batchOf(['once'], { producerId: 7, producerEpoch: 0, baseSequence: 0 }));
      log.appendAsFollower(batchOf(['aborted'], { ...transactional, baseOffset: 1, leaderEpoch: 0 }));
      log.appendAsFollower(
        encodeEndTxnMarker({
          ...transactional,
          isCommit: false,
          coordinatorEpoch: 0,
          timestamp: startMs,
          baseOffset: 2,
          leaderEpoch: 0,
        }),
      );
      await log.flush();
      await first.checkpointRecoveryPoints();
      await first.directories[0]?.flusher.whenIdle();
      disk.failSyncAfter = failSyncAfter;
      log.roll(startMs);
      await first.directories[0]?.flusher.whenIdle();
      hasFailed = disk.failSyncAfter === null;
      disk.failSyncAfter = null;
      disk.crash('processOnly', prng);
      disk.unlink(`/one/${failureMarkerFile}`);
      const second = await open(disk.mount(), isRetained ? retained : config);
      await logOf(second, 'a').upkeep.retain(startMs + 1_000, 3);
      assert.equal(logOf(second, 'a').logStartOffset, isRetained ? 3 : 0);
      await second.checkpointLogStartOffsets();
      await second.removeDueFiles(Infinity);
      disk.crash('loseUnsynced', prng);
      const recovered = logOf(await open(disk.mount()), 'a');
      assert.ok(recovered.hasProducer(7), `after a failed sync of ${disk.failedSyncs.join()}`);
      if (!isRetained) assert.equal(recovered.abortedTransactions(0, 3).length, 1, disk.failedSyncs.join());
    }
  }
});

/** Returns `disk` with one method replaced. */
function overriding(disk: MemoryFs, overrides: Partial<Fs>): Fs {
  return Object.assign(disk.mount(), overrides);
}

test('a sync that fails with ENOSPC takes the log offline, although a full disk is otherwise transient', async () => {
  const disk = new MemoryFs();
  let isFull = false;
  const dataSyncNow: Fs['dataSyncNow'] = (file) => {
    if (isFull) throw new StorageError('noSpace', '', 'ENOSPC: no space left on device, fdatasync');
    disk.dataSyncNow(file);
  };
  const { log, failures } = await openTestLog(overriding(disk, { dataSyncNow }));
  for (const value of ['kept', 'truncated']) append(log, batchOf([value]));
  log.truncateTo(1);
  isFull = true;
  assert.equal(log.appendAsLeader(batchOf(['next']), { leaderEpoch: 1, nowMs: startMs }).kind, 'error');
  assert.ok(log.isOffline);
  assert.match(failures[0]?.message ?? '', /ENOSPC/);
});

test('recovery fails if the kernel evicts a page between its validation and its rewrite', async () => {
  const disk = new MemoryFs();
  const { log } = await openTestLog(disk.mount());
  append(log, batchOf(['only in the cache']));
  disk.crash('processOnly', prng);
  let reads = 0;
  const read: Fs['read'] = async (file, target, position) => {
    const count = await disk.read(file, target, position);
    if (++reads === 2) target.fill(0);
    return count;
  };
  await assert.rejects(openTestLog(overriding(disk, { read }), { hadCleanShutdown: false }), /changed during recovery/);
});
