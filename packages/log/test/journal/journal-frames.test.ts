/** Tests the journal's frame format: round trips, corrupt frames and forged frames. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { FileWindow } from '../../src/journal/file-window.ts';
import { readJournalFile } from '../../src/journal/journal-file.ts';
import { encodeFrame, encodeHeader, firstFramePosition, secretOf, type JournalEntry } from '../../src/journal/journal-frames.ts';

const secret = 'AbCdEfGhIjKlMnOpQrStUv';
const topicId = 'AAAAAAAAAAAAAAAAAAAAAA';

const entry: fc.Arbitrary<JournalEntry> = fc.record({
  name: fc.stringMatching(/^[\w.-]{1,20}-\d$/),
  topicId: fc.constantFrom(topicId, ''),
  from: fc.maxSafeNat(),
  to: fc.maxSafeNat(),
  batches: fc.uint8Array({ maxLength: 200 }),
});
const frames = fc.array(fc.array(entry, { maxLength: 5 }), { minLength: 1, maxLength: 6 });

function frameOf(entries: readonly JournalEntry[], number: number, of = secret): Uint8Array {
  const toWrite = entries.map(({ batches, ...rest }) => {
    return { ...rest, sizeBytes: batches.length, copyTo: (target: Uint8Array) => target.set(batches) };
  });
  return encodeFrame(of, { generation: 3, number, entries: toWrite });
}

function readFrames(bytes: Buffer) {
  const fs = new MemoryFs();
  fs.write(fs.open('/journal', 'write'), [bytes], 0);
  const { runs } = readJournalFile({ file: new FileWindow(fs, '/journal', bytes.length), otherSecret: secret });
  return runs.flatMap((run) => [...run.read()]);
}

function read(file: Buffer) {
  return readFrames(file).map(({ number, entries }) => ({
    number,
    entries: entries.map(({ batches, ...rest }) => ({ ...rest, batches: [...batches] })),
  }));
}

test('frames round-trip, and a corrupt byte loses only the frame that contains it', async () => {
  await fc.assert(
    fc.property(frames, fc.nat(), (written, anywhere) => {
      const parts = written.map((entries, number) => frameOf(entries, number));
      const file = Buffer.concat([encodeHeader(secret), ...parts]);
      assert.equal(secretOf(file), secret);
      const expected = written.map((entries, number) => {
        return { number, entries: entries.map(({ batches, ...rest }) => ({ ...rest, batches: [...batches] })) };
      });
      assert.deepEqual(read(file), expected);
      const position = firstFramePosition + (anywhere % (file.length - firstFramePosition));
      file[position] = (file[position] ?? 0) ^ 0xff;
      let end = firstFramePosition;
      const damaged = parts.findIndex((part) => (end += part.length) > position);
      assert.deepEqual(
        read(file),
        expected.filter(({ number }) => number !== damaged),
      );
    }),
  );
});

test('frames are found after a corrupt one in a file that is larger than the read buffer', () => {
  const sizes = [700_000, 1_500_000, 65_430, 3_000_000, 10, 400_000];
  const parts = sizes.map((size, i) =>
    frameOf([{ name: 'a-0', topicId, from: i, to: i + 1, batches: Buffer.alloc(size, i) }], i),
  );
  for (const damaged of sizes.keys()) {
    const stored = parts.map((part, i) => (i === damaged ? Buffer.from(part).fill(0, 0, 20) : part));
    const found = readFrames(Buffer.concat([encodeHeader(secret), ...stored])).map(({ entries }) => entries[0]?.batches.length);
    assert.deepEqual(found, sizes.toSpliced(damaged, 1));
  }
});

test('a frame forged inside a record is ignored, even if the enclosing frame is corrupt', () => {
  const forged = frameOf([{ name: 'orders-0', topicId, from: 0, to: 9, batches: Buffer.from('forged') }], 7, 'x'.repeat(22));
  const part = frameOf([{ name: 'mine-0', topicId, from: 0, to: 1, batches: forged }], 1);
  const file = Buffer.concat([encodeHeader(secret), part]);
  file[firstFramePosition + 4] = 0xff;
  assert.deepEqual(readFrames(file), []);
});

test('arbitrary bytes are parsed without error and yield no frames', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 5_000 }), (bytes) => assert.deepEqual(readFrames(Buffer.from(bytes)), [])),
  );
  assert.equal(secretOf(new Uint8Array(0)), null);
});
