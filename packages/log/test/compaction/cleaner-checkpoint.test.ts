/** Tests that the cleaner's checkpoint does not outlive the records that it describes, and does no harm if it is wrong. */
import { Prng } from '@jackdaw/base';
import { batchSizeInBytes, decodeRecords, eachBatch, encodeBatch, type Codecs } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { append, logOf, putFile, readAll, startMs } from '../support.ts';

const config = { ...defaultLogConfig, isCompact: true, isDelete: false };
const codecs: Codecs = { compress: () => assert.fail(), decompress: () => assert.fail() };
const open = (disk: MemoryFs): Promise<LogManager> => openSeveral(disk.mount(), { directories: ['/data'] }, config);

/** Writes each record to its own segment. A leading minus sign makes a tombstone. */
async function write(log: PartitionLog, keys: readonly string[]): Promise<void> {
  for (const key of keys) {
    const value = key.startsWith('-') ? null : Buffer.from('v');
    append(log, encodeBatch({ records: [{ key: Buffer.from(key.replace('-', '')), value, timestamp: startMs }] }));
    log.roll(startMs);
  }
  await log.flush();
}

/** A stopped directory whose checkpoint claims that the whole log is compacted. */
async function diskWith(keys: readonly string[]): Promise<MemoryFs> {
  const disk = new MemoryFs();
  const manager = await open(disk);
  const log = await manager.getOrCreate(keyOf('t'), config);
  await write(log, keys);
  log.current.segments.compactedOffset = keys.length;
  await manager.directoryOf(log)?.checkpointCompactedOffsets();
  await manager.shutdown({ brokerEpoch: 1 });
  disk.syncDirectoryNow('/');
  return disk;
}

async function keysOf(log: PartitionLog): Promise<string[]> {
  const bytes = await readAll(log, 0);
  const batches = [...eachBatch(bytes)].map((at) => bytes.subarray(at, at + batchSizeInBytes(bytes, at)));
  const records = batches.flatMap((batch) => decodeRecords(batch, codecs, { maxDecompressedBytes: 1 << 20 }));
  return records.map(({ key }) => Buffer.from(key ?? []).toString());
}

const secondSegment = '/data/t-0/00000000000000000001.log';
const shrinks: Record<string, { damage?: (disk: MemoryFs) => void; truncate?: (log: PartitionLog) => void; kept: number }> = {
  'recovery from a missing segment': { damage: (disk) => disk.unlink(secondSegment), kept: 0 },
  'recovery from a shortened segment': { damage: (disk) => putFile(disk, secondSegment, new Uint8Array(30)), kept: 0 },
  'a truncation': { truncate: (log) => log.truncateTo(1), kept: 1 },
  'a full refetch': { truncate: (log) => log.truncateFullyAndStartAt(0), kept: 0 },
};

for (const [what, { damage, truncate, kept }] of Object.entries(shrinks)) {
  test(`records that are fetched after ${what} do not count as compacted, even after a crash`, async () => {
    const disk = await diskWith(['a', 'b', 'c']);
    damage?.(disk);
    const manager = await open(disk);
    const log = logOf(manager, 't');
    await log.upkeep.discardSalvage();
    truncate?.(log);
    assert.equal(log.current.segments.compactedOffset, kept);
    await write(log, ['a', 'b', '-a', 'c']);
    manager.abandon();
    disk.crash('processOnly', new Prng(1));
    assert.equal(logOf(await open(disk), 't').current.segments.compactedOffset, kept);
  });
}

for (const maxKeys of [100, 2, 1]) {
  test(`B15: a wrong checkpoint does not bring deleted keys back, with room for ${maxKeys} keys`, async () => {
    const log = logOf(await open(await diskWith(['a', 'b', 'kept', '-a', '-b'])), 't');
    const added = ['u', 'v', 'w', 'x', 'y'];
    for (const [round, key] of added.entries()) {
      await write(log, [key]);
      await log.syncOnce();
      const nowMs = startMs + round * 2 * config.deleteRetentionMs;
      const range = log.upkeep.compactionRange(nowMs, log.logEndOffset) ?? assert.fail();
      const options = {
        codecs,
        nowMs,
        maxKeys,
        random: new Prng(1),
        throttle: () => Promise.resolve(),
        shouldContinue: () => true,
      };
      assert.equal((await log.upkeep.compact(range, options)).kind, 'compacted');
    }
    assert.deepEqual(await keysOf(log), ['kept', ...added]);
  });
}
