/**
 * Tests a power cut at a roll, and what happens if recovery then fails to restore the journal's records. To provoke that, the
 * tests wrongly tell recovery that the log may have gaps.
 */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { journalFiles, segmentFileName } from '../../src/files/file-names.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManagerOptions } from '../../src/manager/log-manager-options.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { append, batchOf, flipByte, logOf, putFile, readAll } from '../support.ts';

const key = keyOf('t');
const keptPath = '/data/t-0/unrestored-batches';

function open(disk: MemoryFs, options: Partial<LogManagerOptions> = {}) {
  return openSeveral(disk.mount(), { directories: ['/data'], ...options });
}

/** Both logs have six durable records, of which the last four are only in the journal. The first record of `t` is deleted. */
async function journaledLogs() {
  const disk = new MemoryFs();
  const manager = await open(disk);
  disk.syncDirectoryNow('/');
  const log = await manager.getOrCreate(key, defaultLogConfig);
  const other = await manager.getOrCreate(keyOf('other'), defaultLogConfig);
  for (let offset = 0; offset < 6; offset++) {
    for (const one of [log, other]) append(one, batchOf([`record ${offset}`]));
    if (offset < 2) await Promise.all([log.flush(), other.flush()]);
    await manager.directories[0]?.flusher.whenIdle();
  }
  log.advanceLogStartOffset(1, 6);
  await manager.checkpointLogStartOffsets();
  assert.deepEqual([log.current.durable.syncedOffset, log.durableOffset], [2, 6]);
  return { disk, manager, log, other, records: await readAll(log), journaled: await readAll(log, 2) };
}

/** Leaves the name of a new segment at offset 6, but not the end of the old one. */
async function cutAtRoll() {
  const written = await journaledLogs();
  written.disk.crash('loseUnsynced', new Prng(1));
  putFile(written.disk, `/data/t-0/${segmentFileName(6, '.log')}`, new Uint8Array(0));
  return written;
}

test('B1: a power cut at a roll loses no journaled record, whatever the default cleanup policy', async () => {
  for (const isCompact of [false, true]) {
    const { disk, records } = await cutAtRoll();
    const manager = await open(disk, { defaultConfig: { ...defaultLogConfig, isCompact } });
    assert.deepEqual([await readAll(logOf(manager, 't')), manager.damagedLogs, manager.unreadable], [records, 0, []]);
  }
});

test('B22: a log that lacks journaled records is withheld, and its records are kept', async () => {
  const { disk, journaled } = await cutAtRoll();
  let isJournalLeftAtDamage = false;
  const onDamage = (): void => void (isJournalLeftAtDamage = disk.stat(`/data/${journalFiles[0]}`) !== null);
  let manager = await open(disk, { mayHaveGaps: () => true, onDamage });
  assert.ok(isJournalLeftAtDamage);
  for (const stop of ['crash', 'clean', 'none']) {
    assert.deepEqual(Buffer.from(disk.contentOf(keptPath) ?? []), journaled);
    assert.deepEqual([manager.get('t', 0), manager.unreadable.map(({ directory }) => directory)], [undefined, ['/data/t-0']]);
    await assert.rejects(manager.getOrCreate(key, defaultLogConfig), /is offline, .* kept in unrestored-batches/);
    assert.deepEqual([logOf(manager, 'other').logEndOffset, manager.failed], [6, []]);
    await manager.checkpointLogStartOffsets();
    if (stop === 'clean') await manager.shutdown({ brokerEpoch: 1 });
    disk.crash('loseUnsynced', new Prng(1));
    if (stop !== 'none') manager = await open(disk, { mayHaveGaps: () => true });
  }
  disk.unlink(keptPath);
  const log = await (await open(disk, { mayHaveGaps: () => true })).getOrCreate(key, defaultLogConfig);
  assert.deepEqual([log.logStartOffset, log.logEndOffset], [1, 6]);
});

test('B22: a withheld log starts empty once its directory is gone, and counts as lost', async () => {
  const { disk } = await cutAtRoll();
  await (await open(disk, { mayHaveGaps: () => true })).shutdown({ brokerEpoch: 1 });
  await disk.moveDirectory('/data/t-0', '/elsewhere');
  const manager = await open(disk);
  assert.deepEqual([manager.missing, (await manager.getOrCreate(key, defaultLogConfig)).logEndOffset], [['/data/t-0'], 0]);
});

test('B22: a new topic with the name of a withheld log sets that log aside', async () => {
  const { disk } = await cutAtRoll();
  const manager = await open(disk, { mayHaveGaps: () => true });
  assert.equal((await manager.getOrCreate(keyOf('t'), defaultLogConfig)).logEndOffset, 0);
  const stray = disk.list('/data').find((name) => name.endsWith('-stray'));
  assert.deepEqual(
    [disk.list(`/data/${stray}`).includes('unrestored-batches'), manager.directories[0]?.withheld.size],
    [true, 0],
  );
});

test('B3: the batches after a corrupt one in the journal are salvaged, and leave no gap in the log', async () => {
  const { disk, manager, log, other } = await journaledLogs();
  const position = log.sizeBytes;
  // The journal reads a follower's large appends back from the segment.
  for (const baseOffset of [6, 7]) log.appendAsFollower(batchOf(['x'.repeat(5_000)], { baseOffset, leaderEpoch: 0 }));
  append(other, batchOf(['value']));
  flipByte(disk, log.current.segments.active.path('.log'), position + 100);
  await manager.directories[0]?.flusher.whenIdle();
  disk.crash('loseUnsynced', new Prng(1));
  const again = await open(disk);
  const restored = logOf(again, 't');
  assert.deepEqual([restored.logEndOffset, restored.upkeep.hasSalvage, again.damagedLogs], [6, true, 1]);
});
