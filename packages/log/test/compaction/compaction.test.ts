/** Tests which records compaction keeps, how it interacts with other operations, and its crash safety. */
import { Prng } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchLastOffset,
  batchSizeInBytes,
  codecGzip,
  CorruptCompressedError,
  decodeRecords,
  eachBatch,
  encodeBatch,
  encodeEndTxnMarker,
  hasDeleteHorizon,
  isValidCrc,
  type BatchToWrite,
  type Codecs,
} from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { syncStepBytes } from '../../src/compaction/compacted-file.ts';
import type { CompactionOptions, CompactionResult, CompactionSlicer } from '../../src/compaction/compaction.ts';
import { readSmallFile, StorageError, type FileHandle, type Fs } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { maxDiskReadBytes } from '../../src/reading/log-read.ts';
import { nextTurn } from '../directory-support.ts';
import { append, flipByte, openTestLog, readAll, startMs, type TestLog, type TestLogOptions } from '../support.ts';

const codecs: Codecs = {
  compress: (_codec, bytes) => gzipSync(bytes),
  decompress: (_codec, bytes) => gunzipSync(bytes),
};
const dayMs = 86_400_000;
const settings = { segmentBytes: 1_000, indexIntervalBytes: 100, isCompact: true, isDelete: false };
const cold: TestLogOptions = { settings, tailBytes: 0 };

type Pairs = readonly (readonly [key: string | null, value: string | null])[];

function pairs(list: Pairs, options: Partial<BatchToWrite> = {}): Uint8Array {
  const bytesOf = (text: string | null): Uint8Array | null => (text === null ? null : Buffer.from(text));
  const records = list.map(([key, value]) => ({ key: bytesOf(key), value: bytesOf(value), timestamp: startMs }));
  return encodeBatch({ records, ...options }, codecs);
}

interface Found {
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
}

/** Reads all records of a log, asserting that it has no offset gaps or corrupt batches. */
async function recordsOf(log: PartitionLog): Promise<Found[]> {
  const bytes = await readAll(log, log.current.segments.first.baseOffset);
  let nextOffset = log.current.segments.first.baseOffset;
  return [...eachBatch(bytes)].flatMap((position) => {
    assert.ok(isValidCrc(bytes, position));
    assert.equal(batchBaseOffset(bytes, position), nextOffset, 'no offset is missing');
    nextOffset = batchLastOffset(bytes, position) + 1;
    const batch = bytes.subarray(position, position + batchSizeInBytes(bytes, position));
    return decodeRecords(batch, codecs, { maxDecompressedBytes: 1 << 20 }).map(({ offset, key, value, timestamp }) => {
      assert.equal(timestamp, startMs);
      return { offset, key: key && Buffer.from(key).toString(), value: value && Buffer.from(value).toString() };
    });
  });
}

/** Returns the key-value state that a consumer builds by reading the log from the start. */
async function stateOf(log: PartitionLog): Promise<Map<string, string>> {
  const state = new Map<string, string>();
  for (const { key, value } of await recordsOf(log)) {
    if (key === null) continue;
    if (value === null) state.delete(key);
    else state.set(key, value);
  }
  return state;
}

interface CompactOptions {
  readonly nowMs?: number;
  readonly highWatermark?: number;
  readonly maxKeys?: number;
  readonly pace?: CompactionOptions['throttle'];
  readonly codecs?: Codecs;
  readonly slicer?: CompactionSlicer;
}

async function compact({ log, flusher }: TestLog, options: CompactOptions = {}): Promise<CompactionResult | null> {
  await flusher.whenIdle();
  const { nowMs = startMs, highWatermark = log.logEndOffset, maxKeys = 1_000, pace = () => Promise.resolve() } = options;
  const range = log.upkeep.compactionRange(nowMs, highWatermark);
  if (range === null) return null;
  const result = await log.upkeep.compact(range, {
    ...(options.slicer && { slicer: options.slicer }),
    codecs: options.codecs ?? codecs,
    nowMs,
    maxKeys,
    random: new Prng(1),
    throttle: pace,
    shouldContinue: () => true,
  });
  await flusher.whenIdle();
  return result;
}

/** Rolls the active segment, so that all records become eligible for compaction. */
async function seal({ log, flusher }: TestLog): Promise<void> {
  log.roll(startMs);
  await flusher.whenIdle();
}

test('B15: compaction keeps the latest record per key at its offset, leaves no gaps and evicts the cache', async () => {
  const opened = await openTestLog(new MemoryFs(), { settings });
  const { log } = opened;
  for (let round = 0; round < 40; round++) {
    append(
      log,
      pairs([
        [`k${round % 5}`, `v${round}`],
        [`only-${round}`, 'x'],
        [`k${round % 3}`, `w${round}`],
      ]),
      Math.floor(round / 10),
    );
  }
  await seal(opened);
  const before = await recordsOf(log);
  const newest = new Map(before.map((record) => [record.key, record]));
  const result = await compact(opened);
  assert.ok(result?.kind === 'compacted' && result.bytesAfter < result.bytesBefore, JSON.stringify(result));
  assert.deepEqual(
    await recordsOf(log),
    before.filter((record) => newest.get(record.key) === record),
  );
  assert.equal(log.current.segments.compactedOffset, log.logEndOffset);
  assert.equal(await compact(opened), null, 'there is nothing left to do');
  append(log, pairs([['k1', 'later']]), 9);
  await seal(opened);
  await compact(opened);
  assert.deepEqual(
    (await recordsOf(log)).filter(({ key }) => key === 'k1').map(({ value }) => value),
    ['later'],
  );
});

test('B15: a tombstone is kept for delete.retention.ms after the first compaction that sees it', async () => {
  for (const codec of [0, codecGzip] as const) {
    const opened = await openTestLog(new MemoryFs(), cold);
    const { log } = opened;
    append(
      log,
      pairs(
        [
          ['gone', 'v'],
          ['kept', 'v'],
        ],
        { codec },
      ),
    );
    append(
      log,
      pairs(
        [
          ['gone', null],
          ['other', 'v'],
        ],
        { codec },
      ),
    );
    const tombstones = async (): Promise<number> => (await recordsOf(log)).filter(({ value }) => value === null).length;
    const compactAgain = async (nowMs: number): Promise<void> => {
      append(log, pairs([['new', `${nowMs}`]]));
      await seal(opened);
      await compact(opened, { nowMs });
    };
    await compactAgain(startMs);
    assert.equal(await tombstones(), 1);
    const bytes = await readAll(log);
    assert.ok(
      [...eachBatch(bytes)].some((position) => hasDeleteHorizon(bytes, position)),
      'the batch says when it may go',
    );
    await compactAgain(startMs + dayMs - 1);
    assert.equal(await tombstones(), 1);
    await compactAgain(startMs + dayMs);
    assert.equal(await tombstones(), 0);
    assert.deepEqual([...(await stateOf(log)).keys()].sort(), ['kept', 'new', 'other']);
  }
});

test('B15: uncommitted records, recent records and the active segment are not compacted', async () => {
  const opened = await openTestLog(new MemoryFs(), { ...cold, settings: { ...settings, minCompactionLagMs: 1_000 } });
  const { log } = opened;
  for (let i = 0; i < 10; i++) append(log, pairs([['k', `v${i}`]]));
  await seal(opened);
  for (let i = 10; i < 15; i++) append(log, pairs([['k', `v${i}`]]));
  assert.equal(await compact(opened, { nowMs: startMs + 999 }), null);
  assert.equal(await compact(opened, { nowMs: startMs + 1_000, highWatermark: 9 }), null);
  await compact(opened, { nowMs: startMs + 1_000, highWatermark: 10 });
  assert.deepEqual(
    (await recordsOf(log)).map(({ value }) => value),
    ['v9', 'v10', 'v11', 'v12', 'v13', 'v14'],
  );
});

test('B15: a log with more keys than the offset map holds is compacted in several rounds', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  for (let i = 0; i < 120; i++) append(opened.log, pairs([[`k${i % 30}`, `v${i}`]]));
  await seal(opened);
  let rounds = 0;
  while ((await compact(opened, { maxKeys: 12 })) !== null) rounds++;
  assert.ok(rounds > 3, `${rounds} rounds`);
  // Each round maps only the keys of its own range, but still removes their earlier records.
  assert.deepEqual(await stateOf(opened.log), new Map(Array.from({ length: 30 }, (_, i) => [`k${i}`, `v${90 + i}`])));
  assert.equal((await recordsOf(opened.log)).length, 30);
});

for (const [where, recordsPerBatch] of [
  ['segment', 1],
  ['batch', 60],
] as const) {
  test(`B15: compaction completes if a single ${where} has more keys than the offset map holds`, async () => {
    const opened = await openTestLog(new MemoryFs(), { ...cold, settings: { ...settings, segmentBytes: 1 << 20 } });
    const records = Array.from({ length: 120 }, (_, i): [string, string] => [`k${i % 30}`, `v${i}`]);
    while (records.length > 0) append(opened.log, pairs(records.splice(0, recordsPerBatch)));
    await seal(opened);
    for (let round = 0; round < 20; round++) await compact(opened, { maxKeys: 12 });
    assert.equal(await compact(opened), null);
    assert.deepEqual(
      (await recordsOf(opened.log)).map(({ value }) => value),
      Array.from({ length: 30 }, (_, i) => `v${90 + i}`),
    );
  });
}

test('B15: records without a key are removed, and an open transaction blocks compaction', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  const { log } = opened;
  const producer = { producerId: 1, producerEpoch: 0 };
  append(
    log,
    pairs([
      [null, 'from before'],
      ['k', 'v'],
    ]),
  );
  append(log, pairs([['k', 'in a transaction']], { ...producer, baseSequence: 0, isTransactional: true }));
  append(log, pairs([['k', 'w']]));
  await seal(opened);
  assert.equal(await compact(opened), null);
  const marker = encodeEndTxnMarker({ ...producer, isCommit: true, coordinatorEpoch: 0, timestamp: startMs });
  log.appendAsLeader(marker, { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' });
  await seal(opened);
  assert.equal((await compact(opened))?.kind, 'compacted');
  const left = (await recordsOf(log)).map(({ offset, value }) => [offset, value]);
  assert.deepEqual(left[0], [3, 'w']);
  assert.equal(left.length, 2, 'and the marker');
});

test('B15, C1: duplicates are detected after compaction, also by producer state rebuilt from the batches', async () => {
  const fs = new MemoryFs();
  const opened = await openTestLog(fs, { ...cold, isNew: true });
  const sent = (sequence: number): Uint8Array =>
    pairs([['k', `v${sequence}`]], { producerId: 7, producerEpoch: 0, baseSequence: sequence });
  for (let sequence = 0; sequence < 12; sequence++) append(opened.log, sent(sequence));
  await seal(opened);
  assert.equal((await compact(opened))?.kind, 'compacted');
  assert.equal((await recordsOf(opened.log)).length, 1);
  const { log: replica } = await openTestLog(new MemoryFs(), cold);
  replica.appendAsFollower(await readAll(opened.log));
  for (const name of fs.list('/data/topic-0')) if (name.endsWith('.snapshot')) fs.unlink(`/data/topic-0/${name}`);
  fs.syncDirectoryNow('/data/topic-0');
  fs.crash('processOnly', new Prng(1));
  const { log: again } = await openTestLog(fs, { ...cold, hadCleanShutdown: false });
  for (const log of [replica, again]) {
    for (const sequence of [7, 11]) {
      const result = log.appendAsLeader(sent(sequence), { leaderEpoch: 0, nowMs: startMs });
      assert.deepEqual([result.kind, 'baseOffset' in result && result.baseOffset], ['duplicate', sequence]);
    }
    assert.equal(append(log, sent(12)), 12);
  }
});

test('B15: a follower whose log ends inside a compacted range continues from there', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  for (let i = 0; i < 30; i++) append(opened.log, pairs([['k', `v${i}`]]));
  await seal(opened);
  const { log: replica } = await openTestLog(new MemoryFs(), cold);
  const before = await readAll(opened.log);
  replica.appendAsFollower(before.subarray(0, [...eachBatch(before)][12]));
  await compact(opened);
  replica.appendAsFollower(await readAll(opened.log, 12));
  assert.equal(replica.logEndOffset, 30);
  assert.deepEqual(await stateOf(replica), new Map([['k', 'v29']]));
});

test('B15, B3: a corrupt batch aborts the compaction and leaves the log unchanged', async () => {
  const fs = new MemoryFs();
  const opened = await openTestLog(fs, cold);
  for (let i = 0; i < 20; i++) append(opened.log, pairs([['k', `v${i}`]]));
  await seal(opened);
  flipByte(fs, '/data/topic-0/00000000000000000000.log', 75);
  const names = fs.list('/data/topic-0');
  assert.deepEqual(await compact(opened), { kind: 'corrupt', baseOffset: 1 });
  assert.deepEqual(fs.list('/data/topic-0'), names);
});

test('B15, B3: an undecodable batch with a valid CRC is reported as unreadable, not corrupt', async () => {
  const fs = new MemoryFs();
  const opened = await openTestLog(fs, cold);
  const unreadable: Codecs = { ...codecs, compress: () => Buffer.from('no gzip') };
  const records = [{ key: Buffer.from('k'), value: null, timestamp: startMs }];
  append(opened.log, pairs([['k', 'v0']]));
  append(opened.log, encodeBatch({ records, codec: codecGzip }, unreadable));
  await seal(opened);
  const failingCodecs: Codecs = {
    ...codecs,
    decompress: () => {
      throw new CorruptCompressedError(codecGzip, 'no header');
    },
  };
  const names = fs.list('/data/topic-0');
  assert.deepEqual(await compact(opened, { codecs: failingCodecs }), { kind: 'unreadable', baseOffset: 1 });
  assert.deepEqual(fs.list('/data/topic-0'), names);
});

test('B15: closing a log does not wait for a throttled compaction', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  for (let i = 0; i < 20; i++) append(opened.log, pairs([['k', `v${i}`]]));
  await seal(opened);
  let hasPaused = false;
  const pace = async (_bytes: number, isWanted: () => boolean): Promise<void> => {
    hasPaused = true;
    while (isWanted()) await new Promise((resolve) => setImmediate(resolve));
  };
  const { log } = opened;
  const range = log.upkeep.compactionRange(startMs, log.logEndOffset);
  assert.ok(range);
  const compaction = log.upkeep.compact(range, {
    codecs,
    nowMs: startMs,
    maxKeys: 1_000,
    random: new Prng(1),
    throttle: pace,
    shouldContinue: () => true,
  });
  while (!hasPaused) await new Promise((resolve) => setImmediate(resolve));
  await log.close();
  assert.deepEqual(await compaction, { kind: 'interrupted' });
});

test('B15: a truncation interrupts a compaction in progress', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  const { log } = opened;
  for (let i = 0; i < 30; i++) append(log, pairs([['k', `v${i}`]]));
  await seal(opened);
  let reads = 0;
  const result = await compact(opened, {
    pace: () => {
      if (++reads === 2) log.truncateTo(5);
      return Promise.resolve();
    },
  });
  assert.deepEqual(result, { kind: 'interrupted' });
  assert.deepEqual(await stateOf(log), new Map([['k', 'v4']]));
});

/** What may happen to a log while a swap waits for the disk. */
const duringSwap: Record<string, (log: PartitionLog) => unknown> = {
  'an append and a roll': (log) => {
    append(log, pairs([['late', 'x']]));
    log.roll(startMs);
  },
  'a truncation': (log) => {
    log.truncateTo(5);
    append(log, pairs([['late', 'x']]), 1);
  },
  'a full truncation': (log) => log.truncateFullyAndStartAt(100),
  retention: (log) => {
    log.advanceLogStartOffset(40, 40);
    return log.upkeep.retain(startMs, 40);
  },
};

for (const [name, act] of Object.entries(duringSwap)) {
  test(`B15: reads work at every sync of a swap, and ${name} at that time survives a power loss`, async () => {
    for (let seed = 0; seed < 30; seed++) {
      const disk = new MemoryFs();
      const opened = await openTestLog(disk, { ...cold, isNew: true });
      const { log } = opened;
      const { segments } = log.current;
      disk.syncDirectoryNow('/');
      for (let i = 0; i < 40; i++) append(log, pairs([[`k${i % 30}`, `v${i}`]]));
      await seal(opened);
      const before = await stateOf(log);
      disk.holdSyncs = true;
      const compacting = compact(opened);
      for (let syncs = 0; syncs <= seed % 3; syncs += segments.swap === null ? 0 : 1) {
        disk.releaseSyncs();
        await nextTurn();
      }
      // Only the swap's current sync stays on hold.
      disk.holdSyncs = false;
      for (const segment of segments.all) segment.closeIfUnpinned();
      assert.deepEqual(await stateOf(log), before);
      const acting = act(log);
      if (seed % 2 === 0 || acting !== undefined) {
        await nextTurn();
        disk.releaseSyncs();
        await Promise.all([compacting, acting]);
        disk.syncDirectoryNow(log.directory);
      }
      await log.flush();
      const expected = [await stateOf(log), log.logEndOffset, false];
      assert.deepEqual(opened.failures, []);
      const { recoveryPoint } = log;
      const abandoning = log.abandon();
      disk.crash('random', new Prng(seed));
      await Promise.allSettled([compacting, abandoning]);
      const again = (await openTestLog(disk, { ...cold, hadCleanShutdown: false, recoveryPoint })).log;
      assert.deepEqual([await stateOf(again), again.logEndOffset, again.recovery.lostDurableRecords], expected, `seed ${seed}`);
    }
  });
}

test('B15, B9: a failure of any sync of a swap takes the log offline', async () => {
  for (const syncs of [1, 2, 3]) {
    const disk = new MemoryFs();
    const opened = await openTestLog(disk, cold);
    append(opened.log, pairs([['k', 'v']]));
    await seal(opened);
    disk.failSyncAfter = syncs;
    await compact(opened).catch(() => null);
    assert.match(String(opened.failures), /failed to replace the old segments/);
  }
});

/** Wraps a file system so that every call fails after the first `calls`, as if the process had died. */
function dyingAfter(fs: Fs, calls: number): { fs: Fs; hasDied: () => boolean } {
  let left = calls;
  const proxy = new Proxy(fs, {
    get(target, name) {
      const value: unknown = Reflect.get(target, name, target);
      if (typeof value !== 'function') return value;
      return (...args: unknown[]): unknown => {
        if (left-- <= 0) throw new Error('the process is dead');
        return Reflect.apply(value, target, args) as unknown;
      };
    },
  });
  return { fs: proxy, hasDied: () => left < 0 };
}

test('B15, B8: a power loss at any step of a compaction leaves the old log or the new one', async () => {
  let died = 0;
  let swapped = 0;
  for (let seed = 0; seed < 250; seed++) {
    const prng = new Prng(seed);
    const disk = new MemoryFs();
    const mortal = dyingAfter(disk, Number.POSITIVE_INFINITY);
    const opened = await openTestLog(mortal.fs, { ...cold, isNew: true });
    disk.syncDirectoryNow('/');
    disk.syncDirectoryNow('/data');
    for (let i = 0; i < 40; i++) {
      const value = prng.chance(0.1) ? null : `v${i}`;
      append(opened.log, pairs([[`k${prng.below(6)}`, value]]), Math.floor(i / 15));
    }
    await seal(opened);
    const state = await stateOf(opened.log);
    const { recoveryPoint, logEndOffset } = opened.log;
    await opened.log.abandon();
    const dying = dyingAfter(disk, 60 + prng.below(160));
    const second = await openTestLog(dying.fs, { ...cold, hadCleanShutdown: false, recoveryPoint }).catch(() => null);
    if (second === null) continue;
    await compact(second).catch(() => null);
    if (dying.hasDied()) died++;
    disk.crash(prng.chance(0.8) ? 'random' : 'processOnly', prng);
    swapped += disk.list('/data/topic-0').some((name) => name.endsWith('.swap')) ? 1 : 0;
    const again = await openTestLog(disk, { ...cold, hadCleanShutdown: false, recoveryPoint });
    assert.equal(again.log.logEndOffset, logEndOffset, `seed ${seed}`);
    assert.equal(again.log.recovery.lostDurableRecords, false);
    assert.deepEqual(await stateOf(again.log), state, `seed ${seed}`);
    assert.ok(disk.list('/data/topic-0').every((name) => !/cleaned|swap/.test(name)));
    await again.log.close();
  }
  assert.ok(died > 50 && swapped > 5, `${died} died, ${swapped} while a swap was to be finished`);
});

test('a segment is compacted even if the gap after it is too large for its index', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  const { log } = opened;
  const farOffset = 2 ** 32;
  for (const baseOffset of [0, 1, farOffset]) log.appendAsFollower(pairs([['k', 'v']], { baseOffset, leaderEpoch: 0 }));
  await seal(opened);
  assert.equal((await compact(opened))?.kind, 'compacted');
  const bytes = await readAll(log, 0);
  assert.equal(batchBaseOffset(bytes, [...eachBatch(bytes)].at(-1) ?? 0), farOffset);
});

test('B3: no corrupt batch header makes compaction throw', async () => {
  for (let position = 0; position < 3 * pairs([['k', 'v']]).length; position++) {
    if (position % pairs([['k', 'v']]).length > 16) continue;
    const fs = new MemoryFs();
    const opened = await openTestLog(fs, cold);
    for (let i = 0; i < 3; i++) append(opened.log, pairs([['k', 'v']]));
    await seal(opened);
    flipByte(fs, `${opened.log.directory}/00000000000000000000.log`, position);
    assert.match((await compact(opened))?.kind ?? '', /^(corrupt|compacted)$/, `byte ${position}`);
  }
});

test('a batch keeps its bytes if all its records are retained, and is dropped unread if none is', async (context) => {
  const opened = await openTestLog(new MemoryFs(), cold);
  const batchOfKeys = (...keys: string[]): Uint8Array =>
    pairs(
      keys.map((key) => [key, 'v']),
      { codec: codecGzip },
    );
  append(opened.log, batchOfKeys('a', 'b'));
  append(opened.log, batchOfKeys('b', 'a', 'c'));
  await seal(opened);
  const before = await readAll(opened.log, 2);
  const [decompress, compress] = [context.mock.method(codecs, 'decompress'), context.mock.method(codecs, 'compress')];
  await compact(opened);
  assert.deepEqual(await readAll(opened.log, 2), before);
  assert.deepEqual([decompress.mock.callCount(), compress.mock.callCount()], [3, 0]);
  assert.equal((await recordsOf(opened.log)).length, 3);
});

/** Opens a log with one sealed segment of 200 records of 100 KB, each with its own key and value. */
async function openLargeLog(fs: MemoryFs): Promise<TestLog> {
  const opened = await openTestLog(fs, { ...cold, settings: { ...settings, segmentBytes: 1 << 30 } });
  for (let i = 0; i < 200; i++) append(opened.log, pairs([[`k${i}`, `${i} `.repeat(100_000).slice(0, 100_000)]]));
  await seal(opened);
  return opened;
}

test('a compaction reads at least 1 MiB at a time, and copies batches before it reuses their buffer', async () => {
  const opened = await openLargeLog(new MemoryFs());
  const before = await readAll(opened.log);
  const reads: number[] = [];
  await compact(opened, { pace: (bytes) => Promise.resolve(void reads.push(bytes)) });
  assert.ok(reads.length <= 40 && reads.every((bytes) => bytes <= 4 << 20), String(reads));
  assert.ok(before.equals(await readAll(opened.log)));
});

test('a compacted file is synced in steps', async (context) => {
  const fs = new MemoryFs();
  const opened = await openLargeLog(fs);
  const path = `${opened.log.directory}/00000000000000000000.log.cleaned`;
  const sizes = [0];
  const dataSync = fs.dataSync.bind(fs);
  context.mock.method(fs, 'dataSync', (handle: FileHandle) => {
    const sizeBytes = readSmallFile(fs, path)?.length;
    if (sizeBytes !== undefined) sizes.push(sizeBytes);
    return dataSync(handle);
  });
  await compact(opened);
  const steps = sizes.slice(1).map((size, index) => size - (sizes[index] ?? 0));
  assert.equal(sizes.at(-1), opened.log.current.segments.first.sizeBytes);
  assert.ok(steps.length > 1 && steps.every((bytes) => bytes <= syncStepBytes + maxDiskReadBytes), String(steps));
});

test('a compaction yields to the event loop whenever its slice is used up', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  for (let i = 0; i < 6; i++) append(opened.log, pairs([[`k${i}`, 'v']], { codec: codecGzip }));
  await seal(opened);
  const events: string[] = [];
  const decompress: Codecs['decompress'] = (...args) => {
    opened.clock.advance(1);
    events.push('batch');
    return codecs.decompress(...args);
  };
  const slicer = { beginSlice: () => 3, nextTurn: () => Promise.resolve(void events.push('yield')) };
  await compact(opened, { codecs: { ...codecs, decompress }, slicer });
  const pass = 'batch batch batch yield batch batch batch';
  assert.equal(events.join(' '), `${pass} ${pass}`);
});

/** Opens a log in which each segment holds a committed and an aborted transaction, and some other records. */
async function openMixedLog(): Promise<TestLog> {
  const opened = await openTestLog(new MemoryFs(), { ...cold, settings: { ...settings, segmentBytes: 1_500 } });
  for (let round = 0; round < 12; round++) {
    for (const isCommit of [true, false]) {
      const producer = { producerId: 2 * round + Number(isCommit), producerEpoch: 0 };
      const value = isCommit ? `v${round}` : 'aborted';
      append(opened.log, pairs([[`t${round % 7}`, value]], { ...producer, baseSequence: 0, isTransactional: true }));
      const marker = encodeEndTxnMarker({ ...producer, isCommit, coordinatorEpoch: 0, timestamp: startMs });
      opened.log.appendAsLeader(marker, { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' });
      for (const key of [`k${round % 5}`, `only${round}`]) append(opened.log, pairs([[key, `v${round}`]]));
    }
    await seal(opened);
  }
  return opened;
}

test('B15: a compaction finishes although retention deletes segments at any of its steps', async () => {
  const reference = await openMixedLog();
  let steps = 0;
  await compact(reference, {
    pace: () => {
      steps++;
      return Promise.resolve();
    },
  });
  const compacted = await recordsOf(reference.log);
  assert.equal(steps, 24);
  for (let step = 0; step < steps; step++) {
    for (const stride of [1, 3, 12]) {
      const opened = await openMixedLog();
      const { log } = opened;
      let calls = 0;
      const pace = async (): Promise<void> => {
        if (calls++ < step || (calls - step) % 4 !== 1) return;
        const { segments } = log.current;
        log.advanceLogStartOffset(segments.at(stride)?.baseOffset ?? log.logEndOffset, log.logEndOffset);
        await log.upkeep.retain(startMs, log.logEndOffset);
      };
      const label = `${stride} segments from step ${step}`;
      assert.equal((await compact(opened, { pace }))?.kind, 'compacted', label);
      assert.ok(log.logStartOffset > 0, label);
      const expected = compacted.filter(({ offset }) => offset >= log.logStartOffset);
      assert.deepEqual(await recordsOf(log), expected, label);
      assert.ok(!log.current.segments.context.fs.list(log.directory).some((name) => /cleaned|swap/.test(name)), label);
    }
  }
});

test('B15: a compaction finishes although retention deletes the segment that it is reading', async (context) => {
  const opened = await openMixedLog();
  const { log } = opened;
  const { fs } = log.current.segments.context;
  const read = fs.read.bind(fs);
  context.mock.method(fs, 'read', read).mock.mockImplementationOnce(async () => {
    log.advanceLogStartOffset(16, 16);
    await log.upkeep.retain(startMs, 16);
    throw new StorageError('notFound', log.directory, 'the file was deleted');
  });
  assert.equal((await compact(opened))?.kind, 'compacted');
  assert.deepEqual([log.current.segments.first.baseOffset, opened.failures], [16, []]);
});

test('the backlog falls steadily during a compaction, and is gone after it', async () => {
  const opened = await openMixedLog();
  const { log } = opened;
  const pendingBytes = (): number => log.upkeep.compactionBacklog(startMs, log.logEndOffset)?.pendingBytes ?? 0;
  const samples = [pendingBytes()];
  assert.deepEqual(samples, [log.current.segments.sizeBytes]);
  await compact(opened, { pace: () => Promise.resolve(void samples.push(pendingBytes())) });
  assert.ok(samples.length > 20 && samples.slice(1).every((bytes, index) => bytes < (samples[index] ?? 0)), String(samples));
  assert.equal(pendingBytes(), 0);
});

test('a log has no backlog while it is below its dirty ratio or within min.compaction.lag.ms, unless it is overdue', async () => {
  const lags = { minCompactionLagMs: 1_000, maxCompactionLagMs: 5_000 };
  const opened = await openTestLog(new MemoryFs(), { ...cold, settings: { ...settings, ...lags } });
  const backlogAt = (ms: number) => opened.log.upkeep.compactionBacklog(startMs + ms, opened.log.logEndOffset);
  for (let i = 0; i < 5; i++) append(opened.log, pairs([[`k${i}`, 'v']]));
  await seal(opened);
  assert.deepEqual([backlogAt(999), backlogAt(1_000)?.dirtyRatio], [null, 1]);
  await compact(opened, { nowMs: startMs + 1_000 });
  const batch = pairs([['k0', 'v']]);
  append(opened.log, batch);
  await seal(opened);
  const dirty = { dirtyRatio: 1 / 6, dirtyBytes: batch.length };
  assert.deepEqual(backlogAt(5_000), { ...dirty, overdueMs: 0, pendingBytes: 0 });
  assert.deepEqual(backlogAt(7_000), { ...dirty, overdueMs: 2_000, pendingBytes: batch.length });
});

test('max.compaction.lag.ms removes the value and then the tombstone from an idle log, and then leaves it alone', async () => {
  const opened = await openTestLog(new MemoryFs(), {
    ...cold,
    settings: { ...settings, maxCompactionLagMs: 5_000, deleteRetentionMs: 1_000 },
  });
  const { log } = opened;
  append(
    log,
    pairs([
      ['ada', 'secret'],
      ['bob', 'kept'],
    ]),
  );
  append(log, pairs([['ada', null]]));
  const recordsAfter = async (ms: number) => {
    log.upkeep.rollIfOverdue(startMs + ms);
    const result = await compact(opened, { nowMs: startMs + ms });
    return [result?.kind, ...(await recordsOf(log)).map(({ key, value }) => `${key}=${value}`)];
  };
  assert.deepEqual(await recordsAfter(5_000), [undefined, 'ada=secret', 'bob=kept', 'ada=null']);
  assert.deepEqual(await recordsAfter(5_001), ['compacted', 'bob=kept', 'ada=null']);
  assert.deepEqual(await recordsAfter(11_001), [undefined, 'bob=kept', 'ada=null']);
  assert.deepEqual(await recordsAfter(11_002), ['compacted', 'bob=kept']);
  assert.deepEqual(await recordsAfter(dayMs), [undefined, 'bob=kept']);
  assert.equal(log.current.segments.count, 2);
});

test('without max.compaction.lag.ms, an idle log is neither rolled nor compacted again', async () => {
  const opened = await openTestLog(new MemoryFs(), cold);
  append(opened.log, pairs([['ada', null]]));
  await seal(opened);
  await compact(opened);
  append(opened.log, pairs([['bob', null]]));
  opened.log.upkeep.rollIfOverdue(startMs + 1_000 * dayMs);
  assert.equal(await compact(opened, { nowMs: startMs + 1_000 * dayMs }), null);
});
