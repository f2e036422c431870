/** Counts the disk operations that quiet logs cause in a checkpoint, a clean shutdown and a startup. */
import { ManualClock, Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { BackgroundPace } from '../../src/directories/background-pace.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { LogManagerOptions } from '../../src/manager/log-manager-options.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { newUuid, openSeveral } from '../directory-support.ts';
import { append, batchOf, batchOfSize, logOf, readAll, startMs } from '../support.ts';

const count = 20;
const topicId = newUuid();
const unhurried: BackgroundPace = { sleep: () => Promise.resolve(), shouldContinue: () => true };

/** A disk that counts the asynchronous syncs in partition directories. Each takes 4 ms on `clock`. */
class Disk {
  readonly clock = new ManualClock(0, startMs);
  syncs = 0;
  readonly #options: Partial<LogManagerOptions>;
  readonly fs = new MemoryFs({
    latencyMs: (operation, path) => {
      if (!operation.startsWith('sync') || !path.startsWith('/data/t-')) return 0;
      this.syncs++;
      this.clock.advance(4);
      return 0;
    },
  });

  constructor(options: Partial<LogManagerOptions> = {}) {
    this.#options = options;
  }

  async open(options: Partial<LogManagerOptions> = {}): Promise<LogManager> {
    const manager = await openSeveral(this.fs.mount(), {
      directories: ['/data'],
      clock: this.clock,
      ...this.#options,
      ...options,
    });
    this.fs.syncDirectoryNow('/');
    return manager;
  }

  /** Opens a manager with `count` new logs, each with one synced batch of this size. */
  async withLogs(sizeBytes = 100): Promise<LogManager> {
    const manager = await this.open();
    for (let partition = 0; partition < count; partition++) {
      const log = await manager.getOrCreate({ topicName: 't', topicId, partition }, defaultLogConfig);
      if (sizeBytes > 0) append(log, batchOfSize(sizeBytes));
      await log.flush();
    }
    return manager;
  }

  async syncsPerLog(work: () => Promise<unknown>): Promise<number> {
    const before = this.syncs;
    await work();
    return (this.syncs - before) / count;
  }
}

function stop(manager: LogManager): Promise<void> {
  return manager.shutdown({ brokerEpoch: 1 });
}

function checkpoint({ directories: [directory] }: LogManager, pace = unhurried): Promise<void> {
  return directory?.checkpointRecoveryPoints(pace) ?? assert.fail('no directory');
}

function elect(manager: LogManager, epoch: number): void {
  for (const log of manager.logs()) log.assignEpochStartOffset(epoch, log.logEndOffset);
}

for (const sizeBytes of [0, 100, 1_100_000]) {
  test(`a log of ${sizeBytes} bytes that is unchanged since a clean start needs no sync, even after an election`, async () => {
    const disk = new Disk();
    await stop(await disk.withLogs(sizeBytes));
    const manager = await disk.open();
    elect(manager, 3);
    assert.equal(await disk.syncsPerLog(() => checkpoint(manager)), 0);
    assert.equal(await disk.syncsPerLog(() => stop(manager)), 0);
    disk.fs.crash('loseUnsynced', new Prng(1));
    const log = logOf(await disk.open(), 't');
    assert.deepEqual([log.recovery.wasUnclean, log.logEndOffset], [false, Math.min(1, sizeBytes)]);
  });
}

test('after a periodic checkpoint, closing a new log needs syncs only if it is large', async () => {
  const syncsAt = async (sizeBytes: number): Promise<number> => {
    const disk = new Disk();
    const manager = await disk.withLogs(sizeBytes);
    await checkpoint(manager);
    return await disk.syncsPerLog(() => stop(manager));
  };
  assert.deepEqual([await syncsAt(0), await syncsAt(100), await syncsAt(1_100_000)], [0, 0, 3]);
});

test('B8: closing a recovered log syncs its segment and directory, and leaves its unchanged epoch file alone', async () => {
  const disk = new Disk();
  await checkpoint(await disk.withLogs());
  disk.fs.crash('processOnly', new Prng(1));
  const manager = await disk.open();
  assert.equal(await disk.syncsPerLog(() => stop(manager)), 2);
});

test('after a periodic checkpoint, closing a recovered log needs no sync', async () => {
  const disk = new Disk();
  await checkpoint(await disk.withLogs());
  disk.fs.crash('processOnly', new Prng(1));
  const manager = await disk.open();
  await checkpoint(manager);
  while ([...manager.logs()].some((log) => log.current.segments.active.isInherited)) await setImmediate();
  for (const log of manager.logs()) await log.current.commits.settled();
  assert.equal(await disk.syncsPerLog(() => stop(manager)), 0);
});

test('B3: a clean stop syncs a truncation that a killed process has left unsynced', async () => {
  const disk = new Disk();
  logOf(await disk.withLogs(), 't').truncateTo(0);
  disk.fs.crash('processOnly', new Prng(1));
  await stop(await disk.open());
  disk.fs.crash('loseUnsynced', new Prng(1));
  const log = logOf(await disk.open(), 't');
  assert.deepEqual([log.recovery.wasUnclean, log.logEndOffset], [false, 0]);
});

test('B8: closing a log syncs a name that has changed without notice', async () => {
  const disk = new Disk();
  await stop(await disk.withLogs());
  const manager = await disk.open();
  disk.fs.close(disk.fs.open('/data/t-0/marker', 'write'));
  await stop(manager);
  assert.ok(disk.fs.isNameDurable('/data/t-0/marker'));
});

test("B6: an election's epoch is checkpointed once it has a record", async () => {
  const disk = new Disk();
  const manager = await disk.withLogs();
  await checkpoint(manager);
  elect(manager, 3);
  await checkpoint(manager);
  const log = logOf(manager, 't');
  append(log, batchOf(['a']), 3);
  await log.flush();
  assert.equal(log.recoveryPoint, 1);
  await checkpoint(manager);
  assert.equal(log.recoveryPoint, 2);
  assert.equal(Buffer.from(disk.fs.contentOf('/data/t-0/leader-epoch-checkpoint') ?? []).toString(), '0\n2\n0 0\n3 1\n');
});

test('a periodic checkpoint leaves the disk idle for most of its time', async () => {
  const disk = new Disk();
  const manager = await disk.withLogs();
  const bursts: number[] = [];
  let [syncsBefore, sleptMs] = [disk.syncs, 0];
  const sleep = (delayMs: number): Promise<void> => {
    bursts.push(disk.syncs - syncsBefore);
    syncsBefore = disk.syncs;
    sleptMs += delayMs;
    return Promise.resolve();
  };
  assert.equal(await disk.syncsPerLog(() => checkpoint(manager, { ...unhurried, sleep })), 2);
  assert.deepEqual(new Set(bursts), new Set([6]));
  assert.equal(sleptMs, bursts.length * 3 * 6 * 4);
  assert.equal(bursts.length, Math.floor(count / 3));
});

test('B6: a checkpoint that ends early advances only the logs whose epochs it wrote, and the next continues', async () => {
  const disk = new Disk();
  const manager = await disk.withLogs();
  for (const expected of [1, 2]) {
    await checkpoint(manager, { ...unhurried, shouldContinue: () => false });
    assert.equal([...manager.logs()].filter(({ recoveryPoint }) => recoveryPoint === 1).length, expected);
  }
});

const small = { maxUnindexedBytes: 7_000 };

function derivedFiles({ fs }: Disk): string[] {
  return fs.list('/data/t-0').filter((name) => /\.(index|timeindex|snapshot)$/.test(name));
}

test('a clean start lists the directory of a small log once, and reads its segment once', async (context) => {
  const disk = new Disk(small);
  await stop(await disk.withLogs());
  const [list, read, readSmall] = (['list', 'read', 'readSmall'] as const).map((name) => context.mock.method(disk.fs, name));
  assert.equal(await disk.syncsPerLog(() => disk.open()), 0);
  assert.equal(list?.mock.calls.filter(({ arguments: [path] }) => path === '/data/t-0').length, 1);
  const reads = [...(read?.mock.calls ?? []), ...(readSmall?.mock.calls ?? [])];
  assert.equal(reads.filter(({ arguments: [, target] }) => target?.length === batchOfSize(100).length).length, count);
});

test('B4, B5: a small log closes without index files and a snapshot, and gets them once it has grown', async () => {
  const disk = new Disk(small);
  let manager = await disk.withLogs();
  for (const [producerId, files] of [0, 0, 3].entries()) {
    append(logOf(manager, 't'), batchOfSize(3_000, { producerId, producerEpoch: 0, baseSequence: 0 }));
    const expected = await contentOf(logOf(manager, 't'));
    await stop(manager);
    assert.equal(derivedFiles(disk).length, files);
    manager = await disk.open();
    assert.deepEqual(await contentOf(logOf(manager, 't')), expected);
    assert.equal(logOf(manager, 't').recovery.wasUnclean, false);
  }
});

test('B4: a small log that has index files keeps them up to date', async () => {
  const disk = new Disk();
  await stop(await disk.withLogs());
  const manager = await disk.open(small);
  append(logOf(manager, 't'), batchOf(['a'], { timestamp: startMs + 5_000 }));
  await stop(manager);
  assert.equal(logOf(await disk.open(), 't').recovery.rebuiltIndexes, 0);
});

test('B4: a power cut after a clean stop does not hide a max timestamp in the middle of a log', async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const disk = new Disk();
    let manager = await disk.open();
    await manager.getOrCreate({ topicName: 't', topicId, partition: 0 }, { ...defaultLogConfig, indexIntervalBytes: 0 });
    append(logOf(manager, 't'), batchOf(['first'], { timestamp: startMs }));
    await stop(manager);
    await disk.fs.syncDirectory('/data/t-0');
    for (const name of derivedFiles(disk)) {
      const file = disk.fs.open(`/data/t-0/${name}`, 'write');
      disk.fs.dataSyncNow(file);
      disk.fs.close(file);
    }
    manager = await disk.open();
    for (const timestamp of [startMs + 1_000, startMs, startMs, startMs])
      append(logOf(manager, 't'), batchOf(['x'.repeat(5_000)], { timestamp }));
    const expected = await logOf(manager, 't').maxTimestampOffset();
    await stop(manager);
    disk.fs.crash('random', new Prng(seed));
    assert.deepEqual(await logOf(await disk.open(), 't').maxTimestampOffset(), expected, `seed ${seed}`);
  }
});

test('B1, B4, B5: kills and clean stops in any order, and then a power cut, leave every log intact', async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const prng = new Prng(seed);
    const disk = new Disk(seed % 2 === 0 ? small : {});
    const onDamagedFile = (damage: unknown): never => assert.fail(`seed ${seed}: ${JSON.stringify(damage)}`);
    let manager = await disk.open();
    await manager.getOrCreate({ topicName: 't', topicId, partition: 0 }, defaultLogConfig);
    let epoch = 0;
    for (let run = 0; run < 5; run++) {
      const log = logOf(manager, 't');
      for (let step = prng.below(6); step > 0; step--) {
        const choice = prng.below(10);
        if (choice < 4) append(log, batchOfSize(3_000, { producerId: ++epoch, producerEpoch: 0, baseSequence: 0 }), epoch);
        else if (choice < 6) elect(manager, ++epoch);
        else if (choice < 7) log.truncateTo(prng.below(log.logEndOffset + 1));
        else if (choice < 8) log.roll(startMs);
        else await checkpoint(manager);
      }
      const expected = await contentOf(log);
      const isClean = prng.chance(0.6);
      if (isClean) await stop(manager);
      // Until the journal has recorded a truncation, recovery must assume that the records in it are missing from the log.
      else await manager.directories[0]?.journal.writeControlEntries();
      disk.fs.crash(isClean && prng.chance(0.7) ? (prng.chance(0.5) ? 'random' : 'loseUnsynced') : 'processOnly', prng);
      manager = await disk.open({ onDamagedFile });
      assert.deepEqual(await contentOf(logOf(manager, 't')), expected, `seed ${seed}`);
      if (isClean) assert.equal(logOf(manager, 't').recovery.wasUnclean, false, `seed ${seed}`);
    }
  }
});

async function contentOf(log: PartitionLog): Promise<unknown> {
  return {
    bytes: await readAll(log),
    epochs: log.leaderEpochs.filter(({ startOffset }) => startOffset < log.logEndOffset),
    producerIds: log.producerIds().sort(),
    maxTimestamp: await log.maxTimestampOffset(),
  };
}
