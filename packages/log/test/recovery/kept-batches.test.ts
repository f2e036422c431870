/** Recovery never discards an intact batch without keeping a copy and reporting it (B3). */
import { Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { batchOf, logOf, putFile, readAll, startMs } from '../support.ts';

const open = (disk: MemoryFs) => openSeveral(disk.mount(), { directories: ['/data'] });
const segmentAt = (baseOffset: number) => `/data/t-0/${String(baseOffset).padStart(20, '0')}.log`;

function batches(name: string, from: number, to: number): Buffer {
  const value = (offset: number) => `${name} ${offset}`.padEnd(1_500);
  return Buffer.concat(
    Array.from({ length: to - from }, (_, i) => batchOf([value(from + i)], { baseOffset: from + i, leaderEpoch: 0 })),
  );
}

function durableContent(disk: MemoryFs, path: string | undefined): Buffer {
  return Buffer.from(disk.cloneDurable().contentOf(path ?? '') ?? []);
}

/** A cleanly closed log with offsets 0 to 9, which has rolled at offset 6. */
async function closedLog(): Promise<MemoryFs> {
  const disk = new MemoryFs();
  const manager = await open(disk);
  disk.syncDirectoryNow('/');
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  log.appendAsFollower(batches('real', 0, 6));
  log.roll(startMs);
  log.appendAsFollower(batches('real', 6, 10));
  await manager.shutdown({ brokerEpoch: 1 });
  return disk;
}

test('a salvage keeps the batches whose offsets a segment of another log has taken', async () => {
  const disk = await closedLog();
  putFile(disk, segmentAt(4), batches('foreign', 4, 8));
  const log = logOf(await open(disk), 't');
  const { discarded } = await log.upkeep.salvage(1);
  const everything = Buffer.concat([await readAll(log), durableContent(disk, discarded?.path)]);
  for (let offset = 0; offset < 10; offset++) assert.ok(everything.includes(batches('real', offset, offset + 1)), `${offset}`);
  for (let offset = 4; offset < 8; offset++) assert.ok(everything.includes(batches('foreign', offset, offset + 1)), `${offset}`);
  assert.equal(discarded?.batchCount, 4);
});

test('a repeated salvage does not report the batches that its first attempt appended', async () => {
  const disk = await closedLog();
  disk.flipBit(segmentAt(0), 8 * 2_000);
  const first = logOf(await open(disk), 't');
  const interrupt = () => assert.fail('the broker is killed');
  await assert.rejects(first.upkeep.salvage(1, { report: interrupt }), /killed/);
  disk.crash('processOnly', new Prng(1));
  const second = logOf(await open(disk), 't');
  assert.equal((await second.upkeep.salvage(1)).discarded, undefined);
  assert.equal(second.logEndOffset, 10);
});

for (const isRolled of [false, true]) {
  test(`the batches after a torn write are kept, ${isRolled ? 'in a later segment' : 'in the same segment'}`, async () => {
    const disk = await closedLog();
    await open(disk);
    disk.crash('processOnly', new Prng(1));
    const torn = batches('real', 10, 11).fill(0, 200);
    const later = batches('real', 11, 13);
    putFile(disk, segmentAt(6), Buffer.concat([batches('real', 6, 10), torn, ...(isRolled ? [] : [later])]));
    if (isRolled) putFile(disk, segmentAt(11), later);
    const { logEndOffset, recovery } = logOf(await open(disk), 't');
    assert.equal(logEndOffset, 10);
    assert.deepEqual(recovery.kept, {
      path: segmentAt(6).replace('.log', '.damaged'),
      batchCount: 2,
      firstOffset: 11,
      lastOffset: 12,
    });
    assert.deepEqual(durableContent(disk, recovery.kept?.path), later);
  });
}

test('a torn write at the end of a log leaves no file', async () => {
  const disk = await closedLog();
  await open(disk);
  disk.crash('processOnly', new Prng(1));
  putFile(disk, segmentAt(6), batches('real', 6, 11).subarray(0, -100));
  assert.equal(logOf(await open(disk), 't').recovery.kept, null);
  assert.ok(!disk.list('/data/t-0').some((name) => name.endsWith('.damaged')));
});
