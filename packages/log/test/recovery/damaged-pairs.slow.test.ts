/**
 * Tests damage to a segment together with damage to the checkpoints that would show that the segment was synced. Recovery must
 * not take it for a torn write: the replica is ineligible, and a sole replica loses only the damaged batches (B3).
 */
import { Prng } from '@jackdaw/base';
import { batchBaseOffset, batchRecordsCount, eachBatch } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { highWatermarkFile, recoveryPointFile, segmentFileName } from '../../src/files/file-names.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { dying, keyOf, openSeveral } from '../directory-support.ts';
import { batchOfSize, flipByte, logOf, putFile, readAll, startMs } from '../support.ts';

type Stop = 'clean' | 'kill' | 'power cut';

const batchBytes = 2_000;
const endOffset = 16;
const activeBase = 12;
const allOffsets = Array.from({ length: endOffset }, (_, offset) => offset);
const pathOf = (base: number): string => `/data/t-0/${segmentFileName(base, '.log')}`;
const contentOf = (disk: MemoryFs, path: string): Buffer => Buffer.from(disk.contentOf(path) ?? assert.fail(path));

function open(disk: MemoryFs, config: LogConfig = defaultLogConfig) {
  return openSeveral(disk.mount(), { directories: ['/data'], mayHaveGaps: () => config.isCompact }, config);
}

function append(log: PartitionLog, from: number, to: number): void {
  for (let baseOffset = from; baseOffset < to; baseOffset++) {
    if (baseOffset % 4 === 0) log.roll(startMs);
    log.appendAsFollower(batchOfSize(batchBytes, { baseOffset, leaderEpoch: 0 }));
  }
}

/** Four synced segments of four batches. The periodic checkpoints were last written at `checkpointed`. */
async function stoppedLog(stop: Stop, checkpointed: number): Promise<MemoryFs> {
  const disk = new MemoryFs();
  const manager = await open(disk);
  disk.syncDirectoryNow('/');
  const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
  append(log, 0, checkpointed);
  await log.flush();
  await manager.checkpointRecoveryPoints();
  await manager.checkpointHighWatermarks(() => checkpointed);
  append(log, checkpointed, endOffset);
  await log.flush();
  if (stop === 'clean') await manager.shutdown({ brokerEpoch: 1 });
  disk.crash(stop === 'kill' ? 'processOnly' : 'loseUnsynced', new Prng(1));
  return disk;
}

function zeroFile(disk: MemoryFs, name: string): void {
  putFile(disk, `/data/${name}`, contentOf(disk, `/data/${name}`).fill(0));
}

async function offsetsIn(log: PartitionLog): Promise<number[]> {
  const bytes = await readAll(log);
  return [...eachBatch(bytes)].filter((at) => batchRecordsCount(bytes, at) > 0).map((at) => batchBaseOffset(bytes, at));
}

interface Fault {
  /** The batches that the fault destroys, counted from the start of the segment. */
  readonly lost: readonly number[];
  readonly apply: (disk: MemoryFs, path: string) => void;
}

function rewrite(change: (bytes: Buffer) => Uint8Array): Fault['apply'] {
  return (disk, path) => putFile(disk, path, change(contentOf(disk, path)));
}

const faults: Record<string, Fault> = {
  'a flipped byte': { lost: [1], apply: (disk, path) => flipByte(disk, path, batchBytes + 500) },
  'a zeroed sector': { lost: [1], apply: rewrite((bytes) => bytes.fill(0, 2_560, 3_072)) },
  'a zeroed last sector': { lost: [3], apply: rewrite((bytes) => bytes.fill(0, 7_680)) },
  'a cut inside a batch': { lost: [2, 3], apply: rewrite((bytes) => bytes.subarray(0, 2.5 * batchBytes)) },
  'a cut between batches': { lost: [2, 3], apply: rewrite((bytes) => bytes.subarray(0, 2 * batchBytes)) },
  'appended bytes': { lost: [], apply: rewrite((bytes) => Buffer.concat([bytes, Buffer.alloc(100, 0xa5)])) },
  'an emptied file': { lost: [0, 1, 2, 3], apply: rewrite(() => new Uint8Array(0)) },
  'a removed file': { lost: [0, 1, 2, 3], apply: (disk, path) => disk.unlink(path) },
};

/** Asserts that the replica is ineligible, and that a salvage keeps every other batch and reports exactly the lost ones. */
async function assertLosesOnly(disk: MemoryFs, lost: readonly number[], config: LogConfig, what: string): Promise<void> {
  const manager = await open(disk, config);
  const log = logOf(manager, 't');
  assert.ok(manager.damagedLogs > 0, `${what}: the replica is ineligible`);
  assert.ok(log.upkeep.hasSalvage, `${what}: the log is salvaged`);
  const result = await log.upkeep.salvage(1);
  assert.deepEqual(
    { lost: result.lost, kept: await offsetsIn(log), endOffset: log.logEndOffset, what },
    {
      lost: lost.length === 0 ? [] : [{ firstOffset: lost[0], lastOffset: lost.at(-1) }],
      kept: allOffsets.filter((offset) => !lost.includes(offset)),
      endOffset,
      what,
    },
  );
}

const bothCheckpoints = [recoveryPointFile, highWatermarkFile];

for (const stop of ['clean', 'kill', 'power cut'] as const) {
  for (const zeroed of [[], [recoveryPointFile], [highWatermarkFile], bothCheckpoints]) {
    // With its recovery point, a cleanly closed log is not scanned, and a read finds the damage instead.
    if (stop === 'clean' && !zeroed.includes(recoveryPointFile)) continue;
    const title = `${stop}, corrupt checkpoints: ${zeroed.join(' and ') || 'none'}`;
    test(`B3: damage to a closed segment above the checkpoints loses only its batches (${title})`, async () => {
      for (const [name, fault] of Object.entries(faults)) {
        for (const base of stop === 'clean' ? [0, 4, 8, activeBase] : [0, 4, 8]) {
          for (const isCompact of [false, true]) {
            const disk = await stoppedLog(stop, 2);
            for (const file of zeroed) zeroFile(disk, file);
            fault.apply(disk, pathOf(base));
            const lost = fault.lost.map((index) => base + index);
            await assertLosesOnly(disk, lost, { ...defaultLogConfig, isCompact }, `${name} at ${base}, compacted: ${isCompact}`);
          }
        }
      }
    });
  }
}

test('B3: after a crash with corrupt checkpoints, the batches after a zeroed sector in the active segment are kept', async () => {
  for (const zeroed of [[highWatermarkFile], bothCheckpoints]) {
    const disk = await stoppedLog('kill', 2);
    for (const file of zeroed) zeroFile(disk, file);
    faults['a zeroed sector']?.apply(disk, pathOf(activeBase));
    await assertLosesOnly(disk, [activeBase + 1], defaultLogConfig, zeroed.join());
  }
});

test('B3: with corrupt checkpoints, later segments are kept although no size file shows that they were synced', async () => {
  for (const stop of ['clean', 'kill'] as const) {
    for (const [name, fault] of Object.entries(faults)) {
      const disk = await stoppedLog(stop, endOffset);
      for (const file of bothCheckpoints) zeroFile(disk, file);
      for (const file of disk.list('/data/t-0')) if (file.endsWith('.size')) disk.unlink(`/data/t-0/${file}`);
      fault.apply(disk, pathOf(4));
      const lost = fault.lost.map((index) => 4 + index);
      await assertLosesOnly(disk, lost, defaultLogConfig, `${stop}, ${name}`);
    }
  }
});

test('B3: a replica with corrupt checkpoints is ineligible even if its shortened log looks intact', async () => {
  for (const stop of ['clean', 'kill'] as const) {
    const disk = await stoppedLog(stop, endOffset);
    for (const file of bothCheckpoints) zeroFile(disk, file);
    for (const file of disk.list('/data/t-0')) if (file.endsWith('.snapshot')) disk.unlink(`/data/t-0/${file}`);
    faults['a cut between batches']?.apply(disk, pathOf(activeBase));
    assert.ok((await open(disk)).damagedLogs > 0, stop);
  }
});

test('B3: after a clean shutdown, deleted checkpoints do not turn damage into a torn write', async () => {
  for (const [name, fault] of Object.entries(faults)) {
    const disk = await stoppedLog('clean', endOffset);
    for (const file of bothCheckpoints) disk.unlink(`/data/${file}`);
    fault.apply(disk, pathOf(activeBase));
    const lost = fault.lost.map((index) => activeBase + index);
    await assertLosesOnly(disk, lost, defaultLogConfig, name);
  }
});

test('B2: a power cut while segments are rolled and synced never causes a salvage', async () => {
  for (let calls = 0, isFinished = false; !isFinished; calls++) {
    for (let seed = 0; seed < 5; seed++) {
      const disk = new MemoryFs();
      let callsLeft = Infinity;
      const cutPower = (): void => disk.crash('random', new Prng(seed));
      const fs = dying(disk.mount(), () => callsLeft-- === 0, cutPower);
      const manager = await openSeveral(fs, { directories: ['/data'] });
      disk.syncDirectoryNow('/');
      const log = await manager.getOrCreate(keyOf('t'), defaultLogConfig);
      append(log, 0, 1);
      await log.flush();
      append(log, 1, 10);
      callsLeft = calls;
      await log.flush().catch(() => undefined);
      isFinished = callsLeft >= 0;
      if (isFinished) cutPower();
      const recovered = logOf(await open(disk), 't');
      assert.ok(!recovered.upkeep.hasSalvage, `after ${calls} calls, seed ${seed}`);
      assert.deepEqual(await offsetsIn(recovered), allOffsets.slice(0, isFinished ? 10 : recovered.logEndOffset));
    }
  }
});

test('B2: a torn tail that recovery removed does not return after a clean shutdown and a power cut', async () => {
  const disk = await stoppedLog('kill', endOffset);
  faults['appended bytes']?.apply(disk, pathOf(activeBase));
  const file = disk.open(pathOf(activeBase), 'write');
  disk.dataSyncNow(file);
  disk.close(file);
  await (await open(disk)).shutdown({ brokerEpoch: 2 });
  disk.crash('loseUnsynced', new Prng(1));
  assert.equal(contentOf(disk, pathOf(activeBase)).length, 4 * batchBytes);
  assert.equal((await open(disk)).damagedLogs, 0);
});
