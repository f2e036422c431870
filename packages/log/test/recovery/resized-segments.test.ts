/** Tests that recovery notices a closed segment whose batches are all valid, but whose size has changed. */
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { encodeCheckpoint } from '../../src/files/checkpoint-file.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { batchOfSize, logOf, putFile } from '../support.ts';

const config = { ...defaultLogConfig, segmentBytes: 1_700, isCompact: true };
const segment = '/data/t-0/00000000000000000000.log';

async function open(disk: MemoryFs) {
  const reported: string[] = [];
  const onDamagedFile = ({ path }: { path: string }): void => void reported.push(basename(path));
  return { manager: await openSeveral(disk.mount(), { directories: ['/data'], onDamagedFile }, config), reported };
}

/** Writes three segments of four batches, then gives the first one `count` batches of another size. */
async function withFirstSegmentOf(count: number, sizeBytes: number): Promise<MemoryFs> {
  const disk = new MemoryFs();
  const { manager } = await open(disk);
  const log = await manager.getOrCreate(keyOf('t'), config);
  for (let baseOffset = 0; baseOffset < 12; baseOffset++) log.appendAsFollower(batchOfSize(400, { baseOffset, leaderEpoch: 0 }));
  await manager.shutdown({ brokerEpoch: 1 });
  const batches = Array.from({ length: count }, (_, baseOffset) => batchOfSize(sizeBytes, { baseOffset, leaderEpoch: 0 }));
  putFile(disk, segment, Buffer.concat(batches));
  return disk;
}

const cases = [
  { what: 'cut between two batches', count: 3, sizeBytes: 400, lost: [{ firstOffset: 3, lastOffset: 3 }] },
  { what: 'replaced by a larger version', count: 4, sizeBytes: 420, lost: [] },
];

for (const { what, count, sizeBytes, lost } of cases) {
  test(`a closed segment that is ${what} is reported once, and a sole replica keeps the rest`, async () => {
    const disk = await withFirstSegmentOf(count, sizeBytes);
    const { manager, reported } = await open(disk);
    assert.deepEqual([reported, manager.damagedLogs > 0], [[basename(segment)], true]);
    assert.deepEqual(await logOf(manager, 't').upkeep.salvage(1), { lost });
    assert.equal(logOf(manager, 't').logEndOffset, 12);
    await manager.shutdown({ brokerEpoch: 2 });
    assert.deepEqual((await open(disk)).reported, []);
  });
}

test('a segment that an older release compacted after a rollback is not damage', async () => {
  const disk = await withFirstSegmentOf(4, 100);
  putFile(disk, '/data/recovery-point-offset-checkpoint', encodeCheckpoint(['t 0 12']));
  for (let restart = 0; restart < 2; restart++) {
    const { manager, reported } = await open(disk);
    assert.deepEqual([reported, manager.damagedLogs], [[], 0]);
    await manager.shutdown({ brokerEpoch: 2 });
  }
});

test('a closed segment that is cut inside a batch is truncated before that batch', async () => {
  const disk = await withFirstSegmentOf(4, 400);
  putFile(disk, segment, (disk.contentOf(segment) ?? assert.fail()).slice(0, 900));
  const log = logOf((await open(disk)).manager, 't');
  assert.equal(log.sizeBytes, 800);
  assert.deepEqual(await log.upkeep.salvage(1), { lost: [{ firstOffset: 2, lastOffset: 3 }] });
});

test('an old copy of a segment and its size file is reported if compaction has since merged later segments into it', async () => {
  const disk = await withFirstSegmentOf(4, 400);
  // The old copy ends at offset 4, and the merged segment's successor starts at offset 8.
  for (const name of disk.list('/data/t-0')) if (name.startsWith('00000000000000000004.')) disk.unlink(`/data/t-0/${name}`);
  const { manager, reported } = await open(disk);
  assert.deepEqual([reported, manager.damagedLogs > 0], [[basename(segment)], true]);
  assert.deepEqual(await logOf(manager, 't').upkeep.salvage(1), { lost: [{ firstOffset: 4, lastOffset: 7 }] });
  assert.equal(logOf(manager, 't').logEndOffset, 12);
  await manager.shutdown({ brokerEpoch: 2 });
  assert.deepEqual((await open(disk)).reported, []);
});
