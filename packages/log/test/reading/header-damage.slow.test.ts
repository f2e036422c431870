/**
 * Flips the bits of every batch header field on disk. A read must return the original records or report corruption, and never
 * skip records (B3). Recovery, truncation and a clean startup are tested in the same way.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchLeaderEpoch, eachBatch, patchBaseOffset, patchLeaderEpoch } from '@jackdaw/protocol';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { append, batchOf, openTestLog, readAll, startMs, type TestLogOptions } from '../support.ts';

const directory = '/data/topic-0';
const headerBits = 61 * 8;
const batches = 7;
const recordsPerBatch = 2;
const endOffset = batches * recordsPerBatch;
/** The batch header fields and their byte positions, used to label failures. */
const fields: [string, number][] = [
  ['baseOffset', 0],
  ['batchLength', 8],
  ['partitionLeaderEpoch', 12],
  ['magic', 16],
  ['crc', 17],
  ['attributes', 21],
  ['lastOffsetDelta', 23],
  ['timestamps and producer', 27],
  ['recordsCount', 57],
];

interface Image {
  fs: MemoryFs;
  whole: Buffer;
  /** Each batch's file, byte position and index in the log. */
  at: { file: string; position: number; batch: number }[];
}

/** Builds a cleanly closed log with several segments and epochs. All batches are the same size, so a bad length can span two. */
async function makeImage(indexIntervalBytes?: number): Promise<Image> {
  const fs = new MemoryFs();
  const { log } = await openTestLog(fs, options({}, indexIntervalBytes));
  for (let i = 0; i < batches; i++)
    append(log, batchOf(['first', `value ${i % 10}`], { timestamp: startMs + i }), Math.floor(i / 2));
  const whole = await readAll(log);
  await log.close();
  const at: Image['at'] = [];
  const files = fs.files().filter(({ path }) => path.endsWith('.log'));
  const sizeBytes = whole.length / batches;
  let batch = 0;
  for (const { path, sizeBytes: fileBytes } of files) {
    for (let position = 0; position < fileBytes; position += sizeBytes) at.push({ file: path, position, batch: batch++ });
  }
  assert.equal(batch, batches);
  for (const { path } of fs.files()) {
    const file = fs.open(path, 'write');
    fs.dataSyncNow(file);
    fs.close(file);
  }
  for (const name of ['/', '/data', directory]) fs.syncDirectoryNow(name);
  return { fs, whole, at };
}

function options(more: Partial<TestLogOptions> = {}, indexIntervalBytes = 100): TestLogOptions {
  const settings = { segmentBytes: 500, indexIntervalBytes };
  return { settings, tailBytes: 0, recoveryPoint: endOffset, ...more };
}

/** The bits to flip: all outside the CRC, all of the last offset delta, and one in every other header byte. */
const bits = Array.from({ length: headerBits }, (_, bit) => bit).filter(
  (bit) => bit < 17 * 8 || isOfLastOffset(bit) || bit % 8 === 3,
);

function isOfLastOffset(bit: number): boolean {
  return bit >= 23 * 8 && bit < 27 * 8;
}

function labelOf(batch: number, bit: number): string {
  return `batch ${batch}, ${fields.findLast(([, start]) => start <= bit / 8)?.[0]}, bit ${bit}`;
}

/** Damages one bit at a time, on a fresh copy of the disk. */
async function eachFlip(image: Image, visit: (fs: MemoryFs, label: string, batch: number) => Promise<void>): Promise<void> {
  for (const { file, position, batch } of image.at) {
    for (const bit of bits) {
      const fs = image.fs.cloneDurable();
      fs.flipBit(file, position * 8 + bit);
      await visit(fs, labelOf(batch, bit), batch);
    }
  }
}

/** Reads from `fetchOffset` to the log end, or to the first corrupt batch. */
async function readUntilDamage(log: PartitionLog, fetchOffset: number): Promise<{ bytes: Buffer; isCorrupt: boolean }> {
  const chunks: Uint8Array[] = [];
  const maxOffset = log.logEndOffset;
  for (let offset = fetchOffset; offset < maxOffset;) {
    const read = await log.read({ fetchOffset: offset, maxOffset, maxBytes: 1 << 20, minOneBatch: true });
    if (read.kind !== 'data') return { bytes: Buffer.concat(chunks), isCorrupt: true };
    assert.ok(read.sizeBytes > 0 && read.nextOffset > offset, `nothing at ${offset}`);
    chunks.push(...read.chunks);
    offset = read.nextOffset;
  }
  return { bytes: Buffer.concat(chunks), isCorrupt: false };
}

/**
 * Asserts that reads from several offsets return the original bytes, up to any corruption. Only an epoch that still fits
 * between its neighbors may differ, since that is undetectable. Returns the number of reads that hit corruption.
 */
async function expectSoundReads(image: Image, log: PartitionLog, label: string): Promise<number> {
  let damaged = 0;
  for (const from of [0, Math.floor(batches / 2), batches - 1]) {
    const { bytes, isCorrupt } = await readUntilDamage(log, from * recordsPerBatch + 1);
    const isDamaged = isCorrupt || log.logEndOffset < endOffset;
    const expected = image.whole.subarray((image.whole.length / batches) * from);
    assert.deepEqual(withoutEpochs(bytes), withoutEpochs(isDamaged ? expected.subarray(0, bytes.length) : expected), label);
    const epochs = [...eachBatch(bytes)].map((position) => batchLeaderEpoch(bytes, position));
    const ascending = epochs.toSorted((a, b) => a - b);
    assert.deepEqual(epochs, ascending, label);
    damaged += isDamaged ? 1 : 0;
  }
  return damaged;
}

function withoutEpochs(batchBytes: Uint8Array): Uint8Array {
  const copy = Uint8Array.from(batchBytes);
  for (const position of eachBatch(copy)) patchLeaderEpoch(copy, position, 0);
  return copy;
}

/** Asserts that recovery reported any records that it removed. */
function expectNotice(log: PartitionLog, label: string): void {
  const { lostDurableRecords, wasCutInTheMiddle } = log.recovery;
  assert.ok(log.logEndOffset === endOffset || lostDurableRecords || wasCutInTheMiddle, label);
}

test('B3: a corrupt header is never served and never makes a read skip records', async () => {
  const image = await makeImage();
  let damaged = 0;
  await eachFlip(image, async (fs, label) => {
    const { log } = await openTestLog(fs, options());
    expectNotice(log, label);
    damaged += await expectSoundReads(image, log, label);
  });
  assert.ok(damaged > 1000, `${damaged} reads met the damage`);
});

test('B3: a header that is corrupted while the log is open is neither served nor skipped', async () => {
  const image = await makeImage();
  const { fs } = image;
  const { log } = await openTestLog(fs, options());
  for (const { file, position, batch } of image.at) {
    for (const bit of bits) {
      fs.flipBit(file, position * 8 + bit);
      await expectSoundReads(image, log, labelOf(batch, bit));
      fs.flipBit(file, position * 8 + bit);
    }
  }
});

test('B3: a full recovery keeps no corrupt header, and does not mistake it for a torn write', async () => {
  const image = await makeImage();
  let flips = 0;
  await eachFlip(image, async (fs, label, batch) => {
    const recoveryPoint = ++flips % 2 === 0 ? 0 : endOffset;
    const { log } = await openTestLog(fs, options({ hadCleanShutdown: false, recoveryPoint }));
    if (batch < batches - 1 || recoveryPoint > 0) expectNotice(log, label);
    await expectSoundReads(image, log, label);
  });
});

test('B3: truncating at a reported corrupt offset leaves a log that ends with a valid batch (seed 13476)', async () => {
  // The index has no entries, so every read scans from the start of its segment.
  const interval = 10_000;
  const image = await makeImage(interval);
  let cuts = 0;
  await eachFlip(image, async (fs, label, batch) => {
    const { log } = await openTestLog(fs, options({}, interval));
    if (log.logEndOffset < endOffset) return;
    for (let offset = endOffset - 1; offset > 0; offset--) {
      const read = await log.read({ fetchOffset: offset, maxOffset: endOffset, maxBytes: 1, minOneBatch: true });
      if (read.kind !== 'corrupt') continue;
      log.truncateTo(Math.min(read.baseOffset, offset));
      const end = log.logEndOffset;
      assert.ok(end % recordsPerBatch === 0 && end <= batch * recordsPerBatch, `${label}: ends at ${end}`);
      const { bytes, isCorrupt } = await readUntilDamage(log, 0);
      assert.ok(!isCorrupt, label);
      assert.deepEqual(bytes, image.whole.subarray(0, (end / recordsPerBatch) * (image.whole.length / batches)), label);
      cuts++;
      return;
    }
  });
  assert.ok(cuts > 500, `${cuts} logs were cut`);
});

test('B3: truncating a log with a corrupt header never leaves an undetected gap', async () => {
  const image = await makeImage();
  for (const cut of [5]) {
    await eachFlip(image, async (fs, label, batch) => {
      if (batch > cut) return;
      const { log } = await openTestLog(fs, options());
      if (log.logEndOffset < endOffset) return;
      log.truncateTo(cut * recordsPerBatch);
      assert.ok(log.logEndOffset <= cut * recordsPerBatch, label);
      const { bytes, isCorrupt } = await readUntilDamage(log, 0);
      const kept = (log.logEndOffset / recordsPerBatch) * (image.whole.length / batches);
      assert.deepEqual(bytes, image.whole.subarray(0, isCorrupt ? bytes.length : kept), label);
    });
  }
});

test('B3: a stray valid batch with a lower offset at the log end does not cause later records to be lost', async () => {
  const { fs, whole } = await makeImage();
  const sizeBytes = whole.length / batches;
  const last = fs.files().findLast(({ path }) => path.endsWith('.log'))?.path ?? '';
  const file = fs.open(last, 'write');
  const foreign = Buffer.from(whole.subarray(-sizeBytes));
  patchBaseOffset(foreign, 0, 0);
  fs.write(file, [foreign], fs.size(file));
  fs.close(file);
  // Use a large index interval, so that no index entry points past the stray batch.
  const settings = { segmentBytes: 5_000, indexIntervalBytes: 5_000 };
  const { log } = await openTestLog(fs, options({ settings }));
  assert.equal(log.logEndOffset, endOffset);
  append(log, batchOf(['acknowledged']), 9);
  await log.close();
  const { log: again } = await openTestLog(fs, options({ settings, recoveryPoint: endOffset + 1 }));
  assert.equal(again.logEndOffset, endOffset + 1);
  assert.deepEqual((await readAll(again)).subarray(0, whole.length), whole);
});

test('B3: a raised epoch in the first batch is not served after the epochs are rebuilt', async () => {
  const image = await makeImage();
  image.fs.flipBit(image.at[0]?.file ?? assert.fail(), 13 * 8 + 4);
  image.fs.unlink(`${directory}/leader-epoch-checkpoint`);
  const { log } = await openTestLog(image.fs, options());
  assert.equal((await readUntilDamage(log, 0)).bytes.length, 0);
});
