/** Tests the deep comparison of a source partition with its copy. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchLastOffset, encodeBatch, encodeEndTxnMarker, type Codecs } from '@jackdaw/protocol';
import { compareKeyStates, defaultKeyLimits } from '../src/compare-keys.ts';
import { compareBatches, type ComparedRange, type ReadChunk } from '../src/compare-records.ts';

type Entry = readonly [offset: number, key: string, value: string | null];

const codecs: Codecs = { compress: () => assert.fail('compress'), decompress: () => assert.fail('decompress') };

function batchOf([baseOffset, key, value]: Entry, producerId?: number): Uint8Array {
  const records = [{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value), timestamp: 1 }];
  const producer = producerId === undefined ? {} : { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  return encodeBatch({ records, baseOffset, ...producer });
}

/** Serves two batches per fetch. */
function readerOf(batches: readonly Uint8Array[], aborted: Awaited<ReturnType<ReadChunk>>['aborted'] = []): ReadChunk {
  const endOffset = Math.max(...batches.map((batch) => batchLastOffset(batch, 0) + 1));
  return (offset) => {
    const bytes = Buffer.concat(batches.filter((batch) => batchLastOffset(batch, 0) >= offset).slice(0, 2));
    return Promise.resolve({ bytes, aborted, endOffset });
  };
}

function rangeOf(source: readonly Entry[], local: readonly Entry[], endOffset: number): ComparedRange {
  const reader = (entries: readonly Entry[]): ReadChunk => readerOf(entries.map((entry) => batchOf(entry)));
  return { topic: 't', partition: 0, startOffset: 0, endOffset, source: reader(source), local: reader(local) };
}

async function keyDifference(range: ComparedRange, maxKeys = defaultKeyLimits.maxKeys): Promise<string | null> {
  return (await compareKeyStates(range, codecs, { ...defaultKeyLimits, maxKeys }))?.message ?? null;
}

const [a0, b1, a2, deleteB3, c4] = [
  [0, 'a', '1'],
  [1, 'b', '1'],
  [2, 'a', '2'],
  [3, 'b', null],
  [4, 'c', '1'],
] as const;
const all = [a0, b1, a2, deleteB3, c4];

test('batches are compared by offset and checksum', async () => {
  assert.equal(await compareBatches(rangeOf(all, all, 5)), null);
  assert.equal(await compareBatches(rangeOf(all, [a0, a2, deleteB3, c4], 5)), 'the batch at offset 1 is missing here');
  assert.equal(await compareBatches(rangeOf([a0, c4], all, 5)), 'the batch at offset 1 does not exist at the source');
  assert.equal(await compareBatches(rangeOf([a0], [[0, 'a', 'x']], 1)), 'the batch at offset 0 has a different checksum');
});

test('a range that cannot be read to its end is not equal', async () => {
  await assert.rejects(compareBatches(rangeOf(all, all, 6)), /offset 5 cannot be read yet/);
});

test('key states are equal whichever side has been compacted', async () => {
  assert.equal(await keyDifference(rangeOf([a2, c4], all, 5)), null);
  assert.equal(await keyDifference(rangeOf(all, [a2, deleteB3, c4], 5)), null);
});

test('a key that was written after the promotion may have been compacted away here', async () => {
  assert.equal(await keyDifference(rangeOf(all, [c4, [6, 'a', 'new']], 5)), null);
});

test('a missed tombstone and a missed update are differences', async () => {
  const difference = (local: readonly Entry[]) => keyDifference(rangeOf([a2, c4], local, 5));
  assert.equal(await difference([b1, a2, c4]), 'the key of the record at offset 1 has no value at the source');
  assert.equal(await difference([a0, c4]), "a key's last record is at offset 2 at the source, and at 0 here");
  assert.equal(await difference([c4]), "the key of the source's record at offset 2 has no value here");
});

test('a record that only the source has aborted is a difference', async () => {
  const marker = (isCommit: boolean): Uint8Array =>
    encodeEndTxnMarker({
      producerId: 7,
      producerEpoch: 0,
      isCommit,
      coordinatorEpoch: 0,
      timestamp: 1,
      leaderEpoch: 0,
      baseOffset: 1,
    });
  const source = readerOf([batchOf(a0, 7), marker(false)], [{ producerId: 7, firstOffset: 0 }]);
  const range = { ...rangeOf([], [], 2), source, local: readerOf([batchOf(a0, 7), marker(true)]) };
  assert.equal(await keyDifference(range), 'the key of the record at offset 0 has no value at the source');
});

test('every key is compared if the keys do not fit in memory at once', async () => {
  const entries = Array.from({ length: 40 }, (_, i): Entry => [i, `key-${i}`, 'same']);
  assert.equal(await keyDifference(rangeOf(entries, entries, 40), 5), null);
  for (const [offset, key] of entries) {
    const changed = entries.with(offset, [offset, key, 'other']);
    assert.equal(
      await keyDifference(rangeOf(entries, changed, 40), 5),
      `the record at offset ${offset} has a different checksum`,
    );
  }
});

test('a difference is found among more unmatched keys than fit in memory', async () => {
  const old = Array.from({ length: 40 }, (_, i): Entry => [i, `key-${i}`, 'old']);
  const latest = old.map(([offset, key]): Entry => [offset + 40, key, 'new']);
  assert.equal(await keyDifference(rangeOf(latest, [...old, ...latest], 80), 5), null);
  for (const [offset] of old.slice(0, -1)) {
    const difference = await keyDifference(rangeOf(latest.toSpliced(offset, 1), [...old, ...latest], 80), 5);
    assert.equal(difference, `the key of the record at offset ${offset + 40} has no value at the source`);
  }
});

test('logs that match are read only once, however many keys they have', async () => {
  const entries = Array.from({ length: 40 }, (_, i): Entry => [i, `key-${i}`, 'same']);
  let batches = 0;
  const onBatch = (): Promise<void> => {
    batches++;
    return Promise.resolve();
  };
  assert.equal(await keyDifference({ ...rangeOf(entries, entries, 40), onBatch }, 5), null);
  assert.equal(batches, 80);
});

test('a tombstone that only one log has is a difference if the other keeps the value', async () => {
  assert.equal(
    await keyDifference(rangeOf(all, [a0, b1, a2, c4], 5)),
    'the key of the record at offset 1 has no value at the source',
  );
  assert.equal(
    await keyDifference(rangeOf([b1, a2, c4], all, 5)),
    "the key of the source's record at offset 1 has no value here",
  );
});

test('a missing key may have been deleted after the promotion only if the later offsets have a gap', async () => {
  const isExcused = async (local: readonly Entry[]) =>
    (await compareKeyStates(rangeOf([a2, c4], local, 5), codecs))?.mayBeDeletedLater;
  assert.equal(await isExcused([c4, [5, 'd', '1']]), false);
  assert.equal(await isExcused([c4, [6, 'd', '1']]), true);
  assert.equal(await isExcused([b1, c4, [6, 'd', '1']]), false);
});
