/** Counts the fsyncs, the bytes and the virtual time that appends take on a volume with 250 fsyncs per second. */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StorageError } from '../../src/disk/fs.ts';
import { maxFileBytesOn, targetFileBytes } from '../../src/journal/journal-pacing.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import { append, batchOfSize, startMs } from '../support.ts';
import { ModelledVolume, syncMs } from './modelled-volume.ts';

test('a small append waits for the fsync in progress and one more, however many logs are written', async () => {
  for (const count of [1, 2, 4, 12, 100]) {
    for (const appendsPerSecond of [200, 500, 900]) {
      const volume = new ModelledVolume();
      const result = await volume.run(await volume.openWithLogs(count), { seconds: 0.5, appendsPerSecond });
      assert.ok(result.maxWaitMs <= 2 * syncMs, `${count} logs at ${appendsPerSecond}/s: ${JSON.stringify(result)}`);
    }
  }
});

test('large batches, and the appends of a single log, are written once', async () => {
  for (const [count, batchBytes] of [
    [12, 70_000],
    [3, 40_000],
    [1, 1_000],
  ] as const) {
    const volume = new ModelledVolume();
    const manager = await volume.openWithLogs(count);
    const { journalBytes } = volume;
    await volume.run(manager, { seconds: 0.2, appendsPerSecond: 300, batchBytes });
    assert.ok(volume.journalBytes - journalBytes < batchBytes, `${count} logs`);
  }
});

test('settling adds at most one fsync to each round, and one per log to each journal file', async () => {
  const volume = new ModelledVolume();
  const manager = await volume.openWithLogs(30, { maxJournalBytes: 1 << 20 });
  const result = await volume.run(manager, { seconds: 3, appendsPerSecond: 2_000 });
  assert.ok(result.maxWaitMs <= 4 * syncMs && result.segmentSyncs <= 30 * 6, JSON.stringify(result));
  assert.ok(volume.journalBytes < 2.1 * (1 << 20));
  await volume.expectNoLossInPowerCut(manager);
});

test('beyond the capacity of the disk, throughput stays level and the journal stays within its limit', async () => {
  let best = 0;
  for (const appendsPerSecond of [1_500, 3_000, 30_000]) {
    const volume = new ModelledVolume();
    const manager = await volume.openWithLogs(100, { maxJournalBytes: 1 << 19 });
    const result = await volume.run(manager, { seconds: 3, appendsPerSecond, batchBytes: 450, maxPending: 100 });
    const lowest = Math.min(...result.durablePerSecond);
    assert.ok(lowest > 0.9 * Math.max(best, 1_500), `${appendsPerSecond}/s: ${JSON.stringify(result)}`);
    best = Math.max(best, lowest);
    assert.ok(volume.journalBytes < 2.3 * (1 << 19));
    await volume.expectNoLossInPowerCut(manager);
  }
});

test('a busy log is settled before much of it is unsynced', async () => {
  const volume = new ModelledVolume();
  const manager = await volume.openWithLogs(2);
  await volume.run(manager, { seconds: 1, appendsPerSecond: 2_000, batchBytes: 3_000 });
  for (const log of manager.logs()) assert.ok((log.logEndOffset - log.current.durable.syncedOffset) * 3_000 <= 1 << 20);
});

test('neither a clean restart nor a config change makes appends wait for an fsync of every log', async () => {
  const volume = new ModelledVolume();
  await (await volume.openWithLogs(50)).shutdown({ brokerEpoch: 1 });
  const manager = await volume.open();
  assert.equal((await volume.run(manager, { seconds: 0.2, appendsPerSecond: 2_000 })).segmentSyncs, 0);
  for (const log of manager.logs()) log.updateConfig(defaultLogConfig);
  assert.equal((await volume.run(manager, { seconds: 0.2, appendsPerSecond: 2_000 })).segmentSyncs, 0);
  await volume.expectNoLossInPowerCut(manager);
});

test('B1: the journal keeps the records of logs that go offline before they are synced', async () => {
  const volume = new ModelledVolume();
  const manager = await volume.openWithLogs(5);
  for (const log of manager.logs()) {
    log.current.flusher.markDirty(log);
    log.goOffline(new StorageError('io', '/data', 'the disk does not respond'));
  }
  await manager.directories[0]?.flusher.whenIdle();
  await manager.directories[0]?.journal.busy;
  await volume.expectNoLossInPowerCut(manager);
});

test('recovery syncs each journaled log and its directory once', async () => {
  for (const mode of ['processOnly', 'loseUnsynced'] as const) {
    const volume = new ModelledVolume();
    await volume.openWithLogs(50);
    volume.disk.crash(mode, new Prng(1));
    const { syncCount } = volume.disk;
    await (await volume.open()).directories[0]?.flusher.whenIdle();
    assert.ok(volume.disk.syncCount - syncCount < 50 * 2 + 10, `${mode}: ${volume.disk.syncCount - syncCount} fsyncs`);
  }
});

test('logs that reach segment.ms together take turns to roll, for at most 1 % of that time', async () => {
  const manager = await new ModelledVolume().openWithLogs(10, {}, { ...defaultLogConfig, segmentMs: 100_000 });
  const rolled = [];
  for (const ageMs of [100_000, 100_001, 100_002, 101_001]) {
    for (const log of manager.logs()) append(log, batchOfSize(100, { timestamp: startMs + ageMs }));
    await manager.directories[0]?.flusher.whenIdle();
    rolled.push([...manager.logs()].filter((log) => log.segmentCount === 2).length);
  }
  assert.deepEqual(rolled, [0, 1, 2, 10]);
});

test('a journal file grows with the number of logs, up to its limit and a share of the disk', () => {
  const sizeMib = (logs: number, diskGib: number) => targetFileBytes(logs, maxFileBytesOn(diskGib * 2 ** 30)) >> 20;
  assert.deepEqual([sizeMib(12, 100), sizeMib(1_000, 100), sizeMib(10_000, 100), sizeMib(10_000, 4)], [32, 250, 512, 81]);
});
