/** Tests that an old copy of a checkpoint is not applied to a topic that has been recreated with the same name. */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { encodeCheckpoint } from '../../src/files/checkpoint-file.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import { dying, keyOf, openSeveral } from '../directory-support.ts';
import { append, batchOf, logOf, putFile } from '../support.ts';

async function open(disk: MemoryFs) {
  const reported: string[] = [];
  const manager = await openSeveral(disk.mount(), {
    directories: ['/data'],
    onDamagedFile: ({ path }) => void reported.push(basename(path)),
  });
  return { manager, reported };
}

/** A stopped directory with a new topic `t`. Its records below `deleted` count as deleted and compacted. */
async function diskWith(records: number, deleted: number): Promise<MemoryFs> {
  const disk = new MemoryFs();
  const { manager } = await open(disk);
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  for (let i = 0; i < records; i++) append(log, batchOf(['v']));
  await log.flush();
  log.advanceLogStartOffset(deleted, records);
  log.current.segments.compactedOffset = deleted;
  await manager.directoryOf(log)?.checkpointCompactedOffsets();
  await manager.checkpointHighWatermarks(() => records);
  await manager.shutdown({ brokerEpoch: 1 });
  return disk;
}

for (const kind of ['log-start', 'recovery-point', 'replication', 'cleaner']) {
  const file = `${kind}-offset-checkpoint`;
  test(`an entry of ${file} for an earlier topic with the same name is ignored and reported once`, async () => {
    for (const staleOffset of [5, 20]) {
      const disk = await diskWith(8, 0);
      putFile(disk, `/data/${file}`, (await diskWith(staleOffset, staleOffset)).contentOf(`/data/${file}`) ?? assert.fail());
      const { manager, reported } = await open(disk);
      const log = logOf(manager, 't');
      assert.deepEqual([log.logStartOffset, log.logEndOffset, log.current.segments.compactedOffset], [0, 8, 0]);
      assert.equal(manager.highWatermarkCheckpoint(log), kind === 'replication' ? 0 : 8);
      const isIneligible = kind === 'log-start' || kind === 'recovery-point';
      assert.deepEqual([reported, log.upkeep.hasSalvage, manager.damagedLogs > 0], [[file], false, isIneligible]);
      manager.abandon();
      assert.deepEqual((await open(disk)).reported, []);
    }
  });
}

test('a crash at any step of recreating a topic is not reported as damage', async () => {
  for (const mode of ['processOnly', 'random'] as const) {
    for (let lastStep = 0, isCreated = false; !isCreated; lastStep++) {
      const disk = await diskWith(8, 2);
      disk.syncDirectoryNow('/');
      let stepsLeft = Infinity;
      const fs = dying(
        disk.mount(),
        () => stepsLeft-- === 0,
        () => disk.crash(mode, new Prng(lastStep)),
      );
      const running = await openSeveral(fs, { directories: ['/data'] });
      await running.remove(logOf(running, 't'));
      stepsLeft = lastStep;
      isCreated = await running.getOrCreate(keyOf('t'), defaultLogConfig).then(
        () => true,
        () => false,
      );
      stepsLeft = Infinity;
      disk.crash(mode, new Prng(lastStep));
      const { manager, reported } = await open(disk);
      assert.deepEqual([manager.damagedLogs, reported], [0, []], `${mode} at step ${lastStep}`);
    }
  }
});

test('a log start offset from an older release applies, and a restart does not confirm it', async () => {
  const disk = await diskWith(8, 0);
  putFile(disk, '/data/log-start-offset-checkpoint', encodeCheckpoint(['t 0 5']));
  for (const [restart, isUnconfirmed] of [true, true, false].entries()) {
    const { manager, reported } = await open(disk);
    const log = logOf(manager, 't');
    assert.deepEqual([log.logStartOffset, log.hasUnconfirmedStart, reported], [5, isUnconfirmed, []]);
    if (restart === 1) log.confirmStart();
    await manager.shutdown({ brokerEpoch: 1 });
  }
});

test('a log start offset without a topic id does not delete a log that was closed below it', async () => {
  const disk = await diskWith(8, 0);
  putFile(disk, '/data/log-start-offset-checkpoint', encodeCheckpoint(['t 0 20']));
  const { manager, reported } = await open(disk);
  const log = logOf(manager, 't');
  assert.deepEqual([log.logStartOffset, log.logEndOffset, reported], [0, 8, ['log-start-offset-checkpoint']]);
});

test('a log start offset below the first leader epoch is blamed on its own checkpoint', async () => {
  const disk = await diskWith(8, 5);
  putFile(disk, '/data/log-start-offset-checkpoint', encodeCheckpoint(['t 0 2']));
  assert.deepEqual((await open(disk)).reported, ['log-start-offset-checkpoint']);
});
