/** Tests a corrupt base offset together with damage to another batch. No other batch is lost, and none moves (B3). */
import { Prng } from '@jackdaw/base';
import { batchBaseOffset, batchCrc, batchRecordsCount, eachBatch, encodeBatch } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { segmentFileName } from '../../src/files/file-names.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import { keyOf, openSeveral } from '../directory-support.ts';
import { logOf, putFile, readAll, startMs } from '../support.ts';

const recordsPerBatch = 3;
const batchesPerSegment = 5;
const batchCount = 2 * batchesPerSegment;
const endOffset = batchCount * recordsPerBatch;
const batches = Array.from({ length: batchCount }, (_, i) => {
  const record = { key: Buffer.from(`key ${i}`), value: Buffer.alloc(40, 0x30 + i), timestamp: startMs };
  const records = Array.from({ length: recordsPerBatch }, () => record);
  return encodeBatch({ records, baseOffset: i * recordsPerBatch, leaderEpoch: 0 });
});
const batchBytes = batches[0]?.length ?? 0;
const baseOffsetByCrc = new Map(batches.map((batch) => [batchCrc(batch, 0), batchBaseOffset(batch, 0)]));

type Fault = (batch: Buffer) => void;

const flip =
  (position: number, bit: number): Fault =>
  (batch) =>
    void batch.writeUInt8(batch.readUInt8(position) ^ (1 << bit), position);

const faults: Record<string, Fault> = {
  'a record': flip(100, 0),
  'the base offset': flip(7, 6),
  'the last offset delta and a record': (batch) => [flip(26, 2), flip(100, 0)].forEach((fault) => fault(batch)),
  'the whole header': (batch) => void batch.fill(0xa5, 0, 61),
};

/** Two synced segments, of which recovery scans both. */
async function crashedDisk(): Promise<MemoryFs> {
  const disk = new MemoryFs();
  const manager = await openSeveral(disk.mount(), { directories: ['/data'] });
  disk.syncDirectoryNow('/');
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  await manager.checkpointRecoveryPoints();
  for (const [i, batch] of batches.entries()) {
    if (i === batchesPerSegment) log.roll(startMs);
    log.appendAsFollower(batch.slice());
  }
  await log.flush();
  await manager.checkpointHighWatermarks(() => endOffset);
  disk.crash('processOnly', new Prng(1));
  return disk;
}

function damage(disk: MemoryFs, index: number, fault: Fault): void {
  const first = index - (index % batchesPerSegment);
  const path = `/data/t-0/${segmentFileName(first * recordsPerBatch, '.log')}`;
  const content = Buffer.from(disk.contentOf(path) ?? assert.fail(path));
  fault(content.subarray((index - first) * batchBytes));
  putFile(disk, path, content);
}

/** Returns what is wrong with the log after a salvage. Only the batches in `mayBeLost` may be missing. */
async function problemsOf(disk: MemoryFs, mayBeLost: readonly number[], isCompact: boolean): Promise<string[]> {
  const log = logOf(
    await openSeveral(disk.mount(), { directories: ['/data'], mayHaveGaps: () => isCompact }, { ...defaultLogConfig, isCompact }),
    't',
  );
  const reportedEnd = await log.upkeep.salvageableEndOffset();
  await log.upkeep.salvage(1);
  const bytes = await readAll(log);
  const kept = [...eachBatch(bytes)].filter((at) => batchRecordsCount(bytes, at) > 0);
  const offsets = kept.map((at) => batchBaseOffset(bytes, at));
  const moved = kept.filter((at) => baseOffsetByCrc.get(batchCrc(bytes, at)) !== batchBaseOffset(bytes, at));
  const lost = [...batches.keys()].filter((i) => !mayBeLost.includes(i) && !offsets.includes(i * recordsPerBatch));
  return [
    ...moved.map((at) => `a batch moved to offset ${batchBaseOffset(bytes, at)}`),
    ...lost.map((i) => `batch ${i} is lost`),
    ...(reportedEnd > endOffset ? [`an election would see end offset ${reportedEnd}`] : []),
    ...(log.logEndOffset === endOffset ? [] : [`the log ends at ${log.logEndOffset}`]),
  ];
}

/** The cases in which nothing on disk contradicts a raised offset, as docs/internals/stored-files.md states. */
function isUndetectable(name: string, damaged: number, shifted: number, bit: number): boolean {
  const areLast = damaged === batchCount - 2 && shifted === batchCount - 1;
  return areLast && (name === 'the whole header' ? [2, 6, 8].includes(bit) : name === 'the base offset' && bit === 6);
}

for (const [name, fault] of Object.entries(faults)) {
  test(`B3: a flipped bit in a base offset, near a batch in which ${name} is corrupt`, async () => {
    const problems: string[] = [];
    for (let damaged = 0; damaged < batchCount; damaged++) {
      for (const shifted of [damaged - 1, damaged + 1, damaged + 2].filter((i) => i >= 0 && i < batchCount)) {
        for (const bit of [0, 1, 2, 3, 6, 8, 40, 63]) {
          if (isUndetectable(name, damaged, shifted, bit)) continue;
          const disk = await crashedDisk();
          damage(disk, damaged, fault);
          damage(disk, shifted, flip(7 - (bit >> 3), bit & 7));
          const found = await problemsOf(disk, [damaged, shifted], (damaged + bit) % 2 === 0);
          if (found.length > 0) problems.push(`batch ${damaged}, and bit ${bit} in batch ${shifted}: ${found.join(', ')}`);
        }
      }
    }
    assert.deepEqual(problems, []);
  });
}

test('B3: an election does not count a last batch whose raised offset nothing confirms', async () => {
  const disk = await crashedDisk();
  damage(disk, batchCount - 2, faults['the whole header'] ?? assert.fail());
  damage(disk, batchCount - 1, flip(7, 6));
  assert.deepEqual(await problemsOf(disk, [batchCount - 2, batchCount - 1], false), [
    'a batch moved to offset 91',
    'the log ends at 94',
  ]);
});
