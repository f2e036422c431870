/** The backup's rules that need no cluster: its configs, the format of points, searches, merging and garbage collection. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { crc32c } from '@jackdaw/protocol';
import { uploadOutcomes } from '@jackdaw/protocol';
import { MemoryStore, openStore, StoreError } from '@jackdaw/store';
import { collectGarbage, type CollectionResult } from '../../../src/features/backup/collect-garbage.ts';
import { arrivalMarksOf } from '../../../src/features/backup/cut-arrivals.ts';
import { runToMerge, runToMove } from '../../../src/features/backup/repack.ts';
import { TrackedPartition } from '../../../src/features/backup/tracked-partition.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { BackupFolder } from '../../../src/features/backup/points/backup-folder.ts';
import { BackupKey } from '../../../src/features/backup/points/backup-key.ts';
import type { Bundle, Extent, PartitionBackup } from '../../../src/features/backup/points/catalog.ts';
import { decodePoint, encodePoint } from '../../../src/features/backup/points/point-format.ts';

const key = new BackupKey('k'.repeat(32));
const metadata = Buffer.from('the metadata');

function extentIn(bundle: Bundle, baseOffset: number, level = 0): Extent {
  return {
    baseOffset,
    endOffset: baseOffset + 10,
    lastEpoch: 1,
    lastBatchCrc: 7,
    bundle,
    position: 0,
    sizeBytes: 100,
    crc: 2 ** 32 - 1,
    level,
  };
}

function partitionOf(extents: readonly Extent[], startOffset = 0): PartitionBackup {
  return {
    topicId: 'AAAAAAAAAAAAAAAAAAAAAQ',
    partition: 0,
    leaderEpoch: 1,
    startOffset,
    mayBeCompacted: true,
    extents,
    arrivalMarks: [],
  };
}

function pointOf(sequence: number, bundles: readonly Bundle[], timeMs = sequence * 1_000): Promise<Buffer> {
  const header = { sequence, timeMs, clusterId: 'c', quorumGeneration: 2, keyId: key.id, topics: 1, partitions: 1, sizeBytes: 1 };
  const partitions = [partitionOf(bundles.map((bundle, i) => extentIn(bundle, i * 10)))];
  return encodePoint({ header, partitions, metadata }, key, systemPlatform);
}

function newFolder(): { folder: BackupFolder; store: MemoryStore } {
  const store = new MemoryStore(systemPlatform.clock);
  return { store, folder: new BackupFolder({ ...systemPlatform, store, attempts: 1 }, 'ab') };
}

test('backup needs a store and a long key, and no error shows the key', () => {
  const errorsOf = (...sets: string[]): string => {
    const loaded = loadConfig({ env: {}, sets: ['jackdaw.backup.enable=true', ...sets] });
    return loaded.ok ? '' : loaded.errors.join('\n');
  };
  assert.match(errorsOf(), /needs jackdaw\.store\.url[^]*needs jackdaw\.backup\.encryption\.key/);
  const tooShort = errorsOf('jackdaw.store.url=/store', 'jackdaw.backup.encryption.key=hunter2');
  assert.match(tooShort, /7 characters, but needs 32/);
  assert.doesNotMatch(tooShort, /hunter2/);
  assert.equal(errorsOf('jackdaw.store.url=/store', `jackdaw.backup.encryption.key=${'k'.repeat(32)}`), '');
});

test('a point survives encoding, hides its metadata, and is rejected after any change or with another key', async () => {
  const bundle = { sequence: 7, id: 2 ** 48 - 1, sizeBytes: 200 };
  const bytes = await pointOf(7, [bundle, bundle]);
  const point = await decodePoint(bytes, 7, systemPlatform);
  assert.deepEqual(point.partitions, [partitionOf([extentIn(bundle, 0), extentIn(bundle, 10)])]);
  assert.deepEqual(point.openMetadata(key), metadata);
  assert.ok(!bytes.includes(metadata));
  assert.throws(() => point.openMetadata(new BackupKey('other')), { code: 'WRONG_KEY' });
  await assert.rejects(decodePoint(bytes, 8, systemPlatform), { code: 'BACKUP_DAMAGED' });
  for (let i = 0; i < bytes.length; i++) {
    const flipped = Buffer.from(bytes).fill((bytes[i] ?? 0) ^ 1, i, i + 1);
    await assert.rejects(decodePoint(flipped, 7, systemPlatform), { code: 'BACKUP_DAMAGED' });
    await assert.rejects(decodePoint(bytes.subarray(0, i), 7, systemPlatform), { code: 'BACKUP_DAMAGED' });
  }
});

test('a point carries arrival marks, and keeps the format of 0.8.0 if it has none', async () => {
  const plain = await pointOf(7, []);
  assert.equal(plain.readInt16BE(4), 1);
  const { header } = await decodePoint(plain, 7, systemPlatform);
  const partitions = [{ ...partitionOf([]), arrivalMarks: [{ offset: 3, timeMs: 5_000 }] }, partitionOf([])];
  const bytes = await encodePoint({ header, partitions, metadata }, key, systemPlatform);
  assert.deepEqual((await decodePoint(bytes, 7, systemPlatform)).partitions, partitions);
});

test('the arrival marks of a large tier are bounded, and make no record older', () => {
  const pieces = Array.from({ length: 10_000 }, (_, i) => ({ baseOffset: i, arrivalMs: 1_000 * (i + 1) }));
  const localMarks = [9_000, 10_001, 10_002].map((offset) => ({ offset, timeMs: 1_000 * offset }));
  const marks = arrivalMarksOf({ pieces, localMarks, localStartOffset: 10_000, resolutionMs: 1_000 }, 10_002);
  assert.ok(marks.length <= 260);
  assert.deepEqual(marks.slice(-2), [{ offset: 10_000, timeMs: 9_000_000 }, localMarks[1]]);
  for (const { baseOffset } of pieces) {
    const errorMs = (marks.findLast(({ offset }) => offset <= baseOffset)?.timeMs ?? -1) - 1_000 * baseOffset;
    assert.ok(errorMs >= 0 && errorMs < 40_000, `offset ${baseOffset} is off by ${errorMs} ms`);
  }
});

test('a point with a valid checksum is reported as corrupt if an extent refers to an unlisted bundle', async () => {
  const bytes = await pointOf(7, [{ sequence: 7, id: 1, sizeBytes: 200 }]);
  const names = new Set<string>();
  for (let i = 0; i < bytes.length - 4; i++) {
    const changed = Buffer.from(bytes).fill((bytes[i] ?? 0) ^ 1, i, i + 1);
    changed.writeUInt32BE(crc32c(changed.subarray(0, -4)), changed.length - 4);
    await decodePoint(changed, 7, systemPlatform).catch((error: Error) => names.add(error.name));
  }
  assert.deepEqual([...names], ['BackupError']);
});

test('a search by time finds the newest point up to it, and skips missing and corrupt points', async () => {
  const { folder, store } = newFolder();
  assert.equal(await folder.pointAt(Infinity), null);
  const intact = [5, 6, 7, 20, 22, 90];
  for (const sequence of intact) await store.put(folder.pointKey(sequence), await pointOf(sequence, []));
  for (const sequence of [21, 91]) await store.put(folder.pointKey(sequence), Buffer.alloc(sequence - 21));
  for (let second = 0; second < 100; second++) {
    assert.equal(
      (await folder.pointAt(second * 1_000))?.sequence,
      intact.findLast((sequence) => sequence <= second),
    );
  }
  assert.equal((await folder.newestPoint())?.sequence, 91);
});

test('a search by time is not misled by points from a clock that was ahead', async () => {
  for (let first = 1; first < 20; first++) {
    const { folder, store } = newFolder();
    const isAhead = (sequence: number) => sequence >= first && sequence < first + 5;
    const sequences = Array.from({ length: 30 }, (_, i) => i);
    for (const sequence of sequences)
      await store.put(
        folder.pointKey(sequence),
        await pointOf(sequence, [], (sequence + (isAhead(sequence) ? 7_200 : 0)) * 1_000),
      );
    for (const sequence of sequences.filter((one) => !isAhead(one)))
      assert.equal((await folder.pointAt(sequence * 1_000))?.sequence, sequence, `wrong from point ${first}`);
  }
});

test('H10: garbage collection keeps the point at the start of the window, its bundles, and all later bundles', async () => {
  const { folder, store } = newFolder();
  const bundleOf = (sequence: number, id: number): Bundle => ({ sequence, id, sizeBytes: 1 });
  const [expired, kept, orphan, dropped, inFlight, lost] = [
    bundleOf(1, 1),
    bundleOf(1, 2),
    bundleOf(2, 3),
    bundleOf(2, 4),
    bundleOf(4, 5),
    bundleOf(3, 6),
  ];
  for (const bundle of [expired, kept, orphan, dropped, inFlight]) await store.put(folder.bundleKey(bundle), Buffer.alloc(1));
  const points = [
    [expired, kept],
    [kept, dropped],
    [kept, lost],
  ];
  for (const [i, bundles] of points.entries()) await store.put(folder.pointKey(i + 1), await pointOf(i + 1, bundles));
  const collect = (windowStartMs: number): Promise<CollectionResult> =>
    collectGarbage({
      folder,
      nowMs: windowStartMs + 10,
      windowMs: 10,
      needed: new Set([kept, lost]),
      shouldContinue: () => true,
    });
  const keysOf = (bundles: Bundle[], sequences: number[]): string[] => [
    ...bundles.map((bundle) => folder.bundleKey(bundle)),
    ...sequences.map((sequence) => folder.pointKey(sequence)),
  ];
  assert.deepEqual(await collect(999), { missing: [lost], problem: null });
  assert.equal(store.keys().length, 8);
  await collect(2_999);
  assert.deepEqual(store.keys().toSorted(), keysOf([kept, dropped, inFlight], [2, 3]));
  await collect(1e9);
  assert.deepEqual(store.keys().toSorted(), keysOf([kept, inFlight], [3]));
});

test('H10: an object that cannot be deleted is reported and retried, and keeps only what it may need', async (t) => {
  const { folder, store } = newFolder();
  const bundleOf = (sequence: number): Bundle => ({ sequence, id: sequence, sizeBytes: 100 });
  for (let sequence = 1; sequence <= 30; sequence++) {
    await store.put(folder.bundleKey(bundleOf(sequence)), Buffer.alloc(1));
    await store.put(folder.pointKey(sequence), await pointOf(sequence, [bundleOf(sequence)]));
  }
  const held = new Set([folder.pointKey(1), folder.bundleKey(bundleOf(2))]);
  const remove = store.delete.bind(store);
  t.mock.method(store, 'delete', (name: string) =>
    held.has(name) ? Promise.reject(new StoreError('denied', 'held')) : remove(name),
  );
  const lost = { ...bundleOf(30), id: 99 };
  const collection = { folder, nowMs: 1e6, windowMs: 10, needed: new Set([lost]), shouldContinue: () => true };
  const newest = [folder.bundleKey(bundleOf(30)), folder.pointKey(30)];
  assert.deepEqual(await collectGarbage(collection), { missing: [lost], problem: 'held (and 1 more)' });
  assert.deepEqual(new Set(store.keys()), new Set([...held, folder.bundleKey(bundleOf(1)), ...newest]));
  held.clear();
  assert.equal((await collectGarbage(collection)).problem, null);
  assert.deepEqual(store.keys(), newest);
});

test('H10: a point from a wrong clock neither expires its predecessors nor stops garbage collection', async () => {
  const { folder, store } = newFolder();
  for (const [i, timeMs] of [1e12, 1_000, 9_000, 0, 0, 0, 0].entries()) {
    await store.put(folder.pointKey(i + 1), await pointOf(i + 1, [], timeMs));
  }
  await collectGarbage({ folder, nowMs: 10_000, windowMs: 5_000, needed: new Set(), shouldContinue: () => true });
  assert.equal((await folder.firstPointFrom(0))?.sequence, 2);
});

test('H9: compacted extents from the store are dropped altogether if the log is shorter, differs, or is not compacted', () => {
  const bundle = { sequence: 1, id: 1, sizeBytes: 200 };
  const backup = partitionOf([extentIn(bundle, 0), extentIn(bundle, 10)]);
  const keptOf = (endOffset: number, isCompacting: boolean, outcome: number = uploadOutcomes.uploaded): number => {
    const cut = { ...backup, topicName: 'kv', isTierLost: false, arrivalMarks: [], leaderId: 1, endOffset, sizeBytes: 200 };
    const config = { isCompacting, deleteRetentionMs: 1_000 };
    const tracked = new TrackedPartition(backup, 0);
    tracked.onCut(cut, config);
    const range = tracked.nextRange(cut, config, 0, 0) ?? assert.fail('the extents are not compared with the log');
    tracked.onResult(cut, range, { ...extentIn(bundle, 0), outcome, errorCode: 0, bundle: -1 }, []);
    return tracked.extents.length;
  };
  assert.deepEqual(
    [keptOf(20, true), keptOf(10, true), keptOf(20, true, uploadOutcomes.diverged), keptOf(20, false)],
    [2, 0, 0, 0],
  );
});

test('a partition that gets a small extent for every point keeps a logarithmic number of them', () => {
  const bundle = { sequence: 1, id: 1, sizeBytes: 100 };
  const extents: Extent[] = [];
  let rewrittenBytes = 0;
  for (let point = 0; point < 10_000; point++) {
    extents.push(extentIn(bundle, point * 10));
    const run = runToMerge(partitionOf(extents));
    const sizeBytes = run?.extents.reduce((sum, extent) => sum + extent.sizeBytes, 0) ?? 0;
    if (run !== null) extents.splice(run.index, run.extents.length, { ...extentIn(bundle, 0, run.level), sizeBytes });
    rewrittenBytes += sizeBytes;
    assert.ok(extents.length <= 50);
  }
  assert.ok(rewrittenBytes <= 3 * 10_000 * 100);
});

test('an extent is moved only if its bundle is old and has deleted records', () => {
  const bundle = { sequence: 5, id: 1, sizeBytes: 200 };
  const indexOf = (liveBytes: number, oldSequence: number, startOffset: number): number | undefined =>
    runToMove(partitionOf([extentIn(bundle, 0)], startOffset), new Map([[bundle, liveBytes]]), oldSequence)?.index;
  assert.deepEqual(
    [indexOf(200, 5, 0), indexOf(100, 4, 0), indexOf(100, 5, 0), indexOf(200, 5, 3)],
    [undefined, undefined, 0, 0],
  );
});

test('closing the store ends the retries and their backoff, so that a command can exit', async () => {
  const store = openStore({ kind: 'directory', path: tmpdir() });
  const backoffs = new EventTarget();
  let pendingTimers = 0;
  const setTimer = (): { cancel: () => void } => {
    pendingTimers++;
    backoffs.dispatchEvent(new Event('start'));
    return {
      cancel: () => {
        pendingTimers--;
      },
    };
  };
  const scheduler = { ...systemPlatform.scheduler, setTimer };
  const folder = new BackupFolder({ store, clock: systemPlatform.clock, scheduler, attempts: 9 }, 'ab');
  const started = once(backoffs, 'start');
  const read = folder.retrying(() => Promise.reject(new StoreError('unavailable', 'an outage')));
  await started;
  store.close();
  await assert.rejects(read, /an outage/);
  await assert.rejects(folder.readHeader(1), /the store is closed/);
  assert.equal(pendingTimers, 0);
});

test('a partition is uploaded again to forget erased records only if it has changed and its backup is old', () => {
  const bundle = { sequence: 5, id: 1, sizeBytes: 200 };
  const backup = partitionOf([extentIn(bundle, 0), extentIn(bundle, 10)]);
  const keptOf = (sizeBytes: number, oldSequence: number): number => {
    const tracked = new TrackedPartition(backup, 0);
    const cut = { ...backup, topicName: 'kv', isTierLost: false, arrivalMarks: [], leaderId: 1, endOffset: 20, sizeBytes };
    tracked.forgetErasedRecords(cut, oldSequence);
    return tracked.extents.length;
  };
  assert.deepEqual([keptOf(200, 5), keptOf(190, 4), keptOf(190, 5), keptOf(203, 5)], [2, 2, 0, 0]);
});
